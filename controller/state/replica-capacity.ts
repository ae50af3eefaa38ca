// What brokers can hold: a number of replicas, and records while the volume has space.

import { fault, type Fault } from '../../src/base/error-code.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import { countsOf, countsOfCluster } from './replica-counts.ts'

/** As the brokers report them in their heartbeats. */
export interface BrokerLimits {
  /** Broker id → most replicas that it can hold. Brokers without a limit are missing. */
  readonly replicas: ReadonlyMap<number, number>
  /** Ids of brokers that take no records for lack of space. */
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

  /** Adds the replicas of new partitions to the count. Refuses all of them when one broker would exceed its limit. */
  reserve(assignment: readonly (readonly number[])[]): Fault | undefined {
    if (this.#limits.size === 0) return undefined
    const more = countsOf(assignment)
    for (const [id, { replicas: count }] of more) {
      const held = this.#held.get(id) ?? 0
      const limit = this.#limits.get(id) ?? Infinity
      if (held + count <= limit) continue
      return fault(
        'POLICY_VIOLATION',
        `broker ${id} has ${held} replicas and would get ${count} more: at most max.replicas=${limit}`,
        'raise it and start the broker again, add brokers, or ask for fewer partitions'
      )
    }
    for (const [id, { replicas }] of more) this.#held.set(id, (this.#held.get(id) ?? 0) + replicas)
    return undefined
  }
}
