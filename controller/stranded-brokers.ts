// Lets a standby take over from an active controller that brokers cannot reach. Raft does not notice that fault while
// the controllers reach each other, and those brokers would not serve for as long as it lasts.
//
// Such a broker keeps asking the standbys for the active controller, so they can tell it from one that is down.
// Whether it is fenced does not matter: if only the responses are lost, its requests may keep its session alive.

import type { MetadataImage } from '../src/metadata/image.ts'
import type { Clock, Logger } from '../src/ports.ts'

/** A broker is stranded when one process was redirected this often and for this long to the same active controller. */
const REDIRECTS_MIN = 3
const STRANDED_AFTER_MS = 2_000
/** A broker that has not asked for this long no longer counts, ms. */
const FORGET_AFTER_MS = 5_000
/** Least time between two requests to take over while more brokers are stranded than served, ms. */
const URGENT_INTERVAL_MS = 3_000
/** The same for fewer. The others may not reach this controller, and leadership must not go back and forth. */
const INTERVAL_MS = 300_000
/** A takeover may not help, so the urgent interval doubles with each, until no broker is stranded for this long, ms. */
const BACKOFF_RESET_MS = 60_000

export interface StrandedBrokersDependencies {
  readonly clock: Clock
  readonly logger: Logger
  readonly controller: {
    readonly image: MetadataImage
    readonly leadership: { readonly leaderId: number; readonly term: number }
  }
  /** Asks the active controller to transfer its leadership to this one. */
  takeOver(leaderId: number): void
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
  /** By the id of a registered broker. */
  readonly #redirects = new Map<number, Redirects>()
  #requestedMs = -Infinity
  #lastStrandedMs = -Infinity
  /** Requests to take over since the backoff was reset. */
  #requests = 0

  constructor(deps: StrandedBrokersDependencies) {
    this.#deps = deps
  }

  /** Called when this standby sends a broker to the active controller. */
  redirected(brokerId: number, incarnationId: string | undefined): void {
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
    const urgentMs = Math.min(URGENT_INTERVAL_MS * 2 ** Math.max(this.#requests - 1, 0), INTERVAL_MS)
    if (nowMs - this.#requestedMs < (stranded.length > served ? urgentMs : INTERVAL_MS)) return
    this.#requests++
    this.#requestedMs = nowMs
    logger.warn('brokers cannot reach the active controller, taking over', { leaderId, brokers: stranded.join() })
    this.#deps.takeOver(leaderId)
  }
}
