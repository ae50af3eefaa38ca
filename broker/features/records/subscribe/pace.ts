// Measures how many records a subscriber processes in two seconds. Only the time in which it has work counts, so a
// member that was idle resumes at its earlier pace.

import { Fifo } from '../../../../src/lib/base/fifo.ts'

const HORIZON_MS = 2_000

export class Pace {
  /** The acks within the horizon. `startMs` is the value of `#busyMs` at which the work on their records began. */
  readonly #samples = new Fifo<{ readonly startMs: number; readonly records: number }>(Infinity)
  #busyMs = 0
  #records = 0

  /**
   * Returns the number of records that the subscriber may hold, when it has worked for `runningMs` since its last ack.
   * It starts at 1, and at most doubles with each round trip.
   */
  recordsMax(runningMs: number): number {
    this.#expire(runningMs)
    return this.#records + 1
  }

  /** Notes that the subscriber has processed `records` in `elapsedMs`. */
  add(records: number, elapsedMs: number): void {
    this.#samples.push({ startMs: this.#busyMs, records })
    this.#records += records
    this.#busyMs += elapsedMs
    this.#expire(0)
  }

  #expire(runningMs: number): void {
    while ((this.#samples.peek()?.startMs ?? Infinity) < this.#busyMs + runningMs - HORIZON_MS) {
      this.#records -= this.#samples.shift()!.records
    }
  }
}
