// Drives the ticks of the Raft core. Timer wake-ups account for most of an idle controller's CPU use, so ticks are
// delivered in batches when no heartbeat or timeout is due.

import type { Timer, Timers } from '../../src/lib/ports.ts'
import type { RaftNode } from '../raft/node.ts'
import type { RaftRole } from '../raft/types.ts'

/** The number of ticks per heartbeat interval. */
export const HEARTBEAT_TICKS = 3

export interface RaftTickerDependencies {
  readonly timers: Timers
  readonly tickMs: number
  readonly node: Pick<RaftNode, 'role' | 'ticksUntilDue' | 'hasFreshLeaderContact'>
  tick(): void
}

export class RaftTicker {
  readonly #deps: RaftTickerDependencies
  #timer: Timer | undefined
  /** The number of ticks to deliver when the timer fires. `#role` is the node's role when the timer was set. */
  #ticks = 1
  #role: RaftRole = 'follower'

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
   * Adjusts the timer. Must be called whenever the node has processed messages or has lost a connection.
   *
   * A follower's timer is set to fire at most one tick after the next heartbeat is due. Even if this process stalls and
   * the timer fires late, the node advances only by the few ticks that were scheduled. A stall therefore does not
   * trigger an election.
   */
  changed(fromLeader: boolean): void {
    if (this.#timer === undefined) return
    const { node } = this.#deps
    // Subtract half a tick, which is the average time until the next tick of a fixed-rate timer.
    if (fromLeader && node.hasFreshLeaderContact) this.#sleep(HEARTBEAT_TICKS + 1, 0.5)
    else if (this.#ticks > 1 && !this.#canKeepSleeping()) this.#sleep(1, 0.5)
  }

  #canKeepSleeping(): boolean {
    const { node } = this.#deps
    return node.role === this.#role && (node.role === 'leader' || node.hasFreshLeaderContact)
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
