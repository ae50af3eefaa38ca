// Schemas of the Kafka APIs for consumer groups: coordinator lookup, the classic and consumer protocols, committed
// offsets and group administration.
//
// Byte fields in requests are views of the frame, so a group must copy any bytes that it retains.

import { api } from '../api.ts'
import { bool, bytes, int16, int32, int64, int8, list, string, struct, uuid } from '../schema.ts'

/** Version 0 must be advertised, or librdkafka 2.11 and earlier disables LZ4 compression. */
export const findCoordinator = api({
  name: 'FindCoordinator',
  key: 10,
  first: 0,
  last: 6,
  flexibleFrom: 3,
  request: {
    key: string.to(3),
    keyType: int8.from(1).or(0),
    coordinatorKeys: list(string).from(4)
  },
  response: {
    throttleTimeMs: int32.from(1),
    errorCode: int16.to(3),
    errorMessage: string.from(1).to(3).nullable(),
    nodeId: int32.to(3),
    host: string.to(3),
    port: int32.to(3),
    coordinators: list({
      key: string,
      nodeId: int32,
      host: string,
      port: int32,
      errorCode: int16,
      errorMessage: string.nullable()
    }).from(4)
  }
})

// ---- the classic protocol ---------------------------------------------------------------------------------

export const joinGroup = api({
  name: 'JoinGroup',
  key: 11,
  first: 0,
  last: 9,
  flexibleFrom: 6,
  request: {
    groupId: string,
    sessionTimeoutMs: int32,
    // Version 0 has no rebalance timeout and uses the session timeout instead.
    rebalanceTimeoutMs: int32.from(1).or(-1),
    memberId: string,
    groupInstanceId: string.from(5).nullable(),
    protocolType: string,
    protocols: list({ name: string, metadata: bytes }),
    reason: string.from(8).nullable()
  },
  response: {
    throttleTimeMs: int32.from(2),
    errorCode: int16,
    generationId: int32.or(-1),
    protocolType: string.from(7).nullable(),
    protocolName: string.nullable(7),
    leader: string,
    skipAssignment: bool.from(9),
    memberId: string,
    members: list({ memberId: string, groupInstanceId: string.from(5).nullable(), metadata: bytes })
  }
})

export const syncGroup = api({
  name: 'SyncGroup',
  key: 14,
  first: 0,
  last: 5,
  flexibleFrom: 4,
  request: {
    groupId: string,
    generationId: int32,
    memberId: string,
    groupInstanceId: string.from(3).nullable(),
    protocolType: string.from(5).nullable(),
    protocolName: string.from(5).nullable(),
    assignments: list({ memberId: string, assignment: bytes })
  },
  response: {
    throttleTimeMs: int32.from(1),
    errorCode: int16,
    protocolType: string.from(5).nullable(),
    protocolName: string.from(5).nullable(),
    assignment: bytes
  }
})

export const heartbeat = api({
  name: 'Heartbeat',
  key: 12,
  first: 0,
  last: 4,
  flexibleFrom: 4,
  request: {
    groupId: string,
    generationId: int32,
    memberId: string,
    groupInstanceId: string.from(3).nullable()
  },
  response: {
    throttleTimeMs: int32.from(1),
    errorCode: int16
  }
})

export const leaveGroup = api({
  name: 'LeaveGroup',
  key: 13,
  first: 0,
  last: 5,
  flexibleFrom: 4,
  request: {
    groupId: string,
    memberId: string.to(2),
    members: list({
      memberId: string,
      groupInstanceId: string.nullable(),
      reason: string.from(5).nullable()
    }).from(3)
  },
  response: {
    throttleTimeMs: int32.from(1),
    errorCode: int16,
    members: list({ memberId: string, groupInstanceId: string.nullable(), errorCode: int16 }).from(3)
  }
})

// ---- the consumer protocol (KIP-848) ----------------------------------------------------------------------

/** In a request, a null field or a rebalance timeout of -1 means "unchanged since the last heartbeat". */
export const consumerGroupHeartbeat = api({
  name: 'ConsumerGroupHeartbeat',
  key: 68,
  first: 0,
  last: 1,
  flexibleFrom: 0,
  request: {
    groupId: string,
    memberId: string,
    memberEpoch: int32,
    instanceId: string.nullable(),
    rackId: string.nullable(),
    rebalanceTimeoutMs: int32.or(-1),
    subscribedTopicNames: list(string).nullable(),
    subscribedTopicRegex: string.from(1).nullable(),
    serverAssignor: string.nullable(),
    topicPartitions: list({ topicId: uuid, partitions: list(int32) }).nullable()
  },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16,
    errorMessage: string.nullable(),
    memberId: string.nullable(),
    memberEpoch: int32,
    heartbeatIntervalMs: int32,
    assignment: struct({ topicPartitions: list({ topicId: uuid, partitions: list(int32) }) }).nullable()
  }
})

const describedAssignment = struct({
  topicPartitions: list({ topicId: uuid, topicName: string, partitions: list(int32) })
})

