// Injects the faults of a simulation run at their scheduled times, and heals them.

import { BrokerDiskFaults } from './broker-disk-faults.ts'
import type { DataLosses } from './checkers/data-losses.ts'
import type { SimCluster } from './cluster.ts'
import { OperatorFaults } from './operator-faults.ts'
import { drawFaults, isOperatorFault, type Plan } from './plan.ts'
import { repair, FaultActions, type FaultPhase } from './fault-actions.ts'

export class Nemesis implements FaultPhase {
  readonly disks: BrokerDiskFaults
  readonly #cluster: SimCluster
  readonly #plan: Plan
  readonly #undo = new Set<() => void>()
  hasEnded = false
  faults = 0

  constructor(cluster: SimCluster, plan: Plan) {
    this.#cluster = cluster
    this.#plan = plan
    this.disks = new BrokerDiskFaults(cluster, this)
  }

  /** Runs the fault phase. Some faults may still be active when the returned promise resolves. */
  async run(losses: DataLosses): Promise<void> {
    const { world } = this.#cluster
    const context = { cluster: this.#cluster, phase: this, disks: this.disks, losses }
    const beganMs = world.nowMs
    const until = (atMs: number) => world.sleep(Math.max(0, beganMs + atMs - world.nowMs))
    if (this.#plan.weights.some(([kind]) => kind === 'brokerDisk' || isOperatorFault(kind))) void this.disks.watch()
    for (const { name, atMs, kind, random } of drawFaults(this.#plan)) {
      await until(atMs)
      if (!this.#plan.script.take(name)) continue
      this.faults++
      world.note('nemesis', name, kind)
      if (kind === 'brokerDisk') void this.disks.inject(random)
      else if (isOperatorFault(kind)) void new OperatorFaults(context, random).run(kind)
      else new FaultActions(this.#cluster, random, this).start(kind)
    }
    await until(this.#plan.faultsMs)
    this.hasEnded = true
  }

  /** Heals all faults and starts every node. */
  heal(): void {
    const { world, network, nodes } = this.#cluster
    this.hasEnded = true
    world.note('nemesis', 'HEAL')
    network.onSend = undefined
    network.loses = undefined
    for (const { disk } of nodes) disk.onBegin = undefined
    for (const undo of [...this.#undo]) undo()
    network.links.healAll()
    for (const node of nodes) repair(node)
  }

  undoAfter(ms: number, undo: () => void): void {
    const once = () => {
      if (this.#undo.delete(once)) undo()
    }
    this.#undo.add(once)
    this.#cluster.world.after(ms, undefined, 'undo', once)
  }
}
