// Runs the requests that a diagnosis can do without. A request that fails or takes too long is recorded as skipped, so
// that a missing permission or an outage costs only the conclusions that depend on it.

import { WeirError, weirError } from '../../lib/base/error-code.ts'
import { assessHealth } from '../admin/health-assessment.ts'
import { HealthObserver } from '../admin/health-observer.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import { asWeirError, failureReason } from '../errors.ts'
import type { HealthReport, SkippedCheck } from '../types.ts'

const CHECK_TIMEOUT_MS = 8_000

export class OptionalChecks {
  readonly skipped: SkippedCheck[] = []
  readonly #client: ClusterClient
  #hasQuorum = true

  constructor(client: ClusterClient) {
    this.#client = client
  }

  /** Resolves with the result or the error of `request`. Rejects only after a bug, or if the connection is closed. */
  async settle<T>(request: Promise<T>, timeoutMs = CHECK_TIMEOUT_MS): Promise<T | WeirError> {
    const { lifetime, nowMs } = this.#client
    const error = () => weirError('REQUEST_TIMED_OUT', `no response within ${timeoutMs} ms`)
    try {
      return await lifetime.within(request, { atMs: nowMs + timeoutMs, error })
    } catch (caught) {
      lifetime.throwIfEnded()
      const failure = asWeirError(caught)
      if (failure instanceof WeirError) return failure
      throw failure
    }
  }

  async run<T>(check: string, request: () => Promise<T>, timeoutMs?: number): Promise<T | undefined> {
    const result = await this.settle(request(), timeoutMs)
    return result instanceof WeirError ? this.skip(check, failureReason(result)) : result
  }

  /** Like `run`, but does not wait for a controller after `health` has found that there is no quorum. */
  askController<T>(check: string, request: () => Promise<T>): Promise<T | undefined> {
    return this.#hasQuorum
      ? this.run(check, request)
      : Promise.resolve(this.skip(check, 'there is no active controller'))
  }

  async health(): Promise<HealthReport | undefined> {
    const observe = () => new HealthObserver(this.#client).observe()
    const observation = await this.run('the state of the brokers and controllers', observe, 2 * CHECK_TIMEOUT_MS)
    if (observation === undefined) return undefined
    this.#hasQuorum = observation.metadata !== undefined
    return assessHealth(observation)
  }

  skip(check: string, reason: string): undefined {
    if (!this.skipped.some((skipped) => skipped.check === check)) this.skipped.push({ check, reason })
    return undefined
  }
}
