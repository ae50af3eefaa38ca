// A deterministic pseudorandom number generator (xoshiro128**). It is not cryptographically secure.

import { assert } from './assert.ts'

/** A 128-bit seed, as four 32-bit words. */
export type Seed = readonly [number, number, number, number]

/** A copy of the `Random` interface in src/lib/ports.ts, because src/lib/base is not allowed to import that file. */
export interface SeededRandom {
  /** Returns a uniformly distributed integer in [0, 2^32). */
  uint32(): number
  /** Returns a uniformly distributed integer in [0, bound), where 1 <= bound <= 2^32. */
  below(bound: number): number
  /** Returns 32 random lowercase hex digits. */
  id(): string
  /** Returns an independent generator that depends only on the seed and `name`, not on the numbers already drawn. */
  fork(name: string): SeededRandom
}

/** Creates a generator from any finite number. The integer part of `seed` is used, modulo 2^32. */
export function seededRandom(seed: number): SeededRandom {
  assert(Number.isFinite(seed), `seed must be finite, got ${seed}`)
  return fromSeed(stretch([seed >>> 0, 0, 0, 0]))
}

/** Creates a generator from a 128-bit seed, such as one from the system's secure random source. */
export function fromSeed(seed: Seed): SeededRandom {
  return new Xoshiro128(seed)
}

class Xoshiro128 implements SeededRandom {
  readonly #seed: Seed
  #a: number
  #b: number
  #c: number
  #d: number

  constructor(seed: Seed) {
    this.#seed = seed
    // An all-zero state would produce only zeros.
    const zero = seed.every((word) => word >>> 0 === 0)
    this.#a = zero ? 1 : seed[0]
    this.#b = seed[1]
    this.#c = seed[2]
    this.#d = seed[3]
  }

  uint32(): number {
    const result = Math.imul(rotate(Math.imul(this.#b, 5), 7), 9) >>> 0
    const shifted = this.#b << 9
    this.#c ^= this.#a
    this.#d ^= this.#b
    this.#b ^= this.#c
    this.#a ^= this.#d
    this.#c ^= shifted
    this.#d = rotate(this.#d, 11)
    return result
  }

  below(bound: number): number {
    assert(
      Number.isInteger(bound) && bound >= 1 && bound <= 2 ** 32,
      `bound must be an integer in [1, 2^32], got ${bound}`
    )
    // Discard values above the largest multiple of `bound` to avoid modulo bias.
    const end = 2 ** 32 - (2 ** 32 % bound)
    let drawn = this.uint32()
    while (drawn >= end) drawn = this.uint32()
    return drawn % bound
  }

  id(): string {
    let digits = ''
    for (let word = 0; word < 4; word++) digits += this.uint32().toString(16).padStart(8, '0')
    return digits
  }

  fork(name: string): SeededRandom {
    const state: [number, number, number, number] = [...this.#seed]
    for (let index = 0; index < name.length; index++) {
      const word = index % 4
      state[word] = mix(state[word]! ^ Math.imul(name.charCodeAt(index) + 1, 0x9e3779b1))
      state[(word + 1) % 4] = mix(state[(word + 1) % 4]! + state[word])
    }
    state[0] ^= mix(name.length + 1)
    return fromSeed(stretch(state))
  }
}

/** Mixes every bit of the seed into all four words. Two rounds are needed for the last word to affect the first. */
function stretch(seed: Seed): Seed {
  const words: [number, number, number, number] = [...seed]
  let carry = 0x6a09e667
  for (let step = 0; step < 8; step++) {
    carry = mix((words[step % 4]! ^ carry) + 0x9e3779b9)
    words[step % 4] = carry
  }
  return words
}

/** The MurmurHash3 finalizer, which is a bijection on 32-bit words. */
function mix(word: number): number {
  let mixed = word | 0
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b)
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35)
  return mixed ^ (mixed >>> 16)
}

function rotate(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits))
}
