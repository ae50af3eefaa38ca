// Tests how losses of committed records are stored, merged, limited and acknowledged.

import { expect } from 'chai'

import {
  DELETED_TOPIC_LOSSES_MAX,
  lossRecords,
  PARTITION_LOSSES_MAX,
  type LossReport
} from '../../../../controller/state/data-loss-commands.ts'
import { featureLevelOf } from '../../../../src/lib/metadata/codec.ts'
import {
  DATA_LOSS_OWNER,
  dataLosses,
  fencingLossEpoch,
  type LossFilter
} from '../../../../src/lib/metadata/data-loss.ts'
import { MetadataDelta } from '../../../../src/lib/metadata/delta.ts'
import { decodeSnapshot, encodeSnapshot } from '../../../../src/lib/metadata/snapshot.ts'
import { TRANSACTIONS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { StateCluster } from './cluster.ts'

const LOSS = { partition: 0, brokerId: 1, leaderEpoch: 1, fromOffset: 10, toOffset: 20, cause: 'disk-fault' } as const

describe('data loss records', () => {
  let cluster: StateCluster
  beforeEach(() => {
    cluster = new StateCluster().brokers(1).topic([1])
  })

  function report(...reports: readonly Partial<LossReport>[]) {
    const records = reports.flatMap((one) =>
      lossRecords(cluster.image, { topicId: cluster.topicId(), ...LOSS, ...one })
    )
    const delta = new MetadataDelta(cluster.image)
    for (const record of records) delta.replay(record)
    cluster.image = delta.apply(cluster.image.offset + 1)
    return records
  }
  const acknowledge = (filter: LossFilter = {}) =>
    cluster.run({ kind: 'acknowledgeDataLosses', ...filter }).acknowledged
  const open = () =>
    dataLosses(cluster.image)
      .filter(({ acknowledged }) => !acknowledged)
      .map(({ fromOffset, toOffset }) => [fromOffset, toOffset])

  it('needs no feature level, survives a snapshot, and cannot be altered as a setting', () => {
    expect(report({}).map(featureLevelOf)).to.deep.equal([1])
    const resource = { scope: 'broker', name: String(DATA_LOSS_OWNER), set: [], unset: [] } as const
    const [altered] = cluster.run({ kind: 'alterConfigs', validateOnly: false, resources: [resource] })
    expect(altered!.fault?.message).to.contain('is not registered')
    expect(dataLosses(decodeSnapshot(encodeSnapshot(cluster.image), 9))).to.deep.equal([
      { ...LOSS, topic: 't', topicId: cluster.topicId(), acknowledged: false }
    ])
  })

  it('ignores an empty range and an unknown partition', () => {
    expect(report({ toOffset: 10 }, { partition: 1 }, { topicId: 'gone' })).to.deep.equal([])
  })

  it('fills in and widens the offsets, and reopens a loss only then', () => {
    report({ fromOffset: -1, toOffset: -1 })
    expect(open()).to.deep.equal([[-1, -1]])
    report({})
    expect([open(), acknowledge(), acknowledge()]).to.deep.equal([[[10, 20]], 1, 0])
    expect(report({ brokerId: 2 }, { fromOffset: 12, toOffset: 15 }, { toOffset: -1 })).to.deep.equal([])
    report({ fromOffset: 15, toOffset: 25 })
    expect(open()).to.deep.equal([[10, 25]])
  })

  it('fences producers after a loss of transaction state, once it is more than an unverified election', () => {
    cluster.create(TRANSACTIONS_TOPIC, { assignment: [[1]] })
    const topicId = cluster.topicId(TRANSACTIONS_TOPIC)
    const delta = new MetadataDelta(cluster.image)
    const unverified = { leaderEpoch: 1, endOffset: 10, uncompared: [], witnesses: [] }
    delta.replay({ kind: 'partitionChange', topicId, partition: 0, partitionEpoch: 1, unverified })
    cluster.image = delta.apply(cluster.image.offset + 1)
    const epochAfter = (loss: Partial<LossReport>) => {
      report({ topicId, ...loss })
      acknowledge()
      return fencingLossEpoch(cluster.image, topicId, 0)
    }
    const reports = [{ toOffset: -1 }, {}, { fromOffset: 5, toOffset: -1 }, { leaderEpoch: 2, toOffset: -1 }]
    expect(reports.map(epochAfter)).to.deep.equal([-1, 1, 1, 2])
  })

  it('acknowledges only the selected losses', () => {
    report({}, { leaderEpoch: 2, toOffset: 11 })
    const filters = [{ topic: 'u' }, { topic: 't', partition: 1 }, { topic: 't', partition: 0, leaderEpoch: 1 }]
    expect([filters.map(acknowledge), open()]).to.deep.equal([[0, 0, 1], [[10, 11]]])
  })

  it('merges the oldest losses of a partition, in whatever order they are reported', () => {
    const epochs = Array.from({ length: 31 }, (_, index) => (index * 12) % 31)
    const reports = epochs.map((epoch) => ({ leaderEpoch: epoch, fromOffset: epoch, toOffset: epoch + 1 }))
    for (const one of reports) report(one)
    expect(open()).to.have.length(PARTITION_LOSSES_MAX)
    expect(epochs.filter((offset) => !open().some(([from, to]) => from! <= offset && offset < to!))).to.deep.equal([])
    acknowledge()
    expect(report(...reports)).to.deep.equal([])
  })

  it('keeps the unacknowledged losses of deleted topics, up to a limit', () => {
    const partitions = DELETED_TOPIC_LOSSES_MAX + 5
    cluster.create('wide', { partitions, replicationFactor: 1 }, { partitionsMax: partitions + 1 })
    report(
      {},
      ...Array.from({ length: partitions }, (_, partition) => ({ topicId: cluster.topicId('wide'), partition }))
    )
    acknowledge({ topic: 't' })
    cluster.run({ kind: 'deleteTopics', names: ['t', 'wide'] })
    expect([...new Set(dataLosses(cluster.image).map(({ topic }) => topic))]).to.deep.equal(['*', 'wide'])
    expect(acknowledge()).to.equal(DELETED_TOPIC_LOSSES_MAX + 1)
  })
})
