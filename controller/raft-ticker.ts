// Gives the Raft core its ticks. To wake up is most of what an idle controller costs, so ticks in which nothing can
// happen are given together with the next one that matters.

import type { Timer, Timers } from '../src/ports.ts'
import type { RaftNode } from './raft/node.ts'
import type { Role } from './raft/types.ts'

/** Ticks in one heartbeat interval. */
export const HEARTBEAT_TICKS = 3

export interface RaftTickerDependencies {
  readonly timers: Timers
  readonly tickMs: number
  readonly node: Pick<RaftNode, 'role' | 'ticksUntilDue' | 'hasJustHeardLeader'>
  tick(): void
}

export class RaftTicker {
  readonly #deps: RaftTickerDependencies
  #timer: Timer | undefined
  /** Ticks that the timer gives, and the role for which that was decided. */
  #ticks = 1
  #role: Role = 'follower'

  constructor(deps: RaftTickerDependencies) {
    this.#deps = deps
  }

  start(): void {
    this.#sleep(1)
  }

  stop(): void {
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
    this.#timer = undefined
  }

  /**
   * Must be called when the node has taken messages or hints. A follower sleeps until the next heartbeat is overdue,
   * and no longer: a stall of this process must count as a few ticks only, or it would cause an election.
   */
  changed(fromLeader: boolean): void {
    if (this.#timer === undefined) return
    const { node } = this.#deps
    // With a steady beat the next tick would be half a tick away on average.
    if (fromLeader && node.hasJustHeardLeader) this.#sleep(HEARTBEAT_TICKS + 1, 0.5)
    else if (this.#ticks > 1 && !this.#maySleepOn()) this.#sleep(1, 0.5)
  }

  #maySleepOn(): boolean {
    const { node } = this.#deps
    return node.role === this.#role && (node.role === 'leader' || node.hasJustHeardLeader)
  }

  #sleep(ticks: number, earlyTicks = 0): void {
    const { node, tickMs, timers } = this.#deps
    this.stop()
    this.#ticks = ticks
    this.#role = node.role
    this.#timer = timers.after((ticks - earlyTicks) * tickMs, () => {
      for (let tick = 0; tick < ticks; tick++) this.#deps.tick()
      if (this.#timer !== undefined) this.#sleep(node.ticksUntilDue)
    })
  }
}
