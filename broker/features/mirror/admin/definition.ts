// Creates, updates and resumes mirrors. Any broker can do this, with a connection that lasts for one request.

import { withTimeout } from '../../../../src/lib/base/async.ts'
import { throwIf, valueOf, weirError, WeirError } from '../../../../src/lib/base/error-code.ts'
import type { KafkaSource, SourceConfig } from '../../../../src/lib/kafka-client/kafka-source.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { MirrorConnection, TopicResumption } from '../../../../src/lib/metadata/mirror-changes.ts'
import {
  checkMirrorConnection,
  checkMirrorName,
  checkMirrorSettings
} from '../../../../src/lib/metadata/mirror-checks.ts'
import { applyPatch, type MirrorPatch } from '../../../../src/lib/metadata/mirror-patch.ts'
import {
  hasSecrets,
  mirroredTopics,
  NO_SECRETS,
  unknownMirror,
  type MirrorImage,
  type MirrorRegistry,
  type MirrorSettings
} from '../../../../src/lib/metadata/mirror.ts'
import type {
  CreateMirrorRequest,
  CreateMirrorResponse,
  MirrorProblem,
  ResumeMirrorRequest,
  ResumeMirrorResponse,
  UpdateMirrorRequest
} from '../../../../src/lib/rpc/messages.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import type { BrokerCaller } from '../../../cluster/broker-calls.ts'
import type { MirrorDependencies } from '../manager/managed-mirror.ts'
import { mergeFindings, NO_FINDINGS, problem } from '../manager/problems.ts'
import { readOffsets } from '../manager/source-offsets.ts'
import { selectTopics, type Copy } from '../manager/topic-selection.ts'
import { planSchemas, previewSchemas } from '../schemas/preview-schemas.ts'
import type { SchemaFindings } from '../schemas/schema-findings.ts'
import { preview } from './preview.ts'
import { unknownCopy } from './promotion.ts'

const SOURCE_WAIT_MS_MAX = 120_000
const EVERYTHING = { include: [], exclude: [] }
const DEFAULT_SETTINGS: MirrorSettings = {
  topics: EVERYTHING,
  groups: EVERYTHING,
  copyAcls: false,
  bytesPerSecond: 0,
  replicationFactor: 0
}

export function mirrorOf(image: MetadataImage, name: string): MirrorImage {
  const mirror = image.mirrors.get(name)
  if (mirror === undefined) throw new WeirError(unknownMirror(name))
  return mirror
}

/** Returns how long a request waits for the source. The rest of its time is for the controller and the response. */
export function sourceWaitMs({ timeoutMs }: BrokerCaller): number {
  return Math.min(Math.floor(timeoutMs * 0.6), SOURCE_WAIT_MS_MAX)
}

export async function createMirror(
  deps: MirrorDependencies,
  request: CreateMirrorRequest,
  caller: BrokerCaller
): Promise<CreateMirrorResponse> {
  const { dryRun, name, requestId } = request
  throwIf(checkMirrorName(name))
  const connection = connectionOf(deps.image(), request)
  const settings = settingsOf(DEFAULT_SETTINGS, request.settings ?? DEFAULT_SETTINGS)
  const registry = registryOf(request)
  // A slow comparison must end before the whole preview times out.
  const deadlineMs = deps.clock.monotonicMs() + sourceWaitMs(caller) * 0.8
  const config = { name, ...connection }
  const named = registry && previewSchemas(deps, config, registry, sourceWaitMs(caller))
  const planning = withSource(deps, config, caller, async (source) => {
    const isDefault = registry === undefined && request.skipSchemas !== true
    const schemas = isDefault
      ? await planSchemas(deps, source, settings, sourceWaitMs(caller) * 0.4)
      : { registry, findings: NO_FINDINGS }
    const findings = named ?? Promise.resolve(schemas.findings)
    return {
      schemas,
      plan: await preview(deps, source, { ...schemas, name, settings }, findings, deadlineMs)
    }
  })
  const [{ plan, schemas }, previewed] = await Promise.all([planning, named])
  const { findings: planned, ...following } = schemas
  const findings: SchemaFindings = previewed ?? planned
  const change = { ...connection, settings, sourceClusterId: plan.sourceClusterId, ...following }
  await deps.calls.create(name, change, { ...caller, requestId, validateOnly: dryRun })
  const { problems, warnings } = mergeFindings([plan, findings])
  return {
    ...plan,
    schemaVersions: findings.schemaVersions,
    problems,
    warnings: [...secretWarnings(deps, change), ...warnings]
  }
}

export function secretWarnings(
  { protectsSecrets }: MirrorDependencies,
  mirror: Pick<MirrorImage, 'registry' | 'secrets'>
): MirrorProblem[] {
  if (protectsSecrets || !hasSecrets(mirror)) return []
  const text =
    "anyone who can reach a controller of this cluster can read the source's credentials; set tls.mode=required"
  return [problem('secrets', text)]
}

