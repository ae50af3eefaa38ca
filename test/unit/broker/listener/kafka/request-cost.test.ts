// Tests requests whose response size or processing cost could grow faster than the request size.

import { expect } from 'chai'

import { ByteReader, ByteWriter } from '../../../../../src/lib/base/bytes.ts'
import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { readRequest, readRequestHeader, writeRequest } from '../../../../../src/lib/kafka/api.ts'
import {
  alterUserScramCredentials,
  deleteAcls,
  describeClientQuotas
} from '../../../../../src/lib/kafka/messages/access-messages.ts'
import { metadata } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import {
  consumerGroupDescribe,
  describeGroups,
  findCoordinator,
  joinGroup,
  leaveGroup,
  offsetCommit,
  offsetFetch
} from '../../../../../src/lib/kafka/messages/group-messages.ts'
import {
  describeProducers,
  fetch,
  initProducerId,
  listOffsets
} from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { electLeaders } from '../../../../../src/lib/kafka/messages/topic-messages.ts'
import { describeTransactions } from '../../../../../src/lib/kafka/messages/transaction-messages.ts'
import { grpcNetwork } from '../../../../../src/lib/rpc/grpc-network.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import type { Peer } from '../../../../../src/lib/ports.ts'
import { startCluster } from '../../../../../src/testing/cluster.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'
import { until } from '../../../../support/ledger.ts'

const CALL_MS = 20_000
const LIMITS = { 'max.groups': '2', 'max.transactional.ids': '2' }

function times<T>(count: number, item: T): T[] {
  return Array.from({ length: count }, () => item)
}

