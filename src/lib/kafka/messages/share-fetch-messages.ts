// Schemas of the Kafka APIs with which the members of a share group fetch and acknowledge records (KIP-932). Kafka
// withdrew version 0 of both in release 4.1.

import { api } from '../api.ts'
import { bool, bytes, int16, int32, int64, int8, list, string, struct, uuid } from '../schema.ts'

const acknowledgedTopics = list({
  topicId: uuid,
  partitions: list({
    partitionIndex: int32,
    acknowledgementBatches: list({ firstOffset: int64, lastOffset: int64, acknowledgeTypes: list(int8) })
  })
})
const currentLeader = struct({ leaderId: int32, leaderEpoch: int32 })
const nodeEndpoints = list({ nodeId: int32, host: string, port: int32, rack: string.nullable() })

export const shareFetch = api({
  name: 'ShareFetch',
  key: 78,
  first: 1,
  last: 2,
  flexibleFrom: 0,
  request: {
    groupId: string.nullable(),
    memberId: string.nullable(),
    shareSessionEpoch: int32,
    maxWaitMs: int32,
    minBytes: int32,
    maxBytes: int32.or(2147483647),
    maxRecords: int32,
    batchSize: int32,
    shareAcquireMode: int8.from(2),
    isRenewAck: bool.from(2),
    topics: acknowledgedTopics,
    forgottenTopicsData: list({ topicId: uuid, partitions: list(int32) })
  },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16,
    errorMessage: string.nullable(),
    acquisitionLockTimeoutMs: int32,
    responses: list({
      topicId: uuid,
      partitions: list({
        partitionIndex: int32,
        errorCode: int16,
        errorMessage: string.nullable(),
        acknowledgeErrorCode: int16,
        acknowledgeErrorMessage: string.nullable(),
        currentLeader,
        records: bytes,
        acquiredRecords: list({ firstOffset: int64, lastOffset: int64, deliveryCount: int16 })
      })
    }),
    nodeEndpoints
  }
})

export const shareAcknowledge = api({
  name: 'ShareAcknowledge',
  key: 79,
  first: 1,
  last: 2,
  flexibleFrom: 0,
  request: {
    groupId: string.nullable(),
    memberId: string.nullable(),
    shareSessionEpoch: int32,
    isRenewAck: bool.from(2),
    topics: acknowledgedTopics
  },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16,
    errorMessage: string.nullable(),
    acquisitionLockTimeoutMs: int32.from(2),
    responses: list({
      topicId: uuid,
      partitions: list({ partitionIndex: int32, errorCode: int16, errorMessage: string.nullable(), currentLeader })
    }),
    nodeEndpoints
  }
})
