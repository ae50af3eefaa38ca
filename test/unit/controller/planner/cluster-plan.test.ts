// Tests plans that are made from the metadata and load reports, and how they are applied.

import { expect } from 'chai'

import type { BrokerLoad, Goal } from '../../../../controller/planner/cluster-model.ts'
import type { ClusterPlan } from '../../../../controller/planner/cluster-plan.ts'
import { nameOf, StateCluster } from '../state/cluster.ts'
import { MIB } from './clusters.ts'

const BALANCE: Goal = { kind: 'balance' }
const SIZE = 100 * MIB

/** Returns a cluster in which topic t has four partitions, each on brokers 1 and 2. */
function start(...brokers: readonly number[]): StateCluster {
  const cluster = new StateCluster().brokers(1, 2, ...brokers)
  cluster.create('t', { assignment: [0, 1, 2, 3].map((partition) => (partition % 2 === 0 ? [1, 2] : [2, 1])) })
  return cluster
}

function reports({ image }: StateCluster, more: Partial<BrokerLoad> = {}, produced = 0): Map<number, BrokerLoad> {
  const replicasOf = (id: number) =>
    [...image.topics.values()].flatMap(({ id: topicId, partitions }) =>
      partitions.flatMap(({ replicas, leader }, partition) => {
        const producedBytesPerSecond = leader === id ? produced : 0
        const load = { topicId, partition, sizeBytes: SIZE, producedBytesPerSecond, fetchedBytesPerSecond: 0 }
        return replicas.includes(id) ? [load] : []
      })
    )
  const capacity = { spareBytes: -1, sendBytesPerSecond: 1_000 * MIB, receiveBytesPerSecond: 10 * MIB }
  const unfenced = [...image.brokers.values()].filter(({ fenced }) => !fenced)
  return new Map(unfenced.map(({ id }) => [id, { ...capacity, replicas: replicasOf(id), ...more }]))
}

function planOf(cluster: StateCluster, goal = BALANCE, loads = reports(cluster)): ClusterPlan {
  const plan = cluster.plan(goal, { loads })
  if (!plan.ok) throw new Error(plan.fault.message)
  return plan.value
}

