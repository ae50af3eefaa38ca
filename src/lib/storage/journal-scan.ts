// Reads the live frames of a journal file.

import type { DiskFile } from '../ports.ts'
import {
  BLOCK_BYTES,
  readEntries,
  readFrameHeader,
  roundUpToBlock,
  type JournalEntry,
  type JournalState
} from './journal-format.ts'

const CHUNK_BYTES = 1024 * 1024

/** The bytes of the entries are valid only during the call. */
export type FrameHandler = (sequence: number, entries: readonly JournalEntry[]) => void

/** Calls `each` for every valid live frame of a file. The scan continues after an invalid one. */
export async function scanFrames(
  file: Pick<DiskFile, 'size' | 'read'>,
  state: JournalState,
  each: FrameHandler
): Promise<void> {
  const fileBytes = file.size()
  let buffer = new Uint8Array(Math.min(CHUNK_BYTES, fileBytes))
  for (let position = 0; position < fileBytes;) {
    const chunk = buffer.subarray(0, await file.read(buffer, position))
    if (chunk.length === 0) return
    let at = 0
    while (at < chunk.length) {
      const header = readFrameHeader(chunk, at, state)
      const isWhole = header !== undefined && at + header.length <= chunk.length
      if (header !== undefined && !isWhole && chunk.length === buffer.length) {
        // Read the frame again as the start of the next chunk.
        if (header.length > buffer.length) buffer = new Uint8Array(roundUpToBlock(header.length))
        break
      }
      const entries = isWhole ? readEntries(chunk.subarray(at, at + header.length)) : undefined
      if (entries !== undefined) each(header!.sequence, entries)
      at += entries === undefined ? BLOCK_BYTES : roundUpToBlock(header!.length)
    }
    position += at
  }
}
