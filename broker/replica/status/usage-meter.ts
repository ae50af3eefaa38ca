// Adds up the traffic counters and log sizes of this broker's replicas when a client asks for them, so that produce and
// fetch requests have nothing more to count.

import type { Clock, DiskSpace } from '../../../src/lib/ports.ts'
import type { BrokerUsage } from '../../../src/lib/rpc/messages.ts'
import type { Traffic } from './topic-traffic.ts'

interface MeteredReplica extends Readonly<Traffic> {
  readonly log: { readonly sizeBytes: number }
}

export class UsageMeter {
  readonly #clock: Clock
  readonly #logs: { readonly diskSpace: DiskSpace }
  readonly #startTimeMs: number
  readonly #startedMs: number
  readonly #total: Traffic = { producedBytes: 0, fetchedBytes: 0 }
  /** The part of each replica's counters that `#total` includes. */
  readonly #counted = new WeakMap<MeteredReplica, Traffic>()

  constructor(clock: Clock, logs: { readonly diskSpace: DiskSpace }) {
    this.#clock = clock
    this.#logs = logs
    this.#startTimeMs = clock.wallMs()
    this.#startedMs = clock.monotonicMs()
  }

  /** The totals do not decrease when a replica is removed, but they lack its traffic since the previous call. */
  read(replicas: readonly MeteredReplica[]): BrokerUsage {
    let logBytes = 0
    for (const replica of replicas) {
      const { producedBytes, fetchedBytes, log } = replica
      logBytes += log.sizeBytes
      if (producedBytes + fetchedBytes === 0) continue
      const counted = this.#counted.get(replica)
      this.#total.producedBytes += producedBytes - (counted?.producedBytes ?? 0)
      this.#total.fetchedBytes += fetchedBytes - (counted?.fetchedBytes ?? 0)
      this.#counted.set(replica, { producedBytes, fetchedBytes })
    }
    const uptimeMs = Math.round(this.#clock.monotonicMs() - this.#startedMs)
    return { startTimeMs: this.#startTimeMs, uptimeMs, ...this.#total, logBytes, ...this.#logs.diskSpace }
  }
}
