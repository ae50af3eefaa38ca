// Tests that a redrive counts every job once, and keeps to its limit, when a broker crashes during one of its steps.

import { expect } from 'chai'

import { RUNS_MAX } from '../../../../../broker/features/queue/record-states.ts'
import { jobScenario, type JobScenario } from './job-scenario.ts'

const PARTITIONS = 3
const DEAD = 300
const LIMIT = 2
/** A redrive takes a few simulated milliseconds, so these delays put a crash into each of its phases. */
const CRASH_DELAYS_MS = Array.from({ length: 12 }, (_, index) => index + 3)
/** At this feature level, there is no index, and a redrive reads the dead-letter topic. */
const UNINDEXED = 2

async function killJobs(scenario: JobScenario, count = DEAD): Promise<void> {
  const { alter, send, starts, untilStarted, weir, work, world } = scenario
  const before = starts.length
  if (before === 0) await weir.admin.createTopic({ name: 'letters', partitions: 2 })
  await alter({ 'errors.deadletterqueue.topic.name': 'letters' })
  const worker = work({ concurrency: 100 }, (job) => job.reject())
  await send(count)
  await untilStarted(before + count)
  await world.sleep(3_000)
  await worker.close()
}

/** Crashes each broker at each moment of a redrive. */
async function checkCrashes({ cluster, weir: { admin }, world }: JobScenario, crash: 'kill' | 'losePower') {
  let ready = 0
  for (const delayMs of CRASH_DELAYS_MS) {
    for (const node of cluster.brokers) {
      const redrive = admin.redriveQueue('q', { limit: LIMIT })
      await world.sleep(delayMs)
      node[crash]()
      const moment = `${node.name} after ${delayMs} ms`
      expect(await redrive, moment).to.include({ error: undefined, redriven: LIMIT })
      node.start()
      await world.until(() => cluster.isFullyUp, 10_000)
      await world.sleep(1_000)
      ready += LIMIT
      expect(await admin.describeQueue('q'), moment).to.include({ ready })
    }
  }
}

describe('a simulated redrive', () => {
  for (const [kind, featureLevel] of [
    ['indexed jobs', 0],
    ['letters without an index', UNINDEXED]
  ] as const) {
    const run = (act: (scenario: JobScenario) => Promise<void>) =>
      jobScenario(PARTITIONS, (scenario) => killJobs(scenario).then(() => act(scenario)), featureLevel)

    it(`of ${kind} keeps to its limit, whenever a broker is killed`, () => run((one) => checkCrashes(one, 'kill')))

    it(`of ${kind} keeps to its limit, whenever a broker loses power`, () =>
      run((one) => checkCrashes(one, 'losePower')))

    it(`of ${kind} counts only its own jobs, while other redrives run and a broker is killed`, () =>
      run(async ({ cluster, weir: { admin }, world }) => {
        const limits = [1, 20, 150]
        const redrives = Promise.all(limits.map((limit) => admin.redriveQueue('q', { limit })))
        await world.sleep(7)
        cluster.brokers[0]!.kill()
        expect((await redrives).map(({ redriven }) => redriven)).to.deep.equal(limits)
        expect(await admin.describeQueue('q')).to.include({ ready: 171 })
      }))
  }

  for (const name of ['b1', 'b2', 'b3']) {
    it(`keeps to its limit if ${name} is killed while it sends back the last letters from before an upgrade`, () =>
      jobScenario(
        1,
        async (scenario) => {
          const { cluster, weir, world } = scenario
          await killJobs(scenario, LIMIT)
          await weir.admin.finalizeUpgrade()
          await killJobs(scenario, 10)
          const redrive = weir.admin.redriveQueue('q', { limit: LIMIT })
          await world.sleep(11)
          cluster.node(name).kill()
          expect(await redrive).to.include({ error: undefined, redriven: LIMIT })
          expect(await weir.admin.describeQueue('q')).to.include({ ready: LIMIT })
        },
        UNINDEXED
      ))
  }

  for (const [obstacle, dead, limit] of [
    ['offline', 10, 8],
    ['saturated', RUNS_MAX + 2_000, 2 * RUNS_MAX + 1_500]
  ] as const) {
    it(`of letters without an index reaches its limit with the other partitions, if one is ${obstacle}`, () =>
      jobScenario(
        1,
        async ({ alter, cluster, untilStarted, weir, work, world }) => {
          await weir.admin.createTopic({ name: 'single', assignment: [[1], [2]] })
          await weir.admin.createTopic({ name: 'letters', partitions: 2 })
          await alter({ 'errors.deadletterqueue.topic.name': 'letters' })
          // Only every other job of partition 0 dies, so that each needs a run of its own.
          const worker = work({ topics: ['single'], concurrency: 1_000 }, (job) =>
            job.partition === 0 && job.offset % 2 === 0 ? undefined : job.reject()
          )
          const producer = weir.producer()
          const length = 3 * dead
          for (let at = 0; at < length; at++)
            void producer.send({ topic: 'single', partition: at % 3 === 0 ? 1 : 0, value: 'x' })
          await untilStarted(length)
          await world.sleep(3_000)
          await worker.close()
          if (obstacle === 'offline') cluster.brokers[0]!.kill()
          await world.sleep(3_000)
          expect(await weir.admin.redriveQueue('q', { limit })).to.include({ error: undefined, redriven: limit })
        },
        UNINDEXED
      ))
  }

  it('reaches its limit with the other partitions, if one is offline from the start', () =>
    jobScenario(1, async ({ cluster, untilStarted, weir, work, world }) => {
      await weir.admin.createTopic({ name: 'single', assignment: [[1], [2], [3]] })
      const worker = work({ topics: ['single'], concurrency: 100 }, (job) => job.reject())
      const producer = weir.producer()
      const length = 3_600
      await Promise.all(
        Array.from({ length }, (_, at) => producer.send({ topic: 'single', partition: at % 3, value: 'x' }))
      )
      await untilStarted(length)
      await world.sleep(3_000)
      await worker.close()
      cluster.brokers[0]!.kill()
      await world.sleep(3_000)
      expect(await weir.admin.redriveQueue('q', { limit: 2_300 })).to.include({ error: undefined, redriven: 2_300 })
      const rest = await weir.admin.redriveQueue('q', { limit: 200, stallTimeoutMs: 1_000 })
      expect([rest.redriven, rest.error?.name]).to.deep.equal([100, 'LEADER_NOT_AVAILABLE'])
    }))
})
