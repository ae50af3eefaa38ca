// Uploads consecutive batches as a remote segment: first its parts, then its index.

import { assert } from '../base/assert.ts'
import { noop } from '../base/async.ts'
import type { Random } from '../ports.ts'
import { batchBytes, lastOffset, maxTimestamp, recordCount } from '../records/batch.ts'
import { crc32c } from '../records/crc32c.ts'
import { encodeObject } from './envelope.ts'
import { newTierKey, partKey, type TierTarget } from './keys.ts'
import type { ManifestEntry } from './manifest-node.ts'
import { putObject, type ObjectSink } from './object-ref.ts'
import { SEGMENT_INDEX, type Block, type SegmentState } from './segment-index.ts'

/** A part or a block exceeds its limit only if it consists of a single batch. */
export const PART_BYTES_MAX = 8 * 1024 * 1024
const BLOCK_BYTES_MAX = 1024 * 1024
const UPLOADS_MAX = 2

export interface SegmentWriterOptions {
  readonly sink: ObjectSink
  readonly random: Random
  readonly target: TierTarget
  readonly startOffset: number
  readonly partBytesMax?: number
  readonly blockBytesMax?: number
}

/** Calls must not overlap. After a rejection the writer is unusable, and its objects are left to the sweeper. */
export class SegmentWriter {
  readonly #options: SegmentWriterOptions
  readonly #indexKey: string
  readonly #blocks: Block[] = []
  readonly #uploads: Promise<void>[] = []
  /** The batches of the next part. */
  #pending: Uint8Array[] = []
  #pendingBytes = 0
  #parts = 0
  #bytes = 0
  #endOffset: number

  constructor(options: SegmentWriterOptions) {
    this.#options = options
    this.#indexKey = newTierKey(options.target, options.random, options.startOffset, 'index')
    this.#endOffset = options.startOffset
  }

  get endOffset(): number {
    return this.#endOffset
  }
  get bytes(): number {
    return this.#bytes
  }

  /**
   * Adds whole batches, which the caller has verified and must not modify afterwards. Waits while too many parts are
   * being uploaded. Batches that fill at least half a part become a part of their own, which avoids a copy.
   */
  async append(batches: Uint8Array): Promise<void> {
    const { partBytesMax = PART_BYTES_MAX } = this.#options
    let from = 0
    for (let at = 0; at < batches.length; at += batchBytes(batches, at)) {
      assert(lastOffset(batches, at) >= this.#endOffset, 'the offsets of a segment must increase')
      if (this.#pendingBytes + at - from + batchBytes(batches, at) > partBytesMax) {
        this.#add(batches.subarray(from, at))
        from = at
        await this.#uploadPart()
      }
      this.#endOffset = lastOffset(batches, at) + 1
    }
    this.#add(batches.subarray(from))
    if (batches.length - from >= partBytesMax / 2) await this.#uploadPart()
  }

  /** Resolves when all objects are durable. Retention uses `fallbackMs` if no record has a timestamp. */
  async finish(state: SegmentState, fallbackMs: number): Promise<ManifestEntry> {
    assert(this.#bytes > 0, 'a segment must contain a batch')
    const { sink, startOffset } = this.#options
    await this.#uploadPart()
    await Promise.all(this.#uploads)
    const epochs = state.epochs.filter((epoch) => epoch.startOffset < this.#endOffset)
    const index = encodeObject(SEGMENT_INDEX, { ...state, epochs, startOffset, blocks: this.#blocks })
    const largest = this.#blocks.reduce((max, block) => Math.max(max, block.maxTimestamp), -1)
    return {
      ref: await putObject(sink, this.#indexKey, index),
      level: 0,
      startOffset,
      endOffset: this.#endOffset,
      lastEpoch: epochs.at(-1)?.epoch ?? -1,
      bytes: this.#bytes,
      segments: 1,
      maxTimestamp: largest,
      newestMs: largest < 0 ? Math.floor(fallbackMs) : largest
    }
  }

  #add(batches: Uint8Array): void {
    if (batches.length > 0) this.#pending.push(batches)
    this.#pendingBytes += batches.length
    this.#bytes += batches.length
  }

  async #uploadPart(): Promise<void> {
    if (this.#pendingBytes === 0) return
    if (this.#uploads.length >= UPLOADS_MAX) await this.#uploads.shift()
    const bytes = this.#pending.length === 1 ? this.#pending[0]! : Buffer.concat(this.#pending)
    this.#pending = []
    this.#pendingBytes = 0
    const part = this.#parts++
    this.#blocks.push(...blocksOf(bytes, part, this.#options.blockBytesMax ?? BLOCK_BYTES_MAX))
    const upload = this.#options.sink.put(partKey(this.#indexKey, part), bytes)
    // A later call reports the failure.
    upload.catch(noop)
    this.#uploads.push(upload)
  }
}

function* blocksOf(bytes: Uint8Array, part: number, blockBytesMax: number): Generator<Block> {
  for (let at = 0; at < bytes.length; ) {
    const position = at
    let largest = -1
    let endOffset: number
    do {
      if (recordCount(bytes, at) > 0) largest = Math.max(largest, maxTimestamp(bytes, at))
      endOffset = lastOffset(bytes, at) + 1
      at += batchBytes(bytes, at)
    } while (at < bytes.length && at + batchBytes(bytes, at) - position <= blockBytesMax)
    const crc = crc32c(bytes.subarray(position, at))
    yield { part, position, bytes: at - position, crc, endOffset, maxTimestamp: largest }
  }
}
