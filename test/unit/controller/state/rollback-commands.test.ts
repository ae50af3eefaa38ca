// Tests where a rollback places the new partitions.

import { expect } from 'chai'

import { NO_LIMITS } from '../../../../controller/state/replica-capacity.ts'
import { creation, StateCluster } from './cluster.ts'

describe('the rollback command', () => {
  it('keeps the partitions on their brokers, and puts one that is moving on its target', () => {
    const cluster = new StateCluster().brokers(1, 2, 3, 4)
    cluster.create('t', { assignment: [[1], [1], [1]] })
    cluster.run({ kind: 'movePartitions', moves: [{ topic: 't', partition: 0, replicas: [4] }] })
    const { defaults, partitionsMax, seed } = creation([])
    const replacedTopicId = cluster.topicId()
    cluster.run({
      kind: 'rollbackTopic',
      brokerId: 1,
      brokerEpoch: cluster.epoch(1),
      topic: { name: 't', topicId: 'new', replicationFactor: 1, startOffsets: [0, 0, 0], endOffsets: [1, 1, 1] },
      source: { sourceTopicId: replacedTopicId, archiveId: 'a', pointSequence: 1, pointTimeMs: 1, acceptsLoss: false },
      placement: { defaults, partitionsMax, seed, limits: NO_LIMITS },
      records: [],
      validateOnly: false,
      replacedTopicId,
      formerIds: [],
      grace: { nowMs: 2, graceMs: 1_000 }
    })
    expect(cluster.image.topics.get('new')!.partitions.map(({ replicas }) => replicas)).to.deep.equal([[4], [1], [1]])
  })
})
