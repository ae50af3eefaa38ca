// Tests the internal topics that coordinators use. These topics are always compacted, and replicas are added to them as
// brokers join. Clients cannot delete them or add partitions to them.

import { expect } from 'chai'

import type { NewTopic } from '../../../../controller/state/commands.ts'
import { topicByName } from '../../../../src/lib/metadata/image.ts'
import { nameOf, StateCluster } from './cluster.ts'

const OFFSETS = '__consumer_offsets'

describe('internal topics', () => {
  const create = (cluster: StateCluster, more: Partial<NewTopic> = {}) =>
    cluster.create(OFFSETS, { partitions: 6, replicationFactor: 3, ...more })
  const partitions = (cluster: StateCluster) => topicByName(cluster.image, OFFSETS)!.partitions
  const policy = (cluster: StateCluster) =>
    cluster.image.configs.topics.get(cluster.topicId(OFFSETS))?.get('cleanup.policy')
  /** Returns a cluster in which an ordinary topic has the name of the offsets topic, as can happen after an upgrade. */
  const ofClient = () => {
    const cluster = new StateCluster().brokers(1, 2, 3)
    create(cluster, { partitions: 1 })
    const topics = new Map(cluster.image.configs.topics)
    topics.delete(cluster.topicId(OFFSETS))
    cluster.image = { ...cluster.image, configs: { ...cluster.image.configs, topics } }
    return cluster
  }

  it('are always compacted, regardless of who creates them', () => {
    const cluster = new StateCluster().brokers(1, 2, 3)
    const deleted = [{ key: 'cleanup.policy', value: 'delete' }]
    expect(nameOf(create(cluster, { configs: deleted }))).to.equal('INVALID_CONFIG')
    expect(nameOf(create(cluster))).to.equal('')
    expect(policy(cluster)).to.equal('compact')
    for (const change of [
      { set: deleted, unset: [] },
      { set: [], unset: ['cleanup.policy'] }
    ]) {
      const [altered] = cluster.run({
        kind: 'alterConfigs',
        validateOnly: false,
        resources: [{ scope: 'topic', name: OFFSETS, ...change }]
      })
      expect(nameOf(altered)).to.equal('INVALID_CONFIG')
    }
    const [altered] = cluster.run({
      kind: 'alterConfigs',
      validateOnly: false,
      resources: [{ scope: 'topic', name: OFFSETS, set: [{ key: 'segment.bytes', value: '2000000' }], unset: [] }]
    })
    expect(nameOf(altered)).to.equal('')
  })

  it('are neither deleted nor given more partitions', () => {
    const cluster = new StateCluster().brokers(1)
    create(cluster)
    expect(nameOf(cluster.run({ kind: 'deleteTopics', names: [OFFSETS] })[0])).to.equal('INVALID_TOPIC_EXCEPTION')
    expect(
      nameOf(
        cluster.run({
          kind: 'addPartitions',
          topics: [{ name: OFFSETS, total: 7 }],
          partitionsMax: 100,
          seed: 1
        })[0]
      )
    ).to.equal('INVALID_TOPIC_EXCEPTION')
    expect(partitions(cluster)).to.have.length(6)
  })

  it('start on the available brokers, then gain replicas and spread their leaders as more brokers join', () => {
    const cluster = new StateCluster().brokers(1)
    expect(create(cluster)).to.include({ partitions: 6, replicationFactor: 1 })
    expect(nameOf(create(cluster))).to.equal('TOPIC_ALREADY_EXISTS')
    expect(cluster.records).to.deep.equal([])
    cluster.brokers(2, 3, 4)
    expect(nameOf(create(cluster))).to.equal('TOPIC_ALREADY_EXISTS')
    for (const { replicas, adding, isr, leader } of partitions(cluster)) {
      expect(replicas).to.have.length(3).and.include(1)
      expect(adding).to.have.length(2)
      expect({ isr, leader }).to.deep.equal({ isr: [1], leader: 1 })
    }
    const preferred = partitions(cluster).map(({ replicas }) => replicas[0]!)
    for (const id of [1, 2, 3, 4]) expect(preferred.filter((one) => one === id).length).to.be.within(1, 2)
    // Repeat the request while the new replicas are catching up and one broker is fenced.
    create(cluster)
    expect(cluster.records).to.deep.equal([])
  })

  it('get no replicas on brokers that are inactive or at their replica limit', () => {
    const cluster = new StateCluster().brokers(1)
    create(cluster)
    cluster.brokers(2, 3)
    cluster.fence(2)
    const limits = { replicas: new Map([[3, 4]]), full: [] }
    cluster.create(OFFSETS, { partitions: 6, replicationFactor: 3 }, { limits })
    expect(partitions(cluster).map(({ adding }) => adding)).to.deep.equal([[3], [3], [3], [3], [], []])
  })

  it('replace an ordinary topic that a client created under the same name, but only at the request of a broker', () => {
    const cluster = ofClient()
    const before = cluster.topicId(OFFSETS)
    const { leaderEpoch } = cluster.partition(OFFSETS)
    expect(nameOf(create(cluster))).to.equal('TOPIC_ALREADY_EXISTS')
    expect(nameOf(create(cluster, { isInternal: true }))).to.equal('')
    expect(cluster.topicId(OFFSETS)).not.to.equal(before)
    expect(cluster.image.topics.has(before)).to.equal(false)
    expect(policy(cluster)).to.equal('compact')
    expect(partitions(cluster)).to.have.length(6)
    // The leader epoch must increase. Clients cache the epoch by topic name, and ignore metadata with a lower epoch.
    expect(cluster.partition(OFFSETS).leaderEpoch).to.be.above(leaderEpoch)
  })

  it('continue with fewer replicas when a broker is decommissioned', () => {
    const cluster = new StateCluster().brokers(1, 2, 3)
    create(cluster)
    cluster.decommission(3)
    for (const { replicas, removing } of partitions(cluster)) {
      expect(replicas).to.have.members([1, 2])
      expect(removing).to.deep.equal([])
    }
  })
})
