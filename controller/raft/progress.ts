// Tracks the leader's view of one follower, as `Progress` does in etcd/raft: the replication state (probe, replicate or
// snapshot) and the window of in-flight appends. Invariant: match < next.

import { assert } from '../../src/lib/base/assert.ts'
import type { FollowerRole, FollowerState } from './types.ts'

export interface WindowLimits {
  /** The maximum number of unacknowledged, non-empty appends. Must be at least 1. */
  readonly messages: number
  /**
   * The maximum size of unacknowledged entries, in bytes. A single append is always allowed, regardless of its size.
   */
  readonly bytes: number
}

interface InflightAppend {
  readonly last: number
  readonly bytes: number
}

export class Progress {
  readonly id: number
  readonly #limits: WindowLimits
  #state: FollowerState = 'probe'
  #match = 0
  #next: number
  /** True while a message sent in the probe state is waiting for its reply. */
  #probing = false
  /** The in-flight appends, oldest first. Empty unless the state is replicate. */
  #window: InflightAppend[] = []
  #windowBytes = 0
  /** The index of the snapshot that is being sent, or 0 if there is none. */
  #snapshotIndex = 0
  #snapshotTicks = 0
  /** True if the follower has replied since the leader's election timer last expired. */
  recentActive = false
  /** Ticks since the follower's last reply. It is infinite before the first reply and after a failed send. */
  silentTicks = Infinity
  /** Like `silentTicks`, but it starts at 0 and ignores failed sends. The quorum check uses it. */
  ticksWithoutReply = 0
  role: FollowerRole = 'voter'
  /** Ticks since the follower's removal was committed. */
  removedTicks = 0
  /** The latest ReadIndex round that the follower acknowledged as a voter. */
  readRound = 0
  /** The id of the follower's store, or 0 if it is not known yet. */
  #storeId = 0
  #canVote = true
  /** The index of the entry that a non-voting follower must acknowledge to become a voter, or 0 if there is none. */
  promotionIndex = 0

  constructor(id: number, next: number, limits: WindowLimits) {
    assert(next >= 1 && limits.messages >= 1, `next index ${next} and window size ${limits.messages} must be positive`)
    this.id = id
    this.#next = next
    this.#limits = limits
  }

  get match(): number {
    return this.#match
  }
  get next(): number {
    return this.#next
  }
  get state(): FollowerState {
    return this.#state
  }

  get canVote(): boolean {
    return this.#canVote
  }
  /** The match index that counts toward the commit index. It is 0 for a non-voting follower. */
  get countedMatch(): number {
    return this.#canVote ? this.#match : 0
  }

  get windowFull(): boolean {
    return (
      this.#window.length >= this.#limits.messages ||
      (this.#window.length > 0 && this.#windowBytes >= this.#limits.bytes)
    )
  }

  /** True if no entries may be sent to the follower right now. */
  get paused(): boolean {
    switch (this.#state) {
      case 'probe':
        return this.#probing
      case 'replicate':
        return this.windowFull
      case 'snapshot':
        return true
    }
  }

  /**
   * Updates the follower's store id and voter status from its reply. A different store id means that the follower may
   * have lost entries that it acknowledged, so probing restarts at `next`. Returns true if the id changed.
   */
  identifyStore(storeId: number, canVote: boolean, next: number): boolean {
    const changed = this.#storeId !== storeId && this.#storeId !== 0
    if (changed) {
      this.#match = 0
      this.readRound = 0
      this.promotionIndex = 0
      this.#enter('probe', next)
    }
    // A voter never becomes non-voting again, so a message that claims otherwise is stale.
    this.#canVote = canVote || (this.#canVote && this.#storeId === storeId && storeId !== 0)
    this.#storeId = storeId
    return changed
  }

  /**
   * Returns the follower's store id if the follower is ready to be promoted to voter, and 0 otherwise. It is ready once
   * it has acknowledged the entry at `promotionIndex` and that entry is committed.
   */
  promotable(committed: number): number {
    const { promotionIndex } = this
    const isDue = !this.#canVote && promotionIndex > 0 && Math.min(this.#match, committed) >= promotionIndex
    return isDue ? this.#storeId : 0
  }

  /** Notes that the entries from `next` to `last` were sent. For an empty append, `last` is `next` − 1. */
  sent(last: number, bytes: number): void {
    assert(this.#state !== 'snapshot', `cannot send entries to follower ${this.id} while it is receiving a snapshot`)
    if (this.#state === 'probe') {
      this.#probing = true
      return
    }
    if (last < this.#next) return
    this.#next = last + 1
    this.#window.push({ last, bytes })
    this.#windowBytes += bytes
  }

  /** Notes that the follower has all entries up to `index`. Returns false if that was already known. */
  acknowledge(index: number): boolean {
    const advanced = index > this.#match
    if (advanced) {
      this.#match = index
      this.#next = Math.max(this.#next, index + 1)
    }
    while (this.#window.length > 0 && this.#window[0]!.last <= index) this.#windowBytes -= this.#window.shift()!.bytes
    return advanced
  }

  /**
   * Handles a rejected append. `rejected` is the append's prevLogIndex, and `best` is the highest index at which the
   * follower's log may match. Returns false if the rejection is stale because an earlier reply already updated the
   * progress.
   */
  reject(rejected: number, best: number): boolean {
    if (this.#state === 'replicate') {
      if (rejected <= this.#match) return false
      this.toProbe()
      return true
    }
    if (this.#state === 'snapshot' || this.#next - 1 !== rejected) return false
    this.#next = Math.max(Math.min(rejected, best + 1), this.#match + 1)
    this.#probing = false
    return true
  }

  /** Allows the next probe to be sent. Called when the follower replies to a heartbeat. */
  resume(): void {
    this.#probing = false
  }

  /** Switches to sending one message at a time. After a snapshot, probing starts at the entry that follows it. */
  toProbe(): void {
    this.#enter('probe', Math.max(this.#match, this.#snapshotIndex) + 1)
  }

  /** Notes that the snapshot was not delivered. Replication is paused until the follower's next reply. */
  snapshotFailed(): void {
    this.#enter('probe', this.#match + 1)
    this.#probing = true
  }

  toReplicate(): void {
    this.#enter('replicate', this.#match + 1)
  }

  toSnapshot(index: number): void {
    this.#enter('snapshot', index + 1)
    this.#snapshotIndex = index
  }

  /** Counts one tick and returns the number of ticks since the snapshot was sent, or 0 if none is being sent. */
  tickSnapshot(): number {
    if (this.#state === 'snapshot') this.#snapshotTicks++
    return this.#snapshotTicks
  }

  #enter(state: FollowerState, next: number): void {
    this.#state = state
    this.#next = next
    this.#probing = false
    this.#window = []
    this.#windowBytes = 0
    this.#snapshotIndex = 0
    this.#snapshotTicks = 0
    assert(
      this.#match < this.#next,
      () => `match index ${this.#match} must be below next index ${this.#next} for follower ${this.id}`
    )
  }
}
