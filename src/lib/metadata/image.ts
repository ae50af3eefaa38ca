// The metadata image, which is the immutable state of the cluster's metadata at one offset. Also converts an image to
// records and computes its hash.

import { byNumber, byText } from '../base/compare.ts'
import type { Acl } from './acl.ts'
import { backupRecord, type BackupState } from './backup.ts'
import { encodeRecords } from './codec.ts'
import { deletedNameRecords, type DeletedTopicNames } from './deleted-topic-names.ts'
import { OLDEST_FEATURE_LEVEL } from './feature-level.ts'
import { hashOf } from './hash.ts'
import { mirrorRecords } from './mirror-records.ts'
import type { MirrorImage, TopicMirror } from './mirror.ts'
import { moveQueueRecords, type MoveQueue } from './move-queue.ts'
import type { QuotaEntityKey } from './quota.ts'
import type {
  BrokerIntent,
  MetadataRecord,
  MissedMarker,
  PartitionChangeRecord,
  PartitionImage,
  ScramCredential,
  ScramMechanism,
  TopicDeletion
} from './records.ts'
import { remoteRecords } from './remote-records.ts'
import { NO_REMOTE, type RemoteImage } from './remote.ts'
import type { RestoreGap, RestoreImage, TopicRestore, TopicRollback, TopicSource } from './restore.ts'
import { scheduleRecord, type Schedule } from './schedule.ts'

export type { PartitionImage } from './records.ts'

export interface BrokerImage {
  readonly id: number
  /** The broker epoch, which is the metadata offset of the registration record. It increases with every restart. */
  readonly epoch: number
  readonly incarnationId: string
  /** The host:port of the gRPC listener, as advertised to clients and other brokers. */
  readonly address: string
  /** The host:port that serves /metrics and /health, or empty if there is none. */
  readonly httpAddress: string
  /** The host:port of the Kafka listener, as advertised to clients, or empty if there is none. */
  readonly kafkaAddress: string
  readonly rack: string
  /** The value of broker.host.id, if it is set and stored. Use `hostOfBroker` to compare hosts. */
  readonly hostId?: string
  /** A fenced broker cannot lead a partition or join an ISR. */
  readonly fenced: boolean
  /** A draining broker becomes a leader only if no other ISR member can. See also `canJoinIsr`. */
  readonly draining: boolean
  /** The operator's intent, which outlasts a restart. */
  readonly intent?: BrokerIntent
  readonly directoryId: string
  /** The latest broker epoch that the data directory is known to have stored. A copy with an earlier one is outdated. */
  readonly directoryEpoch?: number
  /** True if the previous registration ended with a clean shutdown of the same copy of the directory. */
  readonly isCleanStart?: boolean
}

export interface TopicImage {
  readonly id: string
  readonly name: string
  /** The topic's partitions, indexed by partition number. */
  readonly partitions: readonly PartitionImage[]
  /** Set if the brokers own the topic. Use `isInternalTopic`, which also works below feature level 4. */
  readonly isInternal?: true
  /** Set once the topic has had a delayed job, or a queue that can schedule jobs. */
  readonly hasJobs?: true
  /** Set once a group may have stopped naming it as its dead-letter topic. Use `isFiltered`. */
  readonly hadLetters?: true
  /**
   * For each partition, the leader epoch before which a delayed job may not have set `hasJobs`. The default is 0. In
   * `__consumer_offsets`, any other value means that the topics of the partition's queues may lack `hasJobs`.
   */
  readonly firstCheckedEpochs?: readonly number[]
  /** The markers that leaders must still write if the transaction is open in their log, oldest first. */
  readonly missedMarkers?: readonly MissedMarker[]
  /** Ordered by name. Absent if there are none. */
  readonly schedules?: readonly Schedule[]
  /** Set if a mirror created the topic. Use `isMirrored` to check whether the topic is still read-only. */
  readonly mirror?: TopicMirror
  /** Set if a restore from a bucket created the topic. */
  readonly restored?: TopicRestore
  /** Set if that restore was one of this topic alone. */
  readonly source?: TopicSource
  readonly rollback?: TopicRollback
  readonly gaps?: readonly RestoreGap[]
}

