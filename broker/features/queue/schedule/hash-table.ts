// A map from key hashes, with linear probing. A `Map` would allocate each 52-bit hash and then hash it again.

const CAPACITY_MIN = 8
const EMPTY = 0

export class HashTable<Value> {
  #hashes = new Float64Array(CAPACITY_MIN)
  #values = emptyValues<Value>(CAPACITY_MIN)
  #size = 0

  get(hash: number): Value | undefined {
    return this.#values[this.#slotOf(hash)]
  }

  /** `hash` must be a positive integer. */
  set(hash: number, value: Value): void {
    const slot = this.#slotOf(hash)
    this.#values[slot] = value
    if (this.#hashes[slot] !== EMPTY) return
    this.#hashes[slot] = hash
    if (++this.#size > 0.6 * this.#hashes.length) this.#resize(2 * this.#hashes.length)
  }

  delete(hash: number): void {
    const hashes = this.#hashes
    const mask = hashes.length - 1
    let free = this.#slotOf(hash)
    if (hashes[free] === EMPTY) return
    // Move back the entries that a search would no longer reach.
    for (let slot = (free + 1) & mask; hashes[slot] !== EMPTY; slot = (slot + 1) & mask) {
      if (((slot - homeOf(hashes[slot]!)) & mask) < ((slot - free) & mask)) continue
      hashes[free] = hashes[slot]!
      this.#values[free] = this.#values[slot]
      free = slot
    }
    hashes[free] = EMPTY
    this.#values[free] = undefined
    if (--this.#size < hashes.length / 8 && hashes.length > 1_024) this.#resize(hashes.length / 2)
  }

  /** Returns the slot that has `hash`, or the empty one where it belongs. */
  #slotOf(hash: number): number {
    const hashes = this.#hashes
    const mask = hashes.length - 1
    let slot = homeOf(hash) & mask
    while (hashes[slot] !== hash && hashes[slot] !== EMPTY) slot = (slot + 1) & mask
    return slot
  }

  #resize(capacity: number): void {
    const hashes = this.#hashes
    const values = this.#values
    this.#hashes = new Float64Array(capacity)
    this.#values = emptyValues(capacity)
    this.#size = 0
    for (let slot = 0; slot < hashes.length; slot++) if (hashes[slot] !== EMPTY) this.set(hashes[slot]!, values[slot]!)
  }
}

/** Ignores the lowest bits, by which a caller may divide hashes among several tables. */
function homeOf(hash: number): number {
  return (hash >>> 5) ^ (hash / 2 ** 32)
}

function emptyValues<Value>(length: number): (Value | undefined)[] {
  return Array.from({ length })
}
