// Tests the saved position of a job whose record is lost although the metadata shows no loss.

import { deepStrictEqual } from 'node:assert'

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import type { Delivery } from '../../../../../src/client/types.ts'
import { failureOf } from '../../../../support/failures.ts'
import { SimCluster } from '../../cluster.ts'
import { World } from '../../world.ts'
import { jobScenario, type JobScenario } from './job-scenario.ts'

const JOB = { topic: 'jobs', value: 'a', delayMs: 3_600_000 }

const throughJson = (saved: Delivery) => JSON.parse(JSON.stringify(saved)) as Delivery

const throughColumns = ({ offset, partition, timestamp, topic }: Delivery) => ({
  topic,
  partition,
  offset,
  weirTimestamp: String(timestamp)
})

async function warningsOf(call: () => Promise<unknown>): Promise<readonly unknown[][]> {
  const warnings: unknown[][] = []
  const original = process.emitWarning.bind(process)
  process.emitWarning = (...args: unknown[]) => void warnings.push(args)
  await call().finally(() => (process.emitWarning = original))
  return warnings
}

async function expectRefused({ weir, world }: Pick<JobScenario, 'weir' | 'world'>, lost: Delivery): Promise<void> {
  const { admin } = weir
  const other = await weir.producer({ acks: 1 }).send(JOB)
  expect(other.offset).to.equal(lost.offset)
  weir.worker({ group: 'q', topics: ['jobs'], onWarning: noop }, noop)
  await world.sleep(5_000)
  for (const saved of [lost, throughJson(lost), throughColumns(lost)]) {
    for (const call of ['cancelJob', 'retryJob', 'describeJob'] as const)
      expect(await failureOf(admin[call]('q', saved))).to.include({ name: 'INVALID_RECORD_STATE' })
  }
  // Release 0.5 ignored an application's own timestamp.
  for (const saved of [other, { ...other, timestamp: 1 }, { ...throughJson(other), timestamp: 1 }])
    expect(await admin.describeJob('q', saved)).to.include({ state: 'scheduled' })
  expect(await admin.cancelJob('q', throughJson(other))).to.deep.equal({ previousState: 'scheduled' })
}

describe('simulated queues: a saved position', () => {
  it('is refused if a failover has lost its record, which was sent with acks=1', () =>
    jobScenario(1, async (scenario) => {
      const { cluster, weir, world } = scenario
      const producer = weir.producer({ acks: 1 })
      await producer.send(JOB)
      await world.sleep(1_000)
      const leader = cluster.leaderOf('jobs')
      const followers = cluster.brokers.filter((node) => node !== leader).map(({ name }) => name)
      const heal = cluster.split(followers, [leader.name])
      const lost = await producer.send(JOB)
      leader.kill()
      await world.sleep(10_000)
      heal()
      leader.start()
      await world.until(() => cluster.isFullyUp, 10_000)
      await expectRefused(scenario, lost)
    }))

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

  it('is reported if a job was changed although a plain timestamp differs', () =>
    jobScenario(1, async ({ weir, world }) => {
      const send = () => weir.producer({ acks: 1 }).send(JOB)
      const first = await send()
      const second = await send()
      const third = await send()
      weir.worker({ group: 'q', topics: ['jobs'], onWarning: noop }, noop)
      await world.sleep(5_000)
      const cancel = (saved: Delivery) => warningsOf(() => weir.admin.cancelJob('q', saved))
      expect(await cancel({ ...first })).to.deep.equal([])
      expect(await cancel({ ...throughJson(second), timestamp: 1 })).to.deep.equal([])
      const invalid = weir.admin.cancelJob('q', { ...third, weirTimestamp: 'yesterday' })
      expect(await failureOf(invalid))
        .to.have.property('message')
        .that.includes('job.weirTimestamp')
      const warnings = await cancel({ ...third, timestamp: 1 })
      expect(warnings).to.have.length(1)
      const [message, options] = warnings[0]!
      expect(message).to.include(`changed jobs:0:2, although its timestamp is ${third.timestamp} and not 1`)
      expect(options).to.include({ code: 'WEIR_JOB_TIMESTAMP_MISMATCH' })
    }))

  it('equals the result of release 0.5, and with the default durability so does its JSON', () =>
    jobScenario(1, async ({ weir }) => {
      const expected = { topic: 'jobs', partition: 0, offset: 0, timestamp: 7 }
      const record = { topic: 'jobs', value: 'a', timestamp: 7 }
      deepStrictEqual(await weir.producer({ acks: 1 }).send(record), expected)
      expect(JSON.stringify(await weir.producer().send(record))).to.equal(JSON.stringify({ ...expected, offset: 1 }))
    }))
})
