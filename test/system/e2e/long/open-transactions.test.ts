// Leaves 10,000 transactions open in one partition. Their records must stay invisible to read_committed consumers,
// other producers must be able to write, and all of the transactions must be aborted when they time out.

import { expect } from 'chai'

import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../../src/client/index.ts'
import { initProducerId, produce } from '../../../../src/lib/kafka/messages/record-messages.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { KafkaClient } from '../../../support/kafka-client.ts'
import { pause } from '../../../support/ledger.ts'

const TRANSACTIONS = 10_000
const CONNECTIONS = 100
/** The time from the start of the test until all transactions time out together, in ms. */
const OPEN_MS = 60_000
const ENDED_WITHIN_MS = 30_000
const TOPIC = 'crowded'

describe(`${TRANSACTIONS} open transactions`, () => {
  let cluster: LocalCluster
  let weir: Weir

  before(async () => {
    cluster = await LocalCluster.start({ controllers: 1, brokers: 1, port: 'free', logLevel: 'warn' })
    weir = await connect({ bootstrap: cluster.bootstrap })
    await weir.admin.createTopic({ name: TOPIC, partitions: 1, replicationFactor: 1 })
  })
  after(async () => {
    await weir.close()
    await cluster.close()
  })

  async function leaveOpen(client: KafkaClient, transactionalId: string, transactionTimeoutMs: number): Promise<void> {
    const { errorCode, producerEpoch, producerId } = await client.send(initProducerId, 4, {
      transactionalId,
      transactionTimeoutMs
    })
    expect(errorCode).to.equal(0)
    const records = buildBatch([{ key: null, value: Buffer.from('left open'), headers: [], timestamp: Date.now() }], {
      producerId,
      producerEpoch,
      baseSequence: 0,
      transactional: true
    })
    const { responses } = await client.send(produce, 12, {
      transactionalId,
      acks: -1,
      timeoutMs: 10_000,
      topicData: [{ name: TOPIC, partitionData: [{ index: 0, records }] }]
    })
    expect(responses[0]!.partitionResponses[0]!.errorCode).to.equal(0)
  }

  async function committed(): Promise<string[]> {
    const values: string[] = []
    for await (const { value } of weir.consumer({
      topics: [TOPIC],
      from: 'start',
      until: 'end',
      isolation: 'read_committed'
    })) {
      values.push(Buffer.from(value!).toString())
    }
    return values
  }

  const countIn = async (expectedState: string) =>
    (await weir.admin.listTransactions()).filter(({ state }) => state === expectedState).length

  it('stay invisible to read_committed consumers and are aborted on timeout', async () => {
    const producer = weir.producer({ transactionalId: 'bystander' })
    const commit = (value: string) => producer.transaction((transaction) => transaction.send({ topic: TOPIC, value }))
    await commit('before')
    const dueMs = Date.now() + OPEN_MS
    let begun = 0
    await Promise.all(
      Array.from({ length: CONNECTIONS }, async () => {
        const client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
        while (begun < TRANSACTIONS) await leaveOpen(client, `sleeper-${begun++}`, dueMs - Date.now())
        client.close()
      })
    )
    const openedMs = Date.now() - dueMs + OPEN_MS
    await commit('meanwhile')
    expect([await countIn('Ongoing'), await committed()]).to.deep.equal([TRANSACTIONS, ['before']])
    await pause(dueMs - Date.now())
    while ((await countIn('CompleteAbort')) < TRANSACTIONS) {
      expect(Date.now() - dueMs, 'ms since the transactions timed out').to.be.below(ENDED_WITHIN_MS)
      await pause(500)
    }
    console.log(`    opened in ${openedMs} ms, all aborted ${Date.now() - dueMs} ms after their timeout`)
    expect(await committed()).to.deep.equal(['before', 'meanwhile'])
  })
})
