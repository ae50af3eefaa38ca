// Defines the metadata records, one for each kind of change to the cluster's metadata, and the state of a partition.
//
// Records are applied only by `MetadataDelta.replay`. Their order matters, but their offsets in the log do not.

import type { Acl } from './acl.ts'
import type { BackupRecord } from './backup.ts'
import type { MirrorDefinition, MirrorManager, TopicMirror } from './mirror.ts'
import type { QuotaEntityKey } from './quota.ts'
import type { RemoteRecord } from './remote.ts'
import type { RestoreRecord } from './restore.ts'
import type { ScheduleRecord } from './schedule.ts'

/** The state of one partition. `replicas` is in order of preference, with the preferred leader first. */
export interface PartitionImage {
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  /** The broker id of the leader, or -1 if the partition has no leader. */
  readonly leader: number
  /** Incremented by every record that sets the leader, even if it sets the same broker again. */
  readonly leaderEpoch: number
  /** Incremented by every change to the partition. An ISR change is a compare-and-set on this epoch. */
  readonly partitionEpoch: number
  /** The members of `replicas` that a reassignment is adding. `removing` lists the members that it is removing. */
  readonly adding: readonly number[]
  readonly removing: readonly number[]
  /** True if the leader was elected uncleanly and has not yet proposed an ISR that contains only itself. */
  readonly leaderRecovering: boolean
  /**
   * The eligible leader replicas (KIP-966): they have left the ISR, but nothing has been committed without them. Absent
   * if there are none. Needs feature level 3.
   */
  readonly eligible?: readonly number[]
  /** The latest unclean election. Needs feature level 3. */
  readonly unclean?: UncleanElection
  /** The latest election that had to trust one restarted replica. Needs feature level 3. */
  readonly unverified?: UnverifiedElection
  /** Absent if there are none, and whenever the partition has a leader. Needs feature level 4. */
  readonly displaced?: readonly DisplacedReplica[]
  /** Set while a standby leads because an operator has elected it. Needs feature level 4. */
  readonly isLeaderRequested?: boolean
}

/**
 * A replica that was complete until its broker registered with another directory. If the first one returns, the entry
 * stays, and the broker is listed in `eligible` again.
 */
export interface DisplacedReplica {
  readonly brokerId: number
  readonly directoryId: string
  /** The directory epochs that the complete copy can have. */
  readonly epochs: readonly number[]
}

export interface UncleanElection {
  readonly leaderEpoch: number
  /** The replicas that have not been in the ISR since. Only they may truncate committed records. */
  readonly overruled: readonly number[]
}

export interface UnverifiedElection {
  readonly leaderEpoch: number
  /** The lowest end of a log that won such an election. Older epochs' records after it may have been committed. */
  readonly endOffset: number
  /** The replicas that may have such records, and have not been in the ISR since. */
  readonly uncompared: readonly number[]
  /** The members of `uncompared` that were eligible. Once one of them is in the ISR, both lists are empty. */
  readonly witnesses: readonly number[]
}

/**
 * The scope of a setting. For `topic`, the resource name is a topic id. For `broker`, it is a broker id, or empty for
 * the cluster-wide default.
 */
export type ConfigScope = 'topic' | 'broker'

export interface ClusterIdRecord {
  readonly kind: 'clusterId'
  readonly clusterId: string
  readonly clusterUuid?: string
}

/** Raises the finalized feature level; see feature-level.ts. A cluster at level 1 has no such record. */
export interface FeatureLevelRecord {
  readonly kind: 'featureLevel'
  readonly level: number
}

export interface TopicRecord {
  readonly kind: 'topic'
  readonly topicId: string
  readonly name: string
}

/** Sets `TopicImage.firstCheckedEpochs`. */
export interface CheckedEpochsRecord {
  readonly kind: 'checkedEpochs'
  readonly topicId: string
  readonly epochs: readonly number[]
}

/** Sets `TopicImage.hasJobs`. */
export interface JobTopicRecord {
  readonly kind: 'jobTopic'
  readonly topicId: string
}

