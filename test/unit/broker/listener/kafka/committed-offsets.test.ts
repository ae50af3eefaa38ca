// Tests every version of OffsetCommit and OffsetFetch, including version 10, which identifies topics by id.

import { expect } from 'chai'

import type { RequestContext } from '../../../../../broker/listener/kafka/dispatch.ts'
import { offsetHandlers } from '../../../../../broker/listener/kafka/offset-apis.ts'
import { pacer } from '../../../../../broker/listener/kafka/paced-handler.ts'
import { reducePartitions } from '../../../../../broker/listener/kafka/reduced-partitions.ts'
import { OPEN_ACCESS, type Access } from '../../../../../src/lib/access/authorizer.ts'
import { ErrorCode, fault } from '../../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../../src/lib/base/principal.ts'
import { metadata } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import { findCoordinator, offsetCommit, offsetFetch } from '../../../../../src/lib/kafka/messages/group-messages.ts'
import { NO_UUID } from '../../../../../src/lib/kafka/schema.ts'
import { OFFSETS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import { CoordinatorFixture } from '../../group/coordinator-fixture.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'
import { until } from '../../../../support/ledger.ts'

const TOPIC = 'orders'
const IDS_FROM = 10
const GROUPS_FROM = 8
const SEGMENT_BYTES = 4096
const UNKNOWN_ID = 'f'.repeat(32)

describe('committed offsets of Kafka clients', () => {
  let cluster: Cluster
  let client: KafkaClient
  let topicId = ''

  before(async () => {
    cluster = await startCluster({
      controllers: 1,
      brokers: 1,
      brokerConfig: {
        'offsets.topic.num.partitions': '1',
        'offsets.topic.segment.bytes': String(SEGMENT_BYTES),
        'log.cleaner.backoff.ms': '20'
      }
    })
    client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    await (await cluster.connect()).admin.createTopic({ name: TOPIC, partitions: 2, replicationFactor: 1 })
    const { topics } = await client.send(metadata, metadata.last, { topics: [{ name: TOPIC }] })
    topicId = topics[0]!.topicId
    await until(async () => {
      const { coordinators } = await client.send(findCoordinator, 4, { keyType: 0, coordinatorKeys: ['group'] })
      return coordinators[0]?.errorCode === 0 ? undefined : `no coordinator: ${coordinators[0]?.errorCode}`
    })
  })
  after(async () => {
    client.close()
    await cluster.close()
  })

  const commit = async (groupId: string, version: number, committedOffset: number, id = topicId) => {
    const { topics } = await client.send(offsetCommit, version, {
      groupId,
      generationIdOrMemberEpoch: -1,
      memberId: '',
      topics: [
        { name: TOPIC, topicId: id, partitions: [{ partitionIndex: 1, committedOffset, committedMetadata: 'note' }] }
      ]
    })
    return topics[0]!.partitions[0]!.errorCode
  }

  const fetch = async (groupId: string, version: number, id = topicId) => {
    const topics = [{ name: TOPIC, topicId: id, partitionIndexes: [1] }]
    const response = await client.send(
      offsetFetch,
      version,
      version < GROUPS_FROM
        ? { groupId, topics, groups: [] }
        : { topics: [], groups: [{ groupId, memberId: null, topics }] }
    )
    const found = version < GROUPS_FROM ? { ...response.topics[0]!, topicId: NO_UUID } : response.groups[0]!.topics[0]!
    expect(version < IDS_FROM ? found.name : found.topicId).to.equal(version < IDS_FROM ? TOPIC : id)
    return found.partitions[0]!
  }

  it('are returned as they were committed', async () => {
    for (let version = offsetCommit.first; version <= offsetCommit.last; version++) {
      expect(await commit('group', version, version), `version ${version}`).to.equal(0)
      for (let fetchVersion = offsetFetch.first; fetchVersion <= offsetFetch.last; fetchVersion++) {
        expect(await fetch('group', fetchVersion), `version ${fetchVersion}`).to.deep.include({
          partitionIndex: 1,
          committedOffset: version,
          metadata: 'note',
          errorCode: 0
        })
      }
    }
  })

  it('are rejected for an unknown topic id', async () => {
    expect(await commit('group', IDS_FROM, 1, UNKNOWN_ID)).to.equal(ErrorCode.UNKNOWN_TOPIC_ID)
    expect(await fetch('group', IDS_FROM, UNKNOWN_ID)).to.deep.include({
      committedOffset: -1,
      errorCode: ErrorCode.UNKNOWN_TOPIC_ID
    })
  })

  it('are compacted, so that the next coordinator has few records to load', async () => {
    const commits = 200
    for (let offset = 1; offset <= commits; offset++) await commit('group', offsetCommit.last, offset)
    const weir = await cluster.connect()
    await until(async () => {
      // Read the log from disk, because the records cached in memory are not compacted.
      await cluster.broker(1).restart()
      let records = 0
      for await (const { key } of weir.consumer({ topics: [OFFSETS_TOPIC], from: 'start', until: 'end' })) {
        if (key !== null) records++
      }
      return records < commits / 2 ? undefined : `${records} records remain after ${commits} commits`
    })
  })
})

describe('an OffsetCommit by topic id', () => {
  it('is rejected when the topic was re-created while the request waited for the coordinator', async () => {
    const fixture = await new CoordinatorFixture().start()
    fixture.setTopic(TOPIC, 1)
    const imageOnArrival = fixture.image
    const topicId = fixture.topicId(TOPIC)
    fixture.deleteTopic(TOPIC)
    fixture.setTopic(TOPIC, 1)
    const { run } = offsetHandlers({ access: OPEN_ACCESS, groups: fixture.groups, image: () => imageOnArrival }).find(
      ({ api }) => api.key === offsetCommit.key
    )!
    const response = await run(
      {
        groupId: 'g',
        generationIdOrMemberEpoch: -1,
        memberId: '',
        groupInstanceId: null,
        retentionTimeMs: -1,
        topics: [
          { name: '', topicId, partitions: [{ partitionIndex: 0, committedOffset: 5, committedLeaderEpoch: -1 }] }
        ]
      } as never,
      { version: IDS_FROM, client: { principal: NODE } } as RequestContext
    )
    fixture.close()
    expect(response).to.have.nested.property('topics[0].partitions[0].errorCode', ErrorCode.UNKNOWN_TOPIC_ID)
  })
})

describe('an OffsetFetch by topic id', () => {
  for (const isRecreated of [false, true]) {
    it(`fails for a topic that is ${isRecreated ? 're-created' : 'deleted'} while the request waits`, async () => {
      const fixture = await new CoordinatorFixture().start()
      fixture.setTopic(TOPIC, 1)
      const images = [fixture.image]
      const topicId = fixture.topicId(TOPIC)
      fixture.deleteTopic(TOPIC)
      if (isRecreated) fixture.setTopic(TOPIC, 1)
      const image = () => images.shift() ?? fixture.image
      const { run } = offsetHandlers({ access: OPEN_ACCESS, groups: fixture.groups, image }).find(
        ({ api }) => api.key === offsetFetch.key
      )!
      const response = await run(
        {
          groups: [
            {
              groupId: 'g',
              memberId: null,
              memberEpoch: -1,
              topics: [{ name: '', topicId, partitionIndexes: [0] }]
            }
          ],
          requireStable: false
        } as never,
        { version: IDS_FROM, client: { principal: NODE } } as RequestContext
      )
      fixture.close()
      expect(response).to.have.nested.property('groups[0].topics').with.length(1)
      expect(response).to.nested.include({
        'groups[0].topics[0].topicId': topicId,
        'groups[0].topics[0].partitions[0].errorCode': ErrorCode.UNKNOWN_TOPIC_ID
      })
    })
  }
})

describe('an OffsetFetch of more than 1,000 partitions', () => {
  it('does not compare overlong topic names in full', async () => {
    const entries = Array.from({ length: 1_001 }, (_, partition) => ({
      topic: String(partition % 10).padStart(20_000, 'a'),
      partition
    }))
    const { partitions } = await reducePartitions(
      entries,
      () => ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      pacer({ soon: setImmediate })
    )
    expect(partitions.length).to.equal(1)
  })

  it('logs a denial for each unauthorized topic', async () => {
    const names = ['secret-a', 'secret-b', 'secret-c']
    const logged = new Set<string>()
    const access: Access = {
      ...OPEN_ACCESS,
      isAuthorized: (_who, _action, name = '') => !names.includes(name),
      authorize: (_who, _action, name = '') => {
        if (!names.includes(name)) return undefined
        logged.add(name)
        return fault('TOPIC_AUTHORIZATION_FAILED', 'denied')
      }
    }
    const fixture = await new CoordinatorFixture({}, access).start()
    const { run } = offsetHandlers({ access, groups: fixture.groups, image: () => fixture.image }).find(
      ({ api }) => api.key === offsetFetch.key
    )!
    const partitionIndexes = Array.from({ length: 400 }, (_, index) => index)
    const timers = {
      soon: (next: () => void) => {
        setImmediate(next)
      }
    }
    const response = await run(
      { groupId: 'g', topics: names.map((name) => ({ name, partitionIndexes })) } as never,
      { version: 5, client: { principal: NODE }, timers } as RequestContext
    )
    fixture.close()
    expect(response).to.have.nested.property(
      'topics[2].partitions[399].errorCode',
      ErrorCode.TOPIC_AUTHORIZATION_FAILED
    )
    expect([...logged]).to.deep.equal(names)
  })
})
