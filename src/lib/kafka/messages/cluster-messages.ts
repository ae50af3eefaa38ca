// Schemas of the Kafka APIs for versions and features, SASL, cluster metadata, log directories and the quorum.

import { api } from '../api.ts'
import { bool, bytes, int16, int32, int64, int8, list, string, struct, uint16, uuid, WEIR_TAG } from '../schema.ts'

export const apiVersions = api({
  name: 'ApiVersions',
  key: 18,
  first: 0,
  last: 4,
  flexibleFrom: 3,
  request: {
    clientSoftwareName: string.from(3),
    clientSoftwareVersion: string.from(3)
  },
  response: {
    errorCode: int16,
    apiKeys: list({ apiKey: int16, minVersion: int16, maxVersion: int16 }),
    throttleTimeMs: int32.from(1),
    supportedFeatures: list({ name: string, minVersion: int16, maxVersion: int16 }).from(3).tagged(0),
    finalizedFeaturesEpoch: int64.from(3).tagged(1),
    finalizedFeatures: list({ name: string, maxVersionLevel: int16, minVersionLevel: int16 }).from(3).tagged(2),
    zkMigrationReady: bool.from(3).tagged(3)
  }
})

export const updateFeatures = api({
  name: 'UpdateFeatures',
  key: 57,
  first: 0,
  last: 2,
  flexibleFrom: 0,
  request: {
    timeoutMs: int32.or(60_000),
    featureUpdates: list({
      feature: string,
      maxVersionLevel: int16,
      allowDowngrade: bool.to(0),
      upgradeType: int8.from(1).or(1)
    }),
    validateOnly: bool.from(1)
  },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16,
    errorMessage: string.nullable(),
    results: list({ feature: string, errorCode: int16, errorMessage: string.nullable() }).to(1)
  }
})

export const saslAuthenticate = api({
  name: 'SaslAuthenticate',
  key: 36,
  first: 0,
  last: 2,
  flexibleFrom: 2,
  request: { authBytes: bytes },
  response: {
    errorCode: int16,
    errorMessage: string.nullable(),
    authBytes: bytes,
    sessionLifetimeMs: int64.from(1).or(0)
  }
})

export const saslHandshake = api({
  name: 'SaslHandshake',
  key: 17,
  first: 0,
  last: 1,
  flexibleFrom: 2,
  request: {
    mechanism: string
  },
  response: {
    errorCode: int16,
    mechanisms: list(string)
  }
})

export const metadata = api({
  name: 'Metadata',
  key: 3,
  first: 0,
  last: 13,
  flexibleFrom: 9,
  request: {
    topics: list({ topicId: uuid.from(10), name: string.nullable(10) }).nullable(1),
    allowAutoTopicCreation: bool.from(4).or(true),
    includeClusterAuthorizedOperations: bool.from(8).to(10),
    includeTopicAuthorizedOperations: bool.from(8),
    /** Asks for `isMirrored` in a list of all topics. */
    withMirrored: bool.from(9).tagged(WEIR_TAG),
    /** Asks for `hasTunnel`. */
    withTunnel: bool.from(9).tagged(WEIR_TAG + 1)
  },
  response: {
    throttleTimeMs: int32.from(3),
    brokers: list({ nodeId: int32, host: string, port: int32, rack: string.from(1).nullable() }),
    clusterId: string.from(2).nullable(),
    controllerId: int32.from(1).or(-1),
    topics: list({
      errorCode: int16,
      name: string.nullable(12),
      topicId: uuid.from(10),
      isInternal: bool.from(1),
      partitions: list({
        errorCode: int16,
        partitionIndex: int32,
        leaderId: int32,
        leaderEpoch: int32.from(7).or(-1),
        replicaNodes: list(int32),
        isrNodes: list(int32),
        offlineReplicas: list(int32).from(5)
      }),
      topicAuthorizedOperations: int32.from(8).or(-2147483648),
      isMirrored: bool.from(9).tagged(WEIR_TAG)
    }),
    clusterAuthorizedOperations: int32.from(8).to(10).or(-2147483648),
    errorCode: int16.from(13),
    /** True if the broker serves the API in tunnel-messages.ts. */
    hasTunnel: bool.from(9).tagged(WEIR_TAG)
  }
})

