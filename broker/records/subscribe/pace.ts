// Measures how many records a subscriber processes in two seconds. Only the time in which it has work counts, so a
// member that was idle resumes at its earlier pace.

import { Fifo } from '../../../src/lib/base/fifo.ts'

const HORIZON_MS = 2_000

export class Pace {
  /** The acks within the horizon. `startMs` is the value of `#busyMs` at which the work on their records began. */
  readonly #samples = new Fifo<{ readonly startMs: number; readonly records: number }>(Infinity)
  #busyMs = 0
  #records = 0

  /** The number of records that the subscriber may hold. It starts at 1, and at most doubles with each round trip. */
  get recordsMax(): number {
    return this.#records + 1
  }

  /** Notes that the subscriber has processed `records` in `elapsedMs`. */
  add(records: number, elapsedMs: number): void {
    this.#samples.push({ startMs: this.#busyMs, records })
    this.#records += records
    this.#busyMs += elapsedMs
    while ((this.#samples.peek()?.startMs ?? Infinity) < this.#busyMs - HORIZON_MS) {
      this.#records -= this.#samples.shift()!.records
    }
  }
}
