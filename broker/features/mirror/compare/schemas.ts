// Compares the schema registries of both clusters.

import { weirError } from '../../../../src/lib/base/error-code.ts'
import type { SourceMetadata } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { selectsAllTopics, SOURCE_REGISTRY } from '../../../../src/lib/metadata/mirror.ts'
import { SCHEMAS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type { CopyRun } from '../schemas/registry-client.ts'
import { passConfigs, passVersions } from '../schemas/registry-pass.ts'
import { hiddenDifferences, schemaDifference } from '../schemas/schema-findings.ts'
import { callerOf, openSourceRegistry, readRevision } from '../schemas/source-registry.ts'
import type { Difference, Effect, Sides } from './difference.ts'

/** The topics in which Confluent's registry and Weir's store their schemas. */
const REGISTRY_TOPICS = ['_schemas', SCHEMAS_TOPIC]
const NOT_FOLLOWED = "the mirror does not follow the source's registry"

interface Finding {
  readonly effect: Effect
  readonly subject: string
  readonly message: string
}

export async function compareSchemas(sides: Sides): Promise<readonly Difference[]> {
  const { mirror, source } = sides
  // To follow a registry is to compare it and to copy what differs, so the rest of that pass is the difference.
  const { problems, schemaDifferences } = await sides.schemas
  if (schemaDifferences !== undefined) return schemaDifferences
  if (mirror.registry !== undefined)
    throw weirError(
      'COORDINATOR_NOT_AVAILABLE',
      problems[0]?.message ?? 'the mirror has just started to follow the registry'
    )
  if (!(await source.isWeir())) return findRegistry(await source.metadata(REGISTRY_TOPICS))
  return (await readRevision(callerOf(source))) === 0 ? [] : compareUnfollowed(sides)
}

function findRegistry({ topics }: SourceMetadata): Difference[] {
  const found = REGISTRY_TOPICS.find((name) => topics.get(name)?.errorCode === 0)
  const text = `the source has a registry's topic, ${found}; to copy and compare its schemas, pass --schema-registry URL`
  return found === undefined ? [] : [schemaDifference('unknown', '', text)]
}

/** This cluster's registry may be independent, so the subjects that only it has, and its other settings, are its own. */
async function compareUnfollowed(sides: Sides): Promise<Difference[]> {
  const { deps, source } = sides
  const isUsed = usedSubjects(sides)
  const pass = await passVersions(deps, await openSourceRegistry(source, SOURCE_REGISTRY), {
    isReplica: false,
    dryRun: true
  })
  const configs = await passConfigs(deps, pass, isUsed)
  const all = [pass.run, configs].flatMap(findingsOf)
  const usesRegistry = [...pass.subjects, ...all.map(({ subject }) => subject)].some((one) => one !== '' && isUsed(one))
  const isRelevant = ({ subject }: Finding) => isUsed(subject) || (subject === '' && usesRegistry)
  const first = new Map(
    all
      .filter(isRelevant)
      .toReversed()
      .map((one) => [`${one.effect} ${one.subject}`, one])
  )
  const others = new Set(all.filter((one) => !isRelevant(one)).map(({ subject }) => subject)).size
  const text = `the copied records may use subjects that differ here and are not named after their topics (${others})`
  return [
    ...Array.from(first.values(), ({ effect, message, subject }) =>
      schemaDifference(effect, subject, `${message}; ${NOT_FOLLOWED}`)
    ),
    ...(others > 0 ? [schemaDifference('unknown', '', text)] : []),
    ...hiddenDifferences(pass.summary)
  ]
}

function findingsOf({ droppedRules, pending, result }: CopyRun): Finding[] {
  const problems = result.problems.map((one): Finding => {
    const isUnread = one.code === 'rejected' || one.code === 'unreadable'
    return { ...one, effect: droppedRules.has(one) ? 'expose' : isUnread ? 'unknown' : 'lose' }
  })
  const changes = Array.from(
    pending.values(),
    (one): Finding => ({ ...one, effect: one.kind === 'rules' ? 'expose' : 'lose' })
  )
  return [...problems, ...changes]
}

/** A whole cluster takes all subjects with it. Otherwise only the usual names, such as `TOPIC-value`, tell which matter. */
function usedSubjects({ isWhole, mirror, topics }: Sides): (subject: string) => boolean {
  if (isWhole && selectsAllTopics(mirror.settings)) return () => true
  const names = new Set(topics.map(({ name }) => name))
  return (subject) => {
    // The part after the topic is `key`, `value` or a record's name, whose namespace can have hyphens.
    const hyphens = /-(?:key|value)$/.test(subject) ? /-(?=[a-z]+$)/g : /-/g
    return [...subject.matchAll(hyphens)].some(({ index }) => names.has(subject.slice(0, index)))
  }
}
