// A sample request for each Kafka API, used to test permissions. The samples refer to the topic `secret` and the group
// `hidden`. Mutating requests target nonexistent resources or only validate, so they never change the cluster.

import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import type { RequestSample } from './grpc-requests.ts'

const topics = [{ name: 'secret', partitions: [{ partitionIndex: 0 }] }]
const member = { groupId: 'hidden', generationId: -1, memberId: '' }
const topicConfig = { resourceType: 2, resourceName: 'secret' }
const groupConfig = { resourceType: 32, resourceName: 'hidden' }
const clusterConfig = { resourceType: 4, resourceName: '' }
const filter = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 }
const producer = { transactionalId: 'covert', producerId: 0, producerEpoch: 0 }
const of = (message: unknown): RequestSample => ({ messages: [message] })
const list = (message: unknown): RequestSample => ({ messages: [message], isList: true })
const records = [{ key: null, value: Buffer.from('v'), headers: [], timestamp: Date.now() }]
const batch = buildBatch(records, {})
const transactional = buildBatch(records, { producerId: 0, producerEpoch: 0, baseSequence: 0, transactional: true })

/** Returns a ShareFetch request that opens a session for partition 0 of the topic. */
export function shareFetchOf(topicId: string): unknown {
  return {
    groupId: 'hidden',
    memberId: 'm',
    shareSessionEpoch: 0,
    maxWaitMs: 0,
    minBytes: 0,
    maxRecords: 1,
    batchSize: 1,
    topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }],
    forgottenTopicsData: []
  }
}