/** A topic that clients no longer see, as it was when it was deleted. */
export interface DeletedTopic extends TopicDeletion {
  readonly topic: TopicImage
  readonly configs: ConfigEntries
}

export type ConfigEntries = ReadonlyMap<string, string>

/** The explicitly set configuration values. A missing map or key means that the default applies. */
export interface ConfigsImage {
  /** Topic configuration, keyed by topic id. */
  readonly topics: ReadonlyMap<string, ConfigEntries>
  /** Broker configuration, keyed by broker id. */
  readonly brokers: ReadonlyMap<number, ConfigEntries>
  /** The cluster-wide defaults for brokers. */
  readonly cluster: ConfigEntries
  /** The settings that brokers have published from their configuration files, keyed by broker id. */
  readonly files: ReadonlyMap<number, ConfigEntries>
  /** The settings of groups, keyed by group id. They outlive the group. */
  readonly groups: ReadonlyMap<string, ConfigEntries>
}

/** A user's SCRAM credentials, keyed by mechanism. Every user has at least one. */
export type UserCredentials = ReadonlyMap<ScramMechanism, ScramCredential>

/** The stored reply to an admin request that changed the metadata. */
export interface CompletedRequest {
  readonly command: string
  /** The reply, encoded as JSON. */
  readonly reply: string
}

/** The cluster's metadata at one offset. It uses Maps, not plain objects, because `__proto__` is a valid topic name. */
export interface MetadataImage {
  /** The metadata offset of the last record in the image, or -1 if the image is empty. */
  readonly offset: number
  readonly clusterId: string
  /**
   * Distinguishes this cluster from others with the same id, such as one that was restored from its backup. It never
   * changes, so a cluster that was formed below feature level 5 has none.
   */
  readonly clusterUuid?: string
  /** The finalized feature level; see feature-level.ts. */
  readonly featureLevel: number
  readonly brokers: ReadonlyMap<number, BrokerImage>
  /** All topics, keyed by topic id. */
  readonly topics: ReadonlyMap<string, TopicImage>
  readonly topicIdByName: ReadonlyMap<string, string>
  /** The topics that can be undeleted, keyed by topic id. Their names enter `deletedTopicNames` when they are purged. */
  readonly deletedTopics: ReadonlyMap<string, DeletedTopic>
  readonly deletedTopicNames: DeletedTopicNames
  /** The latest purged topics that had remote.backup.enable=false, oldest first. Their dead letters can outlast them. */
  readonly purgedExcludedIds?: ReadonlySet<string>
  readonly moveQueue: MoveQueue
  /** All mirrors, keyed by name. They contain secrets. */
  readonly mirrors: ReadonlyMap<string, MirrorImage>
  readonly remote: RemoteImage
  /** It may belong to an earlier archive; use `currentBackup`. */
  readonly backup: BackupState | undefined
  readonly configs: ConfigsImage
  /** Credentials, keyed by user name. */
  readonly users: ReadonlyMap<string, UserCredentials>
  /** All ACLs, keyed by `aclKey`. */
  readonly acls: ReadonlyMap<string, Acl>
  /** The keys of the ACLs that deleted mirrors have copied. A mirror whose source has the same ACL adopts it. */
  readonly orphanedAcls?: ReadonlySet<string>
  /** The quota values of each entity that has any, keyed by quota name. */
  readonly quotas: ReadonlyMap<QuotaEntityKey, ConfigEntries>
  /** The lowest producer id that has not been allocated yet. */
  readonly nextProducerId: number
  /** Set once a restore from a bucket has begun. */
  readonly restore?: RestoreImage
  /** How often the schema registry has taken over from one that may have issued more ids. See `SCHEMA_ID_GAP`. */
  readonly schemaIdSkips?: number
  /** The id of the cluster whose registry this one has replaced as a promoted standby. Empty once it follows again. */
  readonly schemaPredecessor?: string
  /** Recently completed requests, used to deduplicate retries. They are keyed by request id, in order of completion. */
  readonly requests: ReadonlyMap<string, CompletedRequest>
}

