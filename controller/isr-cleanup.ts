// Removes fenced brokers that were kept in an ISR because no other member was responsive. They are removed once another
// member becomes responsive, because they hold back the high watermark. Runs only on the active controller.

import type { ErrorBoundary } from '../src/error-boundary.ts'
import type { MetadataImage } from '../src/metadata/image.ts'
import type { Clock } from '../src/ports.ts'

/**
 * The number of session timeouts between a fenced broker's return and the removal of its fenced ISR peers. The first
 * broker to return may be the faulty one, so its peers get time to return too. A peer may spend five heartbeat
 * intervals waiting for an unresponsive controller before it reconnects.
 */
const RETURN_WAIT_SESSIONS = 3

export interface IsrCleanupDependencies {
  readonly boundary: ErrorBoundary
  readonly clock: Clock
  readonly sessionTimeoutMs: number
  image(): MetadataImage
  /** Submits the `removeFencedPeers` command. Resolves with false if the command was not committed. */
  removeFencedPeers(brokerId: number): Promise<boolean>
}

export class IsrCleanup {
  readonly #deps: IsrCleanupDependencies
  /** Maps each broker that may share an ISR with fenced brokers to the earliest time to remove them (monotonic ms). */
  readonly #dueMs = new Map<number, number>()

  constructor(deps: IsrCleanupDependencies) {
    this.#deps = deps
  }

  /** Schedules an ISR cleanup for every broker that is not in `responsive`. Responsive brokers do not need one. */
  scheduleExcept(responsive: readonly number[]): void {
    for (const id of this.#deps.image().brokers.keys()) if (!responsive.includes(id)) this.#schedule(id)
  }

  /** Called when a broker is unregistered. */
  forget(brokerId: number): void {
    this.#dueMs.delete(brokerId)
  }

  /** Called for each heartbeat. Cleans up the broker's ISRs if the cleanup is due and the broker is responsive. */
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
