// Strips the preallocated space from the content of a log segment.

import { BATCH_HEADER_BYTES, batchBytes, magic } from '../../src/lib/records/batch.ts'

/**
 * Returns `bytes` without the zeros that follow the last batch. If anything but zeros follows that batch, returns
 * `bytes` unchanged.
 */
export function withoutPreallocation(bytes: Uint8Array): Uint8Array {
  let end = 0
  while (end + BATCH_HEADER_BYTES < bytes.length && magic(bytes, end) !== 0) {
    if (batchBytes(bytes, end) < BATCH_HEADER_BYTES) return bytes
    end += batchBytes(bytes, end)
  }
  return bytes.subarray(end).some((byte) => byte !== 0) ? bytes : bytes.subarray(0, end)
}