export const NO_CONFIGS: ConfigEntries = new Map()

export const EMPTY_IMAGE: MetadataImage = {
  offset: -1,
  clusterId: '',
  featureLevel: OLDEST_FEATURE_LEVEL,
  brokers: new Map(),
  topics: new Map(),
  topicIdByName: new Map(),
  deletedTopics: new Map(),
  moveQueue: new Map(),
  mirrors: new Map(),
  remote: NO_REMOTE,
  backup: undefined,
  configs: { topics: new Map(), brokers: new Map(), cluster: NO_CONFIGS, files: new Map(), groups: new Map() },
  users: new Map(),
  acls: new Map(),
  quotas: new Map(),
  nextProducerId: 0,
  requests: new Map(),
  deletedTopicNames: new Set()
}

export function topicByName(image: MetadataImage, name: string): TopicImage | undefined {
  const id = image.topicIdByName.get(name)
  return id === undefined ? undefined : image.topics.get(id)
}

export function partitionOf(image: MetadataImage, topicId: string, partition: number): PartitionImage | undefined {
  return image.topics.get(topicId)?.partitions[partition]
}

/** Returns the state of the partition after applying `change`. */
export function withChange(
  old: PartitionImage,
  change: Omit<PartitionChangeRecord, 'kind' | 'topicId' | 'partition'>
): PartitionImage {
  const next: { -readonly [Field in keyof PartitionImage]: PartitionImage[Field] } = {
    replicas: change.replicas ?? old.replicas,
    isr: change.isr ?? old.isr,
    leader: change.leader ?? old.leader,
    leaderEpoch: change.leader === undefined ? old.leaderEpoch : old.leaderEpoch + 1,
    partitionEpoch: change.partitionEpoch,
    adding: change.adding ?? old.adding,
    removing: change.removing ?? old.removing,
    leaderRecovering: change.leaderRecovering ?? old.leaderRecovering
  }
  const { eligible = eligibleOf(old), unclean = old.unclean, unverified = old.unverified } = change
  if (eligible.length > 0) next.eligible = eligible
  const displaced = (change.displaced ?? old.displaced)?.filter(({ brokerId }) => next.replicas.includes(brokerId))
  if (next.leader === -1 && displaced !== undefined && displaced.length > 0) next.displaced = displaced
  if (change.isLeaderRequested ?? (old.isLeaderRequested === true && next.leader === old.leader))
    next.isLeaderRequested = true
  if (unclean !== undefined)
    next.unclean = { ...unclean, overruled: unclean.overruled.filter((id) => !next.isr.includes(id)) }
  if (unverified !== undefined) {
    const { uncompared, witnesses } = unverified
    const isVerified = witnesses.some((id) => next.isr.includes(id))
    const isPending = (id: number) => !isVerified && next.replicas.includes(id) && !next.isr.includes(id)
    next.unverified = {
      ...unverified,
      uncompared: uncompared.filter(isPending),
      witnesses: witnesses.filter(isPending)
    }
  }
  return next
}

const NO_REPLICAS: readonly number[] = []

export function eligibleOf(partition: Pick<PartitionImage, 'eligible'>): readonly number[] {
  return partition.eligible ?? NO_REPLICAS
}

/** An entry stays after its directory has returned. */
export function displacedBrokers({ displaced = [], eligible = [] }: PartitionImage): number[] {
  return displaced.map(({ brokerId }) => brokerId).filter((id) => !eligible.includes(id))
}

/** True if the broker is registered, unfenced and not draining, so it may become a leader and join ISRs. */
export function isActive(broker: BrokerImage | undefined): broker is BrokerImage {
  return broker !== undefined && !broker.fenced && !broker.draining
}

