// Tests aborting a hanging transaction, which is open in a partition but unknown to every coordinator.

import { expect } from 'chai'
import { readFileSync } from 'node:fs'

import type { WeirError } from '../../../src/lib/base/error-code.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile, type Weir } from '../../../src/client/index.ts'
import { writeTxnMarkers } from '../../../src/lib/kafka/messages/transaction-messages.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'

const PARTITIONS = [0, 1].map((partition) => ({ topic: 't', partition }))

describe('a hanging transaction', () => {
  let cluster: LocalCluster
  let weir: Weir

  before(async () => {
    cluster = await LocalCluster.start({ controllers: 1, brokers: 2, port: 'free', secure: true, logLevel: 'error' })
    weir = await connect(readClientFile(cluster.clientFile!))
    // The partitions have different leaders, so at least one leader must query a coordinator on another broker.
    await weir.admin.createTopic({ name: 't', partitions: 2, replicationFactor: 2 })
  })
  after(async () => {
    await weir.close()
    await cluster.close()
  })

  const abortErrors = (producerId: number) =>
    Promise.all(
      PARTITIONS.map((partition) =>
        weir.admin.abortHangingTransaction(partition, producerId).then(
          () => '',
          (error: WeirError) => error.message
        )
      )
    )

  /** Writes a marker with a high coordinator epoch, so that the partitions ignore the producer's real coordinator. */
  async function fenceCoordinator(producerId: number, producerEpoch: number): Promise<void> {
    const { ca, cert } = readClientFile(cluster.clientFile!).tls!
    const pem = readFileSync(cert!)
    for (const address of cluster.kafkaBootstrap) {
      const client = await KafkaClient.connect(address, { ca: readFileSync(ca!), cert: pem, key: pem })
      await client.send(writeTxnMarkers, 1, {
        markers: [
          {
            producerId,
            producerEpoch,
            transactionResult: false,
            coordinatorEpoch: 2 ** 30,
            topics: [{ name: 't', partitionIndexes: [0, 1] }]
          }
        ]
      })
      client.close()
    }
  }

  it('can be aborted, unlike a transaction that its coordinator still tracks', async () => {
    const producer = weir.producer({ transactionalId: 'id' })
    const write = (value: string, meanwhile = () => Promise.resolve()) =>
      producer.transaction(async (transaction) => {
        await Promise.all(PARTITIONS.map((partition) => transaction.send({ ...partition, value })))
        await meanwhile()
      })
    const untilComplete = () =>
      until(async () =>
        (await weir.admin.describeTransaction('id')).state === 'CompleteCommit' ? undefined : 'not complete'
      )
    await write('committed', async () => {
      const { producerId } = await weir.admin.describeTransaction('id')
      for (const error of await abortErrors(producerId)) expect(error).to.contain('its coordinator still tracks it')
    })
    await untilComplete()
    const { producerEpoch, producerId } = await weir.admin.describeTransaction('id')
    for (const error of await abortErrors(producerId)) expect(error).to.contain('has no open transaction')

    await fenceCoordinator(producerId, producerEpoch)
    await write('hanging')
    await untilComplete()
    for (const partition of PARTITIONS) await weir.producer().send({ ...partition, value: 'later' })
    expect(await abortErrors(producerId)).to.deep.equal(['', ''])
    const values: string[] = []
    for await (const { value } of weir.consumer({
      topics: ['t'],
      from: 'start',
      until: 'end',
      isolation: 'read_committed'
    })) {
      values.push(Buffer.from(value!).toString())
    }
    expect(values.toSorted()).to.deep.equal(['committed', 'committed', 'later', 'later'])
  })
})
