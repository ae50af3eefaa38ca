// Deletes topics of a swarm simulation while clients use them, and undeletes them. The recorded histories continue, so
// the checkers of readers, groups, transactions and queues detect anything that did not come back (U1).

import { supports } from '../../../../src/lib/base/features.ts'
import type { DeletedTopic } from '../../../../src/lib/metadata/image.ts'
import type { TopicPlan } from '../plan.ts'
import {
  ignoreUnknownTopic,
  ignoring,
  type Operation,
  type OperationGroup,
  type OperationStep,
  type Operator
} from './operator.ts'
import { pick } from './swarm-plan.ts'

export class UndeleteOperations implements OperationGroup {
  readonly operations: readonly Operation[] = [['undelete', 5_000, (step) => this.#deleteBriefly(step)]]
  readonly #operator: Operator

  constructor(operator: Operator) {
    this.#operator = operator
  }

  /** In a mirror's target, only the mirror creates topics. It soon gives a deleted copy a successor. */
  get #createsTopics(): boolean {
    return this.#operator.swarm.plan.role === 'source'
  }

  async #deleteBriefly({ random, topic, trace }: OperationStep): Promise<void> {
    const { admin, swarm } = this.#operator
    const { cluster, note, world } = swarm
    const topicId = cluster.image!.topicIdByName.get(topic.name)
    if (topicId === undefined || !supports(cluster.image!, 'undelete')) return
    const hasSuccessor = random.below(4) === 0
    trace(`${topic.name}${hasSuccessor ? ' with a successor' : ''}`)
    await this.#operator.retryUntilSuccess(() => admin.deleteTopic(topic.name).catch(ignoreUnknownTopic))
    if (hasSuccessor && this.#createsTopics) await admin.createTopic(topic).catch(note)
    await world.sleep(pick(random, [0, 300, random.below(4_000)]))
    const purge = random.below(2) === 0
    const isReplaced = cluster.image!.topicIdByName.get(topic.name) !== undefined
    if (hasSuccessor && isReplaced) await admin.deleteTopic(topic.name, { purge }).catch(note)
    await this.#operator.undo(() => this.#bringBack(topic, topicId))
  }

  async #bringBack(topic: TopicPlan, topicId: string): Promise<void> {
    const { admin, swarm } = this.#operator
    const { deletedTopics, topicIdByName } = swarm.cluster.image!
    if (topicIdByName.has(topic.name)) return
    if (deletedTopics.has(topicId)) {
      const undeleted = await admin.undeleteTopic(topic.name, { topicId }).catch(ignoring('POLICY_VIOLATION'))
      if (undeleted !== undefined) return swarm.used('undelete', topic.name)
      this.#checkLost(swarm.cluster.image!.deletedTopics.get(topicId))
    }
    if (this.#createsTopics) await admin.createTopic({ ...topic, ifNotExists: true })
  }

  #checkLost(deleted: DeletedTopic | undefined): void {
    const { swarm } = this.#operator
    const hasCause = (id: number) => swarm.broker(id)!.disk.wasFaulty || !swarm.cluster.image!.brokers.has(id)
    if (deleted === undefined || deleted.discardedBy.some(hasCause)) return
    const displaced = deleted.topic.partitions.flatMap((state) => state.displaced ?? [])
    if (displaced.some(({ brokerId }) => hasCause(brokerId))) return
    swarm.fail(`U2: ${deleted.topic.name} cannot be undeleted, although no disk was full, faulty or removed`)
  }
}
