// Decompresses gzip data into the scratch buffer, with one zlib context for all calls.
//
// The public synchronous API of Node.js creates a stream, a context and a buffer for each call. This module calls the
// stream's handle in the same way as `gunzipSync`, and is unused if the stream has no such handle.

import { constants, createGunzip } from 'node:zlib'

import { SCRATCH_BYTES, scratchBuffer } from './scratch-buffer.ts'

type ByteRange = [bytes: Uint8Array, at: number, length: number]

interface Inflater {
  readonly stream: { readonly destroyed: boolean; reset(): void }
  readonly handle: { writeSync?(...args: [flush: number, ...input: ByteRange, ...output: ByteRange]): void } | undefined
  /** The numbers of output bytes and of input bytes that the last write has left unused. */
  readonly unused: Uint32Array | undefined
}

let inflater: Inflater | undefined

/** `claimedBytes` is the decompressed size according to the gzip trailer. */
export function gzipIntoScratch(bytes: Uint8Array, claimedBytes: number, maxBytes: number): Uint8Array | undefined {
  const capacity = Math.min(maxBytes, SCRATCH_BYTES)
  if (claimedBytes >= capacity) return undefined
  if (inflater === undefined || inflater.stream.destroyed) inflater = createInflater()
  const { handle, stream, unused } = inflater
  if (handle?.writeSync === undefined || unused === undefined) return undefined
  const output = scratchBuffer().bytes
  stream.reset()
  handle.writeSync(constants.Z_FINISH, bytes, 0, bytes.length, output, 0, capacity)
  if (stream.destroyed || unused[0] === 0 || unused[1] !== 0) return undefined
  return output.subarray(0, capacity - unused[0]!)
}

function createInflater(): Inflater {
  // An error destroys the stream synchronously, so the event adds nothing.
  const stream = createGunzip().on('error', () => undefined)
  return {
    stream: stream as typeof stream & Inflater['stream'],
    handle: Reflect.get(stream, '_handle') as Inflater['handle'],
    unused: Reflect.get(stream, '_writeState') as Inflater['unused']
  }
}
