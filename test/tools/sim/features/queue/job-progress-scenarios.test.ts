// Tests that neither repeating nor unreadable jobs keep a queue's other jobs from starting, in a simulated cluster.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import type { WorkerOptions } from '../../../../../src/client/types.ts'
import { upkeepOf } from '../../../../../src/lib/metadata/backup.ts'
import { bucketScenario, type BucketScenario } from '../bucket/bucket-scenario.ts'
import { numbered } from '../../scenario-records.ts'

const topic = 'jobs'
const QUEUE = { group: 'q', topics: [topic], onWarning: noop }
const TIERED = { 'remote.storage.enable': 'true', 'internal.segment.bytes': '400', 'local.retention.bytes': '400' }
const RATE_LIMIT = { max: 5, durationMs: 500 }

async function withQueue(base: BucketScenario, configs: Record<string, string>) {
  const { cluster, until, weir } = base
  const { topicId } = await weir.admin.createTopic({ name: topic, assignment: [[1]], configs })
  const producer = weir.producer()
  const logOf = () => cluster.node('b1').broker!.replicas.partition(topicId, 0)!.log
  const started: string[] = []
  return {
    ...base,
    logOf,
    producer,
    started,
    work: (options: Partial<WorkerOptions> = {}) =>
      weir.worker({ ...QUEUE, attempts: 1, ...options }, (job) => {
        if (!job.text().startsWith(' ')) started.push(job.text())
      }),
    /** Adds blank jobs until all earlier ones are only in the bucket. */
    offload: async (bytes = 300) => {
      const end = logOf().logEndOffset
      for (let count = 0; count < 4; count++) await producer.send({ topic, value: ' '.repeat(bytes) })
      await until(() => logOf().localLogStartOffset >= end)
    },
    /** Rounds, reported damage and local deletions verify objects, and the store cannot tell those reads from the queue's. */
    idleUploads: async () => {
      const set = { 'remote.upload.interval.ms': '600000', 'remote.verify.requests.per.hour': '60' }
      await weir.admin.alterConfigs({ scope: 'broker', name: '' }, { set })
      await weir.admin.alterConfigs({ scope: 'topic', name: topic }, { unset: ['local.retention.bytes'] })
      await base.world.sleep(8_000)
    },
    findings: async () => (await weir.admin.explain({ queue: 'q' })).findings.map(({ code }) => code)
  }
}

function scenario(
  configs: Record<string, string>,
  act: (queue: Awaited<ReturnType<typeof withQueue>>) => Promise<void>
) {
  const brokerConfig = { 'remote.upload.interval.ms': '1000', 'remote.storage.timeout.ms': '30000' }
  return () => bucketScenario({ brokers: 1, brokerConfig }, async (base) => act(await withQueue(base, configs)))
}

describe('jobs that keep deferring', function () {
  this.timeout(60_000)
  for (const assignment of [[[1]], [[1], [1], [2]]]) {
    for (const limit of [{}, { rateLimit: { max: 1, durationMs: 200 } }]) {
      it(`let a later job start (partitions: ${assignment.length}, ${JSON.stringify(limit)})`, () =>
        bucketScenario({ brokers: 2 }, async ({ until, weir, world }) => {
          await weir.admin.createTopic({ name: topic, assignment })
          const producer = weir.producer()
          for (const [index, value] of [...numbered('d', 30), 'plain'].entries())
            await producer.send({ topic, value, partition: index % assignment.length })
          const started: string[] = []
          weir.worker({ ...QUEUE, ...limit }, async (job) => {
            started.push(job.text())
            await world.sleep(100)
            if (job.text() !== 'plain') job.defer(1_000)
          })
          await until(() => new Set(started).size === 31 || started.length >= 200)
          expect(new Set(started).size).to.equal(31)
          expect(started.indexOf('plain')).to.be.at.most(assignment.length === 1 ? 30 : 45)
        }))
    }
  }
})

