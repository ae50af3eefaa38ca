// Runs a producer that aborts in a loop against brokers with room for few aborted transactions.

import { expect } from 'chai'

import { ENTRY_BYTES_MAX } from '../../../broker/log/producer/aborted-list.ts'
import type { Weir } from '../../../src/client/types.ts'
import { errorName } from '../../../src/lib/base/error-code.ts'
import { findCoordinator } from '../../../src/lib/kafka/messages/group-messages.ts'
import { initProducerId } from '../../../src/lib/kafka/messages/record-messages.ts'
import { endTxn, txnOffsetCommit } from '../../../src/lib/kafka/messages/transaction-messages.ts'
import { ClusterCheckers } from './checkers/cluster-checkers.ts'
import { COMPACTED_TOPIC } from './checkers/keyed-history.ts'
import { SimCluster } from './cluster.ts'
import { KafkaClient } from './kafka-client.ts'
import { ProcessLifetime } from './process-lifetime.ts'
import { drain, produce } from './scenario-records.ts'
import { World } from './world.ts'

const CAPACITY = 20
const ABORT = new Error('the application aborts')

/** Returns a function that runs one transaction, and resolves with 'commit', 'abort' or the error. */
function transactions(weir: Weir, topic: string) {
  const producer = weir.producer({ transactionalId: topic, lingerMs: 0, deliveryTimeoutMs: 3_000 })
  return (ending: 'commit' | 'abort') =>
    producer
      .transaction(async (transaction) => {
        await transaction.send({ topic, key: 'key', value: ending })
        if (ending === 'abort') throw ABORT
        return ending
      })
      .catch((error: unknown) => (error === ABORT ? 'abort' : String(error)))
}

describe('a producer that aborts in a loop', () => {
  it('is stopped at the limit, in its own partition, until its segments are deleted', async () => {
    const world = new World(1)
    await world.run(async () => {
      const cluster = new SimCluster(world, { brokerConfig: { 'log.retention.check.interval.ms': '500' } })
      cluster.tableLimitBytes.abortedTransactions = CAPACITY * ENTRY_BYTES_MAX
      const checkers = new ClusterCheckers(cluster)
      const tables = () => cluster.brokers.map(({ broker }) => broker!.memory.tables)
      const usage = () => tables().map((one) => one.usage.find(({ table }) => table === 'abortedTransactions'))
      const entries = () => usage().map((one) => one?.entries)
      cluster.start()
      await world.until(() => cluster.isFullyUp, 10_000)
      const weir = await cluster.connect({ name: 'client' })
      for (const name of ['loop', 'steady']) {
        await weir.admin.createTopic({ name, partitions: 1, replicationFactor: 3 })
        await weir.admin.waitForTopic(name, 10_000)
      }
      const loop = transactions(weir, 'loop')
      const steady = transactions(weir, 'steady')

      let outcome = 'abort'
      for (let count = 0; outcome === 'abort' && count < 3 * CAPACITY; count++) outcome = await loop('abort')
      expect(outcome).to.match(/partition has 20 aborted transactions.*memory\.budget\.bytes/)
      expect(entries()).to.deep.equal([CAPACITY, CAPACITY, CAPACITY])
      expect(usage().filter((one) => one!.rejections > 0)).to.have.length(1)
      for (const one of tables())
        expect(one.describeFull(() => true).map(({ cause }) => cause)).to.deep.equal(['100% are in topic loop'])

      expect([await steady('abort'), await steady('commit')]).to.deep.equal(['abort', 'commit'])
      await produce(weir, 'loop', ['plain'])
      const committed = weir.consumer({ topics: ['loop', 'steady'], from: 'start', isolation: 'read_committed' })
      expect(await drain(committed)).to.have.members(['plain', 'commit'])
      await committed.close()

      await weir.admin.trimPartition({ topic: 'loop', partition: 0 }, 'end')
      await world.sleep(5_000)
      expect(entries()).to.deep.equal([1, 1, 1])
      expect(await loop('commit')).to.equal('commit')
      checkers.checkAtEnd()
    })
  })

  it('continues in a compacted topic once its markers have expired, without any other write', async () => {
    const world = new World(1)
    await world.run(async () => {
      const cluster = new SimCluster(world, { brokerConfig: { 'log.cleaner.backoff.ms': '1000' } })
      cluster.tableLimitBytes.abortedTransactions = CAPACITY * ENTRY_BYTES_MAX
      const checkers = new ClusterCheckers(cluster)
      const entries = () =>
        cluster.brokers.map(
          ({ broker }) => broker!.memory.tables.usage.find(({ table }) => table === 'abortedTransactions')!.entries
        )
      cluster.start()
      await world.until(() => cluster.isFullyUp, 10_000)
      const weir = await cluster.connect({ name: 'client' })
      const configs = { 'cleanup.policy': 'compact', 'delete.retention.ms': '60000' }
      await weir.admin.createTopic({ name: COMPACTED_TOPIC, partitions: 1, replicationFactor: 3, configs })
      await weir.admin.waitForTopic(COMPACTED_TOPIC, 10_000)
      const loop = transactions(weir, COMPACTED_TOPIC)
      for (let count = 0; count < CAPACITY; count++) expect(await loop('abort')).to.equal('abort')
      for (let count = 0; count < 3; count++) expect(await loop('abort')).to.contain('partition has 20 aborted')

      await world.sleep(60_000)
      await loop('abort')
      await world.sleep(5_000)
      expect(Math.max(...entries())).to.be.at.most(2)
      expect([await loop('commit'), await loop('commit')]).to.deep.equal(['commit', 'commit'])
      checkers.checkAtEnd()
    })
  })

  it('is also stopped if it only commits offsets, and continues when the limit is raised', async () => {
    const world = new World(1)
    await world.run(async () => {
      const cluster = new SimCluster(world, { brokers: 1 })
      cluster.tableLimitBytes.abortedTransactions = 3 * ENTRY_BYTES_MAX
      cluster.start()
      await world.until(() => cluster.isFullyUp, 10_000)
      const { admin } = await cluster.connect({ name: 'client' })
      await admin.createTopic({ name: 'input', partitions: 1, replicationFactor: 1 })
      const process = { host: 'kafka', lifetime: new ProcessLifetime('kafka') }
      const client = await KafkaClient.connect(cluster.network, process, cluster.brokers[0]!.kafkaAddress)
      for (const keyType of [0, 1]) await client.send(findCoordinator, { keyType, coordinatorKeys: ['id'] }, 10_000)
      await world.sleep(3_000)
      const id = { transactionalId: 'id' }
      let { producerEpoch, producerId } = await client.send(
        initProducerId,
        { ...id, transactionTimeoutMs: 60_000 },
        5_000
      )
      const commitAndAbort = async () => {
        const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }]
        const request = { ...id, groupId: 'id', producerId, producerEpoch, topics: [{ name: 'input', partitions }] }
        const { topics } = await client.send(txnOffsetCommit, request, 5_000)
        const end = { ...id, producerId, producerEpoch, committed: false }
        ;({ producerEpoch, producerId } = await client.send(endTxn, end, 5_000))
        await world.sleep(1_000)
        return errorName(topics[0]!.partitions[0]!.errorCode)
      }

      const outcomes: string[] = []
      while (outcomes.length < 4) outcomes.push(await commitAndAbort())
      expect(outcomes).to.deep.equal(['NONE', 'NONE', 'NONE', 'NOT_COORDINATOR'])
      delete cluster.tableLimitBytes.abortedTransactions
      expect(await commitAndAbort()).to.equal('NONE')
    })
  })
})
