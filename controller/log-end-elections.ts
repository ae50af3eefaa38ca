// Collects the log end offsets that replicas report after a quorum recovery, and triggers the leader elections that
// depend on them. The reports are not replicated, because brokers resend them until the partition has a leader.

import { partitionOf } from '../src/metadata/image.ts'
import { awaitsLogEnds } from '../src/metadata/recovered-partition.ts'
import type { Logger } from '../src/ports.ts'
import type { ReportLogEndsRequest } from '../src/rpc/messages.ts'
import type { ActiveController } from './active-controller.ts'
import { isAheadOfRecovery, type ReportedLogEnd } from './state/recovered-metadata.ts'

interface PartitionReports {
  readonly topicId: string
  readonly partition: number
  readonly ends: Map<number, ReportedLogEnd>
}

export class LogEndElections {
  readonly #controller: ActiveController
  readonly #logger: Logger
  readonly #reported = new Map<string, PartitionReports>()

  constructor(controller: ActiveController, logger: Logger) {
    this.#controller = controller
    this.#logger = logger
  }

  /**
   * Stores a broker's report of its log ends, and elects leaders where possible. Rejects with the same errors as
   * `ActiveController.submit`.
   */
  async report({ brokerId, brokerEpoch, logEnds }: ReportLogEndsRequest): Promise<void> {
    const changed = new Map<string, PartitionReports>()
    for (const { topicId, partition, ...end } of logEnds) {
      if (!this.#awaitsReport(brokerId, topicId, partition)) continue
      const key = `${topicId}/${partition}`
      const reported = this.#reported.get(key) ?? { topicId, partition, ends: new Map<number, ReportedLogEnd>() }
      if (isAheadOfRecovery(end) && !reported.ends.has(brokerId)) {
        this.#logger.error('replica is newer than the recovered quorum; restore the backup again with --inventory', {
          broker: brokerId,
          topic: this.#controller.image.topics.get(topicId)?.name,
          partition,
          ...end
        })
      }
      reported.ends.set(brokerId, { ...end, brokerEpoch })
      this.#reported.set(key, reported)
      changed.set(key, reported)
    }
    const partitions = await this.#controller.submit({ kind: 'electNewestLogs', partitions: [...changed.values()] })
    if (partitions > 0) this.#logger.info('elected the most up-to-date replicas as leaders', { partitions })
    for (const [key, { topicId, partition }] of changed) {
      if (!this.#awaitsReport(brokerId, topicId, partition)) this.#reported.delete(key)
    }
  }

  #awaitsReport(brokerId: number, topicId: string, partition: number): boolean {
    const image = partitionOf(this.#controller.image, topicId, partition)
    return image !== undefined && awaitsLogEnds(image) && image.replicas.includes(brokerId)
  }
}
