// Caches the newest batches of each partition log, so that replication and tailing consumers read no files. All logs of
// a broker share one budget, which drops the oldest chunk of any log first.
//
// A log without consumers keeps only what its followers still need. It then copies into the same few buffers again and
// again, which stay in the processor's cache.

import { assert } from '../../src/base/assert.ts'
import { borrow, borrowedBytes, giveBack, share } from './buffer-pool.ts'

/** Small, since thousands of logs may have one little batch each. */
const CHUNK_BYTES_MIN = 1024
const CHUNK_BYTES_MAX = 256 * 1024
/** A log counts as without consumers after this part of the budget was appended and no committed record was read. */
const UNREAD_PART_MAX = 1 / 16
const NOTHING = new Uint8Array(0)

/** Whole batches back to back. Bytes once written do not change while a reader holds them. */
interface Chunk {
  readonly owner: TailCache
  readonly bytes: Uint8Array
  used: number
  /** Of each batch: offset after its last record, and where it begins in `bytes`. Parallel, rising. */
  readonly nextOffsets: number[]
  readonly positions: number[]
  readonly baseOffset: number
}

/** The budget that all tail caches of a broker share. */
export class TailBudget {
  readonly #bytesMax: number
  #bytes = 0
  /** In order of creation. A Set, since a truncation removes chunks from the middle. */
  readonly #chunks = new Set<Chunk>()

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get bytes(): number {
    return this.#bytes
  }
  get bytesMax(): number {
    return this.#bytesMax
  }

  add(chunk: Chunk): void {
    this.#chunks.add(chunk)
    this.#bytes += chunk.bytes.length
    for (const oldest of this.#chunks) {
      if (this.#bytes <= this.#bytesMax || oldest === chunk) return
      oldest.owner.dropOldest()
    }
  }

  forget(chunk: Chunk): void {
    if (!this.#chunks.delete(chunk)) return
    this.#bytes -= chunk.bytes.length
    giveBack(chunk.bytes)
  }
}

export class TailCache {
  readonly #budget: TailBudget
  #chunks: Chunk[] = []
  #unreadBytes = 0

  constructor(budget: TailBudget) {
    this.#budget = budget
  }

  /** Copies one whole batch, with the records of [baseOffset, nextOffset). */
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

  /** Somebody reads committed records of the log, from here or from its files. */
  consumed(): void {
    this.#unreadBytes = 0
  }

  /** Every follower in the ISR has the records before `highWatermark`. */
  committed(highWatermark: number): void {
    if (this.#unreadBytes <= this.#budget.bytesMax * UNREAD_PART_MAX) return
    while ((this.#chunks[1]?.baseOffset ?? Infinity) <= highWatermark) this.dropOldest()
  }

  #grow(last: Chunk | undefined, length: number, baseOffset: number): Chunk {
    const wanted = Math.min(CHUNK_BYTES_MAX, (last?.bytes.length ?? CHUNK_BYTES_MIN / 2) * 2)
    const bytes = borrow(borrowedBytes(Math.max(wanted, length)))
    const chunk: Chunk = { owner: this, bytes, used: 0, nextOffsets: [], positions: [], baseOffset }
    this.#chunks.push(chunk)
    this.#budget.add(chunk)
    return chunk
  }

  /**
   * Whole batches from the one that contains `offset`, all before `endOffset`, of one chunk: as many as fit `maxBytes`,
   * the first even if larger when `atLeastOneBatch`. Undefined: not (or no longer) here. The reader becomes a holder of
   * the bytes; see buffer-pool.ts.
   */
  read(wanted: {
    readonly offset: number
    readonly endOffset: number
    readonly maxBytes: number
    readonly atLeastOneBatch: boolean
  }): { bytes: Uint8Array; nextOffset: number } | undefined {
    const first = this.#chunks[0]
    if (first === undefined || wanted.offset < first.baseOffset) return undefined
    let index = this.#chunks.length - 1
    while (index > 0 && this.#chunks[index]!.baseOffset > wanted.offset) index--
    let chunk = this.#chunks[index]!
    if (chunk.nextOffsets.at(-1)! <= wanted.offset) {
      if (index + 1 === this.#chunks.length) return undefined
      chunk = this.#chunks[index + 1]!
    }
    return cut(chunk, wanted)
  }

  /**
   * The log now ends at `offset`. Clears the whole cache if it has anything after that: chunks that went alone would
   * leave a gap that the next append hides.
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
    assert(chunk !== undefined, 'the budget drops chunks that are there')
    this.#budget.forget(chunk)
  }
}

function cut(
  chunk: Chunk,
  wanted: {
    readonly offset: number
    readonly endOffset: number
    readonly maxBytes: number
    readonly atLeastOneBatch: boolean
  }
): { bytes: Uint8Array; nextOffset: number } {
  const { nextOffsets, positions } = chunk
  const from = firstAbove(nextOffsets, wanted.offset)
  const start = positions[from]!
  let end = start
  let nextOffset = wanted.offset
  for (let index = from; index < nextOffsets.length && nextOffsets[index]! <= wanted.endOffset; index++) {
    const batchEnd = positions[index + 1] ?? chunk.used
    if (batchEnd - start > wanted.maxBytes && !(index === from && wanted.atLeastOneBatch)) break
    end = batchEnd
    nextOffset = nextOffsets[index]!
  }
  if (end === start) return { bytes: NOTHING, nextOffset }
  share(chunk.bytes)
  return { bytes: chunk.bytes.subarray(start, end), nextOffset }
}

/** Index of the first element > `value` in a rising list. */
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
