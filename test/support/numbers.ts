// Numbers for tests: seeded random ones, so that a failure can be repeated, edge cases of encodings, and the median.

import { seededRandom } from '../../src/base/seeded-random.ts'

/** Uniform in [0, 1); the same `seed` gives the same sequence. */
export function seeded(seed: number): () => number {
  const random = seededRandom(seed)
  return () => random.uint32() / 2 ** 32
}

/** The mean of the two middle values when their number is even; NaN without values. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b)
  const middle = sorted.length >> 1
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2
}

/** A signed integer of a random length of at most `bits` (<= 53) bits: small and large ones equally often. */
export function integer(random: () => number, bits: number): number {
  const size = Math.floor(random() * (bits + 1))
  const value = Math.floor(random() * 2 ** size)
  return random() < 0.5 ? value : 0 - value
}

/** Every edge at which an encoding of integers changes its length or its sign, within ±`max`. */
export function edges(max: number): number[] {
  const found = new Set<number>([0, max, max - 1])
  for (let bit = 0; bit <= 53; bit++) for (const by of [-1, 0, 1]) found.add(2 ** bit + by)
  return [...found].flatMap((value) => (value <= max ? [value, 0 - value] : []))
}
