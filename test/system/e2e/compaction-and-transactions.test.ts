// Tests how a Kafka client and the SDK read transactions in compacted and trimmed topics.

import { expect } from 'chai'

import { fetch } from '../../../src/lib/kafka/messages/record-messages.ts'
import { isControl } from '../../../src/lib/records/batch.ts'
import { batchesIn } from '../../../src/lib/records/record.ts'
import {
  abortAfter,
  compact,
  EAGER_COMPACTION,
  FAST_CLEANER,
  readWithKafkajs,
  readWithSdk
} from '../../support/compacted-topics.ts'
import { useCluster } from '../../support/cluster-fixture.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { writtenLogOf } from '../../support/replicas.ts'

describe('compaction and transactions', () => {
  const fixture = useCluster({ controllers: 1, brokers: 1, brokerConfig: FAST_CLEANER })

  async function create(name: string, configs: Record<string, string>): Promise<void> {
    await fixture.weir.admin.createTopic({ name, partitions: 1, replicationFactor: 1, configs })
  }

  /**
   * Writes k0 in a committed transaction and again in an aborted transaction, and then commits k1 and k2. Compaction is
   * enabled last, so that a single compaction pass covers all these records.
   */
  async function fill(topic: string, configs: Record<string, string> = {}): Promise<void> {
    await create(topic, {})
    await using producer = fixture.weir.producer({ transactionalId: topic })
    await producer.transaction((transaction) => transaction.send({ topic, key: 'k0', value: 'committed' }))
    await abortAfter(producer, (transaction) => transaction.send({ topic, key: 'k0', value: 'aborted' }))
    for (const key of ['k1', 'k2']) {
      await producer.transaction((transaction) => transaction.send({ topic, key, value: 'committed' }))
    }
    await fixture.weir.admin.alterConfigs({ scope: 'topic', name: topic }, { set: { ...EAGER_COMPACTION, ...configs } })
  }

  async function markersIn(topic: string): Promise<number> {
    const bytes = await writtenLogOf(fixture.weir, fixture.cluster.broker(1), topic, 0)
    return [...batchesIn(bytes)].filter((at) => isControl(bytes, at)).length
  }

  it('returns the commits that follow a removed abort marker to a Kafka client', async () => {
    await fill('ledger')
    await compact(fixture.cluster, fixture.weir, 'ledger', 3)
    expect(await markersIn('ledger')).to.equal(3)
    const broker = fixture.cluster.broker(1)
    await broker.restart()
    const committed = ['k0=committed', 'k1=committed', 'k2=committed']
    expect(await readWithKafkajs(fixture.cluster.kafkaBootstrap, fixture.weir, 'ledger')).to.deep.equal(committed)
    expect(await readWithSdk(fixture.weir, 'ledger')).to.deep.equal(committed)
    const files = await broker.disk.list(`${broker.directory}/ledger-0`)
    expect(files.filter((name) => name.endsWith('.txnindex'))).to.deep.equal([])
  })

  it('does not serve compacted records from the tail cache', async () => {
    await create('secrets', EAGER_COMPACTION)
    const producer = fixture.weir.producer()
    for (const value of ['old', 'new']) await producer.send({ topic: 'secrets', key: 'password', value })
    await compact(fixture.cluster, fixture.weir, 'secrets')
    expect(await readWithSdk(fixture.weir, 'secrets')).to.deep.equal(['password=new'])
  })

  it('hides overlapping aborted transactions from kafkajs, which needs them sorted by first offset', async () => {
    const topic = 'overlap'
    await create(topic, {})
    await using outer = fixture.weir.producer({ transactionalId: 'outer' })
    await using inner = fixture.weir.producer({ transactionalId: 'inner' })
    await abortAfter(outer, async (transaction) => {
      await transaction.send({ topic, key: 'outer', value: 'aborted' })
      await abortAfter(inner, (nested) => nested.send({ topic, key: 'inner', value: 'aborted' }))
      // The next transaction starts only after the marker of the previous one has been written.
      await inner.transaction((nested) => nested.send({ topic, key: 'inner', value: 'committed' }))
    })
    expect(await readWithKafkajs(fixture.cluster.kafkaBootstrap, fixture.weir, topic)).to.deep.equal([
      'inner=committed'
    ])
  })

  it('lists an aborted transaction whose records precede the fetch offset but whose marker does not', async () => {
    const topic = 'resumed'
    await create(topic, {})
    for (const transactionalId of ['earlier', 'later']) {
      await using producer = fixture.weir.producer({ transactionalId })
      await abortAfter(producer, (transaction) => transaction.send({ topic, value: 'aborted' }))
      await producer.transaction((transaction) => transaction.send({ topic, value: 'committed' }))
    }
    const client = await KafkaClient.connect(fixture.cluster.broker(1).kafkaAddress)
    const { responses } = await client
      .send(fetch, 5, {
        maxWaitMs: 0,
        minBytes: 0,
        isolationLevel: 1,
        topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 1, partitionMaxBytes: 4096 }] }]
      })
      .finally(() => {
        client.close()
      })
    const { abortedTransactions } = responses[0]!.partitions[0]!
    expect(abortedTransactions!.map(({ firstOffset }) => firstOffset))
      .to.have.length(2)
      .and.include(0)
  })

  it('never reports a last stable offset before the log start offset', async () => {
    const topic = 'trimmed'
    await create(topic, {})
    const client = await KafkaClient.connect(fixture.cluster.broker(1).kafkaAddress)
    await fixture.weir
      .producer({ transactionalId: topic })
      .transaction(async (transaction) => {
        for (const value of 'abc') await transaction.send({ topic, value })
        await fixture.weir.admin.trimPartition({ topic, partition: 0 }, 2)
        const { responses } = await client.send(fetch, 5, {
          maxWaitMs: 0,
          minBytes: 0,
          isolationLevel: 1,
          topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 2, partitionMaxBytes: 1024 }] }]
        })
        expect(responses[0]!.partitions[0]).to.include({ logStartOffset: 2, lastStableOffset: 2, highWatermark: 3 })
      })
      .finally(() => {
        client.close()
      })
  })
})
