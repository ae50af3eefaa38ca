// Removes fenced brokers from ISRs. A fenced broker is kept in an ISR while no other member is responsive. Once another
// member becomes responsive, the fenced broker must be removed, because it holds back the high watermark. Runs only on
// the active controller, and has an effect only on ISRs from below feature level 3
// (controller/state/leaders/legacy-elections.ts).

import type { ErrorBoundary } from '../../src/lib/error-boundary.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { Clock } from '../../src/lib/ports.ts'

/**
 * The delay between a fenced broker's return and its ISR cleanup, as a number of session timeouts. The cleanup removes
 * all fenced brokers from the ISRs that contain the returning broker.
 *
 * The returning broker may be faulty, so the delay gives the other ISR members time to return as well. They can be slow
 * to do so, because a broker may wait five heartbeat intervals for an unresponsive controller before reconnecting.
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
  /**
   * Maps a broker id to the monotonic time (in ms) at which that broker's ISR cleanup is due. The cleanup for broker B
   * removes all fenced brokers from the ISRs that contain B. A broker that needs no cleanup has no entry.
   */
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
