// The permission that each request requires, as an operation on a resource type, following Kafka's model. This table
// covers the Kafka APIs and the gRPC methods. The authorizer enforces it, and the manual is generated from it. The
// methods of the Admin service name their actions in controller/service/admin-operations.ts.

import type { Operation, ResourceType } from '../metadata/acl.ts'

/** The resource types for which ACLs are enforced. */
export type ProtectedResource = Extract<ResourceType, 'TOPIC' | 'GROUP' | 'CLUSTER' | 'TRANSACTIONAL_ID' | 'SUBJECT'>

export interface Action {
  readonly resource: ProtectedResource
  readonly operation: Operation
  /** Additional permissions required on each topic or group named in the request. */
  readonly also?: readonly ('produce' | 'fetch' | 'describeTopic' | 'joinGroup' | 'createTopic')[]
  /** The requests that require this permission: Kafka API names, and gRPC methods written as `Service/Method`. */
  readonly requests: readonly string[]
}

const on = (resource: ProtectedResource, operation: Operation, ...requests: readonly string[]): Action => ({
  resource,
  operation,
  requests
})

const SCHEMA_SETTING_READS = ['Schemas/GetSchemaConfig', 'Schemas/GetSchemaMode']
const SCHEMA_SETTING_CHANGES = [
  'Schemas/SetSchemaConfig',
  'Schemas/DeleteSchemaConfig',
  'Schemas/SetSchemaMode',
  'Schemas/DeleteSchemaMode'
]

