// Tests that a compacted copy with aborted transactions stays exact while its replicas are rebuilt, moved or lost.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { COMPACTED_TOPIC as topic } from '../../checkers/keyed-history.ts'
import { mirrorScenario, type MirrorScenario, type MirrorSide } from './mirror-scenario.ts'

const PARTITION = { topic, partition: 0 }
const WAIT = { timeoutMs: 60_000 }
const CLEANING = { brokerConfig: { 'log.cleaner.backoff.ms': '500' } }
const OPTIONS = { source: CLEANING, target: CLEANING }

/** Commits one record, after an aborted one with another key. */
async function write({ weir }: MirrorSide, key: string, value: string | null): Promise<void> {
  const producer = weir.producer({ transactionalId: 'x' })
  await producer
    .transaction(async (transaction) => {
      await transaction.send({ topic, key: 'aborted', value: key })
      throw new Error('abort')
    })
    .catch(noop)
  await producer.transaction((transaction) => transaction.send({ topic, key, value }))
  await producer.close()
}

/** Lists the latest committed value of each key. */
async function tableOf({ weir }: MirrorSide): Promise<string> {
  const table = new Map<string, string>()
  const text = (bytes: Uint8Array | null) => Buffer.from(bytes ?? []).toString()
  for await (const { key, value } of weir.consumer({
    topics: [topic],
    from: 'start',
    until: 'end',
    isolation: 'read_committed'
  })) {
    if (value === null) table.delete(text(key))
    else table.set(text(key), `${text(key)}=${text(value)}`)
  }
  return [...table.values()].sort().join(' ')
}

/** Creates a copy of `a=2 b=1` that broker 1 leads. */
async function startCopy({ from, source, target, until, world }: MirrorScenario) {
  const configs = { 'cleanup.policy': 'compact', 'max.compaction.lag.ms': '500', 'delete.retention.ms': '3000' }
  await source.weir.admin.createTopic({ name: topic, partitions: 1, configs })
  for (const value of ['1', '2']) await write(source, 'a', value)
  await write(source, 'b', '1')
  await world.sleep(2_000)
  const { cluster, weir } = target
  const { admin } = weir
  await admin.createMirror({ name: 'm', source: { bootstrap: from } })
  await admin.waitForMirror('m', WAIT)
  const topicId = cluster.image!.topicIdByName.get(topic)!
  const state = () => cluster.image!.topics.get(topicId)!.partitions[0]!
  const moveTo = async (...replicas: number[]) => {
    await admin.movePartitions([{ ...PARTITION, replicas }])
    await until(() => state().replicas.join() === replicas.join() && state().isr.length === replicas.length)
    await admin.electLeaders([PARTITION])
    await until(() => state().leader === replicas[0])
  }
  await moveTo(1, 2, 3)
  const expectTable = async (table: string) => {
    // A commit returns before its marker is written.
    await until(async () => (await tableOf(source)) === table)
    await admin.waitForMirror('m', WAIT)
    expect(await tableOf(target)).to.equal(table)
  }
  return { admin, cluster, expectTable, moveTo, state, topicId }
}

describe('simulated mirrors: the replicas of a copy', () => {
  it('are rebuilt after missing a tombstone, and can be moved', () =>
    mirrorScenario(OPTIONS, async (scenario) => {
      const { source, until, world } = scenario
      const { admin, cluster, expectTable, moveTo, topicId } = await startCopy(scenario)
      cluster.node('mb3').kill()
      await write(source, 'b', null)
      await expectTable('a=2')
      // A leader keeps tombstones for the followers that it has heard from.
      await admin.movePartitions([{ ...PARTITION, replicas: [2, 1, 3] }])
      await admin.electLeaders([PARTITION])
      const { log } = cluster.node('mb2').broker!.replicas.partition(topicId, 0)!
      const end = log.logEndOffset
      await until(async () => {
        await write(source, 'a', '3')
        await world.sleep(2_000)
        return log.compaction.purgedOffset >= end
      })
      cluster.node('mb3').start()
      await until(() => cluster.isFullyUp)
      await moveTo(3, 2)
      await expectTable('a=3')
      await moveTo(1, 3)
      await write(source, 'c', '1')
      await expectTable('a=3 c=1')
    }))

  it('copy again what an unclean election has lost', () =>
    mirrorScenario(OPTIONS, async (scenario) => {
      const { source, until } = scenario
      const { admin, cluster, expectTable, moveTo, state } = await startCopy(scenario)
      cluster.node('mb3').kill()
      for (const value of ['3', '4']) await write(source, 'a', value)
      await expectTable('a=4 b=1')
      for (const name of ['mb1', 'mb2']) cluster.node(name).kill()
      cluster.node('mb3').start()
      await until(() => state().leader === -1 && cluster.node('mb3').isServing)
      await admin.electUncleanLeader(PARTITION, { broker: 3 })
      for (const name of ['mb1', 'mb2']) cluster.node(name).start()
      await write(source, 'c', '1')
      await until(() => state().isr.length === 3)
      await expectTable('a=4 b=1 c=1')
      await moveTo(1, 2, 3)
      await expectTable('a=4 b=1 c=1')
    }))

  it('can be mirrored back after a forced promotion', () =>
    mirrorScenario(OPTIONS, async (scenario) => {
      const { source, target } = scenario
      const { admin, cluster } = await startCopy(scenario)
      await source.weir.producer({ transactionalId: 'x' }).transaction(async (transaction) => {
        await transaction.send({ topic, key: 'open', value: '1' })
        await admin.waitForMirror('m', WAIT)
        await admin.promoteMirror('m', { force: true })
      })
      await write(target, 'c', '1')
      const original = source.weir.admin
      await original.deleteTopic(topic)
      await original.createMirror({ name: 'back', source: { bootstrap: [cluster.brokers[0]!.kafkaAddress] } })
      await original.waitForMirror('back', WAIT)
      await original.promoteMirror('back')
      await write(source, 'd', '1')
      await scenario.until(async () => (await tableOf(source)).includes('d='))
      expect(await tableOf(source)).to.equal('a=2 b=1 c=1 d=1')
    }))
})