export const KAFKA_REQUESTS: Readonly<Record<string, RequestSample>> = {
  Produce: of({
    transactionalId: null,
    acks: -1,
    timeoutMs: 1_000,
    topicData: [{ name: 'secret', partitionData: [{ index: 0, records: batch }] }]
  }),
  'addPartitionsToTransaction Produce': of({
    transactionalId: 'covert',
    acks: -1,
    timeoutMs: 1_000,
    topicData: [{ name: 'secret', partitionData: [{ index: 0, records: transactional }] }]
  }),
  Fetch: of({
    maxWaitMs: 0,
    minBytes: 0,
    maxBytes: 1000,
    sessionEpoch: -1,
    forgottenTopicsData: [],
    rackId: '',
    topics: [{ topic: 'secret', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }]
  }),
  ListOffsets: of({
    replicaId: -1,
    isolationLevel: 0,
    topics: [{ name: 'secret', partitions: [{ partitionIndex: 0, timestamp: -1 }] }]
  }),
  OffsetForLeaderEpoch: of({
    replicaId: -1,
    topics: [{ topic: 'secret', partitions: [{ partition: 0, currentLeaderEpoch: -1, leaderEpoch: 0 }] }]
  }),
  Metadata: list({ topics: null }),
  DescribeTopicPartitions: list({ topics: [], responsePartitionLimit: 10, cursor: null }),
  CreateTopics: of({
    topics: [{ name: 'secret-new', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
    timeoutMs: 5_000,
    validateOnly: true
  }),
  DeleteTopics: of({ topics: [{ name: 'secret-gone', topicId: '0'.repeat(32) }], timeoutMs: 5_000 }),
  CreatePartitions: of({
    topics: [{ name: 'secret', count: 2, assignments: null }],
    timeoutMs: 5_000,
    validateOnly: true
  }),
  DeleteRecords: of({
    topics: [{ name: 'secret', partitions: [{ partitionIndex: 0, offset: 0 }] }],
    timeoutMs: 5_000
  }),
  DescribeProducers: of({ topics: [{ name: 'secret', partitionIndexes: [0] }] }),
  'describeTopicConfigs DescribeConfigs': of({ resources: [{ ...topicConfig, configurationKeys: null }] }),
  'describeClusterConfigs DescribeConfigs': of({ resources: [{ ...clusterConfig, configurationKeys: null }] }),
  'alterTopicConfigs AlterConfigs': of({ resources: [{ ...topicConfig, configs: [] }], validateOnly: true }),
  'alterClusterConfigs AlterConfigs': of({ resources: [{ ...clusterConfig, configs: [] }], validateOnly: true }),
  'alterTopicConfigs IncrementalAlterConfigs': of({
    resources: [{ ...topicConfig, configs: [] }],
    validateOnly: true
  }),
  'alterClusterConfigs IncrementalAlterConfigs': of({
    resources: [{ ...clusterConfig, configs: [] }],
    validateOnly: true
  }),
  'describeGroupConfigs DescribeConfigs': of({ resources: [{ ...groupConfig, configurationKeys: null }] }),
  'alterGroupConfigs AlterConfigs': of({ resources: [{ ...groupConfig, configs: [] }], validateOnly: true }),
  'alterGroupConfigs IncrementalAlterConfigs': of({ resources: [{ ...groupConfig, configs: [] }], validateOnly: true }),
  ListConfigResources: of({ resourceTypes: [] }),
  JoinGroup: of({
    ...member,
    sessionTimeoutMs: 10_000,
    rebalanceTimeoutMs: 10_000,
    protocolType: 'consumer',
    protocols: [{ name: 'range', metadata: Buffer.alloc(0) }]
  }),
  SyncGroup: of({ ...member, assignments: [] }),
  Heartbeat: of(member),
  LeaveGroup: of({ groupId: 'hidden', members: [{ memberId: 'nobody', groupInstanceId: null }] }),
  ConsumerGroupHeartbeat: of({
    groupId: 'hidden',
    memberId: 'm',
    memberEpoch: 7,
    topicPartitions: null,
    subscribedTopicNames: null
  }),
  ShareGroupHeartbeat: of({ groupId: 'hidden', memberId: 'm', memberEpoch: 1, subscribedTopicNames: null }),
  ShareGroupDescribe: of({ groupIds: ['hidden'], includeAuthorizedOperations: false }),
  DescribeShareGroupOffsets: of({
    groups: [{ groupId: 'hidden', topics: [{ topicName: 'secret', partitions: [0] }] }]
  }),
  AlterShareGroupOffsets: of({
    groupId: 'hidden',
    topics: [{ topicName: 'secret', partitions: [{ partitionIndex: 0, startOffset: 0 }] }]
  }),
  DeleteShareGroupOffsets: of({ groupId: 'hidden', topics: [{ topicName: 'secret' }] }),
  ShareFetch: of(shareFetchOf('0'.repeat(32))),
  ShareAcknowledge: of({ groupId: 'hidden', memberId: 'm', shareSessionEpoch: 1, topics: [] }),
  OffsetCommit: of({
    ...member,
    generationIdOrMemberEpoch: -1,
    topics: [{ name: 'secret', partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }] }]
  }),
  OffsetFetch: of({ groups: [{ groupId: 'hidden', topics: [{ name: 'secret', partitionIndexes: [0] }] }] }),
  FindCoordinator: of({ keyType: 0, coordinatorKeys: ['hidden'] }),
  'describeTransaction FindCoordinator': of({ keyType: 1, coordinatorKeys: ['covert'] }),
  ListGroups: list({ statesFilter: [], typesFilter: [] }),
  DescribeGroups: of({ groups: ['hidden'] }),
  ConsumerGroupDescribe: of({ groupIds: ['hidden'] }),
  DeleteGroups: of({ groupsNames: ['hidden-gone'] }),
  OffsetDelete: of({ groupId: 'hidden-gone', topics }),
  'useTransaction InitProducerId': of({ transactionalId: 'covert', transactionTimeoutMs: 10_000 }),
  EndTxn: of({ ...producer, committed: true }),
  AddPartitionsToTxn: of({
    v3AndBelowTransactionalId: 'covert',
    v3AndBelowProducerId: 0,
    v3AndBelowProducerEpoch: 0,
    v3AndBelowTopics: [{ name: 'secret', partitions: [0] }]
  }),
  AddOffsetsToTxn: of({ ...producer, groupId: 'hidden' }),
  TxnOffsetCommit: of({
    ...producer,
    groupId: 'hidden',
    generationIdOrMemberEpoch: -1,
    memberId: '',
    groupInstanceId: null,
    topics: [{ name: 'secret', partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }] }]
  }),
  DescribeTransactions: of({ transactionalIds: ['covert'] }),
  ListTransactions: list({ stateFilters: [], producerIdFilters: [], durationFilter: -1 }),
  WriteTxnMarkers: of({
    markers: [
      {
        producerId: 0,
        producerEpoch: 0,
        transactionResult: false,
        coordinatorEpoch: 0,
        transactionVersion: 0,
        topics: [{ name: 'secret', partitionIndexes: [99] }]
      }
    ]
  }),
  InitProducerId: of({ transactionalId: null, transactionTimeoutMs: 0 }),
  DescribeQuorum: of({ topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] }),
  UpdateFeatures: of({ featureUpdates: [{ feature: 'weir.version', maxVersionLevel: 2 }], validateOnly: true }),
  DescribeLogDirs: of({ topics: null }),
  ListPartitionReassignments: of({ timeoutMs: 5_000, topics: null }),
  ElectLeaders: of({ electionType: 0, topicPartitions: [{ topic: 'secret', partitions: [99] }], timeoutMs: 5_000 }),
  UnregisterBroker: of({ brokerId: 99 }),
  AlterPartitionReassignments: of({
    timeoutMs: 5_000,
    topics: [{ name: 'secret', partitions: [{ partitionIndex: 99, replicas: [1] }] }]
  }),
  DescribeAcls: of(filter),
  DeleteAcls: of({ filters: [{ ...filter, resourceNameFilter: 'nothing' }] }),
  CreateAcls: of({
    creations: [
      {
        resourceType: 2,
        resourceName: 'x',
        principal: 'User:x',
        host: '*',
        operation: 3,
        permissionType: 9
      }
    ]
  }),
  DescribeUserScramCredentials: of({ users: null }),
  AlterUserScramCredentials: of({ deletions: [{ name: 'nobody', mechanism: 1 }], upsertions: [] }),
  DescribeClientQuotas: of({ components: [], strict: false }),
  AlterClientQuotas: of({
    entries: [{ entity: [{ entityType: 'user', entityName: 'x' }], ops: [] }],
    validateOnly: true
  })
}
