// Moves leadership back to preferred leaders that have been unfenced for long enough. Runs only on the active
// controller.

import { noop } from '../../src/lib/base/async.ts'
import { every } from '../../src/lib/base/background-task.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { Clock, Timer, Timers } from '../../src/lib/ports.ts'

/** The maximum number of leader changes per command. Any remaining partitions are handled by the next check. */
const MOVES_MAX = 500
/** The interval at which `delayMs` is checked for changes. */
const SETTING_CHECK_MS = 500

export interface RebalancerDependencies {
  readonly clock: Clock
  readonly timers: Timers
  /** How long a broker must have been unfenced before leadership moves back to it. 0 disables rebalancing. */
  readonly delayMs: number
  image(): MetadataImage
  /** Returns the brokers that have a faulty disk, or have lost contact with other brokers. */
  unfit(): Iterable<number>
  rebalance(brokers: readonly number[], max: number): void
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
  #stopSettingChecks = noop

  constructor(deps: RebalancerDependencies) {
    this.#deps = deps
  }

  /** Called when this controller becomes active. */
  start(): void {
    this.#schedule()
    this.#stopSettingChecks = every(this.#deps.timers, SETTING_CHECK_MS, () => {
      if (this.#scheduledDelayMs !== this.#deps.delayMs) this.#schedule()
    })
  }

  /** Called when this controller stops being active. */
  stop(): void {
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
    this.#stopSettingChecks()
    this.#timer = undefined
    this.#unfencedSince.clear()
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
    const unfit = new Set(this.#deps.unfit())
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
