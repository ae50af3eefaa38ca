// Tests partition reassignment: the state after each step, and the conditions for completion.

import { expect } from 'chai'

import { partitionLosses } from '../../../../src/lib/metadata/data-loss.ts'
import { nameOf, StateCluster } from './cluster.ts'

/** Creates a cluster of five brokers. Partition t-0 has replicas on brokers 1, 2 and 3, and broker 1 is its leader. */
function start(isr: readonly number[] = [1, 2, 3]): StateCluster {
  return new StateCluster().brokers(1, 2, 3, 4, 5).topic([1, 2, 3], isr)
}

function move(cluster: StateCluster, ...replicas: readonly number[]): string {
  return nameOf(cluster.run({ kind: 'movePartitions', moves: [{ topic: 't', partition: 0, replicas }] })[0])
}

const NOWHERE = { adding: [], removing: [] }
const NONE_LEADERLESS = { leaderless: 0, firstLeaderless: [] }

describe('reassignment', () => {
  it('keeps the old replicas until every new one is in sync, then drops them in one step', () => {
    const cluster = start()
    expect(move(cluster, 4, 5, 3)).to.equal('')
    expect(cluster.partition()).to.deep.include({
      replicas: [4, 5, 3, 1, 2],
      adding: [4, 5],
      removing: [1, 2],
      isr: [1, 2, 3],
      leader: 1,
      leaderEpoch: 0
    })
    cluster.setIsr([1, 2, 3, 4])
    expect(cluster.partition()).to.deep.include({ replicas: [4, 5, 3, 1, 2], adding: [4, 5], leader: 1 })
    cluster.setIsr([1, 2, 3, 4, 5])
    expect(cluster.partition()).to.deep.include({
      ...NOWHERE,
      replicas: [4, 5, 3],
      isr: [4, 5, 3],
      leader: 4,
      leaderEpoch: 1
    })
  })

  it('starts a new leader epoch when a replica is removed, even if the leader does not change', () => {
    const cluster = start()
    move(cluster, 1, 2)
    expect(cluster.partition()).to.deep.include({
      ...NOWHERE,
      replicas: [1, 2],
      isr: [1, 2],
      leader: 1,
      leaderEpoch: 1
    })
  })

  it('completes after an election of its target, and records a possible loss on an uncompared replica', () => {
    const cluster = start([1, 2])
    for (const id of [3, 2, 1]) cluster.fence(id)
    move(cluster, 2)
    cluster.brokers(2).run({ kind: 'completeMoves' })
    expect(cluster.records).to.deep.equal([])
    expect(cluster.compare(cluster.report(2, { hasTimedOut: true }))).to.equal(2)
    cluster.run({ kind: 'completeMoves' })
    expect(cluster.partition()).to.deep.include({ ...NOWHERE, replicas: [2], isr: [2], leader: 2 })
    expect(partitionLosses(cluster.image, cluster.topicId(), 0)).to.have.length(1)
  })

  it('adds replicas and changes their order within the leader epoch', () => {
    const cluster = start()
    move(cluster, 3, 1, 2)
    expect(cluster.partition()).to.deep.include({
      ...NOWHERE,
      replicas: [3, 1, 2],
      leader: 1,
      leaderEpoch: 0
    })
    move(cluster, 3, 1, 2, 4)
    expect(cluster.partition()).to.deep.include({ adding: [4], removing: [] })
    cluster.setIsr([1, 2, 3, 4])
    expect(cluster.partition()).to.deep.include({
      ...NOWHERE,
      replicas: [3, 1, 2, 4],
      leader: 1,
      leaderEpoch: 0
    })
  })

  it('removes no replica while a target replica is out of sync', () => {
    const cluster = start([1, 3])
    move(cluster, 1, 2)
    expect(cluster.partition()).to.deep.include({ replicas: [1, 2, 3], removing: [3], isr: [1, 3] })
    cluster.setIsr([1, 2, 3])
    expect(cluster.partition()).to.deep.include({ ...NOWHERE, replicas: [1, 2] })
  })

  it('replaces a replica while another one that stays is down', () => {
    const cluster = start()
    cluster.fence(3)
    move(cluster, 1, 4, 3)
    cluster.setIsr([1, 2, 4])
    expect(cluster.partition()).to.deep.include({ ...NOWHERE, replicas: [1, 4, 3], isr: [1, 4] })
  })

  it('adds a replica while another one is down', () => {
    const cluster = start()
    cluster.fence(3)
    move(cluster, 1, 2, 3, 4)
    cluster.setIsr([1, 2, 4])
    expect(cluster.partition()).to.deep.include({ ...NOWHERE, replicas: [1, 2, 3, 4], isr: [1, 2, 4] })
  })

  it('does not complete with fewer in-sync targets than min.insync.replicas', () => {
    const cluster = new StateCluster().brokers(1, 2, 3, 4)
    cluster.create('t', { assignment: [[1, 2, 3]], configs: [{ key: 'min.insync.replicas', value: '2' }] })
    for (const id of [3, 1]) cluster.fence(id)
    move(cluster, 1, 4, 3)
    cluster.setIsr([2, 4])
    cluster.run({ kind: 'completeMoves' })
    expect(cluster.partition()).to.deep.include({ removing: [2], isr: [4, 2] })
    cluster.unfence(1)
    cluster.setIsr([1, 2, 4])
    expect(cluster.partition()).to.deep.include({ ...NOWHERE, replicas: [1, 4, 3], isr: [1, 4] })
  })

  it('does not give up the in-sync copies of a superseded move for replicas that are down', () => {
    const cluster = start()
    for (const id of [2, 3]) cluster.fence(id)
    cluster.brokers(6)
    move(cluster, 4, 5, 6)
    cluster.setIsr([1, 4, 5])
    move(cluster, 6, 2, 3)
    cluster.setIsr([1, 4, 5, 6])
    expect(cluster.partition().isr).to.have.members([1, 4, 5, 6])
  })

  it('reverts to the original replicas when it is canceled, even after a second reassignment', () => {
    const cluster = start()
    move(cluster, 4, 5)
    cluster.setIsr([1, 2, 3, 4])
    move(cluster, 5, 1)
    expect(cluster.partition()).to.deep.include({ replicas: [5, 1, 4, 2, 3], adding: [5, 4], removing: [4, 2, 3] })
    expect(move(cluster)).to.equal('')
    expect(cluster.partition()).to.deep.include({
      ...NOWHERE,
      replicas: [1, 2, 3],
      isr: [1, 2, 3],
      leader: 1,
      leaderEpoch: 1
    })
    expect(move(cluster)).to.equal('NO_REASSIGNMENT_IN_PROGRESS')
  })

  it('cannot be canceled when all original replicas are out of sync', () => {
    const cluster = start()
    move(cluster, 4, 5)
    cluster.setIsr([1, 4])
    cluster.fence(1)
    expect(cluster.partition()).to.deep.include({ isr: [4], leader: 4 })
    expect(move(cluster)).to.equal('INVALID_REPLICA_ASSIGNMENT')
  })

  it('continues when the leader fails during the reassignment', () => {
    const cluster = start()
    move(cluster, 4, 5)
    cluster.fence(1)
    expect(cluster.partition()).to.deep.include({ adding: [4, 5], removing: [1, 2, 3], isr: [2, 3], leader: 2 })
    cluster.setIsr([2, 3, 4, 5])
    expect(cluster.partition()).to.deep.include({ ...NOWHERE, replicas: [4, 5], leader: 4 })
  })

  it('writes nothing for a partition that has the target replicas, or is being reassigned to them', () => {
    const cluster = start()
    move(cluster, 1, 2, 3)
    expect(cluster.records).to.deep.equal([])
    move(cluster, 4, 5)
    move(cluster, 4, 5)
    expect(cluster.records).to.deep.equal([])
  })

  it('rejects invalid targets for each partition independently', () => {
    const cluster = start()
    expect(move(cluster, 1, 1)).to.equal('INVALID_REPLICA_ASSIGNMENT')
    expect(move(cluster, 1, 9)).to.equal('INVALID_REPLICA_ASSIGNMENT')
    const results = cluster.run({
      kind: 'movePartitions',
      moves: [
        { topic: 't', partition: 1, replicas: [1] },
        { topic: 'no', partition: 0, replicas: [1] },
        { topic: 't', partition: 0, replicas: [1, 4] },
        { topic: 't', partition: 0, replicas: [2] }
      ]
    })
    expect(results.map(nameOf)).to.deep.equal([
      'UNKNOWN_TOPIC_OR_PARTITION',
      'UNKNOWN_TOPIC_OR_PARTITION',
      '',
      'INVALID_REQUEST'
    ])
    expect(cluster.partition().adding).to.deep.equal([4])
  })
})

