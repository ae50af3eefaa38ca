// Issues producer IDs from a block allocated by the active controller, and requests a new block when the current one is
// exhausted. An ID is never issued twice: if the process exits, the rest of its block stays unused.

import type { Access } from '../../src/lib/access/authorizer.ts'
import { ErrorCode, throwIf, WeirError, weirError } from '../../src/lib/base/error-code.ts'
import { sleep } from '../../src/lib/base/async.ts'
import type { Principal } from '../../src/lib/base/principal.ts'
import { NetworkError, type Clock, type Timers } from '../../src/lib/ports.ts'
import { errorOf } from '../../src/lib/rpc/status-codec.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ControllerLink } from './controller-link.ts'

const RETRY_MS = 30
const ATTEMPT_TIMEOUT_MS = 1_000

export interface ProducerIdManagerDependencies {
  readonly brokerId: number
  readonly clock: Clock
  readonly timers: Timers
  readonly link: ControllerLink
  readonly access: Access
  brokerEpoch(): number
}

export class ProducerIdManager {
  readonly #deps: ProducerIdManagerDependencies
  #next = 0
  #end = 0
  #allocation: Promise<void> | undefined

  constructor(deps: ProducerIdManagerDependencies) {
    this.#deps = deps
  }

  /**
   * Resolves with the first of `count` consecutive new producer IDs. Rejects with REQUEST_TIMED_OUT if no block is
   * allocated within `timeoutMs`.
   */
  async next(principal: Principal, timeoutMs: number, count = 1): Promise<number> {
    throwIf(this.#deps.access.authorize(principal, 'initProducerId'))
    const deadlineMs = this.#deps.clock.monotonicMs() + timeoutMs
    while (this.#next + count > this.#end) {
      const leftMs = deadlineMs - this.#deps.clock.monotonicMs()
      if (leftMs <= 0) {
        throw weirError(
          'REQUEST_TIMED_OUT',
          `the controller did not allocate producer ids within ${timeoutMs} ms`,
          'retry'
        )
      }
      // Concurrent callers share one request.
      this.#allocation ??= this.#allocate(leftMs).finally(() => {
        this.#allocation = undefined
      })
      await this.#allocation
    }
    this.#next += count
    return this.#next - count
  }

  /** Leaves the rest of the current block unused. */
  discardBlock(): void {
    this.#next = this.#end
  }

  /**
   * Makes a single attempt with a short timeout, so that an unresponsive controller does not use up the caller's
   * timeout.
   */
  async #allocate(timeoutMs: number): Promise<void> {
    try {
      const block = await this.#deps.link.call(
        methods.brokerLink.allocateProducerIds,
        {
          brokerId: this.#deps.brokerId,
          brokerEpoch: this.#deps.brokerEpoch()
        },
        Math.min(timeoutMs, ATTEMPT_TIMEOUT_MS)
      )
      const failure = errorOf(block.status)
      if (failure !== undefined) throw failure
      this.#next = block.first
      this.#end = block.first + block.count
    } catch (error) {
      if (!isTransient(error)) throw error
      await sleep(this.#deps.timers, RETRY_MS)
    }
  }
}

/**
 * Returns true if a retry may succeed, for example when no controller is reachable or this broker is re-registering.
 */
function isTransient(error: unknown): boolean {
  return (
    error instanceof NetworkError ||
    (error instanceof WeirError && (error.retriable || error.code === ErrorCode.STALE_BROKER_EPOCH))
  )
}
