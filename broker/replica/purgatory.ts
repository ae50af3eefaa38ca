// Requests that wait until an offset is reached: produces for the high watermark, deletions for the low watermark.
//
// Offsets only rise from one `park` to the next, so the requests that are due stand first.

import { Fifo } from '../../src/base/fifo.ts'

/** `code` is 0 when the offset was reached. */
export type Wake = (code: number) => void

interface Parked {
  readonly endOffset: number
  wake: Wake | undefined
}

/** Most requests that may wait in a broker, over all partitions (max.parked.requests). */
export class WaiterLimit {
  #used = 0
  readonly #bound: number

  constructor(bound: number) {
    this.#bound = bound
  }

  get used(): number {
    return this.#used
  }
  get full(): boolean {
    return this.#used >= this.#bound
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

  constructor(limit: WaiterLimit, bound: number) {
    this.#limit = limit
    this.#parked = new Fifo(bound)
  }

  get isEmpty(): boolean {
    return this.#parked.length === 0
  }
  /** `park` would refuse now. */
  get isFull(): boolean {
    return this.#limit.full || this.#parked.full
  }

  /**
   * Calls `wake(0)` once `endOffset` is reached, or `wake(code)` at `fail`. Returns a function that gives up waiting,
   * or undefined when too many requests wait already.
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
