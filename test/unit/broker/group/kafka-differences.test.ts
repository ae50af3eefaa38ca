// Regression tests for cases in which `make differential` found that the coordinators differed from Kafka 4.4.

import { expect } from 'chai'

import { errorName } from '../../../../src/lib/base/error-code.ts'
import { writeConsumerAssignment, writeConsumerSubscription } from '../../../../src/lib/kafka/consumer-protocol.ts'
import {
  consumerGroupDescribe,
  consumerGroupHeartbeat,
  describeGroups,
  joinGroup,
  leaveGroup,
  offsetCommit,
  syncGroup
} from '../../../../src/lib/kafka/messages/group-messages.ts'
import { initProducerId, produce } from '../../../../src/lib/kafka/messages/record-messages.ts'
import { createTopics } from '../../../../src/lib/kafka/messages/topic-messages.ts'
import {
  addOffsetsToTxn,
  describeTransactions,
  listTransactions,
  txnOffsetCommit
} from '../../../../src/lib/kafka/messages/transaction-messages.ts'
import type { Sent } from '../../../../src/lib/kafka/schema.ts'
import { startWeir, type Broker } from '../../../tools/differential/brokers.ts'
import { batchOf } from '../../../tools/differential/generators/setup.ts'
import { connectAs } from '../../../tools/differential/users.ts'
import type { KafkaClient } from '../../../support/kafka-client.ts'

