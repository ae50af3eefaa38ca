// Tests that the backup keeps its progress while partitions or brokers fail, and when the cluster shuts down.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import type { Weir } from '../../../../../src/client/types.ts'
import { DEAD_LETTER_TOPIC_KEY } from '../../../../../src/lib/config/keys.ts'
import { NO_LAST_POINT } from '../../../../../src/lib/metadata/backup.ts'
import {
  contents,
  fill,
  localStart,
  restore,
  restoreScenario,
  TIERED,
  type RestoreScenario
} from './restore-scenario.ts'
import { numbered, produce } from '../../scenario-records.ts'

const RARELY = { 'remote.upload.interval.ms': '600000' }

/** Kills the cluster without waiting for a point, and restores it. */
async function rescue({ addCluster, cluster }: RestoreScenario): Promise<Weir> {
  for (const node of cluster.nodes) node.kill()
  const { weir } = await addCluster('r', { brokers: 1 })
  await restore(weir)
  return weir
}

async function values(weir: Weir, topic: string): Promise<string[]> {
  return (await contents(weir, topic)).map((record) => record.split('=')[1]!)
}

async function staleTopics({ admin }: Weir): Promise<string[]> {
  return (await admin.describeBackup()).problems.flatMap(({ code, topic }) => (code === 'stale' ? topic : [])).sort()
}

function commit(weir: Weir, value: string, topics: string[], beforeCommit?: () => void): Promise<void> {
  return weir.producer({ transactionalId: topics.join() }).transaction(async (one) => {
    for (const topic of topics) await one.send({ topic, value })
    beforeCommit?.()
  })
}

/** Finishes at least `count` jobs of the scratch topic. */
async function work({ until }: RestoreScenario, weir: Weir, count: number): Promise<string[]> {
  const jobs: string[] = []
  const worker = weir.worker({ group: 'q', topics: ['scratch'] }, (job) => void jobs.push(job.text()))
  await until(() => jobs.length >= count)
  await worker.close()
  return jobs
}

async function createTopics({ admin }: Weir, names: string[], configs = {}): Promise<void> {
  await admin.createTopic({ name: 'scratch', partitions: 1, replicationFactor: 1, configs })
  for (const name of names) await admin.createTopic({ name, partitions: 1 })
}

