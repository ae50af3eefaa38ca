// A random number generator whose output depends on the seed, the stream name and the virtual time, but not on numbers
// drawn at earlier times. Omitting a step therefore does not shift the random numbers of unrelated later events.

import { seededRandom } from '../../../src/lib/base/seeded-random.ts'
import type { Random } from '../../../src/lib/ports.ts'

const GOLDEN = 0x9e3779b9

export class TimeBasedRandom implements Random {
  readonly #base: Random
  readonly #time: { readonly nowMs: number }
  readonly #left: number
  readonly #right: number
  #micros = -1
  #a = 0
  #b = 0

  constructor(base: Random, time: { readonly nowMs: number }) {
    this.#base = base
    this.#time = time
    // Use a separate random generator derived from `base`, so that these draws do not affect other generators derived
    // from `base`.
    const own = base.fork('moments')
    this.#left = own.uint32()
    this.#right = own.uint32()
  }

  /** Creates the root generator of a simulation. */
  static of(seed: number, time: { readonly nowMs: number }): TimeBasedRandom {
    return new TimeBasedRandom(seededRandom(seed), time)
  }

  uint32(): number {
    const micros = Math.round(this.#time.nowMs * 1000) | 0
    if (micros !== this.#micros) {
      this.#micros = micros
      this.#a = mixed(micros ^ this.#left)
      this.#b = mixed(micros + this.#right)
    }
    this.#a = (this.#a + GOLDEN) | 0
    this.#b = Math.imul(this.#b ^ GOLDEN, 0x01000193)
    return (mixed(this.#a) ^ this.#b) >>> 0
  }

  below(bound: number): number {
    return Math.floor((this.uint32() / 2 ** 32) * bound)
  }

  id(): string {
    return Array.from({ length: 4 }, () => this.uint32().toString(16).padStart(8, '0')).join('')
  }

  fork(name: string): TimeBasedRandom {
    return new TimeBasedRandom(this.#base.fork(name), this.#time)
  }
}

/** The finalizer of MurmurHash3: each bit of the result depends on every bit of `word`. */
function mixed(word: number): number {
  let mixing = Math.imul(word ^ (word >>> 16), 0x85ebca6b)
  mixing = Math.imul(mixing ^ (mixing >>> 13), 0xc2b2ae35)
  return mixing ^ (mixing >>> 16)
}
