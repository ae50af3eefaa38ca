// Numeric helpers for tests: reproducible random numbers, boundary values of integer encodings, and the median.

import { seededRandom } from '../../src/lib/base/seeded-random.ts'

/** Returns a generator of uniform numbers in [0, 1). The same `seed` gives the same sequence. */
export function seeded(seed: number): () => number {
  const random = seededRandom(seed)
  return () => random.uint32() / 2 ** 32
}

/** Returns the median, or NaN if `values` is empty. If there are two middle values, returns their mean. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b)
  const middle = sorted.length >> 1
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2
}

/** Returns a signed integer of at most `bits` (<= 53) bits. The bit length is uniform, so small values are common. */
export function integer(random: () => number, bits: number): number {
  const size = Math.floor(random() * (bits + 1))
  const value = Math.floor(random() * 2 ** size)
  return random() < 0.5 ? value : 0 - value
}

/**
 * Returns each power of two, its two neighbors and their negations, up to ±`max`. Integer encodings change length or
 * sign at these values.
 */
export function edges(max: number): number[] {
  const found = new Set<number>([0, max, max - 1])
  for (let bit = 0; bit <= 53; bit++) for (const by of [-1, 0, 1]) found.add(2 ** bit + by)
  return [...found].flatMap((value) => (value <= max ? [value, 0 - value] : []))
}
