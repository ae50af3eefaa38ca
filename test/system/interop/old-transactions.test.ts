// Tests the older transaction protocol (before KIP-890) in combination with consumer groups and compression.type.

import { expect } from 'chai'
import { Kafka, logLevel, Partitioners, type Producer } from 'kafkajs'
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import { findCoordinator } from '../../../src/lib/kafka/messages/group-messages.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { CLIENTS, isSelected } from './clients.ts'
import { ClusterUnderTest } from './cluster-under-test.ts'
import { skip } from './external-program.ts'
import type { ClientProgram } from './program.ts'
import { within } from './within.ts'

const WAIT_MS = 60_000
/** A value that takes gzip more than a second to compress: 7 MB of random letters from a to d. */
const SLOW_TO_COMPRESS = Buffer.from(randomBytes(7_000_000).map((byte) => 97 + (byte % 4))).toString()

const find = (name: string) => CLIENTS.find((client) => client.name === name)!.find()

describe('interop: transactions before KIP-890', function () {
  if (!isSelected('old-transactions')) return
  this.timeout(600_000)
  let local: LocalCluster | undefined
  after(() => local?.close())

  // These clients send TxnOffsetCommit without a member id. None of them supports the consumer protocol, so the tests
  // of that protocol use confluent-kafka as the group member.
  for (const name of ['kafkajs', 'sarama', 'aiokafka']) {
    for (const [protocol, memberName] of [
      ['classic', name],
      ['consumer', 'confluent-kafka']
    ] as const) {
      it(`${name} consumes, transforms and produces in a ${protocol} group with members`, async function () {
        const producing = await find(name)
        const consuming = await find(memberName)
        if ('missing' in producing) return skip(this, producing.missing)
        if ('missing' in consuming) return skip(this, consuming.missing)
        await using cluster = await ClusterUnderTest.open()
        const producer = producing.start(cluster.bootstrap)
        const member = consuming.start(cluster.bootstrap)
        try {
          await transform(cluster, { producer, member, protocol })
        } finally {
          producer.kill()
          member.kill()
        }
      })
    }
  }

  it('hides a batch from consumers when kafkajs aborts its transaction during recompression', async () => {
    // Brokers compress in a worker thread only when they run as separate processes.
    const cluster = await LocalCluster.start({ controllers: 1, brokers: 2, port: 'free', logLevel: 'error' })
    local = cluster
    await using weir = await connect({ bootstrap: cluster.bootstrap })
    await weir.admin.createTopic({
      name: 't',
      partitions: 2,
      replicationFactor: 1,
      configs: {
        'compression.type': 'gzip',
        'max.message.bytes': '8000000'
      }
    })
    const { partitions } = await weir.admin.waitForTopic('t', WAIT_MS)
    const kafka = new Kafka({ brokers: [...cluster.kafkaBootstrap], logLevel: logLevel.NOTHING })
    const producer = kafka.producer({
      transactionalId: 'late',
      maxInFlightRequests: 1,
      createPartitioner: Partitioners.DefaultPartitioner
    })
    await producer.connect()
    try {
      // Use a partition whose leader is not the coordinator's broker. Otherwise EndTxn and Produce would share a
      // connection, and EndTxn would wait for Produce.
      const client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
      const { nodeId } = await client.send(findCoordinator, 3, { keyType: 1, key: 'late', coordinatorKeys: [] })
      client.close()
      const { partition } = partitions.find(({ leader }) => leader !== nodeId)!
      // Retry until the abort reaches the broker before the batch is written. The timing varies, because kafkajs sends
      // FindCoordinator to a random broker.
      await within(WAIT_MS, async () =>
        (await abortDuringRecompression(producer, partition)) ? undefined : 'the batch was written before the abort'
      )
      await weir.producer().send({ topic: 't', partition, value: 'after' })
      const open = await weir.admin.describeProducers({ topic: 't', partition })
      expect(open.filter(({ transactionOffset }) => transactionOffset !== undefined)).to.deep.equal([])
      const values: string[] = []
      for await (const { value } of weir.consumer({
        topics: ['t'],
        from: 'start',
        until: 'end',
        isolation: 'read_committed'
      })) {
        values.push(Buffer.from(value!).toString('utf8', 0, 10))
      }
      expect(values).to.deep.equal(['after'])
    } finally {
      await producer.disconnect()
    }
  })
})

/** Returns true if the abort completed before the response to the transaction's last batch arrived. */
async function abortDuringRecompression(producer: Producer, partition: number): Promise<boolean> {
  const transaction = await producer.transaction()
  const send = (value: string) => transaction.send({ topic: 't', messages: [{ partition, value }] })
  await send('aborted')
  const late = send(SLOW_TO_COMPRESS).then(
    () => false,
    () => false
  )
  await sleep(400)
  const aborting = transaction.abort()
  const hasOvertaken = await Promise.race([late, aborting.then(() => true)])
  await Promise.all([late, aborting])
  return hasOvertaken
}

/**
 * Consumes a record as a group member, and produces a copy in the same transaction that commits the record's offset.
 */
async function transform(
  cluster: ClusterUnderTest,
  {
    member,
    producer,
    protocol
  }: {
    readonly producer: ClientProgram
    readonly member: ClientProgram
    readonly protocol: 'classic' | 'consumer'
  }
): Promise<void> {
  const topic = `transform-${randomBytes(4).toString('hex')}`
  await cluster.createTopic(topic)
  await cluster.write(topic, 1, 1)
  await member.join({ group: topic, topics: [topic], protocol, sessionMs: 45_000 })
  const { records } = await member.poll(1, WAIT_MS)
  expect(records).to.have.length(1)
  const value = btoa(`copy of ${atob(records[0]!.value!)}`)
  await producer.transact({
    transactionalId: topic,
    topic,
    records: [{ ...records[0]!, value }],
    group: topic,
    offset: 1,
    committed: true
  })
  await within(WAIT_MS, async () =>
    (await cluster.committed(topic, topic)) === 1 ? undefined : 'the offset is not committed'
  )
  expect((await cluster.committedRecords(topic)).slice(1)).to.deep.equal([{ value }])
}
