// Limits of the memory that compressed records may expand to.

import { PRODUCED_BATCH_BYTES_MAX } from '../base/size-limits.ts'

const ORDINARY_BYTES = 2 ** 20
const ORDINARY_RATIO = 100

/**
 * The size up to which `compressedBytes` from a producer are always decompressed: a hundred times as much, at least
 * 1 MiB and at most 64 MiB. A batch that expands further draws on the broker's `ExpansionBudget`.
 */
export function ordinaryExpansion(compressedBytes: number): number {
  return Math.min(PRODUCED_BATCH_BYTES_MAX, Math.max(ORDINARY_RATIO * compressedBytes, ORDINARY_BYTES))
}

export function tooLarge(codec: string, maxBytes: number): RangeError {
  return new RangeError(`${codec} data expands to more than ${maxBytes} bytes`)
}
