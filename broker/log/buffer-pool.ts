// A pool of large, reference-counted buffers for the tail cache and for segment reads. Without pooling, up to 64 MiB of
// unused buffers accumulate and then trigger a full garbage collection.
//
// Releasing a buffer is optional. A buffer that is never released is garbage collected as usual.

import { free } from '../../src/lib/base/free.ts'

/** Smaller buffers are not pooled, because tracking them costs more than garbage collecting them. */
const POOLED_BYTES_MIN = 8 * 1024
/** The largest pooled size. It equals the default per-partition fetch size of a Kafka consumer. */
const POOLED_BYTES_MAX = 1024 * 1024
/** The maximum number of idle buffers to keep for each size. */
const IDLE_BUFFERS_MAX = 16

/** The reference count of each borrowed buffer. */
const referenceCounts = new WeakMap<ArrayBufferLike, number>()
/** Idle buffers, keyed by size. Sizes are powers of two. */
const idleBuffers = new Map<number, ArrayBufferLike[]>()

function isPooled(length: number): boolean {
  return length >= POOLED_BYTES_MIN && length <= POOLED_BYTES_MAX
}

/** Returns the size of the buffer that `borrowBuffer` allocates for a request of `length` bytes. */
export function borrowedBytes(length: number): number {
  return isPooled(length) ? 2 ** (32 - Math.clz32(length - 1)) : length
}

/** Returns `length` uninitialized bytes. The caller holds the only reference to the underlying buffer. */
export function borrowBuffer(length: number): Uint8Array {
  if (!isPooled(length)) return Buffer.allocUnsafeSlow(length)
  const size = borrowedBytes(length)
  const buffer = idleBuffers.get(size)?.pop() ?? Buffer.allocUnsafeSlow(size).buffer
  referenceCounts.set(buffer, 1)
  return Buffer.from(buffer, 0, length)
}

/** Increments the reference count of the underlying buffer. */
export function retainBuffer({ buffer }: Uint8Array): void {
  const count = referenceCounts.get(buffer)
  if (count !== undefined) referenceCounts.set(buffer, count + 1)
}

/**
 * Decrements the reference count of the underlying buffer. Call it once per reference, and do not read the bytes
 * afterwards. Does nothing for bytes that did not come from the pool.
 */
export function releaseBuffer({ buffer }: Uint8Array): void {
  const count = referenceCounts.get(buffer)
  if (count === undefined) return
  if (count > 1) {
    referenceCounts.set(buffer, count - 1)
    return
  }
  referenceCounts.delete(buffer)
  const ofSize = idleBuffers.get(buffer.byteLength) ?? []
  if (ofSize.length < IDLE_BUFFERS_MAX) ofSize.push(buffer)
  else free(new Uint8Array(buffer))
  idleBuffers.set(buffer.byteLength, ofSize)
}
