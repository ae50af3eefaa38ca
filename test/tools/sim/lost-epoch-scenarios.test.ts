// Scenarios in which a transaction coordinator loses its last records. What producers write afterward must be stored.

import { expect } from 'chai'

import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import { dataLosses } from '../../../src/lib/metadata/data-loss.ts'
import { topicByName } from '../../../src/lib/metadata/image.ts'
import { TRANSACTIONS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { failureOf } from '../../support/failures.ts'
import { SimCluster } from './cluster.ts'
import { withoutLossReports } from './dropped-loss-reports.ts'
import { damageFiles, takeSnapshot } from './file-faults.ts'
import { drain } from './scenario-records.ts'
import { World } from './world.ts'

const ID = 'billing'
const STATE_DIR = `/b1/data/${TRANSACTIONS_TOPIC}-0`

/** Commits `first` and `second` to a topic on broker 3, with two producer instances. Broker 1 is their coordinator. */
async function commitTwice(world: World, replicas: readonly number[]) {
  const cluster = new SimCluster(world, {
    brokerConfig: {
      'transaction.state.log.num.partitions': '1',
      'transaction.state.log.replication.factor': String(replicas.length),
      'min.insync.replicas': '1'
    }
  })
  cluster.start()
  await world.until(() => cluster.isFullyUp, 10_000)
  const weir = await cluster.connect()
  await weir.admin.createTopic({ name: 't', assignment: [[3]] })
  const start = () => {
    const producer = weir.producer({ transactionalId: ID })
    return (value: string) => producer.transaction((transaction) => transaction.send({ topic: 't', value }))
  }
  const state = () => topicByName(cluster.image!, TRANSACTIONS_TOPIC)!.partitions[0]!
  const first = start()
  await first('first')
  await weir.admin.movePartitions([{ topic: TRANSACTIONS_TOPIC, partition: 0, replicas }])
  await world.sleep(6_000)
  const { dir, disk } = cluster.node('b1')
  const snapshot = takeSnapshot(disk, dir)
  const second = start()
  await second('second')
  await world.sleep(6_000)
  const read = () => drain(weir.consumer({ topics: ['t'], from: 'start', isolation: 'read_committed' }))
  return { cluster, weir, snapshot, state, start, first, second, read }
}

describe('a transaction coordinator that has lost the last epochs of a producer', () => {
  /** Broker 1 leads, by default with an old disk, because broker 2 stays down. */
  async function leadUnverified(world: World, isRolledBack = true) {
    const fixture = await commitTwice(world, [1, 2])
    const { cluster, snapshot, state } = fixture
    const { dir, disk } = cluster.node('b1')
    for (const name of ['b1', 'b2']) cluster.node(name).kill()
    if (isRolledBack) damageFiles(disk, dir, { fault: 'rollBackDisk', snapshot, random: world.random })
    cluster.node('b1').start()
    expect(await world.until(() => state().unverified !== undefined, 40_000), 'an unverified election').to.equal(true)
    return fixture
  }

  it('stores the records of the next instances after an unverified election, and fences earlier ones', () => {
    const world = new World(7)
    return world.run(async () => {
      const { first, read, start } = await leadUnverified(world)
      for (const value of ['third', 'fourth', 'fifth']) await start()(value)
      expect(await first('zombie').then(String, (error: { code: number }) => error.code)).to.equal(
        ErrorCode.PRODUCER_FENCED
      )
      expect(await read()).to.deep.equal(['first', 'second', 'third', 'fourth', 'fifth'])
    })
  })

  it('aborts nothing for the possible loss that an unverified election leaves', () => {
    const world = new World(7)
    return world.run(async () => {
      const { cluster, read, second, weir } = await leadUnverified(world, false)
      await weir.admin.movePartitions([{ topic: TRANSACTIONS_TOPIC, partition: 0, replicas: [1, 3] }])
      expect(await world.until(() => dataLosses(cluster.image!).length > 0, 40_000), 'a possible loss').to.equal(true)
      await second('third')
      expect(await read()).to.deep.equal(['first', 'second', 'third'])
    })
  })

  it('aborts a transaction whose first partition an unclean election has lost, instead of committing the others', () => {
    const world = new World(7)
    return world.run(async () => {
      const { cluster, read, start, state, weir } = await commitTwice(world, [1, 2])
      await weir.admin.createTopic({ name: 'lost', assignment: [[3]] })
      const producer = weir.producer({ transactionalId: ID })
      await producer.transaction((transaction) => transaction.send({ topic: 't', value: 'third' }))
      await world.sleep(1_000)
      cluster.node('b2').kill()
      await world.until(() => state().isr.length === 1, 40_000)
      const split = producer.transaction(async (transaction) => {
        await transaction.send({ topic: 'lost', value: 'one half' })
        cluster.node('b1').kill()
        cluster.node('b2').start()
        await world.sleep(15_000)
        await weir.admin.electLeaders([{ topic: TRANSACTIONS_TOPIC, partition: 0 }], { unclean: true })
        await weir.admin.acknowledgeDataLosses({ topic: TRANSACTIONS_TOPIC })
        await transaction.send({ topic: 't', value: 'other half' })
      })
      expect(await split.then(String, (error: { code: number }) => error.code)).to.equal(ErrorCode.INVALID_TXN_STATE)
      await producer.transaction((transaction) => transaction.send({ topic: 't', value: 'fourth' }))
      await start()('fifth')
      expect(await read()).to.deep.equal(['first', 'second', 'third', 'fourth', 'fifth'])
    })
  })

  it('assigns no epoch and confirms no commit as a sole replica until the controller has recorded the loss', () => {
    const world = new World(7)
    return world.run(async () => {
      const { cluster, read, start, state, weir } = await commitTwice(world, [1])
      const { producerId } = await weir.admin.describeTransaction(ID)
      const node = cluster.node('b1')
      node.stop()
      await world.until(() => !node.isUp, 30_000)
      const file = node.disk.peek(
        `${STATE_DIR}/${node.disk.names(STATE_DIR).findLast((one) => one.endsWith('.log'))!}`
      )!
      file.truncate(file.size >> 1)
      node.disk.wasFaulty = true
      let third: Promise<unknown> | undefined
      await withoutLossReports(async () => {
        node.start()
        await world.until(() => node.broker !== undefined && state().leader === 1, 10_000)
        await world.sleep(1_000)
        const { producerEpoch, state: status } = await weir.admin.describeTransaction(ID)
        expect(status, 'the last state that the log has').to.equal('CompleteCommit')
        const peer = cluster.clientPorts('raw').network.dial(cluster.image!.brokers.get(1)!.address)
        const transaction = { transactionalId: ID, producerId, producerEpoch: producerEpoch - 1 }
        const commit = peer.call(methods.transactions.endTransaction, { transaction, commit: true }, 1_000)
        expect(await failureOf(commit)).to.include({ retriable: true })
        peer.close()
        third = start()('third')
        await world.sleep(5_000)
      })
      await third
      expect((await weir.admin.describeTransaction(ID)).producerId).not.to.equal(producerId)
      expect(await read()).to.deep.equal(['first', 'second', 'third'])
    })
  })
})
