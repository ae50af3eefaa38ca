// Whether this broker still leads a partition. While it is cut off from the controllers it does not hear that another
// was elected, so it asks those that could have been. A write needs no such question: the replicas refuse it.

import { sleep } from '../../src/base/async.ts'
import type { Timers } from '../../src/ports.ts'
import type { PartitionLeader } from './partition-leader.ts'
import type { Partition } from './partition.ts'

/** Pause before a broker that did not answer is asked again, ms. */
const ASK_AGAIN_MS = 20

export interface LeadershipDependencies {
  readonly timers: Timers
  /** The newest leader epoch of `partition` that another broker knows; undefined when that is not to be learnt now. */
  epochKnownBy(brokerId: number, partition: Partition): Promise<number | undefined>
}

export class Leadership {
  readonly #deps: LeadershipDependencies
  readonly #partition: Partition
  readonly #leader: PartitionLeader | undefined
  readonly #leaderEpoch: number
  #asking: Promise<boolean> | undefined
  /** Begins when `#asking` is over, for those who came after that had begun. */
  #next: Promise<boolean> | undefined

  /** Of `partition` in its present leader epoch. */
  constructor(deps: LeadershipDependencies, partition: Partition) {
    this.#deps = deps
    this.#partition = partition
    this.#leader = partition.leader
    this.#leaderEpoch = partition.leaderEpoch
  }

  /**
   * Resolves with true when no other broker led the partition at the time of the call, with false when this one does
   * not any more. That takes as long as an in-sync replica does not answer.
   */
  confirm(): Promise<boolean> {
    if (this.#others.length === 0) return Promise.resolve(this.#leads)
    this.#next ??= this.#askNext(this.#asking)
    return this.#next
  }

  get #leads(): boolean {
    return this.#leader !== undefined && this.#partition.leader === this.#leader
  }

  /** Only a member of the maximal ISR can have been elected. */
  get #others(): readonly number[] {
    return this.#leads ? this.#leader!.otherMembers : []
  }

  async #askNext(before: Promise<boolean> | undefined): Promise<boolean> {
    await before
    // Whoever calls in this turn shares the answer.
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
