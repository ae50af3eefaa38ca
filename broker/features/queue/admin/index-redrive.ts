// Redrives the dead jobs that the partitions of a queue have indexed. The cursor holds a number of jobs for each
// partition, whose leader sends back the oldest ones. A job that dies again is the newest, so every redrive ends.

import type { Fault } from '../../../../src/lib/base/error-code.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { RedriveRange, SkippedDeadLetter } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { faultOf, statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import type { BrokerCaller } from '../../../cluster/broker-calls.ts'
import { PageKind, totalsOf, type DeliveryState } from '../../../group/share/delivery-state.ts'
import { totalSize } from '../record-runs.ts'
import type { PartitionId } from '../share-types.ts'
import { isInDoubt, type QueueStates, type RedriveDependencies, type Step, type StepResult } from './redrive-step.ts'

/** Counts the indexed jobs, and the pending ones, which the leader may have indexed since it stored the state. */
export function countDeadJobs(state: DeliveryState): number {
  return (totalsOf(state, PageKind.dead)?.counts[0] ?? 0) + totalSize(state.unfinished.filter(({ isDead }) => isDead))
}

export function isIndexRange({ partition }: RedriveRange): boolean {
  return partition < 0
}

/**
 * Identifies a partition of the queue by a negative number, because older clients drop unknown fields from the cursor.
 * Topic ids are random, so the numbers of two topics are very unlikely to overlap.
 */
function numberOf({ partition, topicId }: PartitionId): number {
  return -1 - ((Number.parseInt(topicId.slice(-8), 16) + partition) % 2 ** 31)
}

export function indexRanges({ partitions }: QueueStates): readonly RedriveRange[] {
  return partitions
    .map((one) => ({ partition: numberOf(one), offset: 0, endOffset: one.state ? countDeadJobs(one.state) : 0 }))
    .filter(({ endOffset }) => endOffset > 0)
}

/** Under a limit, a partition without a leader then holds up the redrive only if the others have too few jobs. */
export function offlineLast(
  { topics }: MetadataImage,
  { partitions }: QueueStates,
  ranges: readonly RedriveRange[]
): readonly RedriveRange[] {
  const isOffline = ({ partition, topicId }: PartitionId) =>
    (topics.get(topicId)?.partitions[partition]?.leader ?? -1) < 0
  const offline = new Set(partitions.filter(isOffline).map(numberOf))
  return ranges.toSorted((a, b) => Number(offline.has(a.partition)) - Number(offline.has(b.partition)))
}

/** Handles the leading index ranges, and moves their rest to the end, so that they do not hold up the others. */
export async function advanceIndexRanges(
  deps: Pick<RedriveDependencies, 'brokerCalls' | 'image'>,
  queue: QueueStates,
  request: Step,
  caller: BrokerCaller
): Promise<StepResult> {
  const { groupId: group, partitions } = queue
  const { limit, mayBeRepeated, redriveId, waitsIfInDoubt } = request
  // A partition without dead jobs may still have the result of a step that has timed out.
  const sources = new Map(partitions.filter(({ state }) => state).map((one) => [numberOf(one), one]))
  const ranges = request.ranges.filter(
    (one) => !isIndexRange(one) || (sources.has(one.partition) && one.offset < one.endOffset)
  )
  const shares = []
  let left = limit
  for (const range of ranges) {
    if (left === 0 || !isIndexRange(range)) break
    const { partition, topic, topicId } = sources.get(range.partition)!
    const oldest = Math.min(left, range.endOffset - range.offset)
    const id = redriveId === undefined ? null : { redriveId, position: range.offset }
    shares.push({ group, topic, topicId, partition, oldest, step: id, offsets: [], copies: [], forgotten: 0 })
    left -= oldest
  }
  const results = await deps.brokerCalls.callLeaders(methods.replica.requeueShares, shares, caller)
  const step = {
    ranges: ranges.slice(shares.length),
    redriven: 0,
    expiredOffsets: 0,
    skipped: [] as SkippedDeadLetter[]
  }
  const inDoubt: RedriveRange[] = []
  let firstError: Fault | undefined
  for (const [index, result] of results.entries()) {
    const error = 'status' in result ? faultOf(result.status) : result
    const { deleted, expired, handled } = 'status' in result ? result : { deleted: [], expired: 0, handled: 0 }
    const rest = { ...ranges[index]!, offset: ranges[index]!.offset + handled + deleted.length + expired }
    const hasMore = error !== undefined || handled + deleted.length === shares[index]!.oldest
    const isKept = hasMore && rest.offset < rest.endOffset
    if (waitsIfInDoubt && isInDoubt(result, mayBeRepeated)) inDoubt.push(rest)
    else if (isKept) step.ranges.push(rest)
    step.redriven += handled
    step.expiredOffsets += expired
    for (const { letterOffset: offset, letterPartition: partition } of deleted)
      step.skipped.push({ partition, offset, reason: 'record-deleted' })
    if (isKept) firstError ??= error
  }
  return {
    ...step,
    ranges: [...inDoubt, ...offlineLast(deps.image(), queue, step.ranges)],
    status: statusOf(firstError),
    isInDoubt: inDoubt.length > 0
  }
}
