// Checks that one machine's wrong clock does not reach the time that a node takes as agreed (C1).

import type { ClusterClock } from '../../../../src/lib/time/cluster-clock.ts'
import type { SimClock } from '../sim-ports.ts'
import type { World } from '../world.ts'

/** Covers the tolerance of `ClusterClock`, and rounding. */
const AHEAD_MS_MAX = 600
/** A first agreement between two machines takes the earlier clock, if they are at most this far apart. */
const BEHIND_MS_MAX = 3_600_000
/** The time runs on by a monotonic clock, and the rates of two of those differ by up to this much. */
const DRIFT_MAX = 0.01

/** The times that the processes of one node have read. The other checkers judge the node by them. */
export class ObservedTime {
  readonly #world: World
  readonly #name: string
  readonly #clocks: () => readonly SimClock[]
  #clock: ClusterClock | undefined
  /** The latest agreed time that the node has ever read. */
  highestWallMs = 0

  /** `clocks` returns those of all machines in the cluster. */
  constructor(world: World, name: string, clocks: () => readonly SimClock[]) {
    this.#world = world
    this.#name = name
    this.#clocks = clocks
  }

  /** Requires a process that has started. */
  get wallMs(): number {
    return this.#clock!.wallMs()
  }

  watch(clock: ClusterClock): void {
    this.#clock = clock
    const read = clock.wallMs.bind(clock)
    let checkedMs = 0
    clock.wallMs = () => {
      const wallMs = read()
      if (wallMs === checkedMs || !clock.time.agreed) return wallMs
      checkedMs = wallMs
      this.highestWallMs = Math.max(this.highestWallMs, wallMs)
      this.#check(wallMs)
      return wallMs
    }
  }

  #check(wallMs: number): void {
    const driftMs = DRIFT_MAX * this.#world.nowMs
    const clocks = this.#clocks()
    const isAhead = clocks.every(({ latestWallMs }) => wallMs > latestWallMs + AHEAD_MS_MAX + driftMs)
    if (!isAhead && clocks.some(({ lowestWallMs }) => wallMs >= lowestWallMs - BEHIND_MS_MAX - driftMs)) return
    const skewMs = wallMs - clocks[0]!.wallMs
    this.#world.fail('time', `C1: ${this.#name} takes a time as agreed that is ${skewMs} ms from the right clocks`)
  }
}
