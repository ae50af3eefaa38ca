// Tests that the settings of a dead-letter topic do not keep letters from being written or redriven.

import { createHash } from 'node:crypto'

import { expect } from 'chai'

import { DEAD_JOBS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import { jobScenario } from './job-scenario.ts'

describe('a simulated dead-letter topic', () => {
  for (const kind of ['internal', 'former'] as const) {
    it(`keeps the only copy of a redriven job until it has run, in the ${kind} topic`, () =>
      jobScenario(1, async ({ alter, cluster, starts, untilStarted, weir, work, world }) => {
        const { admin } = weir
        const name = kind === 'internal' ? DEAD_JOBS_TOPIC : 't'
        const configure = (set: Record<string, string>) => admin.alterConfigs({ scope: 'topic', name }, { set })
        const producer = weir.producer()
        await admin.alterConfigs({ scope: 'broker', name: '' }, { set: { 'log.retention.check.interval.ms': '1000' } })
        if (kind === 'former') await alter({ 'errors.deadletterqueue.topic.name': name })
        const worker = work({}, (job) => job.reject())
        await producer.send({ topic: 'jobs', value: 'creates the topic' })
        await world.sleep(3_000)
        await admin.cancelJob('q', { topic: 'jobs', partition: 0, offset: 0 })
        // The letter is split into parts, each in a segment of its own.
        if (kind === 'internal') await configure({ 'max.message.bytes': '1024', 'segment.bytes': '1024' })
        const value = createHash('shake256', { outputLength: 80_000 }).digest('base64')
        await producer.send({ topic: 'jobs', value })
        await world.sleep(1_000)
        await worker.close()
        await admin.trimPartition({ topic: 'jobs', partition: 0 }, 2)
        expect(await admin.redriveQueue('q')).to.include({ redriven: 1 })
        if (kind === 'former') await alter({ 'errors.deadletterqueue.topic.name': '' })
        await configure({ 'retention.ms': '1000' })
        await world.sleep(4_000)
        cluster.leaderOf('jobs').kill()
        await world.sleep(4_000)
        work()
        await untilStarted(3)
        expect(starts[2]!.value).to.equal(value)
        const isEmpty = async () => {
          for await (const _ of weir.consumer({ topics: [name], from: 'start', until: 'end' })) return false
          return true
        }
        expect(await world.until(isEmpty, 30_000, 2_000)).to.equal(true)
      }))
  }

  // The swarm found an internal error here, which fails the scenario.
  it('may confirm a letter after the share partition has closed', () =>
    jobScenario(1, async ({ alter, cluster, leader, send, weir, work, world }) => {
      await alter({ 'errors.deadletterqueue.topic.name': 't' })
      const { log } = leader().broker!.replicas.partition(cluster.image!.topicIdByName.get('t')!, 0)!
      await send(1)
      work({}, (job) => job.reject())
      await world.until(() => log.logEndOffset > 0, 5_000, 0.1)
      for (const { disk } of cluster.brokers) disk.stall(500)
      const deletion = weir.admin.deleteTopic('jobs')
      await world.until(() => !cluster.image!.topicIdByName.has('jobs'), 5_000)
      expect(log.highWatermark).to.equal(0)
      await Promise.all([deletion, world.sleep(1_000)])
      expect(log.highWatermark).to.equal(1)
    }))

  it('takes letters that are larger than its segment.bytes, unlike records from clients', () =>
    jobScenario(1, async ({ alter, weir, work, world }) => {
      await weir.admin.createTopic({ name: 'dead', partitions: 1, configs: { 'segment.bytes': '1024' } })
      await alter({ 'errors.deadletterqueue.topic.name': 'dead' })
      const producer = weir.producer()
      const value = 'x'.repeat(5_000)
      work({}, (job) => job.reject())
      for (let sent = 0; sent < 2; sent++) {
        await producer.send({ topic: 'jobs', value })
        await world.sleep(3_000)
      }
      const sizes = []
      for await (const letter of weir.consumer({ topics: ['dead'], from: 'start', until: 'end' })) {
        sizes.push(letter.value?.length)
      }
      expect(sizes).to.deep.equal([5_000, 5_000])
      expect(await producer.send({ topic: 'dead', value }).catch(String)).to.contain('segment.bytes=1024')
    }))
})
