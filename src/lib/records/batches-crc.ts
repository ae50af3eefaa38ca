// Derives the CRC-32C of consecutive batches from the checksums in their headers, without reading their records again.

import { batchBytes, CRC_FROM, crcOf } from './batch.ts'
import { crc32c } from './crc32c.ts'

/** Reading a smaller batch is faster than combining checksums. */
const COMBINED_BYTES_MIN = 8 * 1024
/** In this file, the highest bit of a polynomial is the coefficient of x^0. */
const POLYNOMIAL = 0x82_f6_3b_78
/** Entry n is x^(8 * 2^n), the factor that moves a checksum past 2^n bytes. */
const SHIFTS = [1 << 23]
while (SHIFTS.length < 31) SHIFTS.push(multiply(SHIFTS.at(-1)!, SHIFTS.at(-1)!))

/** Equals `crc32c(batches, previous)` if every batch passes `checkBatch`. */
export function batchesCrc(batches: Uint8Array, previous = 0): number {
  let crc = previous
  let covered = 0
  for (let at = 0; at < batches.length; at += batchBytes(batches, at)) {
    const bytes = batchBytes(batches, at)
    if (bytes < COMBINED_BYTES_MIN) continue
    const before = crc32c(batches.subarray(covered, at + CRC_FROM), crc)
    crc = (shifted(before, bytes - CRC_FROM) ^ crcOf(batches, at)) >>> 0
    covered = at + bytes
  }
  return covered === batches.length ? crc : crc32c(batches.subarray(covered), crc)
}

function shifted(crc: number, bytes: number): number {
  let result = crc
  for (let bit = 0; bytes >>> bit !== 0; bit++) if (((bytes >>> bit) & 1) === 1) result = multiply(result, SHIFTS[bit]!)
  return result
}

function multiply(left: number, right: number): number {
  let product = 0
  for (let bit = 31, term = right; bit >= 0; bit--) {
    product ^= term & -((left >>> bit) & 1)
    term = (term >>> 1) ^ (POLYNOMIAL & -(term & 1))
  }
  return product
}
