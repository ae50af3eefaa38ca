// The DescribeQuorum handler. It reports the voters of the metadata log, and learners and brokers as its observers.

import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import { bareHost, parseAddress } from '../../../src/lib/base/address.ts'
import { describeQuorum } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { METADATA_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import type { Clock } from '../../../src/lib/ports.ts'
import { resultOf, type AdminCalls } from '../../cluster/admin-calls.ts'
import { adminCaller, errorFields, type AdminDependencies } from './admin-requests.ts'
import { handler, type ApiHandler } from './dispatch.ts'

const TIMEOUT_MS = 5_000
const LISTENER = 'CONTROLLER'

export function quorumHandler({ calls, clock }: AdminDependencies & { readonly clock: Clock }): ApiHandler {
  return handler(describeQuorum, async ({ topics }, { client }) => {
    const caller = adminCaller(client, TIMEOUT_MS)
    const found = await resultOf(Promise.all([calls.describeQuorum({}, caller), calls.describeCluster({}, caller)]))
    if (!found.ok) return { ...errorFields(found.fault), topics: [], nodes: [] }
    const [quorum, { brokers }] = found.value
    const nowMs = clock.wallMs()
    const hasLog = topics.some(
      ({ topicName, partitions }) =>
        topicName === METADATA_TOPIC && partitions.some(({ partitionIndex }) => partitionIndex === 0)
    )
    return {
      errorCode: 0,
      errorMessage: null,
      topics: topics.map(({ topicName, partitions }) => ({
        topicName,
        partitions: partitions.map(({ partitionIndex }) =>
          topicName === METADATA_TOPIC && partitionIndex === 0
            ? metadataLog(
                quorum,
                brokers.map(({ id, metadataOffset }) => replicaState(id, metadataOffset, -1)),
                nowMs
              )
            : {
                partitionIndex,
                errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                leaderId: 0,
                leaderEpoch: 0,
                highWatermark: 0,
                currentVoters: [],
                observers: []
              }
        )
      })),
      nodes: (hasLog ? quorum.voters : []).map(({ id, address }) => {
        const { host, port } = parseAddress(address) ?? { host: '', port: 0 }
        return { nodeId: id, listeners: [{ name: LISTENER, host: bareHost(host), port }] }
      })
    }
  })
}

type QuorumStatus = Awaited<ReturnType<AdminCalls['describeQuorum']>>
type QuorumReplicaState = ReturnType<typeof replicaState>

/** Describes one replica of the metadata log. Kafka's log end offset is exclusive, so it is the last index plus one. */
function replicaState(replicaId: number, lastIndex: number, lastFetchMs: number) {
  return {
    replicaId,
    replicaDirectoryId: '0'.repeat(32),
    logEndOffset: lastIndex + 1,
    lastFetchTimestamp: lastFetchMs,
    lastCaughtUpTimestamp: lastFetchMs
  }
}

function metadataLog(
  { leaderId, term, commitIndex, voters, learners }: QuorumStatus,
  brokers: readonly QuorumReplicaState[],
  nowMs: number
) {
  const stateOf = ({ id, matchIndex, lastContactMs }: QuorumStatus['voters'][number]) =>
    replicaState(id, matchIndex, lastContactMs < 0 ? -1 : Math.floor(nowMs - lastContactMs))
  return {
    partitionIndex: 0,
    errorCode: 0,
    leaderId,
    leaderEpoch: term,
    highWatermark: commitIndex + 1,
    observers: [...learners.map(stateOf), ...brokers],
    currentVoters: voters.map(stateOf)
  }
}
