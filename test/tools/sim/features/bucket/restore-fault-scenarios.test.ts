// Tests how a restore selects its point, what it rejects, and that it survives crashes and a faulty bucket.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { OFFSETS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import { BUCKET_URL } from './bucket-scenario.ts'
import { COMPACTED_TOPIC } from '../../checkers/keyed-history.ts'
import { contents, fill, localStart, restore, restoreScenario, TIERED } from './restore-scenario.ts'
import { drain, produce } from '../../scenario-records.ts'

const SEEDS = [1, 2, 3]

describe('a restore', function () {
  this.timeout(120_000)

  it('suggests a time and an archive that work', () =>
    restoreScenario({ brokers: 1 }, async ({ addCluster, backUp, weir }) => {
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      await backUp()
      const { archiveId, oldest } = await weir.admin.describeBackup()
      const next = await addCluster('r', { brokers: 1 })
      const hint = (options: Parameters<typeof restore>[1], target = next.weir) =>
        restore(target, options).then(String, (error: { hint: string }) => error.hint)
      const atMs = Date.parse(/\S+Z/.exec(await hint({ atMs: 1 }))?.[0] ?? '')
      expect(atMs).to.be.within(oldest!.timeMs, oldest!.timeMs + 999)
      expect(await hint({ from: `${BUCKET_URL}/${archiveId}` })).to.include(`${BUCKET_URL} --archive ${archiveId}`)
      expect(await hint({}, weir)).to.include('new, empty cluster')
    }))

  it('warns of the old cluster only if that has written after the restored point', () =>
    restoreScenario({ brokers: 1 }, async ({ addCluster, backUp, until, weir, world }) => {
      const next = await addCluster('r', { brokers: 1 })
      const warns = async () =>
        JSON.stringify(await next.weir.admin.describeHealth()).includes('another cluster also writes')
      await backUp(next)
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      await backUp()
      await until(warns)
      await restore(next.weir)
      await world.sleep(3_000)
      expect(await warns()).to.equal(false)
      await produce(weir, 't', ['late'])
      await until(warns)
    }))

  it('has what a wait for the backup has confirmed, although the previous coordinator had a fast clock', () =>
    restoreScenario({}, async ({ addCluster, backUp, cluster, destroy, store, weir, world }) => {
      cluster.node('b1').clock.jumpWall(600_000)
      await weir.admin.createTopic({ name: 't', assignment: [[2, 3]] })
      await backUp()
      const heal = store.inject({ kind: 'denied' })
      cluster.node('b1').kill()
      await produce(weir, 't', ['a'])
      await Promise.all([destroy(), world.sleep(20_000).then(heal)])
      const next = await addCluster('r', { brokers: 1 })
      await restore(next.weir)
      expect(await contents(next.weir, 't')).to.deep.equal(['t-0@0=a'])
    }))

  it('names the original archive if it selects what may have been a rehearsal', () =>
    restoreScenario({ brokers: 1 }, async ({ addCluster, backUp, destroy, weir }) => {
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      await backUp()
      const { archiveId } = await weir.admin.describeBackup()
      const rehearsal = await addCluster('r', { brokers: 1 })
      expect(await restore(rehearsal.weir)).to.not.include('successor')
      await destroy(rehearsal)
      const next = await addCluster('q', { brokers: 1 })
      const { warnings } = await next.weir.admin.restoreCluster({ from: BUCKET_URL, validateOnly: true })
      expect(warnings[0]!.message).to.include(`--archive ${archiveId}`)
      expect(await restore(next.weir, { archiveId })).to.not.include('successor')
    }))

  it('selects topics, a time and an archive, and rejects what it cannot do', () =>
    restoreScenario({ brokers: 1 }, async ({ addCluster, backUp, store, weir }) => {
      for (const name of ['a', 'b']) await weir.admin.createTopic({ name, partitions: 1 })
      await produce(weir, 'a', ['early'])
      await backUp()
      const { archiveId, newest } = await weir.admin.describeBackup()
      await produce(weir, 'a', ['late'])
      await weir.admin.deleteTopic('a')
      await backUp()
      const next = await addCluster('r', { brokers: 1 })
      const other = await addCluster('q', { brokers: 1 })
      const failure = (options: Parameters<typeof restore>[1], target = next.weir) =>
        restore(target, options).catch(String)
      expect(await failure({ from: 's3://bucket/none' })).to.match(/has no restore point/)
      expect(await failure({ atMs: 1 })).to.match(/the oldest restore point .* \d{4}-\d\d-\d\dT[\d:]{8}Z/)
      expect(await failure({ archiveId: '../x' })).to.match(/invalid archive id/)
      expect(await failure({ topics: ['a'] })).to.match(/has no topic a/)
      expect(await failure({ archiveId }, weir)).to.match(/its own backup/)
      const heal = store.inject({ kind: 'denied' })
      expect(await failure({})).to.match(/cannot list s3:/)
      heal()
      await next.weir.admin.restoreCluster({ from: BUCKET_URL, validateOnly: true })
      expect((await next.weir.admin.describeRestore()).state).to.equal('none')
      const selection = { topics: ['a'], atMs: newest!.timeMs }
      await restore(next.weir, selection)
      await restore(next.weir, selection)
      expect([...next.cluster.image!.topicIdByName.keys()]).to.deep.equal(['a'])
      expect(await contents(next.weir, 'a')).to.deep.equal(['a-0@0=early'])
      expect(await failure({})).to.match(/already has a restore/)
      await backUp(next)
      expect(await failure({}, other.weir))
        .to.match(/several archives/)
        .and.include(archiveId)
      await other.weir.admin.createTopic({ name: 'c', partitions: 1 })
      expect(await failure({ archiveId }, other.weir)).to.match(/needs an empty cluster/)
      // An undelete would return the topic without its group offsets and dead jobs.
      await other.weir.admin.deleteTopic('c')
      expect(await failure({ archiveId }, other.weir)).to.match(/deleted topics: 1/)
      await other.weir.admin.purgeDeletedTopic('c')
      await restore(other.weir, { archiveId })
    }))

  it('names a missing object, serves nothing of its partition, and continues when it is back', () =>
    restoreScenario({}, async ({ addCluster, destroy, store, until, weir }) => {
      for (const name of ['t', 'dropped']) {
        await weir.admin.createTopic({ name, partitions: 1 })
        await fill(weir, name, 5)
      }
      await destroy()
      const packs = [...store.objects].filter(([url]) => url.endsWith('.pack'))
      for (const [url] of packs) store.objects.delete(url)
      const next = await addCluster('r')
      const { admin } = next.weir
      await admin.restoreCluster({ from: BUCKET_URL })
      await until(async () =>
        (await admin.describeRestore()).problems.some(({ message }) => /t-0.*\.pack/.test(message))
      )
      const sent = next.weir.producer().send({ topic: 't', value: 'new' })
      expect(await admin.offsets('t', 'end').catch(noop)).to.equal(undefined)
      await admin.deleteTopic('dropped')
      for (const [url, bytes] of packs) store.objects.set(url, bytes)
      await admin.waitForRestore({ timeoutMs: 60_000 })
      expect((await sent).offset).to.equal(5)
      // An undelete would return the topic without its records.
      expect(next.cluster.image!.deletedTopics.size).to.equal(0)
    }))

  it('continues without the broker that drove it, and names the topics that need that broker', () =>
    restoreScenario({}, async ({ addCluster, destroy, store, until, weir }) => {
      for (const minIsr of ['2', '3']) {
        await weir.admin.createTopic({ name: `t${minIsr}`, partitions: 1, configs: { 'min.insync.replicas': minIsr } })
        await fill(weir, `t${minIsr}`, 3)
      }
      await destroy()
      const next = await addCluster('r')
      const { admin } = next.weir
      const driver = next.cluster.brokers[0]!
      const heal = store.inject({ kind: 'denied', affects: () => next.cluster.image!.restore !== undefined })
      await admin.restoreCluster({ from: BUCKET_URL })
      await until(async () => (await admin.describeRestore()).problems[0]?.code === 'metadata')
      driver.kill()
      heal()
      await until(async () => {
        const { problems, restoredPartitions } = await admin.describeRestore()
        return restoredPartitions === 1 && /t3-0 .*min.insync.replicas=3/.test(problems[0]?.message ?? '')
      })
      expect(await contents(next.weir, 't2')).to.have.length(3)
      driver.start()
      await admin.waitForRestore({ timeoutMs: 60_000 })
      expect(await contents(next.weir, 't3')).to.have.length(3)
    }))

  it('gives up the records from a lost object on, once the operator excludes the topic', () =>
    restoreScenario({}, async ({ addCluster, backUp, destroy, store, until, weir }) => {
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      await produce(weir, 't', ['intact'])
      await backUp()
      const intact = new Set(store.urls())
      await fill(weir, 't', 12)
      const group = { group: 'g', topics: ['t'], from: 'start' } as const
      const consumer = weir.consumer(group)
      await drain(consumer)
      await consumer.commit()
      await consumer.close()
      await destroy()
      for (const url of store.urls()) if (url.endsWith('.pack') && !intact.has(url)) store.objects.delete(url)
      const next = await addCluster('r')
      const { admin } = next.weir
      await admin.restoreCluster({ from: BUCKET_URL })
      for (const name of ['t', OFFSETS_TOPIC]) {
        await until(async () => (await admin.describeRestore()).problems.some(({ topic }) => topic === name))
        await admin.alterConfigs({ scope: 'topic', name }, { set: { 'remote.backup.enable': 'FALSE' } })
      }
      await admin.waitForRestore({ timeoutMs: 60_000 })
      expect((await next.weir.producer().send({ topic: 't', partition: 0, value: 'new' })).offset).to.equal(13)
      expect(await drain(next.weir.consumer(group))).to.have.members(['intact', 'new'])
      await backUp(next)
      expect((await admin.describeBackup()).leftOut.map(({ topic }) => topic)).to.have.members(['t', OFFSETS_TOPIC])
    }))

  it('keeps a log start inside a batch and the gaps of compaction across a power loss', () =>
    restoreScenario({ brokerConfig: { 'log.cleaner.backoff.ms': '200' } }, async (old) => {
      const { addCluster, destroy, store, until, weir } = old
      const topics = ['trimmed', COMPACTED_TOPIC]
      const configs = { 'cleanup.policy': 'compact', 'segment.bytes': '1024', 'min.cleanable.dirty.ratio': '0' }
      const heal = store.inject({ kind: 'denied' })
      await weir.admin.createTopic({ name: 'trimmed', partitions: 1 })
      await weir.admin.createTopic({ name: COMPACTED_TOPIC, partitions: 1, configs })
      const producer = weir.producer({ lingerMs: 100 })
      await Promise.all(['a', 'b', 'c'].map((value) => producer.send({ topic: 'trimmed', value })))
      await weir.admin.trimPartition({ topic: 'trimmed', partition: 0 }, 1)
      await fill(weir, COMPACTED_TOPIC, 41)
      await until(async () => (await contents(weir, COMPACTED_TOPIC)).length === 6)
      const before = await contents(weir, ...topics)
      heal()
      await destroy()
      const next = await addCluster('r')
      await restore(next.weir)
      for (const node of next.cluster.nodes) node.losePower()
      next.cluster.start()
      await until(() => next.cluster.isFullyUp)
      await destroy(next)
      const last = await addCluster('q', { brokers: 1 })
      await restore(last.weir)
      expect(await contents(last.weir, ...topics)).to.deep.equal(before)
    }))

  for (const seed of SEEDS) {
    it(`survives power losses and a faulty bucket (seed ${seed})`, () =>
      restoreScenario({ seed }, async (old) => {
        const { addCluster, backUp, destroy, store, until, weir, world } = old
        const topics = ['plain', 'tiered']
        for (const name of topics)
          await weir.admin.createTopic({ name, partitions: 2, configs: name === 'tiered' ? TIERED : {} })
        for (const broker of old.cluster.brokers) {
          await weir.admin.drainBroker(broker.id)
          for (const name of topics) await fill(weir, name, 11)
          await backUp()
          await weir.admin.resumeBroker(broker.id)
        }
        await weir.admin.trimPartition({ topic: 'plain', partition: 0 }, 3)
        const consumer = weir.consumer({ group: 'g', topics, from: 'start' })
        await drain(consumer)
        await consumer.commit()
        await produce(weir, 'plain', ['unread'])
        await until(() => localStart(old, 'tiered') > 0)
        const before = await contents(weir, ...topics)
        await destroy()
        const next = await addCluster('r')
        await next.weir.admin.restoreCluster({ from: BUCKET_URL })
        const random = world.random.fork('restore faults')
        const heals = (['corrupt', 'short', 'unavailable', 'slow'] as const).map((kind) =>
          store.inject({ kind, delayMs: 700, affects: () => random.below(5) === 0 })
        )
        for (let round = 0; round < 8; round++) {
          const victims = next.cluster.nodes.filter(() => random.below(3) === 0)
          for (const node of victims) node.losePower()
          await world.sleep(random.below(1_000))
          for (const node of victims) node.start()
          await until(() => next.cluster.isFullyUp)
          await world.sleep(random.below(1_000))
        }
        for (const heal of heals) heal()
        await restore(next.weir)
        expect(await contents(next.weir, ...topics)).to.deep.equal(before)
        expect(await drain(next.weir.consumer({ group: 'g', topics, from: 'start' }))).to.deep.equal(['unread'])
      }))
  }
})