export const describeCluster = api({
  name: 'DescribeCluster',
  key: 60,
  first: 0,
  last: 2,
  flexibleFrom: 0,
  request: {
    includeClusterAuthorizedOperations: bool,
    endpointType: int8.from(1).or(1),
    includeFencedBrokers: bool.from(2)
  },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16,
    errorMessage: string.nullable(),
    endpointType: int8.from(1).or(1),
    clusterId: string,
    controllerId: int32.or(-1),
    brokers: list({ brokerId: int32, host: string, port: int32, rack: string.nullable(), isFenced: bool.from(2) }),
    clusterAuthorizedOperations: int32.or(-2147483648)
  }
})

export const describeTopicPartitions = api({
  name: 'DescribeTopicPartitions',
  key: 75,
  first: 0,
  last: 0,
  flexibleFrom: 0,
  request: {
    topics: list({ name: string }),
    responsePartitionLimit: int32.or(2000),
    cursor: struct({ topicName: string, partitionIndex: int32 }).nullable()
  },
  response: {
    throttleTimeMs: int32.or(0),
    topics: list({
      errorCode: int16,
      name: string.nullable(),
      topicId: uuid,
      isInternal: bool.or(false),
      partitions: list({
        errorCode: int16,
        partitionIndex: int32,
        leaderId: int32,
        leaderEpoch: int32.or(-1),
        replicaNodes: list(int32),
        isrNodes: list(int32),
        eligibleLeaderReplicas: list(int32).nullable(),
        lastKnownElr: list(int32).nullable(),
        offlineReplicas: list(int32)
      }),
      topicAuthorizedOperations: int32.or(-2147483648)
    }),
    nextCursor: struct({ topicName: string, partitionIndex: int32 }).nullable()
  }
})

export const describeQuorum = api({
  name: 'DescribeQuorum',
  key: 55,
  first: 0,
  last: 2,
  flexibleFrom: 0,
  request: {
    topics: list({
      topicName: string,
      partitions: list({ partitionIndex: int32 })
    })
  },
  response: {
    errorCode: int16,
    errorMessage: string.from(2).nullable(),
    topics: list({
      topicName: string,
      partitions: list({
        partitionIndex: int32,
        errorCode: int16,
        errorMessage: string.from(2).nullable(),
        leaderId: int32,
        leaderEpoch: int32,
        highWatermark: int64,
        currentVoters: list({
          replicaId: int32,
          replicaDirectoryId: uuid.from(2),
          logEndOffset: int64,
          lastFetchTimestamp: int64.from(1).or(-1),
          lastCaughtUpTimestamp: int64.from(1).or(-1)
        }),
        observers: list({
          replicaId: int32,
          replicaDirectoryId: uuid.from(2),
          logEndOffset: int64,
          lastFetchTimestamp: int64.from(1).or(-1),
          lastCaughtUpTimestamp: int64.from(1).or(-1)
        })
      })
    }),
    nodes: list({
      nodeId: int32,
      listeners: list({ name: string, host: string, port: uint16 })
    }).from(2)
  }
})

export const describeLogDirs = api({
  name: 'DescribeLogDirs',
  key: 35,
  first: 1,
  last: 4,
  flexibleFrom: 2,
  request: {
    topics: list({ topic: string, partitions: list(int32) }).nullable()
  },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16.from(3),
    results: list({
      errorCode: int16,
      logDir: string,
      topics: list({
        name: string,
        partitions: list({ partitionIndex: int32, partitionSize: int64, offsetLag: int64, isFutureKey: bool })
      }),
      totalBytes: int64.from(4).or(-1),
      usableBytes: int64.from(4).or(-1)
    })
  }
})
