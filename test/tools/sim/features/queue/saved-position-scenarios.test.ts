// Tests the saved position of a job whose record is lost although the metadata shows no loss.

import { deepStrictEqual } from 'node:assert'

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { topicByName } from '../../../../../src/lib/metadata/image.ts'
import type { Delivery } from '../../../../../src/client/types.ts'
import { failureOf } from '../../../../support/failures.ts'
import { SimCluster } from '../../cluster.ts'
import { World } from '../../world.ts'
import { jobScenario, type JobScenario } from './job-scenario.ts'

const JOB = { topic: 'jobs', value: 'a', delayMs: 3_600_000 }

async function expectRefused({ weir, world }: Pick<JobScenario, 'weir' | 'world'>, lost: Delivery): Promise<void> {
  const { admin } = weir
  const other = await weir.producer().send(JOB)
  expect(other.offset).to.equal(lost.offset)
  weir.worker({ group: 'q', topics: ['jobs'], onWarning: noop }, noop)
  await world.sleep(5_000)
  for (const call of ['cancelJob', 'retryJob', 'describeJob'] as const)
    expect(await failureOf(admin[call]('q', { ...lost }))).to.include({ name: 'INVALID_RECORD_STATE' })
  expect(await admin.cancelJob('q', { ...other })).to.deep.equal({ previousState: 'scheduled' })
}

/** Calls `send` while the leader cannot replicate, and then replaces that leader. */
async function failOverAfter<T>({ cluster, world }: JobScenario, send: () => Promise<T>): Promise<T> {
  await world.sleep(1_000)
  const leader = cluster.leaderOf('jobs')
  const followers = cluster.brokers.filter((node) => node !== leader).map(({ name }) => name)
  const heal = cluster.split(followers, [leader.name])
  const result = await send()
  leader.kill()
  await world.sleep(10_000)
  heal()
  leader.start()
  await world.until(() => cluster.isFullyUp, 10_000)
  return result
}

describe('simulated queues: a saved position', () => {
  it('is refused if a failover has lost its record, the only one that was sent with acks=1', () =>
    jobScenario(1, async (scenario) => {
      const { weir } = scenario
      await weir.producer().send(JOB)
      await expectRefused(scenario, await failOverAfter(scenario, () => weir.producer({ acks: 1 }).send(JOB)))
    }))

  it('is not returned for the first job with acks=1 until the topic is marked or the job is committed', () =>
    jobScenario(1, async ({ cluster, weir, world }) => {
      await weir.producer().send(JOB)
      const producer = weir.producer({ acks: 1 })
      const leader = cluster.leaderOf('jobs')
      for (const node of cluster.controllers) node.kill()
      expect(await producer.send(JOB)).to.include({ offset: 1 })
      const followers = cluster.brokers.filter((node) => node !== leader).map(({ name }) => name)
      const heal = cluster.split(followers, [leader.name])
      const sent = producer.send(JOB)
      expect(await Promise.race([sent, world.sleep(500)])).to.equal(undefined)
      heal()
      expect(await sent).to.include({ offset: 2 })
      for (const node of cluster.controllers) node.start()
      await world.until(() => cluster.isFullyUp, 10_000)
      await world.sleep(5_000)
      expect(topicByName(cluster.image!, 'jobs')).to.have.property('hadLosableWrites', true)
    }))

  // Release 0.5 ignored the timestamp.
  it("may have the application's own timestamp unless both acks=1 and a failover apply", async () => {
    for (const acks of ['all', 1] as const) {
      await jobScenario(1, async (scenario) => {
        const { weir, world } = scenario
        const saved = { ...(await weir.producer({ acks }).send(JOB)), timestamp: 1 }
        if (acks === 'all') await failOverAfter(scenario, () => Promise.resolve())
        weir.worker({ group: 'q', topics: ['jobs'], onWarning: noop }, noop)
        await world.sleep(5_000)
        expect(await weir.admin.cancelJob('q', saved)).to.deep.equal({ previousState: 'scheduled' })
      })
    }
  })

  it('is refused if a power loss has lost its record, with flush.mode=replicated', async () => {
    // The fixture's checkers assume flush.mode=sync, with which no committed record is lost.
    const world = new World(1)
    await world.run(async () => {
      const cluster = new SimCluster(world, {})
      cluster.start()
      await world.until(() => cluster.isFullyUp, 10_000)
      const weir = await cluster.connect()
      await weir.admin.createTopic({ name: 'jobs', partitions: 1, configs: { 'flush.mode': 'replicated' } })
      // A disk can keep an unflushed write.
      let lost: Delivery
      do {
        lost = await weir.producer().send(JOB)
        for (const node of cluster.brokers) node.losePower()
        await world.sleep(1_000)
        for (const node of cluster.brokers) node.start()
        await world.until(() => cluster.isFullyUp, 60_000)
      } while ((await weir.admin.offsets('jobs', 'end'))[0]!.offset > lost.offset)
      await expectRefused({ weir, world }, lost)
    })
  })

  it('equals the result of release 0.5, and so does its JSON', () =>
    jobScenario(1, async ({ weir }) => {
      const expected = { topic: 'jobs', partition: 0, offset: 0, timestamp: 7 }
      const record = { topic: 'jobs', value: 'a', timestamp: 7 }
      deepStrictEqual(await weir.producer({ acks: 1 }).send(record), expected)
      expect(JSON.stringify(await weir.producer({ acks: 1 }).send(record))).to.equal(
        JSON.stringify({ ...expected, offset: 1 })
      )
    }))
})
