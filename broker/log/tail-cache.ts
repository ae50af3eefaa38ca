// Caches the newest batches of each partition log, so that replication and tailing consumers do not read from files.
// All logs of a broker share one memory budget, and the oldest chunk across all logs is evicted first.
//
// A log without consumers caches only the batches that its followers still need. As a result, such a log keeps reusing
// the same few buffers, which stay in the CPU cache.

import { assert } from '../../src/lib/base/assert.ts'
import { borrowBuffer, borrowedBytes, releaseBuffer, retainBuffer } from './buffer-pool.ts'

/** The minimum chunk size. It is small because thousands of logs may each hold a single small batch. */
const CHUNK_BYTES_MIN = 1024
const CHUNK_BYTES_MAX = 256 * 1024
/**
 * The threshold for assuming that a log has no consumers, as a fraction of the cache budget. It is compared with the
 * number of bytes appended since a consumer last read from the log.
 */
const UNREAD_FRACTION_MAX = 1 / 16
const NO_BYTES = new Uint8Array(0)

/** A buffer of consecutive complete batches. Written bytes are never modified while a reader holds a reference. */
interface CacheChunk {
  readonly owner: TailCache
  readonly bytes: Uint8Array
  used: number
  /** Two parallel ascending arrays that hold each batch's exclusive end offset and its start position in `bytes`. */
  readonly nextOffsets: number[]
  readonly positions: number[]
  readonly baseOffset: number
}

/** The memory budget shared by all tail caches of a broker. */
export class TailBudget {
  #bytesMax: number
  #bytes = 0
  /** All chunks in creation order. This is a Set because a truncation removes chunks from the middle. */
  readonly #chunks = new Set<CacheChunk>()

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get bytes(): number {
    return this.#bytes
  }
  get bytesMax(): number {
    return this.#bytesMax
  }

  /** Changes the budget, and evicts the oldest chunks that no longer fit. */
  resize(bytesMax: number): void {
    this.#bytesMax = bytesMax
    this.#evict()
  }

  add(chunk: CacheChunk): void {
    this.#chunks.add(chunk)
    this.#bytes += chunk.bytes.length
    this.#evict(chunk)
  }

  #evict(keep?: CacheChunk): void {
    for (const oldest of this.#chunks) {
      if (this.#bytes <= this.#bytesMax || oldest === keep) return
      oldest.owner.dropOldest()
    }
  }

  forget(chunk: CacheChunk): void {
    if (!this.#chunks.delete(chunk)) return
    this.#bytes -= chunk.bytes.length
    releaseBuffer(chunk.bytes)
  }
}

export class TailCache {
  readonly #budget: TailBudget
  #chunks: CacheChunk[] = []
  #unreadBytes = 0

  constructor(budget: TailBudget) {
    this.#budget = budget
  }

  /** Copies one batch, which spans the offsets [baseOffset, nextOffset), into the cache. */
  append(batch: Uint8Array, baseOffset: number, nextOffset: number): void {
    if (borrowedBytes(batch.length) > this.#budget.bytesMax) {
      this.clear()
      return
    }
    let chunk = this.#chunks.at(-1)
    if (chunk === undefined || chunk.used + batch.length > chunk.bytes.length) {
      chunk = this.#grow(chunk, batch.length, baseOffset)
    }
    chunk.bytes.set(batch, chunk.used)
    chunk.nextOffsets.push(nextOffset)
    chunk.positions.push(chunk.used)
    chunk.used += batch.length
    this.#unreadBytes += batch.length
  }

