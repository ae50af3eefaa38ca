// Decides whether a mirror can follow a schema registry, without changing anything.

import { withTimeout } from '../../../../src/lib/base/async.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { printable } from '../../../../src/lib/base/printable.ts'
import type { KafkaSource, SourceConfig } from '../../../../src/lib/kafka-client/kafka-source.ts'
import {
  isFollowing,
  selectsAllTopics,
  SOURCE_REGISTRY,
  type MirrorDefinition,
  type MirrorRegistry
} from '../../../../src/lib/metadata/mirror.ts'
import { findWritableTopic, schemaMirrorOf } from '../../../../src/lib/metadata/schema-registry.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import type { MirrorDependencies } from '../manager/managed-mirror.ts'
import { NO_FINDINGS } from '../manager/problems.ts'
import { passConfigs, passVersions, type RegistryPass } from './registry-pass.ts'
import { findingsOf, hiddenDifferences, schemaProblem, withFindings, type SchemaFindings } from './schema-findings.ts'
import { callerOf, openSourceRegistry, readRevision, readSummary, type SourceRegistry } from './source-registry.ts'

export interface SchemaPlan extends Pick<MirrorDefinition, 'awaitsSchemas' | 'registry'> {
  readonly findings: SchemaFindings
}

const NOT_FOLLOWED: SchemaPlan = { findings: NO_FINDINGS }
const AWAITED: SchemaPlan = { findings: NO_FINDINGS, awaitsSchemas: true }

/** Rejects if the registry cannot be read, or if following it would delete or replace this cluster's own schemas. */
export async function previewSchemas(
  deps: MirrorDependencies,
  config: SourceConfig,
  registry: MirrorRegistry,
  waitMs: number
): Promise<SchemaFindings> {
  // It connects on first use, so an external registry leaves it idle.
  const source = deps.openSource(config)
  const opened = await openSourceRegistry(source, registry)
  const read = await resultOf(inTime(deps, compareNamed(deps, opened), waitMs)).finally(() => {
    opened.close()
    source.close()
  })
  const refusal = `cannot follow the schema registry at ${opened.schemas.url ?? 'the source'}`
  // A client would take the original code for a failure of this cluster.
  if (!read.ok) {
    throw weirError(
      'INVALID_CONFIG',
      `${refusal}: ${printable(read.fault.message)}`,
      'check its credentials, and that the brokers of this cluster can reach it'
    )
  }
  const clash = clashOf(deps, read.value)
  const mirror = deps.image().mirrors.get(config.name)
  if (clash === undefined || (mirror && isFollowing(mirror) && mirror.registry!.url === registry.url))
    return forecastOf(read.value)
  throw weirError(
    'POLICY_VIOLATION',
    `${refusal}, because this cluster has other schemas: ${printable(clash)}`,
    'use a cluster with an empty registry, or copy what does not conflict with `weir schema import`'
  )
}

/** Compares this cluster's registry with one that the operator has named. */
export function compareNamed(deps: MirrorDependencies, opened: SourceRegistry): Promise<RegistryPass> {
  return passVersions(deps, opened, { isReplica: opened.call !== undefined, dryRun: true })
}

/** Decides what a new mirror that names no registry does. Only a standby follows one: a mirror of a whole Weir cluster. */
export async function planSchemas(
  deps: MirrorDependencies,
  source: KafkaSource,
  settings: MirrorDefinition['settings'],
  waitMs: number
): Promise<SchemaPlan> {
  if (!selectsAllTopics(settings) || !supports(deps.image(), 'tunnel') || !(await source.isWeir())) return NOT_FOLLOWED
  const planned = await resultOf(inTime(deps, planStandby(deps, source), waitMs))
  return planned.ok ? planned.value : AWAITED
}

/**
 * Following makes this cluster's registry a read-only replica. A standby therefore starts only if there is something
 * that it can copy, and if nothing here would be locked or replaced. `name` is that of an existing mirror.
 */
export async function planStandby(deps: MirrorDependencies, source: KafkaSource, name?: string): Promise<SchemaPlan> {
  if ((schemaMirrorOf(deps.image())?.name ?? name) !== name) return NOT_FOLLOWED
  if ((await readRevision(callerOf(source))) === 0) return AWAITED
  const summary = await readSummary(callerOf(source))
  if (summary?.hasHidden !== false || summary.followedClusterId === deps.image().clusterId) return AWAITED
  const writable = findWritableTopic(deps.image())
  if (writable !== undefined) return { ...AWAITED, ...declined(`this cluster has its own topics, such as ${writable}`) }
  const pass = await passVersions(deps, await openSourceRegistry(source, SOURCE_REGISTRY), {
    isReplica: true,
    dryRun: true
  })
  const clash = clashOf(deps, pass)
  if (clash !== undefined) return declined(`this cluster has other schemas: ${clash}`)
  const [revived] = pass.run.revivedSubjects
  if (revived !== undefined && !isFailback(deps, pass))
    return declined(`a version of subject ${JSON.stringify(revived)} is soft-deleted here, but not at the source`)
  const configs = await passConfigs(deps, pass)
  // The global configuration has a permission of its own.
  if (configs.result.problems.some(({ subject }) => subject === '')) return AWAITED
  const [overwritten] = configs.overwrittenConfigs
  if (overwritten !== undefined && !isFailback(deps, pass)) {
    const owner = overwritten === '' ? 'the registry' : `subject ${JSON.stringify(overwritten)}`
    return declined(`${owner} has its own configuration here`)
  }
  return { findings: forecastOf(pass), awaitsSchemas: true, registry: SOURCE_REGISTRY }
}

function declined(reason: string): SchemaPlan {
  const text = `not followed, because ${printable(reason)}; use --schema-registry source, or \`weir schema import\``
  return { findings: { problems: [], warnings: [schemaProblem(text)] } }
}

function isFailback({ image }: MirrorDependencies, { summary }: RegistryPass): boolean {
  return summary?.replacedClusterId === image().clusterId
}

function inTime<T>({ timers }: MirrorDependencies, pass: Promise<T>, waitMs: number): Promise<T> {
  const late = () => weirError('REQUEST_TIMED_OUT', `the comparison did not finish within ${Math.round(waitMs)} ms`)
  return withTimeout(timers, pass, waitMs, late)
}

/** In a failback, the versions that only this cluster has are those that never reached its standby, or were deleted there. */
export function clashOf(deps: MirrorDependencies, pass: RegistryPass): string | undefined {
  const [local] = pass.local
  const conflict = pass.run.result.problems.find(({ code }) => code === 'conflict')?.message
  if (conflict !== undefined || local === undefined || isFailback(deps, pass)) return conflict
  return `the source lacks version ${local.version} of subject ${JSON.stringify(local.subject)}`
}

function forecastOf({ local, run, summary }: RegistryPass): SchemaFindings {
  const text = `following soft-deletes the versions that the source lacks (${local.length}); their ids stay readable`
  const warnings = local.length > 0 ? [schemaProblem(text)] : []
  return withFindings(findingsOf(run), { warnings, schemaDifferences: hiddenDifferences(summary) })
}