/**
 * `letterTopic` sets `TopicImage.hadLetters`, and `purgedExcluded` adds to `MetadataImage.purgedExcludedIds`. Both need
 * feature level 4.
 */
export type FilterMarkRecord =
  | { readonly kind: 'letterTopic'; readonly topicId: string }
  | { readonly kind: 'purgedExcluded'; readonly topicId: string }

/** Sets `TopicImage.isInternal`. Needs feature level 4. */
export interface InternalTopicRecord {
  readonly kind: 'internalTopic'
  readonly topicId: string
}

/** Creates a partition or replaces its entire state. A topic's partitions must be created in ascending order. */
export interface PartitionRecord extends PartitionImage {
  readonly kind: 'partition'
  readonly topicId: string
  readonly partition: number
}

/** Changes one partition. Absent fields are left unchanged. Setting the leader increments the leader epoch. */
export interface PartitionChangeRecord {
  readonly kind: 'partitionChange'
  readonly topicId: string
  readonly partition: number
  /**
   * The partition epoch after this change. It must be the previous epoch + 1. This rule makes it possible to detect a
   * lost or repeated record.
   */
  readonly partitionEpoch: number
  readonly isr?: readonly number[]
  readonly leader?: number
  readonly leaderRecovering?: boolean
  readonly replicas?: readonly number[]
  readonly adding?: readonly number[]
  readonly removing?: readonly number[]
  readonly eligible?: readonly number[]
  readonly unclean?: UncleanElection
  readonly unverified?: UnverifiedElection
  readonly displaced?: readonly DisplacedReplica[]
  readonly isLeaderRequested?: boolean
}

/** A reassignment that has not started yet. `replicas` is its target, with the preferred leader first. */
export interface QueuedMove {
  readonly topicId: string
  readonly partition: number
  readonly replicas: readonly number[]
}

/** Appends a move to the queue of moves. Needs feature level 2. */
export interface QueueMoveRecord extends QueuedMove {
  readonly kind: 'queueMove'
}

/** Removes a partition's move from the queue, if it has one. Needs feature level 2. */
export interface CancelQueuedMoveRecord {
  readonly kind: 'cancelQueuedMove'
  readonly topicId: string
  readonly partition: number
}

/** Removes a topic with its partitions and configuration. */
export interface RemoveTopicRecord {
  readonly kind: 'removeTopic'
  readonly topicId: string
}

export interface TopicDeletion {
  /** The metadata offset of the deletion, which orders deletions without a clock. */
  readonly deletedOffset: number
  readonly deletedMs: number
  readonly expiresMs: number
  /** Producers from this id on started after the deletion. */
  readonly nextProducerId: number
  /** A hash of the ACLs that applied to the topic when it was deleted. */
  readonly aclHash: string
  /** The brokers that no longer have their replicas of the topic. */
  readonly discardedBy: readonly number[]
}

/** The outcome of a transaction that ended while its topic was deleted. */
export interface MissedMarker {
  readonly producerId: number
  readonly producerEpoch: number
  readonly coordinatorEpoch: number
  readonly isCommitted: boolean
  readonly partitions: readonly number[]
  /** The `lastLeaderEpoch` of the deleted topic. The marker does not apply to transactions that began after it. */
  readonly leaderEpoch: number
  /** For each of `partitions`, the earliest leader epoch in which the transaction can have begun. Needs level 4. */
  readonly joinedEpochs?: readonly number[]
}

/**
 * `retainTopic` moves a topic to `MetadataImage.deletedTopics`, or updates its entry there. `undeleteTopic` moves it
 * back, and `purgeTopic` removes the entry. All need feature level 3.
 */
export type DeletedTopicRecord =
  | ({ readonly kind: 'retainTopic'; readonly topicId: string } & TopicDeletion)
  | { readonly kind: 'undeleteTopic'; readonly topicId: string }
  | { readonly kind: 'purgeTopic'; readonly topicId: string }
  | ({ readonly kind: 'missedMarker'; readonly topicId: string } & MissedMarker)

