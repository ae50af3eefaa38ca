// Lets a standby take over from an active controller that brokers cannot reach. Raft does not detect this failure while
// the controllers can reach each other, so the affected brokers would stay unavailable.
//
// These brokers are called "stranded". Unlike a broker that is down, a stranded broker keeps asking the standbys for
// the active controller. It is not necessarily fenced: if only responses are lost, its requests keep its session alive.

import type { Fault } from '../../src/lib/base/error-code.ts'
import { backoffMs } from '../../src/lib/base/retry.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { Clock, Logger } from '../../src/lib/ports.ts'

/**
 * A broker counts as stranded (unable to reach the active controller) once this standby has redirected it REDIRECTS_MIN
 * times over at least STRANDED_AFTER_MS. The redirects must be for the same broker process and in the same Raft term.
 */
const REDIRECTS_MIN = 3
const STRANDED_AFTER_MS = 2_000
/** A standby controller resets a broker's redirect count after this much time without a redirect of that broker. */
const FORGET_AFTER_MS = 5_000
/**
 * The minimum time between a standby controller's requests to take over leadership, when a majority of the brokers
 * cannot reach the active controller.
 */
const URGENT_INTERVAL_MS = 3_000
/**
 * The minimum time between a standby controller's requests to take over leadership, when at least half of the brokers
 * can still reach the active controller. Those brokers may be unable to reach the standby, so a shorter interval could
 * make leadership flap.
 */
const INTERVAL_MS = 300_000
/**
 * The backoff between takeover requests is reset to URGENT_INTERVAL_MS once no broker has been stranded (unable to
 * reach the active controller) for this long.
 */
const BACKOFF_RESET_MS = 60_000
/** Even after a failed takeover, one in this many redirects names the active controller, which a broker may not know. */
const NAME_LEADER_EVERY = 10

export interface StrandedBrokersDependencies {
  readonly clock: Clock
  readonly logger: Logger
  readonly controller: {
    readonly image: MetadataImage
    readonly leadership: { readonly leaderId: number; readonly term: number }
    notController(): Fault
  }
  /** Asks the active controller to transfer leadership to this controller, and calls `onFailure` if it does not. */
  takeOver(leaderId: number, onFailure: () => void): void
}

interface Redirects {
  readonly incarnationId: string | undefined
  readonly term: number
  readonly firstMs: number
  readonly lastMs: number
  readonly count: number
}

export class StrandedBrokers {
  readonly #deps: StrandedBrokersDependencies
  /** The recent redirects of each registered broker, keyed by broker id. */
  readonly #redirects = new Map<number, Redirects>()
  #requestedMs = -Infinity
  #lastStrandedMs = -Infinity
  /** The number of takeover requests since the backoff was reset. */
  #requests = 0
  /** The last term in which this standby failed to take over. */
  #failedTerm = -1

  constructor(deps: StrandedBrokersDependencies) {
    this.#deps = deps
  }

  /**
   * Returns the error with which this standby redirects a broker. After a failed takeover, the error does not name the
   * active controller, so that a stranded broker tries the next standby, which may be able to take over.
   */
  redirect(brokerId: number, incarnationId: string | undefined): Fault {
    const { controller } = this.#deps
    const { term } = controller.leadership
    this.#countRedirect(brokerId, incarnationId)
    const error = controller.notController()
    const count = this.#redirects.get(brokerId)?.count ?? 0
    const omitsLeader = term === this.#failedTerm && count >= REDIRECTS_MIN && count % NAME_LEADER_EVERY !== 0
    return omitsLeader ? { ...error, leader: { id: -1, address: '', leaderEpoch: term } } : error
  }

  #countRedirect(brokerId: number, incarnationId: string | undefined): void {
    const {
      clock,
      controller: {
        image,
        leadership: { leaderId, term }
      },
      logger
    } = this.#deps
    if (!image.brokers.has(brokerId) || leaderId === -1) return
    const nowMs = clock.monotonicMs()
    for (const [id, one] of this.#redirects) {
      const isCurrent = one.term === term && (id !== brokerId || one.incarnationId === incarnationId)
      if (!isCurrent || nowMs - one.lastMs > FORGET_AFTER_MS) this.#redirects.delete(id)
    }
    const { count = 0, firstMs = nowMs } = this.#redirects.get(brokerId) ?? {}
    this.#redirects.set(brokerId, { incarnationId, term, firstMs, lastMs: nowMs, count: count + 1 })
    const stranded = [...this.#redirects]
      .filter(([, one]) => one.count >= REDIRECTS_MIN && one.lastMs - one.firstMs >= STRANDED_AFTER_MS)
      .map(([id]) => id)
    if (stranded.length === 0) return
    const served = [...image.brokers.values()].filter(({ fenced, id }) => !fenced && !stranded.includes(id)).length
    if (nowMs - this.#lastStrandedMs > BACKOFF_RESET_MS) this.#requests = 0
    this.#lastStrandedMs = nowMs
    const urgentMs = backoffMs({ firstMs: URGENT_INTERVAL_MS, maxMs: INTERVAL_MS }, Math.max(this.#requests - 1, 0))
    if (nowMs - this.#requestedMs < (stranded.length > served ? urgentMs : INTERVAL_MS)) return
    this.#requests++
    this.#requestedMs = nowMs
    logger.warn(
      'this controller is asking to become the quorum leader, because brokers cannot reach the active controller',
      {
        leaderId,
        brokers: stranded.join()
      }
    )
    this.#deps.takeOver(leaderId, () => {
      this.#failedTerm = term
    })
  }
}
