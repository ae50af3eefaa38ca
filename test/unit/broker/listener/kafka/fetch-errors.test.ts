// Tests which error code each Fetch version returns for each kind of failure. The expected codes cause Java,
// librdkafka, franz-go, sarama and kafkajs to look up the leader or the offset again. Other codes would make some of
// these clients throw.

import { expect } from 'chai'

import { clientErrorCode } from '../../../../../broker/listener/kafka/error-codes.ts'
import { ErrorCode, errorName, type ErrorName } from '../../../../../src/lib/base/error-code.ts'
import { metadata } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import { fetch } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'

const VERSIONS = Array.from({ length: fetch.last - fetch.first + 1 }, (_, index) => fetch.first + index)
const IDS_FROM = 13
const EPOCHS_FROM = 9

/** Each row has Weir's internal error, the error code for Fetch v5 and earlier, and the code for later versions. */
const BY_VERSION: readonly (readonly [ErrorName, ErrorName, ErrorName])[] = [
  ['OFFSET_OUT_OF_RANGE', 'OFFSET_OUT_OF_RANGE', 'OFFSET_OUT_OF_RANGE'],
  ['UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_OR_PARTITION'],
  ['UNKNOWN_TOPIC_ID', 'UNKNOWN_TOPIC_ID', 'UNKNOWN_TOPIC_ID'],
  ['NOT_LEADER_OR_FOLLOWER', 'NOT_LEADER_OR_FOLLOWER', 'NOT_LEADER_OR_FOLLOWER'],
  ['FENCED_LEADER_EPOCH', 'FENCED_LEADER_EPOCH', 'FENCED_LEADER_EPOCH'],
  ['UNKNOWN_LEADER_EPOCH', 'UNKNOWN_LEADER_EPOCH', 'UNKNOWN_LEADER_EPOCH'],
  ['LEADER_NOT_AVAILABLE', 'NOT_LEADER_OR_FOLLOWER', 'NOT_LEADER_OR_FOLLOWER'],
  ['KAFKA_STORAGE_ERROR', 'NOT_LEADER_OR_FOLLOWER', 'KAFKA_STORAGE_ERROR'],
  ['UNKNOWN_SERVER_ERROR', 'NOT_LEADER_OR_FOLLOWER', 'NOT_LEADER_OR_FOLLOWER']
]

interface FetchScenario {
  readonly title: string
  readonly request: {
    readonly topic?: string
    readonly topicId?: string
    readonly partition?: number
    readonly offset?: number
    readonly leaderEpoch?: number
  }
  readonly broker?: number
  readonly expected: (version: number) => ErrorName
}

describe('Kafka Fetch error codes', () => {
  it('are translated by version', () => {
    for (const [name, old, recent] of BY_VERSION) {
      for (const version of VERSIONS) {
        expect(errorName(clientErrorCode(fetch, version, ErrorCode[name])), `${name} in v${version}`).to.equal(
          version <= 5 ? old : recent
        )
      }
    }
  })

  describe('by situation', () => {
    let cluster: Cluster
    let clients: readonly KafkaClient[]
    let idOf: ReadonlyMap<string, string>

    before(async () => {
      cluster = await startCluster({ controllers: 1, brokers: 2 })
      clients = await Promise.all(cluster.kafkaBootstrap.map((address) => KafkaClient.connect(address)))
      const weir = await cluster.connect()
      // Broker 1 leads the first partition. The second partition has no leader once broker 2 is stopped.
      await weir.admin.createTopic({ name: 'led', assignment: [[1]] })
      await weir.admin.createTopic({ name: 'orphan', assignment: [[2]] })
      const { topics } = await clients[0]!.send(metadata, 12, { topics: null })
      idOf = new Map(topics.map(({ name, topicId }) => [name!, topicId]))
    })
    after(async () => {
      for (const client of clients) client.close()
      await cluster.close()
    })

    async function errorCodeOf({ request, broker = 1 }: FetchScenario, version: number) {
      const { topic = 'led', topicId = idOf.get(topic) ?? 'ab'.repeat(16) } = request
      const { responses } = await clients[broker - 1]!.send(fetch, version, {
        maxWaitMs: 5_000,
        minBytes: 1,
        forgottenTopicsData: [],
        rackId: '',
        topics: [
          {
            ...(version < IDS_FROM ? { topic } : { topicId }),
            partitions: [
              {
                partition: request.partition ?? 0,
                fetchOffset: request.offset ?? 0,
                partitionMaxBytes: 1_000,
                ...(version < EPOCHS_FROM ? {} : { currentLeaderEpoch: request.leaderEpoch ?? -1 })
              }
            ]
          }
        ]
      })
      const { errorCode, highWatermark, lastStableOffset, records } = responses[0]!.partitions[0]!
      expect([highWatermark, lastStableOffset, records!.length]).to.deep.equal([-1, -1, 0])
      return errorName(errorCode)
    }

    const epochs =
      (name: ErrorName) =>
      (version: number): ErrorName =>
        version < EPOCHS_FROM ? 'OFFSET_OUT_OF_RANGE' : name
    const situations: readonly FetchScenario[] = [
      {
        title: 'unknown topic',
        request: { topic: 'nowhere' },
        expected: (version) => (version < IDS_FROM ? 'UNKNOWN_TOPIC_OR_PARTITION' : 'UNKNOWN_TOPIC_ID')
      },
      { title: 'unknown partition', request: { partition: 5 }, expected: () => 'UNKNOWN_TOPIC_OR_PARTITION' },
      { title: 'offset out of range', request: { offset: 3 }, expected: () => 'OFFSET_OUT_OF_RANGE' },
      { title: 'another broker is the leader', request: {}, broker: 2, expected: () => 'NOT_LEADER_OR_FOLLOWER' },
      {
        title: "leader epoch newer than the broker's",
        request: { leaderEpoch: 99, offset: 3 },
        expected: epochs('UNKNOWN_LEADER_EPOCH')
      }
    ]
    for (const situation of situations) {
      it(situation.title, async () => {
        for (const version of VERSIONS) {
          expect(await errorCodeOf(situation, version), `v${version}`).to.equal(situation.expected(version))
        }
      })
    }

    it('partition without a leader', async () => {
      await cluster.broker(2).kill()
      const weir = await cluster.connect()
      while ((await weir.admin.describeTopic('orphan')).partitions[0]!.leader !== -1) {
        /* Retry. */
      }
      for (const version of VERSIONS) {
        const situation: FetchScenario = {
          title: '',
          request: { topic: 'orphan' },
          expected: () => 'NOT_LEADER_OR_FOLLOWER'
        }
        expect(await errorCodeOf(situation, version), `v${version}`).to.equal('NOT_LEADER_OR_FOLLOWER')
      }
    })
  })
})
