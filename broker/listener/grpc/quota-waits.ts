// Holds back gRPC requests of clients that are above a byte quota. Unlike Kafka's protocol, gRPC has no throttle time.

import type { QuotaName, Quotas } from '../../../src/access/quotas.ts'
import { sleep } from '../../../src/base/async.ts'
import type { Caller, Clock, Timers } from '../../../src/ports.ts'

/** Most bytes of all unary requests that wait on one broker. */
export const WAITING_BYTES_MAX = 64 * 1024 * 1024
/** A smaller request counts as this many bytes, which bounds the number of requests. */
const REQUEST_BYTES_MIN = 8 * 1024

export interface QuotaWaitDependencies {
  readonly clock: Clock
  readonly timers: Timers
  readonly quotas: Quotas
}

export interface WaitingRequest {
  readonly caller: Pick<Caller, 'principal' | 'signal'>
  readonly quota: QuotaName
  readonly bytes: number
  readonly timeoutMs: number
}

export class QuotaWaits {
  readonly #deps: QuotaWaitDependencies
  #waitingBytes = 0

  constructor(deps: QuotaWaitDependencies) {
    this.#deps = deps
  }

  /**
   * Calls `start` in the turn in which the caller is within its quota, so that it can use the quota before another
   * request does. Resolves with undefined instead after the timeout or a cancellation, or when too many requests wait.
   */
  async run<T>({ bytes, caller, quota, timeoutMs }: WaitingRequest, start: () => T): Promise<Awaited<T> | undefined> {
    const { clock, quotas, timers } = this.#deps
    const sinceMs = clock.monotonicMs()
    const deadlineMs = sinceMs + timeoutMs
    const heldBytes = Math.min(Math.max(bytes, REQUEST_BYTES_MIN), WAITING_BYTES_MAX)
    while (!caller.signal.aborted) {
      const pauseMs = quotas.pauseMs(caller, quota, sinceMs)
      if (pauseMs === 0) return await start()
      const leftMs = deadlineMs - clock.monotonicMs()
      if (leftMs <= 0 || this.#waitingBytes + heldBytes > WAITING_BYTES_MAX) break
      this.#waitingBytes += heldBytes
      await sleep(timers, Math.min(pauseMs, leftMs))
      this.#waitingBytes -= heldBytes
    }
    return undefined
  }
}
