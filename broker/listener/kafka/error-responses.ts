// Builds the response to a request that failed as a whole, with the error code in every field that clients check.

import { ErrorCode, type Fault } from '../../../src/lib/base/error-code.ts'
import { StringMap } from '../../../src/lib/base/string-map.ts'
import type { Api } from '../../../src/lib/kafka/api.ts'
import {
  alterClientQuotas,
  alterUserScramCredentials,
  createAcls,
  deleteAcls,
  describeAcls,
  describeClientQuotas,
  describeUserScramCredentials
} from '../../../src/lib/kafka/messages/access-messages.ts'
import {
  apiVersions,
  describeCluster,
  describeLogDirs,
  describeQuorum,
  describeTopicPartitions,
  metadata,
  saslAuthenticate,
  saslHandshake,
  updateFeatures
} from '../../../src/lib/kafka/messages/cluster-messages.ts'
import {
  alterConfigs,
  describeConfigs,
  incrementalAlterConfigs,
  listConfigResources
} from '../../../src/lib/kafka/messages/config-messages.ts'
import {
  consumerGroupDescribe,
  consumerGroupHeartbeat,
  deleteGroups,
  describeGroups,
  findCoordinator,
  heartbeat,
  joinGroup,
  leaveGroup,
  listGroups,
  offsetCommit,
  offsetDelete,
  offsetFetch,
  syncGroup
} from '../../../src/lib/kafka/messages/group-messages.ts'
import {
  deleteRecords,
  describeProducers,
  fetch,
  initProducerId,
  listOffsets,
  offsetForLeaderEpoch,
  produce
} from '../../../src/lib/kafka/messages/record-messages.ts'
import {
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
  describeShareGroupOffsets,
  shareGroupDescribe,
  shareGroupHeartbeat
} from '../../../src/lib/kafka/messages/share-group-messages.ts'
import { shareAcknowledge, shareFetch } from '../../../src/lib/kafka/messages/share-fetch-messages.ts'
import {
  alterPartitionReassignments,
  createPartitions,
  createTopics,
  deleteTopics,
  electLeaders,
  listPartitionReassignments,
  unregisterBroker
} from '../../../src/lib/kafka/messages/topic-messages.ts'
import {
  addOffsetsToTxn,
  addPartitionsToTxn,
  describeTransactions,
  endTxn,
  listTransactions,
  txnOffsetCommit,
  writeTxnMarkers
} from '../../../src/lib/kafka/messages/transaction-messages.ts'
import { tunnel } from '../../../src/lib/kafka/messages/tunnel-messages.ts'
import { NO_UUID, type Received, type Sent, type Shape } from '../../../src/lib/kafka/schema.ts'
import { errorFields } from './admin-requests.ts'

const NO_BYTES = new Uint8Array(0)

type ErrorResponseBuilder<Req, Res> = (request: Req, errorCode: number, errorMessage: string | null) => Res | undefined
type ErrorResponseRow = readonly [key: number, response: ErrorResponseBuilder<never, Sent<Shape>>]

function row<Req extends Shape, Res extends Shape>(
  { key }: Api<Req, Res>,
  response: ErrorResponseBuilder<Received<Req>, Sent<Res>>
): ErrorResponseRow {
  return [key, response]
}

interface ConfigResourceName {
  readonly resourceType: number
  readonly resourceName: string
}

function forResources(resources: readonly ConfigResourceName[], errorCode: number, errorMessage: string | null) {
  return resources.map(({ resourceType, resourceName }) => ({ resourceType, resourceName, errorCode, errorMessage }))
}

function forGroups(groupIds: readonly string[], errorCode: number) {
  return groupIds.map((groupId) => ({
    errorCode,
    groupId,
    groupState: '',
    groupEpoch: 0,
    assignmentEpoch: 0,
    assignorName: '',
    members: []
  }))
}

