// Sends committed metadata to brokers, without gaps: each has a reader on a ring of recent entries. A broker that is
// further behind than the ring gets a whole image first.
//
// A large batch is sent in parts: a broker that receives nothing for a few heartbeats takes the controller for dead.
//
// Standby controllers keep the ring as well, so that brokers continue where they were after a failover.

import { assert } from '../src/base/assert.ts'
import { encodeRecords, splitRecords } from '../src/metadata/codec.ts'
import { recordsOf, type MetadataImage } from '../src/metadata/image.ts'

/**
 * Records of the metadata offsets (fromOffset, toOffset]. With `image` they are the whole image at toOffset, and
 * fromOffset is -1.
 */
export interface FeedBatch {
  readonly fromOffset: number
  readonly toOffset: number
  readonly image: boolean
  readonly records: readonly Uint8Array[]
}

/** Some consecutive records of a batch. */
export interface FeedPart extends FeedBatch {
  /** Number of records in the earlier parts of the batch. */
  readonly recordsBefore: number
  readonly hasMore: boolean
}

/** A part is closed once it has this many bytes. */
export const PART_BYTES = 256 * 1024

export interface FeedLimits {
  /** Most entries and bytes kept for brokers that lag. A broker further behind gets an image. */
  readonly ringEntriesMax: number
  readonly ringBytesMax: number
  /** A batch is closed once it has this many bytes. */
  readonly batchBytes: number
}

export const FEED_LIMITS: FeedLimits = {
  ringEntriesMax: 10_000,
  ringBytesMax: 8 * 1024 * 1024,
  batchBytes: 1024 * 1024
}

interface Entry {
  readonly offset: number
  readonly records: readonly Uint8Array[]
  readonly bytes: number
}

/** Replaces a dropped entry, so that its memory is freed at once. */
const DROPPED: Entry = { offset: -1, records: [], bytes: 0 }

export class MetadataFeed {
  readonly #limits: FeedLimits
  /** Entries with consecutive offsets. Those before `#from` are dropped and removed later. */
  #entries: Entry[] = []
  #from = 0
  #bytes = 0
  #end: number
  #image: MetadataImage
  /** The encoded records of `#image`, once they were needed. */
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

  /** Adds a committed entry, with the image after it. `flush` sends it to the readers. */
  append(data: Uint8Array, image: MetadataImage): void {
    assert(image.offset === this.#end + 1, () => `feed entry ${image.offset} follows ${this.#end}`)
    this.#entries.push({ offset: image.offset, records: splitRecords(data), bytes: data.length })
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

  /** Called when a snapshot has replaced the state, so that the entries in between are unknown. */
  restart(image: MetadataImage): void {
    this.#entries = []
    this.#from = 0
    this.#bytes = 0
    this.#end = image.offset
    this.#image = image
    this.#encoded = undefined
  }

  /** Sends new entries to all readers. Called once after several calls of `append`. */
  flush(): void {
    for (const reader of this.#readers) reader.pump()
  }

  /**
   * Makes a reader for a broker that has everything up to `offset` (-1 = nothing). `send` takes one part, and returns
   * false when no more may come before `resume`. By default each batch is a single part.
   */
  open(offset: number, send: (part: FeedPart) => boolean, partBytes = Infinity): FeedReader {
    assert(offset <= this.#end, () => `reader at ${offset} is not ahead of ${this.#end}`)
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

  /** Encoded once for all brokers that connect at the same time. */
  #imageRecords(): readonly Uint8Array[] {
    this.#encoded ??= encodeRecords(recordsOf(this.#image))
    return this.#encoded
  }
}

/** At least one part, even without records. */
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
  /** The parts of the batch after an offset; none when there is no batch yet. */
  readonly #next: (after: number) => FeedPart[]
  readonly #leave: () => void
  #cursor: number
  #blocked = false
  /** The rest of the current batch. Empty unless `#blocked`. */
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

  /** `send` returned false and `resume` was not called yet. */
  get blocked(): boolean {
    return this.#blocked
  }

  /** Metadata offset up to which everything was sent. */
  get cursor(): number {
    return this.#cursor
  }

  /** Sends all there is. True when at least one part was sent. */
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
