// Tests settings that change while a cluster runs, on virtual time.

import { expect } from 'chai'

import type { Weir } from '../../../src/client/types.ts'
import { failureOf } from '../../support/failures.ts'
import { SimCluster } from './cluster.ts'
import { numbered, produce } from './scenario-records.ts'
import { World } from './world.ts'

type Settings = Readonly<Record<string, string>>

interface Fixture {
  readonly world: World
  readonly cluster: SimCluster
  readonly weir: Weir
  /** Changes cluster-wide settings. */
  readonly alter: (set: Settings) => Promise<unknown>
  /** Returns each running broker's replica of the topic `t`. */
  readonly replicas: () => ReturnType<NonNullable<SimCluster['brokers'][number]['broker']>['replicas']['partitions']>
}

async function withCluster(brokerConfig: Settings, act: (fixture: Fixture) => Promise<void>): Promise<void> {
  const world = new World(1)
  await world.run(async () => {
    const cluster = new SimCluster(world, { brokerConfig })
    cluster.start()
    await world.until(() => cluster.isFullyUp, 10_000)
    const weir = await cluster.connect()
    await weir.admin.createTopic({ name: 't', partitions: 1 })
    await weir.admin.waitForTopic('t', 10_000)
    await act({
      world,
      cluster,
      weir,
      alter: (set) => weir.admin.alterConfigs({ scope: 'broker', name: '' }, { set }),
      replicas: () =>
        cluster.brokers
          .flatMap(({ broker }) => broker?.replicas.partitions() ?? [])
          .filter(({ topic }) => topic === 't')
    })
  })
}

