// A summary of the producers that a partition has evicted. Its size is fixed, however many they are.
//
// It tells which batches may be retries of batches that the partition no longer remembers. It seldom suspects
// another batch: a retry has the id, the sequence number and the timestamps of the original, whereas a producer that
// resumes has a higher sequence number or a later timestamp than those with similar ids had. The timestamps of
// a client that rebuilds its retries prove nothing.

import {
  baseSequence,
  baseTimestamp,
  isTransactional,
  maxTimestamp,
  producerEpoch,
  producerId,
  sequenceAfter
} from '../../../src/lib/records/batch.ts'
import { NO_COORDINATOR_EPOCH } from '../../../src/lib/records/record.ts'
import type { EvictedRange } from '../../../src/lib/storage/producer-snapshot.ts'
import { familyOf, isDerived } from './producer-generations.ts'
import { UNKNOWN_MS, type TrackedProducer } from './tracked-producer.ts'

const RANGES_MAX = 16
const TIME_MAX = Number.MAX_SAFE_INTEGER
/** Exceeds every epoch, because the epochs of a derived id start again at 0. */
const LATER_GENERATION = 2 ** 15

/** Why the timestamps of a retry may differ from those in the log. */
export interface RetryTimestamps {
  /** True if the log replaces the timestamps of batches with their append times. */
  readonly isStamped?: boolean
  /** True if the client may build a batch again for each attempt, with the current time. */
  readonly isRebuilt?: boolean
}

export class EvictedProducers {
  /** Ordered by id. They do not overlap. */
  readonly #ranges: EvictedRange[] = []

  get ranges(): readonly EvictedRange[] {
    return this.#ranges
  }

  /** Returns the range that covers an id, whether or not that producer was evicted. */
  find(id: number): EvictedRange | undefined {
    const family = familyOf(id)
    return this.#ranges.find(({ firstId, lastId }) => firstId <= family && family <= lastId)
  }

  mayContain(bytes: Uint8Array, at: number, { isRebuilt = false, isStamped = false }: RetryTimestamps = {}): boolean {
    const range = this.find(producerId(bytes, at))
    if (range === undefined) return false
    // After a failed batch, Kafka clients resend the batches that followed it in a new epoch, with new sequence numbers.
    // The sequence numbers that other producers have used in that epoch say nothing about those batches.
    const isComparable = range.epoch === 0 || range.firstId === range.lastId
    if (isComparable && producerEpoch(bytes, at) === range.epoch && baseSequence(bytes, at) > range.sequence)
      return false
    const newest = maxTimestamp(bytes, at)
    // A rebuilt retry keeps its epoch, and no producer is evicted during a transaction.
    const mayBeLater = isRebuilt && producerEpoch(bytes, at) <= range.epoch && !isTransactional(bytes, at)
    const latest = mayBeLater ? Infinity : range.lastTimestamp
    return Math.min(baseTimestamp(bytes, at), newest) <= latest && (isStamped || newest >= range.firstTimestamp)
  }

  addProducer(id: number, producer: TrackedProducer): void {
    const { aheadSeconds, batches, coordinatorEpoch, epoch, lastSeenMs } = producer
    const sequences = batches.map(({ lastSequence, offsetDelta }) => sequenceAfter(lastSequence, -offsetDelta))
    const timestamps = batches.map(({ timestamp }) => timestamp)
    const hasEarlierBatches = epoch > 0 || (sequences[0] ?? 0) > 0
    this.add({
      firstId: familyOf(id),
      lastId: familyOf(id),
      epoch: isDerived(id) ? LATER_GENERATION : epoch,
      sequence: Math.max(-1, ...sequences),
      firstTimestamp: hasEarlierBatches ? -TIME_MAX : Math.min(TIME_MAX, ...timestamps),
      lastTimestamp: Math.min(Math.max(-TIME_MAX, ...timestamps) + aheadSeconds * 1000, TIME_MAX),
      lastSeenMs,
      hasMarkers: coordinatorEpoch !== NO_COORDINATOR_EPOCH
    })
  }

  add(added: EvictedRange): void {
    const ranges = this.#ranges
    let at = 0
    while (at < ranges.length && ranges[at]!.lastId < added.firstId) at++
    let range = added
    let end = at
    while (end < ranges.length && ranges[end]!.firstId <= range.lastId) range = union(range, ranges[end++]!)
    ranges.splice(at, end - at, range)
    if (ranges.length <= RANGES_MAX) return
    // Ids are issued in order, so narrow ranges also cover short periods.
    const widthAt = (index: number) => ranges[index + 1]!.lastId - ranges[index]!.firstId
    let narrowest = 0
    for (let index = 1; index < RANGES_MAX; index++) if (widthAt(index) < widthAt(narrowest)) narrowest = index
    ranges.splice(narrowest, 2, union(ranges[narrowest]!, ranges[narrowest + 1]!))
  }

  replaceUnknownTimes(lastSeenMs: number): void {
    for (const [at, range] of this.#ranges.entries())
      if (range.lastSeenMs === UNKNOWN_MS) this.#ranges[at] = { ...range, lastSeenMs }
  }

  /** Forgets the ranges whose producers would all have expired. */
  expire(beforeMs: number): void {
    this.#ranges.splice(0, RANGES_MAX, ...this.#ranges.filter(({ lastSeenMs }) => lastSeenMs >= beforeMs))
  }
}

function union(a: EvictedRange, b: EvictedRange): EvictedRange {
  const later = a.epoch > b.epoch || (a.epoch === b.epoch && a.sequence > b.sequence) ? a : b
  return {
    firstId: Math.min(a.firstId, b.firstId),
    lastId: Math.max(a.lastId, b.lastId),
    epoch: later.epoch,
    sequence: later.sequence,
    firstTimestamp: Math.min(a.firstTimestamp, b.firstTimestamp),
    lastTimestamp: Math.max(a.lastTimestamp, b.lastTimestamp),
    lastSeenMs: Math.max(a.lastSeenMs, b.lastSeenMs),
    hasMarkers: a.hasMarkers || b.hasMarkers
  }
}
