// Parks requests until an offset is reached. Produce requests wait for the high watermark, and record deletions wait
// for the low watermark.
//
// Requests are parked in offset order, so the next one to complete is always at the front of the queue.

import { currentBound, type Bound } from '../../src/lib/base/fifo.ts'

/** Completes a parked request. `code` is 0 if the offset was reached, and otherwise an error code. */
export type Wake = (code: number) => void

/** An entry in a `Purgatory`. The entries are linked, so that waiting needs no allocation other than the entry. */
export interface Waiter {
  readonly endOffset: number
  /** The next entry. It is initially undefined, and only the purgatory changes it. */
  next: Waiter | undefined
  /** True if the wait continues when the same broker leads the next epoch. */
  readonly outlivesEpoch?: boolean
  /** Called once, like `Wake`. An entry cannot be removed earlier, so a canceled waiter must ignore the call. */
  wake(code: number): void
}

/** Limits the number of parked requests across all partitions of a broker (max.parked.requests). */
export class WaiterLimit {
  #used = 0
  readonly #bound: Bound

  constructor(bound: Bound) {
    this.#bound = bound
  }

  get used(): number {
    return this.#used
  }
  get full(): boolean {
    return this.#used >= currentBound(this.#bound)
  }
  enter(): void {
    this.#used++
  }
  leave(): void {
    this.#used--
  }
}

export class Purgatory {
  readonly #limit: WaiterLimit
  readonly #bound: Bound
  #first: Waiter | undefined
  #last: Waiter | undefined
  #length = 0

  /** `bound` is the maximum number of entries, including those that were canceled. */
  constructor(limit: WaiterLimit, bound: Bound) {
    this.#limit = limit
    this.#bound = bound
  }

  get isEmpty(): boolean {
    return this.#length === 0
  }
  /** True if `add` would reject a waiter now. */
  get isFull(): boolean {
    return this.#length > 0 && this.#length >= currentBound(this.#bound)
  }

  /**
   * Calls `wake(0)` once `endOffset` is reached, or `wake(code)` when `fail` is called. Returns a function that cancels
   * the wait, or undefined if the limit on parked requests has been reached.
   */
  park(endOffset: number, wake: Wake): (() => void) | undefined {
    let pending: Wake | undefined = wake
    const take = () => {
      const taken = pending
      pending = undefined
      if (taken !== undefined) this.#limit.leave()
      return taken
    }
    if (this.#limit.full || !this.add({ endOffset, next: undefined, wake: (code) => take()?.(code) })) return undefined
    this.#limit.enter()
    return take
  }

  /**
   * Adds a waiter, or returns false if the queue is full. The caller must count its request toward the `WaiterLimit`,
   * which allows a request that waits for many partitions to count only once.
   */
  add(waiter: Waiter): boolean {
    if (this.isFull) return false
    if (this.#last === undefined) this.#first = waiter
    else this.#last.next = waiter
    this.#last = waiter
    this.#length++
    return true
  }

  reach(offset: number): void {
    while (this.#first !== undefined && this.#first.endOffset <= offset) this.#shift(this.#first).wake(0)
  }

  /** Wakes all waiting requests with `code`. If `survivors` is given, those that outlive the epoch move there instead. */
  fail(code: number, survivors?: Waiter[]): void {
    while (this.#first !== undefined) {
      const waiter = this.#shift(this.#first)
      if (survivors !== undefined && waiter.outlivesEpoch === true) survivors.push(waiter)
      else waiter.wake(code)
    }
  }

  #shift(first: Waiter): Waiter {
    this.#first = first.next
    if (this.#first === undefined) this.#last = undefined
    // A dead entry in the old generation would otherwise keep all later entries alive until a full garbage collection.
    first.next = undefined
    this.#length--
    return first
  }
}