describe('decommission', () => {
  /** Decommissions broker 1, starts the queued moves, and returns the reply. */
  function step(cluster: StateCluster) {
    const outcome = cluster.decommission(1)
    if (cluster.image.moveQueue.size > 0) cluster.run({ kind: 'startQueuedMoves', concurrentMax: 8, full: [] })
    return outcome.ok ? outcome.value : outcome.fault
  }

  it('replaces the broker in every replica list, and unregisters it once it is stopped', () => {
    const cluster = start()
    expect(step(cluster)).to.deep.equal({ ...NONE_LEADERLESS, remaining: 1, forgotten: false })
    const { replicas, adding, removing } = cluster.partition()
    expect(removing).to.deep.equal([1])
    expect(adding[0]).to.be.oneOf([4, 5])
    expect(replicas).to.deep.equal([adding[0], 2, 3, 1])
    expect(step(cluster)).to.deep.equal({ ...NONE_LEADERLESS, remaining: 1, forgotten: false })
    expect(cluster.records, 'the reassignment is already in progress').to.deep.equal([])
    cluster.setIsr([1, 2, 3, adding[0]!])
    expect(cluster.partition()).to.deep.include({ ...NOWHERE, replicas: [adding[0], 2, 3] })
    expect(step(cluster)).to.deep.equal({ ...NONE_LEADERLESS, remaining: 0, forgotten: false })
    cluster.fence(1)
    expect(step(cluster)).to.deep.equal({ ...NONE_LEADERLESS, remaining: 0, forgotten: true })
    expect(cluster.image.brokers.has(1)).to.equal(false)
    expect(nameOf(cluster.decommission(1))).to.equal('BROKER_ID_NOT_REGISTERED')
  })

  it('places new partitions on other brokers in the meantime', () => {
    const cluster = start()
    step(cluster)
    cluster.create('new', { partitions: 8, replicationFactor: 3 })
    const { partitions } = cluster.image.topics.get(cluster.topicId('new'))!
    expect(partitions.flatMap(({ replicas }) => replicas)).not.to.include(1)
  })

  it('changes nothing when no broker is available for a replica', () => {
    const cluster = new StateCluster().brokers(1, 2, 3).topic([1, 2, 3])
    expect(nameOf(cluster.decommission(1))).to.equal('INVALID_REPLICATION_FACTOR')
    expect(cluster.image.brokers.get(1)!.draining).to.equal(false)
  })

  it('moves a bounded number of partitions at a time, even at a feature level without the queue', () => {
    const cluster = new StateCluster().brokers(1, 2)
    cluster.image = { ...cluster.image, featureLevel: 1 }
    cluster.create('many', { assignment: Array.from({ length: 1_500 }, () => [1]) })
    const moving = () =>
      cluster.image.topics.get(cluster.topicId('many'))!.partitions.filter(({ adding }) => adding.length > 0).length
    expect(step(cluster)).to.deep.include({ remaining: 1_500 })
    expect(moving()).to.equal(1_000)
    step(cluster)
    expect(moving()).to.equal(1_000)
  })

  it('empties two brokers at the same time, and redirects a queued move to one of them', () => {
    const cluster = start()
    const queued = () => [...cluster.image.moveQueue.values()].map(({ replicas }) => replicas.toSorted((a, b) => a - b))
    cluster.decommission(1)
    cluster.decommission(2)
    cluster.decommission(1)
    expect(queued()).to.deep.equal([[3, 4, 5]])
    cluster.brokers(6).decommission(4)
    cluster.decommission(1)
    cluster.decommission(2)
    expect(queued()).to.deep.equal([[3, 5, 6]])
  })

  it('keeps the replicas of two leaving brokers in sync until their replacements are', () => {
    const cluster = start()
    for (const id of [1, 2]) cluster.decommission(id)
    step(cluster)
    expect(cluster.partition().isr).to.have.members([1, 2, 3])
    cluster.setIsr([1, 2, 3, 4, 5])
    expect(cluster.partition().replicas).to.have.members([3, 4, 5])
  })

  it('starts a queued move once its partition has lost its leader, so that an unclean election is possible', () => {
    const cluster = new StateCluster().brokers(1, 2).topic([1])
    cluster.decommission(1)
    cluster.fence(1)
    cluster.decommission(1)
    expect(cluster.partition()).to.deep.include({ replicas: [2, 1], eligible: [1], leader: -1 })
  })

  it('reports partitions that only a dead broker has, and moves them after its return or an unclean election', () => {
    for (const way of ['back', 'unclean'] as const) {
      const cluster = new StateCluster().brokers(1, 2).topic([1])
      cluster.fence(1)
      expect(step(cluster)).to.deep.equal({
        remaining: 1,
        forgotten: false,
        leaderless: 1,
        firstLeaderless: [{ topic: 't', partition: 0, isr: [1] }]
      })
      if (way === 'back') {
        cluster.unfence(1)
        cluster.compare(cluster.report(1, { condition: 'open' }))
        expect(step(cluster)).to.deep.equal({ ...NONE_LEADERLESS, remaining: 1, forgotten: false })
        cluster.setIsr([1, 2])
      } else {
        cluster.run({ kind: 'electLeaders', partitions: [{ topic: 't', partition: 0 }], unclean: true })
        cluster.setIsr([2])
      }
      expect(cluster.partition()).to.deep.include({ ...NOWHERE, replicas: [2], isr: [2], leader: 2 })
    }
  })
})