/** A broker that is being decommissioned may rejoin ISRs, because its partitions need it until they have moved. */
export function canJoinIsr(broker: BrokerImage): boolean {
  return !broker.fenced && (!broker.draining || broker.intent === 'decommission')
}

// ---- image to records -----------------------------------------------------------------------------------

/**
 * Returns the minimal list of records that rebuilds `image` from an empty image. The order is deterministic, so equal
 * images produce equal records.
 */
export function recordsOf(image: MetadataImage): MetadataRecord[] {
  const records = liveRecords(withDeletedAsLive(image))
  for (const [, deleted] of sorted(image.deletedTopics, byText)) records.push(retainRecord(deleted))
  return records
}

/** Deleted topics are stored like existing ones, followed by `retainRecord`. The names of the result are not unique. */
export function withDeletedAsLive(image: MetadataImage): MetadataImage {
  if (image.deletedTopics.size === 0) return image
  const topics = new Map(image.topics)
  const topicConfigs = new Map(image.configs.topics)
  for (const [id, { configs, topic }] of image.deletedTopics) {
    topics.set(id, topic)
    if (configs.size > 0) topicConfigs.set(id, configs)
  }
  return { ...image, topics, deletedTopics: new Map(), configs: { ...image.configs, topics: topicConfigs } }
}

export function retainRecord({ topic, configs: _configs, ...deletion }: DeletedTopic): MetadataRecord {
  return { kind: 'retainTopic', topicId: topic.id, ...deletion }
}

function liveRecords(image: MetadataImage): MetadataRecord[] {
  // The image hash does not cover the deleted topic names, so it could not detect their loss at the end of a truncated
  // snapshot. Write them first, so that truncation always removes records that the hash covers.
  const records = [...deletedNameRecords(image.deletedTopicNames)]
  if (image.clusterId !== '') records.push(clusterIdRecord(image))
  if (image.featureLevel > OLDEST_FEATURE_LEVEL) records.push({ kind: 'featureLevel', level: image.featureLevel })
  if (image.nextProducerId > 0) records.push({ kind: 'producerIds', nextProducerId: image.nextProducerId })
  if (image.schemaIdSkips !== undefined) records.push({ kind: 'schemaIdSkips', count: image.schemaIdSkips })
  if (image.schemaPredecessor !== undefined)
    records.push({ kind: 'schemaPredecessor', clusterId: image.schemaPredecessor })
  for (const topicId of image.purgedExcludedIds ?? []) records.push({ kind: 'purgedExcluded', topicId })
  if (image.restore) records.push({ kind: 'restore', ...image.restore })
  for (const [, broker] of sorted(image.brokers, byNumber)) records.push(...brokerRecords(broker))
  for (const [, topic] of sorted(image.topics, byText)) records.push(...topicRecords(topic))
  for (const record of moveQueueRecords(image.moveQueue)) records.push(record)
  records.push(...configRecords('broker', '', image.configs.cluster))
  for (const [id, entries] of sorted(image.configs.brokers, byNumber)) {
    records.push(...configRecords('broker', String(id), entries))
  }
  for (const [brokerId, entries] of sorted(image.configs.files, byNumber)) {
    for (const [key, value] of sorted(entries, byText)) records.push({ kind: 'brokerFile', brokerId, key, value })
  }
  for (const [id, entries] of sorted(image.configs.topics, byText)) {
    records.push(...configRecords('topic', id, entries))
  }
  for (const [group, entries] of sorted(image.configs.groups, byText)) {
    for (const [key, value] of sorted(entries, byText)) records.push({ kind: 'groupConfig', group, key, value })
  }
  for (const [user, credentials] of sorted(image.users, byText)) {
    for (const [mechanism, credential] of sorted(credentials, byText)) {
      records.push({ kind: 'credential', user, mechanism, ...credential })
    }
  }
  for (const [, acl] of sorted(image.acls, byText)) records.push({ kind: 'acl', ...acl })
  for (const [entity, limits] of sorted(image.quotas, byText)) {
    for (const [key, value] of sorted(limits, byText)) records.push({ kind: 'quota', entity, key, value })
  }
  for (const record of mirrorRecords(image.mirrors, image.orphanedAcls)) records.push(record)
  for (const record of remoteRecords(image.remote)) records.push(record)
  if (image.backup !== undefined) records.push(backupRecord(image.backup))
  for (const [requestId, completed] of image.requests) records.push({ kind: 'request', requestId, ...completed })
  return records
}

