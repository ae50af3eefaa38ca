// Code shared by LZ4 and Snappy. Both formats encode data as literals and matches (copies of earlier output).

export const MIN_MATCH = 4
const DISTANCE_MAX = 65_535
const HASH_BITS = 13

/**
 * Greedily splits `input` into literals and matches. Calls `onMatch` for each match with the literals that precede it,
 * and returns the literals after the last match. No match extends into the last `tailBytes` bytes.
 */
export function findMatches(
  input: Uint8Array,
  tailBytes: number,
  onMatch: (literals: Uint8Array, distance: number, length: number) => void
): Uint8Array {
  const view = new DataView(input.buffer, input.byteOffset, input.byteLength)
  const lastPositions = new Int32Array(2 ** HASH_BITS).fill(-1)
  const end = input.length - tailBytes
  let literalsStart = 0
  for (let at = 0; at + MIN_MATCH <= end;) {
    const word = view.getInt32(at, true)
    const hash = Math.imul(word, 0x9e3779b1) >>> (32 - HASH_BITS)
    const earlier = lastPositions[hash]!
    lastPositions[hash] = at
    if (earlier < 0 || at - earlier > DISTANCE_MAX || view.getInt32(earlier, true) !== word) {
      at++
      continue
    }
    let length = MIN_MATCH
    while (at + length < end && input[earlier + length] === input[at + length]) length++
    onMatch(input.subarray(literalsStart, at), at - earlier, length)
    at += length
    literalsStart = at
  }
  return input.subarray(literalsStart)
}

/** Writes into a buffer of fixed size. Throws Error instead of writing past its end. */
export class Lz77Output {
  readonly #bytes: Uint8Array
  #length = 0
  #blockStart = 0

  constructor(capacity: number) {
    this.#bytes = new Uint8Array(capacity)
  }

  get written(): Uint8Array {
    return this.#bytes.subarray(0, this.#length)
  }

  byte(value: number): void {
    this.#bytes[this.#reserve(1)] = value
  }

  littleEndian(value: number, byteCount: number): void {
    for (let index = 0; index < byteCount; index++) this.byte(value >>> (8 * index))
  }

  literals(bytes: Uint8Array): void {
    this.#bytes.set(bytes, this.#reserve(bytes.length))
  }

  /** Forbids matches that refer to the output so far. */
  startBlock(): void {
    this.#blockStart = this.#length
  }

  /** Copies byte by byte, since a match may overlap its own output. */
  match(distance: number, length: number): void {
    if (distance < 1 || distance > this.#length - this.#blockStart)
      throw new Error(`match distance ${distance} is outside the decompressed data`)
    const bytes = this.#bytes
    for (let at = this.#reserve(length); at < this.#length; at++) bytes[at] = bytes[at - distance]!
  }

  #reserve(count: number): number {
    const at = this.#length
    if (at + count > this.#bytes.length) throw new Error(`the data expands to more than ${this.#bytes.length} bytes`)
    this.#length += count
    return at
  }
}

/** Reads compressed data. Throws Error instead of reading past its end. */
export class InputBuffer {
  readonly #bytes: Uint8Array
  #at = 0

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length
  }

  byte(): number {
    return this.#bytes[this.#advance(1)]!
  }

  littleEndian(byteCount: number): number {
    let value = 0
    for (let index = 0; index < byteCount; index++) value += this.byte() * 256 ** index
    return value
  }

  take(count: number): Uint8Array {
    return this.#bytes.subarray(this.#advance(count), this.#at)
  }

  #advance(count: number): number {
    const at = this.#at
    if (at + count > this.#bytes.length) throw new Error('the compressed data is truncated')
    this.#at += count
    return at
  }
}
