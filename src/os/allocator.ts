// Keeps the C allocator from returning a consumer's receive buffers to the operating system after every garbage
// collection.
//
// V8 frees up to 32 MiB of buffers at once. glibc then shrinks its heap, so the next buffers cause a page fault for
// every 4 KiB, which can cost more than receiving the data. glibc keeps up to twice the size of the largest mapped
// block that was ever freed (see M_MMAP_THRESHOLD in mallopt(3)), so freeing one large block prevents this. The block
// is never written, and therefore uses no physical memory. Other allocators are not affected.

import { free } from '../base/free.ts'

/** glibc does not adapt to blocks above 32 MiB. */
const BLOCK_BYTES = 31 * 1024 * 1024
/** Buffers of this size indicate a high throughput. */
const LARGE_BUFFER_BYTES = 256 * 1024

let isTuned = false

/** Tunes the allocator once per process, when the first large buffer is received. */
export function tuneAllocatorFor(bufferBytes: number): void {
  if (isTuned || bufferBytes < LARGE_BUFFER_BYTES) return
  isTuned = true
  free(Buffer.allocUnsafeSlow(BLOCK_BYTES))
}