describe('coordinators, like Kafka,', () => {
  let weir: Broker
  let client: KafkaClient
  let groupId: string
  let count = 0

  before(async () => {
    weir = await startWeir()
    client = await connectAs(weir.address, 'admin')
    await client.send(createTopics, 7, {
      timeoutMs: 30_000,
      topics: [{ name: 't', numPartitions: 3, replicationFactor: 1, assignments: [], configs: [] }]
    })
  })
  beforeEach(() => {
    groupId = `g${++count}`
  })
  after(async () => {
    client.close()
    await weir.close()
  })

  const offsets = (...names: string[]) =>
    names.map((name) => ({ name, partitions: [{ partitionIndex: 0, committedOffset: 1 }] }))
  const errors = ({ topics }: { topics: readonly { partitions: readonly { errorCode: number }[] }[] }) =>
    topics.map(({ partitions }) => errorName(partitions[0]!.errorCode))
  const commit = async (memberId: string, generationIdOrMemberEpoch: number, names: string[], version = 9) =>
    errors(
      await client.send(offsetCommit, version, {
        groupId,
        memberId,
        generationIdOrMemberEpoch,
        topics: offsets(...names)
      })
    )
  const enter = (memberId: string, changes: Partial<Sent<typeof consumerGroupHeartbeat.request>> = {}) =>
    client.send(consumerGroupHeartbeat, 1, {
      groupId,
      memberId,
      memberEpoch: 0,
      rebalanceTimeoutMs: 60_000,
      subscribedTopicNames: ['t'],
      topicPartitions: [],
      serverAssignor: 'range',
      ...changes
    })
  const join = (memberId: string, name = 'range') =>
    client.send(joinGroup, 5, {
      groupId,
      memberId,
      groupInstanceId: 'classic',
      sessionTimeoutMs: 60_000,
      rebalanceTimeoutMs: 60_000,
      protocolType: 'consumer',
      protocols: [{ name, metadata: writeConsumerSubscription({ topics: ['t'], userData: null }) }]
    })
  const describeGroup = async () =>
    (await client.send(describeGroups, 6, { groups: [groupId], includeAuthorizedOperations: true })).groups[0]!
  const initialize = async (changes = {}) => {
    const { producerEpoch, producerId } = await client.send(initProducerId, 4, {
      transactionalId: groupId,
      transactionTimeoutMs: 60_000,
      ...changes
    })
    return { transactionalId: groupId, producerId, producerEpoch }
  }

  it('give an unknown partition its own error when the group rejects a commit', async () => {
    expect(await commit('stranger', 5, ['t', 'none'])).to.deep.equal([
      'GROUP_ID_NOT_FOUND',
      'UNKNOWN_TOPIC_OR_PARTITION'
    ])
  })

  it('create no group for a commit of unknown partitions', async () => {
    await commit('', -1, ['none'])
    expect(await describeGroup()).to.include({ groupState: 'Dead' })
  })

  it('reject an OffsetCommit below version 9 from a member of the consumer protocol', async () => {
    expect(await commit('a', (await enter('a')).memberEpoch, ['t'], 8)).to.deep.equal(['UNSUPPORTED_VERSION'])
  })

  it('accept a commit from two epochs ago for a partition that the member has kept', async () => {
    const first = await enter('a')
    let { memberEpoch } = first
    for (const other of ['b', 'c']) {
      await enter(other, { subscribedTopicNames: ['none'] })
      memberEpoch = (await client.send(consumerGroupHeartbeat, 1, { groupId, memberId: 'a', memberEpoch })).memberEpoch
    }
    expect(memberEpoch).to.equal(first.memberEpoch + 2)
    expect(await commit('a', first.memberEpoch, ['t', 'none'])).to.deep.equal(['NONE', 'UNKNOWN_TOPIC_OR_PARTITION'])
  })

  it('give the first range to a static member', async () => {
    await enter('a')
    await enter('b', { instanceId: 'z' })
    const { groups } = await client.send(consumerGroupDescribe, 1, {
      groupIds: [groupId],
      includeAuthorizedOperations: false
    })
    const { targetAssignment } = groups[0]!.members.find(({ memberId }) => memberId === 'b')!
    expect(targetAssignment.topicPartitions[0]!.partitions).to.deep.equal([0, 1])
  })

  it('reject a blank instance id or rack', async () => {
    for (const changes of [{ instanceId: ' ' }, { rackId: '' }]) {
      expect(errorName((await enter('a', changes)).errorCode)).to.equal('INVALID_REQUEST')
    }
  })

  it('report all authorized operations of a group, and none with an error', async () => {
    expect((await describeGroup()).authorizedOperations).to.equal(-(2 ** 31))
    await commit('', -1, ['t'])
    expect((await describeGroup()).authorizedOperations).to.equal(3400)
  })

  it('check the protocol of a SyncGroup in a migrating group', async () => {
    await enter('a')
    const { generationId, memberId } = await join('')
    const synced = await client.send(syncGroup, 5, {
      groupId,
      generationId,
      memberId,
      protocolType: 'consumer',
      protocolName: 'other',
      assignments: []
    })
    expect(errorName(synced.errorCode)).to.equal('INCONSISTENT_GROUP_PROTOCOL')
  })

  it('reject a rejoin that shares no protocol with the group', async () => {
    const { memberId } = await join('')
    expect(errorName((await join(memberId, 'other')).errorCode)).to.equal('INCONSISTENT_GROUP_PROTOCOL')
  })

  it('accept a LeaveGroup that names a member of a consumer group twice', async () => {
    await enter('a')
    const { members } = await client.send(leaveGroup, 4, { groupId, members: [{ memberId: 'a' }, { memberId: 'a' }] })
    expect(members.map(({ errorCode }) => errorCode)).to.deep.equal([0, 0])
  })

  it('clear the assignments when a rebalance interrupts another', async () => {
    const { generationId, memberId } = await join('')
    await client.send(syncGroup, 3, {
      groupId,
      generationId,
      memberId,
      assignments: [{ memberId, assignment: Buffer.from('old') }]
    })
    await join(memberId)
    await join('')
    expect((await describeGroup()).members[0]!.memberAssignment).to.have.length(0)
  })

  it('let a producer abort after offsets that are outside its transaction, and reject an empty group id', async () => {
    const request = { ...(await initialize()), groupId, topics: offsets('t') }
    expect(errors(await client.send(txnOffsetCommit, 4, request))).to.deep.equal(['TRANSACTION_ABORTABLE'])
    expect(errors(await client.send(txnOffsetCommit, 5, { ...request, groupId: '' }))).to.deep.equal([
      'INVALID_GROUP_ID'
    ])
  })

  it('apply the new timeout of a producer that reinitializes itself within a transaction', async () => {
    const producer = await initialize()
    await client.send(addOffsetsToTxn, 3, { ...producer, groupId })
    await initialize({ ...producer, transactionTimeoutMs: 70_000 })
    const { transactionStates } = await client.send(describeTransactions, 0, { transactionalIds: [groupId] })
    expect(transactionStates[0]).to.include({ transactionState: 'Empty', transactionTimeoutMs: 70_000 })
  })

  it('reject a first batch of the KIP-890 transaction protocol unless its sequence is 0', async () => {
    const { transactionalId, ...producer } = await initialize()
    const send = async (baseSequence: number) => {
      const records = batchOf(['v'], { ...producer, baseSequence, transactional: true })
      const { responses } = await client.send(produce, 12, {
        transactionalId,
        acks: -1,
        timeoutMs: 30_000,
        topicData: [{ name: 't', partitionData: [{ index: 0, records }] }]
      })
      return errorName(responses[0]!.partitionResponses[0]!.errorCode)
    }
    expect([await send(1), await send(0), await send(1)]).to.deep.equal([
      'OUT_OF_ORDER_SEQUENCE_NUMBER',
      'NONE',
      'NONE'
    ])
  })

  it('list no members for a restarted static leader whose response does not name it as leader', async () => {
    const { generationId, memberId } = await join('')
    await client.send(syncGroup, 3, { groupId, generationId, memberId, assignments: [] })
    expect(await join('')).to.deep.include({ errorCode: 0, leader: memberId, members: [] })
  })

  it('reuse no epoch when a group changes its protocol back and forth', async () => {
    await join('')
    const { memberEpoch } = await enter('a')
    await client.send(consumerGroupHeartbeat, 1, { groupId, memberId: 'a', memberEpoch: -1 })
    expect((await enter('b')).memberEpoch).to.be.above(memberEpoch)
  })

  it('reject a batch of an epoch that the partition knows to be stale, whatever its transactional id', async () => {
    const send = async ({ transactionalId, ...producer }: Awaited<ReturnType<typeof initialize>>) => {
      const records = batchOf(['v'], { ...producer, baseSequence: 0, transactional: true })
      const { responses } = await client.send(produce, 12, {
        transactionalId,
        acks: -1,
        timeoutMs: 30_000,
        topicData: [{ name: 't', partitionData: [{ index: 1, records }] }]
      })
      return errorName(responses[0]!.partitionResponses[0]!.errorCode)
    }
    const stale = await initialize()
    expect(await send(await initialize())).to.equal('NONE')
    expect(await send({ ...stale, transactionalId: 'none' })).to.equal('INVALID_PRODUCER_EPOCH')
  })

  it('accept the second batch of a new producer while its first is being compressed', async () => {
    await client.send(createTopics, 7, {
      timeoutMs: 30_000,
      topics: [
        {
          name: 'gzip',
          numPartitions: 1,
          replicationFactor: 1,
          assignments: [],
          configs: [{ name: 'compression.type', value: 'gzip' }]
        }
      ]
    })
    const { transactionalId, ...producer } = await initialize()
    const errorCodes = await Promise.all(
      [0, 1].map(async (baseSequence) => {
        const records = batchOf(['v'], { ...producer, baseSequence, transactional: true })
        const { responses } = await client.send(produce, 12, {
          transactionalId,
          acks: -1,
          timeoutMs: 30_000,
          topicData: [{ name: 'gzip', partitionData: [{ index: 0, records }] }]
        })
        return errorName(responses[0]!.partitionResponses[0]!.errorCode)
      })
    )
    expect(errorCodes).to.deep.equal(['NONE', 'NONE'])
  })

  it('keep the partitions of a classic member whose group is upgraded after an interrupted rebalance', async () => {
    const { generationId, memberId } = await join('')
    const assignment = writeConsumerAssignment({
      assignedPartitions: [{ topic: 't', partitions: [0, 1, 2] }],
      userData: null
    })
    await client.send(syncGroup, 3, { groupId, memberId, generationId, assignments: [{ memberId, assignment }] })
    // The first JoinGroup starts a rebalance. The second one changes the subscription and interrupts that rebalance.
    await join(memberId)
    await client.send(joinGroup, 5, {
      groupId,
      memberId,
      groupInstanceId: 'classic',
      sessionTimeoutMs: 60_000,
      rebalanceTimeoutMs: 60_000,
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: writeConsumerSubscription({ topics: ['t', 'u'], userData: null }) }]
    })
    const entered = await enter('a')
    expect(entered.errorCode).to.equal(0)
    expect(entered.assignment?.topicPartitions ?? []).to.deep.equal([])
  })

  it('accept every state filter that Kafka accepts', async () => {
    const listed = await client.send(listTransactions, 0, { stateFilters: ['Dead', 'x'], producerIdFilters: [] })
    expect(listed.unknownStateFilters).to.deep.equal(['x'])
  })
})
