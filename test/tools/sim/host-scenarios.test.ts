// Tests clusters with three hosts of two brokers each.

import { expect } from 'chai'

import type { Weir } from '../../../src/client/types.ts'
import { OFFSETS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import { ClusterCheckers } from './checkers/cluster-checkers.ts'
import { findColocation, findMissingHostId } from './checkers/host-placement.ts'
import { SimCluster } from './cluster.ts'
import { findPendingMove } from './swarm/move-operations.ts'
import { World } from './world.ts'

interface HostScenario extends Pick<Weir, 'admin'> {
  readonly cluster: SimCluster
  readonly untilNo: (findProblem: () => unknown) => Promise<void>
}

async function scenario(
  act: (scenario: HostScenario) => Promise<void>,
  { level = 0, started = 6, controllers = 1, brokerConfig = {} } = {}
): Promise<void> {
  const world = new World(1)
  await world.run(async () => {
    const cluster = new SimCluster(world, {
      controllers,
      brokerConfig,
      brokers: 6,
      hosts: [1, 1, 2, 2, 3, 3],
      controllerConfig: { 'initial.feature.level': String(level), 'balance.interval.ms': '500' }
    })
    const checkers = new ClusterCheckers(cluster)
    const untilNo = async (findProblem: () => unknown) => {
      await world.until(() => findProblem() === undefined, 20_000)
      expect(findProblem()).to.equal(undefined)
    }
    const nodes = cluster.nodes.slice(0, controllers + started)
    for (const node of nodes) node.start()
    await untilNo(() => nodes.find(({ isServing }) => !isServing)?.name)
    const { admin } = await cluster.connect()
    await act({ admin, cluster, untilNo })
    checkers.checkAtEnd()
  })
}

describe('host scenarios', function () {
  this.timeout(120_000)

  it('learns the hosts of running brokers at finalization, reports co-located replicas, and balances them', () =>
    scenario(
      async ({ admin, cluster, untilNo }) => {
        await admin.createTopic({ name: 't', assignment: [[1, 2, 3]] })
        expect((await admin.describeCluster()).brokers[1]!.host).to.equal('b2')
        await admin.finalizeUpgrade()
        await untilNo(() => findMissingHostId(cluster, cluster.image!))
        expect((await admin.describeCluster()).brokers[1]!.host).to.equal('h1')
        expect((await admin.describeHealth()).notices?.map(({ code }) => code)).to.deep.equal(['colocated-replicas'])
        await admin.executeBalance()
        await untilNo(() => findPendingMove(cluster.image!) ?? findColocation(cluster))
        expect((await admin.describeHealth()).notices).to.equal(undefined)
      },
      { level: 2 }
    ))

  it('spreads only the internal topics that were created before all hosts were up', () =>
    scenario(
      async ({ admin, cluster, untilNo }) => {
        for (const name of [OFFSETS_TOPIC, 't']) await admin.createTopic({ name, partitions: 4, replicationFactor: 3 })
        cluster.start()
        await untilNo(() => (cluster.isFullyUp ? undefined : cluster.detail))
        await untilNo(() => findPendingMove(cluster.image!) ?? findColocation(cluster, ({ name }) => name !== 't'))
        expect((await admin.describeCluster()).health.colocated).to.equal(4)
      },
      { started: 3 }
    ))

  it('never gives leadership to a sibling while a host shuts down', () =>
    scenario(async ({ admin, cluster, untilNo }) => {
      await admin.createTopic({
        name: 't',
        configs: { 'min.insync.replicas': '2' },
        assignment: [
          [1, 2, 3],
          [2, 1, 3]
        ]
      })
      await admin.waitForTopic('t', 10_000)
      const [reason] = (await admin.canStopHost('h1')).reasons
      expect(reason).to.include({ code: 'under-min-isr', permanent: true })
      const host = cluster.brokers.slice(0, 2)
      for (const node of host) node.stop()
      await untilNo(() => host.find(({ isUp }) => isUp)?.name)
      for (const state of await admin.listPartitions()) expect(state).to.include({ leader: 3, leaderEpoch: 1 })
    }))

  it('does not clear a host whose controller the quorum needs', () =>
    scenario(
      async ({ admin, cluster }) => {
        expect(await admin.canStopHost('c1')).to.deep.equal({ safe: true, reasons: [], warnings: [] })
        cluster.node('c2').kill()
        expect((await admin.canStopHost('c1')).reasons.map(({ code }) => code)).to.deep.equal(['no-majority'])
      },
      { controllers: 3, brokerConfig: { 'broker.host.id': 'c1' } }
    ))

  it('warns of the other nodes that may stop with a host or a broker', () =>
    scenario(async ({ admin }) => {
      const host = await admin.canStopHost('h1')
      const broker = await admin.canStop(1)
      expect([host.safe, broker.safe]).to.deep.equal([true, true])
      expect(host.warnings[0]?.message).to.contain('if controller 1 runs on this host')
      expect(broker.warnings[0]?.message).to.contain('can-stop --host h1')
    }))

  it('keeps the reservation of a host until all of its brokers have stopped', () =>
    scenario(async ({ admin, cluster, untilNo }) => {
      await admin.canStopHost('h3', { reserve: true })
      for (const id of [5, 6]) {
        expect((await admin.canStopHost('h2')).reasons[0]?.code).to.equal('reserved')
        cluster.node(`b${id}`).kill()
        await untilNo(() => (cluster.image!.brokers.get(id)!.fenced ? undefined : 'not fenced'))
      }
      expect(await admin.canStopHost('h2')).to.include({ safe: true })
    }))

  it('decommissions a host, and unregisters its brokers together', () =>
    scenario(async ({ admin, cluster, untilNo }) => {
      const limitMoves = (max: string) =>
        admin.alterConfigs({ scope: 'broker', name: '' }, { set: { 'move.max.concurrent': max } })
      await admin.createTopic({
        name: 't',
        assignment: [
          [5, 1],
          [6, 3],
          [1, 3]
        ]
      })
      await limitMoves('0')
      expect(await admin.decommissionHost('h3')).to.include({ remaining: 2, forgotten: false })
      await admin.resumeHost('h3')
      expect(await admin.decommissionHost('h3', { onlyIfStarted: true }).catch(String)).to.contain('was resumed')
      await limitMoves('4')
      await admin.decommissionHost('h3')
      await untilNo(() => findPendingMove(cluster.image!) ?? findColocation(cluster))
      for (const id of [5, 6]) {
        cluster.retire(cluster.node(`b${id}`))
        await untilNo(() => (cluster.image!.brokers.get(id)!.fenced ? undefined : 'not fenced'))
        expect(await admin.decommissionHost('h3')).to.include({ remaining: 0, forgotten: id === 6 })
      }
      expect([...cluster.image!.brokers.keys()]).to.have.members([1, 2, 3, 4])
    }))
})
