// Moves leadership back to preferred leaders that have been unfenced for long enough, and away from brokers with a full
// disk or a corrupt replica. Runs only on the active controller.

import type { MetadataImage } from '../src/metadata/image.ts'
import type { Clock, Timer, Timers } from '../src/ports.ts'
import type { CorruptReplica } from './state/corrupt-replicas.ts'

/** The maximum number of leader changes per command. Any remaining partitions are handled by the next check. */
const MOVES_MAX = 500
const FULL_CHECK_MS = 500
/**
 * A broker gives up its leaderships only after its disk has been full for `FULL_MS` milliseconds. The new leader's disk
 * must not have been full in the last `SPACE_MS` milliseconds. Without these delays, brokers that share a disk would
 * pass leadership back and forth, because they notice changes in free space at different times.
 */
const FULL_MS = 2_000
const SPACE_MS = 3_000

export interface RebalancerDependencies {
  readonly clock: Clock
  readonly timers: Timers
  /** How long a broker must have been unfenced before leadership moves back to it. 0 disables rebalancing. */
  readonly delayMs: number
  image(): MetadataImage
  /** Returns the brokers whose disk has been full for at least `ms` milliseconds. */
  fullFor(ms: number): readonly number[]
  /** Returns the brokers whose disk was full at any time in the last `ms` milliseconds. */
  fullWithin(ms: number): readonly number[]
  /** Returns the brokers that have lost contact with one or more other brokers. */
  disconnected(): Iterable<number>
  rebalance(brokers: readonly number[], max: number): void
  /** Moves leadership away from the brokers in `full`, to brokers that are not in `excluded`. */
  moveLeadersOffFullBrokers(full: readonly number[], excluded: readonly number[]): void
  corruptReplicas(): readonly (CorruptReplica & { readonly noGoodCopy: boolean })[]
  moveLeadersOffCorruptReplicas(corrupt: readonly CorruptReplica[]): void
}

export class PreferredLeaderRebalancer {
  readonly #deps: RebalancerDependencies
  /**
   * For each broker id, the broker epoch and the time at which this controller noticed that the broker was unfenced.
   */
  readonly #unfencedSince = new Map<number, { readonly epoch: number; readonly atMs: number }>()
  /** The last topic map in which every partition had its preferred leader. An unchanged map is not scanned again. */
  #balanced: MetadataImage['topics'] | undefined
  #timer: Timer | undefined
  /** The value of `delayMs` for which `#timer` was set. */
  #scheduledDelayMs = 0
  #fullTimer: Timer | undefined

  constructor(deps: RebalancerDependencies) {
    this.#deps = deps
  }

  /** Called when this controller becomes active. */
  start(): void {
    this.#schedule()
    this.#scheduleFullCheck()
  }

  /** Called when this controller stops being active. */
  stop(): void {
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
    if (this.#fullTimer !== undefined) this.#deps.timers.cancel(this.#fullTimer)
    this.#timer = undefined
    this.#fullTimer = undefined
    this.#unfencedSince.clear()
  }

  #scheduleFullCheck(): void {
    this.#fullTimer = this.#deps.timers.after(FULL_CHECK_MS, () => {
      this.#scheduleFullCheck()
      if (this.#scheduledDelayMs !== this.#deps.delayMs) this.#schedule()
      const full = this.#deps.fullFor(FULL_MS)
      if (full.length > 0) this.#deps.moveLeadersOffFullBrokers(full, this.#deps.fullWithin(SPACE_MS))
      const corrupt = this.#deps.corruptReplicas()
      if (corrupt.length > 0) this.#deps.moveLeadersOffCorruptReplicas(corrupt)
    })
  }

  #schedule(): void {
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
    this.#scheduledDelayMs = this.#deps.delayMs
    if (this.#deps.delayMs === 0) return this.#unfencedSince.clear()
    this.#timer = this.#deps.timers.after(Math.max(this.#deps.delayMs / 4, 100), () => {
      this.#schedule()
      if (this.#deps.delayMs > 0) this.#rebalance()
    })
  }

  #rebalance(): void {
    const nowMs = this.#deps.clock.monotonicMs()
    const ready: number[] = []
    const image = this.#deps.image()
    // Ignore corruption that affects all replicas. It may persist for a long time, and no other leader would be better.
    const repairing = this.#deps.corruptReplicas().filter(({ noGoodCopy }) => !noGoodCopy)
    const unfit = new Set([
      ...this.#deps.fullFor(0),
      ...this.#deps.disconnected(),
      ...repairing.map(({ brokerId }) => brokerId)
    ])
    for (const { id, epoch, fenced, draining } of image.brokers.values()) {
      const known = this.#unfencedSince.get(id)
      if (fenced || draining || unfit.has(id)) this.#unfencedSince.delete(id)
      else if (known?.epoch !== epoch) this.#unfencedSince.set(id, { epoch, atMs: nowMs })
      else if (nowMs - known.atMs >= this.#deps.delayMs) ready.push(id)
    }
    if (ready.length === 0 || image.topics === this.#balanced) return
    const isBalanced = [...image.topics.values()].every(({ partitions }) =>
      partitions.every(({ leader, replicas }) => leader === replicas[0])
    )
    if (isBalanced) this.#balanced = image.topics
    else this.#deps.rebalance(ready, MOVES_MAX)
  }
}
