// Charges the turns of the event loop that a request takes to its client's request_percentage quota.

import type { Quotas, QuotaClient } from '../../../src/access/quotas.ts'
import type { Clock, Timer, Timers } from '../../../src/ports.ts'

/** One percent of a second. */
export const MS_PER_PERCENT = 10

interface MeterDependencies {
  readonly clock: Clock
  readonly quotas: Quotas
  readonly timers: Timers
}

/** The timers of one request. What `soon` runs is charged, including the promise callbacks that follow from it. */
export class RequestMeter implements Timers {
  readonly #deps: MeterDependencies
  readonly #client: QuotaClient
  /** Undefined between the turns of the request. */
  #chargedUntilMs: number | undefined

  constructor(deps: MeterDependencies, client: QuotaClient) {
    this.#deps = deps
    this.#client = client
  }

  after(delayMs: number, fire: () => void): Timer {
    return this.#deps.timers.after(delayMs, fire)
  }
  cancel(timer: Timer): void {
    this.#deps.timers.cancel(timer)
  }

  soon(run: () => void): void {
    const { clock, timers } = this.#deps
    timers.soon(() => {
      this.#chargedUntilMs = clock.monotonicMs()
      run()
    })
    // Node.js runs the promise callbacks, and nothing else, between two consecutive immediates.
    timers.soon(() => {
      this.charge()
      this.#chargedUntilMs = undefined
    })
  }

  /** Charges what the current turn has taken so far. */
  charge(): void {
    if (this.#chargedUntilMs === undefined) return
    const nowMs = this.#deps.clock.monotonicMs()
    this.#deps.quotas.record(this.#client, 'request_percentage', (nowMs - this.#chargedUntilMs) / MS_PER_PERCENT)
    this.#chargedUntilMs = nowMs
  }
}
