// What a partition remembers of one producer. A broker may hold millions, most with a single batch, so the newest batch
// is stored in the object itself and the earlier ones in one array of numbers.

import { NO_COORDINATOR_EPOCH } from '../../../src/lib/records/record.ts'

/** The number of batches remembered per producer. It equals the maximum number that a producer may have in flight. */
export const PRODUCER_WINDOW = 5
/** Stands for the time of an activity before the cluster's time was agreed. Nothing expires with it. */
export const UNKNOWN_MS = Number.MAX_SAFE_INTEGER
/** The heap that a producer takes, including its slot in a `Map` that is half empty. */
const PRODUCER_BYTES = 200
const EARLIER_BATCHES_BYTES = 176
export const PRODUCER_BYTES_MAX = PRODUCER_BYTES + EARLIER_BATCHES_BYTES
const BATCH_FIELDS = 4
/** Copies of this array have no spare capacity. A fraction makes V8 store all its numbers unboxed. */
const NO_EARLIER_BATCHES = Array.from({ length: (PRODUCER_WINDOW - 1) * BATCH_FIELDS }, () => -0.5)

export interface StoredBatch {
  readonly lastSequence: number
  readonly lastOffset: number
  /** The number of records minus one. It is the delta for both offsets and sequence numbers. */
  readonly offsetDelta: number
  readonly timestamp: number
}

export class TrackedProducer implements StoredBatch {
  epoch: number
  coordinatorEpoch = NO_COORDINATOR_EPOCH
  lastSeenMs: number
  /** The most that the producer's own timestamps were ahead of the append times that replaced them, rounded up. */
  aheadSeconds = 0
  /** This and the next three fields describe the newest batch. It is -1 after a marker that bumps the epoch. */
  lastSequence = -1
  lastOffset = -1
  offsetDelta = 0
  timestamp = -1
  /** The fields of the earlier batches, newest first. The last sequence of an unused slot is negative. */
  #earlier: number[] | undefined

  constructor(epoch: number, lastSeenMs: number) {
    this.epoch = epoch
    this.lastSeenMs = lastSeenMs
  }

  get bytes(): number {
    return this.#earlier === undefined ? PRODUCER_BYTES : PRODUCER_BYTES_MAX
  }

  get hasBatches(): boolean {
    return this.lastSequence >= 0
  }

  /** The latest batches written in `epoch`, oldest first. */
  get batches(): StoredBatch[] {
    if (!this.hasBatches) return []
    const { lastOffset, lastSequence, offsetDelta, timestamp } = this
    const batches = [{ lastSequence, lastOffset, offsetDelta, timestamp }]
    const earlier = this.#earlier ?? []
    for (let at = 0; at < earlier.length && earlier[at]! >= 0; at += BATCH_FIELDS) {
      batches.unshift({
        lastSequence: earlier[at]!,
        lastOffset: earlier[at + 1]!,
        offsetDelta: earlier[at + 2]!,
        timestamp: earlier[at + 3]!
      })
    }
    return batches
  }

  addBatch(lastSequence: number, lastOffset: number, offsetDelta: number, timestamp: number): void {
    if (this.hasBatches) {
      const earlier = (this.#earlier ??= NO_EARLIER_BATCHES.slice())
      for (let at = earlier.length - 1; at >= BATCH_FIELDS; at--) earlier[at] = earlier[at - BATCH_FIELDS]!
      earlier[0] = this.lastSequence
      earlier[1] = this.lastOffset
      earlier[2] = this.offsetDelta
      earlier[3] = this.timestamp
    }
    // Numbers from the array are floats. Storing one in a field would make V8 box that field in every producer.
    this.lastSequence = lastSequence | 0
    this.lastOffset = lastOffset
    this.offsetDelta = offsetDelta | 0
    this.timestamp = timestamp
  }

  clearBatches(): void {
    this.lastSequence = -1
    this.#earlier?.fill(-1)
  }
}
