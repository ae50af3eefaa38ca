// Tests placement, plans and elections in clusters that have several brokers on a host.

import { expect } from 'chai'

import type { Goal } from '../../../../controller/planner/cluster-model.ts'
import { colocatedIn, hostOfController, needlesslyColocatedIn } from '../../../../src/lib/metadata/broker-host.ts'
import { topicByName } from '../../../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { nameOf, StateCluster } from './cluster.ts'

/** Each character of `hosts` and `racks` belongs to one broker, starting with broker 1. */
function start(hosts: string, racks = '', hasIds = true): StateCluster {
  const cluster = new StateCluster()
  for (const [index, hostId] of hosts.split('').entries()) {
    cluster.register(index + 1, {
      ...(hasIds ? { hostId } : { address: `${hostId}:${index + 1}` }),
      rack: racks[index] ?? ''
    })
    cluster.unfence(index + 1)
  }
  return cluster
}

const assignmentOf = ({ image }: StateCluster) => topicByName(image, 't')!.partitions.map(({ replicas }) => replicas)
const fewest = (names: string, assignment: readonly (readonly number[])[]) =>
  Math.min(...assignment.map((replicas) => new Set(replicas.map((id) => names[id - 1])).size))

/** Returns the assignment of topic t after a plan, given that each partition has 100 bytes. */
function planned(cluster: StateCluster, goal: Goal, spareBytes = -1): (readonly number[])[] {
  const assignment = assignmentOf(cluster)
  const size = { topicId: cluster.topicId(), sizeBytes: 100, producedBytesPerSecond: 0, fetchedBytesPerSecond: 0 }
  const replicas = assignment.map((_, partition) => ({ ...size, partition }))
  const load = { spareBytes, sendBytesPerSecond: 1, receiveBytesPerSecond: 1, replicas }
  const plan = cluster.plan(goal, { loads: new Map([...cluster.image.brokers.keys()].map((id) => [id, load])) })
  if (!plan.ok) throw new Error(plan.fault.message)
  for (const move of plan.value.moves) assignment[move.partition] = move.replicas
  return assignment
}

