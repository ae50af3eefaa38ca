// Consecutive blocks of one part, which are downloaded with one request and cached together.

import { partKey } from '../../../../src/lib/archive/keys.ts'
import { verifyBytes, type ObjectSource } from '../../../../src/lib/archive/object-ref.ts'
import type { Block } from '../../../../src/lib/archive/segment-index.ts'
import { free } from '../../../../src/lib/base/free.ts'
import { batchBytes, lastOffset } from '../../../../src/lib/records/batch.ts'
import type { AbortedTransaction } from '../../../../src/lib/storage/aborted-index.ts'
import { borrowBuffer } from '../../../log/buffer-pool.ts'
import type { SegmentRead, SegmentReadRequest } from '../../../log/segment/segment-reader.ts'
import type { CacheEntry, ChunkCache } from './chunk-cache.ts'
import { INDEX_ENTRY_BYTES, type ReadIndex } from './metadata-cache.ts'

/** Also bounds the number of chunks, which a partition searches linearly. */
const MEMORY_BYTES_MIN = 64 * 1024
const NO_BYTES = new Uint8Array(0)

export interface RemoteRead extends SegmentRead {
  /** The aborted transactions that overlap the batches. */
  readonly aborted: readonly AbortedTransaction[]
}

export interface IndexedSegment extends ReadIndex {
  readonly key: string
}

export function emptyRead(nextOffset: number): RemoteRead {
  return { bytes: NO_BYTES, nextOffset, aborted: [] }
}

export class Chunk implements CacheEntry {
  readonly startOffset: number
  readonly endOffset: number
  readonly length: number
  readonly memoryBytes: number
  readonly #key: string
  readonly #blocks: readonly Block[]
  readonly #aborted: readonly AbortedTransaction[]
  readonly #onEvicted: () => void
  #bytes: Uint8Array | undefined

  /** Starts with the block that has `offset`, and includes further blocks within `maxBytes` and `endOffset`. */
  constructor(
    { aborted, blocks, key, startOffset }: IndexedSegment,
    { endOffset, maxBytes, offset }: Pick<SegmentReadRequest, 'offset' | 'endOffset' | 'maxBytes'>,
    onEvicted: () => void
  ) {
    const first = blocks.findIndex((block) => block.endOffset > offset)
    const { part, position } = blocks[first]!
    const fits = (block: Block | undefined) =>
      block?.part === part && block.endOffset <= endOffset && block.position + block.bytes - position <= maxBytes
    let end = first + 1
    while (fits(blocks[end])) end++
    const last = blocks[end - 1]!
    this.startOffset = blocks[first - 1]?.endOffset ?? startOffset
    this.endOffset = last.endOffset
    this.length = last.position + last.bytes - position
    this.#key = partKey(key, part)
    this.#blocks = blocks.slice(first, end)
    this.#aborted = overlapping(aborted, this.startOffset, this.endOffset)
    this.#onEvicted = onEvicted
    this.memoryBytes = Math.max(MEMORY_BYTES_MIN, this.length + this.#aborted.length * INDEX_ENTRY_BYTES)
  }

  get isReady(): boolean {
    return this.#bytes !== undefined
  }

  /** Rejects with ObjectStoreError. */
  async download(source: ObjectSource, cache: ChunkCache): Promise<void> {
    const verify = (bytes: Uint8Array) => {
      for (const block of this.#blocks) {
        const at = this.#positionOf(block)
        verifyBytes(bytes.subarray(at, at + block.bytes), block)
      }
      return bytes
    }
    cache.startDownload(this)
    try {
      this.#bytes = await source.get(this.#key, verify, { position: this.#blocks[0]!.position, length: this.length })
    } finally {
      cache.finishDownload(this, this.isReady)
    }
  }

  /** Returns a copy, so that a slow client neither holds the chunk nor is affected when it is freed. */
  read({ admit, atLeastOneBatch, borrows, endOffset, maxBytes, offset }: SegmentReadRequest): RemoteRead {
    const all = this.#bytes!
    let from = this.#positionOf(this.#blocks.find((block) => block.endOffset > offset)!)
    while (lastOffset(all, from) < offset) from += batchBytes(all, from)
    let to = from
    let nextOffset = offset
    while (to < all.length && lastOffset(all, to) < endOffset) {
      if (to + batchBytes(all, to) - from > maxBytes && !(atLeastOneBatch && to === from)) break
      nextOffset = lastOffset(all, to) + 1
      to += batchBytes(all, to)
    }
    if (to === from || admit?.(to - from) === false) return emptyRead(offset)
    const bytes = borrows === true ? borrowBuffer(to - from) : Buffer.allocUnsafeSlow(to - from)
    bytes.set(all.subarray(from, to))
    return { bytes, nextOffset, aborted: overlapping(this.#aborted, offset, nextOffset) }
  }

  evict(): void {
    if (this.#bytes !== undefined) free(this.#bytes)
    this.#bytes = undefined
    this.#onEvicted()
  }

  #positionOf(block: Block): number {
    return block.position - this.#blocks[0]!.position
  }
}

function overlapping(aborted: readonly AbortedTransaction[], from: number, end: number): AbortedTransaction[] {
  return aborted.filter((entry) => entry.lastOffset >= from && entry.firstOffset < end)
}
