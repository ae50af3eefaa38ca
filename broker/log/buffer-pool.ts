// A pool of large, reference-counted buffers for the tail cache and for segment reads. Without pooling, up to 64 MiB of
// unused buffers accumulate and then trigger a full garbage collection.
//
// Releasing a buffer is optional. A buffer that is never released is garbage collected as usual.

import { free } from '../../src/lib/base/free.ts'
import { BORROWING_CACHES, type ResizableCache } from '../../src/lib/base/memory/cache-budget.ts'

/** Smaller buffers are not pooled, because tracking them costs more than garbage collecting them. */
const POOLED_BYTES_MIN = 8 * 1024
/** The largest pooled size. It equals the default per-partition fetch size of a Kafka consumer. */
const POOLED_BYTES_MAX = 1024 * 1024

/** Keeps the same number of idle buffers for each size, so that sizes that are no longer used cannot displace others. */
class BufferCache implements ResizableCache {
  bytesMax = BORROWING_CACHES.bufferCache.bytesMax
  /** Sizes are powers of two. */
  readonly #bySize = new Map<number, ArrayBufferLike[]>()

  get bytes(): number {
    return [...this.#bySize].reduce((sum, [size, buffers]) => sum + size * buffers.length, 0)
  }

  take(size: number): ArrayBufferLike | undefined {
    return this.#bySize.get(size)?.pop()
  }

  add(buffer: ArrayBufferLike): void {
    const buffers = this.#bySize.get(buffer.byteLength) ?? []
    this.#bySize.set(buffer.byteLength, buffers)
    buffers.push(buffer)
    this.#evict(buffers)
  }

  resize(bytesMax: number): void {
    this.bytesMax = bytesMax
    for (const buffers of this.#bySize.values()) this.#evict(buffers)
  }

  #evict(buffers: ArrayBufferLike[]): void {
    // All sizes add up to less than twice the largest one.
    while (buffers.length * 2 * POOLED_BYTES_MAX > this.bytesMax) free(new Uint8Array(buffers.pop()!))
  }
}

/** The reference count of each borrowed buffer. */
const referenceCounts = new WeakMap<ArrayBufferLike, number>()
/** Brokers that run in one process, as in tests, share these buffers, and the latest limit applies. */
export const idleBuffers = new BufferCache()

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
  const buffer = idleBuffers.take(size) ?? Buffer.allocUnsafeSlow(size).buffer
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
  idleBuffers.add(buffer)
}