describe('unreadable jobs', function () {
  this.timeout(60_000)
  for (const [kind, options] of [
    ['unavailable', {}],
    ['hang', { rateLimit: RATE_LIMIT }],
    ['corrupt', { ordering: 'key' }]
  ] as const) {
    it(
      `wait for the bucket while local jobs run (${kind}, ${JSON.stringify(options)})`,
      scenario(TIERED, async ({ findings, idleUploads, offload, producer, started, store, until, work, world }) => {
        work(options)
        const dueMs = world.nowMs + 10_000
        const cold = numbered('cold', 3)
        for (const value of cold) await producer.send({ topic, key: value, value, delayMs: 10_000 })
        await offload()
        let gets = 0
        const heal = store.inject({
          kind,
          affects: ({ operation, url }) => operation === 'get' && url.endsWith('.part') && ++gets > 0
        })
        await world.sleep(dueMs + 500 - world.nowMs)
        await producer.send({ topic, key: cold[0]!, value: 'same key' })
        await producer.send({ topic, value: 'local', delayMs: 100 })
        await until(() => started.includes('local'), 3_000)
        expect(started).to.deep.equal('ordering' in options ? ['local'] : ['same key', 'local'])
        expect(await findings()).to.include('jobs-unreadable')
        await idleUploads()
        gets = 0
        await world.sleep(5_000)
        expect(gets).to.be.below(40)
        heal()
        await until(() => started.length === 5)
        expect(started).to.include.members(cold)
        expect(await findings()).not.to.include('jobs-unreadable')
      })
    )
  }

  it(
    'cause no checks beyond the request budget, and no repeated metadata writes',
    scenario(TIERED, async ({ cluster, idleUploads, offload, producer, store, work, world }) => {
      work()
      const delays = { first: 20_000, second: 35_000 }
      for (const [value, delayMs] of Object.entries(delays)) {
        await producer.send({ topic, value, delayMs })
        await offload()
      }
      await idleUploads()
      const urls: string[] = []
      store.inject({ kind: 'corrupt', affects: ({ url }) => urls.push(url) > 0 && url.endsWith('.part') })
      await world.sleep(delays.second)
      // The checks of the first object have used up the budget, so the second one stays a suspect.
      const { backup } = cluster.image!
      expect(upkeepOf(backup).suspectKeys).not.to.deep.equal([])
      urls.length = 0
      await world.sleep(10_000)
      expect(cluster.image!.backup).to.equal(backup)
      expect(urls.filter((url) => !url.endsWith('.part'))).to.deep.equal([])
      expect(urls.length).to.be.within(1, 40)
    })
  )

  it(
    'keep their due times if the queue has never read them, also after a restart',
    scenario(TIERED, async ({ cluster, findings, offload, producer, started, store, until, work, world }) => {
      const dueMs = world.nowMs + 40_000
      await producer.send({ topic, value: 'delayed', delayMs: 40_000 })
      await producer.send({ topic, value: 'cold' })
      await offload()
      const heal = store.inject({ kind: 'unavailable' })
      await producer.send({ topic, value: 'local' })
      work({ rateLimit: RATE_LIMIT })
      await until(() => started.includes('local'), 5_000)
      expect(await findings()).to.include('jobs-unreadable')
      await world.sleep(1_000)
      cluster.node('b1').losePower()
      heal()
      cluster.node('b1').start()
      await until(() => started.includes('delayed'))
      expect(world.nowMs).to.be.at.least(dueMs - 100)
      expect(started).to.deep.equal(['local', 'cold', 'delayed'])
    })
  )

  it(
    'do not block tiered jobs in other objects',
    scenario(TIERED, async ({ offload, producer, started, store, until, work }) => {
      for (const value of ['missing', 'intact']) {
        await producer.send({ topic, value })
        await offload()
      }
      const [url, bytes] = [...store.objects].find(([, content]) => Buffer.from(content).includes('missing'))!
      store.objects.delete(url)
      work()
      await until(() => started.length > 0, 10_000)
      store.objects.set(url, bytes)
      await until(() => started.length > 1)
      expect(started).to.deep.equal(['intact', 'missing'])
    })
  )

  it(
    'do not block the jobs after a corrupt batch',
    scenario({ 'internal.segment.bytes': '400' }, async (queue) => {
      const { cluster, findings, logOf, producer, started, until, weir, work } = queue
      for (const value of ['corrupt', ' '.repeat(300), 'intact']) await producer.send({ topic, value })
      cluster.node('b1').stop()
      await queue.world.sleep(10_000)
      cluster.node('b1').start()
      await until(() => cluster.isFullyUp)
      cluster.node('b1').disk.peek(logOf().segments.all[0]!.files()[0]!)!.rot.set(65, 1)
      work()
      await until(() => started.length > 0, 10_000)
      expect(started).to.deep.equal(['intact'])
      expect(await findings()).to.include('jobs-unreadable')
      expect(await weir.admin.describeQueue('q')).to.include({ ready: 1, dead: 0 })
    })
  )
})

describe('scattered tiered jobs', function () {
  this.timeout(60_000)
  it(
    'are downloaded without the records between them',
    scenario({ ...TIERED, 'internal.segment.bytes': '2000000' }, async (queue) => {
      const { idleUploads, offload, producer, started, store, until, work } = queue
      work({ concurrency: 4 })
      for (let index = 0; index < 30; index++) {
        await producer.send({ topic, value: 'j'.repeat(10_000), delayMs: 20_000 + ((index * 7) % 30) * 200 })
        await producer.send({ topic, value: ' '.repeat(300_000) })
      }
      await offload(900_000)
      await idleUploads()
      expect(started).to.have.length(0)
      store.downloadedBytes = 0
      await until(() => started.length === 30)
      expect(store.downloadedBytes).to.be.within(300_000, 600_000)
    })
  )
})
