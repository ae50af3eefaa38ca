// A queue of fetched batches awaiting delivery, in arrival order. A batch is verified and decompressed when its first
// record is taken.

import { weirError, WeirError } from '../../lib/base/error-code.ts'
import { Fifo } from '../../lib/base/fifo.ts'
import { emitWarning } from '../../lib/os/warning.ts'
import { checkFrame, batchBytes, isControl } from '../../lib/records/batch.ts'
import { batchesIn, catchUnreadable, RecordWalker } from '../../lib/records/record.ts'
import type { FetchedPartition } from './fetched-partition.ts'
import { FetchedRecord } from './fetched-record.ts'
import type { FetchSource } from './consumer-fetcher.ts'

/** The complete record batches of one partition from one fetch response. */
export interface FetchedChunk {
  readonly partition: FetchedPartition
  readonly generation: number
  readonly bytes: Uint8Array
  readonly nextOffset: number
  /** Absent if the chunk has no batches, and only reports one of the following events to a `ChunkSource`. */
  readonly source?: FetchSource
  /**
   * The offset from which the partition has moved to `nextOffset`. When reading starts at the end, it equals `nextOffset`
   * without a group, and is -1 in a group.
   */
  readonly movedFrom?: number
  readonly error?: WeirError
}

export interface ChunkEvents {
  /** Called when every record of the chunk has been delivered or discarded. */
  released(chunk: FetchedChunk): void
  /** Called when the partition has reached `until`. */
  finished(partition: FetchedPartition): void
  failed(partition: FetchedPartition, error: WeirError): void
}

export class ChunkQueue {
  readonly #raw: boolean
  readonly #events: ChunkEvents
  /** Flow control bounds this queue, because a chunk uses up credit until it is removed. */
  readonly #chunks = new Fifo<FetchedChunk>(Infinity)
  #records: ChunkRecords | undefined

  constructor(raw: boolean, events: ChunkEvents) {
    this.#raw = raw
    this.#events = events
  }

  push(chunk: FetchedChunk): void {
    this.#chunks.push(chunk)
  }

  /**
   * Takes the next record and advances the partition's position to the offset after that record. If `only` is set,
   * returns undefined instead of continuing with another partition.
   */
  take(only?: FetchedPartition): FetchedRecord | undefined {
    for (let chunk = this.#chunks.peek(); chunk !== undefined; chunk = this.#chunks.peek()) {
      const { partition } = chunk
      if (only !== undefined && partition !== only) break
      const record = chunk.generation === partition.generation ? this.#decode(chunk) : undefined
      if (record === undefined) {
        this.#drop(chunk)
        continue
      }
      if (record.offset < partition.position) continue
      if (record.offset >= partition.until) {
        this.#finish(partition)
        continue
      }
      partition.position = record.offset + 1
      if (partition.finished) this.#finish(partition)
      return new FetchedRecord(partition, record)
    }
    return undefined
  }

  /** Returns the next chunk without decoding it. A consumer uses either this method and `advance`, or `take`. */
  peek(): FetchedChunk | undefined {
    for (let chunk = this.#chunks.peek(); chunk !== undefined; chunk = this.#chunks.peek()) {
      if (chunk.generation === chunk.partition.generation) return chunk
      this.#drop(chunk)
    }
    return undefined
  }

  advance(chunk: FetchedChunk, offset: number): void {
    const { partition } = chunk
    partition.position = Math.max(partition.position, Math.min(offset, partition.until))
    if (partition.finished) this.#finish(partition)
    if (offset >= chunk.nextOffset) this.#drop(chunk)
  }

  /** Returns the partitions that have an event in the queue. */
  partitionsWithEvents(): ReadonlySet<FetchedPartition> {
    return new Set([...this.#chunks].filter(({ source }) => source === undefined).map(({ partition }) => partition))
  }

  /** Discards the chunks that have been invalidated since they were fetched, for example by a seek or a pause. */
  purge(): void {
    const head = this.#chunks.peek()
    for (let left = this.#chunks.length; left > 0; left--) {
      const chunk = this.#chunks.shift()!
      if (chunk.generation === chunk.partition.generation) this.#chunks.push(chunk)
      else this.#events.released(chunk)
    }
    if (this.#chunks.peek() !== head) this.#records = undefined
  }

  #decode(chunk: FetchedChunk): RecordWalker | undefined {
    const { partition } = chunk
    try {
      this.#records ??= new ChunkRecords(chunk, this.#raw)
      const next = this.#records.next()
      if (next !== undefined) return next
    } catch (error) {
      const failure = error instanceof WeirError ? error : weirError('CORRUPT_MESSAGE', String(error))
      partition.generation++
      this.#events.failed(partition, failure)
      return undefined
    }
    if (chunk.nextOffset > partition.position) partition.position = chunk.nextOffset
    if (partition.finished) this.#finish(partition)
    return undefined
  }

  /** Marks the partition as finished, so that no more of its records are delivered. */
  #finish(partition: FetchedPartition): void {
    partition.position = Math.max(partition.position, partition.until)
    partition.generation++
    this.#events.finished(partition)
  }

  #drop(chunk: FetchedChunk): void {
    this.#records = undefined
    this.#chunks.shift()
    this.#events.released(chunk)
  }
}

/** Iterates over the records of consecutive batches. */
class ChunkRecords {
  readonly #bytes: Uint8Array
  readonly #partition: FetchedPartition
  readonly #raw: boolean
  readonly #batches: Iterator<number, void>
  #current: RecordWalker | undefined

  constructor({ bytes, partition }: FetchedChunk, raw: boolean) {
    this.#partition = partition
    this.#bytes = bytes
    this.#raw = raw
    this.#batches = batchesIn(bytes)
  }

  /** Returns the next record, or undefined at the end. Throws CORRUPT_MESSAGE if a batch is corrupt. */
  next(): RecordWalker | undefined {
    while (this.#current?.next() !== true) {
      const { done, value: at } = this.#batches.next()
      if (done === true) return undefined
      this.#current = this.#open(at)
    }
    return this.#current
  }

  #open(at: number): RecordWalker | undefined {
    const bytes = this.#bytes
    const problem = checkFrame(bytes, at, at + batchBytes(bytes, at))
    if (problem !== undefined) throw weirError('CORRUPT_MESSAGE', `a fetched batch is corrupt: ${problem}`)
    if (!this.#raw && isControl(bytes, at)) return undefined
    const walker = catchUnreadable(() => new RecordWalker(bytes, at))
    if (walker instanceof RecordWalker) return walker
    const { partition, position, topic, until } = this.#partition
    if (walker.lastOffset >= position && walker.firstOffset < until)
      emitWarning('WEIR_BATCH_SKIPPED', walker.describeSkip(topic, partition))
    return undefined
  }
}