describe('cluster plans', () => {
  it('suggests a way to remove replicas that works at the current feature level', () => {
    const cluster = start()
    const hint = () => {
      const plan = cluster.plan({ kind: 'decommission', brokerIds: [2] }, { loads: reports(cluster) })
      return plan.ok ? '' : plan.fault.hint
    }
    expect(hint()).to.include('weir topic alter t --replication-factor')
    cluster.image = { ...cluster.image, featureLevel: 1 }
    expect(hint()).to.include('weir partition move t:0 --to')
  })

  it('show each broker before and after, the bytes to copy and the duration', () => {
    const plan = planOf(start(3, 4))
    expect(plan.brokers.map(({ before }) => before.replicas)).to.deep.equal([4, 4, 0, 0])
    for (const { after } of plan.brokers) expect(after).to.include({ replicas: 2, leaders: 1, sizeBytes: 2 * SIZE })
    expect(plan).to.deep.include({ copyBytes: 4 * SIZE, durationMs: 20_000, warnings: [] })
    expect(plan.imbalance).to.equal('broker 1 has 4 replicas, and the average is 2 replicas')
    expect(planOf(start())).to.deep.include({ moves: [], imbalance: '' })
  })

  // Found by swarm seed 222700. Small changes in size made the same replica counts balanced and unbalanced in turn.
  it('report the same imbalance whichever broker gets the remainder of the replicas', () => {
    const cluster = new StateCluster().brokers(1, 2, 3)
    const assignment = [8, 6, 5].flatMap((count, index) => Array.from({ length: count }, () => [index + 1]))
    cluster.create('t', { assignment })
    const plans = [1, 2].map((lightest) => {
      const loads = reports(cluster)
      for (const [id, load] of loads) {
        const sizeBytes = id === lightest ? MIB / 10 : MIB
        loads.set(id, { ...load, replicas: load.replicas.map((replica) => ({ ...replica, sizeBytes })) })
      }
      return planOf(cluster, BALANCE, loads)
    })
    expect(plans.map(({ brokers }) => brokers[0]!.after.replicas)).to.deep.equal([7, 6])
    expect(plans.map(({ imbalance }) => imbalance)).to.deep.equal(['', ''])
  })

  it('allow for the inflow, and warn if it exceeds the throttle', () => {
    const cluster = start(3, 4)
    expect(planOf(cluster, BALANCE, reports(cluster, {}, 2.5 * MIB)).durationMs).to.equal(40_000)
    const stuck = planOf(cluster, BALANCE, reports(cluster, {}, 5 * MIB))
    expect(stuck.durationMs).to.equal(-1)
    expect(stuck.warnings[0]).to.contain('may never finish')
  })

  it('count queued moves as finished', () => {
    const cluster = start(3, 4)
    const { moves } = planOf(cluster)
    expect(cluster.run({ kind: 'applyPlannedMoves', moves })).to.equal(moves.length)
    expect(planOf(cluster)).to.deep.include({ moves: [], pendingMoves: cluster.image.moveQueue.size })
  })

  it('are not applied to a partition that has changed, or to a re-created topic', () => {
    const cluster = start(3, 4)
    const { moves } = planOf(cluster)
    cluster.run({ kind: 'movePartitions', moves: [{ topic: 't', partition: moves[0]!.partition, replicas: [1] }] })
    expect(cluster.run({ kind: 'applyPlannedMoves', moves: moves.slice(0, 1) })).to.equal(0)
    const elsewhere = moves.map((move) => ({ ...move, topicId: 'f'.repeat(32) }))
    expect(cluster.run({ kind: 'applyPlannedMoves', moves: elsewhere })).to.equal(0)
  })

  it('leave out partitions of unknown size', () => {
    const cluster = start(3, 4)
    const plan = planOf(cluster, BALANCE, reports(cluster, { replicas: [] }))
    expect(plan).to.deep.include({ moves: [], skippedPartitions: 4 })
  })

  it('do not fill a disk', () => {
    const cluster = start(3)
    const loads = reports(cluster, { spareBytes: 1.5 * SIZE })
    expect(planOf(cluster, BALANCE, loads).copyBytes).to.equal(SIZE)
    expect(nameOf(cluster.plan({ kind: 'decommission', brokerIds: [1] }, { loads }))).to.equal('POLICY_VIOLATION')
  })

  it('separate replicas that share a host, as the placement of new topics does', () => {
    const cluster = new StateCluster()
    for (const id of [1, 2, 3, 4]) {
      cluster.register(id, { address: `${id <= 2 ? 'a' : 'b'}:${id}` })
      cluster.unfence(id)
    }
    cluster.create('placed', { partitions: 20, replicationFactor: 2 })
    expect(planOf(cluster).imbalance).to.equal('')
    cluster.create('t', { assignment: [[1, 2]] })
    expect(planOf(cluster).imbalance).to.equal('1 partition has several replicas in one rack or on one host')
  })

  it('reject balancing while a broker with replicas is fenced', () => {
    const cluster = start(3, 4)
    cluster.fence(4)
    expect(planOf(cluster).brokers[3]!.after.replicas).to.equal(0)
    cluster.fence(1)
    expect(nameOf(cluster.plan(BALANCE))).to.equal('INVALID_REPLICA_ASSIGNMENT')
  })

  it('replace a broker that is gone, but never in a partition of which it has the only copy', () => {
    const cluster = start(3)
    cluster.create('alone', { assignment: [[1]] })
    cluster.fence(1)
    const replace: Goal = { kind: 'replace', brokerIds: [1] }
    const { moves } = planOf(cluster, replace)
    expect(moves.map(({ topic }) => topic)).to.deep.equal(['t', 't', 't', 't'])
    for (const { replicas } of moves) expect(replicas).to.have.members([2, 3])
    cluster.fence(3)
    expect(planOf(cluster, replace).moves, 'no broker is left to copy to').to.deep.equal([])
  })

  it('replace one of two brokers that are gone if only one other broker is left', () => {
    const cluster = new StateCluster().brokers(1, 2, 3, 4).topic([1, 2, 3])
    for (const id of [2, 3]) cluster.fence(id)
    const replace: Goal = { kind: 'replace', brokerIds: [2, 3] }
    const { moves } = planOf(cluster, replace)
    expect(moves.map(({ replicas }) => replicas)).to.deep.equal([[1, 4, 2]])
    cluster.run({ kind: 'applyPlannedMoves', moves })
    cluster.run({ kind: 'startQueuedMoves', concurrentMax: 8, full: [] })
    cluster.setIsr([1, 4])
    expect(planOf(cluster, replace).moves).to.deep.equal([])
    cluster.brokers(5).run({ kind: 'applyPlannedMoves', moves: planOf(cluster, replace).moves })
    cluster.run({ kind: 'startQueuedMoves', concurrentMax: 8, full: [] })
    cluster.setIsr([1, 4, 5])
    expect(cluster.partition().replicas).to.have.members([1, 4, 5])
  })

  it('replace the replicas of a broker that has been unregistered', () => {
    const cluster = start(3)
    cluster.fence(1)
    cluster.image = { ...cluster.image, brokers: new Map([...cluster.image.brokers].filter(([id]) => id !== 1)) }
    const { moves, imbalance } = planOf(cluster)
    expect(imbalance).to.equal('broker 1 has been removed, but still has 4 replicas')
    expect(cluster.run({ kind: 'applyPlannedMoves', moves })).to.equal(4)
    for (const { replicas } of moves) expect(replicas).to.have.members([2, 3])
  })

  it('reject a replication factor that cannot be reached safely', () => {
    const cluster = start(3)
    const goal = (replicationFactor: number, topic = 't'): Goal => ({
      kind: 'replicationFactor',
      topic,
      replicationFactor
    })
    expect(nameOf(cluster.plan(goal(4)))).to.equal('INVALID_REPLICATION_FACTOR')
    expect(nameOf(cluster.plan(goal(0)))).to.equal('INVALID_REPLICATION_FACTOR')
    expect(nameOf(cluster.plan(goal(1, 'unknown')))).to.equal('UNKNOWN_TOPIC_OR_PARTITION')
    expect(nameOf(cluster.plan(goal(3), { loads: reports(cluster, { spareBytes: 0 }) }))).to.equal('POLICY_VIOLATION')
    cluster.create('safe', { assignment: [[1, 2]], configs: [{ key: 'min.insync.replicas', value: '2' }] })
    expect(nameOf(cluster.plan(goal(1, 'safe')))).to.equal('INVALID_REPLICATION_FACTOR')
    cluster.run({ kind: 'applyPlannedMoves', moves: planOf(cluster, goal(3)).moves })
    expect(planOf(cluster, goal(3)).moves, 'a repeated request').to.deep.equal([])
    expect(nameOf(cluster.plan(goal(1)))).to.equal('REASSIGNMENT_IN_PROGRESS')
  })
})
