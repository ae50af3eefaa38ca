// Schemas of the Kafka APIs for managing topics, partitions, leader elections and reassignments, and unregistering brokers.

import { api } from '../api.ts'
import { SETTINGS_LIMITS } from '../message-codec.ts'
import { bool, int16, int32, int8, list, string, uuid } from '../schema.ts'

export const createTopics = api({
  name: 'CreateTopics',
  key: 19,
  limits: SETTINGS_LIMITS,
  first: 2,
  last: 7,
  flexibleFrom: 5,
  request: {
    topics: list({
      name: string,
      numPartitions: int32,
      replicationFactor: int16,
      assignments: list({ partitionIndex: int32, brokerIds: list(int32) }),
      configs: list({ name: string, value: string.nullable() })
    }),
    timeoutMs: int32.or(60000),
    validateOnly: bool.or(false)
  },
  response: {
    throttleTimeMs: int32.or(0),
    topics: list({
      name: string,
      topicId: uuid.from(7),
      errorCode: int16,
      errorMessage: string.nullable(),
      topicConfigErrorCode: int16.from(5).tagged(0),
      numPartitions: int32.from(5).or(-1),
      replicationFactor: int16.from(5).or(-1),
      configs: list({
        name: string,
        value: string.nullable(),
        readOnly: bool,
        configSource: int8.or(-1),
        isSensitive: bool
      })
        .from(5)
        .nullable()
    })
  }
})

export const deleteTopics = api({
  name: 'DeleteTopics',
  key: 20,
  first: 1,
  last: 6,
  flexibleFrom: 4,
  request: {
    topics: list({ name: string.nullable(), topicId: uuid }).from(6),
    topicNames: list(string).to(5),
    timeoutMs: int32
  },
  response: {
    throttleTimeMs: int32.or(0),
    responses: list({
      name: string.nullable(6),
      topicId: uuid.from(6),
      errorCode: int16,
      errorMessage: string.from(5).nullable()
    })
  }
})

export const createPartitions = api({
  name: 'CreatePartitions',
  key: 37,
  first: 0,
  last: 3,
  flexibleFrom: 2,
  request: {
    topics: list({
      name: string,
      count: int32,
      assignments: list({ brokerIds: list(int32) }).nullable()
    }),
    timeoutMs: int32,
    validateOnly: bool
  },
  response: {
    throttleTimeMs: int32.or(0),
    results: list({ name: string, errorCode: int16, errorMessage: string.nullable() })
  }
})

export const electLeaders = api({
  name: 'ElectLeaders',
  key: 43,
  first: 0,
  last: 2,
  flexibleFrom: 2,
  request: {
    electionType: int8.from(1),
    topicPartitions: list({ topic: string, partitions: list(int32) }).nullable(),
    timeoutMs: int32.or(60000)
  },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16.from(1),
    replicaElectionResults: list({
      topic: string,
      partitionResult: list({ partitionId: int32, errorCode: int16, errorMessage: string.nullable() })
    })
  }
})

export const alterPartitionReassignments = api({
  name: 'AlterPartitionReassignments',
  key: 45,
  first: 0,
  last: 1,
  flexibleFrom: 0,
  request: {
    timeoutMs: int32.or(60000),
    allowReplicationFactorChange: bool.from(1).or(true),
    topics: list({
      name: string,
      partitions: list({ partitionIndex: int32, replicas: list(int32).nullable() })
    })
  },
  response: {
    throttleTimeMs: int32.or(0),
    allowReplicationFactorChange: bool.from(1).or(true),
    errorCode: int16,
    errorMessage: string.nullable(),
    responses: list({
      name: string,
      partitions: list({ partitionIndex: int32, errorCode: int16, errorMessage: string.nullable() })
    })
  }
})

export const unregisterBroker = api({
  name: 'UnregisterBroker',
  key: 64,
  first: 0,
  last: 0,
  flexibleFrom: 0,
  request: { brokerId: int32 },
  response: { throttleTimeMs: int32.or(0), errorCode: int16, errorMessage: string.nullable() }
})

export const listPartitionReassignments = api({
  name: 'ListPartitionReassignments',
  key: 46,
  first: 0,
  last: 0,
  flexibleFrom: 0,
  request: {
    timeoutMs: int32.or(60000),
    topics: list({ name: string, partitionIndexes: list(int32) }).nullable()
  },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16,
    errorMessage: string.nullable(),
    topics: list({
      name: string,
      partitions: list({
        partitionIndex: int32,
        replicas: list(int32),
        addingReplicas: list(int32),
        removingReplicas: list(int32)
      })
    })
  }
})