/** Replaces the leader and ISR of a deleted topic's partition with these lists. Needs feature level 4. */
export interface DeletedPartitionRecord {
  readonly kind: 'deletedPartition'
  readonly topicId: string
  readonly partition: number
  readonly eligible: readonly number[]
  readonly displaced: readonly DisplacedReplica[]
}

/** Sets one configuration key. A null value resets the key to its default. */
export interface ConfigRecord {
  readonly kind: 'config'
  readonly scope: ConfigScope
  readonly name: string
  readonly key: string
  readonly value: string | null
}

/**
 * Records one setting of a broker's configuration file that other nodes need to know, such as a topic default. A null
 * value means that the file no longer sets it.
 */
export interface BrokerFileRecord {
  readonly kind: 'brokerFile'
  readonly brokerId: number
  readonly key: string
  readonly value: string | null
}

/** Sets one setting of a group, which need not exist. A null value removes the setting. */
export interface GroupConfigRecord {
  readonly kind: 'groupConfig'
  readonly group: string
  readonly key: string
  readonly value: string | null
}

/** Registers a broker process. The broker stays fenced until a BrokerChangeRecord unfences it. */
export interface RegisterBrokerRecord {
  readonly kind: 'registerBroker'
  readonly brokerId: number
  /** Metadata offset of the Raft entry that holds this record. */
  readonly brokerEpoch: number
  readonly incarnationId: string
  readonly address: string
  readonly httpAddress: string
  readonly kafkaAddress: string
  readonly rack: string
  readonly directoryId: string
  /** If set, the broker is draining from the start, unless it is a standby. Needs feature level 3. */
  readonly intent?: BrokerIntent
}

/**
 * Why an operator has taken a broker out of service. `decommission-stopping` replaces `decommission` from a controlled
 * shutdown or a temporary drain until the next registration. From feature level 4, `standby` replaces `drain` at a
 * restart: the broker is active again, but leads only the partitions that no other broker can.
 */
export type BrokerIntent = 'drain' | 'standby' | 'decommission' | 'decommission-stopping'

export interface BrokerChangeRecord {
  readonly kind: 'brokerChange'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly fenced?: boolean
  readonly draining?: boolean
  /** Cleared when `draining` becomes false. Needs feature level 3. */
  readonly intent?: BrokerIntent
}

/** Sets the broker.host.id of one registration. Needs feature level 3. */
export interface BrokerHostRecord {
  readonly kind: 'brokerHost'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly hostId: string
}

/** Sets the fields of `BrokerImage` with these names for one registration. Needs feature level 4. */
export interface BrokerLineageRecord {
  readonly kind: 'brokerLineage'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly directoryEpoch: number
  readonly isCleanStart: boolean
}

export interface UnregisterBrokerRecord {
  readonly kind: 'unregisterBroker'
  readonly brokerId: number
  readonly brokerEpoch: number
}

/** Notes that all producer ids below `nextProducerId` have been allocated. */
export interface ProducerIdsRecord {
  readonly kind: 'producerIds'
  readonly nextProducerId: number
}

/**
 * Stores the reply to an admin request, so that a retry with the same request id gets the same reply. This is the last
 * record in the request's Raft entry. The image keeps only the most recent requests.
 */
export interface RequestRecord {
  readonly kind: 'request'
  /** The id that the client chose for the request. */
  readonly requestId: string
  /** The kind of the controller command. */
  readonly command: string
  /** The reply, encoded as JSON. */
  readonly reply: string
}

export type ScramMechanism = 'SCRAM-SHA-256' | 'SCRAM-SHA-512'

/** A stored SCRAM credential (RFC 5802). The password itself is not kept. The salt and keys are base64-encoded. */
export interface ScramCredential {
  readonly iterations: number
  readonly salt: string
  readonly storedKey: string
  readonly serverKey: string
}

/** Creates or replaces a user's credential for one SCRAM mechanism. */
export interface CredentialRecord extends ScramCredential {
  readonly kind: 'credential'
  readonly user: string
  readonly mechanism: ScramMechanism
}

export interface RemoveCredentialRecord {
  readonly kind: 'removeCredential'
  readonly user: string
  readonly mechanism: ScramMechanism
}

