// Reports what a new mirror would copy, using the rules that its manager applies.

import { weirError } from '../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { readListeners } from '../../../../src/lib/base/listeners.ts'
import type { KafkaSource, SourceMetadata, SourceTopic } from '../../../../src/lib/kafka-client/kafka-source.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { MirrorImage } from '../../../../src/lib/metadata/mirror.ts'
import type { CreateMirrorResponse } from '../../../../src/lib/rpc/messages.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import { compare, listDifferences } from '../compare/comparison.ts'
import type { Sides } from '../compare/difference.ts'
import { previewQueueSettings } from '../groups/queue-settings.ts'
import { listSourceGroups } from '../groups/source-groups.ts'
import { aclChangesOf } from '../manager/acl-changes.ts'
import { NO_AUTHORIZER, type AclPlan, type CopiedNames } from '../manager/acl-plan.ts'
import { findHidden, readReplicaSizes, type ReplicaSizes } from '../manager/hidden-names.ts'
import type { MirrorDependencies } from '../manager/managed-mirror.ts'
import { problem, problemOf } from '../manager/problems.ts'
import { readAcls } from '../manager/source-acls.ts'
import { readCatalog } from '../manager/source-catalog.ts'
import { readOffsets } from '../manager/source-offsets.ts'
import { expectedNames, selectTopics, unusedPatterns } from '../manager/topic-selection.ts'
import { readSettings } from '../manager/topic-settings.ts'
import type { SchemaFindings } from '../schemas/schema-findings.ts'

const TIERED = "some records are only in the source's remote tier, so its size is an estimate; they are all copied"

/** Rejects with a WeirError if the source cannot be read at all, or is this cluster. */
export async function preview(
  deps: MirrorDependencies,
  source: KafkaSource,
  { name, registry, settings }: Pick<MirrorImage, 'name' | 'registry' | 'settings'>,
  schemas: Promise<SchemaFindings>,
  deadlineMs: number
): Promise<CreateMirrorResponse> {
  const image = deps.image()
  const mirror = {
    name,
    settings,
    registry,
    mayCopyAllAcls: supports(image, 'allAcls'),
    state: 'active',
    promotedNames: new Set<string>()
  } as const
  const catalog = await readCatalog(deps, source, expectedNames(image, mirror))
  if (isThisCluster(image, catalog)) {
    throw weirError(
      'INVALID_CONFIG',
      `a cluster cannot mirror itself: the source is this cluster, ${image.clusterId}`,
      'pass the Kafka address of the cluster to copy from'
    )
  }
  const selected = selectTopics(image, mirror, catalog)
  const usable = selected.flatMap(({ obstacle, original }) => (obstacle === undefined ? (original ?? []) : []))
  const [allSettings, starts, localStarts, ends, sizes, listed] = await Promise.all([
    readSettings(source, image, usable),
    readOffsets(source, usable, 'start'),
    readOffsets(source, usable, 'local start'),
    readOffsets(source, usable, 'end'),
    readReplicaSizes(source, catalog),
    listSourceGroups(source, settings.groups)
  ])
  const groups = listed.groups.map(({ group }) => group).sort()
  const names = { topics: new Set(allSettings.keys()), groups: new Set(groups) }
  const acls = settings.copyAcls ? await previewAcls(deps, source, mirror, names) : undefined
  const problems = [...(acls?.problems ?? []), ...(listed.fault ? [problemOf('groups', listed.fault)] : [])]
  const hidden = await findHidden(source, mirror, catalog, sizes)
  const queues = listed.groups.flatMap(({ group, isQueue }) => (isQueue ? group : []))
  const replaced = await previewQueueSettings(image, source, queues)
  const sides = { deps, source, mirror, topics: selected, groups: listed.groups, schemas, deadlineMs }
  const differences = listDifferences(await compare({ ...sides, isPlanned: true, isWhole: true }))
  const warnings = [
    ...differences,
    ...unusedPatterns(mirror, selected),
    ...hidden,
    ...replaced,
    ...(acls?.warnings ?? [])
  ]
  if (settings.replicationFactor > image.brokers.size) {
    const text = `the replication factor ${settings.replicationFactor} exceeds the ${image.brokers.size} brokers here`
    problems.push(problem('rejected', text, { needsAction: true }))
  }
  const topics = selected.map(({ name: topic, obstacle, original }) => {
    const configs = allSettings.get(topic)
    const start = starts.get(topic)
    const end = ends.get(topic)
    const failed = [configs, start, end].find((result) => result?.ok === false)
    if (obstacle !== undefined) problems.push(obstacle)
    if (failed?.ok === false) problems.push(problemOf('source', failed.fault, topic))
    if (configs?.ok) warnings.push(...configs.value.warnings)
    const local = localStarts.get(topic)
    const shares = start?.ok && end?.ok && local?.ok ? localShares(start.value, local.value, end.value) : []
    if (shares.some((share) => share < 1)) warnings.push(problem('size', TIERED, { topic }))
    return {
      name: topic,
      partitions: original?.partitions.length ?? 0,
      offsets: start?.ok && end?.ok ? sum(end.value.map((offset, index) => offset - start.value[index]!)) : -1,
      sizeBytes: original ? sizeOf(original, sizes, shares) : -1
    }
  })
  return { sourceClusterId: catalog.clusterId, topics, groups, acls: acls?.acls.size ?? 0, problems, warnings }
}

/** Operators choose cluster ids, so a standby cluster may have the same one as its source. */
function isThisCluster(image: MetadataImage, { brokers, clusterId, topics }: SourceMetadata): boolean {
  if (clusterId !== image.clusterId) return false
  const addressesOf = (id: number) => [...(readListeners(image.brokers.get(id)?.kafkaAddress ?? '')?.values() ?? [])]
  return (
    [...brokers].some(([id, address]) => addressesOf(id).includes(address)) ||
    [...topics.values()].some(({ topicId }) => image.topics.has(topicId))
  )
}

/** Returns -1 if any value is unknown. */
function sum(values: readonly number[]): number {
  return values.some((value) => value < 0) ? -1 : values.reduce((total, value) => total + value, 0)
}

async function previewAcls(
  deps: MirrorDependencies,
  source: KafkaSource,
  mirror: Sides['mirror'],
  names: CopiedNames
): Promise<Omit<AclPlan, 'shared'>> {
  const read = await resultOf(readAcls(deps, source))
  if (!read.ok) return { acls: new Map(), problems: [problemOf('acls', read.fault)], warnings: [] }
  if (read.value === undefined) return { acls: new Map(), problems: [], warnings: [NO_AUTHORIZER] }
  return aclChangesOf(deps, mirror, read.value, names).plan
}

/** Returns the fraction of each partition's offsets that is on the source's disks rather than only in its remote tier. */
function localShares(starts: readonly number[], localStarts: readonly number[], ends: readonly number[]): number[] {
  return ends.map((end, index) =>
    localStarts[index]! > starts[index]! ? Math.max(end - localStarts[index]!, 0) / (end - starts[index]!) : 1
  )
}

/** Brokers report only local bytes, so the size of tiered records is extrapolated from them. */
function sizeOf({ name, partitions }: SourceTopic, sizes: ReplicaSizes, shares: readonly number[]): number {
  return sum(
    partitions.map(({ leaderId }, index) => {
      const bytes = sizes.get(name)?.get(`${leaderId} ${index}`) ?? -1
      const share = shares[index] ?? 1
      return bytes < 0 || share === 0 ? -1 : Math.round(bytes / share)
    })
  )
}
