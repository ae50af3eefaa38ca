// Streams committed metadata to brokers without gaps. Each broker has a reader on a ring buffer of recent entries. A
// broker that lags behind the start of the ring first receives a full image.
//
// A large batch is sent in parts, because a broker that receives nothing for a few heartbeats considers the controller
// dead.
//
// Standby controllers maintain the ring too, so that brokers can resume from their current offset after a failover.

import { assert } from '../src/lib/base/assert.ts'
import { encodeRecords, recordsForBrokers } from '../src/lib/metadata/codec.ts'
import { recordsOf, type MetadataImage } from '../src/lib/metadata/image.ts'

/**
 * The records for the metadata offsets (fromOffset, toOffset]. If `image` is true, the records are the full image at
 * `toOffset`, and `fromOffset` is -1.
 */
export interface FeedBatch {
  readonly fromOffset: number
  readonly toOffset: number
  readonly image: boolean
  readonly records: readonly Uint8Array[]
}

/** A slice of consecutive records from a batch. */
export interface FeedPart extends FeedBatch {
  /** Number of records in the earlier parts of the batch. */
  readonly recordsBefore: number
  readonly hasMore: boolean
}

/** The target size of a part. No more records are added once a part reaches this size. */
export const PART_BYTES = 256 * 1024

export interface FeedLimits {
  /** The capacity of the ring, in entries and in bytes. A broker that lags by more receives a full image. */
  readonly ringEntriesMax: number
  readonly ringBytesMax: number
  /** The target size of a batch. No more entries are added once a batch reaches this size. */
  readonly batchBytes: number
}

export const FEED_LIMITS: FeedLimits = {
  ringEntriesMax: 10_000,
  ringBytesMax: 8 * 1024 * 1024,
  batchBytes: 1024 * 1024
}

interface FeedEntry {
  readonly offset: number
  readonly records: readonly Uint8Array[]
  readonly bytes: number
}

/** A placeholder for an evicted entry, which lets the entry's records be garbage-collected immediately. */
const DROPPED: FeedEntry = { offset: -1, records: [], bytes: 0 }

export class MetadataFeed {
  readonly #limits: FeedLimits
  /** Entries with consecutive offsets. The slots before `#from` are evicted and are removed from the array lazily. */
  #entries: FeedEntry[] = []
  #from = 0
  #bytes = 0
  #end: number
  #image: MetadataImage
  /** A lazily computed cache of the encoded records of `#image`. */
  #encoded: readonly Uint8Array[] | undefined
  readonly #readers = new Set<FeedReader>()

  constructor(image: MetadataImage, limits: FeedLimits = FEED_LIMITS) {
    this.#image = image
    this.#end = image.offset
    this.#limits = limits
  }

  get endOffset(): number {
    return this.#end
  }

