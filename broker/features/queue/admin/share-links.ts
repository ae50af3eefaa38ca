// The inter-broker calls with which a share group's coordinator inspects and changes records on partition leaders.

import { withTimeout, yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { valueOf, WeirError, weirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { unary, type NodeClock, type Handler, type Timers } from '../../../../src/lib/ports.ts'
import { walkOffsetsIn } from '../../../../src/lib/records/record.ts'
import type { InspectedShare, RequeuedShare, RequeueResult, ShareInspection } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { okStatus, statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import { computeLag } from '../../../replica/status/lag.ts'
import { authorizeAndFindLeader } from '../../../replica/lookup.ts'
import { readPartition, type ReadDependencies } from '../../../replica/fetch/partition-read.ts'
import type { Partition } from '../../../replica/partition.ts'
import { readPacer } from '../../../replica/fetch/read-pacer.ts'
import { reportHolds } from '../../../replica/status/hold-report.ts'
import { startBucketWait } from '../../../replica/status/optional-read.ts'
import { forecastLog } from './retention-forecast.ts'
import { mustWait } from '../dead/dead-jobs.ts'
import { countUnfinished, measureBacklog } from '../jobs/backlog.ts'
import type { JobViews } from '../jobs/job-view.ts'
import type { PartitionId, Shares } from '../share-types.ts'

/** The maximum number of partitions in one call, and of offsets that are requeued in one partition. */
export const LINK_ITEMS_MAX = 1_000
/** A requeue stops looking up records after this long, and leaves the remaining offsets to the next call. */
const LOOKUP_MS = 1_000
/** An inspection waits this long for a share partition to load. The coordinator then uses the stored counts. */
const REFRESH_MS = 1_000

const NOTHING_REQUEUED = { handled: 0, missing: [], deleted: [], expired: 0 }
const NO_INSPECTION = { logStartOffset: -1, highWatermark: -1, expiringOffset: -1, expiringSetting: '', loaded: null }

export interface ShareLinkDependencies extends ReadDependencies {
  readonly clock: NodeClock
  readonly timers: Timers
  readonly shares: Shares & JobViews
}

export function shareLinks(deps: ShareLinkDependencies): readonly Handler[] {
  return [
    unary(methods.replica.inspectShares, async ({ partitions }, { signal }) => {
      checkCount('partitions', partitions)
      const paced = readPacer(deps)
      const bucketWaitMs = startBucketWait(deps.clock)
      const results = partitions.map((one) =>
        refresh(deps, one)
          .then((isCurrent) => paced(() => inspect(deps, one, isCurrent, signal, bucketWaitMs)))
          .catch((error) => ({ ...NO_INSPECTION, status: statusFrom(error) }))
      )
      return { partitions: await Promise.all(results) }
    }),
    unary(methods.replica.requeueShares, async ({ partitions }) => {
      checkCount('partitions', partitions)
      for (const { copies } of partitions) checkCount('copies', copies)
      const deadlineMs = deps.clock.monotonicMs() + LOOKUP_MS
      const results: Promise<RequeueResult>[] = []
      // Look up one partition at a time, which bounds the memory, but let the writes to the coordinator overlap.
      for (const one of partitions) {
        if (typeof one.oldest === 'number') results.push(redriveOldest(deps.shares, one, one.oldest))
        else results.push(requeueFound(deps.shares, one, await findRecords(deps, one, deadlineMs)))
      }
      return { partitions: await Promise.all(results) }
    })
  ]
}

export function checkCount(noun: string, items: readonly unknown[]): void {
  if (items.length > LINK_ITEMS_MAX)
    throw weirError('INVALID_REQUEST', `too many ${noun} in one request: ${items.length} (limit ${LINK_ITEMS_MAX})`)
}

export function statusFrom(error: unknown) {
  if (error instanceof WeirError) return statusOf(error.fault())
  throw error
}

export function findLeader(deps: ShareLinkDependencies, share: PartitionId & { readonly topic: string }): Partition {
  return valueOf(authorizeAndFindLeader(deps, NODE, 'fetch', { ...share, leaderEpoch: -1 }))
}

/** Resolves with false if the loaded state must not be reported. */
async function refresh(deps: ShareLinkDependencies, share: InspectedShare): Promise<boolean> {
  if (share.refresh !== true) return true
  const { index, log, topicId } = findLeader(deps, share)
  if (share.startOffset >= log.highWatermark) return false
  try {
    const opened = deps.shares.openView(share.group, { topicId, partition: index })
    await withTimeout(deps.timers, opened, REFRESH_MS, () => weirError('REQUEST_TIMED_OUT', 'still loading'))
    return true
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    return false
  }
}

async function inspect(
  deps: ShareLinkDependencies,
  share: InspectedShare,
  isCurrent: boolean,
  signal: AbortSignal,
  bucketWaitMs: () => number
): Promise<ShareInspection> {
  const partition = findLeader(deps, share)
  const id = { topicId: partition.topicId, partition: partition.index }
  // Only a loaded queue records the loss of its deleted jobs.
  const hasLostJobs =
    share.recordsLosses === true && share.startOffset >= 0 && share.startOffset < partition.log.logStartOffset
  if (share.resume || hasLostJobs) deps.shares.resume(share.group, id)
  const forecast = await forecastLog(deps.timers, partition.log, bucketWaitMs())
  const status = isCurrent ? deps.shares.statusOf(share.group, id) : undefined
  const view = status && deps.shares.viewOf(share.group, id)
  const { highWatermark, lastStableOffset } = partition.log
  const behindTransaction = view?.settings.isolation === 'committed' ? highWatermark - lastStableOffset : 0
  const unfinishedBefore =
    view && typeof share.countBefore === 'number'
      ? countUnfinished(view, Math.min(share.countBefore, highWatermark))
      : undefined
  const hold = reportHolds(partition.log.cleanup.plan).find(({ group }) => group === share.group)
  const backlog = view && (await measureBacklog(view, forecast, bucketWaitMs))
  const { startOffset } = share
  // A corrupt job has no timestamp, and must not hide the counts of its partition.
  const isCorrupt = partition.log.corruptRanges.some(
    ({ from, to }) => from.offset <= startOffset && startOffset < to.offset
  )
  const lag = valueOf(
    await computeLag(
      deps.timers,
      partition,
      startOffset < 0 || isCorrupt ? Infinity : startOffset,
      signal,
      bucketWaitMs()
    )
  )
  return {
    status: okStatus,
    logStartOffset: lag.logStartOffset,
    highWatermark: lag.highWatermark,
    ...((lag.records > 0 || isCorrupt) && { oldestTimestamp: lag.timestamp }),
    ...(partition.config['queue.hold.enable'] && { heldBytes: hold?.sizeBytes ?? 0 }),
    expiringOffset: forecast?.offset ?? -1,
    expiringSetting: forecast?.setting ?? '',
    loaded:
      status === undefined
        ? null
        : {
            ...status,
            ...backlog,
            unfinishedBefore,
            ...(behindTransaction > 0 && { behindTransaction }),
            waitingLimit: status.limitFault?.message,
            deadLetterStatus: statusOf(status.deadLetterFault)
          }
  }
}

interface FoundRecords {
  /** Whether there is a record or a copy, for each of the leading offsets that were looked up. */
  readonly exists: readonly boolean[]
  readonly fault?: Fault | undefined
}

/** Reads the batches, because compaction removes single records without moving the log start offset. */
async function findRecords(
  deps: ShareLinkDependencies,
  share: RequeuedShare,
  deadlineMs: number
): Promise<FoundRecords> {
  const { offsets } = share
  const exists: boolean[] = []
  const copied = new Set(share.copies.map(({ offset }) => offset))
  try {
    checkCount('offsets', offsets)
    if (offsets.some((offset, index) => offset <= (offsets[index - 1] ?? -1)))
      throw weirError('INVALID_REQUEST', 'the offsets to requeue must be in ascending order, and not negative')
    while (exists.length < offsets.length && deps.clock.monotonicMs() < deadlineMs) {
      const { leader, log } = findLeader(deps, share)
      const offset = offsets[exists.length]!
      if (offset >= log.highWatermark && leader?.knowsCommittedEnd !== true) break
      if (offset < log.logStartOffset || offset >= log.highWatermark) {
        exists.push(offset < log.logStartOffset && copied.has(offset))
        continue
      }
      const read = await readPartition(
        deps,
        { ...share, leaderEpoch: -1, offset },
        { reader: NODE, scope: 'leader', isolation: 'uncommitted', maxBytes: 1, atLeastOneBatch: true, borrows: false }
      )
      if (read.fault !== undefined) return { exists, fault: read.fault }
      if (read.nextOffset <= offset) break
      const present = new Set<number>()
      const wanted = new Set(offsets.slice(exists.length).filter((one) => one < read.nextOffset))
      for (const part of read.parts) {
        for (const record of walkOffsetsIn(part)) if (wanted.has(record.offset)) present.add(record.offset)
      }
      for (const one of wanted) exists.push(present.has(one) || copied.has(one))
      await yieldToEventLoop(deps.timers)
    }
    return { exists }
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    return { exists, fault: error.fault() }
  }
}

export async function requeueFound(
  shares: Pick<Shares, 'requeue'>,
  share: RequeuedShare,
  found: FoundRecords
): Promise<RequeueResult> {
  const { forgotten, group, offsets, partition, topicId } = share
  if (found.exists.length === 0 && forgotten <= 0) return { ...NOTHING_REQUEUED, status: statusOf(found.fault) }
  const present = offsets.filter((_offset, index) => found.exists[index] === true)
  const ranges = present.map((offset) => ({ first: offset, last: offset }))
  const copies = share.copies.map(({ letterOffset, letterPartition, letterTopicId, offset }) => ({
    offset,
    letter: { topicId: letterTopicId, partition: letterPartition, offset: letterOffset },
    hasCopy: true
  }))
  // Even without ranges, this confirms the leadership. A deposed leader would report its successor's records as missing.
  const done = await shares.requeue(NODE, group, { topicId, partition }, ranges, Math.max(forgotten, 0), copies)
  if (!done.ok) return { ...NOTHING_REQUEUED, status: statusOf(done.fault), isInDoubt: true }
  const firstLeft = present[done.value]
  const handled = firstLeft === undefined ? found.exists.length : offsets.indexOf(firstLeft)
  return {
    ...NOTHING_REQUEUED,
    status: statusOf(firstLeft === undefined ? found.fault : mustWait(share)),
    handled,
    missing: offsets.slice(0, handled).filter((_offset, index) => !found.exists[index])
  }
}

async function redriveOldest(shares: Shares, share: RequeuedShare, limit: number): Promise<RequeueResult> {
  const { group, partition, step, topicId } = share
  const done = await shares.redriveOldest(
    group,
    { topicId, partition },
    Math.min(limit, LINK_ITEMS_MAX),
    step ?? undefined
  )
  const failure = done.ok ? await done.value.stored : done.fault
  if (!done.ok || failure !== undefined) return { ...NOTHING_REQUEUED, status: statusOf(failure), isInDoubt: true }
  const { expired, fault: error, redriven } = done.value
  const deleted = done.value.deleted.map(({ letter, offset }) => ({
    offset,
    letterTopicId: letter.topicId,
    letterPartition: letter.partition,
    letterOffset: letter.offset
  }))
  return { status: statusOf(error), handled: redriven, missing: [], deleted, expired }
}
