// The state that the members of a handover seed share.

import { topicByName } from '../../../../src/lib/metadata/image.ts'
import { AppliedOrder } from '../checkers/applied-order.ts'
import type { SimCluster } from '../cluster.ts'
import type { SimNode } from '../sim-node.ts'
import type { World } from '../world.ts'
import type { HandoverPlan } from './handover-plan.ts'

export class Handover {
  readonly cluster: SimCluster
  readonly world: World
  readonly plan: HandoverPlan
  readonly order = new AppliedOrder((what) => this.world.fail('handover', what))
  /** The time of each broker's latest SIGTERM. */
  readonly stoppedAtMs = new Map<SimNode, number>()
  readonly openStreams = new Set<{ excuseOverdue(): void }>()
  /** After the active phase, every handler that starts is fast. */
  isActive = true
  restarts = 0
  written = 0
  applied = 0
  /** Until this time, a new member may have to wait for a documented reason. */
  delayedUntilMs = 0
  #complaint: string | undefined

  constructor(cluster: SimCluster, plan: HandoverPlan) {
    this.cluster = cluster
    this.world = cluster.world
    this.plan = plan
  }

  delayFor(ms: number): void {
    this.delayedUntilMs = Math.max(this.delayedUntilMs, this.world.nowMs + ms)
  }

  /** Accounts for a hold that nobody releases. Like a session, it starts again at each new coordinator. */
  async delayForHold(): Promise<void> {
    const { cluster, plan, world } = this
    const epoch = () => topicByName(cluster.image!, '__consumer_offsets')!.partitions[0]!.leaderEpoch
    world.coverage.reached('handover: a client exits while its partitions are held')
    for (let hasMoved = true; hasMoved;) {
      const before = epoch()
      this.delayFor(plan.timeoutMs)
      hasMoved = await world.until(() => epoch() !== before, plan.timeoutMs, 250)
    }
  }

  /** Records a violation that fails the seed only at its end, so that it does not hide the damage that it leads to. */
  complain(what: string): void {
    if (this.#complaint !== undefined) return
    this.#complaint = `${what} (at ${this.world.nowMs.toFixed(3)} ms)`
    this.world.note('world', 'VIOLATION', what)
  }

  checkAtEnd(): void {
    if (this.#complaint !== undefined) this.world.fail('handover', this.#complaint)
  }
}