  /** Adds a committed entry and the resulting image. Readers receive the entry on the next `flush`. */
  append(data: Uint8Array, image: MetadataImage): void {
    assert(image.offset === this.#end + 1, () => `feed entry ${image.offset} must directly follow entry ${this.#end}`)
    this.#entries.push({ offset: image.offset, records: recordsForBrokers(data), bytes: data.length })
    this.#bytes += data.length
    this.#end = image.offset
    this.#image = image
    this.#encoded = undefined
    while (this.#entries.length - this.#from > this.#limits.ringEntriesMax || this.#bytes > this.#limits.ringBytesMax) {
      this.#bytes -= this.#entries[this.#from]!.bytes
      this.#entries[this.#from] = DROPPED
      this.#from++
    }
    if (this.#from > 1024 && this.#from * 2 > this.#entries.length) {
      this.#entries = this.#entries.slice(this.#from)
      this.#from = 0
    }
  }

  /** Clears the ring after a snapshot has replaced the state, because the intervening entries are unknown. */
  restart(image: MetadataImage): void {
    this.#entries = []
    this.#from = 0
    this.#bytes = 0
    this.#end = image.offset
    this.#image = image
    this.#encoded = undefined
  }

  /** Sends new entries to all readers. Call it once after a series of `append` calls. */
  flush(): void {
    for (const reader of this.#readers) reader.pump()
  }

  /**
   * Creates a reader for a broker that already has the metadata up to `offset` (-1 if it has no metadata). The reader
   * calls `send` for each part of a batch. If `send` returns false, the reader pauses until `resume` is called. By
   * default, each batch is sent as one part.
   */
  open(offset: number, send: (part: FeedPart) => boolean, partBytes = Infinity): FeedReader {
    assert(offset <= this.#end, () => `reader offset ${offset} must not exceed end offset ${this.#end}`)
    const next = (after: number) => {
      const batch = this.#next(after)
      return batch === undefined ? [] : partsOf(batch, partBytes)
    }
    const reader = new FeedReader(offset, send, next, () => {
      this.#readers.delete(reader)
    })
    this.#readers.add(reader)
    return reader
  }

  #next(after: number): FeedBatch | undefined {
    if (after >= this.#end) return undefined
    const first = this.#end - (this.#entries.length - this.#from) + 1
    if (after < 0 || after + 1 < first) {
      return { fromOffset: -1, toOffset: this.#end, image: true, records: this.#imageRecords() }
    }
    const records: Uint8Array[] = []
    let bytes = 0
    let to = after
    while (to < this.#end && bytes < this.#limits.batchBytes) {
      const entry = this.#entries[this.#from + (to + 1 - first)]!
      for (const record of entry.records) records.push(record)
      bytes += entry.bytes
      to = entry.offset
    }
    return { fromOffset: after, toOffset: to, image: false, records }
  }

  /** Returns the encoded image. The result is cached, so brokers that connect at the same time share it. */
  #imageRecords(): readonly Uint8Array[] {
    this.#encoded ??= encodeRecords(recordsOf(this.#image))
    return this.#encoded
  }
}

/** Splits a batch into parts. An empty batch yields one empty part. */
function partsOf(batch: FeedBatch, partBytes: number): FeedPart[] {
  const { records } = batch
  const parts: FeedPart[] = []
  let end = 0
  do {
    const start = end
    for (let bytes = 0; end < records.length && bytes < partBytes; end++) bytes += records[end]!.length
    parts.push({ ...batch, records: records.slice(start, end), recordsBefore: start, hasMore: end < records.length })
  } while (end < records.length)
  return parts
}

export class FeedReader {
  readonly #send: (part: FeedPart) => boolean
  /**
   * Returns the batch that follows offset `after`, split into parts. Returns an empty array if there are no newer
   * entries.
   */
  readonly #next: (after: number) => FeedPart[]
  readonly #leave: () => void
  #cursor: number
  #blocked = false
  /** The unsent parts of the current batch. Empty unless `#blocked` is set. */
  #unsent: FeedPart[] = []

  constructor(
    cursor: number,
    send: (part: FeedPart) => boolean,
    next: (after: number) => FeedPart[],
    leave: () => void
  ) {
    this.#cursor = cursor
    this.#send = send
    this.#next = next
    this.#leave = leave
  }

  /** True if `send` returned false and `resume` has not been called since. */
  get blocked(): boolean {
    return this.#blocked
  }

  /** The metadata offset up to which all records have been sent. */
  get cursor(): number {
    return this.#cursor
  }

  /** Sends parts until none are left or the reader is paused. Returns true if at least one part was sent. */
  pump(): boolean {
    let sent = false
    while (!this.#blocked) {
      if (this.#unsent.length === 0) this.#unsent = this.#next(this.#cursor)
      const part = this.#unsent.shift()
      if (part === undefined) return sent
      if (!part.hasMore) this.#cursor = part.toOffset
      sent = true
      this.#blocked = !this.#send(part)
    }
    return sent
  }

  resume(): void {
    this.#blocked = false
    this.pump()
  }

  close(): void {
    this.#blocked = true
    this.#leave()
  }
}
