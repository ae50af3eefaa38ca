// Tests fetching from followers (KIP-392), where the leader redirects a consumer to a replica in the consumer's rack.

import { expect } from 'chai'

import { errorName } from '../../../../../src/lib/base/error-code.ts'
import { fetch, produce } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'

const RACKS = ['north', 'south', 'south']

describe('Kafka consumers that fetch from followers', () => {
  let cluster: Cluster
  let clients: readonly KafkaClient[]

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 3, racks: RACKS })
    clients = await Promise.all(cluster.kafkaBootstrap.map((address) => KafkaClient.connect(address)))
    const weir = await cluster.connect()
    await weir.admin.createTopic({ name: 't', assignment: [[1, 2, 3]] })
    const records = buildBatch([{ key: null, value: Buffer.from('x'), headers: [], timestamp: 1_700_000_000_000 }])
    const { responses } = await clients[0]!.send(produce, 9, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 5_000,
      topicData: [{ name: 't', partitionData: [{ index: 0, records }] }]
    })
    expect(responses[0]!.partitionResponses[0]!.errorCode).to.equal(0)
  })
  after(async () => {
    for (const client of clients) client.close()
    await cluster.close()
  })

  async function read(
    brokerId: number,
    version: number,
    from: {
      readonly rackId?: string
      readonly offset?: number
    }
  ) {
    const { responses } = await clients[brokerId - 1]!.send(fetch, version, {
      maxWaitMs: 9_000,
      minBytes: 1,
      sessionId: 0,
      sessionEpoch: -1,
      forgottenTopicsData: [],
      rackId: from.rackId ?? '',
      topics: [
        {
          topic: 't',
          partitions: [{ partition: 0, fetchOffset: from.offset ?? 0, partitionMaxBytes: 100_000 }]
        }
      ]
    })
    const { errorCode, preferredReadReplica, records } = responses[0]!.partitions[0]!
    return [errorName(errorCode), preferredReadReplica, records!.length > 0]
  }

  it('are redirected to a replica in their rack', async () => {
    expect(await read(1, 11, {})).to.deep.equal(['NONE', -1, true])
    expect(await read(1, 11, { rackId: 'north' })).to.deep.equal(['NONE', -1, true])
    expect(await read(1, 11, { rackId: 'south' })).to.deep.equal(['NONE', 2, false])
    expect(await read(1, 12, { rackId: 'east' })).to.deep.equal(['NONE', -1, true])
  })

  it('read committed records from a follower and wait for new records', async () => {
    expect(await read(2, 11, { rackId: 'south' })).to.deep.equal(['NONE', -1, true])
    expect(await read(2, 10, {})).to.deep.equal(['NOT_LEADER_OR_FOLLOWER', -1, false])
    const waiting = read(3, 12, { offset: 1 })
    const weir = await cluster.connect()
    await weir.producer({}).send({ topic: 't', value: 'y' })
    expect(await waiting).to.deep.equal(['NONE', -1, true])
  })
})
