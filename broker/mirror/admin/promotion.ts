// Decides whether copies can be promoted without loss, and promotes them.

import { sleep } from '../../../src/base/async.ts'
import { ErrorCode, valueOf, weirError } from '../../../src/base/error-code.ts'
import { durationText } from '../../../src/base/quantities.ts'
import type { SourceTopic } from '../../../src/kafka-client/kafka-source.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import type { MirrorImage } from '../../../src/metadata/mirror.ts'
import { PROMOTION_SKIPS_MAX, schemaMirrorOf } from '../../../src/metadata/schema-registry.ts'
import type { Caller } from '../../../src/ports.ts'
import type { MirrorProblem, PromoteMirrorRequest, PromoteMirrorResponse } from '../../../src/rpc/messages.ts'
import { resultOf } from '../../cluster/admin-calls.ts'
import type { GroupReport } from '../groups/group-report.ts'
import { CONTROLLER_CALL } from '../manager/managed-mirror.ts'
import type { MirrorManager } from '../manager/mirror-manager.ts'
import { distinct, mergeFindings, problem, problemOf, tombstoneWarnings } from '../manager/problems.ts'
import { readOffsets, type TopicOffsets } from '../manager/source-offsets.ts'
import { schemaProblem } from '../schemas/source-registry.ts'
import {
  copyGroups,
  groupProblems,
  groupWarnings,
  hiddenWarnings,
  inTime,
  isHalted,
  lagOf,
  measure,
  syncSchemas,
  type Inquiry,
  type MeasuredTopic,
  type Measurement
} from './measurement.ts'
import { promotedTopics } from './status.ts'

/** How long the source's end offsets must stay the same. */
const QUIET_MS = 1_000
/** Applies if a producer was active recently. Otherwise the check could fall between two of its records. */
const LONG_QUIET_MS = 5_000
const PRODUCER_MEMORY_MS = 10_000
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
  { dryRun, force, name, topics: requested }: PromoteMirrorRequest,
  { principal, signal }: Pick<Caller, 'principal' | 'signal'>,
  deadlineMs: number
): Promise<PromoteMirrorResponse> {
  const { calls, clock, image, logger } = manager.deps
  const names = requested.length === 0 ? undefined : new Set(requested)
  const checked = force
    ? await assessLoss({ manager, names, deadlineMs: Math.min(deadlineMs, clock.monotonicMs() + FORCED_WAIT_MS) })
    : await checkComplete({ manager, names, deadlineMs })
  const mirror = manager.mirror()
  const copies = checked.topics.flatMap(({ copy }) => copy ?? [])
  const known = new Set((force ? copies : checked.topics).map((topic) => topic.name))
  const unknown = requested.find((topic) => !known.has(topic) && !mirror.promotedNames.has(topic))
  if (unknown !== undefined && (force || !isHalted(checked))) throw unknownCopy(name, unknown)

  const problems = distinct(checked.problems)
  const topics = [
    ...(names ?? new Set([...known, ...promotedTopics(image(), mirror).map((topic) => topic.name)]))
  ].sort()
  const warnings = [
    ...(force ? problems : []),
    ...checked.warnings.filter(({ code }) => code !== 'setting'),
    ...idWarnings(image())
  ]
  const response = { promoted: false, topics, blockers: force ? [] : problems, warnings }
  if (dryRun || response.blockers.length > 0) return response
  if (signal.aborted) throw weirError('REQUEST_TIMED_OUT', 'the request ended before the promotion', 'retry')
  const topicIds = copies.map(({ id }) => id)
  const ends = checked.topics.filter(({ copy }) => copy !== undefined).map(endOf)
  const change = { managerEpoch: mirror.manager.epoch, topicIds, ends, force, finish: names === undefined }
  for (const { message } of force ? problems : []) {
    logger.warn('forcing the promotion of a copy that may be incomplete', { mirror: name, reason: message })
  }
  const result = await resultOf(calls.promote(name, change, { ...CONTROLLER_CALL, principal }))
  // A copy was created after the checks, so the request starts again.
  if (!result.ok && result.fault.code === ErrorCode.INVALID_UPDATE_VERSION) {
    throw weirError('COORDINATOR_LOAD_IN_PROGRESS', result.fault.message, 'retry')
  }
  valueOf(result)
  return { ...response, promoted: true }
}

