// Uploads consecutive batches as a remote segment: first its parts, then its index.

import { assert } from '../base/assert.ts'
import { noop } from '../base/async.ts'
import type { Random } from '../ports.ts'
import { batchBytes, lastOffset, maxTimestamp, recordCount } from '../records/batch.ts'
import { batchesCrc } from '../records/batches-crc.ts'
import { hasIdStamp, idStampMs } from '../records/record-id.ts'
import { encodeObject } from './envelope.ts'
import { newTierKey, partKey, type TierTarget } from './keys.ts'
import { NO_STAMP, stampField, type ManifestEntry } from './manifest-node.ts'
import { putObject, type ObjectSink } from './object-ref.ts'
import { SEGMENT_INDEX, type Block, type SegmentState } from './segment-index.ts'

/** A part or a block exceeds its limit only if it consists of a single batch. */
export const PART_BYTES_MAX = 8 * 1024 * 1024
const BLOCK_BYTES_MAX = 1024 * 1024
const UPLOADS_MAX = 2

/** The memory that uploading a segment of `bytes` needs: one part is filled while the store has a copy of the others. */
export function uploadMemory(bytes: number): number {
  return Math.min(2 * bytes, (2 * UPLOADS_MAX + 1) * PART_BYTES_MAX)
}

export interface SegmentWriterOptions {
  readonly sink: ObjectSink
  readonly random: Random
  readonly target: TierTarget
  readonly startOffset: number
  /** Called with each appended buffer after it was uploaded, so that it can be reused or freed. */
  readonly release?: (batches: Uint8Array) => void
  /** If true, the entry gets `idStampMs`. A mirror can have stamped batches below the feature level for that. */
  readonly notesIdStamps?: boolean
  readonly partBytesMax?: number
  readonly blockBytesMax?: number
}

/** Calls must not overlap. After a rejection the writer is unusable, and its objects are left to the sweeper. */
export class SegmentWriter {
  readonly #options: SegmentWriterOptions
  readonly #indexKey: string
  readonly #blocks: Block[] = []
  readonly #uploads: { readonly done: Promise<void>; readonly finished: readonly Uint8Array[] }[] = []
  /** The batches of the next part, and the appended buffers that end in it. */
  #pending: Uint8Array[] = []
  #finished: Uint8Array[] = []
  #pendingBytes = 0
  #parts = 0
  #bytes = 0
  #idStampMs = NO_STAMP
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

  /** Adds whole batches, which the caller has verified. Waits while too many parts are being uploaded. */
  async append(batches: Uint8Array): Promise<void> {
    const { blockBytesMax = BLOCK_BYTES_MAX, partBytesMax = PART_BYTES_MAX } = this.#options
    for (let at = 0; at < batches.length;) {
      const firstBytes = batchBytes(batches, at)
      if (this.#pendingBytes + firstBytes > partBytesMax) await this.#uploadPart()
      const last = this.#blocks.at(-1)
      const block =
        last?.part === this.#parts && last.bytes + firstBytes <= blockBytesMax
          ? this.#blocks.pop()!
          : { part: this.#parts, position: this.#pendingBytes, bytes: 0, crc: 0, endOffset: 0, maxTimestamp: -1 }
      const room = Math.min(blockBytesMax - block.bytes, partBytesMax - this.#pendingBytes)
      at += this.#extendBlock(block, batches.subarray(at), room)
    }
    this.#finished.push(batches)
  }

  /** Resolves when all objects are durable. Retention uses `fallbackMs` if no record has a timestamp. */
  async finish(state: SegmentState, fallbackMs: number): Promise<ManifestEntry> {
    assert(this.#bytes > 0, 'a segment must contain a batch')
    const { sink, startOffset } = this.#options
    await this.#uploadPart()
    while (this.#uploads.length > 0) await this.#awaitOldestUpload()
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
      newestMs: largest < 0 ? Math.floor(fallbackMs) : largest,
      ...stampField(this.#idStampMs)
    }
  }

  /** Adds the first batch, and further batches within `room` bytes. Returns their size. */
  #extendBlock(block: Block, batches: Uint8Array, room: number): number {
    let largest = block.maxTimestamp
    let at = 0
    do {
      assert(lastOffset(batches, at) >= this.#endOffset, 'the offsets of a segment must increase')
      this.#endOffset = lastOffset(batches, at) + 1
      if (recordCount(batches, at) > 0) largest = Math.max(largest, maxTimestamp(batches, at))
      if (this.#options.notesIdStamps === true && hasIdStamp(batches, at))
        this.#idStampMs = Math.max(this.#idStampMs, idStampMs(batches, at))
      at += batchBytes(batches, at)
    } while (at < batches.length && at + batchBytes(batches, at) <= room)
    const added = batches.subarray(0, at)
    const crc = batchesCrc(added, block.crc)
    this.#blocks.push({ ...block, bytes: block.bytes + at, crc, endOffset: this.#endOffset, maxTimestamp: largest })
    this.#pending.push(added)
    this.#pendingBytes += at
    this.#bytes += at
    return at
  }

  async #uploadPart(): Promise<void> {
    if (this.#pendingBytes === 0) return
    if (this.#uploads.length >= UPLOADS_MAX) await this.#awaitOldestUpload()
    const done = this.#options.sink.put(partKey(this.#indexKey, this.#parts++), this.#pending)
    // A later call reports the failure.
    done.catch(noop)
    this.#uploads.push({ done, finished: this.#finished })
    this.#pending = []
    this.#finished = []
    this.#pendingBytes = 0
  }

  async #awaitOldestUpload(): Promise<void> {
    const { done, finished } = this.#uploads.shift()!
    await done
    for (const batches of finished) this.#options.release?.(batches)
  }
}
