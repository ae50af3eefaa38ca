// Reads a file in chunks. A regular file can be read more than once.

import { read } from 'node:fs'
import { open } from 'node:fs/promises'
import { promisify } from 'node:util'

const CHUNK_BYTES = 256 * 1024

/** Either a path to open, or an open descriptor that is read from position `start` and is not closed. */
export type FileToRead = { readonly file: string } | { readonly fd: number; readonly start: number }

/** Yields up to `bytes` of the file. A path is opened when the first chunk is requested. */
export async function* fileChunks(from: FileToRead, bytes = Infinity): AsyncGenerator<Uint8Array, void, undefined> {
  const opened = 'file' in from ? await open(from.file) : undefined
  const fd = 'file' in from ? opened!.fd : from.fd
  try {
    for (let done = 0; done < bytes; ) {
      const chunk = Buffer.allocUnsafeSlow(Math.min(CHUNK_BYTES, bytes - done))
      // A path is read without an explicit position, because it may refer to a pipe.
      const { bytesRead } = await promisify(read)(fd, chunk, 0, chunk.length, 'file' in from ? null : from.start + done)
      if (bytesRead === 0) return
      yield chunk.subarray(0, bytesRead)
      done += bytesRead
    }
  } finally {
    await opened?.close()
  }
}