function idWarnings(image: MetadataImage): MirrorProblem[] {
  if ((image.schemaIdSkips ?? 0) < PROMOTION_SKIPS_MAX || schemaMirrorOf(image) !== undefined) return []
  const text = `ids have reached the limit of ${PROMOTION_SKIPS_MAX} skips, so new ones may repeat the source's`
  return [schemaProblem(`${text}; run \`weir schema import\` before registering schemas here`)]
}

function endOf({ partitions }: MeasuredTopic): number {
  const end = partitions.reduce((sum, one) => sum + (one?.highWatermark ?? NaN), 0)
  return Number.isSafeInteger(end) ? end : -1
}

/** Producers choose the timestamps, so these can only prolong the check, and never block a promotion. */
async function hasRecentProducer(inquiry: Inquiry, originals: readonly SourceTopic[]): Promise<boolean> {
  const { deps, producerSeenMs, source } = inquiry.manager
  if (deps.clock.monotonicMs() - producerSeenMs <= PRODUCER_MEMORY_MS) return true
  const recent = await inTime(inquiry, readOffsets(source, originals, deps.clock.wallMs() - LONG_QUIET_MS))
  return !recent.ok || [...recent.value.values()].some((one) => !one.ok || one.value.some((offset) => offset >= 0))
}

async function quietMsOf(inquiry: Inquiry, originals: readonly SourceTopic[]): Promise<number> {
  if (!(await hasRecentProducer(inquiry, originals))) return QUIET_MS
  const { deadlineMs, manager } = inquiry
  const nowMs = manager.deps.clock.monotonicMs()
  return Math.max(Math.min(LONG_QUIET_MS, Math.floor((deadlineMs - nowMs) / 2)), QUIET_MS)
}

/** Copies the groups between two measurements. If both find the same ends, the offsets belong to the final records. */
async function checkComplete(inquiry: Inquiry): Promise<Measurement> {
  const { manager } = inquiry
  manager.topics.expireSettings()
  const first = await measure(inquiry)
  const early = [...first.problems, ...first.topics.flatMap(checkLag)]
  if (early.length > 0) return { ...first, problems: early }
  const originals = first.topics.flatMap(({ original }) => original ?? [])
  const [starts, hidden, schemas] = await Promise.all([
    inTime(inquiry, readOffsets(manager.source, originals, 'start')),
    hiddenWarnings(inquiry),
    // A schema is registered before its records are written, so this finds those of all records up to the ends.
    syncSchemas(inquiry, { isFinal: true }),
    quietMsOf(inquiry, originals).then((quietMs) => sleep(manager.deps.timers, quietMs))
  ])
  if (!starts.ok) return { ...first, problems: [problemOf('source', starts.fault)] }
  if (schemas.problems.length > 0) return { ...first, problems: schemas.problems }
  const groups = await copyFinalGroups(inquiry, first)
  const last = await measure(inquiry)
  const earlier = new Map(first.topics.map((topic) => [topic.copy?.id, topic]))
  const unsettled =
    last.problems.length > 0
      ? last.problems
      : last.topics.flatMap((topic) => checkSettled(topic, earlier.get(topic.copy?.id), starts.value))
  if (unsettled.some(({ code }) => code === 'producing')) manager.producerSeenMs = manager.deps.clock.monotonicMs()
  return {
    ...last,
    problems: [...unsettled, ...checkGroups(groups)],
    warnings: [...hidden, ...last.warnings, ...schemas.warnings, ...groupWarnings(groups)]
  }
}

/** A round for named topics skips the bookkeeping of a complete round, for which a promotion need not wait. */
function copyFinalGroups(inquiry: Inquiry, { topics }: Measurement): Promise<GroupReport> {
  return copyGroups({ ...inquiry, names: new Set(topics.map(({ name }) => name)) })
}

function checkLag(topic: MeasuredTopic): MirrorProblem[] {
  const lag = lagOf(topic)
  return lag > 0 ? [problem('lag', `${lag} offsets have not been copied`, { topic: topic.name })] : []
}

