// Measures how much event loop time a request uses. That time counts against the client's request_percentage quota.

import { schedule, type Slice } from '../../../src/lib/base/scheduler.ts'
import type { Quotas, QuotaClient } from '../../../src/lib/access/quotas.ts'
import type { Clock, Timer, Timers } from '../../../src/lib/ports.ts'

/** The processing time per second, in ms, that one percent of the request_percentage quota allows. */
export const MS_PER_PERCENT = 10

export interface MeterDependencies {
  readonly clock: Clock
  readonly quotas: Quotas
  readonly timers: Timers
}

/**
 * A `Timers` implementation that measures the event loop time of one request. The client is charged for running each
 * callback passed to `soon()` or `schedule()`, and for any promise callbacks that such a callback triggers.
 */
export class RequestMeter implements Timers {
  readonly #deps: MeterDependencies
  readonly #client: QuotaClient
  /**
   * The timestamp at which the request's running time was last charged to the client's quota. It is undefined while the
   * request is not running.
   */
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
    const metered = this.#metered(run)
    // Only microtasks can run between two consecutive immediates, so the measured time belongs to this request alone.
    this.#deps.timers.soon(metered.run)
    this.#deps.timers.soon(metered.onEnd)
  }

  schedule({ priority, run }: Slice): void {
    schedule(this.#deps.timers, { priority, ...this.#metered(run) })
  }

  #metered(run: () => void) {
    return {
      run: () => {
        this.#chargedUntilMs = this.#deps.clock.monotonicMs()
        run()
      },
      onEnd: () => {
        this.charge()
        this.#chargedUntilMs = undefined
      }
    }
  }

  /** Charges the time used so far in the current event loop iteration. */
  charge(): void {
    if (this.#chargedUntilMs === undefined) return
    const nowMs = this.#deps.clock.monotonicMs()
    this.#deps.quotas.record(this.#client, 'request_percentage', (nowMs - this.#chargedUntilMs) / MS_PER_PERCENT)
    this.#chargedUntilMs = nowMs
  }
}