function brokerRecords(broker: BrokerImage): MetadataRecord[] {
  const {
    id: brokerId,
    epoch: brokerEpoch,
    fenced: _fenced,
    draining: _draining,
    hostId,
    directoryEpoch,
    isCleanStart = false,
    ...registration
  } = broker
  const records: MetadataRecord[] = [{ kind: 'registerBroker', brokerId, brokerEpoch, ...registration }]
  if (hostId !== undefined) records.push({ kind: 'brokerHost', brokerId, brokerEpoch, hostId })
  if (directoryEpoch !== undefined)
    records.push({ kind: 'brokerLineage', brokerId, brokerEpoch, directoryEpoch, isCleanStart })
  if (!broker.fenced || broker.draining) {
    records.push({
      kind: 'brokerChange',
      brokerId,
      brokerEpoch,
      fenced: broker.fenced,
      // `draining: false` would clear the intent of a standby.
      ...((broker.draining || broker.intent === undefined) && { draining: broker.draining })
    })
  }
  return records
}

function topicRecords(topic: TopicImage): MetadataRecord[] {
  const records: MetadataRecord[] = [{ kind: 'topic', topicId: topic.id, name: topic.name }]
  topic.partitions.forEach((image, partition) => {
    records.push({ kind: 'partition', topicId: topic.id, partition, ...image })
  })
  for (const marker of topic.missedMarkers ?? []) records.push({ kind: 'missedMarker', topicId: topic.id, ...marker })
  if (topic.mirror) records.push({ kind: 'topicMirror', topicId: topic.id, ...topic.mirror })
  if (topic.restored) records.push({ kind: 'topicRestore', topicId: topic.id, ...topic.restored })
  if (topic.source) records.push({ kind: 'topicSource', topicId: topic.id, ...topic.source })
  if (topic.rollback) records.push({ kind: 'topicRollback', topicId: topic.id, ...topic.rollback })
  for (const gap of topic.gaps ?? []) records.push({ kind: 'restoreGap', topicId: topic.id, ...gap })
  if (topic.firstCheckedEpochs)
    records.push({ kind: 'checkedEpochs', topicId: topic.id, epochs: topic.firstCheckedEpochs })
  for (const schedule of topic.schedules ?? []) records.push(scheduleRecord(topic.id, schedule))
  if (topic.isInternal) records.push({ kind: 'internalTopic', topicId: topic.id })
  if (topic.hadLetters) records.push({ kind: 'letterTopic', topicId: topic.id })
  if (topic.hasJobs) records.push({ kind: 'jobTopic', topicId: topic.id })
  return records
}

function configRecords(scope: 'topic' | 'broker', name: string, entries: ConfigEntries): MetadataRecord[] {
  return sorted(entries, byText).map(([key, value]) => ({ kind: 'config', scope, name, key, value }))
}

/**
 * Returns a hash of the metadata as 16 hex digits. The hash excludes the offset. It also excludes the names of deleted
 * topics. Older releases do not track these names, and every release must compute the same hash for a snapshot.
 */
export function imageHash(image: MetadataImage): string {
  return hashOf(encodeRecords(recordsOf({ ...image, deletedTopicNames: new Set() })))
}

function sorted<K, V>(map: ReadonlyMap<K, V>, order: (a: K, b: K) => number): [K, V][] {
  return [...map].sort(([a], [b]) => order(a, b))
}

function clusterIdRecord({ clusterId, clusterUuid }: MetadataImage): MetadataRecord {
  return { kind: 'clusterId', clusterId, ...(clusterUuid !== undefined && { clusterUuid }) }
}