const RESPONSES: ReadonlyMap<number, ErrorResponseRow[1]> = new Map<number, ErrorResponseRow[1]>([
  // With acks=0 the client expects no response.
  row(produce, ({ acks, topicData }, errorCode) =>
    acks === 0
      ? undefined
      : {
          responses: topicData.map(({ name, topicId, partitionData }) => ({
            name,
            topicId,
            partitionResponses: partitionData.map(({ index }) => ({ index, errorCode, baseOffset: -1 }))
          }))
        }
  ),
  row(fetch, ({ topics }, errorCode) => ({
    errorCode,
    sessionId: 0,
    responses: topics.map(({ topic, topicId, partitions }) => ({
      topic,
      topicId,
      partitions: partitions.map(({ partition }) => ({ partitionIndex: partition, errorCode, highWatermark: -1 }))
    }))
  })),
  row(shareFetch, (_request, errorCode, errorMessage) => ({
    errorCode,
    errorMessage,
    acquisitionLockTimeoutMs: 0,
    responses: [],
    nodeEndpoints: []
  })),
  row(shareAcknowledge, (_request, errorCode, errorMessage) => ({
    errorCode,
    errorMessage,
    responses: [],
    nodeEndpoints: []
  })),
  row(listOffsets, ({ topics }, errorCode) => ({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode }))
    }))
  })),
  row(offsetForLeaderEpoch, ({ topics }, errorCode) => ({
    topics: topics.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map(({ partition }) => ({ partition, errorCode }))
    }))
  })),
  row(initProducerId, (_request, errorCode) => ({ errorCode, producerEpoch: -1 })),
  row(deleteRecords, ({ topics }, errorCode) => ({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode, lowWatermark: -1 }))
    }))
  })),
  row(describeProducers, ({ topics }, errorCode) => ({
    topics: topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode, activeProducers: [] }))
    }))
  })),

  row(addPartitionsToTxn, ({ v3AndBelowTopics }, errorCode) => ({
    resultsByTopicV3AndBelow: v3AndBelowTopics.map(({ name, partitions }) => ({
      name,
      resultsByPartition: partitions.map((partitionIndex) => ({ partitionIndex, partitionErrorCode: errorCode }))
    }))
  })),
  row(addOffsetsToTxn, (_request, errorCode) => ({ errorCode })),
  row(endTxn, (_request, errorCode) => ({ errorCode })),
  row(txnOffsetCommit, ({ topics }, errorCode) => ({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode }))
    }))
  })),
  row(writeTxnMarkers, ({ markers }, errorCode) => ({
    markers: markers.map(({ producerId, topics }) => ({
      producerId,
      topics: topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode }))
      }))
    }))
  })),
  row(describeTransactions, ({ transactionalIds }, errorCode) => ({
    transactionStates: transactionalIds.map((transactionalId) => ({
      errorCode,
      transactionalId,
      transactionState: '',
      transactionTimeoutMs: 0,
      transactionStartTimeMs: -1,
      producerId: -1,
      producerEpoch: -1,
      topics: []
    }))
  })),
  row(listTransactions, (_request, errorCode) => ({ errorCode, unknownStateFilters: [], transactionStates: [] })),

  row(apiVersions, (_request, errorCode) => ({ errorCode, apiKeys: [] })),
  row(saslAuthenticate, (_request, errorCode) => ({ errorCode, errorMessage: null, authBytes: NO_BYTES })),
  row(saslHandshake, (_request, errorCode) => ({ errorCode, mechanisms: [] })),
  row(metadata, ({ topics }, errorCode) => ({
    errorCode,
    brokers: [],
    topics: (topics ?? []).map(({ name, topicId }) => ({ errorCode, name: name ?? '', topicId, partitions: [] }))
  })),
  row(describeCluster, (_request, errorCode) => ({ errorCode, clusterId: '', brokers: [] })),
  row(describeTopicPartitions, ({ topics }, errorCode) => ({
    topics: topics.map(({ name }) => ({ errorCode, name, topicId: NO_UUID, partitions: [] })),
    nextCursor: null
  })),
  row(updateFeatures, (_request, errorCode, errorMessage) => ({ errorCode, errorMessage, results: [] })),
  row(describeQuorum, (_request, errorCode) => ({ errorCode, topics: [], nodes: [] })),
  // Before version 3 there is no top-level error code, so the error is set on a placeholder directory. Clients
  // interpret an empty directory list as an authorization failure.
  row(describeLogDirs, (_request, errorCode) => ({
    errorCode,
    results: errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED ? [] : [{ errorCode, logDir: '', topics: [] }]
  })),

  row(findCoordinator, ({ coordinatorKeys }, errorCode) => ({
    errorCode,
    nodeId: -1,
    host: '',
    port: -1,
    coordinators: coordinatorKeys.map((key) => ({ key, errorCode, nodeId: -1, host: '', port: -1 }))
  })),
  row(joinGroup, ({ memberId }, errorCode) => ({ errorCode, memberId, leader: '', members: [] })),
  row(syncGroup, (_request, errorCode) => ({ errorCode, assignment: NO_BYTES })),
  row(heartbeat, (_request, errorCode) => ({ errorCode })),
  row(leaveGroup, (_request, errorCode) => ({ errorCode, members: [] })),
  row(consumerGroupHeartbeat, (_request, errorCode) => ({ errorCode, memberEpoch: 0, heartbeatIntervalMs: 0 })),
  row(consumerGroupDescribe, ({ groupIds }, errorCode) => ({ groups: forGroups(groupIds, errorCode) })),
  row(shareGroupHeartbeat, (_request, errorCode) => ({ errorCode, memberEpoch: 0, heartbeatIntervalMs: 0 })),
  row(shareGroupDescribe, ({ groupIds }, errorCode) => ({ groups: forGroups(groupIds, errorCode) })),
  row(describeShareGroupOffsets, ({ groups }, errorCode, errorMessage) => ({
    groups: groups.map(({ groupId }) => ({ groupId, topics: [], errorCode, errorMessage }))
  })),
  row(alterShareGroupOffsets, (_request, errorCode, errorMessage) => ({ errorCode, errorMessage, responses: [] })),
  row(deleteShareGroupOffsets, (_request, errorCode, errorMessage) => ({ errorCode, errorMessage, responses: [] })),
  row(offsetCommit, ({ topics }, errorCode) => ({
    topics: topics.map(({ name, topicId, partitions }) => ({
      name,
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode }))
    }))
  })),
  // Version 1 has no top-level error code, so the error is repeated for each partition.
  row(offsetFetch, ({ groups, topics }, errorCode) => ({
    errorCode,
    topics: (topics ?? []).map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({
        partitionIndex,
        errorCode,
        committedOffset: -1,
        metadata: ''
      }))
    })),
    groups: groups.map(({ groupId }) => ({ groupId, errorCode, topics: [] }))
  })),
  row(offsetDelete, (_request, errorCode) => ({ errorCode, topics: [] })),
  row(listGroups, (_request, errorCode) => ({ errorCode, groups: [] })),
  row(describeGroups, ({ groups }, errorCode) => ({
    groups: groups.map((groupId) => ({
      errorCode,
      groupId,
      groupState: '',
      protocolType: '',
      protocolData: '',
      members: []
    }))
  })),
  row(deleteGroups, ({ groupsNames }, errorCode) => ({
    results: groupsNames.map((groupId) => ({ groupId, errorCode }))
  })),

  row(createTopics, ({ topics }, errorCode, errorMessage) => ({
    topics: topics.map(({ name }) => ({ name, errorCode, errorMessage }))
  })),
  row(deleteTopics, ({ topics, topicNames }, errorCode, errorMessage) => ({
    responses: [
      ...topicNames.map((name) => ({ name, errorCode, errorMessage })),
      ...topics.map(({ name, topicId }) => ({ name, topicId, errorCode, errorMessage }))
    ]
  })),
  row(createPartitions, ({ topics }, errorCode, errorMessage) => ({
    results: topics.map(({ name }) => ({ name, errorCode, errorMessage }))
  })),
  row(electLeaders, ({ topicPartitions }, errorCode, errorMessage) => ({
    errorCode,
    replicaElectionResults: (topicPartitions ?? []).map(({ topic, partitions }) => ({
      topic,
      partitionResult: partitions.map((partitionId) => ({ partitionId, errorCode, errorMessage }))
    }))
  })),
  row(alterPartitionReassignments, ({ topics }, errorCode, errorMessage) => ({
    errorCode,
    errorMessage,
    responses: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode }))
    }))
  })),
  row(unregisterBroker, (_request, errorCode, errorMessage) => ({ errorCode, errorMessage })),
  row(listPartitionReassignments, ({ topics }, errorCode) => ({
    errorCode,
    topics: (topics ?? []).map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({
        partitionIndex,
        replicas: [],
        addingReplicas: [],
        removingReplicas: []
      }))
    }))
  })),
  row(describeConfigs, ({ resources }, errorCode, errorMessage) => ({
    results: resources.map(({ resourceType, resourceName }) => ({
      resourceType,
      resourceName,
      errorCode,
      errorMessage,
      configs: []
    }))
  })),
  row(listConfigResources, (_request, errorCode) => ({ errorCode, configResources: [] })),
  row(alterConfigs, ({ resources }, ...error) => ({ responses: forResources(resources, ...error) })),
  row(incrementalAlterConfigs, ({ resources }, ...error) => ({ responses: forResources(resources, ...error) })),

  row(describeAcls, (_request, errorCode) => ({ errorCode, resources: [] })),
  row(createAcls, ({ creations }, errorCode, errorMessage) => ({
    results: creations.map(() => ({ errorCode, errorMessage }))
  })),
  row(deleteAcls, ({ filters }, errorCode, errorMessage) => ({
    filterResults: filters.map(() => ({ errorCode, errorMessage, matchingAcls: [] }))
  })),
  row(describeUserScramCredentials, ({ users }, errorCode) => ({
    errorCode,
    results: (users ?? []).map(() => ({ user: '', errorCode, credentialInfos: [] }))
  })),
  row(alterUserScramCredentials, ({ deletions, upsertions }, errorCode) => ({
    results: [...new StringMap([...deletions, ...upsertions].map(({ name }) => [name, true])).keys()].map((user) => ({
      user,
      errorCode
    }))
  })),
  row(tunnel, (_request, errorCode, errorMessage) => ({ errorCode, errorMessage, errorHint: null, message: [] })),
  row(describeClientQuotas, (_request, errorCode) => ({ errorCode, entries: null })),
  row(alterClientQuotas, ({ entries }, errorCode, errorMessage) => ({
    entries: entries.map(({ entity }) => ({ errorCode, errorMessage, entity }))
  }))
])

/** Returns the error response for a request, or undefined if no response can be sent, as for Produce with acks=0. */
export function errorResponse(
  api: Api,
  request: unknown,
  errorCode: number,
  errorMessage: string | null = null
): Sent<Shape> | undefined {
  return RESPONSES.get(api.key)?.(request as never, errorCode, errorMessage)
}

/** Like `errorResponse`, but also sets the top-level error message. The API must have top-level error fields. */
export function faultResponse<Req extends Shape, Res extends Shape>(
  api: Api<Req, Res>,
  request: Received<Req>,
  fault: Fault
): Sent<Res> {
  return { ...errorResponse(api, request, fault.code), ...errorFields(fault) } as unknown as Sent<Res>
}
