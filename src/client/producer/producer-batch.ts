// A producer's batch of records for one partition, from the first append until the callers receive their results.

import { assert } from '../../lib/base/assert.ts'
import type { Fault, WeirError } from '../../lib/base/error-code.ts'
import type { ProducerIdAndEpoch } from '../../lib/base/producer-id-and-epoch.ts'
import {
  attributes,
  baseOffset,
  baseTimestamp,
  lastOffsetDelta,
  maxTimestamp,
  recordCount,
  sequenceAfter,
  writeBatchHeader
} from '../../lib/records/batch.ts'
import { BatchBuilder, type NewRecord } from '../../lib/records/builder.ts'
import type { CompressionCodec } from '../../lib/records/compression.ts'
import { recordsIn } from '../../lib/records/record.ts'
import { markLosable } from './losable-delivery.ts'
import type { Delivery, TopicPartition } from '../types.ts'

/** The estimated memory overhead per record (promise, closures, array slots). It counts toward `maxBufferedBytes`. */
export const RECORD_OVERHEAD_BYTES = 128

export interface DeliveryWaiter {
  readonly deduplicationId?: string | undefined
  resolve(delivery: Delivery): void
  reject(error: WeirError): void
}

/** Records that are sent together and share one callback instead of having a promise each. */
export interface RecordGroup {
  /** The records. There must be at least one. */
  readonly records: BatchBuilder
  /** As in `ProducerBatch`. Default: 0. */
  readonly idPartitionCount?: number
  /**
   * Reports the result for `count` records starting at index `first`. The result is either an error or the location of
   * the first record. The callback is called once for the whole group, or once per part if the batch was split. It must
   * not throw.
   */
  readonly settled: (first: number, count: number, result: WeirError | RecordLocation) => void
}

/** The location of a written record. `offset` is -1 if unknown, as in `Delivery`. */
export interface RecordLocation {
  readonly partition: number
  readonly offset: number
  /** Set for records with ids, whose offsets need not be consecutive. */
  readonly ids?: IdResults
}

export interface IdResults {
  /** One offset for each record. A duplicate has the offset of the first record with its id. */
  readonly offsets: readonly number[]
  /** The indexes of the duplicates. */
  readonly duplicates: readonly number[]
}

interface BatchProducerState extends ProducerIdAndEpoch {
  readonly baseSequence: number
}

const NO_PRODUCER_STATE: BatchProducerState = { producerId: -1, producerEpoch: -1, baseSequence: -1 }

export class ProducerBatch {
  readonly topic: string
  readonly partition: number
  /** The monotonic time at which the batch fails with a delivery timeout. */
  readonly deadlineMs: number
  /**
   * 0 if no record has an id. Otherwise every record has one, and this is the topic's partition count by which they
   * were placed. The ids make retries safe, so such a batch has no sequence numbers. It is never compressed.
   */
  readonly idPartitionCount: number
  /** An 'open' batch accepts records, a 'waiting' batch is queued for an attempt, and a 'sent' batch is in flight. */
  state: 'open' | 'waiting' | 'sent' = 'open'
  /** True if the linger time has elapsed, so the batch may be sent even though it is not full. */
  due = false
  /** Identifies the latest attempt to send the batch. A response to an earlier attempt is stale. */
  attempt = 0
  /** True if the outcome of an attempt is unknown, so the records may be in the log. */
  maybeWritten = false
  settled = false
  /** The number of bytes that the batch counts toward `maxBufferedBytes`. */
  bytes = 0
  lastFault: Fault | undefined
  cancelLinger: (() => void) | undefined

  /**
   * The number of records in each flush round, stored as [round, count] tuples, oldest first. A round covers the
   * records sent between two calls to `flush`; see `FlushTracker`.
   */
  readonly flushRounds: [number, number][] = []
  /** One waiter per record. Empty if the records belong to a `RecordGroup`. */
  readonly #waiters: DeliveryWaiter[] = []
  #group: RecordGroup['settled'] | undefined
  /** The index of this batch's first record within its `RecordGroup`. */
  #firstOfGroup = 0
  #count = 0
  readonly #timestamps: number[] = []
  #builder: BatchBuilder | undefined
  #encoded: Uint8Array | undefined
  #producerState: BatchProducerState | undefined

  constructor(topic: string, partition: number, deadlineMs: number, idPartitionCount = 0) {
    this.idPartitionCount = idPartitionCount
    this.topic = topic
    this.partition = partition
    this.deadlineMs = deadlineMs
    this.#builder = new BatchBuilder()
  }

