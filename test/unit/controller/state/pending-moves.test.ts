// Tests how moves and decommissioning interact with elections, the queue's limit and the growth of internal topics.

import { expect } from 'chai'

import { StateCluster } from './cluster.ts'

/** Returns a cluster in which broker 1 leads t-0, and broker 2 is in its ISR but is being decommissioned. */
function withDrainingFollower(): StateCluster {
  const cluster = new StateCluster().brokers(1, 2, 3).topic([1, 2])
  cluster.run({ kind: 'decommissionBroker', brokerId: 2, moves: [] })
  expect(cluster.image.brokers.get(2)!.draining).to.equal(true)
  return cluster
}

// Found by the swarm. A partition without a leader cannot be moved either, so the decommissioning never finished.
describe('a draining broker that is the last in-sync replica', () => {
  it('becomes the leader when a move removes the other replicas', () => {
    const cluster = withDrainingFollower()
    cluster.run({ kind: 'movePartitions', moves: [{ topic: 't', partition: 0, replicas: [2] }] })
    expect(cluster.partition()).to.deep.include({ replicas: [2], leader: 2 })
  })

  it('becomes the leader when the leader restarts', () => {
    const cluster = withDrainingFollower()
    cluster.brokers(1)
    expect(cluster.partition()).to.deep.include({ isr: [2], leader: 2, leaderRecovering: false })
  })
})

describe('the target of a superseded move', () => {
  // Found by the swarm. It still receives data, so the leader sent more partitions than move.max.concurrent allows.
  it("occupies one of the leader's slots", () => {
    const cluster = new StateCluster().brokers(1, 2, 3, 4).topic([1, 2], [1])
    cluster.create('u', { assignment: [[1]] })
    for (const replicas of [[3], [2]]) {
      cluster.run({ kind: 'movePartitions', moves: [{ topic: 't', partition: 0, replicas }] })
    }
    expect(cluster.partition()).to.deep.include({ adding: [3], removing: [3, 1] })
    cluster.run({ kind: 'movePartitions', queue: true, moves: [{ topic: 'u', partition: 0, replicas: [4] }] })
    expect(cluster.run({ kind: 'startQueuedMoves', concurrentMax: 1, full: [] })).to.equal(0)
    expect(cluster.run({ kind: 'startQueuedMoves', concurrentMax: 2, full: [] })).to.equal(1)
  })
})

describe('adding replicas to an internal topic', () => {
  // Found by the swarm. The queued move was dropped without any error.
  it('leaves a partition with a queued move alone', () => {
    const cluster = new StateCluster().brokers(1, 2, 3)
    const topic = '__consumer_offsets'
    cluster.create(topic, { assignment: [[1]] })
    cluster.run({ kind: 'movePartitions', queue: true, moves: [{ topic, partition: 0, replicas: [2, 3] }] })
    expect(cluster.image.moveQueue.size).to.equal(1)
    cluster.create(topic, { partitions: 1, replicationFactor: 3 })
    expect(cluster.image.moveQueue.size).to.equal(1)
    expect(cluster.partition(topic).replicas).to.deep.equal([1])
  })
})

describe('decommissioning an unregistered broker', () => {
  it('explains how to replace its replicas at the current feature level', () => {
    const cluster = new StateCluster().brokers(1, 2, 3).topic([1, 2])
    cluster.fence(2)
    cluster.run({ kind: 'unregisterBroker', brokerId: 2 })
    const error = (brokerId: number) => {
      const result = cluster.try({ kind: 'decommissionBroker', brokerId, moves: [] })
      return result.ok ? '' : `${result.fault.message}; ${result.fault.hint}`
    }
    expect(error(2)).to.contain('still assigned to 1 partition;').and.contain('weir cluster balance --execute')
    expect(error(9)).to.contain('broker 9 is not registered')
    cluster.image = { ...cluster.image, featureLevel: 1 }
    expect(error(2)).to.contain('weir partition move t:0 --to')
  })
})