describe('live configuration', () => {
  it("applies the topic defaults of the brokers' files on brokers, in descriptions and in the health report", () =>
    withCluster({ 'min.insync.replicas': '3', 'log.retention.hours': '2160' }, async (fixture) => {
      const { alter, cluster, replicas, weir, world } = fixture
      const described = await weir.admin.describeConfigs({ scope: 'topic', name: 't' })
      expect(described.filter(({ source }) => source === 'static').map(({ key, value }) => [key, value])).to.deep.equal(
        [
          ['min.insync.replicas', '3'],
          ['retention.ms', '7776000000']
        ]
      )
      expect(replicas().map(({ config }) => config['retention.ms'])).to.deep.equal(Array(3).fill(7_776_000_000))
      cluster.brokers[2]!.kill()
      await world.sleep(2_000)
      expect((await weir.admin.describeCluster()).health.underMinIsr).to.equal(1)
      await alter({ 'min.insync.replicas': '2' })
      expect((await weir.admin.describeCluster()).health.underMinIsr).to.equal(0)
      await produce(weir, 't', ['accepted'])
    }))

  it('previews what a shorter retention deletes, also while a broker is down', () =>
    withCluster({}, async ({ cluster, replicas, weir, world }) => {
      await produce(weir, 't', numbered('v', 5))
      await world.sleep(2_000)
      const topic = { scope: 'topic', name: 't' } as const
      const all = { scope: 'broker', name: '' } as const
      const preview = async (...args: Parameters<Weir['admin']['previewRetention']>) =>
        (await weir.admin.previewRetention(...args)).topics
      const everything = [{ topic: 't', partitions: 1, records: 5, sizeBytes: replicas()[0]!.log.sizeBytes }]
      const short = { set: { 'log.retention.ms': '1s' } }
      expect(await preview(all, short)).to.deep.equal(everything)
      expect(await preview({ scope: 'broker', name: '2' }, short)).to.deep.equal([])
      expect(await preview(topic, { set: { 'retention.ms': '1h' } })).to.deep.equal([
        { topic: 't', partitions: 0, records: 0, sizeBytes: 0 }
      ])
      expect(await preview(topic, { set: { 'retention.ms': '30d' } })).to.deep.equal([])

      await weir.admin.alterConfigs(topic, { set: { 'retention.ms': '-1' } })
      expect(await preview(all, short)).to.deep.equal([])
      await weir.admin.alterConfigs(all, short)
      cluster.brokers[2]!.kill()
      expect(await weir.admin.previewRetention(topic, { unset: ['retention.ms'] })).to.deep.equal({
        topics: everything,
        missingBrokers: [3]
      })
      expect(replicas().map(({ log }) => log.logStartOffset)).to.deep.equal([0, 0])
    }))

  it('keeps expired records while the cleanup is paused, and previews what resuming it deletes', () =>
    withCluster({ 'log.retention.check.interval.ms': '200' }, async ({ alter, replicas, weir, world }) => {
      await produce(weir, 't', numbered('v', 5))
      await alter({ 'log.retention.ms': '1s', 'log.cleanup.paused': 'true' })
      await world.sleep(2_000)
      const resume = [{ scope: 'broker', name: '' }, { unset: ['log.cleanup.paused'] }] as const
      expect((await weir.admin.previewRetention(...resume)).topics.map(({ records }) => records)).to.deep.equal([5])
      await weir.admin.alterConfigs(...resume)
      await world.sleep(1_000)
      expect(replicas().map(({ log }) => log.logStartOffset)).to.deep.equal([5, 5, 5])
    }))

  it('applies a new retention and check interval to an existing topic within a second', () =>
    withCluster({}, async ({ alter, replicas, weir, world }) => {
      await produce(weir, 't', numbered('v', 5))
      await world.sleep(2_000)
      await alter({ 'log.retention.ms': '1s', 'log.retention.check.interval.ms': '200ms' })
      await world.sleep(1_000)
      expect(replicas().map(({ log }) => log.logStartOffset)).to.deep.equal([5, 5, 5])
    }))

  it('applies a new rate limit to a compaction that is already running', () =>
    withCluster({ 'log.cleaner.backoff.ms': '100' }, async ({ alter, replicas, weir, world }) => {
      await alter({ 'log.cleaner.io.max.bytes.per.second': '1KB', 'log.segment.bytes': '32KB' })
      for (let count = 0; count < 3; count++) await produce(weir, 't', ['v'.repeat(20_000)])
      await alter({ 'log.cleanup.policy': 'compact' })
      await world.sleep(1_000)
      // The followers wait for the leader.
      expect(replicas().filter(({ log }) => log.compaction.isRunning)).to.have.length(1)
      await alter({ 'log.cleaner.io.max.bytes.per.second': '100MB' })
      await world.sleep(1_000)
      expect(replicas().map(({ log }) => log.compaction.cleanedOffset)).to.deep.equal([2, 2, 2])
    }))

  it('keeps broker and controller settings across a failover and restarts', () =>
    withCluster({}, async ({ alter, cluster, weir, world }) => {
      await alter({ 'num.partitions': '4', 'transaction.max.timeout.ms': '1s' })
      const restarted = [cluster.activeController!, ...cluster.brokers]
      for (const node of restarted) node.kill()
      await world.sleep(1_000)
      for (const node of restarted) node.start()
      await world.sleep(3_000)
      await weir.admin.createTopic({ name: 'u' })
      expect((await weir.admin.describeTopic('u')).partitions).to.have.lengthOf(4)
      const producer = weir.producer({ transactionalId: 'x' })
      const failure = await failureOf(producer.transaction(() => Promise.resolve()))
      expect(String(failure)).to.include('1 to 1000 ms (transaction.max.timeout.ms)')
    }))

  it('starts to rebalance leaders once leader.rebalance.delay.ms is no longer 0', () =>
    withCluster({}, async ({ alter, cluster, world }) => {
      const partition = () => [...cluster.image!.topics.values()][0]!.partitions[0]!
      const preferred = cluster.node(`b${partition().replicas[0]}`)
      await alter({ 'leader.rebalance.delay.ms': '0' })
      preferred.kill()
      await world.sleep(1_000)
      preferred.start()
      await world.sleep(3_000)
      expect(partition().leader).to.not.equal(preferred.id)
      await alter({ 'leader.rebalance.delay.ms': '200ms' })
      await world.sleep(1_500)
      expect(partition().leader).to.equal(preferred.id)
    }))

  it('describes the settings of a broker that takes 3 s to respond', () =>
    withCluster({}, async ({ alter, cluster, weir }) => {
      await alter({ 'broker.session.timeout.ms': '10s', 'broker.fence.on.connection.loss': 'false' })
      cluster.node('b3').pause(3_000)
      const values = await weir.admin.describeConfigs({ scope: 'broker', name: '3' })
      expect(values.find(({ key }) => key === 'broker.id')).to.include({ value: '3' })
    }))

  it('fences a silent broker only after the new session timeout', () =>
    withCluster({}, async ({ alter, cluster, world }) => {
      await alter({ 'broker.session.timeout.ms': '5s', 'broker.fence.on.connection.loss': 'false' })
      cluster.brokers[0]!.kill()
      await world.sleep(4_000)
      expect(cluster.image!.brokers.get(1)!.fenced).to.equal(false)
      await world.sleep(2_000)
      expect(cluster.image!.brokers.get(1)!.fenced).to.equal(true)
    }))
})
