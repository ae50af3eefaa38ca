// Schemas of the Kafka APIs that the group coordinator serves for share groups (KIP-932). Kafka withdrew version 0 of
// ShareGroupHeartbeat and ShareGroupDescribe in release 4.1.

import { api } from '../api.ts'
import { bool, int16, int32, int64, list, string, struct, uuid, WEIR_TAG } from '../schema.ts'

const error = { errorCode: int16, errorMessage: string.nullable() }

export const shareGroupHeartbeat = api({
  name: 'ShareGroupHeartbeat',
  key: 76,
  first: 1,
  last: 1,
  flexibleFrom: 0,
  request: {
    groupId: string,
    memberId: string,
    memberEpoch: int32,
    rackId: string.nullable(),
    subscribedTopicNames: list(string).nullable()
  },
  response: {
    throttleTimeMs: int32.or(0),
    ...error,
    memberId: string.nullable(),
    memberEpoch: int32,
    heartbeatIntervalMs: int32,
    assignment: struct({ topicPartitions: list({ topicId: uuid, partitions: list(int32) }) }).nullable()
  }
})

export const shareGroupDescribe = api({
  name: 'ShareGroupDescribe',
  key: 77,
  first: 1,
  last: 1,
  flexibleFrom: 0,
  request: {
    groupIds: list(string),
    includeAuthorizedOperations: bool
  },
  response: {
    throttleTimeMs: int32.or(0),
    groups: list({
      ...error,
      groupId: string,
      groupState: string,
      groupEpoch: int32,
      assignmentEpoch: int32,
      assignorName: string,
      members: list({
        memberId: string,
        rackId: string.nullable(),
        memberEpoch: int32,
        clientId: string,
        clientHost: string,
        subscribedTopicNames: list(string),
        assignment: struct({ topicPartitions: list({ topicId: uuid, topicName: string, partitions: list(int32) }) })
      }),
      authorizedOperations: int32.or(-2147483648)
    })
  }
})

export const describeShareGroupOffsets = api({
  name: 'DescribeShareGroupOffsets',
  key: 90,
  first: 0,
  last: 1,
  flexibleFrom: 0,
  request: {
    groups: list({ groupId: string, topics: list({ topicName: string, partitions: list(int32) }).nullable() }),
    withDeadJobs: bool.tagged(WEIR_TAG)
  },
  response: {
    throttleTimeMs: int32.or(0),
    groups: list({
      groupId: string,
      topics: list({
        topicName: string,
        topicId: uuid,
        partitions: list({
          partitionIndex: int32,
          startOffset: int64,
          leaderEpoch: int32,
          lag: int64.from(1).or(-1),
          ...error,
          deadJobs: int64.tagged(WEIR_TAG)
        })
      }),
      ...error
    })
  }
})

export const alterShareGroupOffsets = api({
  name: 'AlterShareGroupOffsets',
  key: 91,
  first: 0,
  last: 0,
  flexibleFrom: 0,
  request: {
    groupId: string,
    topics: list({ topicName: string, partitions: list({ partitionIndex: int32, startOffset: int64 }) })
  },
  response: {
    throttleTimeMs: int32.or(0),
    ...error,
    responses: list({ topicName: string, topicId: uuid, partitions: list({ partitionIndex: int32, ...error }) })
  }
})

export const deleteShareGroupOffsets = api({
  name: 'DeleteShareGroupOffsets',
  key: 92,
  first: 0,
  last: 0,
  flexibleFrom: 0,
  request: {
    groupId: string,
    topics: list({ topicName: string })
  },
  response: {
    throttleTimeMs: int32.or(0),
    ...error,
    responses: list({ topicName: string, topicId: uuid, ...error })
  }
})
