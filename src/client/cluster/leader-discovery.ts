// Refreshes the metadata until every needed leader is known: at once, then with growing pauses.

import type { WeirError } from '../../base/error-code.ts'
import { isLoginRefusal } from '../errors.ts'
import type { Lifetime } from '../lifetime.ts'
import type { ClusterClient } from './cluster-client.ts'

const FIRST_PAUSE_MS = 10
const LONGEST_PAUSE_MS = 100

export interface LeaderDiscoveryEvents {
  /** True while a leader is unknown, silent or uncertain. */
  isNeeded(): boolean
  /** Called after each successful refresh, and after the cluster's watchers learned what changed. */
  refreshed(): void
  /** The login of this client is over, so that no leader would serve it. */
  refused(error: WeirError): void
}

export class LeaderDiscovery {
  readonly #cluster: ClusterClient
  readonly #lifetime: Lifetime
  readonly #events: LeaderDiscoveryEvents
  #running = false
  #failure: unknown

  constructor(cluster: ClusterClient, lifetime: Lifetime, events: LeaderDiscoveryEvents) {
    this.#cluster = cluster
    this.#lifetime = lifetime
    this.#events = events
  }

  /** Why the latest refresh failed; undefined when it succeeded. */
  get failure(): unknown {
    return this.#failure
  }

  /** Runs until it is no longer needed. Does nothing when it runs already. */
  start(): void {
    if (this.#running || this.#lifetime.over !== undefined) return
    this.#running = true
    void this.#run().finally(() => {
      this.#running = false
    })
  }

  async #run(): Promise<void> {
    for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(pauseMs * 2, LONGEST_PAUSE_MS)) {
      await this.#cluster.refresh().then(
        () => {
          this.#failure = undefined
        },
        (error: unknown) => {
          this.#failure = error
        }
      )
      if (this.#over) return
      if (isLoginRefusal(this.#failure)) return this.#events.refused(this.#failure)
      this.#events.refreshed()
      if (!this.#events.isNeeded()) return
      await this.#lifetime.sleep(pauseMs).catch(() => {
        /* the check below sees that it ended */
      })
      if (this.#over) return
    }
  }

  get #over(): boolean {
    return this.#lifetime.over !== undefined || this.#cluster.lifetime.over !== undefined
  }
}