export async function updateMirror(
  deps: MirrorDependencies,
  request: UpdateMirrorRequest,
  caller: BrokerCaller
): Promise<void> {
  const mirror = mirrorOf(deps.image(), request.name)
  const { name, sourceClusterId } = mirror
  const connection = (request.source ?? request.secrets) ? connectionOf(deps.image(), request) : undefined
  if (connection)
    await withSource(deps, { name, sourceClusterId, ...connection }, caller, (source) => source.metadata([]))
  const registry = registryOf(request)
  if (registry && registry.url !== '')
    await previewSchemas(deps, { ...mirror, ...connection }, registry, sourceWaitMs(caller))
  const { addGroups, addTopics, bytesPerSecond, copyAcls, groups, replicationFactor, topics } = request
  const patch = { addGroups, addTopics, bytesPerSecond, copyAcls, groups, replicationFactor, topics }
  const settings = settingsOf(mirrorOf(deps.image(), name).settings, patch)
  await deps.calls.update(
    name,
    { ...(connection && { connection }), ...(registry && { registry }), settings, patch },
    caller
  )
}

export async function resumeMirror(
  deps: MirrorDependencies,
  { acceptGap, name, topics: requested }: ResumeMirrorRequest,
  caller: BrokerCaller
): Promise<ResumeMirrorResponse> {
  const mirror = mirrorOf(deps.image(), name)
  const copies = new Map(mirroredTopics(deps.image(), name).map((copy) => [copy.name, copy]))
  const unknown = requested.find((topic) => !copies.has(topic))
  if (unknown !== undefined) throw unknownCopy(name, unknown)
  if (acceptGap && requested.length === 0) {
    throw weirError('INVALID_REQUEST', 'a gap can only be accepted for named topics', 'name them with --topic')
  }
  const stopped = [...new Set(requested.length === 0 ? copies.keys() : requested)]
    .map((topic) => copies.get(topic)!)
    .filter((copy) => copy.mirror.state === 'stopped')
  const other = stopped.find((copy) => copy.mirror.stop?.code !== 'gap')
  if (acceptGap && other !== undefined) {
    throw weirError('INVALID_REQUEST', `topic ${other.name} did not stop at a gap: ${other.mirror.stop?.reason}`)
  }
  if (requested.length === 0) await deps.calls.setPaused(name, { paused: false }, caller)
  if (stopped.length > 0) {
    const topics = acceptGap
      ? await withSource(deps, mirror, caller, (source) => skipGaps(deps.image(), mirror, source, stopped))
      : stopped.map(({ id }) => ({ topicId: id, startOffsets: [] }))
    await deps.calls.resumeTopics(name, { topics }, caller)
  }
  return { topics: stopped.map((copy) => copy.name).sort() }
}

/** Skipping a gap empties the copy, so the start offsets must be those of the original topic. */
async function skipGaps(
  image: MetadataImage,
  mirror: MirrorImage,
  source: KafkaSource,
  stopped: readonly Copy[]
): Promise<readonly TopicResumption[]> {
  const catalog = await source.metadata(stopped.map(({ name }) => name))
  const originals = selectTopics(image, mirror, catalog).flatMap(({ original }) => original ?? [])
  const allStarts = await readOffsets(source, originals, 'start')
  return stopped.map(({ id, name }) => {
    const starts = allStarts.get(name)
    if (starts === undefined) throw weirError('INVALID_CONFIG', `the source no longer offers the original of ${name}`)
    return { topicId: id, startOffsets: valueOf(starts) }
  })
}

function connectionOf(
  image: MetadataImage,
  { secrets, source }: Pick<CreateMirrorRequest, 'secrets' | 'source'>
): MirrorConnection {
  if (!source) throw weirError('INVALID_REQUEST', 'the request has no source', 'pass its address with --from')
  const connection = { source, secrets: secrets ?? NO_SECRETS }
  throwIf(checkMirrorConnection(image, connection))
  return connection
}

function registryOf({ registry }: Pick<CreateMirrorRequest, 'registry'>): MirrorRegistry | undefined {
  return registry ? { ...registry, secrets: registry.secrets ?? NO_SECRETS } : undefined
}

function settingsOf(old: MirrorSettings, patch: MirrorPatch): MirrorSettings {
  const settings = applyPatch(old, patch)
  throwIf(checkMirrorSettings(settings))
  return settings
}

/** Every failure becomes INVALID_CONFIG. A client would take the original code for a failure of this cluster. */
export async function withSource<T>(
  deps: MirrorDependencies,
  config: SourceConfig,
  caller: BrokerCaller,
  read: (source: KafkaSource) => Promise<T>
): Promise<T> {
  const source = deps.openSource(config)
  const waitMs = sourceWaitMs(caller)
  const late = () =>
    weirError('REQUEST_TIMED_OUT', `the source at ${config.source.addresses[0]} could not be read within ${waitMs} ms`)
  const result = await resultOf(withTimeout(deps.timers, read(source), waitMs, late)).finally(() => source.close())
  if (result.ok) return result.value
  const { hint = 'check that the brokers of this cluster can reach those of the source', message } = result.fault
  throw weirError('INVALID_CONFIG', message, hint)
}
