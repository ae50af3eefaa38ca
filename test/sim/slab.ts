// Allocates small byte arrays as views of larger buffers. An ArrayBuffer of its own costs each array a call of malloc
// and work for the garbage collector, which is far more than copying its bytes.

const SLAB_BYTES = 32 * 1024
const VIEW_BYTES_MAX = 4 * 1024

let slab = new ArrayBuffer(SLAB_BYTES)
let usedBytes = 0

/** Returns `length` zero bytes that the caller owns. They are never handed out again. */
export function allocate(length: number): Uint8Array {
  if (length > VIEW_BYTES_MAX) return new Uint8Array(length)
  if (usedBytes + length > SLAB_BYTES) {
    slab = new ArrayBuffer(SLAB_BYTES)
    usedBytes = 0
  }
  usedBytes += length
  return new Uint8Array(slab, usedBytes - length, length)
}

export function copyOf(bytes: Uint8Array): Uint8Array {
  const copy = allocate(bytes.length)
  copy.set(bytes)
  return copy
}