  /**
   * Creates a closed batch that holds all records of a `RecordGroup`. The batch counts `bytes` toward the
   * `maxBufferedBytes` limit.
   */
  static ofGroup(
    target: TopicPartition & { readonly deadlineMs: number },
    group: RecordGroup,
    bytes: number,
    flushRound: number
  ): ProducerBatch {
    const batch = new ProducerBatch(target.topic, target.partition, target.deadlineMs, group.idPartitionCount)
    batch.#builder = group.records
    batch.#count = group.records.count
    batch.#group = group.settled
    batch.bytes = bytes
    batch.flushRounds.push([flushRound, batch.#count])
    batch.state = 'waiting'
    return batch
  }

  get hasIds(): boolean {
    return this.idPartitionCount > 0
  }
  get count(): number {
    return this.#count
  }
  /** The uncompressed size, or the encoded size once the batch has been encoded. */
  get sizeBytes(): number {
    return this.#builder?.sizeBytes ?? this.#encoded?.length ?? 0
  }
  get producerState(): BatchProducerState | undefined {
    return this.#producerState
  }

  /** Appends a copy of the record. Throws RangeError without appending if the timestamp is invalid. */
  append(record: NewRecord, bytes: number, flushRound: number, waiter: DeliveryWaiter | undefined): void {
    this.#builder!.append(record)
    this.#count++
    this.bytes += bytes
    const last = this.flushRounds.at(-1)
    if (last?.[0] === flushRound) last[1]++
    else this.flushRounds.push([flushRound, 1])
    if (waiter === undefined) return
    this.#timestamps.push(record.timestamp)
    this.#waiters.push(waiter)
  }

  /**
   * Returns the encoded batch. The first call closes the batch. The `producerState` argument is ignored if the batch
   * already has a producer state.
   */
  encode(
    codec: CompressionCodec,
    producerState: BatchProducerState = NO_PRODUCER_STATE,
    transactional = false
  ): Uint8Array {
    if (this.#encoded === undefined) {
      this.#encoded = this.#builder!.build(
        this.hasIds ? {} : { codec, transactional, ...(this.#producerState ?? producerState) }
      )
      this.#builder = undefined
    } else if (this.#producerState === undefined && producerState !== NO_PRODUCER_STATE) {
      this.#encoded = withProducerState(this.#encoded, producerState)
    }
    this.#producerState ??= producerState
    return this.#encoded
  }

  /** Allows the batch to get a new producer id. Call this method only if the batch is certainly not in the log. */
  clearProducerState(): void {
    this.#producerState = undefined
    this.maybeWritten = false
  }

  /**
   * Splits the batch into two halves that keep the records' sequence numbers, and marks this batch as settled. The
   * batch must be encoded and have at least two records.
   */
  split(): readonly [ProducerBatch, ProducerBatch] {
    assert(
      this.#encoded !== undefined && this.count > 1,
      'only an encoded batch with at least two records can be split'
    )
    const records = [...recordsIn(this.#encoded)]
    const half = Math.ceil(this.count / 2)
    const parts = [this.#part(records, 0, half), this.#part(records, half, this.count)] as const
    this.settled = true
    this.#encoded = undefined
    return parts
  }

  #part(records: readonly NewRecord[], from: number, to: number): ProducerBatch {
    const part = new ProducerBatch(this.topic, this.partition, this.deadlineMs, this.idPartitionCount)
    const flushRounds = this.flushRounds.flatMap(([flushRound, count]) => new Array<number>(count).fill(flushRound))
    // Divide `bytes` so that the sizes of the two parts add up to exactly the size of the original batch.
    const bytesBefore = (index: number) => Math.floor((this.bytes * index) / this.count)
    for (let index = from; index < to; index++) {
      const bytes = bytesBefore(index + 1) - bytesBefore(index)
      part.append(records[index]!, bytes, flushRounds[index]!, this.#waiters[index])
    }
    part.#group = this.#group
    part.#firstOfGroup = this.#firstOfGroup + from
    part.state = 'waiting'
    part.attempt = this.attempt
    part.maybeWritten = this.maybeWritten
    part.lastFault = this.lastFault
    part.#producerState =
      this.#producerState === undefined || this.#producerState.producerId < 0
        ? this.#producerState
        : { ...this.#producerState, baseSequence: sequenceAfter(this.#producerState.baseSequence, from) }
    return part
  }

  /** Reports success for every record. `firstOffset` is -1 if unknown. See `markLosable` for `isLosable`. */
  succeed(firstOffset: number, logAppendTimeMs: number, isLosable = false): void {
    this.#group?.(this.#firstOfGroup, this.#count, { partition: this.partition, offset: firstOffset })
    this.#settle((waiter, index) => {
      const delivery = {
        topic: this.topic,
        partition: this.partition,
        offset: firstOffset < 0 ? -1 : firstOffset + index,
        timestamp: logAppendTimeMs >= 0 ? logAppendTimeMs : this.#timestamps[index]!
      }
      waiter.resolve(isLosable ? markLosable(delivery) : delivery)
    })
  }

  /** Like `succeed`, for a batch with ids. */
  succeedWithIds(ids: IdResults, logAppendTimeMs: number): void {
    const { partition, topic } = this
    this.#group?.(this.#firstOfGroup, this.#count, { partition, offset: ids.offsets[0]!, ids })
    const duplicates = new Set(ids.duplicates)
    this.#settle((waiter, index) => {
      waiter.resolve({
        topic,
        partition,
        offset: ids.offsets[index]!,
        timestamp: logAppendTimeMs >= 0 ? logAppendTimeMs : this.#timestamps[index]!,
        deduplicationId: waiter.deduplicationId!,
        duplicate: duplicates.has(index)
      })
    })
  }

  fail(error: WeirError): void {
    this.#group?.(this.#firstOfGroup, this.#count, error)
    this.#settle((waiter) => {
      waiter.reject(error)
    })
  }

  #settle(notify: (waiter: DeliveryWaiter, index: number) => void): void {
    this.settled = true
    this.cancelLinger?.()
    this.#builder = undefined
    this.#encoded = undefined
    for (let index = 0; index < this.#waiters.length; index++) notify(this.#waiters[index]!, index)
  }
}

/** Returns a copy of the batch with a new producer state. The original may still be queued in a socket buffer. */
function withProducerState(bytes: Uint8Array, producerState: BatchProducerState): Uint8Array {
  const copy = Uint8Array.from(bytes)
  writeBatchHeader(copy, 0, {
    baseOffset: baseOffset(bytes),
    batchBytes: bytes.length,
    leaderEpoch: -1,
    attributes: attributes(bytes),
    lastOffsetDelta: lastOffsetDelta(bytes),
    baseTimestamp: baseTimestamp(bytes),
    maxTimestamp: maxTimestamp(bytes),
    recordCount: recordCount(bytes),
    ...producerState
  })
  return copy
}