describe('the progress of the backup', function () {
  this.timeout(120_000)

  for (const [role, index] of [
    ['the coordinator', 0],
    ['another broker', 2]
  ] as const) {
    it(`is kept while ${role} cannot reach the bucket`, () =>
      restoreScenario({}, async (scenario) => {
        const { backUp, cluster, store, weir, world } = scenario
        await weir.admin.createTopic({ name: 't', partitions: 3 })
        const producer = weir.producer()
        const send = (value: string) =>
          Promise.all([0, 1, 2].map((partition) => producer.send({ topic: 't', partition, value })))
        let packs = 0
        store.onChange.add(({ operation, url }) => {
          if (operation === 'put' && url.endsWith('.pack')) packs++
        })
        await send('old')
        await backUp()
        const affects = ({ host }: { host: string }) => host === cluster.brokers[index]!.name
        const heal = store.inject({ kind: 'hang', affects: (one) => affects(one) && one.operation === 'put' })
        packs = 0
        await send('new')
        await world.sleep(20_000)
        // A coordinator only notices its fault at the end of the first round.
        const wasted = index === 0 ? 2 : 0
        expect(packs).to.be.within(2, 2 + wasted)
        expect(await staleTopics(weir)).to.deep.equal(['t'])
        heal()
        await backUp()
        expect(packs).to.be.at.most(3 + wasted)
        store.inject({ kind: 'denied', affects })
        await send('last')
        await world.sleep(10_000)
        expect(await values(await rescue(scenario), 't')).to.have.length(8)
      }))
  }

  it('includes groups, queues and unrelated transactions while a partition has no leader', () =>
    restoreScenario({}, async (scenario) => {
      const { backUp, cluster, store, weir, world } = scenario
      await createTopics(weir, ['a', 'b'])
      await commit(weir, 'old', ['a', 'scratch'])
      await backUp()
      const heal = store.inject({ kind: 'denied' })
      await produce(weir, 'scratch', ['lost', 'lost'])
      const consumer = weir.consumer({ group: 'g', topics: ['scratch'], from: 'start', autoCommit: false })
      await consumer.poll(20_000)
      await consumer.commit()
      await consumer.close()
      await work(scenario, weir, 3)
      cluster.leaderOf('scratch').kill()
      heal()
      await commit(weir, 'new', ['a', 'b'])
      await world.sleep(12_000)
      const stale = await staleTopics(weir)
      const urls = store.urls()
      await world.sleep(3_000)
      expect(store.urls(), 'the objects of an idle cluster').to.deep.equal(urls)
      const restored = await rescue(scenario)
      expect(await values(restored, 'a')).to.deep.equal(['old', 'new'])
      expect(await values(restored, 'scratch')).to.deep.equal(['old'])
      expect(stale).to.deep.equal(['scratch'])
      await produce(restored, 'scratch', ['next'])
      const records = await restored.consumer({ group: 'g', topics: ['scratch'], from: 'start' }).poll(20_000)
      expect(records.map(({ offset }) => offset)).to.deep.equal([2])
      expect(await work(scenario, restored, 1)).to.deep.equal(['next'])
    }))

  for (const isNamed of [true, false]) {
    it(`has no dead job whose letter is missing from a stale${isNamed ? '' : ', former'} dead-letter topic`, () =>
      restoreScenario({}, async (scenario) => {
        const { backUp, cluster, store, until, weir, world } = scenario
        const queue = { scope: 'group', name: 'q' } as const
        const rejectJob = async (side: Weir) => {
          await side.admin.alterConfigs(queue, { set: { [DEAD_LETTER_TOPIC_KEY]: 'scratch' } })
          const worker = side.worker({ group: 'q', topics: ['a'] }, (job) => job.reject('no'))
          await until(async () => (await side.admin.describeQueue('q').catch(noop))?.dead === 1)
          await worker.close()
        }
        await createTopics(weir, ['a'])
        await produce(weir, 'a', ['job'])
        await backUp()
        const heal = store.inject({ kind: 'denied' })
        await rejectJob(weir)
        if (!isNamed) await weir.admin.alterConfigs(queue, { unset: [DEAD_LETTER_TOPIC_KEY] })
        cluster.leaderOf('scratch').kill()
        heal()
        await world.sleep(12_000)
        expect(await staleTopics(weir)).to.include('scratch')
        const restored = await rescue(scenario)
        await rejectJob(restored)
        expect(await values(restored, 'scratch')).to.deep.equal(['job'])
      }))
  }

  it('leaves out whatever transactions connect with a stale partition, until it recovers', () =>
    restoreScenario({}, async (scenario) => {
      const { addCluster, backUp, cluster, store, weir, world } = scenario
      await createTopics(weir, ['a', 'b', 'c'])
      await backUp()
      const heal = store.inject({ kind: 'denied' })
      await commit(weir, 'first', ['a', 'scratch'])
      await world.sleep(500)
      const leader = cluster.leaderOf('scratch')
      leader.kill()
      heal()
      await world.sleep(10_000)
      await commit(weir, 'second', ['a', 'b'])
      await commit(weir, 'third', ['c'])
      await world.sleep(3_000)
      expect(await staleTopics(weir)).to.deep.equal(['a', 'b', 'scratch'])
      const side = await addCluster('s', { brokers: 1, brokerConfig: { 'remote.storage.url': 's3://bucket/side' } })
      expect(await restore(side.weir)).to.include('stale')
      expect(await contents(side.weir, 'a', 'b', 'c', 'scratch')).to.deep.equal(['c-0@0=third'])
      leader.start()
      await backUp()
      expect(await contents(await rescue(scenario), 'a', 'b', 'c', 'scratch')).to.have.length(5)
    }))

  it('continues for topics without transactions while a commit cannot get its markers', () =>
    restoreScenario({}, async (scenario) => {
      const { backUp, cluster, weir, world } = scenario
      await createTopics(weir, ['a', 'plain'])
      await backUp()
      await commit(weir, 'half', ['a', 'scratch'], () => cluster.leaderOf('scratch').kill())
      await produce(weir, 'plain', ['new'])
      await world.sleep(20_000)
      expect(await values(weir, 'a')).to.deep.equal(['half'])
      expect(await contents(await rescue(scenario), 'a', 'plain', 'scratch')).to.deep.equal(['plain-0@0=new'])
    }))

  it('has no point that includes a formerly excluded topic without its half of a transaction', () =>
    restoreScenario({}, async ({ backUp, cluster, weir, world }) => {
      await createTopics(weir, ['a'], { 'remote.backup.enable': 'false' })
      await commit(weir, 'half', ['a', 'scratch'])
      await backUp()
      cluster.leaderOf('scratch').kill()
      await backUp()
      await weir.admin.alterConfigs({ scope: 'topic', name: 'scratch' }, { unset: ['remote.backup.enable'] })
      await world.sleep(5_000)
      const { leftOut, problems } = await weir.admin.describeBackup()
      expect([...leftOut, ...problems].map(({ code }) => code)).to.deep.equal(['excluded', 'partition'])
    }))

  it('keeps the tier and the packs of a stale partition after its last complete point has expired', () =>
    restoreScenario({ brokerConfig: { 'remote.backup.retention.ms': '1000' } }, async (scenario) => {
      const { backUp, cluster, store, until, weir, world } = scenario
      await createTopics(weir, ['a', 'b'], TIERED)
      await fill(weir, 'scratch', 12)
      await until(() => localStart(scenario, 'scratch') >= 8)
      await backUp()
      const expected = await contents(weir, 'scratch')
      const { name } = cluster.leaderOf('scratch')
      store.inject({
        kind: 'denied',
        affects: ({ host, operation, url }) => host === name && operation === 'put' && url.includes('/backup/')
      })
      await fill(weir, 'scratch', 20)
      await weir.admin.trimPartition({ topic: 'scratch', partition: 0 }, 20)
      await world.sleep(20_000)
      expect(await staleTopics(weir)).to.deep.equal(['scratch'])
      expect(await contents(await rescue(scenario), 'scratch')).to.deep.equal(expected)
    }))

  it('does not advance one half of a mirrored transaction', () =>
    restoreScenario({}, async (scenario) => {
      const { addCluster, backUp, cluster, store, weir, world } = scenario
      const source = await addCluster('s', { brokers: 1, brokerConfig: { 'remote.storage.url': '' } })
      for (const name of ['t', 'plain']) await source.weir.admin.createTopic({ name, partitions: 3 })
      await weir.admin.createMirror({ name: 'm', source: { bootstrap: [source.cluster.brokers[0]!.kafkaAddress] } })
      await weir.admin.waitForMirror('m')
      await backUp()
      store.inject({ kind: 'denied', affects: ({ host }) => host === cluster.brokers[2]!.name })
      await source.weir.producer({ transactionalId: 'p' }).transaction(async (one) => {
        for (const partition of [0, 1, 2]) await one.send({ topic: 't', partition, value: '' })
      })
      for (const partition of [0, 1, 2]) await source.weir.producer().send({ topic: 'plain', partition, value: '' })
      await world.sleep(6_000)
      const restored = await rescue(scenario)
      expect(await contents(restored, 't')).to.deep.equal([])
      expect(await contents(restored, 'plain')).to.have.length(2)
    }))

  it('replaces corrupt indexes, metadata and markers of an idle cluster without uploading records again', () =>
    restoreScenario({ brokers: 1, brokerConfig: { 'remote.backup.retention.ms': '8000' } }, async (scenario) => {
      const { backUp, store, until, weir } = scenario
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      await produce(weir, 't', ['a'])
      await backUp()
      const newest = (suffix: string) => store.urls().findLast((url) => url.endsWith(suffix))!
      const pack = newest('.pack')
      for (const suffix of ['.index', '.metadata', '.point']) {
        const url = newest(suffix)
        store.objects.delete(`${url}.copy`)
        store.objects.set(
          url,
          store.objects.get(url)!.map((byte, at) => (at === 20 ? byte ^ 1 : byte))
        )
        await until(() => newest(suffix) !== url)
        await backUp()
      }
      expect(newest('.pack')).to.equal(pack)
      expect(await values(await rescue(scenario), 't')).to.deep.equal(['a'])
    }))

  it('restores a partial point from the copy of its overriding index, and never without one', () =>
    restoreScenario({}, async (scenario) => {
      const { addCluster, backUp, cluster, store, until, weir } = scenario
      await createTopics(weir, ['t'])
      await commit(weir, 'old', ['scratch', 't'])
      await backUp()
      const heal = store.inject({ kind: 'denied' })
      await commit(weir, 'new', ['scratch', 't'])
      cluster.leaderOf('scratch').kill()
      heal()
      await until(async () => (await staleTopics(weir)).includes('t'))
      for (const node of cluster.nodes) node.kill()
      const overriding = [...store.objects].filter(([url]) => url.endsWith('.overriding.index'))
      for (const [url] of overriding) store.lose(url)
      const next = (await addCluster('r', { brokers: 1 })).weir
      const hint = await restore(next, { acceptLoss: true }).then(
        () => 'restored',
        (error: { hint: string }) => error.hint
      )
      expect(hint).to.include('restore an earlier point')
      for (const [url, bytes] of overriding) store.objects.set(`${url}.copy`, bytes)
      await restore(next)
      expect([await values(next, 'scratch'), await values(next, 't')]).to.deep.equal([['old'], ['old']])
    }))

  it('waits for an upload that takes minutes', () =>
    restoreScenario({ brokers: 1, brokerConfig: { 'remote.storage.timeout.ms': '10000' } }, async (scenario) => {
      const { backUp, store, weir, world } = scenario
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      await backUp()
      store.bytesPerSecond = 7_500
      await weir.producer({ compression: 'none' }).send({ topic: 't', value: 'slow'.padEnd(900_000) })
      await world.sleep(130_000)
      store.bytesPerSecond = Infinity
      expect(await values(await rescue(scenario), 't')).to.deep.equal(['slow'])
    }))

  it('warns at a shutdown that cannot take a last point, without waiting for a bucket that hangs', () =>
    restoreScenario(
      { brokers: 1, brokerConfig: { 'drain.timeout.ms': '200', 'remote.storage.timeout.ms': '60000' } },
      async ({ backUp, cluster, store, until, weir }) => {
        await backUp()
        store.inject({ kind: 'hang' })
        await weir.admin.createTopic({ name: 't', partitions: 1 })
        const broker = cluster.brokers[0]!
        broker.stop()
        await until(() => !broker.isUp, 12_000)
        expect([...broker.loggedProblems]).to.include(NO_LAST_POINT)
      }
    ))

  for (const brokers of [1, 3]) {
    it(`ends with a last point when all of ${brokers} brokers shut down at once`, () =>
      restoreScenario({ brokers, brokerConfig: { ...RARELY, 'drain.timeout.ms': '200' } }, async (scenario) => {
        const { cluster, until, weir } = scenario
        await weir.admin.createTopic({ name: 't', partitions: 1 })
        await until(async () => (await weir.admin.describeBackup()).ageMeasured)
        await produce(weir, 't', numbered('v', 3))
        for (const broker of cluster.brokers) broker.stop()
        await until(() => cluster.brokers.every(({ isUp }) => !isUp), 5_000)
        expect(cluster.brokers.flatMap(({ loggedProblems }) => [...loggedProblems])).to.not.include(NO_LAST_POINT)
        expect(await values(await rescue(scenario), 't')).to.deep.equal(numbered('v', 3))
      }))
  }
})
