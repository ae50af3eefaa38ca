// Tests the elections that an admin request or the rebalancer triggers.

import { expect } from 'chai'

import { nameOf, StateCluster } from './cluster.ts'

describe('requested elections', () => {
  const elect = (cluster: StateCluster, unclean: boolean, partition = 0) =>
    cluster
      .run({
        kind: 'electLeaders',
        unclean,
        partitions: [{ topic: 't', partition }]
      })
      .map(nameOf)

  it('moves leadership to the preferred leader, once it is in sync', () => {
    const cluster = new StateCluster().brokers(1, 2).topic([1, 2])
    expect(elect(cluster, false)).to.deep.equal(['ELECTION_NOT_NEEDED'])
    cluster.fence(1)
    expect(elect(cluster, false)).to.deep.equal(['PREFERRED_LEADER_NOT_AVAILABLE'])
    cluster.unfence(1)
    expect(elect(cluster, false)).to.deep.equal(['PREFERRED_LEADER_NOT_AVAILABLE'])
    cluster.setIsr([1, 2])
    expect(elect(cluster, false)).to.deep.equal([''])
    expect(cluster.partition()).to.deep.include({ leader: 1, leaderEpoch: 2, isr: [1, 2] })
    expect(elect(cluster, false, 5)).to.deep.equal(['UNKNOWN_TOPIC_OR_PARTITION'])
  })

  it('elects uncleanly only when there is no leader and a replica is alive', () => {
    const cluster = new StateCluster().brokers(1, 2).topic([1, 2], [1])
    expect(elect(cluster, true)).to.deep.equal(['ELECTION_NOT_NEEDED'])
    cluster.fence(1)
    cluster.fence(2)
    expect(elect(cluster, true)).to.deep.equal(['ELIGIBLE_LEADERS_NOT_AVAILABLE'])
    cluster.unfence(2)
    expect(cluster.partition().leader).to.equal(-1)
    expect(elect(cluster, true)).to.deep.equal([''])
    expect(cluster.partition()).to.deep.include({ leader: 2, isr: [2], leaderRecovering: true })
  })

  it('returns only changed partitions when all were requested', () => {
    const cluster = new StateCluster().brokers(1, 2).topic([1, 2])
    cluster.create('u', { assignment: [[2, 1]] })
    cluster.run({ kind: 'drainBroker', brokerId: 1 })
    cluster.run({ kind: 'resumeBroker', brokerId: 1 })
    cluster.setIsr([1, 2])
    const results = cluster.run({ kind: 'electLeaders', partitions: [], unclean: false })
    expect(results).to.deep.equal([{ topic: 't', partition: 0, fault: undefined }])
  })

  it('rebalances a limited number of partitions, for the given brokers', () => {
    const cluster = new StateCluster().brokers(1, 2)
    cluster.create('t', {
      assignment: [
        [1, 2],
        [1, 2],
        [2, 1]
      ]
    })
    cluster.fence(1)
    cluster.unfence(1)
    for (const partition of [0, 1, 2]) {
      const command = cluster.proposal([1, 2])
      const { partitionEpoch, leaderEpoch } = cluster.partition('t', partition)
      const [proposal] = command.partitions
      cluster.run({ ...command, partitions: [{ ...proposal!, partition, partitionEpoch, leaderEpoch }] })
    }
    expect(cluster.run({ kind: 'rebalanceLeaders', brokers: [2], max: 10 })).to.equal(0)
    expect(cluster.run({ kind: 'rebalanceLeaders', brokers: [1, 2], max: 1 })).to.equal(1)
    expect(cluster.run({ kind: 'rebalanceLeaders', brokers: [1, 2], max: 10 })).to.equal(1)
    expect(cluster.run({ kind: 'rebalanceLeaders', brokers: [1, 2], max: 10 })).to.equal(0)
    expect([0, 1, 2].map((partition) => cluster.partition('t', partition).leader)).to.deep.equal([1, 1, 2])
  })
})

describe('brokers with a full disk', () => {
  it('lose leadership if another ISR member has space, and keep it otherwise', () => {
    const cluster = new StateCluster().brokers(1, 2, 3)
    for (const [name, assignment] of [
      ['both', [1, 2]],
      ['wide', [1, 2, 3]],
      ['other', [3, 1]]
    ] as const) {
      cluster.create(name, { assignment: [assignment] })
    }
    const before = ['both', 'other'].map((name) => cluster.partition(name))
    expect(cluster.reconcile('disk-full', { full: [1], recentlyFull: [1, 2] })).to.equal(1)
    expect(cluster.partition('wide')).to.deep.include({ leader: 3, isr: [1, 2, 3] })
    expect(['both', 'other'].map((name) => cluster.partition(name))).to.deep.equal(before)
  })
})

describe('corrupt replicas', () => {
  it('hand leadership to an intact replica and stay in the ISR, or keep leadership if there is none', () => {
    const cluster = new StateCluster().brokers(1, 2, 3)
    cluster.create('t', {
      assignment: [
        [1, 2, 3],
        [1, 2, 3]
      ]
    })
    const corrupt = [
      [1, 0],
      [1, 0],
      [2, 0],
      [1, 1],
      [2, 1],
      [3, 1]
    ].map(([brokerId, partition]) => ({ brokerId: brokerId!, topic: 't', partition: partition! }))
    expect(cluster.reconcile('corrupt-replica', { corrupt })).to.equal(1)
    expect(cluster.partition('t', 0)).to.deep.include({ leader: 3, isr: [1, 2, 3] })
    expect(cluster.partition('t', 1).leader).to.equal(1)
  })
})
