// A batch of records for one partition, from the first record until its senders have their result.

import { assert } from '../../base/assert.ts'
import type { Fault, WeirError } from '../../base/error-code.ts'
import {
  attributes,
  baseOffset,
  baseTimestamp,
  lastOffsetDelta,
  maxTimestamp,
  recordCount,
  sequenceAfter,
  writeBatchHeader
} from '../../records/batch.ts'
import { BatchBuilder, type NewRecord } from '../../records/builder.ts'
import type { Codec } from '../../records/compression.ts'
import { recordsIn } from '../../records/record.ts'
import type { Delivery, TopicPartition } from '../types.ts'

/**
 * Estimated memory per record besides its bytes (promise, closures, array slots); counts towards `maxBufferedBytes`.
 */
export const RECORD_OVERHEAD_BYTES = 128

/** Sequence numbers of a partition count within one producer id and epoch. */
export interface ProducerIdAndEpoch {
  readonly producerId: number
  readonly producerEpoch: number
}

export interface Waiter {
  resolve(delivery: Delivery): void
  reject(error: WeirError): void
}

/** Records that are sent together, without a waiter for each. */
export interface RecordGroup {
  /** At least one. */
  readonly records: BatchBuilder
  /**
   * Tells what became of the records from number `first` (from 0) on: an error, or where the first of them is. Called
   * once for all of them, or for each part when the broker takes less at a time. It must not throw.
   */
  readonly settled: (first: number, count: number, result: WeirError | GroupPlace) => void
}

/** `offset` is -1 when unknown, as in `Delivery`. */
export interface GroupPlace {
  readonly partition: number
  readonly offset: number
}

interface ProducerState extends ProducerIdAndEpoch {
  readonly baseSequence: number
}

const NO_PRODUCER_STATE: ProducerState = { producerId: -1, producerEpoch: -1, baseSequence: -1 }

export class Batch {
  readonly topic: string
  readonly partition: number
  /** When its records fail with a timeout, monotonic ms. */
  readonly deadlineMs: number
  /** open: accepts records; waiting: to be sent, for the first time or again; sent: a response is due. */
  state: 'open' | 'waiting' | 'sent' = 'open'
  /** True when it may be sent although it has space for more records: its linger time is over. */
  due = false
  /** Number of the latest attempt; a response to an earlier one is stale. */
  attempt = 0
  /** True when an attempt ended without a clear response: the records may be in the log. */
  maybeWritten = false
  settled = false
  /** Bytes that it takes of `maxBufferedBytes`. */
  bytes = 0
  lastFault: Fault | undefined
  cancelLinger: (() => void) | undefined

  /** Its records by flush round, in order: [round, count]. */
  readonly flushRounds: [number, number][] = []
  /** One for each record; none in a part of a group. */
  readonly #waiters: Waiter[] = []
  #group: RecordGroup['settled'] | undefined
  /** Number of the first record within the group. */
  #firstOfGroup = 0
  #count = 0
  readonly #timestamps: number[] = []
  #builder: BatchBuilder | undefined
  #encoded: Uint8Array | undefined
  #producerState: ProducerState | undefined

  constructor(topic: string, partition: number, deadlineMs: number) {
    this.topic = topic
    this.partition = partition
    this.deadlineMs = deadlineMs
    this.#builder = new BatchBuilder()
  }

  /** A batch with all records of a group, to be sent as it is. It takes `bytes` of `maxBufferedBytes`. */
  static ofGroup(
    place: TopicPartition & { readonly deadlineMs: number },
    group: RecordGroup,
    bytes: number,
    flushRound: number
  ): Batch {
    const batch = new Batch(place.topic, place.partition, place.deadlineMs)
    batch.#builder = group.records
    batch.#count = group.records.count
    batch.#group = group.settled
    batch.bytes = bytes
    batch.flushRounds.push([flushRound, batch.#count])
    batch.state = 'waiting'
    return batch
  }

  get count(): number {
    return this.#count
  }
  /** Size before compression; once encoded, the encoded size. */
  get sizeBytes(): number {
    return this.#builder?.sizeBytes ?? this.#encoded?.length ?? 0
  }
  get producerState(): ProducerState | undefined {
    return this.#producerState
  }

  /** Key, value and headers are copied. Throws RangeError, with nothing appended, on a bad timestamp. */
  append(record: NewRecord, bytes: number, flushRound: number, waiter: Waiter | undefined): void {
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

  /** The bytes to send. The first call closes the batch. `producerState` is used when the batch has none yet. */
  encode(codec: Codec, producerState: ProducerState = NO_PRODUCER_STATE, transactional = false): Uint8Array {
    if (this.#encoded === undefined) {
      this.#encoded = this.#builder!.build({ codec, transactional, ...(this.#producerState ?? producerState) })
      this.#builder = undefined
    } else if (this.#producerState === undefined && producerState !== NO_PRODUCER_STATE) {
      this.#encoded = withProducerState(this.#encoded, producerState)
    }
    this.#producerState ??= producerState
    return this.#encoded
  }

  /** Lets the batch take another producer id. Call it only when no attempt can be in the log. */
  clearProducerState(): void {
    this.#producerState = undefined
    this.maybeWritten = false
  }

  /**
   * Two batches with half of the records each, under the sequence numbers they had, to be sent in place of this one,
   * which is settled. It must have been encoded and have at least two records.
   */
  split(): readonly [Batch, Batch] {
    assert(this.#encoded !== undefined && this.count > 1, 'there is something to split')
    const records = [...recordsIn(this.#encoded)]
    const half = Math.ceil(this.count / 2)
    const parts = [this.#part(records, 0, half), this.#part(records, half, this.count)] as const
    this.settled = true
    this.#encoded = undefined
    return parts
  }

  #part(records: readonly NewRecord[], from: number, to: number): Batch {
    const part = new Batch(this.topic, this.partition, this.deadlineMs)
    const flushRounds = this.flushRounds.flatMap(([flushRound, count]) => new Array<number>(count).fill(flushRound))
    // The two parts together take as many accounted bytes as the whole did.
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

  /** `firstOffset` is -1 when unknown. */
  succeed(firstOffset: number, logAppendTimeMs: number): void {
    this.#group?.(this.#firstOfGroup, this.#count, { partition: this.partition, offset: firstOffset })
    this.#settle((waiter, index) => {
      waiter.resolve({
        topic: this.topic,
        partition: this.partition,
        offset: firstOffset < 0 ? -1 : firstOffset + index,
        timestamp: logAppendTimeMs >= 0 ? logAppendTimeMs : this.#timestamps[index]!
      })
    })
  }

  fail(error: WeirError): void {
    this.#group?.(this.#firstOfGroup, this.#count, error)
    this.#settle((waiter) => {
      waiter.reject(error)
    })
  }

  #settle(tell: (waiter: Waiter, index: number) => void): void {
    this.settled = true
    this.cancelLinger?.()
    this.#builder = undefined
    this.#encoded = undefined
    for (let index = 0; index < this.#waiters.length; index++) tell(this.#waiters[index]!, index)
  }
}

/** Copies the batch, since an earlier attempt may still be waiting in a socket's buffer. */
function withProducerState(bytes: Uint8Array, producerState: ProducerState): Uint8Array {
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
