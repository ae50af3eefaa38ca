// Enforces each broker's limit on the number of replicas (max.replicas) when partitions are created.

import { fault, type Fault } from '../../src/lib/base/error-code.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import { countsOf, countsOfCluster } from './replica-counts.ts'

/** The limits that brokers report in their heartbeats. */
export interface BrokerLimits {
  /** Maps a broker id to the maximum number of replicas that it can host. Brokers without a limit are absent. */
  readonly replicas: ReadonlyMap<number, number>
  /** The ids of the brokers whose disks are full. */
  readonly full: readonly number[]
}

export const NO_LIMITS: BrokerLimits = { replicas: new Map(), full: [] }

export class ReplicaCapacity {
  readonly #limits: BrokerLimits['replicas']
  readonly #held = new Map<number, number>()

  constructor(image: MetadataImage, { replicas: limits }: BrokerLimits) {
    this.#limits = limits
    if (limits.size === 0) return
    for (const [id, { replicas }] of countsOfCluster(image)) this.#held.set(id, replicas)
  }

  /**
   * Reserves capacity for new partitions. If any broker would exceed its limit, reserves nothing and returns an error.
   */
  reserve(assignment: readonly (readonly number[])[]): Fault | undefined {
    if (this.#limits.size === 0) return undefined
    const more = countsOf(assignment)
    for (const [id, { replicas: count }] of more) {
      const held = this.#held.get(id) ?? 0
      const limit = this.#limits.get(id) ?? Infinity
      if (held + count <= limit) continue
      return fault(
        'POLICY_VIOLATION',
        `broker ${id} has ${held} replicas, and ${count} more would exceed max.replicas=${limit}`,
        'raise max.replicas and restart the broker, add brokers, or request fewer partitions'
      )
    }
    for (const [id, { replicas }] of more) this.#held.set(id, (this.#held.get(id) ?? 0) + replicas)
    return undefined
  }
}
