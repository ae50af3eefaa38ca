// Corrupts encoded bytes without regard to their structure, and frames messages for sending.

import type { ByteCorruption, FuzzStep } from './step.ts'

const PIPELINED_COPIES = 8
const PIPELINED_BYTES_MAX = 4 * 1024

export function corrupt(original: Uint8Array, corruptions: readonly ByteCorruption[]): Buffer {
  return corruptions.reduce(
    (bytes, { at: position, hex, how }) => {
      const at = position % Math.max(bytes.length, 1)
      const patch = Buffer.from(hex, 'hex')
      if (how === 'truncate') return bytes.subarray(0, at)
      const rest = bytes.subarray(how === 'insert' ? at : at + patch.length)
      return Buffer.concat([bytes.subarray(0, at), how === 'remove' ? Buffer.alloc(0) : patch, rest])
    },
    Buffer.from(original.buffer, original.byteOffset, original.length)
  )
}

/**
 * Frames a message, applies the step's corruptions, and returns the bytes to send. `frame` adds the protocol's framing.
 */
export function framed(step: FuzzStep, message: Uint8Array, frame: (message: Uint8Array) => Uint8Array): Buffer {
  const bytes = step.isFrameCorrupted
    ? corrupt(frame(message), step.corruptions)
    : corrupt(frame(corrupt(message, step.corruptions)), [])
  // Only small requests are pipelined, because the CPU time limit is meant for a single request.
  const isRepeated = step.delivery === 'pipelined' && bytes.length <= PIPELINED_BYTES_MAX
  return isRepeated ? Buffer.concat(new Array<Buffer>(PIPELINED_COPIES).fill(bytes)) : bytes
}

/** Returns `prefix`, followed by the message length as a 4-byte big-endian integer, followed by the message. */
export function withLength(message: Uint8Array, prefix: readonly number[] = []): Buffer {
  const length = Buffer.alloc(4)
  length.writeUInt32BE(message.length)
  return Buffer.concat([Buffer.from(prefix), length, message])
}