export const consumerGroupDescribe = api({
  name: 'ConsumerGroupDescribe',
  key: 69,
  first: 0,
  last: 1,
  flexibleFrom: 0,
  request: {
    groupIds: list(string),
    includeAuthorizedOperations: bool
  },
  response: {
    throttleTimeMs: int32.or(0),
    groups: list({
      errorCode: int16,
      errorMessage: string.nullable(),
      groupId: string,
      groupState: string,
      groupEpoch: int32,
      assignmentEpoch: int32,
      assignorName: string,
      members: list({
        memberId: string,
        instanceId: string.nullable(),
        rackId: string.nullable(),
        memberEpoch: int32,
        clientId: string,
        clientHost: string,
        subscribedTopicNames: list(string),
        subscribedTopicRegex: string.nullable(),
        assignment: describedAssignment,
        targetAssignment: describedAssignment,
        memberType: int8.from(1).or(-1)
      }),
      authorizedOperations: int32.or(-2147483648)
    })
  }
})

// ---- offsets ----------------------------------------------------------------------------------------------

/** Version 9 adds support for consumer protocol members. Version 10 identifies topics by id instead of by name. */
export const offsetCommit = api({
  name: 'OffsetCommit',
  key: 8,
  first: 2,
  last: 10,
  flexibleFrom: 8,
  request: {
    groupId: string,
    generationIdOrMemberEpoch: int32.or(-1),
    memberId: string,
    groupInstanceId: string.from(7).nullable(),
    retentionTimeMs: int64.to(4).or(-1),
    topics: list({
      name: string.to(9),
      topicId: uuid.from(10),
      partitions: list({
        partitionIndex: int32,
        committedOffset: int64,
        committedLeaderEpoch: int32.from(6).or(-1),
        committedMetadata: string.nullable()
      })
    })
  },
  response: {
    throttleTimeMs: int32.from(3),
    topics: list({
      name: string.to(9),
      topicId: uuid.from(10),
      partitions: list({ partitionIndex: int32, errorCode: int16 })
    })
  }
})

const committedOffset = {
  partitionIndex: int32,
  committedOffset: int64,
  committedLeaderEpoch: int32.from(5).or(-1),
  metadata: string.nullable(),
  errorCode: int16
}

/**
 * Up to version 7, a request covers one group. From version 8, it can cover several groups. If `topics` is null, the
 * request covers all topics.
 */
export const offsetFetch = api({
  name: 'OffsetFetch',
  key: 9,
  first: 1,
  last: 10,
  flexibleFrom: 6,
  request: {
    groupId: string.to(7),
    topics: list({ name: string, partitionIndexes: list(int32) })
      .to(7)
      .nullable(2),
    groups: list({
      groupId: string,
      memberId: string.from(9).nullable(),
      memberEpoch: int32.from(9).or(-1),
      topics: list({ name: string.to(9), topicId: uuid.from(10), partitionIndexes: list(int32) }).nullable()
    }).from(8),
    requireStable: bool.from(7)
  },
  response: {
    throttleTimeMs: int32.from(3),
    topics: list({ name: string, partitions: list(committedOffset) }).to(7),
    errorCode: int16.from(2).to(7),
    groups: list({
      groupId: string,
      topics: list({ name: string.to(9), topicId: uuid.from(10), partitions: list(committedOffset) }),
      errorCode: int16
    }).from(8)
  }
})

export const offsetDelete = api({
  name: 'OffsetDelete',
  key: 47,
  first: 0,
  last: 0,
  flexibleFrom: 1,
  request: {
    groupId: string,
    topics: list({ name: string, partitions: list({ partitionIndex: int32 }) })
  },
  response: {
    errorCode: int16,
    throttleTimeMs: int32.or(0),
    topics: list({ name: string, partitions: list({ partitionIndex: int32, errorCode: int16 }) })
  }
})

// ---- administration ---------------------------------------------------------------------------------------

export const describeGroups = api({
  name: 'DescribeGroups',
  key: 15,
  first: 0,
  last: 6,
  flexibleFrom: 5,
  request: {
    groups: list(string),
    includeAuthorizedOperations: bool.from(3)
  },
  response: {
    throttleTimeMs: int32.from(1),
    groups: list({
      errorCode: int16,
      errorMessage: string.from(6).nullable(),
      groupId: string,
      groupState: string,
      protocolType: string,
      protocolData: string,
      members: list({
        memberId: string,
        groupInstanceId: string.from(4).nullable(),
        clientId: string,
        clientHost: string,
        memberMetadata: bytes,
        memberAssignment: bytes
      }),
      authorizedOperations: int32.from(3).or(-2147483648)
    })
  }
})

export const listGroups = api({
  name: 'ListGroups',
  key: 16,
  first: 0,
  last: 5,
  flexibleFrom: 3,
  request: {
    statesFilter: list(string).from(4),
    typesFilter: list(string).from(5)
  },
  response: {
    throttleTimeMs: int32.from(1),
    errorCode: int16,
    groups: list({ groupId: string, protocolType: string, groupState: string.from(4), groupType: string.from(5) })
  }
})

export const deleteGroups = api({
  name: 'DeleteGroups',
  key: 42,
  first: 0,
  last: 3,
  flexibleFrom: 2,
  request: {
    groupsNames: list(string)
  },
  response: {
    throttleTimeMs: int32.or(0),
    results: list({ groupId: string, errorCode: int16, errorMessage: string.from(3).nullable() })
  }
})
