// Reads a file in chunks. A regular file can be read more than once.

import { read } from 'node:fs'
import { open } from 'node:fs/promises'
import { promisify } from 'node:util'

const CHUNK_BYTES = 256 * 1024

/**
 * The file to read: either a path, or an open descriptor with a start position. The reader does not close a descriptor
 * that it is given.
 */
export type FileToRead = { readonly file: string } | { readonly fd: number; readonly start: number }

/**
 * Yields up to `bytes` bytes of the file. If `from` is a path, the file is not opened until the first chunk is
 * requested.
 */
export async function* fileChunks(from: FileToRead, bytes = Infinity): AsyncGenerator<Uint8Array, void, undefined> {
  const opened = 'file' in from ? await open(from.file) : undefined
  const fd = 'file' in from ? opened!.fd : from.fd
  try {
    for (let done = 0; done < bytes;) {
      const chunk = Buffer.allocUnsafeSlow(Math.min(CHUNK_BYTES, bytes - done))
      // A file that was opened by path may be a pipe, so it is read without an explicit position.
      const { bytesRead } = await promisify(read)(fd, chunk, 0, chunk.length, 'file' in from ? null : from.start + done)
      if (bytesRead === 0) return
      yield chunk.subarray(0, bytesRead)
      done += bytesRead
    }
  } finally {
    await opened?.close()
  }
}
