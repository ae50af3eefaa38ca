// Walks the batches of a .log file: by their headers, through a small window, and in full with every check.

import type { DiskFile } from '../../../src/ports.ts'
import {
  BATCH_HEADER_BYTES,
  batchBytes,
  checkBatch,
  lastOffset,
  partitionLeaderEpoch
} from '../../../src/records/batch.ts'
import { isPreallocation, PREALLOCATION_BYTES_MAX } from '../../../src/records/preallocation.ts'
import { epochFault, frameFault, offsetFault } from '../../../src/storage/batch-format.ts'

const CHUNK_BYTES = 1024 * 1024
/** Positions in the offset index are unsigned 32-bit integers. */
const FILE_BYTES_MAX = 2 ** 32

/** A part of a file in memory, moved along as headers are asked for. */
export class HeaderWindow {
  readonly #file: DiskFile
  readonly bytes: Uint8Array
  #from = 0
  #length = 0

  /** `buffer` (at least one header long) belongs to the window while it is used. */
  constructor(file: DiskFile, buffer: Uint8Array) {
    this.#file = file
    this.bytes = buffer
  }

  #find(position: number): number {
    return position >= this.#from && position + BATCH_HEADER_BYTES <= this.#from + this.#length
      ? position - this.#from
      : -1
  }

  /** Where in `bytes` the header of the batch at `position` is; -1 when the file ends before the header does. */
  now(position: number): number {
    if (this.#find(position) < 0) {
      this.#length = this.#file.readNow(this.bytes, position)
      this.#from = position
    }
    return this.#find(position)
  }
}

/** A place between two batches: its position in the file, and the offset after the batch before it. */
export interface Boundary {
  readonly position: number
  readonly offset: number
}

export interface ScanRequest {
  /** Default: the start of the file. */
  readonly from?: Boundary
  /** Where the batches are known to end. Without it they end with the file, or before its preallocation. */
  readonly endPosition?: number
  /** One more check, for a batch that has passed the others. */
  fault?(bytes: Uint8Array, at: number, before: Boundary): string | undefined
  /** Gets each sound batch with its position in the file; the bytes are its own during the call only. */
  batch?(bytes: Uint8Array, at: number, position: number): void
  /** Awaited after each chunk of `bytes`. False ends the scan. */
  chunkDone?(bytes: number): Promise<boolean>
}

export interface Scanned {
  /** Behind the last sound batch. */
  readonly end: Boundary
  /** What is wrong there; undefined at the end of the batches, and when the caller ended the scan. */
  readonly reason: string | undefined
}

/**
 * Reads the file in chunks of at most 1 MiB (or one larger batch) and checks every batch: length, checksum, offsets
 * that rise from `segmentBase`, and leader epochs that do not fall. Ends at the first that is not sound. Rejects with
 * DiskError.
 */
export async function scanBatches(file: DiskFile, segmentBase: number, request: ScanRequest): Promise<Scanned> {
  const fileBytes = request.endPosition ?? file.size()
  let end = request.from ?? { position: 0, offset: segmentBase }
  let buffer = new Uint8Array(Math.min(CHUNK_BYTES, fileBytes - end.position))
  let epoch = -1
  while (end.position < fileBytes) {
    const got = Math.min(await file.read(buffer, end.position), fileBytes - end.position)
    let at = 0
    while (at < got) {
      const left = fileBytes - end.position
      // The rest of this header, and below of this batch, comes with the next chunk.
      if (got - at < Math.min(BATCH_HEADER_BYTES, left)) break
      const frame = frameFault(buffer, at, left)
      if (frame === undefined && batchBytes(buffer, at) > got - at) break
      const reason =
        frame !== undefined
          ? frame.problem
          : (checkBatch(buffer, at, got) ??
            offsetFault(buffer, at, { nextOffset: end.offset, segmentBase }) ??
            epochFault(partitionLeaderEpoch(buffer, at), epoch) ??
            request.fault?.(buffer, at, end) ??
            (end.position + batchBytes(buffer, at) > FILE_BYTES_MAX ? 'it is beyond 32 bits' : undefined))
      if (reason !== undefined) {
        const isWhole = request.endPosition === undefined && isPreallocationAt(file, end.position)
        return { end, reason: isWhole ? undefined : `at position ${end.position}: ${reason}` }
      }
      request.batch?.(buffer, at, end.position)
      end = { position: end.position + batchBytes(buffer, at), offset: lastOffset(buffer, at) + 1 }
      epoch = Math.max(epoch, partitionLeaderEpoch(buffer, at))
      at += batchBytes(buffer, at)
    }
    if (at === 0) {
      if (got < buffer.length) return { end, reason: `at position ${end.position}: the file ended early` }
      buffer = new Uint8Array(batchBytes(buffer, 0))
    }
    if (request.chunkDone !== undefined && !(await request.chunkDone(at))) break
  }
  return { end, reason: undefined }
}

function isPreallocationAt(file: DiskFile, position: number): boolean {
  const rest = Buffer.allocUnsafe(Math.min(file.size() - position, PREALLOCATION_BYTES_MAX + 1))
  return file.readNow(rest, position) === rest.length && isPreallocation(rest, file.size())
}
