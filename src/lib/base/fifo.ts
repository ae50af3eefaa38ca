// A bounded FIFO queue backed by a ring buffer.

import { assert } from './assert.ts'

/** A limit, or a function that returns its current value. */
export type Bound = number | (() => number)

export function currentBound(bound: Bound): number {
  return typeof bound === 'number' ? bound : bound()
}

export class Fifo<T> {
  #ring: (T | undefined)[] = []
  #head = 0
  #length = 0
  readonly #bound: Bound

  /** Creates a queue that holds at most `bound` (>= 1) items. */
  constructor(bound: Bound) {
    assert(currentBound(bound) >= 1, `bound must be at least 1, got ${currentBound(bound)}`)
    this.#bound = bound
  }

  get length(): number {
    return this.#length
  }
  get full(): boolean {
    return this.#length >= currentBound(this.#bound)
  }

  /** Appends an item. Returns false, without appending, if the queue is full. */
  push(item: T): boolean {
    if (this.full) return false
    if (this.#length === this.#ring.length) this.#grow()
    this.#ring[(this.#head + this.#length) % this.#ring.length] = item
    this.#length++
    return true
  }

  peek(): T | undefined {
    return this.#length === 0 ? undefined : this.#ring[this.#head]
  }

  shift(): T | undefined {
    if (this.#length === 0) return undefined
    const item = this.#ring[this.#head]
    this.#ring[this.#head] = undefined
    this.#head = (this.#head + 1) % this.#ring.length
    this.#length--
    return item
  }

  *[Symbol.iterator](): IterableIterator<T> {
    for (let index = 0; index < this.#length; index++) yield this.#ring[(this.#head + index) % this.#ring.length]!
  }

  #grow(): void {
    const grown = new Array<T | undefined>(Math.min(Math.max(this.#ring.length * 2, 2), currentBound(this.#bound)))
    for (let index = 0; index < this.#length; index++) {
      grown[index] = this.#ring[(this.#head + index) % this.#ring.length]
    }
    this.#ring = grown
    this.#head = 0
  }
}
