// Spreads the jobs of a partition leader over the workers that can start them. Without this, the worker with the
// shortest path to the leader would take all the jobs that it has slots for.
//
// Each job belongs to the worker that holds the fewest, and among equals to the one that was served longest ago. If a
// worker is held back for another, that one is asked to offer slots or to pass. With a backlog, nobody is held back.

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { StringMap } from '../../../../src/lib/base/string-map.ts'
import type { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import type { Timer } from '../../../../src/lib/ports.ts'
import type { PartitionId } from '../share-types.ts'

/** A worker whose broker does not answer within this time has passed. */
const ANSWER_MS = 250

export interface TurnTaker {
  readonly boundary: ErrorBoundary
  /** False if the worker's broker runs a release that never passes. Nobody waits for such a worker. */
  readonly canPass: boolean
  heldJobs(): number
  /** True if the worker will try the partition when it has a slot. */
  isReady(key: string): boolean
  markReady(id: PartitionId): void
  /** Returns the approximate number of jobs that the partition can deliver now. */
  available(id: PartitionId): number
  /** Asks the worker's broker to offer slots or to pass. */
  ask(): void
}

interface TurnGroup {
  readonly turns: Set<WorkerTurn>
  readonly heldBack: Set<WorkerTurn>
  /** Increases whenever a worker joins or is served. */
  sequence: number
}

export class WorkerTurns {
  readonly #groups = new StringMap<TurnGroup>()

  join(groupId: string, taker: TurnTaker): WorkerTurn {
    const group = getOrCreate(
      this.#groups,
      groupId,
      (): TurnGroup => ({ turns: new Set(), heldBack: new Set(), sequence: 0 })
    )
    return new WorkerTurn(group, taker, () => this.#groups.delete(groupId))
  }
}

export class WorkerTurn {
  readonly #group: TurnGroup
  readonly #taker: TurnTaker
  readonly #onEmpty: () => void
  /** The partitions in which this worker waits for others, by key. */
  readonly #heldBack = new Map<string, PartitionId>()
  #served: number
  #acquiring: string | undefined
  #hasPassed = false
  #answerTimer: Timer | undefined

  constructor(group: TurnGroup, taker: TurnTaker, onEmpty: () => void) {
    this.#group = group
    this.#taker = taker
    this.#onEmpty = onEmpty
    this.#served = ++group.sequence
    group.turns.add(this)
  }

  /**
   * Returns how many of its slots the worker may fill from a partition. The caller must then call `end`, unless the
   * result is 0. In that case, the partition is marked as ready again later.
   */
  begin(key: string, id: PartitionId, slots: number): number {
    this.#endQuestion()
    this.#hasPassed = false
    this.#heldBack.delete(key)
    const rivals = [...this.#group.turns].filter((other) => other !== this && other.#contends(key))
    const available = rivals.length === 0 ? 0 : this.#taker.available(id)
    // Without available jobs, the acquisition is still needed to wait for some.
    const share = available === 0 ? slots : this.#shareOf(available, slots, rivals)
    if (share > 0) {
      this.#acquiring = key
      return share
    }
    this.#heldBack.set(key, id)
    this.#group.heldBack.add(this)
    const ahead = rivals.filter((rival) => rival.#jobsBefore(this, 0) > 0)
    const awake = ahead.filter((rival) => !rival.#heldBack.has(key))
    // A worker that is held back can become the first in the line by finishing jobs.
    for (const rival of awake.length > 0 ? awake : ahead) rival.#prompt(key)
    return 0
  }

  end(jobs: number): void {
    this.#acquiring = undefined
    if (jobs > 0) this.#served = ++this.#group.sequence
    this.#wakeAll()
  }

  /** Nobody waits for the worker until it has offered slots again. An answer that an offer has overtaken is ignored. */
  pass(): void {
    if (!this.#endQuestion()) return
    this.#hasPassed = true
    this.#wakeAll()
  }

  leave(): void {
    this.#endQuestion()
    this.#group.heldBack.delete(this)
    if (this.#group.turns.delete(this) && this.#group.turns.size === 0) this.#onEmpty()
    this.#wakeAll()
  }

  #contends(key: string): boolean {
    if (this.#hasPassed || !this.#taker.canPass) return false
    return this.#acquiring === key || this.#heldBack.has(key) || this.#taker.isReady(key)
  }

  /** Returns how many jobs this worker gets before `other` gets one more than `taken`. */
  #jobsBefore(other: WorkerTurn, taken: number): number {
    return Math.max(other.#taker.heldJobs() + taken - this.#taker.heldJobs() + Number(this.#served < other.#served), 0)
  }

  #shareOf(available: number, slots: number, rivals: readonly WorkerTurn[]): number {
    let low = 0
    let high = Math.min(slots, available)
    while (low < high) {
      const taken = (low + high) >> 1
      if (rivals.reduce((sum, rival) => sum + rival.#jobsBefore(this, taken), taken) < available) low = taken + 1
      else high = taken
    }
    return low
  }

  /** This worker will soon acquire or pass, which wakes those that are held back, or prompt a worker ahead of it. */
  #prompt(key: string): void {
    if (this.#acquiring !== undefined || this.#answerTimer !== undefined) return
    if (this.#heldBack.has(key)) this.#wake()
    this.#answerTimer = this.#taker.boundary.after(ANSWER_MS, () => this.pass())
    this.#taker.ask()
  }

  #endQuestion(): boolean {
    if (this.#answerTimer === undefined) return false
    this.#taker.boundary.cancel(this.#answerTimer)
    this.#answerTimer = undefined
    return true
  }

  #wakeAll(): void {
    for (const turn of this.#group.heldBack) turn.#wake()
  }

  #wake(): void {
    this.#group.heldBack.delete(this)
    for (const id of this.#heldBack.values()) this.#taker.markReady(id)
    this.#heldBack.clear()
  }
}
