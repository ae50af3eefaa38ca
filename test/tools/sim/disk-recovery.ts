// Waits for a damaged broker disk to heal once all other faults have ended (D4). An operator intervenes only where
// docs/internals/fault-model.md asks for one, so a cluster that needs one in any other case fails the run.

import { WeirError } from '../../../src/base/error-code.ts'
import type { Admin } from '../../../src/client/types.ts'
import { eligibleOf } from '../../../src/metadata/image.ts'
import type { BrokerDiskFaults } from './broker-disk-faults.ts'
import type { DataLosses } from './checkers/data-losses.ts'
import { isDamaged } from './checkers/partition-history.ts'
import type { SimCluster } from './cluster.ts'
import { findUnrepaired } from './disk-corruption.ts'

/** Covers a pause that outlasts the faults, a pass of the scrubber, and the retries of a repair. */
const HEALED_WITHIN_MS = 30_000
const OPERATOR_DELAY_MS = 9_000

export class DiskRecovery {
  readonly #cluster: SimCluster
  readonly #disks: BrokerDiskFaults
  readonly #losses: DataLosses

  constructor(cluster: SimCluster, disks: BrokerDiskFaults, losses: DataLosses) {
    this.#cluster = cluster
    this.#disks = disks
    this.#losses = losses
  }

  /** Resolves with false if the run must end, because records are corrupt and no other replica has them. */
  async run(): Promise<boolean> {
    const node = this.#disks.faultyNode
    const hasLostTopics = this.#cluster.brokers.some(({ lostTopicIds }) => lostTopicIds.size > 0)
    if (node === undefined && !hasLostTopics && this.#losses.lossy.size === 0) return true
    if (node !== undefined && this.#disks.isLatent) {
      if (!(await this.#expectNo(() => findUnrepaired(node)))) return false
      node.kill()
      node.start()
    }
    return this.#expectNo(() => this.#disks.checkHealed() ?? this.#elections()[0]?.topic)
  }

  async #expectNo(findProblem: () => string | undefined): Promise<boolean> {
    const { world } = this.#cluster
    const deadlineMs = world.nowMs + HEALED_WITHIN_MS + this.#cluster.electionDelayMs
    while (!(await world.until(() => findProblem() === undefined, OPERATOR_DELAY_MS, 250))) {
      if (world.nowMs < deadlineMs) await this.#operate((admin) => this.#elect(admin))
      else {
        if (this.#isBeyondRepair) await this.#operate((admin) => this.#expectUnhealthy(admin))
        else world.fail('liveness', `D4: a damaged disk does not heal: ${findProblem()} (${this.#cluster.detail})`)
        return false
      }
    }
    return true
  }

  get #isBeyondRepair(): boolean {
    return [...(this.#disks.faultyNode?.broker?.replicas.partitions() ?? [])].some(
      (replica) =>
        replica.role === 'leader' &&
        replica.log.corruptRanges.some(({ to }) => this.#losses.excusesCorruption(replica, to.offset))
    )
  }

  /** Returns the partitions that have no eligible replica on a healthy disk, or may have a conflict after a loss. */
  #elections(): readonly { readonly topic: string; readonly partition: number; readonly leader: number }[] {
    const cluster = this.#cluster
    return [...cluster.image!.topics.values()].flatMap(({ id: topicId, name: topic, partitions }) =>
      partitions.flatMap((state, index) => {
        const { isr, leader, replicas } = state
        const isHealthy = (id: number) =>
          cluster.brokers.some((node) => node.id === id && !isDamaged(node, { topic, topicId, index }))
        const needsOperator =
          leader === -1
            ? !eligibleOf(state).some(isHealthy)
            : isr.length < replicas.length && this.#losses.lossy.has(`${topic}-${index}`)
        return needsOperator ? [{ topic, partition: index, leader }] : []
      })
    )
  }

  async #elect(admin: Admin): Promise<void> {
    const { world } = this.#cluster
    for (const { leader, partition, topic } of this.#elections()) {
      try {
        await admin.electUncleanLeader({ topic, partition }, leader === -1 ? {} : { broker: leader })
        world.note('operator', 'unclean election', `${topic}-${partition}`)
        world.coverage.reached('an operator elects a leader after a disk fault')
      } catch (error) {
        if (!(error instanceof WeirError)) throw error
      }
    }
  }

  async #expectUnhealthy(admin: Admin): Promise<void> {
    const { problems } = await admin.describeHealth()
    if (problems.some(({ code }) => code === 'records-corrupt')) return
    this.#cluster.world.fail('losses', 'D3: records are beyond repair, but the health check does not report them')
  }

  async #operate(act: (admin: Admin) => Promise<void>): Promise<void> {
    const weir = await this.#cluster.connect()
    await act(weir.admin)
    await weir.close()
  }
}
