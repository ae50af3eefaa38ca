// State of one partition of a consumer: what was handed out, what was fetched, and whether it is paused or failed.

import type { WeirError } from '../../base/error-code.ts'
import type { TopicPartition } from '../../base/topic-partition.ts'
import type { Position } from '../types.ts'

/** A partition of one particular topic, as opposed to a deleted or later topic of the same name. */
export interface TopicIdPartition extends TopicPartition {
  readonly topicId: string
}

/** A subscription at one broker. */
export interface Subscription {
  readonly address: string
  unsubscribe(): void
}

export class FetchedPartition {
  readonly topic: string
  /** All offsets here belong to the topic with this id. */
  readonly topicId: string
  readonly partition: number
  /**
   * Where to continue when the position no longer exists: `nearest` to it is the start or the end. Undefined: fail with
   * OFFSET_OUT_OF_RANGE.
   */
  readonly resetTo: Position | 'nearest' | undefined
  /** Offset of the next record to hand out. */
  position: number
  /** Where the next subscription begins. */
  fetchOffset: number
  /** Exclusive end; Infinity without one. */
  until: number
  highWatermark: number | undefined
  leaderEpoch = -1
  paused = false
  /** Raised by seek, pause and the end. Records fetched in an earlier generation are not handed out. */
  generation = 0
  subscription: Subscription | undefined
  /** No attempt before this, monotonic ms. */
  notBeforeMs = 0
  failures = 0
  /** When a broker first said that the partition is unknown, monotonic ms. */
  unknownSinceMs: number | undefined
  /** An error that stops this partition until a seek. */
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

  /** True when every record before `until` is handed out. */
  get finished(): boolean {
    return this.position >= this.until
  }

  /** True when it should be fetched. */
  get active(): boolean {
    return !this.paused && this.error === undefined && this.fetchOffset < this.until && !this.finished
  }

  /** Drops the records fetched ahead and continues at `offset`. */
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
