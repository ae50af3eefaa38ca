// A share of remote.verify.requests.per.hour. Unused requests accumulate for up to an hour, and the balance can be negative.

import type { BackupDependencies } from './dependencies.ts'

const HOUR_MS = 3_600_000

export class RequestBudget {
  readonly #deps: Pick<BackupDependencies, 'clock' | 'config'>
  readonly #share: number
  #spent = 0
  #updatedMs: number

  constructor(deps: Pick<BackupDependencies, 'clock' | 'config'>, share: number) {
    this.#deps = deps
    this.#share = share
    this.#updatedMs = deps.clock.monotonicMs()
  }

  /** The time in which the budget gains one request. */
  get requestMs(): number {
    return HOUR_MS / (this.#share * this.#deps.config['remote.verify.requests.per.hour'])
  }

  /** The time until the balance is no longer negative. */
  get waitMs(): number {
    this.spend(0)
    return Math.max(Math.ceil(this.#spent * this.requestMs - HOUR_MS), 0)
  }

  spend(requests: number): void {
    const nowMs = this.#deps.clock.monotonicMs()
    this.#spent = Math.max(this.#spent - (nowMs - this.#updatedMs) / this.requestMs, 0) + requests
    this.#updatedMs = nowMs
  }
}
