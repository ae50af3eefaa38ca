// What a leader knows of one follower, and how much it may send to it: states probe, replicate and snapshot, and a
// window of appends in flight. Invariant: match < next.

import { assert } from '../../src/base/assert.ts'
import type { FollowerState, FollowerStatus } from './types.ts'

export interface WindowLimits {
  /** Appends with entries that may be unacknowledged, >= 1. */
  readonly messages: number
  /** Bytes of entries that may be unacknowledged; one append may always be, whatever its size. */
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
  /** State probe: a message was sent and not answered yet. */
  #probing = false
  /** Appends in flight, oldest first; empty unless the state is replicate. */
  #window: InflightAppend[] = []
  #windowBytes = 0
  /** Index of the snapshot under way; 0 = none. */
  #snapshotIndex = 0
  #snapshotTicks = 0
  /** The follower replied since the leader last checked its quorum. */
  recentActive = false
  /** Newest round of read-index that it acknowledged while it could vote. */
  readRound = 0
  /** Store that replies for this voter; 0 = not known. */
  #storeId = 0
  #canVote = true
  /** Entry that a non-voting store must acknowledge before it may vote; 0 = none appended yet. */
  promotionIndex = 0

  constructor(id: number, next: number, limits: WindowLimits) {
    assert(next >= 1 && limits.messages >= 1, `next ${next} and window ${limits.messages} are positive`)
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
  get snapshotIndex(): number {
    return this.#snapshotIndex
  }

  get canVote(): boolean {
    return this.#canVote
  }
  /** The matching index as it counts toward commits. */
  get countedMatch(): number {
    return this.#canVote ? this.#match : 0
  }

  get windowFull(): boolean {
    return (
      this.#window.length >= this.#limits.messages ||
      (this.#window.length > 0 && this.#windowBytes >= this.#limits.bytes)
    )
  }

  /** Whether appends with entries must wait. */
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

  status(): FollowerStatus {
    return {
      id: this.id,
      match: this.#match,
      next: this.#next,
      state: this.#state,
      recentActive: this.recentActive,
      canVote: this.#canVote
    }
  }

  /**
   * Notes which store replied, and whether it may vote. A store with another id holds nothing of what was acknowledged
   * before, so it is probed from `next` on. True when the id changed.
   */
  identifyStore(storeId: number, canVote: boolean, next: number): boolean {
    const changed = this.#storeId !== storeId && this.#storeId !== 0
    if (changed) {
      this.#match = 0
      this.readRound = 0
      this.promotionIndex = 0
      this.#enter('probe', next)
    }
    // A voter never becomes non-voting again; a message that says so is stale.
    this.#canVote = canVote || (this.#canVote && this.#storeId === storeId && storeId !== 0)
    this.#storeId = storeId
    return changed
  }

  /** Id of the store that may vote from now on, because it has the promotion entry and that is committed; else 0. */
  promotable(committed: number): number {
    const { promotionIndex } = this
    const isDue = !this.#canVote && promotionIndex > 0 && Math.min(this.#match, committed) >= promotionIndex
    return isDue ? this.#storeId : 0
  }

  /** Notes that the entries from `next` to `last` were sent; for an empty append `last` is next − 1. */
  sent(last: number, bytes: number): void {
    assert(this.#state !== 'snapshot', `nothing is appended to ${this.id} while it takes a snapshot`)
    if (this.#state === 'probe') {
      this.#probing = true
      return
    }
    if (last < this.#next) return
    this.#next = last + 1
    this.#window.push({ last, bytes })
    this.#windowBytes += bytes
  }

  /** The follower has everything up to `index`. False when that was known already. */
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
   * The follower rejected the append that follows entry `rejected`; its log matches up to `best` at most. False when
   * the reply is stale, that is when an earlier reply has already settled the matter.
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

  /** The follower replied: a probe may be sent again. */
  resume(): void {
    this.#probing = false
  }

  /** From now on one message is sent at a time; after a snapshot was sent, the entry behind it comes first. */
  toProbe(): void {
    this.#enter('probe', Math.max(this.#match, this.#snapshotIndex) + 1)
  }

  /** The snapshot did not arrive. Nothing is sent until the follower replies to something. */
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

  /** Ticks since the snapshot was sent; 0 when none is under way. */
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
    assert(this.#match < this.#next, () => `match ${this.#match} < next ${this.#next} of ${this.id}`)
  }
}
