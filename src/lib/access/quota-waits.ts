// Delays unary gRPC requests from clients that exceed a byte rate quota. Unlike Kafka responses, gRPC responses have no
// throttle time that would tell the client to wait.

import type { QuotaName, Quotas } from './quotas.ts'
import { sleep } from '../base/async.ts'
import type { Caller, Clock, Timers } from '../ports.ts'

/** The maximum total size of the throttled unary requests on one broker. */
export const WAITING_BYTES_MAX = 64 * 1024 * 1024
/**
 * Each throttled request counts as at least this many bytes toward `WAITING_BYTES_MAX`. This limits how many small
 * requests can wait.
 */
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
   * Waits until the caller is within its quota, and then calls `start` synchronously, before another request can use
   * the quota. Resolves to undefined on timeout or cancellation, or if too many requests are already waiting.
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
