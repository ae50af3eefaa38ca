// Confirms that this broker still leads a partition. A broker that cannot reach the controllers does not learn that a
// new leader was elected, so it asks the replicas that could have been elected. Writes do not need this check, because
// followers do not replicate writes from a former leader.

import { sleep } from '../../../src/lib/base/async.ts'
import type { Timers } from '../../../src/lib/ports.ts'
import type { PartitionLeader } from '../partition-leader.ts'
import type { Partition } from '../partition.ts'

/** The backoff before retrying a broker that did not respond. */
const RETRY_BACKOFF_MS = 20

/** The id that stands for the active controller in a list of broker ids. */
export const CONTROLLER = -1

export interface LeadershipCheckDependencies {
  readonly timers: Timers
  /**
   * Resolves with the latest leader epoch of `partition` that the given broker knows, or undefined if the broker cannot
   * be queried right now.
   */
  fetchLeaderEpoch(brokerId: number, partition: Partition): Promise<number | undefined>
}

export class LeadershipCheck {
  readonly #deps: LeadershipCheckDependencies
  readonly #partition: Partition
  readonly #leader: PartitionLeader | undefined
  readonly #leaderEpoch: number
  #currentRound: Promise<boolean> | undefined
  /** The next round of leader epoch queries, shared by the callers that arrived after the current round had started. */
  #nextRound: Promise<boolean> | undefined

  /** The new instance is valid only for the current leader epoch of `partition`. */
  constructor(deps: LeadershipCheckDependencies, partition: Partition) {
    this.#deps = deps
    this.#partition = partition
    this.#leader = partition.leader
    this.#leaderEpoch = partition.leaderEpoch
  }

  /**
   * Resolves with true if no other broker led the partition at the time of the call, or with false if this broker is no
   * longer the leader. If an in-sync replica does not respond, the promise stays pending.
   */
  confirm(): Promise<boolean> {
    if (this.#others.length === 0) return Promise.resolve(this.#isLeader)
    this.#nextRound ??= this.#runNextRound(this.#currentRound)
    return this.#nextRound
  }

  get #isLeader(): boolean {
    return this.#leader !== undefined && this.#partition.leader === this.#leader
  }

  /**
   * The nodes that would know of a new leader: the other members of the maximal ISR. Eligible replicas can be elected
   * too, but are usually down, so the controller is asked in their place.
   */
  get #others(): readonly number[] {
    if (!this.#isLeader) return []
    const { otherMembers } = this.#leader!
    return this.#partition.image.eligible === undefined ? otherMembers : [...otherMembers, CONTROLLER]
  }

  async #runNextRound(before: Promise<boolean> | undefined): Promise<boolean> {
    await before
    // All callers in the same tick share one round of queries.
    await new Promise<void>((resolve) => {
      this.#deps.timers.soon(resolve)
    })
    this.#currentRound = this.#nextRound
    this.#nextRound = undefined
    const confirmations = await Promise.all(this.#others.map((id) => this.#confirmWith(id)))
    return this.#isLeader && confirmations.every((isConfirmed) => isConfirmed)
  }

  async #confirmWith(brokerId: number): Promise<boolean> {
    while (this.#others.includes(brokerId)) {
      const known = await this.#deps.fetchLeaderEpoch(brokerId, this.#partition)
      if (known !== undefined) return known <= this.#leaderEpoch
      await sleep(this.#deps.timers, RETRY_BACKOFF_MS)
    }
    // A broker that has just left the ISR may have become eligible.
    return brokerId === CONTROLLER || this.#confirmWith(CONTROLLER)
  }
}
