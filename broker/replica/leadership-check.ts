// Confirms that this broker still leads a partition. A broker that is partitioned from the controllers does not learn
// that a new leader was elected, so it asks the replicas that could have been elected. Writes do not need this check,
// because the followers would not replicate them.

import { sleep } from '../../src/base/async.ts'
import type { Timers } from '../../src/ports.ts'
import type { PartitionLeader } from './partition-leader.ts'
import type { Partition } from './partition.ts'

/** The backoff before retrying a broker that did not respond. */
const ASK_AGAIN_MS = 20

export interface LeadershipDependencies {
  readonly timers: Timers
  /**
   * Resolves with the latest leader epoch of `partition` that the given broker knows, or undefined if the broker cannot
   * be queried right now.
   */
  epochKnownBy(brokerId: number, partition: Partition): Promise<number | undefined>
}

export class Leadership {
  readonly #deps: LeadershipDependencies
  readonly #partition: Partition
  readonly #leader: PartitionLeader | undefined
  readonly #leaderEpoch: number
  #asking: Promise<boolean> | undefined
  /**
   * The next round of queries. It starts after the current round, for callers that arrived too late to share that one.
   */
  #next: Promise<boolean> | undefined

  /** The check is bound to the current leader epoch of `partition`. */
  constructor(deps: LeadershipDependencies, partition: Partition) {
    this.#deps = deps
    this.#partition = partition
    this.#leader = partition.leader
    this.#leaderEpoch = partition.leaderEpoch
  }

  /**
   * Resolves with true if no other broker led the partition at the time of the call, or with false if this broker is no
   * longer the leader. The promise stays pending while an in-sync replica does not respond.
   */
  confirm(): Promise<boolean> {
    if (this.#others.length === 0) return Promise.resolve(this.#leads)
    this.#next ??= this.#askNext(this.#asking)
    return this.#next
  }

  get #leads(): boolean {
    return this.#leader !== undefined && this.#partition.leader === this.#leader
  }

  /** The other members of the maximal ISR, which are the only brokers that can have been elected. */
  get #others(): readonly number[] {
    return this.#leads ? this.#leader!.otherMembers : []
  }

  async #askNext(before: Promise<boolean> | undefined): Promise<boolean> {
    await before
    // All callers in the same tick share one round of queries.
    await new Promise<void>((resolve) => {
      this.#deps.timers.soon(resolve)
    })
    this.#asking = this.#next
    this.#next = undefined
    const answers = await Promise.all(this.#others.map((id) => this.#isUnopposedBy(id)))
    return this.#leads && answers.every((isUnopposed) => isUnopposed)
  }

  async #isUnopposedBy(brokerId: number): Promise<boolean> {
    while (this.#others.includes(brokerId)) {
      const known = await this.#deps.epochKnownBy(brokerId, this.#partition)
      if (known !== undefined) return known <= this.#leaderEpoch
      await sleep(this.#deps.timers, ASK_AGAIN_MS)
    }
    return true
  }
}
