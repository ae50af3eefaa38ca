// Waits for a damaged broker disk to heal once all other faults have ended (D4). An operator intervenes only where
// docs/internals/fault-model.md asks for one, so a cluster that needs one in any other case fails the run.

import type { Partition } from '../../../broker/replica/partition.ts'
import { WeirError } from '../../../src/lib/base/error-code.ts'
import type { Admin } from '../../../src/client/types.ts'
import { supports } from '../../../src/lib/base/features.ts'
import type { BrokerDiskFaults } from './broker-disk-faults.ts'
import type { DataLosses } from './checkers/data-losses.ts'
import { canLead } from './checkers/verdicts.ts'
import type { SimCluster } from './cluster.ts'
import { findUnrepaired } from './disk-corruption.ts'
import { expectTrueVerdicts } from './settled-verdicts.ts'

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

  /** Resolves with false if the only copy of some records stays corrupt, which is possible below feature level 4. */
  async run(): Promise<boolean> {
    const { faultyNodes } = this.#disks
    const hasLostTopics = this.#cluster.brokers.some(({ lostTopicIds }) => lostTopicIds.size > 0)
    if (faultyNodes.length === 0 && !hasLostTopics && this.#losses.lossy.size === 0) return true
    for (const node of faultyNodes.filter((one) => this.#disks.isLatent(one))) {
      if (!(await this.#expectNo(() => findUnrepaired(node)))) return false
      node.kill()
      node.start()
    }
    return this.#expectNo(() => this.#disks.checkHealed() ?? this.#elections()[0]?.topic)
  }

  async #expectNo(findProblem: () => string | undefined): Promise<boolean> {
    const cluster = this.#cluster
    if (await this.#heals(findProblem, (admin) => this.#elect(admin))) return true
    const isExcused = this.#findBeyondRepair().length > 0
    await expectTrueVerdicts(cluster, this.#losses)
    if (isExcused && !supports(cluster.image!, 'lineage')) return false
    if (isExcused && (await this.#heals(findProblem, (admin) => this.#giveUp(admin)))) return true
    cluster.world.fail('liveness', `D4: a damaged disk does not heal: ${findProblem()} (${cluster.detail})`)
    return false
  }

  async #heals(findProblem: () => string | undefined, remedy: (admin: Admin) => Promise<void>): Promise<boolean> {
    const { world } = this.#cluster
    const deadlineMs = world.nowMs + HEALED_WITHIN_MS + this.#cluster.electionDelayMs
    while (!(await world.until(() => findProblem() === undefined, OPERATOR_DELAY_MS, 250))) {
      if (world.nowMs >= deadlineMs) return false
      await this.#operate(remedy)
    }
    return true
  }

  /** Returns the leaders that have the only copy of corrupt records, and exempts their partitions. */
  #findBeyondRepair(): readonly Partition[] {
    return this.#disks.faultyNodes
      .flatMap(({ broker }) => [...(broker?.replicas.partitions() ?? [])])
      .filter(
        (replica) =>
          replica.role === 'leader' &&
          replica.log.corruptRanges.some(({ to }) => this.#losses.excusesCorruption(replica, to.offset))
      )
  }

  async #giveUp(admin: Admin): Promise<void> {
    const { world } = this.#cluster
    for (const replica of this.#findBeyondRepair()) {
      const { index: partition, log, topic } = replica
      const offset = Math.max(log.corruptRanges.at(-1)?.from.offset ?? 0, log.logStartOffset)
      try {
        const { ranges } = await admin.acceptLoss({ topic, partition }, offset)
        if (ranges.length > 0) this.#losses.accepted(replica)
        world.note('operator', 'accepts a loss', `${topic}-${partition}`)
        world.coverage.reached('an operator gives up corrupt records')
      } catch (error) {
        if (!(error instanceof WeirError)) throw error
        world.note('operator', 'cannot accept a loss', error.message)
      }
    }
    await this.#elect(admin)
  }

  /** Returns the partitions that have no eligible replica on a healthy disk, or may have a conflict after a loss. */
  #elections(): readonly { readonly topic: string; readonly partition: number; readonly leader: number }[] {
    const cluster = this.#cluster
    return [...cluster.image!.topics.values()].flatMap(({ id: topicId, name: topic, partitions }) =>
      partitions.flatMap((state, index) => {
        const { isr, leader, replicas } = state
        const needsOperator =
          leader === -1
            ? !cluster.brokers.some((node) => canLead(node, { topic, topicId, index }, state))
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

  async #operate(act: (admin: Admin) => Promise<void>): Promise<void> {
    const weir = await this.#cluster.connect()
    await act(weir.admin)
    await weir.close()
  }
}
