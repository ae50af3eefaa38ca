// The interface between a `PushStream` and the follower or consumer that it serves.

import type { Fault } from '../../src/lib/base/error-code.ts'
import type { ClientMemory } from '../../src/lib/base/memory/client-memory.ts'
import type { AbortedTransaction } from '../../src/lib/storage/aborted-index.ts'
import type { Partition } from './partition.ts'
import type { DecodedRecords } from './fetch/record-decoder.ts'

export interface PushSubscription {
  readonly id: number
  readonly partition: Partition
  /** The leader epoch in which the subscription's starting offset was validated. */
  readonly leaderEpoch: number
  /** The next offset to send. */
  offset: number
  /** The high watermark and log start offset that were last sent, or -1 if none has been sent. */
  sentHighWatermark: number
  sentLogStart: number
}

/**
 * An update for one subscription. If `code` is 0, `bytes` contains whole batches, or is empty when only the high
 * watermark or the log start offset changed. Any other code means that the subscription is closed.
 */
export interface Push {
  readonly subscription: PushSubscription
  readonly code: number
  /** The detailed error, if the subscription is closed because the next records cannot be read. */
  readonly fault?: Fault
  /** The first offset that the reader needs. The first batch may start before it. */
  readonly from: number
  readonly bytes: Uint8Array
  /** See `LogRead.aborted`. */
  readonly aborted?: readonly AbortedTransaction[] | undefined
  /** The result of `PushPolicy.decode` for `bytes`. */
  readonly decoded?: DecodedRecords | undefined
}

/** Whole batches that were read from the position of a subscription. */
export interface BatchRead extends Pick<Push, 'aborted' | 'bytes' | 'decoded'> {
  readonly nextOffset: number
}

export interface PushPolicy<Subscription extends PushSubscription = PushSubscription> {
  /** Returns the exclusive upper bound of the offsets that the reader may see. */
  bound(partition: Partition): number
  /** True when the reader sees records before they are committed. */
  readonly followsAppends: boolean
  /**
   * Decodes batches that were read from the log. This function is set only if the reader receives decoded records. The
   * decoded size is not known in advance. The stream therefore never reads concurrently, and adds nothing more to a
   * message after a compressed batch. The decoded result may be discarded without being sent.
   */
  readonly decode?:
    | ((subscription: PushSubscription, read: BatchRead) => DecodedRecords | Promise<DecodedRecords>)
    | undefined
  /** Returns the number of bytes that may be sent to this subscription now. Nothing is sent if it is 0 or less. */
  budget(subscription: Subscription): number
  spent(subscription: Subscription, bytes: number): void
  /** The reader's share of the memory budget. Followers have none, so that replication never waits for clients. */
  readonly memory?: ClientMemory | undefined
  /** The reader's quota. Followers have none, because their `budget` includes the replication throttle. */
  readonly quota?: {
    /** Returns the maximum size of one read, or Infinity if no quota is set. */
    bytesMax(): number
    /** Returns how long to pause before checking again, or 0 if the reader is within its quota. */
    pauseMs(): number
  }
  /**
   * How long a new high watermark or log start offset may be delayed so that it can be sent together with records. If
   * undefined, these offsets are never sent without records.
   */
  readonly highWatermarkDelayMs: number | undefined
  /**
   * How much longer a busy stream may delay high watermarks. Most of its partitions send their next records within this
   * time, which saves a separate update for each batch. The delay does not apply if a consumer may depend on them.
   */
  readonly busyHighWatermarkDelayMs?: number
  /**
   * Sends one message, like `MessageStream.send`. If `emit` returns false, no more records are read until `drained` is
   * called.
   */
  emit(pushes: readonly Push[], whenSent: () => void): boolean
}