  /** Returns true if the cache reaches back to `offset`. */
  has(offset: number): boolean {
    return offset >= (this.#chunks[0]?.baseOffset ?? Infinity)
  }

  /** Called when a consumer has read committed records from the log, either from this cache or from a file. */
  consumed(): void {
    this.#unreadBytes = 0
  }

  /** Called when the high watermark advances. Evicts fully replicated chunks if the log has no consumers. */
  committed(highWatermark: number): void {
    if (this.#unreadBytes <= this.#budget.bytesMax * UNREAD_FRACTION_MAX) return
    while ((this.#chunks[1]?.baseOffset ?? Infinity) <= highWatermark) this.dropOldest()
  }

  #grow(last: CacheChunk | undefined, length: number, baseOffset: number): CacheChunk {
    const chunkBytes = Math.min(CHUNK_BYTES_MAX, (last?.bytes.length ?? CHUNK_BYTES_MIN / 2) * 2)
    const bytes = borrowBuffer(borrowedBytes(Math.max(chunkBytes, length)))
    const chunk: CacheChunk = { owner: this, bytes, used: 0, nextOffsets: [], positions: [], baseOffset }
    this.#chunks.push(chunk)
    this.#budget.add(chunk)
    return chunk
  }

  /**
   * Reads complete batches from a single chunk, starting with the batch that contains `offset`, up to the limits
   * `endOffset` and `maxBytes`. With `atLeastOneBatch`, the first batch may exceed `maxBytes`. Returns undefined on a
   * cache miss. The caller gets a reference to the pooled buffer (see buffer-pool.ts).
   */
  read(request: {
    readonly offset: number
    readonly endOffset: number
    readonly maxBytes: number
    readonly atLeastOneBatch: boolean
  }): { bytes: Uint8Array; nextOffset: number } | undefined {
    const first = this.#chunks[0]
    if (first === undefined || request.offset < first.baseOffset) return undefined
    let index = this.#chunks.length - 1
    while (index > 0 && this.#chunks[index]!.baseOffset > request.offset) index--
    let chunk = this.#chunks[index]!
    if (chunk.nextOffsets.at(-1)! <= request.offset) {
      if (index + 1 === this.#chunks.length) return undefined
      chunk = this.#chunks[index + 1]!
    }
    return readChunk(chunk, request)
  }

  /**
   * Clears the whole cache if it holds any record at or after `offset`. Removing only the affected chunks could leave
   * an offset gap that the next append would hide.
   */
  truncateTo(offset: number): void {
    if ((this.#chunks.at(-1)?.nextOffsets.at(-1) ?? -1) > offset) this.clear()
  }

  /** Drops every chunk that has a record before `offset`. */
  dropBefore(offset: number): void {
    while ((this.#chunks[0]?.baseOffset ?? Infinity) < offset) this.dropOldest()
  }

  clear(): void {
    if (this.#chunks.length === 0) return
    for (const chunk of this.#chunks) this.#budget.forget(chunk)
    this.#chunks = []
  }

  dropOldest(): void {
    const chunk = this.#chunks.shift()
    assert(chunk !== undefined, 'the cache must have a chunk to evict')
    this.#budget.forget(chunk)
  }
}

function readChunk(
  chunk: CacheChunk,
  request: {
    readonly offset: number
    readonly endOffset: number
    readonly maxBytes: number
    readonly atLeastOneBatch: boolean
  }
): { bytes: Uint8Array; nextOffset: number } {
  const { nextOffsets, positions } = chunk
  const from = firstAbove(nextOffsets, request.offset)
  const start = positions[from]!
  let end = start
  let nextOffset = request.offset
  for (let index = from; index < nextOffsets.length && nextOffsets[index]! <= request.endOffset; index++) {
    const batchEnd = positions[index + 1] ?? chunk.used
    if (batchEnd - start > request.maxBytes && !(index === from && request.atLeastOneBatch)) break
    end = batchEnd
    nextOffset = nextOffsets[index]!
  }
  if (end === start) return { bytes: NO_BYTES, nextOffset }
  retainBuffer(chunk.bytes)
  return { bytes: chunk.bytes.subarray(start, end), nextOffset }
}

/** Returns the index of the first element greater than `value` in an ascending list. */
function firstAbove(rising: readonly number[], value: number): number {
  let low = 0
  let high = rising.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (rising[middle]! > value) high = middle
    else low = middle + 1
  }
  return low
}
