// Reads a small file whole, and replaces one atomically.

import { DiskError, type Disk, type DiskFile } from '../ports.ts'
import { TEMPORARY_SUFFIX } from './file-names.ts'

/** What is written between two syncs: a write of this size blocks the event loop for a few milliseconds. */
const PIECE_BYTES = 4 * 1024 * 1024
const READ_BYTES_MAX = 256 * 1024 * 1024
const encoder = new TextEncoder()
// Invalid UTF-8 becomes a line that every parser refuses.
const decoder = new TextDecoder()

/**
 * Replaces `path`: a reader, and the next start after a crash, sees the old content or all of the new one. Durable when
 * it resolves. `parts` are written one after the other. One writer of a path at a time. Rejects with DiskError.
 */
export async function writeSmallFile(
  disk: Disk,
  path: string,
  ...parts: readonly (string | Uint8Array)[]
): Promise<void> {
  const temporary = path + TEMPORARY_SUFFIX
  const file = await disk.open(temporary, { create: true })
  try {
    if (file.size() > 0) await file.truncate(0)
    let end = 0
    for (const part of parts) {
      const bytes = typeof part === 'string' ? encoder.encode(part) : part
      for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
        if (at > 0) await file.sync()
        file.writeNow([bytes.subarray(at, at + PIECE_BYTES)], end + at)
      }
      end += bytes.length
    }
    await file.sync()
  } finally {
    await file.close()
  }
  await disk.rename(temporary, path)
  await disk.syncDir(path.slice(0, path.lastIndexOf('/')) || '/')
}

/**
 * Writes a new file that nobody needs yet: a crash may leave a part of it. Its content is durable when it resolves, its
 * name after the next `syncDir` of its directory.
 */
export async function createSmallFile(disk: Disk, path: string, text: string): Promise<void> {
  const file = disk.createNow(path)
  try {
    file.writeNow([encoder.encode(text)], 0)
    await file.sync()
  } finally {
    await file.close()
  }
}

/** Resolves with the whole file, or undefined when there is none. Rejects with DiskError, EFBIG above `bytesMax`. */
export async function readSmallBytes(
  disk: Disk,
  path: string,
  bytesMax = READ_BYTES_MAX
): Promise<Uint8Array | undefined> {
  let file: DiskFile
  try {
    file = disk.openNow(path)
  } catch (error) {
    if (error instanceof DiskError && error.code === 'ENOENT') return undefined
    throw error
  }
  try {
    const size = file.size()
    if (size > bytesMax) {
      throw new DiskError('EFBIG', path, `${path} has ${size} bytes, more than ${bytesMax}`)
    }
    const bytes = new Uint8Array(size)
    return bytes.subarray(0, await file.read(bytes, 0))
  } finally {
    await file.close()
  }
}

/** As `readSmallBytes`, as text. */
export async function readSmallFile(disk: Disk, path: string): Promise<string | undefined> {
  const bytes = await readSmallBytes(disk, path)
  return bytes === undefined ? undefined : decoder.decode(bytes)
}
