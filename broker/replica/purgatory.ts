// Parks requests until an offset is reached. Produce requests wait for the high watermark, and record deletions wait
// for the low watermark.
//
// Requests are parked in offset order, so the next one to complete is always at the front of the queue.

import { currentBound, Fifo, type Bound } from '../../src/base/fifo.ts'

/** Completes a parked request. `code` is 0 if the offset was reached, and otherwise an error code. */
export type Wake = (code: number) => void

interface Parked {
  readonly endOffset: number
  wake: Wake | undefined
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
  readonly #parked: Fifo<Parked>

  constructor(limit: WaiterLimit, bound: Bound) {
    this.#limit = limit
    this.#parked = new Fifo(bound)
  }

  get isEmpty(): boolean {
    return this.#parked.length === 0
  }
  /** True if `park` would reject a request now. */
  get isFull(): boolean {
    return this.#limit.full || this.#parked.full
  }

  /**
   * Calls `wake(0)` once `endOffset` is reached, or `wake(code)` when `fail` is called. Returns a function that cancels
   * the wait, or undefined if the limit on parked requests has been reached.
   */
  park(endOffset: number, wake: Wake): (() => void) | undefined {
    if (this.#limit.full) return undefined
    const parked: Parked = { endOffset, wake }
    if (!this.#parked.push(parked)) return undefined
    this.#limit.enter()
    return () => {
      if (parked.wake === undefined) return
      parked.wake = undefined
      this.#limit.leave()
    }
  }

  reach(offset: number): void {
    for (;;) {
      const first = this.#parked.peek()
      if (first === undefined || first.endOffset > offset) return
      this.#parked.shift()
      this.#release(first, 0)
    }
  }

  /** Wakes all waiting requests with `code`. */
  fail(code: number): void {
    for (let first = this.#parked.shift(); first !== undefined; first = this.#parked.shift()) this.#release(first, code)
  }

  #release(parked: Parked, code: number): void {
    const wake = parked.wake
    if (wake === undefined) return
    parked.wake = undefined
    this.#limit.leave()
    wake(code)
  }
}
