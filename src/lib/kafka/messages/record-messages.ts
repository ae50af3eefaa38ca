// Schemas of the Kafka APIs for producing, fetching and deleting records, offset lookup and producer ids.

import { api } from '../api.ts'
import { bytes, fileBytes, int16, int32, int64, int8, list, string, struct, uuid } from '../schema.ts'

/** Version 0 must be advertised. Otherwise, librdkafka (up to 2.11) disables compression (KAFKA-18659). */
export const produce = api({
  name: 'Produce',
  key: 0,
  first: 3,
  last: 13,
  listedFrom: 0,
  flexibleFrom: 9,
  request: {
    transactionalId: string.nullable(),
    acks: int16,
    timeoutMs: int32,
    topicData: list({
      name: string.to(12),
      topicId: uuid.from(13),
      partitionData: list({ index: int32, records: bytes.nullable() })
    })
  },
  response: {
    responses: list({
      name: string.to(12),
      topicId: uuid.from(13),
      partitionResponses: list({
        index: int32,
        errorCode: int16,
        baseOffset: int64,
        logAppendTimeMs: int64.or(-1),
        logStartOffset: int64.from(5).or(-1),
        recordErrors: list({ batchIndex: int32, batchIndexErrorMessage: string.nullable() }).from(8),
        errorMessage: string.from(8).nullable(),
        currentLeader: struct({ leaderId: int32.or(-1), leaderEpoch: int32.or(-1) })
          .from(10)
          .tagged(0)
      })
    }),
    throttleTimeMs: int32.or(0),
    nodeEndpoints: list({ nodeId: int32, host: string, port: int32, rack: string.nullable() }).from(10).tagged(0)
  }
})

export const fetch = api({
  name: 'Fetch',
  key: 1,
  first: 4,
  last: 18,
  flexibleFrom: 12,
  request: {
    clusterId: string.from(12).tagged(0),
    replicaId: int32.to(14).or(-1),
    replicaState: struct({ replicaId: int32.or(-1), replicaEpoch: int64.or(-1) })
      .from(15)
      .tagged(1),
    maxWaitMs: int32,
    minBytes: int32,
    maxBytes: int32.or(2147483647),
    isolationLevel: int8.or(0),
    sessionId: int32.from(7),
    sessionEpoch: int32.from(7).or(-1),
    topics: list({
      topic: string.to(12),
      topicId: uuid.from(13),
      partitions: list({
        partition: int32,
        currentLeaderEpoch: int32.from(9).or(-1),
        fetchOffset: int64,
        lastFetchedEpoch: int32.from(12).or(-1),
        logStartOffset: int64.from(5).or(-1),
        partitionMaxBytes: int32,
        replicaDirectoryId: uuid.from(17).tagged(0)
      })
    }),
    forgottenTopicsData: list({ topic: string.to(12), topicId: uuid.from(13), partitions: list(int32) }).from(7),
    rackId: string.from(11)
  },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16.from(7),
    sessionId: int32.from(7),
    responses: list({
      topic: string.to(12),
      topicId: uuid.from(13),
      partitions: list({
        partitionIndex: int32,
        errorCode: int16,
        highWatermark: int64,
        lastStableOffset: int64.or(-1),
        logStartOffset: int64.from(5).or(-1),
        divergingEpoch: struct({ epoch: int32.or(-1), endOffset: int64.or(-1) })
          .from(12)
          .tagged(0),
        currentLeader: struct({ leaderId: int32.or(-1), leaderEpoch: int32.or(-1) })
          .from(12)
          .tagged(1),
        snapshotId: struct({ endOffset: int64.or(-1), epoch: int32.or(-1) })
          .from(12)
          .tagged(2),
        abortedTransactions: list({ producerId: int64, firstOffset: int64 }).nullable(),
        preferredReadReplica: int32.from(11).or(-1),
        records: fileBytes.nullable()
      })
    }),
    nodeEndpoints: list({ nodeId: int32, host: string, port: int32, rack: string.nullable() }).from(16).tagged(0)
  }
})

export const listOffsets = api({
  name: 'ListOffsets',
  key: 2,
  first: 1,
  last: 11,
  flexibleFrom: 6,
  request: {
    replicaId: int32,
    isolationLevel: int8.from(2),
    topics: list({
      name: string,
      partitions: list({ partitionIndex: int32, currentLeaderEpoch: int32.from(4).or(-1), timestamp: int64 })
    }),
    timeoutMs: int32.from(10).or(0)
  },
  response: {
    throttleTimeMs: int32.from(2),
    topics: list({
      name: string,
      partitions: list({
        partitionIndex: int32,
        errorCode: int16,
        timestamp: int64.or(-1),
        offset: int64.or(-1),
        leaderEpoch: int32.from(4).or(-1)
      })
    })
  }
})

export const offsetForLeaderEpoch = api({
  name: 'OffsetForLeaderEpoch',
  key: 23,
  first: 2,
  last: 4,
  flexibleFrom: 4,
  request: {
    replicaId: int32.from(3).or(-2),
    topics: list({
      topic: string,
      partitions: list({ partition: int32, currentLeaderEpoch: int32.or(-1), leaderEpoch: int32 })
    })
  },
  response: {
    throttleTimeMs: int32.or(0),
    topics: list({
      topic: string,
      partitions: list({ errorCode: int16, partition: int32, leaderEpoch: int32.or(-1), endOffset: int64.or(-1) })
    })
  }
})

export const initProducerId = api({
  name: 'InitProducerId',
  key: 22,
  first: 0,
  last: 5,
  flexibleFrom: 2,
  request: {
    transactionalId: string.nullable(),
    transactionTimeoutMs: int32,
    producerId: int64.from(3).or(-1),
    producerEpoch: int16.from(3).or(-1)
  },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16,
    producerId: int64.or(-1),
    producerEpoch: int16
  }
})

export const deleteRecords = api({
  name: 'DeleteRecords',
  key: 21,
  first: 0,
  last: 2,
  flexibleFrom: 2,
  request: {
    topics: list({
      name: string,
      partitions: list({ partitionIndex: int32, offset: int64 })
    }),
    timeoutMs: int32
  },
  response: {
    throttleTimeMs: int32.or(0),
    topics: list({
      name: string,
      partitions: list({ partitionIndex: int32, lowWatermark: int64, errorCode: int16 })
    })
  }
})

export const describeProducers = api({
  name: 'DescribeProducers',
  key: 61,
  first: 0,
  last: 0,
  flexibleFrom: 0,
  request: {
    topics: list({ name: string, partitionIndexes: list(int32) })
  },
  response: {
    throttleTimeMs: int32.or(0),
    topics: list({
      name: string,
      partitions: list({
        partitionIndex: int32,
        errorCode: int16,
        errorMessage: string.nullable(),
        activeProducers: list({
          producerId: int64,
          producerEpoch: int32,
          lastSequence: int32.or(-1),
          lastTimestamp: int64.or(-1),
          coordinatorEpoch: int32,
          currentTxnStartOffset: int64.or(-1)
        })
      })
    })
  }
})
