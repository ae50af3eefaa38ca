// The operations of a swarm simulation that turn tiering and backups on and off, and look up tiered records by time.

import { listOffsets } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { lastOffset, maxTimestamp } from '../../../../../src/lib/records/batch.ts'
import { mayBeCompacted } from '../../checkers/keyed-history.ts'
import { expectOk } from '../../group-coordinator-client.ts'
import { KafkaConnections } from '../kafka-connections.ts'
import type { Operation, OperationGroup, OperationStep, Operator } from '../operator.ts'
import { drawTierSettings } from './bucket-plan.ts'

const TURNED_OFF = { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' }

export class BucketOperations implements OperationGroup {
  readonly operations: readonly Operation[] = [
    ['tiering', 700, (step) => (step.random.below(3) === 0 ? this.#changeTiering(step) : this.#lookUpTime(step))],
    ['bucket restore', 15_000, (step) => this.#setBriefly(step, { 'remote.backup.enable': 'false' })]
  ]
  readonly #operator: Operator
  readonly #connections: KafkaConnections

  constructor(operator: Operator) {
    this.#operator = operator
    this.#connections = new KafkaConnections(operator.swarm, 'seeker')
  }

  async #changeTiering(step: OperationStep): Promise<void> {
    const { random, topic, trace } = step
    if (mayBeCompacted(topic.name)) return
    if (random.below(12) === 0) return this.#setBriefly(step, { 'remote.log.copy.disable': 'true' })
    const set = random.below(12) === 0 ? TURNED_OFF : drawTierSettings(random)
    trace(`${topic.name} ${JSON.stringify(set)}`)
    await this.#operator.admin.alterConfigs({ scope: 'topic', name: topic.name }, { set })
  }

  #setBriefly({ random, topic: { name }, trace }: OperationStep, set: Record<string, string>): Promise<void> {
    trace(`${name} ${JSON.stringify(set)}`)
    return this.#operator.withSettings({ scope: 'topic', name }, set, () =>
      this.#operator.swarm.world.sleep(random.below(3_000))
    )
  }

  /** The lookup of a record's timestamp must find that record, or an earlier one that is at least as new (O5). */
  async #lookUpTime({ random }: OperationStep): Promise<void> {
    const { swarm } = this.#operator
    const log = swarm.pickLog(random)
    const offset = log.startOffset + random.below(log.endOffset - log.startOffset + 1)
    if (log.identity.mayBeCompacted || !log.records.has(offset)) return
    const batch = swarm.recorder.batchAt(log, offset)!
    const { leader, leaderEpoch } = swarm.stateOf(log)!
    const timestamp = maxTimestamp(batch)
    const partitions = [{ partitionIndex: log.identity.partition, currentLeaderEpoch: leaderEpoch, timestamp }]
    const { topics } = await this.#connections.send(leader, listOffsets, {
      replicaId: -1,
      isolationLevel: 0,
      timeoutMs: 2_000,
      topics: [{ name: log.identity.topic, partitions }]
    })
    const result = topics[0]!.partitions[0]!
    expectOk(result)
    if (log.startOffset > lastOffset(batch) || swarm.recorder.batchAt(log, log.startOffset - 1) === batch) return
    const found = swarm.recorder.batchAt(log, result.offset)
    if (found !== undefined && result.offset <= lastOffset(batch) && maxTimestamp(found) >= timestamp) return
    swarm.fail(`O5: the lookup of the timestamp of ${log.name}@${offset} returns offset ${result.offset}`)
  }
}
