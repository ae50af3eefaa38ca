// Seeded random choices for generators.

import { seededRandom, type SeededRandom } from '../../../src/lib/base/seeded-random.ts'

export class Dice {
  readonly #random: SeededRandom

  constructor(seed: number) {
    this.#random = seededRandom(seed)
  }

  /** Returns an integer from `min` to `max`, inclusive. */
  int(min: number, max: number): number {
    return min + this.#random.below(max - min + 1)
  }

  chance(probability: number): boolean {
    return this.#random.uint32() / 2 ** 32 < probability
  }

  pick<const T>(values: readonly T[]): T {
    return values[this.#random.below(values.length)]!
  }

  /** Returns an element of `unusual` with the given probability, and `usual` otherwise. */
  mostly<T>(usual: T, unusual: readonly T[], probability = 0.15): T {
    return this.chance(probability) ? this.pick(unusual) : usual
  }

  weighted<T>(choices: readonly (readonly [weight: number, value: T])[]): T {
    let left = (this.#random.uint32() / 2 ** 32) * choices.reduce((sum, [weight]) => sum + weight, 0)
    return (choices.find(([weight]) => (left -= weight) < 0) ?? choices.at(-1)!)[1]
  }

  /** Returns between `min` and `max` distinct elements of `values`, in random order. */
  some<const T>(values: readonly T[], min = 1, max = values.length): T[] {
    const left = [...values]
    return this.times(
      Math.min(min, left.length),
      Math.min(max, left.length),
      () => left.splice(this.#random.below(left.length), 1)[0]!
    )
  }

  /** Calls `make` between `min` and `max` times and returns the results. */
  times<T>(min: number, max: number, make: (index: number) => T): T[] {
    return Array.from({ length: this.int(min, max) }, (_, index) => make(index))
  }
}
