// Schemas of the Kafka APIs for running and administering transactions.

import { api } from '../api.ts'
import { bool, int16, int32, int64, int8, list, string } from '../schema.ts'

/** Versions 4 and later are only used between Kafka brokers. Weir brokers use gRPC instead. */
export const addPartitionsToTxn = api({
  name: 'AddPartitionsToTxn',
  key: 24,
  first: 0,
  last: 3,
  flexibleFrom: 3,
  request: {
    v3AndBelowTransactionalId: string,
    v3AndBelowProducerId: int64,
    v3AndBelowProducerEpoch: int16,
    v3AndBelowTopics: list({ name: string, partitions: list(int32) })
  },
  response: {
    throttleTimeMs: int32.or(0),
    resultsByTopicV3AndBelow: list({
      name: string,
      resultsByPartition: list({ partitionIndex: int32, partitionErrorCode: int16 })
    })
  }
})

export const addOffsetsToTxn = api({
  name: 'AddOffsetsToTxn',
  key: 25,
  first: 0,
  last: 4,
  flexibleFrom: 3,
  request: {
    transactionalId: string,
    producerId: int64,
    producerEpoch: int16,
    groupId: string
  },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16
  }
})

export const endTxn = api({
  name: 'EndTxn',
  key: 26,
  first: 0,
  last: 5,
  flexibleFrom: 3,
  request: {
    transactionalId: string,
    producerId: int64,
    producerEpoch: int16,
    committed: bool
  },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16,
    producerId: int64.from(5).or(-1),
    producerEpoch: int16.from(5).or(-1)
  }
})

export const writeTxnMarkers = api({
  name: 'WriteTxnMarkers',
  key: 27,
  first: 1,
  last: 2,
  flexibleFrom: 1,
  request: {
    markers: list({
      producerId: int64,
      producerEpoch: int16,
      transactionResult: bool,
      topics: list({ name: string, partitionIndexes: list(int32) }),
      coordinatorEpoch: int32,
      transactionVersion: int8.from(2).or(0)
    })
  },
  response: {
    markers: list({
      producerId: int64,
      topics: list({ name: string, partitions: list({ partitionIndex: int32, errorCode: int16 }) })
    })
  }
})

export const txnOffsetCommit = api({
  name: 'TxnOffsetCommit',
  key: 28,
  first: 0,
  last: 5,
  flexibleFrom: 3,
  request: {
    transactionalId: string,
    groupId: string,
    producerId: int64,
    producerEpoch: int16,
    generationIdOrMemberEpoch: int32.from(3).or(-1),
    memberId: string.from(3),
    groupInstanceId: string.from(3).nullable(3),
    topics: list({
      name: string,
      partitions: list({
        partitionIndex: int32,
        committedOffset: int64,
        committedLeaderEpoch: int32.from(2).or(-1),
        committedMetadata: string.nullable()
      })
    })
  },
  response: {
    throttleTimeMs: int32.or(0),
    topics: list({ name: string, partitions: list({ partitionIndex: int32, errorCode: int16 }) })
  }
})

export const describeTransactions = api({
  name: 'DescribeTransactions',
  key: 65,
  first: 0,
  last: 0,
  flexibleFrom: 0,
  request: {
    transactionalIds: list(string)
  },
  response: {
    throttleTimeMs: int32.or(0),
    transactionStates: list({
      errorCode: int16,
      transactionalId: string,
      transactionState: string,
      transactionTimeoutMs: int32,
      transactionStartTimeMs: int64,
      producerId: int64,
      producerEpoch: int16,
      topics: list({ topic: string, partitions: list(int32) })
    })
  }
})

export const listTransactions = api({
  name: 'ListTransactions',
  key: 66,
  first: 0,
  last: 2,
  flexibleFrom: 0,
  request: {
    stateFilters: list(string),
    producerIdFilters: list(int64),
    durationFilter: int64.from(1).or(-1),
    transactionalIdPattern: string.from(2).nullable().or(null)
  },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16,
    unknownStateFilters: list(string),
    transactionStates: list({ transactionalId: string, producerId: int64, transactionState: string })
  }
})