export const ACTIONS = {
  produce: on('TOPIC', 'WRITE', 'Produce', 'Data/Produce', 'Data/ProduceStream', 'Records/Publish'),
  fetch: on('TOPIC', 'READ', 'Fetch', 'Data/Fetch', 'Data/FetchStream', 'Records/Subscribe'),
  findOffsets: on(
    'TOPIC',
    'DESCRIBE',
    'ListOffsets',
    'OffsetForLeaderEpoch',
    'Data/ListOffsets',
    'Data/DescribeLag',
    'Data/DescribeReplicas',
    'Queues/CountUnfinishedJobs'
  ),
  describeTopic: on('TOPIC', 'DESCRIBE', 'Metadata', 'DescribeTopicPartitions', 'Data/GetMetadata'),
  createTopic: on('TOPIC', 'CREATE', 'CreateTopics'),
  deleteTopic: on('TOPIC', 'DELETE', 'DeleteTopics'),
  /** Producers often have CREATE for auto-creation, which alone must not bring back what an operator has deleted. */
  undeleteTopic: { also: ['createTopic'], ...on('TOPIC', 'DELETE') },
  /** READ applies to the original, and CREATE to the new name. `planAccess` has further conditions. */
  restoreTopic: { also: ['createTopic'], ...on('TOPIC', 'READ', 'Backups/RestoreTopic') },
  addPartitions: on('TOPIC', 'ALTER', 'CreatePartitions'),
  deleteRecords: on('TOPIC', 'DELETE', 'DeleteRecords', 'Data/TrimPartition'),
  describeProducers: on('TOPIC', 'READ', 'DescribeProducers', 'Data/DescribeProducers'),
  describeTopicConfigs: on('TOPIC', 'DESCRIBE_CONFIGS', 'DescribeConfigs', 'Data/PreviewRetention'),
  alterTopicConfigs: on('TOPIC', 'ALTER_CONFIGS', 'AlterConfigs', 'IncrementalAlterConfigs'),
  joinGroup: on(
    'GROUP',
    'READ',
    'JoinGroup',
    'SyncGroup',
    'Heartbeat',
    'LeaveGroup',
    'ConsumerGroupHeartbeat',
    'ShareGroupHeartbeat',
    'Groups/Join'
  ),
  subscribeInGroup: { also: ['fetch'], ...on('GROUP', 'READ', 'Records/Subscribe') },
  work: { also: ['fetch'], ...on('GROUP', 'READ', 'ShareFetch', 'ShareAcknowledge', 'Queues/Work') },
  redriveQueue: { also: ['fetch'], ...on('GROUP', 'READ', 'Queues/RedriveQueue') },
  alterJob: { also: ['fetch'], ...on('GROUP', 'READ', 'Queues/RetryJob', 'Queues/CancelJob') },
  /** The content and the last error of a job also require `fetch` on its topic. */
  describeJobs: { also: ['describeTopic'], ...on('GROUP', 'DESCRIBE', 'Queues/ListJobs', 'Queues/DescribeJob') },
  exportQueue: { also: ['fetch'], ...on('GROUP', 'DESCRIBE', 'Queues/ExportQueueStates', 'Queues/ExportDeadLetters') },
  commitOffsets: {
    also: ['fetch'],
    ...on(
      'GROUP',
      'READ',
      'OffsetCommit',
      'AlterShareGroupOffsets',
      'Groups/CommitOffsets',
      'Groups/ResetOffsets',
      'Queues/ResetQueue'
    )
  },
  fetchOffsets: {
    also: ['describeTopic'],
    ...on('GROUP', 'DESCRIBE', 'OffsetFetch', 'DescribeShareGroupOffsets', 'Groups/FetchOffsets')
  },
  describeGroup: on(
    'GROUP',
    'DESCRIBE',
    'FindCoordinator',
    'ListGroups',
    'DescribeGroups',
    'ConsumerGroupDescribe',
    'ShareGroupDescribe',
    'Groups/ListGroups',
    'Groups/DescribeGroups',
    'Queues/ListQueues',
    'Queues/DescribeQueue'
  ),
  deleteGroup: on('GROUP', 'DELETE', 'DeleteGroups', 'Groups/DeleteGroups', 'Queues/DeleteQueue'),
  describeGroupConfigs: on('GROUP', 'DESCRIBE_CONFIGS', 'DescribeConfigs'),
  alterGroupConfigs: on('GROUP', 'ALTER_CONFIGS', 'AlterConfigs', 'IncrementalAlterConfigs'),
  useTransaction: on(
    'TRANSACTIONAL_ID',
    'WRITE',
    'InitProducerId',
    'EndTxn',
    'Transactions/InitProducerId',
    'Transactions/EndTransaction',
    'Transactions/AbortTransaction'
  ),
  addPartitionsToTransaction: {
    also: ['produce'],
    ...on('TRANSACTIONAL_ID', 'WRITE', 'AddPartitionsToTxn', 'Produce', 'Data/Produce', 'Data/ProduceStream')
  },
  addOffsetsToTransaction: { also: ['joinGroup'], ...on('TRANSACTIONAL_ID', 'WRITE', 'AddOffsetsToTxn') },
  commitInTransaction: {
    also: ['joinGroup', 'fetch'],
    ...on('TRANSACTIONAL_ID', 'WRITE', 'TxnOffsetCommit', 'Groups/CommitOffsets')
  },
  describeTransaction: on(
    'TRANSACTIONAL_ID',
    'DESCRIBE',
    'FindCoordinator',
    'DescribeTransactions',
    'ListTransactions',
    'Transactions/ListTransactions',
    'Transactions/DescribeTransactions'
  ),
  deleteOffsets: { also: ['fetch'], ...on('GROUP', 'DELETE', 'OffsetDelete', 'DeleteShareGroupOffsets') },
  /** Also granted to any principal that has WRITE permission on at least one topic. */
  initProducerId: on('CLUSTER', 'IDEMPOTENT_WRITE', 'InitProducerId', 'Transactions/InitProducerId'),
  describeCluster: on(
    'CLUSTER',
    'DESCRIBE',
    'DescribeQuorum',
    'DescribeLogDirs',
    'ListPartitionReassignments',
    'DescribeAcls',
    'DescribeUserScramCredentials',
    'Data/DescribeLogDir',
    'Mirrors/ListMirrors',
    'Mirrors/DescribeMirror',
    'Backups/DescribeBackup',
    'Backups/VerifyBackup',
    'Backups/ProbeBucket',
    'Backups/DescribeRestore',
    'Node/DescribeNode'
  ),
  alterCluster: on(
    'CLUSTER',
    'ALTER',
    'ElectLeaders',
    'AlterPartitionReassignments',
    'UnregisterBroker',
    'CreateAcls',
    'DeleteAcls',
    'AlterUserScramCredentials',
    'UpdateFeatures',
    'Mirrors/CreateMirror',
    'Mirrors/UpdateMirror',
    'Mirrors/VerifyMirror',
    'Mirrors/PauseMirror',
    'Mirrors/ResumeMirror',
    'Mirrors/PromoteMirror',
    'Mirrors/DeleteMirror'
  ),
  /** A backup contains all metadata, including the credentials of every user. */
  backUpCluster: on('CLUSTER', 'ALL', 'Backups/RestoreCluster'),
  acceptLoss: on('CLUSTER', 'ALTER', 'Data/AcceptLoss'),
  writeMarkers: on('CLUSTER', 'ALTER', 'WriteTxnMarkers', 'Transactions/AbortHangingTransaction'),
  describeClusterConfigs: on(
    'CLUSTER',
    'DESCRIBE_CONFIGS',
    'DescribeConfigs',
    'ListConfigResources',
    'DescribeClientQuotas',
    'Data/DescribeStaticConfig',
    'Data/PreviewRetention'
  ),
  alterClusterConfigs: on('CLUSTER', 'ALTER_CONFIGS', 'AlterConfigs', 'IncrementalAlterConfigs', 'AlterClientQuotas'),
  /** As in Kafka, this is an alternative to `findOffsets` on each topic. */
  findAllEpochOffsets: on('CLUSTER', 'CLUSTER_ACTION', 'OffsetForLeaderEpoch'),
  /** A schema's id requires it on any subject that has the id. A reference requires it on the referenced subject. */
  readSubject: on(
    'SUBJECT',
    'READ',
    'Schemas/GetSchema',
    'Schemas/GetSchemaVersion',
    'Schemas/LookupSchema',
    'Schemas/CheckSchema'
  ),
  writeSubject: on('SUBJECT', 'WRITE', 'Schemas/RegisterSchema'),
  deleteSubject: on('SUBJECT', 'DELETE', 'Schemas/DeleteSubject', 'Schemas/DeleteSchemaVersion'),
  describeSubject: on(
    'SUBJECT',
    'DESCRIBE',
    'Schemas/ListSubjects',
    'Schemas/ListSchemaVersions',
    'Schemas/ListSchemaReferrers'
  ),
  describeSubjectConfigs: on('SUBJECT', 'DESCRIBE_CONFIGS', ...SCHEMA_SETTING_READS),
  alterSubjectConfigs: on('SUBJECT', 'ALTER_CONFIGS', ...SCHEMA_SETTING_CHANGES),
  /** For requests without a subject. */
  describeRegistry: on('CLUSTER', 'DESCRIBE_CONFIGS', ...SCHEMA_SETTING_READS),
  /** For requests without a subject, and also for entering IMPORT mode and for choosing a schema's id. */
  alterRegistry: on('CLUSTER', 'ALTER_CONFIGS', ...SCHEMA_SETTING_CHANGES),
  /** These methods require a node certificate, regardless of the ACLs. */
  actAsNode: on(
    'CLUSTER',
    'CLUSTER_ACTION',
    'BrokerLink/Register',
    'BrokerLink/Watch',
    'BrokerLink/AlterPartitions',
    'BrokerLink/DiscardDeletedTopics',
    'BrokerLink/StoreMissedMarker',
    'BrokerLink/AllocateProducerIds',
    'BrokerLink/AlterRestore',
    'BrokerLink/CommitBackup',
    'BrokerLink/MarkJobTopic',
    'BrokerLink/ConfirmJobMarks',
    'BrokerLink/RecordJobLoss',
    'BrokerLink/AlterMirror',
    'BrokerLink/StartArchive',
    'BrokerLink/CommitTiers',
    'BrokerLink/FailReplicas',
    'Replica/FetchStream',
    'Replica/KnownEpoch',
    'Replica/AppendPublished',
    'Replica/RelayJobs',
    'Replica/WorkerHeartbeat',
    'Replica/RequestPermits',
    'Replica/CopyGroups',
    'Replica/CopyShareStates',
    'Replica/ReadCopy',
    'Replica/ReadProducers',
    'Replica/ReadMissedMarkers',
    'Replica/InspectShares',
    'Replica/InspectRestore',
    'Replica/CutBackup',
    'Replica/UploadBackup',
    'Replica/InspectBackup',
    'Replica/RunBackupRound',
    'Replica/TakePoint',
    'Replica/InspectCopies',
    'Replica/ListDelayingQueues',
    'Replica/ListMirroredOffsets',
    'Replica/AllowCompaction',
    'Replica/AnnounceJobs',
    'Replica/RequeueShares',
    'Replica/ListShareJobs',
    'Replica/AlterShareJob',
    'Replica/WriteMarkers',
    'Replica/JoinTransaction',
    'Raft/Exchange',
    'BrokerLink/ReportLogEnds',
    'BrokerLink/ReportMissingRecords',
    'BrokerLink/ReportLoad',
    'Replica/Ping',
    'Replica/SuggestVoters',
    'Replica/SyncShareStates'
  )
} satisfies Readonly<Record<string, Action>>

export type ActionName = keyof typeof ACTIONS