describe('brokers that share a host', () => {
  for (const [hosts, racks] of [
    ['aabbcc', ''],
    ['aaaaaabc', ''],
    ['aaaabb', ''],
    ['aaaabcd', 'xxxxyyy'],
    ['aabbccdd', 'xxxxyyyy']
  ] as const) {
    it(`spread replicas over hosts ${hosts} in racks "${racks}"`, () => {
      const expectSpread = (assignment: readonly (readonly number[])[], factor: number) => {
        expect(fewest(hosts, assignment)).to.equal(Math.min(factor, new Set(hosts).size))
        if (racks !== '') expect(fewest(racks, assignment)).to.equal(2)
      }
      for (const factor of [2, 3, 4]) {
        const cluster = start(hosts, racks)
        cluster.create('t', { partitions: 12, replicationFactor: factor })
        cluster.run({ kind: 'addPartitions', topics: [{ name: 't', total: 24 }], partitionsMax: 100, seed: 2 })
        expectSpread(assignmentOf(cluster), factor)
        expectSpread(planned(cluster, { kind: 'decommission', brokerIds: [1] }), factor)
        for (const replicationFactor of [2, 3, 4]) {
          expectSpread(
            planned(cluster, { kind: 'replicationFactor', topic: 't', replicationFactor }),
            replicationFactor
          )
        }
        const skewed = start(hosts, racks)
        skewed.create('t', { assignment: Array.from({ length: 12 }, () => [1, 2, 3, 4].slice(0, factor)) })
        expectSpread(planned(skewed, { kind: 'balance' }), factor)
      }
    })
  }

  it('get new replicas while their host is down, but not while it is being decommissioned', () => {
    const down = start('aabbcc')
    const leaving = start('aabbcc')
    for (const id of [5, 6]) down.fence(id)
    leaving.run({ kind: 'decommissionBroker', brokerId: -1, host: 'c', moves: [] })
    for (const cluster of [down, leaving]) cluster.create('t', { partitions: 6 })
    expect(fewest('aabbcc', assignmentOf(down))).to.equal(3)
    expect(Math.max(...assignmentOf(leaving).flat())).to.equal(4)
  })

  it('count once for the default replication factor, but not for an explicit one or an internal topic', () => {
    const cluster = start('aaaaaaaa')
    const created = [
      cluster.create('t'),
      start('aabb').create('t'),
      cluster.create('u', { replicationFactor: 3 }),
      cluster.create(OFFSETS_TOPIC)
    ]
    expect(created.map(({ replicationFactor }) => replicationFactor)).to.deep.equal([1, 2, 3, 3])
  })

  it('share their free space in a plan, including what queued moves will use', () => {
    const moved = (hosts: string, queued: number) => {
      const cluster = start(hosts)
      cluster.create('t', { assignment: Array.from({ length: 12 }, () => [1]) })
      const moves = Array.from({ length: queued }, (_, partition) => ({ topic: 't', partition, replicas: [2] }))
      cluster.run({ kind: 'movePartitions', moves, queue: true })
      return planned(cluster, { kind: 'balance' }, 250).filter(([id]) => id !== 1).length
    }
    expect([moved('abc', 0), moved('abb', 0), moved('abb', 1)]).to.deep.equal([4, 2, 1])
  })

  it('succeed each other only if no other host is in sync', () => {
    for (const kind of ['drainBroker', 'fenceBroker'] as const) {
      for (const isr of [
        [1, 2, 3],
        [1, 2]
      ]) {
        const cluster = start('aab').topic([1, 2, 3], isr)
        cluster.run({ kind, brokerId: 1, brokerEpoch: cluster.epoch(1) })
        expect(cluster.partition().leader).to.equal(isr.at(-1))
      }
    }
  })

  it('never succeed each other when their host is drained', () => {
    const cluster = start('aab').topic([1, 2, 3], [1, 2])
    expect(nameOf(cluster.try({ kind: 'drainBroker', brokerId: 0, host: 'a' }))).to.equal('INVALID_REQUEST')
    expect(cluster.run({ kind: 'drainBroker', brokerId: -1, host: 'a' })).to.deep.equal({ moved: 0, remaining: 1 })
  })

  it('locate a controller by their advertised name, unless several hosts use it', () => {
    const cluster = new StateCluster()
    for (const [index, name] of ['db', 'db', 'proxy', 'proxy'].entries())
      cluster.register(index + 1, { hostId: 'aabc'[index], address: `${name}:${index + 1}` })
    const hosts = ['db', 'b', 'proxy', 'other'].map((name) => hostOfController(cluster.image, `${name}:9`))
    expect(hosts).to.deep.equal(['a', 'b', undefined, undefined])
  })

  it('lose their host id when they restart without one', () => {
    expect(start('a').brokers(1).image.brokers.get(1)).not.to.have.property('hostId')
  })
})

describe('brokers that share only an advertised name, as behind a load balancer', () => {
  it('are spread over racks first', () => {
    const cluster = start('aaab', 'xyzx', false)
    cluster.create('t', { partitions: 12 })
    expect(fewest('xyzx', assignmentOf(cluster))).to.equal(3)
  })

  it('keep their racks in a plan, and do not count as co-located', () => {
    const cluster = start('aaabc', 'xyzxx', false)
    cluster.create('t', { assignment: Array.from({ length: 12 }, () => [1, 2, 3]) })
    expect(fewest('xyzxx', planned(cluster, { kind: 'balance' }))).to.equal(3)
    expect(colocatedIn(cluster.image)([1, 2, 3])).to.equal(false)
  })

  it('reports three replicas on two hosts, although no move can spread them', () => {
    const { image } = start('xxyy')
    expect([colocatedIn, needlesslyColocatedIn].map((check) => check(image)([1, 2, 3]))).to.deep.equal([true, false])
  })

  it('are preferred to a broker that is down', () => {
    const cluster = start('aab', '', false)
    cluster.fence(3)
    cluster.create('t', { partitions: 4, replicationFactor: 2 })
    expect(assignmentOf(cluster).flat()).not.to.include(3)
  })
})
