// Limits on the decompressed size of record batches.

import { PRODUCED_BATCH_BYTES_MAX } from '../base/size-limits.ts'

const BASE_LIMIT_BYTES = 2 ** 20
const BASE_LIMIT_RATIO = 100

/**
 * Returns the size to which a produced batch may decompress without using the broker's `ExpansionBudget`. The result is
 * 100 times the compressed size, but at least 1 MiB and at most 64 MiB.
 */
export function baseExpansionLimit(compressedBytes: number): number {
  return Math.min(PRODUCED_BATCH_BYTES_MAX, Math.max(BASE_LIMIT_RATIO * compressedBytes, BASE_LIMIT_BYTES))
}

export function tooLarge(codec: string, maxBytes: number): RangeError {
  return new RangeError(`${codec} data expands to more than ${maxBytes} bytes`)
}
