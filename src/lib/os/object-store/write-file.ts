// Writes the file of an object. A large one bypasses the page cache, where it would cost five times the CPU time and
// evict the logs that consumers read.

import { closeSync, constants, fsyncSync, ftruncateSync, openSync, writeFileSync } from 'node:fs'

import { errnoOf } from '../disk-error.ts'
import { chunksOf } from './store-calls.ts'

const DIRECT_BYTES_MIN = 1024 * 1024
const CHUNK_BYTES = 4 * 1024 * 1024
/** Direct I/O needs the address and the length of a write to be multiples of the block size. */
const BLOCK_BYTES = 4096

let aligned: Uint8Array | undefined

/** Returns when the content is durable. */
export function writeDurably(path: string, bytes: Uint8Array, onProgress: () => void): void {
  if (bytes.length >= DIRECT_BYTES_MIN && 'O_DIRECT' in constants) {
    try {
      return write(path, bytes, onProgress, true)
    } catch (error) {
      // File systems reject direct I/O or the truncation with various errors. Any other fault will occur again.
      if (errnoOf(error) === undefined) throw error
    }
  }
  write(path, bytes, onProgress, false)
}

function write(path: string, bytes: Uint8Array, onProgress: () => void, isDirect: boolean): void {
  const fd = openSync(
    path,
    constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC | (isDirect ? constants.O_DIRECT : 0)
  )
  try {
    for (const chunk of chunksOf(bytes, CHUNK_BYTES, onProgress)) writeFileSync(fd, isDirect ? padded(chunk) : chunk)
    if (isDirect) ftruncateSync(fd, bytes.length)
    fsyncSync(fd)
  } finally {
    closeSync(fd)
  }
}

function padded(chunk: Uint8Array): Uint8Array {
  // V8 allocates whole pages for a resizable buffer.
  aligned ??= new Uint8Array(
    Reflect.construct(ArrayBuffer, [CHUNK_BYTES, { maxByteLength: CHUNK_BYTES }]) as ArrayBuffer
  )
  aligned.set(chunk)
  return aligned.subarray(0, Math.ceil(chunk.length / BLOCK_BYTES) * BLOCK_BYTES).fill(0, chunk.length)
}
