// Reads small files into memory and replaces them atomically.

import { DiskError, type Disk, type DiskFile } from '../ports.ts'
import { TEMPORARY_SUFFIX } from './file-names.ts'

/**
 * The number of bytes written between two fsyncs. A write of this size blocks the event loop for a few milliseconds.
 */
const PIECE_BYTES = 4 * 1024 * 1024
const READ_BYTES_MAX = 256 * 1024 * 1024
const encoder = new TextEncoder()
// Invalid UTF-8 is decoded as replacement characters, which the parsers then reject.
const decoder = new TextDecoder()

/**
 * Atomically replaces the file at `path` with the concatenation of `parts`. Readers see either the old or the complete
 * new content, even after a crash. The file is durable when the promise resolves. Writes to the same path must not
 * overlap. Rejects with DiskError.
 */
export async function writeSmallFile(
  disk: Disk,
  path: string,
  ...parts: readonly (string | Uint8Array)[]
): Promise<void> {
  await createSmallFile(disk, path, ...parts)
  await disk.syncDir(path.slice(0, path.lastIndexOf('/')) || '/')
}

/**
 * Like `writeSmallFile`, but the directory entry is durable only after the next `syncDir`. The file gets its name after
 * its content is synced, so a process that finds it after a crash can rely on the content.
 */
export async function createSmallFile(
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
}

/**
 * Reads a whole file, or resolves with undefined if it does not exist. Rejects with DiskError, whose code is EFBIG if
 * the file is larger than `bytesMax`.
 */
export async function readSmallBytes(
  disk: Disk,
  path: string,
  bytesMax = READ_BYTES_MAX
): Promise<Uint8Array | undefined> {
  const file = disk.mayBlock === true ? await openIfExists(disk, path) : unlessMissing(() => disk.openNow(path))
  if (file === undefined) return undefined
  try {
    const size = file.size()
    if (size > bytesMax) {
      throw new DiskError('EFBIG', path, `${path} has ${size} bytes, which exceeds the limit of ${bytesMax}`)
    }
    const bytes = new Uint8Array(size)
    return bytes.subarray(0, await file.read(bytes, 0))
  } finally {
    await file.close()
  }
}

function openIfExists(disk: Disk, path: string): Promise<DiskFile | undefined> {
  return disk.open(path, { create: false }).catch((error: unknown) => {
    if (error instanceof DiskError && error.code === 'ENOENT') return undefined
    throw error
  })
}

/** Like `readSmallBytes`, but decodes the content as UTF-8. */
export async function readSmallFile(disk: Disk, path: string): Promise<string | undefined> {
  const bytes = await readSmallBytes(disk, path)
  return bytes === undefined ? undefined : decoder.decode(bytes)
}

/** Returns the result of `open`, or undefined if the file does not exist. */
export function unlessMissing<T>(open: () => T): T | undefined {
  try {
    return open()
  } catch (error) {
    if (error instanceof DiskError && error.code === 'ENOENT') return undefined
    throw error
  }
}
