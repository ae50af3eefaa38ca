// Completes the fencing of brokers that stayed in an ISR because none of its other members was responsive. They are
// removed as soon as one is, since the high watermark waits for them. Its state exists only on the active controller.

import type { ErrorBoundary } from '../src/error-boundary.ts'
import type { MetadataImage } from '../src/metadata/image.ts'
import type { Clock } from '../src/ports.ts'

/**
 * The first broker to return may be the faulty one, so the others get this many session timeouts to return too. Each
 * may still spend five heartbeat intervals on a controller that does not respond.
 */
const RETURN_WAIT_SESSIONS = 3

export interface IsrCleanupDependencies {
  readonly boundary: ErrorBoundary
  readonly clock: Clock
  readonly sessionTimeoutMs: number
  image(): MetadataImage
  /** Submits `removeFencedPeers`. Resolves with false when it was not committed. */
  removeFencedPeers(brokerId: number): Promise<boolean>
}

export class IsrCleanup {
  readonly #deps: IsrCleanupDependencies
  /** Brokers that may share an ISR with fenced brokers → the earliest time to remove those, monotonic ms. */
  readonly #dueMs = new Map<number, number>()

  constructor(deps: IsrCleanupDependencies) {
    this.#deps = deps
  }

  /** Schedules a cleanup for every broker but `responsive`, whose ISRs have no fenced members. */
  scheduleExcept(responsive: readonly number[]): void {
    for (const id of this.#deps.image().brokers.keys()) if (!responsive.includes(id)) this.#schedule(id)
  }

  /** Called when a broker is unregistered. */
  forget(brokerId: number): void {
    this.#dueMs.delete(brokerId)
  }

  /** Called for each heartbeat. */
  heartbeat(brokerId: number, isResponsive: boolean): void {
    const { boundary, clock, sessionTimeoutMs } = this.#deps
    const { brokers } = this.#deps.image()
    const nowMs = clock.monotonicMs()
    if (brokers.get(brokerId)?.fenced !== false) {
      this.#dueMs.set(brokerId, nowMs + RETURN_WAIT_SESSIONS * sessionTimeoutMs)
      return
    }
    if (!isResponsive || nowMs < (this.#dueMs.get(brokerId) ?? Infinity)) return
    this.#dueMs.delete(brokerId)
    if (![...brokers.values()].some(({ fenced }) => fenced)) return
    boundary.spawn(
      this.#deps.removeFencedPeers(brokerId).then((isCommitted) => {
        if (!isCommitted) this.#schedule(brokerId)
      })
    )
  }

  #schedule(brokerId: number): void {
    if (!this.#dueMs.has(brokerId)) this.#dueMs.set(brokerId, -Infinity)
  }
}
