// Moves leaderships back to preferred leaders that were unfenced for long enough, and away from brokers whose volume is
// full or whose replica is damaged. Its state exists only on the active controller.

import type { MetadataImage } from '../src/metadata/image.ts'
import type { Clock, Timer, Timers } from '../src/ports.ts'
import type { DamagedReplica } from './state/corrupt-replicas.ts'

/** Most leaderships moved by one command. The others follow at the next check. */
const MOVES_MAX = 500
const FULL_CHECK_MS = 500
/**
 * How long a volume must be full before leaderships move, and how long other volumes must have had space to take them.
 * Brokers that share one notice at different moments that it is full, and that it has space again; they must not hand
 * leaderships to each other.
 */
const FULL_MS = 2_000
const SPACE_MS = 3_000

export interface RebalancerDependencies {
  readonly clock: Clock
  readonly timers: Timers
  /** How long a broker must have been unfenced before it takes leaderships; 0 = they never move back. */
  readonly delayMs: number
  image(): MetadataImage
  /** Brokers whose volume has been full for at least so many ms. */
  fullFor(ms: number): readonly number[]
  /** Brokers whose volume was full at some time within the last so many ms. */
  fullWithin(ms: number): readonly number[]
  /** Brokers that cannot reach some other broker. */
  disconnected(): Iterable<number>
  rebalance(brokers: readonly number[], max: number): void
  /** Moves the leaderships of the `full` brokers to others, but to none of `notTo`. */
  leaveFullBrokers(full: readonly number[], notTo: readonly number[]): void
  damaged(): readonly (DamagedReplica & { readonly noGoodCopy: boolean })[]
  leaveDamagedReplicas(damaged: readonly DamagedReplica[]): void
}

export class PreferredLeaderRebalancer {
  readonly #deps: RebalancerDependencies
  /** Broker id → epoch of its registration, and since when this controller has seen it unfenced. */
  readonly #unfencedSince = new Map<number, { readonly epoch: number; readonly atMs: number }>()
  /** Topics in which every preferred leader leads: nothing is to do until they change. */
  #balanced: MetadataImage['topics'] | undefined
  #timer: Timer | undefined
  #fullTimer: Timer | undefined

  constructor(deps: RebalancerDependencies) {
    this.#deps = deps
  }

  /** Called when this controller becomes active. */
  begin(): void {
    if (this.#deps.delayMs > 0) this.#schedule()
    this.#scheduleFullCheck()
  }

  /** Called when it stops being active. */
  end(): void {
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
    if (this.#fullTimer !== undefined) this.#deps.timers.cancel(this.#fullTimer)
    this.#timer = undefined
    this.#fullTimer = undefined
    this.#unfencedSince.clear()
  }

  #scheduleFullCheck(): void {
    this.#fullTimer = this.#deps.timers.after(FULL_CHECK_MS, () => {
      this.#scheduleFullCheck()
      const full = this.#deps.fullFor(FULL_MS)
      if (full.length > 0) this.#deps.leaveFullBrokers(full, this.#deps.fullWithin(SPACE_MS))
      const damaged = this.#deps.damaged()
      if (damaged.length > 0) this.#deps.leaveDamagedReplicas(damaged)
    })
  }

  #schedule(): void {
    this.#timer = this.#deps.timers.after(Math.max(this.#deps.delayMs / 4, 100), () => {
      this.#schedule()
      this.#rebalance()
    })
  }

  #rebalance(): void {
    const nowMs = this.#deps.clock.monotonicMs()
    const ready: number[] = []
    const image = this.#deps.image()
    // Damage that all replicas have may stay for long, and no other leader is better.
    const repairing = this.#deps.damaged().filter(({ noGoodCopy }) => !noGoodCopy)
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
