// Large buffers for the tail cache and for reads of segment files, used again when all their holders have given them
// back. Left to the garbage collector they pile up to 64 MiB, and then cost a collection of the whole heap.
//
// A holder need not give a buffer back: that one is collected like any other.

/** Smaller buffers cost less to collect than to keep track of. */
const POOLED_BYTES_MIN = 16 * 1024
/** What a Kafka consumer asks of one partition by default. */
const POOLED_BYTES_MAX = 1024 * 1024
/** Of each size. */
const SPARE_MAX = 16

/** Number of holders of each buffer that is lent. */
const holders = new WeakMap<ArrayBufferLike, number>()
/** By size, which is a power of two. */
const spare = new Map<number, ArrayBufferLike[]>()

function isPooled(length: number): boolean {
  return length >= POOLED_BYTES_MIN && length <= POOLED_BYTES_MAX
}

/** The memory that `borrow` takes for `length` bytes. */
export function borrowedBytes(length: number): number {
  return isPooled(length) ? 2 ** (32 - Math.clz32(length - 1)) : length
}

/** Returns `length` bytes that are not zeroed. The caller is their one holder. */
export function borrow(length: number): Uint8Array {
  if (!isPooled(length)) return Buffer.allocUnsafeSlow(length)
  const size = borrowedBytes(length)
  const buffer = spare.get(size)?.pop() ?? Buffer.allocUnsafeSlow(size).buffer
  holders.set(buffer, 1)
  return Buffer.from(buffer, 0, length)
}

/** The buffer of `bytes` gets one more holder. */
export function share({ buffer }: Uint8Array): void {
  const count = holders.get(buffer)
  if (count !== undefined) holders.set(buffer, count + 1)
}

/** Once for each holder, which must not read `bytes` afterwards. Ignores bytes that `borrow` did not return. */
export function giveBack({ buffer }: Uint8Array): void {
  const count = holders.get(buffer)
  if (count === undefined) return
  if (count > 1) {
    holders.set(buffer, count - 1)
    return
  }
  holders.delete(buffer)
  const ofSize = spare.get(buffer.byteLength) ?? []
  if (ofSize.length < SPARE_MAX) ofSize.push(buffer)
  spare.set(buffer.byteLength, ofSize)
}
