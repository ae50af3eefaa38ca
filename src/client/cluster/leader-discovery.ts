// Refreshes the metadata, first immediately and then with exponential backoff, until every required leader is known.

import { noop } from '../../lib/base/async.ts'
import type { WeirError } from '../../lib/base/error-code.ts'
import { backoffMs } from '../../lib/base/retry.ts'
import { isAuthenticationError } from '../errors.ts'
import type { Lifetime } from '../lifetime.ts'
import type { ClusterClient } from './cluster-client.ts'

const RETRY_BACKOFF = { firstMs: 10, maxMs: 100 }

export interface LeaderDiscoveryEvents {
  /** Returns true while a leader is unknown, unresponsive or possibly outdated. */
  isNeeded(): boolean
  /** Called after each refresh attempt, once the cluster's watchers have been notified of any changes. */
  refreshed(): void
  /** Called when the cluster rejects this client's credentials, which every leader would reject too. */
  authenticationFailed(error: WeirError): void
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
    if (this.#running || this.#lifetime.endError !== undefined) return
    this.#running = true
    void this.#run().finally(() => {
      this.#running = false
    })
  }

  async #run(): Promise<void> {
    for (let attempt = 0; ; attempt++) {
      this.#failure = await this.#cluster.refresh().catch((error: unknown) => error)
      if (this.#hasEnded) return
      if (isAuthenticationError(this.#failure)) return this.#events.authenticationFailed(this.#failure)
      this.#events.refreshed()
      if (!this.#events.isNeeded()) return
      await this.#lifetime.sleep(backoffMs(RETRY_BACKOFF, attempt)).catch(noop)
      if (this.#hasEnded) return
    }
  }

  get #hasEnded(): boolean {
    return this.#lifetime.endError !== undefined || this.#cluster.lifetime.endError !== undefined
  }
}