/** `topic` comes from a measurement without problems. */
function checkSettled(
  topic: MeasuredTopic,
  earlier: MeasuredTopic | undefined,
  allStarts: TopicOffsets
): MirrorProblem[] {
  const { ends, name, partitions } = topic
  const found = (code: string, text: string) => [problem(code, text, { topic: name })]
  if (earlier === undefined) return found('pending', 'the copy was created during the checks')
  if (ends!.join() !== earlier.ends!.join() || partitions.some((one, index) => one!.logEndOffset > ends![index]!)) {
    return found('producing', 'the source is still receiving records; stop its producers')
  }
  if (hasOpenTransaction(topic)) return found('transaction', 'a transaction is still open at the source')
  const starts = allStarts.get(name)!
  if (!starts.ok) return [problemOf('source', starts.fault, name)]
  // A local queue can hold such records for as long as its jobs are delayed.
  if (
    partitions.some((one, index) => one!.logStartOffset < Math.min(starts.value[index]!, one!.heldOffset ?? Infinity))
  ) {
    return found('lag', 'records that the source has deleted are not deleted here yet')
  }
  return checkLag(topic)
}

function hasOpenTransaction({ partitions }: MeasuredTopic): boolean {
  return partitions.some((one) => one !== undefined && one.lastStableOffset < one.highWatermark)
}

function checkGroups(report: GroupReport): MirrorProblem[] {
  const active = report.groups.filter(({ isActive, state }) => isActive && state === 'copied')
  const text = 'it still has members or commits at the source, and later commits are not copied; stop its consumers'
  return [...groupProblems(report), ...active.map(({ group }) => problem('consuming', text, { group }))]
}

/** Takes what the source still provides. The problems of the result describe what may be missing. */
async function assessLoss(inquiry: Inquiry): Promise<Measurement> {
  const [copies, schemas] = await Promise.all([assessCopies(inquiry), syncSchemas(inquiry)])
  const { problems, warnings } = mergeFindings([copies, schemas])
  const text = 'some may be missing, so that their records cannot be decoded; `weir schema import` can add them later'
  // Even after a complete comparison, a running source can add a schema, and its records are still being copied.
  return {
    ...copies,
    problems: inquiry.manager.mirror().registry ? [...problems, schemaProblem(text)] : problems,
    warnings
  }
}

async function assessCopies(inquiry: Inquiry): Promise<Measurement> {
  const { manager } = inquiry
  const measured = await measure(inquiry)
  const problems = [...measured.problems, ...measured.topics.flatMap(lossesOf), ...splitTransactions(measured)]
  const groups = isHalted(measured) ? undefined : await copyFinalGroups(inquiry, measured)
  if (groups !== undefined && groups.fault === undefined) {
    return { ...measured, problems: [...problems, ...checkGroups(groups), ...groupWarnings(groups)] }
  }
  const { deps, lastGroups } = manager
  const period = lastGroups ? `in the last ${durationText(deps.clock.monotonicMs() - lastGroups.atMs)}` : 'recently'
  const text = `offsets that groups committed ${period} may be missing, so consumers may receive records again`
  const earlier = lastGroups ? [...groupProblems(lastGroups.report), ...groupWarnings(lastGroups.report)] : []
  return { ...measured, problems: [...problems, problem('groups', text), ...earlier] }
}

/** A partition that lags may lack all of a transaction's records, so none has to be open. */
function splitTransactions({ topics }: Measurement): MirrorProblem[] {
  if (topics.every((topic) => lagOf(topic) === 0)) return []
  const text = 'if producers use transactions, one may be committed in some partitions and missing from others'
  return [problem('transaction', text)]
}

function lossesOf(topic: MeasuredTopic): MirrorProblem[] {
  const { copy, name, partitions } = topic
  if (copy === undefined) return [problem('pending', 'it has not been copied at all', { topic: name })]
  const losses = [...checkLag(topic), ...tombstoneWarnings(copy)]
  if (lagOf(topic) < 0) {
    const reports = partitions.flatMap((one) => (one === undefined || one.sourceEndOffset < 0 ? [] : [one]))
    const lag = reports.reduce((sum, one) => sum + Math.max(one.sourceEndOffset - one.logEndOffset, 0), 0)
    const known = lag > 0 ? `at least ${lag} offsets have not been copied, and ` : ''
    const text = `${known}any records that the source received after the last fetch are missing`
    losses.push(problem('lag', text, { topic: name }))
  }
  if (hasOpenTransaction(topic)) {
    const text = 'open transactions are aborted, although they may have committed in other partitions'
    losses.push(problem('transaction', text, { topic: name }))
  }
  return losses
}
