// Limits how many searches and downloads run at once, and how much of the time they work, so that they leave the brokers
// to producers and consumers.

import { ApiError } from '../../../http/server/api-error.ts'

export const SEARCHES_MAX = 4
export const DOWNLOADS_MAX = 2
/** The share of the time in which any search is working. A search also has only one fetch in flight. */
const DUTY_CYCLE = 0.25
/** After an idle period, this much work is done without pauses, which is enough for a page of records. */
const BURST_MS = 100
/** A slow step, such as decompressing a huge batch, delays the other searches by no more than this. */
const PAUSE_MS_MAX = 1_000

/** Paces all searches of this process together. */
export class SearchPacer {
  /** The time at which the work done so far is within the duty cycle. */
  #paidUntilMs = -Infinity

  /** Returns the time to pause after a step that took `busyMs` and ended at `nowMs`. */
  pauseAfter(busyMs: number, nowMs: number): number {
    const earliestMs = nowMs - busyMs - BURST_MS / DUTY_CYCLE
    this.#paidUntilMs = Math.min(Math.max(this.#paidUntilMs, earliestMs) + busyMs / DUTY_CYCLE, nowMs + PAUSE_MS_MAX)
    return Math.max(this.#paidUntilMs - nowMs, 0)
  }
}

/** Admits a limited number of requests, and rejects the others instead of queuing them. */
export class RequestSlots {
  readonly #limit: number
  readonly #what: string
  #used = 0

  constructor(limit: number, what: string) {
    this.#limit = limit
    this.#what = what
  }

  /** Occupies a slot until `signal` is aborted. Throws if there is none. */
  take(signal: AbortSignal): void {
    signal.throwIfAborted()
    if (this.#used >= this.#limit) {
      const message = `too many concurrent ${this.#what} on this broker (limit ${this.#limit})`
      throw new ApiError(429, 'CONSOLE_BUSY', message, "try again, or use another broker's console")
    }
    this.#used++
    signal.addEventListener('abort', () => this.#used--, { once: true })
  }
}
