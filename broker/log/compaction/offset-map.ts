// The last offset of each key in a part of a log: a hash table of fixed size. It keeps no keys but 96 bits of their
// hashes, so that each takes 16 bytes. Two of ten million keys share these bits with a probability of 10^-15.

import type { Random } from '../../../src/ports.ts'
import { hashKey } from './key-hash.ts'

/** Three words of the key's hash and one for the offset. */
const WORDS = 4
const SLOT_BYTES = 4 * WORDS
/** Part of the slots that may be in use: searches get long above it. */
const LOAD_MAX = 0.9
/** Offsets are kept as differences from the first one, in 32 bits without the 0 of a free slot. */
const OFFSETS_MAX = 2 ** 32 - 1

export class OffsetMap {
  readonly #firstOffset: number
  readonly #slots: number
  readonly #words: Uint32Array
  readonly #secret: Uint32Array
  readonly #hash = new Uint32Array(4)
  #keys = 0

  /** For offsets in [`firstOffset`, `endOffset`). Takes at most `bytesMax` (>= 64), and no more than these need. */
  constructor(
    of: { readonly firstOffset: number; readonly endOffset: number; readonly bytesMax: number },
    random: Random
  ) {
    const hex = random.id()
    this.#secret = Uint32Array.from([0, 8, 16, 24], (at) => Number.parseInt(hex.slice(at, at + 8), 16))
    this.#firstOffset = of.firstOffset
    const needed = Math.ceil((of.endOffset - of.firstOffset) / LOAD_MAX) + 1
    this.#slots = Math.min(needed, Math.floor(of.bytesMax / SLOT_BYTES))
    this.#words = new Uint32Array(this.#slots * WORDS)
  }

  get keys(): number {
    return this.#keys
  }

  /**
   * Notes that the key of `length` bytes at `from` has a record at `offset`, which must not be below that of an earlier
   * call. Returns false when the map is full.
   */
  set(bytes: Uint8Array, from: number, length: number, offset: number): boolean {
    const relative = offset - this.#firstOffset + 1
    if (relative > OFFSETS_MAX) return false
    const at = this.#find(bytes, from, length)
    const words = this.#words
    if (words[at + 3] === 0) {
      if (this.#keys + 1 > this.#slots * LOAD_MAX) return false
      this.#keys++
      words[at] = this.#hash[1]!
      words[at + 1] = this.#hash[2]!
      words[at + 2] = this.#hash[3]!
    }
    words[at + 3] = relative
    return true
  }

  /** The last offset of the key of `length` bytes at `from`; -1 for an unknown key. */
  get(bytes: Uint8Array, from: number, length: number): number {
    const relative = this.#words[this.#find(bytes, from, length) + 3]!
    return relative === 0 ? -1 : this.#firstOffset + relative - 1
  }

  /** Index of the first word of the key's slot, or of the free one where it belongs. */
  #find(bytes: Uint8Array, from: number, length: number): number {
    const hash = this.#hash
    const words = this.#words
    hashKey(this.#secret, bytes, from, length, hash)
    const second = hash[1]!
    const third = hash[2]!
    const fourth = hash[3]!
    let at = (hash[0]! % this.#slots) * WORDS
    while (words[at + 3] !== 0 && (words[at] !== second || words[at + 1] !== third || words[at + 2] !== fourth)) {
      at += WORDS
      if (at === words.length) at = 0
    }
    return at
  }
}
