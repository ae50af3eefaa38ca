// The consumer's state for one partition: its delivery and fetch positions, and whether it is paused or has failed.

import type { WeirError } from '../../lib/base/error-code.ts'
import type { TopicPartition } from '../../lib/base/topic-partition.ts'
import type { Position } from '../types.ts'

/** A partition together with its topic id. The id distinguishes a re-created topic from the deleted topic. */
export interface TopicIdPartition extends TopicPartition {
  readonly topicId: string
}

/** A subscription at one broker. */
export interface FetchSubscription {
  readonly address: string
  unsubscribe(): void
}

export class FetchedPartition {
  readonly topic: string
  /** The id of the topic to which all offsets in this object refer. */
  readonly topicId: string
  readonly partition: number
  /**
   * The position to reset to if the offset is out of range. 'nearest' selects the start or the end, whichever is
   * closer. If undefined, the partition fails with OFFSET_OUT_OF_RANGE.
   */
  readonly resetTo: Position | 'nearest' | undefined
  /** The offset of the next record to deliver. */
  position: number
  /** The offset of the next record to fetch. */
  fetchOffset: number
  /** The exclusive end offset, or Infinity if there is none. */
  until: number
  highWatermark: number | undefined
  leaderEpoch = -1
  paused = false
  /**
   * Incremented to invalidate prefetched records, as on seek or pause. Records of earlier generations are discarded.
   */
  generation = 0
  subscription: FetchSubscription | undefined
  /** The monotonic time before which the partition must not be resubscribed (retry backoff). */
  notBeforeMs = 0
  failures = 0
  /** The monotonic time at which a broker first reported the partition as unknown. */
  unknownSinceMs: number | undefined
  /** The error that stopped fetching for this partition. A seek clears it. */
  error: WeirError | undefined

  constructor(
    { partition, topic, topicId }: TopicIdPartition,
    start: number,
    until: number,
    resetTo: FetchedPartition['resetTo']
  ) {
    this.topic = topic
    this.topicId = topicId
    this.partition = partition
    this.position = start
    this.fetchOffset = start
    this.until = until
    this.resetTo = resetTo
  }

  /** True if every record before `until` has been delivered. */
  get finished(): boolean {
    return this.position >= this.until
  }

  /** True if the partition should be fetched. */
  get active(): boolean {
    return !this.paused && this.error === undefined && this.fetchOffset < this.until && !this.finished
  }

  /** Invalidates the prefetched records and moves the position to `offset`. */
  moveTo(offset: number): void {
    this.generation++
    this.position = offset
    this.fetchOffset = offset
    this.error = undefined
    this.failures = 0
    this.notBeforeMs = 0
    this.unknownSinceMs = undefined
  }
}
