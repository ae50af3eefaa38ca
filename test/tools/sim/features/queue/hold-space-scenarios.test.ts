// Tests that the holds of queues cannot fill a disk, and that every lost job is recorded, in a simulated cluster.

import { expect } from 'chai'

import { valueOf } from '../../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../../src/lib/base/principal.ts'
import { DEAD_LETTER_TOPIC_KEY } from '../../../../../src/lib/config/keys.ts'
import { topicByName } from '../../../../../src/lib/metadata/image.ts'
import { DEAD_JOBS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import { bucketScenario } from '../bucket/bucket-scenario.ts'
import { hang, jobScenario, type JobScenario } from './job-scenario.ts'

const JOBS = { topic: 'jobs', partition: 0 }
const VOLUME_BYTES = 10_000_000
/** Holds are limited below 1,500,000 free bytes, and all writes below 500,000. */
const LOW_BYTES = 1_200_000
const BACKLOG = 10
const IDLE_MS = 60_000
const value = 'x'.repeat(20_000)

/** Creates a queue without a worker, whose backlog is beyond retention. */
async function withBacklog(
  { cluster, weir, world }: Pick<JobScenario, 'cluster' | 'weir' | 'world'>,
  { delayMs = 0, hasQueue = true, idleMs = 0 } = {}
) {
  const { admin } = weir
  const set = { 'log.retention.check.interval.ms': '3600000', 'offsets.retention.minutes': '1' }
  await admin.alterConfigs({ scope: 'broker', name: '' }, { set })
  if (hasQueue) await admin.resetQueue('q', 'start', { partitions: [JOBS], execute: true })
  const producer = weir.producer({ deliveryTimeoutMs: 1_000 })
  await world.sleep(idleMs)
  const job = { ...JOBS, value, ...(idleMs > 0 && { timestamp: 1 }), ...(delayMs > 0 && { delayMs }) }
  for (let count = 0; count < BACKLOG; count++) await producer.send(job)
  await admin.alterConfigs({ scope: 'topic', name: 'jobs' }, { set: { 'retention.ms': '1' } })
  const topicId = cluster.image!.topicIdByName.get('jobs')!
  const leader = cluster.node(`b${cluster.image!.topics.get(topicId)!.partitions[0]!.leader}`)
  return {
    leader,
    follower: cluster.brokers.find((node) => node !== leader)!,
    starts: () => cluster.brokers.map(({ broker }) => broker!.replicas.partition(topicId, 0)!.log.logStartOffset),
    fillDisks: async (nodes = cluster.brokers, freeBytes = LOW_BYTES) => {
      for (const { disk } of nodes) disk.fill(freeBytes, VOLUME_BYTES)
      await world.sleep(5_000)
    },
    write: (topic = 'jobs') => producer.send({ topic, value: 'v' }).then(() => 'accepted', String),
    losses: async () =>
      (await admin.listJobLosses()).losses.map((one) => `${one.group} ${one.cause} ${one.fromOffset}-${one.toOffset}`)
  }
}

/** Only Kafka's protocol can reset a queue to -1. */
async function clearPosition({ cluster }: JobScenario): Promise<void> {
  const groups = cluster.brokers.map(({ broker }) => broker!.groups).find((one) => one.describeShareGroup('q', NODE).ok)
  valueOf(await groups!.resetShareStates('q', [{ ...JOBS, offset: -1 }], NODE))
}

describe('a held topic on a small disk', () => {
  for (const role of ['leader', 'follower'] as const) {
    it(`alone rejects writes while its ${role} is low on space, until the queue has drained`, () =>
      jobScenario(1, async (scenario) => {
        const topic = await withBacklog(scenario)
        await topic.fillDisks([topic[role]])
        expect(await topic.write()).to.match(/keeps 20\d{4} bytes .* queue q; to resume writes, let workers/)
        expect(await topic.write('t')).to.equal('accepted')
        scenario.work()
        await scenario.untilStarted(BACKLOG)
        await scenario.world.sleep(3_000)
        expect(topic.starts()).to.deep.equal([BACKLOG, BACKLOG, BACKLOG])
        expect(await topic.write()).to.equal('accepted')
        expect(await topic.losses()).to.deep.equal([])
      }))
  }

  it('accepts writes again only well above the threshold, or once the low follower is gone', () =>
    jobScenario(1, async (scenario) => {
      const topic = await withBacklog(scenario)
      const accepted: boolean[] = []
      for (const freeBytes of [3_000_000, 1_700_000, LOW_BYTES, 1_700_000, 1_900_000, LOW_BYTES]) {
        await topic.fillDisks([topic.follower], freeBytes)
        accepted.push((await topic.write()) === 'accepted')
      }
      expect(accepted).to.deep.equal([true, true, false, false, true, false])
      topic.follower.kill()
      await scenario.world.sleep(4_000)
      expect(await topic.write()).to.equal('accepted')
    }))

  it('stops a producer of a compacted topic in time, and is compacted once the queue has drained', () =>
    jobScenario(1, async ({ cluster, untilStarted, weir, work, world }) => {
      const set = { 'cleanup.policy': 'compact', 'segment.bytes': '50000' }
      await weir.admin.alterConfigs({ scope: 'topic', name: 'jobs' }, { set })
      await weir.admin.resetQueue('q', 'start', { partitions: [JOBS], execute: true })
      for (const { disk } of cluster.brokers) disk.fill(2_000_000, VOLUME_BYTES)
      const producer = weir.producer({ deliveryTimeoutMs: 1_000 })
      const write = () => producer.send({ ...JOBS, key: 'k', value }).then(() => 'accepted', String)
      let sent = 0
      for (; (await write()) === 'accepted'; sent++) await world.sleep(100)
      expect(await write()).to.include('queue q')
      await producer.send({ topic: 't', value })
      work()
      await untilStarted(sent)
      await world.sleep(2_000)
      expect(await write()).to.equal('accepted')
      const hasSpace = () => cluster.brokers.every(({ broker }) => broker!.logs.diskSpace.usableBytes > 1_500_000)
      expect(await world.until(hasSpace, 60_000)).to.equal(true)
    }))

  it('can be drained while every broker rejects all producers', () =>
    jobScenario(1, async (scenario) => {
      const topic = await withBacklog(scenario)
      await topic.fillDisks()
      // The first time, the brokers free the space of their journals.
      await topic.fillDisks(undefined, 480_000)
      await topic.fillDisks(undefined, 480_000)
      expect(await topic.write('t')).to.include('log.min.free.bytes')
      scenario.work()
      await scenario.untilStarted(BACKLOG)
      await scenario.world.sleep(4_000)
      expect(await topic.write()).to.equal('accepted')
    }))

  const RELEASES: Record<string, (scenario: JobScenario) => Promise<unknown>> = {
    'a trim': ({ weir }) => weir.admin.trimPartition(JOBS, 'end'),
    'turning its holds off': ({ weir }) =>
      weir.admin.alterConfigs({ scope: 'topic', name: 'jobs' }, { set: { 'queue.hold.enable': 'false' } })
  }
  for (const [name, release] of Object.entries(RELEASES)) {
    it(`is released by ${name} when no byte is free, with a recorded loss`, () =>
      jobScenario(1, async (scenario) => {
        const topic = await withBacklog(scenario)
        await topic.fillDisks()
        await topic.fillDisks(undefined, 0)
        await release(scenario)
        await scenario.world.sleep(3_000)
        expect(topic.starts()).to.deep.equal([BACKLOG, BACKLOG, BACKLOG])
        await topic.fillDisks()
        await scenario.world.sleep(10_000)
        expect(await topic.losses()).to.deep.equal([`q deleted 0-${BACKLOG}`])
      }))
  }
})

describe('an abandoned queue', () => {
  it('yields only to low space, and only after its loss is committed', () =>
    jobScenario(1, async (scenario) => {
      const { cluster, weir, world } = scenario
      const topic = await withBacklog(scenario)
      await world.sleep(IDLE_MS)
      for (const node of cluster.controllers) node.kill()
      await topic.fillDisks([topic.follower])
      expect(topic.starts()).to.deep.equal([0, 0, 0])
      for (const node of cluster.controllers) node.start()
      await world.sleep(10_000)
      expect(topic.starts()).to.deep.equal([BACKLOG, BACKLOG, BACKLOG])
      expect(await topic.losses()).to.deep.equal([`q abandoned 0-${BACKLOG}`])
      expect(await topic.write()).to.equal('accepted')
      expect((await weir.admin.describeHealth()).notices?.map(({ code }) => code)).to.deep.equal(['job-loss'])
      expect(await weir.admin.acknowledgeJobLosses({ group: 'q' })).to.deep.equal({ acknowledged: 1 })
      expect((await weir.admin.describeHealth()).notices).to.equal(undefined)
    }))

  it('includes a topic that its workers no longer read, however often they restart', () =>
    jobScenario(1, async (scenario) => {
      const { weir, work, world } = scenario
      const topic = await withBacklog(scenario)
      const worker = work({ topics: ['t'] })
      await topic.fillDisks()
      await world.sleep(IDLE_MS / 2)
      for (const subject of [{ topic: 'jobs' }, { queue: 'q' }]) {
        const held = (await weir.admin.explain(subject)).findings.find(({ code }) => code === 'records-held')!
        expect(held.message).to.include('no longer subscribe')
        expect(held.nextStep).to.include('--delete-offsets --group q --topic jobs')
      }
      expect((await weir.admin.describeHealth()).problems.map(({ message }) => message).join()).to.include(
        'queue q no longer subscribe'
      )
      expect(await topic.losses()).to.deep.equal([])
      await worker.close()
      work({ topics: ['t'] })
      await world.sleep(IDLE_MS / 2 + 5_000)
      expect(await topic.losses()).to.deep.equal([`q abandoned 0-${BACKLOG}`])
    }))

  it('includes delayed jobs that no queue has read for 30 days', () =>
    jobScenario(1, async (scenario) => {
      const topic = await withBacklog(scenario, { delayMs: 1_000, hasQueue: false })
      await topic.fillDisks()
      expect(await topic.write()).to.include('delayed jobs that no queue has read')
      for (const { clock } of scenario.cluster.nodes) clock.jumpWall(31 * 86_400_000)
      await scenario.world.sleep(5_000)
      expect(await topic.losses()).to.deep.equal([` abandoned 0-${BACKLOG}`])
      expect(topic.starts()).to.deep.equal([BACKLOG, BACKLOG, BACKLOG])
    }))

  it('yields before the next retention check in a tiered topic', () =>
    bucketScenario({}, async (scenario) => {
      const configs = { 'remote.storage.enable': 'true', 'remote.log.copy.disable': 'true' }
      await scenario.weir.admin.createTopic({ name: 'jobs', partitions: 1, configs })
      const topic = await withBacklog(scenario)
      await scenario.world.sleep(IDLE_MS)
      await topic.fillDisks()
      expect(await topic.losses()).to.deep.equal([`q abandoned 0-${BACKLOG}`])
      expect(topic.starts()).to.deep.equal([BACKLOG, BACKLOG, BACKLOG])
    }))

  it('counts from the arrival of old events, not from their timestamps', () =>
    jobScenario(1, async (scenario) => {
      const topic = await withBacklog(scenario, { idleMs: IDLE_MS })
      await topic.fillDisks()
      expect(await topic.losses()).to.deep.equal([])
      await scenario.world.sleep(IDLE_MS)
      expect(await topic.losses()).to.deep.equal([`q abandoned 0-${BACKLOG}`])
    }))

  it('yields without a position, once a job has been due for long enough', () =>
    jobScenario(1, async (scenario) => {
      const topic = await withBacklog(scenario, { delayMs: 20_000 })
      await clearPosition(scenario)
      await scenario.world.sleep(IDLE_MS)
      await topic.fillDisks()
      expect(await topic.losses()).to.deep.equal([])
      await scenario.world.sleep(20_000)
      expect(await topic.losses()).to.deep.equal([`q abandoned 0-${BACKLOG}`])
    }))

  it('is not one that is paused, has a worker or no due job, or was just resumed, reset or redriven', () =>
    jobScenario(1, async (scenario) => {
      const { weir, work, world } = scenario
      const { admin } = weir
      const { fillDisks, losses, write } = await withBacklog(scenario)
      const reset = (topic: string) => admin.resetQueue(topic, 'start', { partitions: [{ topic }], execute: true })
      const names = ['paused', 'live', 'undue', 'resumed', 'reset', 'redriven']
      const producer = weir.producer()
      for (const name of names) {
        await admin.createTopic({ name, partitions: 1 })
        await reset(name)
        await producer.send({ topic: name, value: value.repeat(5), ...(name === 'undue' && { delayMs: 3_600_000 }) })
      }
      for (const name of ['paused', 'resumed']) await admin.pauseQueue(name)
      work({ group: 'live', topics: ['live'] }, hang)
      const rejecter = work({ group: 'redriven', topics: ['redriven'] }, (job) => job.reject())
      await scenario.untilStarted(2)
      await rejecter.close()
      await world.sleep(IDLE_MS + 5_000)
      await admin.resumeQueue('resumed')
      await reset('reset')
      await admin.redriveQueue('redriven')
      for (const name of names) await admin.alterConfigs({ scope: 'topic', name }, { set: { 'retention.ms': '1' } })
      await fillDisks(undefined, 1_050_000)
      expect(await losses()).to.deep.equal([`q abandoned 0-${BACKLOG}`])
      for (const name of names) expect(await write(name)).to.include(`queue ${name}`)
    }))
})

describe('held dead letters on a small disk', () => {
  const reject = (job: { reject(): void }) => job.reject()

  /** Queue q holds its expired letters, because their jobs were redriven. */
  async function withLetters(scenario: JobScenario, name: string) {
    const { admin } = scenario.weir
    const topic = await withBacklog(scenario)
    if (name !== DEAD_JOBS_TOPIC) {
      await admin.createTopic({ name, partitions: 1 })
      for (const group of ['q', 'u'])
        await admin.alterConfigs({ scope: 'group', name: group }, { set: { [DEAD_LETTER_TOPIC_KEY]: name } })
    }
    const worker = scenario.work({}, reject)
    await scenario.untilStarted(BACKLOG)
    await worker.close()
    await scenario.world.sleep(1_000)
    await admin.trimPartition(JOBS, 'end')
    await admin.redriveQueue('q')
    await admin.alterConfigs({ scope: 'topic', name }, { set: { 'retention.ms': '1' } })
    await topic.fillDisks(undefined, 900_000)
    const { id, partitions } = topicByName(scenario.cluster.image!, name)!
    const logs = partitions.map((_, index) => topic.leader.broker!.replicas.partition(id, index)!.log)
    return { ...topic, logs, held: logs.find(({ logEndOffset }) => logEndOffset > 0)! }
  }

  /** In the internal topic, queue u prefers the same partition as queue q. */
  async function killAnotherJob({ weir, work, world }: JobScenario): Promise<void> {
    await weir.producer().send({ topic: 't', partition: 0, value: 'v' })
    work({ group: 'u', topics: ['t'] }, reject)
    await world.sleep(5_000)
  }

  it('make other letters wait, but not those that end the hold', () =>
    jobScenario(1, async (scenario) => {
      const { held } = await withLetters(scenario, 'letters')
      await killAnotherJob(scenario)
      expect(held.logEndOffset).to.equal(BACKLOG)
      const { partitions } = await scenario.weir.admin.describeQueue('u')
      expect(partitions[0]!.deadLetterError?.message).to.include('jobs of a queue')
      scenario.work({}, reject)
      await scenario.world.sleep(15_000)
      expect(held.logEndOffset).to.equal(2 * BACKLOG + 1)
    }))

  it('send other letters to another internal partition, and yield once their queue is abandoned', () =>
    jobScenario(1, async (scenario) => {
      const { held, logs, losses } = await withLetters(scenario, DEAD_JOBS_TOPIC)
      await killAnotherJob(scenario)
      expect(logs.map(({ logEndOffset }) => logEndOffset)).to.have.members([0, 0, 1, BACKLOG])
      expect(held.logStartOffset).to.equal(0)
      await scenario.world.sleep(IDLE_MS)
      expect(await losses()).to.include(`q abandoned 0-${BACKLOG}`)
      expect(held.logStartOffset).to.equal(BACKLOG)
    }))
})

describe('a loss of jobs', () => {
  const CHANGES: Record<string, (scenario: JobScenario) => Promise<unknown>> = {
    'a reset': ({ weir }) => weir.admin.resetQueue('q', 'end', { execute: true }),
    'a reset to -1': clearPosition,
    'a deletion': ({ weir }) => weir.admin.deleteQueue('q')
  }
  for (const [name, change] of Object.entries(CHANGES)) {
    it(`outlasts ${name} of its queue`, () =>
      jobScenario(1, async (scenario) => {
        const topic = await withBacklog(scenario)
        await scenario.weir.admin.trimPartition(JOBS, 8)
        await change(scenario)
        expect(await topic.losses()).to.deep.equal(['q deleted 0-8'])
      }))
  }

  it('outlasts an attempt to clear its queue without a controller', () =>
    jobScenario(1, async (scenario) => {
      const { cluster, weir, world } = scenario
      const topic = await withBacklog(scenario)
      for (const node of cluster.controllers) node.kill()
      await weir.admin.trimPartition(JOBS, 8)
      await world.sleep(15_000)
      expect(await clearPosition(scenario).then(() => 'cleared', String)).to.include('has lost jobs')
      for (const node of cluster.controllers) node.start()
      await world.sleep(10_000)
      expect(await topic.losses()).to.deep.equal(['q deleted 0-8'])
    }))

  it('does not stop the queue without a controller, and is recorded although the leader crashes', () =>
    jobScenario(1, async (scenario) => {
      const { cluster, untilStarted, weir, work, world } = scenario
      const topic = await withBacklog(scenario)
      const worker = work({ concurrency: 1 }, () => world.sleep(1_000))
      await untilStarted(1)
      for (const node of cluster.controllers) node.kill()
      await weir.admin.trimPartition(JOBS, 8)
      await untilStarted(3)
      await worker.close()
      topic.leader.kill()
      for (const node of [...cluster.controllers, topic.leader]) node.start()
      await world.sleep(20_000)
      expect(await topic.losses()).to.deep.equal(['q deleted 1-8'])
    }))
})
