// Reads a file in chunks, which may be done more than once.

import { read } from 'node:fs'
import { open } from 'node:fs/promises'
import { promisify } from 'node:util'

const CHUNK_BYTES = 256 * 1024

/** A file to open, or one that is open and stays so, to be read from `start`. */
export type FileToRead = { readonly file: string } | { readonly fd: number; readonly start: number }

/** Yields at most `bytes` of the file. Opens it when the first chunk is asked for. */
export async function* fileChunks(from: FileToRead, bytes = Infinity): AsyncGenerator<Uint8Array, void, undefined> {
  const opened = 'file' in from ? await open(from.file) : undefined
  const fd = 'file' in from ? opened!.fd : from.fd
  try {
    for (let done = 0; done < bytes; ) {
      const chunk = Buffer.allocUnsafeSlow(Math.min(CHUNK_BYTES, bytes - done))
      // Without a position it works for pipes, too.
      const { bytesRead } = await promisify(read)(fd, chunk, 0, chunk.length, 'file' in from ? null : from.start + done)
      if (bytesRead === 0) return
      yield chunk.subarray(0, bytesRead)
      done += bytesRead
    }
  } finally {
    await opened?.close()
  }
}
