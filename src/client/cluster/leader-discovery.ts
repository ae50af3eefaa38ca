// Refreshes the metadata, first immediately and then with exponential backoff, until every required leader is known.

import type { WeirError } from '../../base/error-code.ts'
import { isLoginRefusal } from '../errors.ts'
import type { Lifetime } from '../lifetime.ts'
import type { ClusterClient } from './cluster-client.ts'

const FIRST_PAUSE_MS = 10
const LONGEST_PAUSE_MS = 100

export interface LeaderDiscoveryEvents {
  /** Returns true while a leader is unknown, unresponsive or possibly outdated. */
  isNeeded(): boolean
  /** Called after each refresh attempt, once the cluster's watchers have been notified of any changes. */
  refreshed(): void
  /** Called when the cluster rejects this client's credentials, in which case no leader would serve it. */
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

  /** The error of the latest refresh, or undefined if it succeeded. */
  get failure(): unknown {
    return this.#failure
  }

  /** Starts refreshing until `isNeeded` returns false. Has no effect if discovery is already running. */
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
        /* the lifetime has ended, which is checked below */
      })
      if (this.#over) return
    }
  }

  get #over(): boolean {
    return this.#lifetime.over !== undefined || this.#cluster.lifetime.over !== undefined
  }
}