describe('the cost of a request', () => {
  let cluster: Awaited<ReturnType<typeof startCluster>>
  let client: KafkaClient
  let peer: Peer

  before(async () => {
    cluster = await startCluster({
      brokers: 1,
      topics: [{ name: 't', partitions: 200 }],
      brokerConfig: LIMITS
    })
    client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    peer = grpcNetwork().dial(cluster.bootstrap[0]!)
    for (const keyType of [0, 1]) await client.send(findCoordinator, 3, { key: 'x', keyType })
  })
  after(async () => {
    client.close()
    peer.close()
    await cluster.close()
  })

  const failureOf = (call: Promise<unknown>) =>
    call.then(
      () => 'none',
      (error: Error) => error.message
    )

  /** Retries a request while its coordinator is loading, and returns the final error code. */
  async function codeOf(send: () => Promise<number>): Promise<number> {
    let code = 0
    await until(async () => ([14, 15, 16].includes((code = await send())) ? `error ${code}` : undefined))
    return code
  }

  it('does not repeat response entries for resources that a Kafka request lists many times', async () => {
    const ids = times(5, 'x')
    const counts = [
      (await client.send(metadata, 9, { topics: times(5, { name: 't' }) })).topics,
      (await client.send(describeGroups, 5, { groups: ids })).groups,
      (await client.send(consumerGroupDescribe, 0, { groupIds: ids, includeAuthorizedOperations: false })).groups,
      (await client.send(describeTransactions, 0, { transactionalIds: ids })).transactionStates,
      (await client.send(offsetFetch, 8, { groups: times(5, { groupId: 'x', topics: null }) })).groups,
      (
        await client.send(offsetFetch, 1, { groupId: 'x', topics: times(5, { name: 't', partitionIndexes: [0, 0] }) })
      ).topics.flatMap(({ partitions }) => partitions),
      (
        await client.send(describeProducers, 0, { topics: times(5, { name: 't', partitionIndexes: [0, 0] }) })
      ).topics.flatMap(({ partitions }) => partitions)
    ].map(({ length }) => length)
    expect(counts).to.deep.equal([1, 1, 1, 1, 1, 2, 1])
  })

  it('responds for the partitions of every entry when OffsetFetch repeats a group', async () => {
    const request = {
      groups: [0, 1].map((partition) => ({ groupId: 'x', topics: [{ name: 't', partitionIndexes: [partition] }] }))
    }
    await codeOf(async () => (await client.send(offsetFetch, 8, request)).groups[0]!.errorCode)
    const { groups } = await client.send(offsetFetch, 8, request)
    expect(
      groups
        .flatMap(({ topics }) => topics)
        .flatMap(({ partitions }) => partitions)
        .map(({ partitionIndex }) => partitionIndex)
    ).to.deep.equal([0, 1])
  })

  it('does not search a partition that ListOffsets lists in two entries for the same topic', async () => {
    const { topics } = await client.send(listOffsets, 5, {
      replicaId: -1,
      topics: times(2, { name: 't', partitions: [{ partitionIndex: 0, timestamp: 1 }] })
    })
    expect(topics.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode))).to.deep.equal([
      ErrorCode.INVALID_REQUEST
    ])
  })

  it('rejects a quota filter with a repeated entity type, and too many credentials before hashing them', async () => {
    const filtered = await client.send(describeClientQuotas, 1, {
      components: times(2, { entityType: 'user', matchType: 2, match: null }),
      strict: false
    })
    expect(filtered.errorCode).to.equal(ErrorCode.INVALID_REQUEST)
    const key = new Uint8Array(32)
    const altered = await client.send(alterUserScramCredentials, 0, {
      deletions: [],
      upsertions: times(10_001, { name: 'u', mechanism: 1, iterations: 4096, salt: key, saltedPassword: key })
    })
    expect(altered.results[0]).to.include({ errorCode: ErrorCode.INVALID_REQUEST })
  })

  it('counts unknown tagged fields as elements of a request', () => {
    const element = Buffer.concat([Buffer.from([1, 64]), Buffer.alloc(128, Buffer.from([9, 0]))])
    const faultOf = (count: number) => {
      const writer = new ByteWriter()
      writer.uvarint(0)
      writer.uvarint(count + 1)
      writer.bytes(Buffer.concat([...times(count, element), Buffer.alloc(4)]))
      const reader = new ByteReader(writer.finish())
      readRequest(metadata, 9, reader)
      return reader.fault
    }
    expect(faultOf(3_000)).to.equal(undefined)
    expect(faultOf(4_000)).to.include('more than 200000 elements')
  })

  it('rejects lists that are too long to succeed, and reports the limit', async () => {
    const { filterResults } = await client.send(deleteAcls, 3, {
      filters: times(10_001, {
        resourceTypeFilter: 1,
        resourceNameFilter: null,
        patternTypeFilter: 1,
        principalFilter: null,
        hostFilter: null,
        operation: 1,
        permissionType: 1
      })
    })
    expect(filterResults.at(-1)).to.include({
      errorCode: ErrorCode.INVALID_REQUEST,
      errorMessage: 'too many filters in one request: 10001 (limit 10000); split the request'
    })
    const left = await client.send(leaveGroup, 4, { groupId: 'x', members: times(10_001, { memberId: 'm' }) })
    expect(left.errorCode).to.equal(ErrorCode.INVALID_REQUEST)
  })

  it('counts a long topic name once for each of its partitions', () => {
    const faultOf = (length: number, partitions: number) => {
      const reader = new ByteReader(
        Buffer.concat(
          writeRequest(
            describeProducers,
            { version: 0, correlationId: 1, clientId: null },
            { topics: [{ name: 'x'.repeat(length), partitionIndexes: times(partitions, 0) }] }
          )
        ).subarray(4)
      )
      readRequestHeader(reader)
      readRequest(describeProducers, 0, reader)
      return reader.fault
    }
    expect([faultOf(249, 10_000), faultOf(32_767, 10)]).to.deep.equal([undefined, undefined])
    expect(faultOf(32_767, 100)).to.include('more than 200000 elements')
  })

  it('responds for every partition of an election that takes several calls to the controller', async () => {
    const partitions = Array.from({ length: 2_100 }, (_, index) => 2_099 - index)
    const { replicaElectionResults } = await client.send(electLeaders, 2, {
      electionType: 0,
      timeoutMs: CALL_MS,
      topicPartitions: times(2, { topic: 't', partitions })
    })
    expect(
      replicaElectionResults[0]!.partitionResult.map(({ errorCode, partitionId }) => [partitionId, errorCode])
    ).to.deep.equal(
      partitions.map((index) => [
        index,
        index < 200 ? ErrorCode.ELECTION_NOT_NEEDED : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
      ])
    )
  })

  it('responds in order for every item of a request that takes several event loop iterations', async () => {
    const partitions = Array.from({ length: 2_500 }, (_, partitionIndex) => ({ partitionIndex, timestamp: -1 }))
    const { topics } = await client.send(listOffsets, 5, { replicaId: -1, topics: [{ name: 't', partitions }] })
    expect(topics[0]!.partitions.map(({ errorCode, partitionIndex }) => [partitionIndex, errorCode])).to.deep.equal(
      partitions.map((_, index) => [index, index < 200 ? 0 : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION])
    )
  })

  it('reads a partition only once when a large Fetch repeats it', async () => {
    const { responses } = await client.send(fetch, 11, {
      maxWaitMs: 0,
      minBytes: 0,
      topics: [{ topic: 't', partitions: times(10_001, { partition: 0, fetchOffset: 0, partitionMaxBytes: 100 }) }]
    })
    expect(responses.flatMap(({ partitions }) => partitions)).to.have.length(1)
  })

  it('limits repeated entries in a gRPC request', async () => {
    expect((await peer.call(methods.data.getMetadata, { topics: times(20, 't') }, CALL_MS)).topics).to.have.length(20)
    for (const call of [
      () => peer.call(methods.data.getMetadata, { topics: times(502, 't') }, CALL_MS),
      () => peer.call(methods.admin.describeTopics, { names: times(502, 't') }, CALL_MS),
      () => peer.call(methods.groups.describeGroups, { groups: times(12, 'x') }, CALL_MS),
      () => peer.call(methods.transactions.describeTransactions, { transactionalIds: times(12, 'x') }, CALL_MS)
    ])
      expect(await failureOf(call())).to.match(/duplicate.* the limit is/)
  })

  it('rejects a JoinGroup with more than 32 protocols, and creates no group for it', async () => {
    const protocols = Array.from({ length: 33 }, (_, index) => ({ name: `p${index}`, metadata: new Uint8Array(0) }))
    const code = await codeOf(
      async () =>
        (
          await client.send(joinGroup, 5, {
            groupId: 'many',
            sessionTimeoutMs: 10_000,
            memberId: '',
            protocolType: 'consumer',
            protocols
          })
        ).errorCode
    )
    expect(code).to.equal(ErrorCode.INCONSISTENT_GROUP_PROTOCOL)
    expect((await client.send(describeGroups, 5, { groups: ['many'] })).groups[0]!.groupState).to.equal('Dead')
  })

  it('creates no more than max.groups groups, and serves those that exist', async () => {
    const commit = (groupId: string) =>
      codeOf(
        async () =>
          (
            await client.send(offsetCommit, 5, {
              groupId,
              generationIdOrMemberEpoch: -1,
              memberId: '',
              topics: [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset: 1 }] }]
            })
          ).topics[0]!.partitions[0]!.errorCode
      )
    expect([await commit('a'), await commit('b'), await commit('c'), await commit('a')]).to.deep.equal([
      0,
      0,
      ErrorCode.GROUP_MAX_SIZE_REACHED,
      0
    ])
  })

  it('commits the last offset of each partition of a long request, and fetches it', async () => {
    const indexes = Array.from({ length: 1_200 }, (_, index) => index % 600)
    const { topics } = await client.send(offsetCommit, 5, {
      groupId: 'a',
      generationIdOrMemberEpoch: -1,
      memberId: '',
      topics: [
        {
          name: 't',
          partitions: indexes.map((partitionIndex, committedOffset) => ({ partitionIndex, committedOffset }))
        }
      ]
    })
    expect(topics[0]!.partitions.map(({ errorCode }) => errorCode)).to.deep.equal(
      indexes.map((index) => (index < 200 ? 0 : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION))
    )
    const fetched = await client.send(offsetFetch, 5, {
      groupId: 'a',
      topics: [{ name: 't', partitionIndexes: indexes }]
    })
    expect(fetched.topics[0]!.partitions.map((one) => [one.partitionIndex, one.committedOffset])).to.deep.equal(
      indexes.map((index) => [index, index < 200 ? 600 + index : -1])
    )
  })

  it('limits the metadata that a gRPC FetchOffsets response repeats', async () => {
    const partition = { topic: 't', partition: 0 }
    const committed = { partitionIndex: 0, committedOffset: 1, committedMetadata: 'm'.repeat(4_000) }
    const request = { groupId: 'a', memberId: '', topics: [{ name: 't', partitions: [committed] }] }
    expect(
      await codeOf(async () => (await client.send(offsetCommit, 8, request)).topics[0]!.partitions[0]!.errorCode)
    ).to.equal(0)
    const fetchRepeated = (count: number) =>
      peer.call(methods.groups.fetchOffsets, { group: 'a', partitions: times(count, partition) }, CALL_MS)
    expect((await fetchRepeated(251)).partitions).to.have.length(251)
    expect(await failureOf(fetchRepeated(252))).to.match(/1004000 characters of metadata, but the limit is 1000000/)
  })

  it('registers no more than max.transactional.ids ids, and serves those that exist', async () => {
    const init = (transactionalId: string) =>
      codeOf(
        async () => (await client.send(initProducerId, 4, { transactionalId, transactionTimeoutMs: 1_000 })).errorCode
      )
    expect([await init('a'), await init('b'), await init('c'), await init('a')]).to.deep.equal([
      0,
      0,
      ErrorCode.POLICY_VIOLATION,
      0
    ])
  })

  it('reports both full tables in its health', async () => {
    await using weir = await cluster.connect()
    const { notices = [] } = await weir.admin.describeHealth()
    const messages = notices.filter(({ code }) => code === 'table-full').map(({ message }) => message)
    expect(messages.join('\n'))
      .to.include('100% of max.groups=2 (100% have no members')
      .and.include('100% of max.transactional.ids=2')
  })
})
