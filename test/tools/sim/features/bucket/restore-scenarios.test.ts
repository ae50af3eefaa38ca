// Tests what a restore from the bucket brings back.

import { expect } from 'chai'

import { deferred, noop } from '../../../../../src/lib/base/async.ts'
import type { Weir } from '../../../../../src/client/types.ts'
import { topicByName } from '../../../../../src/lib/metadata/image.ts'
import { BUCKET_URL } from './bucket-scenario.ts'
import { contents, fill, localStart, restore, restoreScenario, TIERED } from './restore-scenario.ts'
import { drain, numbered, produce, valuesOf } from '../../scenario-records.ts'
import { queuesOf } from '../queue/queues-of.ts'

const UNPAUSE = [{ scope: 'broker', name: '' }, { unset: ['log.cleanup.paused'] }] as const

async function range({ admin }: Weir, topic: string): Promise<number[]> {
  return [...(await admin.offsets(topic, 'start')), ...(await admin.offsets(topic, 'end'))].map(({ offset }) => offset)
}

describe('a restored cluster', function () {
  this.timeout(120_000)

  it('has the same records at the same offsets, even with one broker and no bucket', () =>
    restoreScenario({}, async (old) => {
      const { addCluster, destroy, until, weir } = old
      const topics = { plain: {}, tiered: TIERED, excluded: { ...TIERED, 'remote.backup.enable': 'false' } }
      for (const [name, configs] of Object.entries(topics)) {
        await weir.admin.createTopic({ name, partitions: 1, configs: { ...configs, 'min.insync.replicas': '2' } })
        await produce(weir, name, numbered('v', 10))
        await fill(weir, name, 30)
      }
      await until(() => localStart(old, 'tiered') > 20)
      for (const topic of ['plain', 'tiered']) await weir.admin.trimPartition({ topic, partition: 0 }, 4)
      const before = await contents(weir, 'plain', 'tiered')
      await destroy()
      const next = await addCluster('r', { brokers: 1, brokerConfig: { 'remote.storage.url': '' } })
      expect(await restore(next.weir)).to.have.members([
        'replication-factor',
        'excluded',
        'no-bucket',
        'cleanup-paused'
      ])
      expect(await contents(next.weir, ...Object.keys(topics)))
        .to.deep.equal(before)
        .and.have.length(72)
      expect(localStart(next, 'tiered')).to.equal(4)
      for (const topic of Object.keys(topics)) {
        await produce(next.weir, topic, ['new'])
        expect(await range(next.weir, topic), topic).to.deep.equal([topic === 'excluded' ? 40 : 4, 41])
      }
    }))

  it('aborts open transactions, and resumes groups at once without their old members', () =>
    restoreScenario({}, async ({ addCluster, destroy, weir }) => {
      await weir.admin.createTopic({ name: 'in', partitions: 1 })
      await weir.admin.createTopic({ name: 'out', partitions: 2 })
      await produce(weir, 'in', ['a'])
      const consumer = weir.consumer({ group: 'g', topics: ['in'], from: 'start', autoCommit: false })
      expect(valuesOf(await consumer.poll(20_000))).to.deep.equal(['a'])
      const producer = weir.producer({ transactionalId: 'x' })
      await producer.transaction((transaction) => {
        for (const partition of [0, 1]) void transaction.send({ topic: 'out', partition, value: 'a' })
        transaction.commitOffsets(consumer)
      })
      await produce(weir, 'in', ['b'])
      const written = deferred<unknown>()
      producer
        .transaction(async (transaction) => {
          written.resolve(await transaction.send({ topic: 'out', partition: 0, value: 'open' }))
          await deferred().promise
        })
        .catch(noop)
      await written.promise
      await destroy()
      const next = await addCluster('r', { brokerConfig: { 'offsets.topic.num.partitions': '3' } })
      await next.weir.admin.describeGroup('g').catch(noop)
      await restore(next.weir)
      expect((await next.weir.admin.describeGroup('g')).members).to.deep.equal([])
      await next.weir
        .producer({ transactionalId: 'x' })
        .transaction((transaction) => transaction.send({ topic: 'out', partition: 0, value: 'b' }))
      expect(await drain(next.weir.consumer({ group: 'g', topics: ['in'], from: 'start' }))).to.deep.equal(['b'])
      expect(await contents(next.weir, 'out')).to.deep.equal(['out-0@0=a', 'out-0@4=b', 'out-1@0=a'])
    }))

  it('does not mistake an early producer for the old producer with the same id', () =>
    restoreScenario({ brokers: 1 }, async (old) => {
      const { addCluster, destroy, until, weir } = old
      const first = weir.producer()
      for (const [name, configs] of Object.entries({ plain: {}, tiered: TIERED })) {
        await weir.admin.createTopic({ name, partitions: 1, configs })
        await first.send({ topic: name, value: 'old' })
        await fill(weir, name, 20)
      }
      await until(() => localStart(old, 'tiered') > 0)
      await destroy()
      const next = await addCluster('r', { brokers: 1 })
      const early = next.weir.producer()
      await next.weir.admin.createTopic({ name: 'trial', partitions: 1 })
      await early.send({ topic: 'trial', value: '' })
      await next.weir.admin.deleteTopic('trial', { purge: true })
      await restore(next.weir)
      for (const topic of ['plain', 'tiered']) expect((await early.send({ topic, value: 'new' })).offset).to.equal(21)
      await produce(next.weir, 'plain', ['late'])
      const ids = (await next.weir.admin.describeProducers({ topic: 'plain', partition: 0 })).map(
        (one) => one.producerId
      )
      expect(Math.min(...ids)).to.equal(0)
      expect(Math.max(...ids)).to.be.above(1e10)
    }))

  it('keeps a delayed job whose topic was not marked yet at the restore point', () =>
    restoreScenario({}, async ({ addCluster, cluster, destroy, weir, world }) => {
      await weir.admin.createTopic({ name: 'jobs', partitions: 1 })
      for (const { broker } of cluster.brokers) queuesOf(broker!).jobTopics.needsMark = () => false
      await weir.producer().send({ topic: 'jobs', value: 'delayed', delayMs: 3_600_000 })
      await destroy()
      const next = await addCluster('r', { brokerConfig: { 'log.retention.check.interval.ms': '500' } })
      await restore(next.weir)
      await next.weir.admin.alterConfigs({ scope: 'broker', name: '' }, { unset: ['log.cleanup.paused'] })
      await next.weir.admin.alterConfigs({ scope: 'topic', name: 'jobs' }, { set: { 'retention.ms': '1' } })
      await world.sleep(3_000)
      expect(await contents(next.weir, 'jobs')).to.deep.equal(['jobs-0@0=delayed'])
    }))

  it('keeps finished, delayed, running and dead jobs apart', () =>
    restoreScenario({}, async ({ addCluster, destroy, until, weir, world }) => {
      await weir.admin.createTopic({ name: 'jobs', partitions: 1 })
      const producer = weir.producer()
      const dueMs = world.nowMs + 45_000
      await producer.send({ topic: 'jobs', value: 'delayed', delayMs: 45_000 })
      await produce(weir, 'jobs', ['done', 'dead', 'running'])
      const queue = { topics: ['jobs'], group: 'q', concurrency: 4 }
      const worker = weir.worker(queue, async (job) => {
        if (job.text() === 'dead') job.reject('no')
        if (job.text() === 'running') await deferred().promise
      })
      worker.closed.catch(noop)
      const countDead = async ({ admin }: Weir) => (await admin.listJobs('q', { state: 'dead' })).jobs.length
      await until(async () => (await countDead(weir).catch(noop)) === 1)
      await world.sleep(2_000)
      await destroy()
      const next = await addCluster('r')
      await restore(next.weir)
      expect(await countDead(next.weir)).to.equal(1)
      const runs: string[] = []
      next.weir.worker(
        queue,
        (job) => void runs.push(job.text() === 'delayed' && world.nowMs < dueMs - 1_000 ? 'early' : job.text())
      )
      await until(() => runs.length >= 2)
      expect(runs).to.have.members(['running', 'delayed'])
      await next.weir.admin.redriveQueue('q')
      await until(() => runs.includes('dead'))
    }))

  it('keeps deleted keys deleted, and cleans up with the old defaults only when the operator says so', () =>
    restoreScenario(
      { brokerConfig: { 'log.cleanup.policy': 'compact', 'log.cleaner.backoff.ms': '500' } },
      async ({ addCluster, backUp, destroy, until, weir, world }) => {
        const configs = { 'segment.bytes': '1024', 'delete.retention.ms': '1000', 'min.cleanable.dirty.ratio': '0' }
        await weir.admin.createTopic({ name: 'kept', partitions: 1, configs })
        await weir.producer().send({ topic: 'kept', key: 'gone', value: 'deleted' })
        await backUp()
        await weir.producer().send({ topic: 'kept', key: 'gone', value: null })
        await until(async () => {
          await fill(weir, 'kept', 6)
          await world.sleep(1_000)
          return !/deleted|null/.test((await contents(weir, 'kept')).join())
        })
        await weir.admin.createTopic({
          name: 'brief',
          partitions: 1,
          configs: { 'cleanup.policy': 'delete', 'retention.ms': '20000' }
        })
        await produce(weir, 'brief', ['a'])
        const before = await contents(weir, 'kept', 'brief')
        await destroy()
        await world.sleep(30_000)
        const next = await addCluster('r', { brokerConfig: { 'log.cleaner.backoff.ms': '500' } })
        await restore(next.weir)
        await world.sleep(5_000)
        const after = await contents(next.weir, 'kept', 'brief')
        expect(after).to.include.members(before)
        expect(after.includes('kept-0@0=deleted') && !after.includes('kept-0@1=null')).to.equal(false)
        await next.weir.admin.alterConfigs(...UNPAUSE)
        await fill(next.weir, 'kept', 30)
        await until(async () => (await range(next.weir, 'brief'))[0] === 1)
        await until(async () => (await contents(next.weir, 'kept')).length <= 10)
      }
    ))

  it('has its mirrors paused, and continues them without a gap', () =>
    restoreScenario({}, async ({ addCluster, backUp, destroy, until, weir }) => {
      const source = await addCluster('s', { brokers: 1, brokerConfig: { 'remote.storage.url': '' } })
      await source.weir.admin.createTopic({ name: 't', partitions: 1 })
      await produce(source.weir, 't', ['a', 'b'])
      await weir.admin.createMirror({ name: 'm', source: { bootstrap: [source.cluster.brokers[0]!.kafkaAddress] } })
      await weir.admin.waitForMirror('m')
      await backUp()
      const { leftOut } = await weir.admin.describeBackup()
      expect(leftOut.find(({ topic }) => topic === 't')?.code).to.equal('mirrored')
      await destroy()
      await produce(source.weir, 't', ['c'])
      const next = await addCluster('r')
      expect(await restore(next.weir)).to.include.members(['mirror', 'mirrored'])
      expect(await contents(next.weir, 't')).to.have.length(2)
      expect(await produce(next.weir, 't', ['x']).catch(String)).to.match(/read-only/)
      await next.weir.admin.resumeMirror('m')
      await until(async () => (await range(next.weir, 't'))[1] === 3)
      await next.weir.admin.promoteMirror('m', { waitMs: 60_000 })
      await produce(next.weir, 't', ['d'])
      expect(await contents(next.weir, 't')).to.deep.equal(['t-0@0=a', 't-0@1=b', 't-0@2=c', 't-0@3=d'])
      await destroy(next)
      const last = await addCluster('q', { brokers: 1 })
      expect(await restore(last.weir))
        .to.not.include('mirror')
        .and.not.include('mirrored')
      await produce(last.weir, 't', ['e'])
      expect(await contents(last.weir, 't')).to.have.length(5)
    }))

  it('can itself be restored, from a copy of the bucket too, and never changes the objects of its predecessors', () =>
    restoreScenario({}, async (first) => {
      const { addCluster, destroy, store, until, weir, world } = first
      await weir.admin.createTopic({ name: 't', partitions: 1, configs: TIERED })
      await fill(weir, 't', 30)
      await until(() => localStart(first, 't') > 10)
      const { archiveId } = await weir.admin.describeBackup()
      await destroy()
      const changed: string[] = []
      store.onChange.add(({ host, url }) => {
        if (/^[rq]/.test(host) && url.includes(archiveId)) changed.push(url)
      })
      const second = await addCluster('r')
      await restore(second.weir)
      await second.weir.admin.alterConfigs(...UNPAUSE)
      await fill(second.weir, 't', 30)
      await until(() => localStart(second, 't') > 40)
      const before = await contents(second.weir, 't')
      await destroy(second)
      const from = 's3://other/copy'
      for (const url of store.urls()) store.objects.set(url.replace(BUCKET_URL, from), store.objects.get(url)!)
      store.inject({ kind: 'denied', affects: ({ url }) => url.startsWith(BUCKET_URL) })
      const third = await addCluster('q', {
        brokerConfig: { 'remote.storage.url': from, 'remote.backup.retention.ms': '0' }
      })
      await restore(third.weir, { from })
      expect(await contents(third.weir, 't'))
        .to.deep.equal(before)
        .and.have.length(60)
      const [earlier, later] = [second, third].map(
        ({ cluster }) => topicByName(cluster.image!, 't')!.partitions[0]!.leaderEpoch
      )
      expect(later).to.be.above(earlier! + 1_000_000)
      await third.weir.admin.alterConfigs(...UNPAUSE)
      await third.weir.admin.trimPartition({ topic: 't', partition: 0 }, 60)
      await world.sleep(20_000)
      expect(changed).to.deep.equal([])
    }))
})
