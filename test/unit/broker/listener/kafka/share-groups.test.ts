// Tests the Kafka APIs that manage share groups, on a cluster whose upgrade is finalized during the tests.

import { expect } from 'chai'

import { ErrorCode, errorName } from '../../../../../src/lib/base/error-code.ts'
import type { Weir } from '../../../../../src/client/types.ts'
import { apiVersions, updateFeatures } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import {
  consumerGroupDescribe,
  deleteGroups,
  describeGroups,
  findCoordinator,
  listGroups
} from '../../../../../src/lib/kafka/messages/group-messages.ts'
import {
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
  describeShareGroupOffsets,
  shareGroupDescribe,
  shareGroupHeartbeat
} from '../../../../../src/lib/kafka/messages/share-group-messages.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import { failureOf } from '../../../../support/failures.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'
import { until } from '../../../../support/ledger.ts'

const groupId = 'queue'
const WAIT_MS = 60_000

describe("Kafka's share group APIs", () => {
  let cluster: Cluster
  let weir: Weir
  /** A connection to the coordinator. */
  let kafka: KafkaClient
  let coordinator: number
  let topicId: string

  const heartbeat = (memberEpoch: number) =>
    kafka.send(shareGroupHeartbeat, 1, {
      groupId,
      memberId: 'm',
      memberEpoch,
      subscribedTopicNames: memberEpoch === 0 ? ['jobs'] : null
    })
  const describeGroup = async () =>
    (await kafka.send(shareGroupDescribe, 1, { groupIds: [groupId], includeAuthorizedOperations: false })).groups[0]!
  const describeOffsets = async (topics: { topicName: string; partitions: number[] }[] | null = null) =>
    (await kafka.send(describeShareGroupOffsets, 1, { groups: [{ groupId, topics }] })).groups[0]!
  const positions = async () =>
    (await describeOffsets()).topics.flatMap(({ partitions }) =>
      partitions.map(({ lag, startOffset }) => [startOffset, lag])
    )
  const alterOffsets = (startOffset: number, count = 1) =>
    kafka.send(alterShareGroupOffsets, 0, {
      groupId,
      topics: [
        {
          topicName: 'jobs',
          partitions: Array.from({ length: count }, (_, partitionIndex) => ({ partitionIndex, startOffset }))
        }
      ]
    })
  const deleteOffsets = () => kafka.send(deleteShareGroupOffsets, 0, { groupId, topics: [{ topicName: 'jobs' }] })
  const deleteGroup = async () => (await kafka.send(deleteGroups, 2, { groupsNames: [groupId] })).results[0]!
  const codes = (...responses: readonly { readonly errorCode: number }[]) =>
    responses.map(({ errorCode }) => errorName(errorCode))

  async function shareVersion(): Promise<number | undefined> {
    const { finalizedFeatures } = await kafka.send(apiVersions, 4, {
      clientSoftwareName: 'test',
      clientSoftwareVersion: '1'
    })
    return finalizedFeatures?.find(({ name }) => name === 'share.version')?.maxVersionLevel
  }

  /** Asks the broker `via` until it names a coordinator that has loaded its groups. */
  function connectToCoordinator(via: number): Promise<void> {
    return until(async () => {
      kafka?.close()
      kafka = await KafkaClient.connect(cluster.kafkaBootstrap[via - 1]!)
      const { errorCode, host, nodeId, port } = await kafka.send(findCoordinator, 3, { key: groupId, keyType: 0 })
      if (errorCode !== 0) return errorName(errorCode)
      kafka.close()
      kafka = await KafkaClient.connect(`${host}:${port}`)
      coordinator = nodeId
      const { groups } = await kafka.send(describeGroups, 5, { groups: [groupId], includeAuthorizedOperations: false })
      const listed = await kafka.send(listGroups, 5, { statesFilter: [], typesFilter: [] })
      return groups[0]!.errorCode === 0 && listed.errorCode === 0 ? undefined : 'the coordinator is not ready'
    }, WAIT_MS)
  }

  before(async () => {
    cluster = await startCluster({
      controllers: 1,
      brokers: 3,
      controllerConfig: { 'initial.feature.level': '1' },
      brokerConfig: { 'offsets.topic.num.partitions': '1' }
    })
    weir = await cluster.connect()
    await weir.admin.createTopic({ name: 'jobs', partitions: 2 })
    ;({ topicId } = await weir.admin.describeTopic('jobs'))
    await using producer = weir.producer()
    await Promise.all(['a', 'b', 'c'].map((value) => producer.send({ topic: 'jobs', partition: 0, value })))
    await connectToCoordinator(1)
  })
  after(async () => {
    kafka?.close()
    await cluster?.close()
  })

  it('are unsupported until the upgrade is finalized', async () => {
    expect(
      codes(
        await heartbeat(0),
        await describeGroup(),
        await describeOffsets(),
        await alterOffsets(0),
        await deleteOffsets()
      )
    ).to.deep.equal(Array<string>(5).fill('UNSUPPORTED_VERSION'))
    expect(await shareVersion()).to.equal(undefined)
    const featureUpdates = [{ feature: 'share.version', maxVersionLevel: 2, upgradeType: 1 }]
    const updated = await kafka.send(updateFeatures, 1, { timeoutMs: 5_000, featureUpdates, validateOnly: false })
    expect(updated.errorCode).to.equal(ErrorCode.INVALID_UPDATE_VERSION)
    await weir.admin.finalizeUpgrade()
    await until(async () => ((await shareVersion()) === 2 ? undefined : 'share.version is not 2'), WAIT_MS)
  })

  it('set positions and report their lag', async () => {
    expect((await alterOffsets(1)).responses[0]).to.include({ topicName: 'jobs', topicId })
    await until(async () => ((await positions())[0]![1] === -1 ? 'the lag is unknown' : undefined), WAIT_MS)
    expect(await positions()).to.deep.equal([
      [1, 2],
      [-1, -1]
    ])
    const named = await describeOffsets([
      { topicName: 'missing', partitions: [0] },
      { topicName: 'jobs', partitions: [0] }
    ])
    expect(named.topics.map(({ partitions }) => partitions[0]!.startOffset)).to.deep.equal([-1, 1])
    expect(await alterOffsets(0, 10_001))
      .to.have.property('errorMessage')
      .that.includes('10001 (limit 10000)')
  })

  it('assign partitions, describe the group, and list it only as a share group', async () => {
    const joined = await heartbeat(0)
    expect(joined.assignment).to.deep.equal({ topicPartitions: [{ topicId, partitions: [0, 1] }] })
    const group = await describeGroup()
    expect(group).to.include({ groupState: 'Stable', assignorName: 'simple', groupEpoch: joined.memberEpoch })
    expect(group.members[0]!.assignment.topicPartitions).to.deep.equal([
      { topicId, topicName: 'jobs', partitions: [0, 1] }
    ])
    const list = async (...typesFilter: string[]) =>
      (await kafka.send(listGroups, 5, { statesFilter: [], typesFilter })).groups
    expect(await list('Share')).to.deep.equal([
      { groupId, protocolType: 'share', groupState: 'Stable', groupType: 'share' }
    ])
    expect([await list('classic', 'consumer'), await weir.admin.listGroups()]).to.deep.equal([[], []])
    expect(codes(await alterOffsets(0), await deleteOffsets(), await deleteGroup())).to.deep.equal(
      Array<string>(3).fill('NON_EMPTY_GROUP')
    )
  })

  it("keep the group's id from the APIs for consumer groups", async () => {
    const classic = await kafka.send(describeGroups, 6, { groups: [groupId], includeAuthorizedOperations: false })
    const consumer = await kafka.send(consumerGroupDescribe, 1, {
      groupIds: [groupId],
      includeAuthorizedOperations: false
    })
    expect(codes(...classic.groups, ...consumer.groups)).to.deep.equal(['GROUP_ID_NOT_FOUND', 'GROUP_ID_NOT_FOUND'])
    await using member = weir.consumer({ group: groupId, topics: ['jobs'] })
    for (const attempt of [() => weir.admin.describeGroup(groupId), () => member[Symbol.asyncIterator]().next()]) {
      expect(await failureOf(attempt()))
        .to.have.property('message')
        .that.includes('is a queue')
    }
  })

  it('keep members and positions when the coordinator is killed', async () => {
    const { memberEpoch } = await heartbeat(0)
    const killed = coordinator
    await cluster.broker(killed).kill()
    await until(
      async () => ((await cluster.leaderOf('__consumer_offsets', 0)) === killed ? 'no new leader' : undefined),
      WAIT_MS
    )
    await cluster.broker(killed).start()
    await cluster.ready()
    await connectToCoordinator((killed % 3) + 1)
    expect((await heartbeat(memberEpoch)).assignment?.topicPartitions).to.deep.equal([{ topicId, partitions: [0, 1] }])
    expect((await positions()).map(([startOffset]) => startOffset)).to.deep.equal([1, -1])
  })

  it('delete positions and the group', async () => {
    await heartbeat(-1)
    expect(codes(...(await deleteOffsets()).responses)).to.deep.equal(['NONE'])
    expect(await positions()).to.deep.equal([])
    expect(codes(await deleteGroup(), await describeGroup())).to.deep.equal(['NONE', 'GROUP_ID_NOT_FOUND'])
  })
})