export interface AclRecord extends Acl {
  readonly kind: 'acl'
}
export interface RemoveAclRecord extends Acl {
  readonly kind: 'removeAcl'
}

/** Sets one quota value of an entity. A null value removes the quota. */
export interface QuotaRecord {
  readonly kind: 'quota'
  readonly entity: QuotaEntityKey
  readonly key: string
  readonly value: string | null
}

/**
 * States when and why the other records of a Raft entry were written, and is the entry's first record. Only controllers
 * read it, to derive the metadata history. Needs feature level 2.
 */
export interface OriginRecord {
  readonly kind: 'origin'
  readonly timeMs: number
  readonly json: string
}

/** One entry of the metadata history. It occurs only in snapshots and backups. Needs feature level 2. */
export interface HistoryRecord {
  readonly kind: 'history'
  readonly id: number
  /** The number of earlier entries in the same queue of the history, including discarded ones. */
  readonly ordinal: number
  readonly timeMs: number
  readonly type: string
  readonly json: string
}

/** Creates a mirror or replaces its definition. It contains secrets; see `withoutMirrorSecrets`. */
export interface MirrorRecord extends MirrorDefinition {
  readonly kind: 'mirror'
  /** Holds `secrets.extensions`, because the format of a nested field cannot grow. Needs feature level 4. */
  readonly saslExtensions?: string | undefined
}

/** A change to the mirror `name`. Needs feature level 3. */
export type MirrorChangeRecord =
  | MirrorRecord
  | ({ readonly kind: 'mirrorManager'; readonly name: string } & MirrorManager)
  | { readonly kind: 'promotedName'; readonly name: string; readonly topic: string }
  /** Adds to `MirrorImage.copiedAcls`, or with an empty name to `MetadataImage.orphanedAcls`, which needs level 4. */
  | { readonly kind: 'copiedAcl'; readonly name: string; readonly aclKey: string }
  /** With `orphansAcls`, which needs feature level 4, the mirror's `copiedAcls` become `MetadataImage.orphanedAcls`. */
  | { readonly kind: 'removeMirror'; readonly name: string; readonly orphansAcls?: boolean | undefined }

/** Sets `MetadataImage.schemaPredecessor`. Needs feature level 4. */
export interface SchemaPredecessorRecord {
  readonly kind: 'schemaPredecessor'
  readonly clusterId: string
}

/** Sets `MetadataImage.schemaIdSkips`. Needs feature level 3. */
export interface SchemaIdSkipsRecord {
  readonly kind: 'schemaIdSkips'
  readonly count: number
}

/** Sets `TopicImage.mirror`. Needs feature level 3. */
export interface TopicMirrorRecord extends TopicMirror {
  readonly kind: 'topicMirror'
  readonly topicId: string
}

export type MetadataRecord =
  | ClusterIdRecord
  | FeatureLevelRecord
  | TopicRecord
  | PartitionRecord
  | PartitionChangeRecord
  | QueueMoveRecord
  | CancelQueuedMoveRecord
  | RemoveTopicRecord
  | DeletedTopicRecord
  | ConfigRecord
  | BrokerFileRecord
  | GroupConfigRecord
  | JobTopicRecord
  | InternalTopicRecord
  | FilterMarkRecord
  | DeletedPartitionRecord
  | CheckedEpochsRecord
  | RestoreRecord
  | RegisterBrokerRecord
  | BrokerChangeRecord
  | BrokerHostRecord
  | BrokerLineageRecord
  | UnregisterBrokerRecord
  | ProducerIdsRecord
  | RequestRecord
  | CredentialRecord
  | RemoveCredentialRecord
  | AclRecord
  | RemoveAclRecord
  | QuotaRecord
  | MirrorChangeRecord
  | TopicMirrorRecord
  | RemoteRecord
  | BackupRecord
  | ScheduleRecord
  | SchemaIdSkipsRecord
  | SchemaPredecessorRecord
  | OriginRecord
  | HistoryRecord

export type RecordKind = MetadataRecord['kind']
