// Promotes copies, unless a problem or a difference between the clusters prevents it.

import { assert } from '../../../../src/lib/base/assert.ts'
import { ErrorCode, valueOf, weirError } from '../../../../src/lib/base/error-code.ts'
import { command } from '../../../../src/lib/base/shell-word.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { MirrorImage } from '../../../../src/lib/metadata/mirror.ts'
import { PROMOTION_SKIPS_MAX, schemaMirrorOf } from '../../../../src/lib/metadata/schema-registry.ts'
import type { Caller } from '../../../../src/lib/ports.ts'
import type { MirrorProblem, PromoteMirrorRequest, PromoteMirrorResponse } from '../../../../src/lib/rpc/messages.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import { judge, NOT_COMPARED } from '../compare/comparison.ts'
import { CONTROLLER_CALL } from '../manager/managed-mirror.ts'
import type { MirrorManager } from '../manager/mirror-manager.ts'
import { distinct, problem } from '../manager/problems.ts'
import { schemaProblem } from '../schemas/schema-findings.ts'
import { assessLoss } from './forced-losses.ts'
import { isHalted, lagOf, type MeasuredTopic } from './measurement.ts'
import { checkReady, type Readiness } from './readiness.ts'
import { promotedTopics } from './status.ts'

/** How long a forced promotion waits for the source. */
const FORCED_WAIT_MS = 3_000

/** Returns the response to a request that has nothing left to do, or undefined. */
export function repeatedPromotion(
  image: MetadataImage,
  mirror: MirrorImage,
  { force, topics }: PromoteMirrorRequest
): PromoteMirrorResponse | undefined {
  const remaining = topics.find((name) => !mirror.promotedNames.has(name))
  if (mirror.state !== 'promoted' && (topics.length === 0 || remaining !== undefined)) return undefined
  if (remaining !== undefined) throw unknownCopy(mirror.name, remaining)
  const text = 'an earlier request promoted the topics; if it was forced, a broker logged what may be missing'
  return {
    promoted: true,
    topics: (topics.length > 0 ? [...new Set(topics)] : promotedTopics(image, mirror).map(({ name }) => name)).sort(),
    blockers: [],
    warnings: force ? [problem('repeated', text)] : []
  }
}

export function unknownCopy(mirror: string, topic: string): Error {
  const message = `mirror ${mirror} has no copy of topic ${topic.slice(0, 249)}`
  return weirError('RESOURCE_NOT_FOUND', message, `see \`weir mirror status ${mirror}\``)
}

export async function promote(
  manager: MirrorManager,
  { accept, dryRun, force, name, topics: requested }: PromoteMirrorRequest,
  { principal, signal }: Pick<Caller, 'principal' | 'signal'>,
  deadlineMs: number
): Promise<PromoteMirrorResponse> {
  const { calls, clock, image, logger } = manager.deps
  const names = requested.length === 0 ? undefined : new Set(requested)
  const checked = force
    ? await assessLoss({ manager, names, deadlineMs: Math.min(deadlineMs, clock.monotonicMs() + FORCED_WAIT_MS) })
    : await checkReady({ manager, names, deadlineMs })
  const mirror = manager.mirror()
  const copies = checked.topics.flatMap(({ copy }) => copy ?? [])
  const known = new Set((force ? copies : checked.topics).map((topic) => topic.name))
  const unknown = requested.find((topic) => !known.has(topic) && !mirror.promotedNames.has(topic))
  if (unknown !== undefined && (force || !isHalted(checked))) throw unknownCopy(name, unknown)

  const accepted = new Set(accept)
  const { objections, remaining } = judge(checked.comparison, (difference) => force || accepted.has(difference))
  const problems = [...distinct(checked.problems), ...objections]
  const topics = [
    ...(names ?? new Set([...known, ...promotedTopics(image(), mirror).map((topic) => topic.name)]))
  ].sort()
  const warnings = [
    ...(force ? problems : []),
    ...remaining,
    ...checked.warnings.filter(({ code }) => code !== 'setting'),
    ...(names !== undefined && copies.length > 0 ? followingWarnings(mirror) : []),
    ...idWarnings(image())
  ]
  const response = { promoted: false, topics, blockers: force ? [] : problems, warnings }
  if (dryRun || response.blockers.length > 0) return response
  if (signal.aborted) throw weirError('REQUEST_TIMED_OUT', 'the request ended before the promotion', 'retry')
  assert(
    copies.every((copy) => names?.has(copy.name) ?? true),
    'a promotion must include only the requested topics'
  )
  if (!force) assertChecked(checked)
  const topicIds = copies.map(({ id }) => id)
  const partitionEnds = checked.topics.flatMap((topic) => (topic.copy === undefined ? [] : { offsets: endsOf(topic) }))
  const ends = partitionEnds.map(({ offsets }) => sumOf(offsets))
  const finish = names === undefined
  const change = { managerEpoch: mirror.manager.epoch, topicIds, ends, partitionEnds, force, finish }
  for (const { message } of force ? problems : []) {
    logger.warn('forcing the promotion of a copy that may be incomplete', { mirror: name, reason: message })
  }
  for (const { effect, message } of remaining) {
    logger.warn('promoting despite a difference between the clusters', { mirror: name, effect, reason: message })
  }
  const result = await resultOf(calls.promote(name, change, { ...CONTROLLER_CALL, principal }))
  // A copy was created after the checks, so the request starts again.
  if (!result.ok && result.fault.code === ErrorCode.INVALID_UPDATE_VERSION) {
    throw weirError('COORDINATOR_LOAD_IN_PROGRESS', result.fault.message, 'retry')
  }
  valueOf(result)
  return { ...response, promoted: true }
}

function assertChecked({ comparison, topics }: Readiness): void {
  assert(comparison !== NOT_COMPARED, 'a promotion without force must compare the clusters')
  assert(
    topics.every((topic) => topic.copy !== undefined && lagOf(topic) >= 0),
    'a promotion without force must measure every partition in both clusters'
  )
}

/** The mirror continues after the promotion of some topics, but no longer copies schemas unless it was asked to. */
function followingWarnings({ awaitsSchemas, followsByDefault, name }: MirrorImage): MirrorProblem[] {
  if (awaitsSchemas !== true && followsByDefault !== true) return []
  const text =
    "from this promotion on, this cluster's registry is writable, and the source's new schemas are not copied"
  const remedy = `run ${command('mirror update', name, '--schema-registry source')} before you register any here`
  return [schemaProblem(`${text}; if the other topics need them, ${remedy}`)]
}

function idWarnings(image: MetadataImage): MirrorProblem[] {
  if ((image.schemaIdSkips ?? 0) < PROMOTION_SKIPS_MAX || schemaMirrorOf(image) !== undefined) return []
  const text = `ids have reached the limit of ${PROMOTION_SKIPS_MAX} skips, so new ones may repeat the source's`
  return [schemaProblem(`${text}; run \`weir schema import\` before registering schemas here`)]
}

/** Returns an empty list if an end is unknown. */
function endsOf({ partitions }: MeasuredTopic): readonly number[] {
  return partitions.includes(undefined) ? [] : partitions.map((one) => one!.highWatermark)
}

function sumOf(ends: readonly number[]): number {
  const sum = ends.reduce((total, end) => total + end, 0)
  return ends.length > 0 && Number.isSafeInteger(sum) ? sum : -1
}
