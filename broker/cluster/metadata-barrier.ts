// Lets a request that is served from this broker's metadata see every change that was acknowledged before it, as long
// as an active controller can be reached.

import { sleep } from '../../src/lib/base/async.ts'
import { ErrorCode, weirError, WeirError } from '../../src/lib/base/error-code.ts'
import { NODE, type Principal } from '../../src/lib/base/principal.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { Clock, Timers } from '../../src/lib/ports.ts'
import type { AdminCalls } from './admin-calls.ts'

const CONTROLLER_TIMEOUT_MS = 1_000
/** How long requests skip the controller after it has failed to respond. */
const BACKOFF_MS = 5_000
const CATCH_UP_MS = 10_000
const POLL_MS = 5

export interface MetadataBarrierDependencies {
  readonly calls: Pick<AdminCalls, 'describeConfigs'>
  readonly clock: Clock
  readonly timers: Timers
  image(): Pick<MetadataImage, 'offset'>
}

export class MetadataBarrier {
  readonly #deps: MetadataBarrierDependencies
  #retryAtMs = -Infinity

  constructor(deps: MetadataBarrierDependencies) {
    this.#deps = deps
  }

  /**
   * Waits until this broker has applied the active controller's metadata. Resolves with false if no controller
   * responds. Rejects with REQUEST_TIMED_OUT if the broker's metadata stays behind, or has never been loaded.
   */
  async catchUp(principal: Principal): Promise<boolean> {
    const { clock, timers } = this.#deps
    const offset = await this.#controllerOffset(principal)
    const deadlineMs = clock.monotonicMs() + CATCH_UP_MS
    while (this.#deps.image().offset < (offset ?? 0)) {
      if (clock.monotonicMs() >= deadlineMs) {
        throw weirError(
          'REQUEST_TIMED_OUT',
          `this broker's metadata did not catch up within ${CATCH_UP_MS} ms`,
          'retry'
        )
      }
      await sleep(timers, POLL_MS)
    }
    return offset !== undefined
  }

  async #controllerOffset(principal: Principal): Promise<number | undefined> {
    const { calls, clock } = this.#deps
    if (clock.monotonicMs() < this.#retryAtMs) return undefined
    try {
      // Describing no resources is the cheapest linearizable read.
      const caller = { principal, timeoutMs: CONTROLLER_TIMEOUT_MS }
      return (await calls.describeConfigs({ resources: [], keys: [] }, caller)).metadataOffset ?? 0
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      if (error.code === ErrorCode.REQUEST_TIMED_OUT) this.#retryAtMs = clock.monotonicMs() + BACKOFF_MS
      return undefined
    }
  }
}

/** Resolves with metadata that has every acknowledged change. Rejects with WeirError. */
export async function currentImage(
  deps: Omit<MetadataBarrierDependencies, 'image'> & { image(): MetadataImage }
): Promise<MetadataImage> {
  if (await new MetadataBarrier(deps).catchUp(NODE)) return deps.image()
  throw weirError('NOT_CONTROLLER', 'no active controller responds')
}
