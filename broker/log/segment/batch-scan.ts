// Provides two ways to iterate over the batches of a .log file. `HeaderWindow` reads only the batch headers, through a
// small buffer. `scanBatches` reads whole batches and validates them.

import {
  BATCH_HEADER_BYTES,
  batchBytes,
  checkBatch,
  lastOffset,
  partitionLeaderEpoch
} from '../../../src/lib/records/batch.ts'
import { isPreallocation, PREALLOCATION_BYTES_MAX } from '../../../src/lib/records/preallocation.ts'
import { epochFault, frameFault, offsetFault } from '../../../src/lib/storage/batch-format.ts'
import { whenCached } from './cold-reads.ts'
import type { ReadableFile } from './salvaging-reader.ts'

const CHUNK_BYTES = 1024 * 1024
/** Positions in the offset index are unsigned 32-bit integers. */
const FILE_BYTES_MAX = 2 ** 32

/** Buffers part of a file in memory. The buffered range moves forward as batch headers are requested. */
export class HeaderWindow {
  readonly #file: ReadableFile
  readonly bytes: Uint8Array
  #from = 0
  #length = 0

  /** `buffer` must be large enough for one batch header. The caller must not use it while this object is in use. */
  constructor(file: ReadableFile, buffer: Uint8Array) {
    this.#file = file
    this.bytes = buffer
  }

  /** The part of `bytes` that holds data of the file. */
  get filled(): Uint8Array {
    return this.#length === this.bytes.length ? this.bytes : this.bytes.subarray(0, this.#length)
  }

  #find(position: number): number {
    return position >= this.#from && position + BATCH_HEADER_BYTES <= this.#from + this.#length
      ? position - this.#from
      : -1
  }

  /**
   * Synchronously loads the header of the batch at the file `position` and returns its index in `bytes`. Returns -1 if
   * the file ends within the header.
   */
  loadHeader(position: number): number {
    if (this.#find(position) < 0) {
      this.#length = this.#file.readNow(this.bytes, position)
      this.#from = position
    }
    return this.#find(position)
  }
}

/**
 * A boundary between two batches. `position` is its position in the file, and `offset` is the offset after the last
 * record of the earlier batch.
 */
export interface BatchBoundary {
  readonly position: number
  readonly offset: number
}

export interface ScanRequest {
  /** Where to start scanning. Defaults to the start of the file. */
  readonly from?: BatchBoundary
  /**
   * The position at which the batches are known to end. By default the scan runs to the end of the file or to the start
   * of its preallocated space.
   */
  readonly endPosition?: number
  /**
   * An additional check for batches that pass the built-in checks. Returns the reason if the batch is invalid. It is a
   * lookup (see cold-reads.ts), so it may be repeated.
   */
  fault?(bytes: Uint8Array, at: number, before: BatchBoundary): string | undefined
  /** Called for each valid batch with its file position. `bytes` is valid only during the call. */
  batch?(bytes: Uint8Array, at: number, position: number): void
  /** Awaited after each chunk with the number of bytes scanned. Resolve with false to stop the scan. */
  chunkDone?(bytes: number): Promise<boolean>
}

export interface BatchScanResult {
  /** The boundary after the last valid batch. */
  readonly end: BatchBoundary
  /** The reason why the batch at `end` is invalid. Undefined if the scan completed or was stopped by the caller. */
  readonly reason: string | undefined
}

/**
 * Scans a file in chunks of at most 1 MiB (or one larger batch), and stops at the first invalid batch. Each batch must
 * have a valid length and checksum. Offsets must increase from `segmentBase`, and leader epochs must never decrease.
 * Rejects with DiskError.
 */
export async function scanBatches(
  file: ReadableFile,
  segmentBase: number,
  request: ScanRequest
): Promise<BatchScanResult> {
  const fileBytes = request.endPosition ?? file.size()
  let end = request.from ?? { position: 0, offset: segmentBase }
  let buffer = new Uint8Array(Math.min(CHUNK_BYTES, fileBytes - end.position))
  let epoch = -1
  while (end.position < fileBytes) {
    const got = Math.min(await file.read(buffer, end.position), fileBytes - end.position)
    const filled = buffer.subarray(0, got)
    let at = 0
    const requestedFault = () => request.fault?.(filled, at, end)
    while (at < got) {
      const left = fileBytes - end.position
      // An incomplete header, like an incomplete batch below, is read again as part of the next chunk.
      if (got - at < Math.min(BATCH_HEADER_BYTES, left)) break
      const frame = frameFault(buffer, at, left)
      if (frame === undefined && batchBytes(buffer, at) > got - at) break
      let reason =
        frame !== undefined
          ? frame.problem
          : (checkBatch(buffer, at, got) ??
            offsetFault(buffer, at, { nextOffset: end.offset, segmentBase }) ??
            epochFault(partitionLeaderEpoch(buffer, at), epoch))
      if (reason === undefined && request.fault !== undefined) {
        const fault = whenCached(requestedFault)
        reason = fault instanceof Promise ? await fault : fault
      }
      if (reason === undefined && end.position + batchBytes(buffer, at) > FILE_BYTES_MAX)
        reason = 'the batch extends past the 4 GiB segment limit'
      if (reason !== undefined) {
        const isWhole = request.endPosition === undefined && (await isPreallocationAt(file, end.position))
        return { end, reason: isWhole ? undefined : `at position ${end.position}: ${reason}` }
      }
      request.batch?.(buffer, at, end.position)
      end = { position: end.position + batchBytes(buffer, at), offset: lastOffset(buffer, at) + 1 }
      epoch = Math.max(epoch, partitionLeaderEpoch(buffer, at))
      at += batchBytes(buffer, at)
    }
    if (at === 0) {
      if (got < buffer.length) return { end, reason: `at position ${end.position}: unexpected end of file` }
      buffer = new Uint8Array(batchBytes(buffer, 0))
    }
    if (request.chunkDone !== undefined && !(await request.chunkDone(at))) break
  }
  return { end, reason: undefined }
}

async function isPreallocationAt(file: ReadableFile, position: number): Promise<boolean> {
  const rest = Buffer.allocUnsafe(Math.min(file.size() - position, PREALLOCATION_BYTES_MAX + 1))
  return (await file.read(rest, position)) === rest.length && isPreallocation(rest, file.size())
}
