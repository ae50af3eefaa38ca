// The public types of the SDK: what `connect` takes and gives.

// AsyncDisposable, for programs whose own compiler options do not bring it.
/// <reference lib="esnext.disposable" preserve="true" />

import type { WeirError } from '../base/error-code.ts'
import type { ClientTls } from '../os/client-file.ts'
import type { Clock, Network, Random, Timers } from '../ports.ts'
import type { AccessAdmin } from './admin/access-types.ts'
import type {
  Consumer,
  ConsumerOptions,
  GroupConsumer,
  GroupConsumerOptions,
  Position
} from './consumer/consumer-types.ts'
import type { GroupDescription, GroupListing, GroupReset, GroupResetOptions, ResetTarget } from './group/group-types.ts'
import type { ClusterDescription, QuorumDescription } from './admin/cluster-types.ts'
import type { HealthReport } from './admin/health-types.ts'
import type { Producer, ProducerOptions } from './producer/producer-types.ts'
import type { TopicPartition } from '../base/topic-partition.ts'
import type {
  TransactionalProducer,
  TransactionalProducerOptions,
  TransactionDescription,
  TransactionListing
} from './transaction/transaction-types.ts'

export type * from './admin/access-types.ts'
export type * from './admin/cluster-types.ts'
export type * from './consumer/consumer-types.ts'
export type * from './group/group-types.ts'
export type * from './admin/health-types.ts'
export type * from './producer/producer-types.ts'
export type * from '../base/topic-partition.ts'
export type * from './transaction/transaction-types.ts'
export type { ClientTls } from '../os/client-file.ts'

// ---- connection -----------------------------------------------------------------------------------------

/** The outside world as the SDK needs it. Tests pass their own. */
export interface ClientPorts {
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly network: Network
}

export interface ConnectOptions {
  /** host:port of any brokers or controllers; one that answers is enough. */
  readonly bootstrap: readonly string[]
  /** Connects with TLS. See `readClientFile` for a file with all that a client needs. */
  readonly tls?: ClientTls
  /** Of a user of the cluster, who then needs no certificate. Only with `tls`. */
  readonly user?: string
  readonly password?: string
  /**
   * A token of an identity provider that the cluster trusts, in place of a password. Since tokens expire, a function
   * is called for each connection and call. It must be synchronous; when it throws, the attempt is retried.
   */
  readonly token?: string | (() => string)
  /** How long one operation may take with all its retries, ms. Default 30000. */
  readonly timeoutMs?: number
  /**
   * Resolves without contacting a node: the first operation connects. With it `admin.describeHealth` works on a cluster
   * that accepts no clients. Default false.
   */
  readonly lazy?: boolean
  /** Closes everything that came from this connection when aborted. */
  readonly signal?: AbortSignal
  /** Default: the machine's. */
  readonly ports?: ClientPorts
}

export interface Weir extends AsyncDisposable {
  readonly admin: Admin
  /** For records that count together or not at all. */
  producer(options: TransactionalProducerOptions): TransactionalProducer
  producer(options?: ProducerOptions): Producer
  /** Throws INVALID_REQUEST for options that contradict each other. */
  consumer(options: GroupConsumerOptions): GroupConsumer
  consumer(options: ConsumerOptions): Consumer
  /** Closes its producers (after a flush) and consumers, then the connections. */
  close(): Promise<void>
}

// ---- administration -------------------------------------------------------------------------------------

export interface NewTopic {
  readonly name: string
  /** Default: the cluster's num.partitions. */
  readonly partitions?: number
  /** Default: the cluster's default.replication.factor. */
  readonly replicationFactor?: number
  readonly configs?: Readonly<Record<string, string>>
  /** Replicas of each partition, preferred leader first. */
  readonly assignment?: readonly (readonly number[])[]
}

export interface CreateTopicOptions {
  /** Let the cluster check it, create nothing. */
  readonly validateOnly?: boolean
  /** Resolve with the topic of this name when there is one already, whatever its settings. */
  readonly ifNotExists?: boolean
}

export interface CreatedTopic {
  readonly name: string
  readonly topicId: string
  readonly partitions: number
  readonly replicationFactor: number
}

/** One item of a request that had several: either done or refused. */
export type Outcome<T> = T & { readonly error: WeirError | undefined }

export interface TopicListing {
  readonly name: string
  readonly topicId: string
  readonly partitions: number
  /** The lowest of its partitions. Replicas that a move is still adding do not count. */
  readonly replicationFactor: number
  /** The highest of its partitions; present only when they differ. */
  readonly maxReplicationFactor?: number
  /** Made by the cluster for itself, such as `__consumer_offsets`: clients only read it. */
  readonly internal: boolean
}

export interface PartitionDescription {
  readonly partition: number
  /** -1 = none now. */
  readonly leader: number
  readonly leaderEpoch: number
  readonly partitionEpoch: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
}

export interface TopicDescription {
  readonly name: string
  readonly topicId: string
  /** As in TopicListing. */
  readonly internal: boolean
  readonly partitions: readonly PartitionDescription[]
  /** Only what was set for this topic. */
  readonly configs: Readonly<Record<string, string>>
}

/** A topic by name, or a broker by id; an empty broker name is the default of all brokers. */
export interface ConfigResource {
  readonly scope: 'topic' | 'broker'
  readonly name: string
}

export interface ConfigValue {
  readonly key: string
  readonly value: string
  /** topic, broker, cluster, static or default. */
  readonly source: string
  /** bool, int, long, double, text, enum, list or nodes. */
  readonly type: string
  readonly unit: string
  readonly doc: string
  readonly defaultValue: string
  /** Cannot be changed while the broker runs. */
  readonly readOnly: boolean
}

export interface ConfigChange {
  readonly set?: Readonly<Record<string, string>>
  /** Back to the default. */
  readonly unset?: readonly string[]
  readonly validateOnly?: boolean
}

export interface PartitionListing extends PartitionDescription {
  readonly topic: string
}

/** A partition on its way to other brokers. */
export interface PartitionMove extends TopicPartition {
  /** Those it had and those it shall have. */
  readonly replicas: readonly number[]
  /** What it did not have before, and what it will not have afterwards. */
  readonly adding: readonly number[]
  readonly removing: readonly number[]
  /** The move is over when it has every replica that stays. */
  readonly isr: readonly number[]
}

/** A producer that may go on writing to a partition. */
export interface ActiveProducer {
  readonly producerId: number
  readonly producerEpoch: number
  /** -1 = none in this epoch. */
  readonly lastSequence: number
  /** Largest timestamp of its newest batch, ms since the Unix epoch. */
  readonly lastTimestamp: number
  /** Where its open transaction begins in the partition, if one is open. */
  readonly transactionOffset?: number | undefined
}

export interface ReplicaSize extends TopicPartition {
  /** Of its segments, without indexes. */
  readonly sizeBytes: number
  /** Records that the leader had committed when it was last heard and that are not there yet. */
  readonly offsetLag: number
  /** Missing or null when the topic is not compacted. */
  readonly compaction?: CompactionProgress | null
}

/** How far one replica of a compacted topic is compacted. */
export interface CompactionProgress {
  /** Before it only the last record of each key is left. */
  readonly compactedOffset: number
  /** Size of what the next pass will compact. */
  readonly dirtyBytes: number
  /** A pass is under way. */
  readonly running: boolean
  /** Why the last pass failed; empty when it did not. */
  readonly failure: string
}

/** The data directory of one broker. Space is that of its volume, -1 = unknown. */
export interface LogDirDescription {
  readonly path: string
  readonly totalBytes: number
  readonly usableBytes: number
  readonly replicas: readonly ReplicaSize[]
}

export interface PartitionOffset {
  readonly partition: number
  readonly offset: number
  /** Of the record at `offset` when the position was a timestamp, else -1. */
  readonly timestamp: number
}

/** How far the removal of a broker is. */
export interface Decommission {
  /** Partitions that still have a replica on it. */
  readonly remaining: number
  readonly forgotten: boolean
  /** How many of those have no leader: they do not move until a broker that has their records is back. */
  readonly leaderless: number
  /** The first of them, with the brokers that have every acknowledged record. */
  readonly firstLeaderless: readonly (TopicPartition & { readonly isr: readonly number[] })[]
}

export interface User {
  readonly name: string
  /** How the password is kept: SCRAM-SHA-256, SCRAM-SHA-512. */
  readonly mechanisms: readonly string[]
}

/** Every method works on brokers and controllers, retries what is retriable, and rejects with WeirError. */
export interface Admin extends AccessAdmin {
  createTopic(topic: NewTopic & CreateTopicOptions): Promise<CreatedTopic>
  createTopics(
    topics: readonly NewTopic[],
    options?: { readonly validateOnly?: boolean }
  ): Promise<readonly Outcome<CreatedTopic>[]>
  deleteTopic(name: string): Promise<void>
  listTopics(): Promise<readonly TopicListing[]>
  describeTopic(name: string): Promise<TopicDescription>
  /** Raises the number of partitions to `total`. */
  addPartitions(name: string, total: number): Promise<void>
  describeConfigs(resource: ConfigResource): Promise<readonly ConfigValue[]>
  alterConfigs(resource: ConfigResource, change: ConfigChange): Promise<void>
  describeCluster(): Promise<ClusterDescription>
  /** Asks the active controller and every broker. Also resolves without a quorum, provided that a node responds. */
  describeHealth(): Promise<HealthReport>
  /** Default: all topics, all partitions. Unhealthy: no leader, or an ISR smaller than the replicas. */
  listPartitions(topics?: readonly string[], onlyUnhealthy?: boolean): Promise<readonly PartitionListing[]>
  /** Preferred leaders; `unclean` allows a replica outside the ISR and may lose acknowledged records. */
  electLeaders(
    partitions: readonly TopicPartition[],
    options?: { readonly unclean?: boolean }
  ): Promise<readonly Outcome<TopicPartition>[]>
  /**
   * Sends partitions on their way to the brokers `replicas` (preferred leader first; empty = back to where they were):
   * `listMoves` names them until they have arrived.
   */
  movePartitions(
    moves: readonly (TopicPartition & { readonly replicas: readonly number[] })[]
  ): Promise<readonly Outcome<TopicPartition>[]>
  /** Default: of all topics. */
  listMoves(topics?: readonly string[]): Promise<readonly PartitionMove[]>
  /** Moves leadership away from the broker. Call again until `remaining` is 0. */
  drainBroker(id: number): Promise<{ readonly moved: number; readonly remaining: number }>
  resumeBroker(id: number): Promise<void>
  /**
   * Gives every replica of the broker to others. Call again until `remaining` is 0, the number of partitions it still
   * holds; a broker that is stopped by then is `forgotten`. Partitions without a leader do not move.
   */
  decommissionBroker(id: number): Promise<Decommission>
  /** Rejects with BROKER_ID_NOT_REGISTERED when there is no such broker, NETWORK_EXCEPTION when it is silent. */
  describeLogDir(brokerId: number): Promise<LogDirDescription>
  /** As the partition's leader knows them, longest silent first. */
  describeProducers(partition: TopicPartition): Promise<readonly ActiveProducer[]>
  describeQuorum(): Promise<QuorumDescription>
  listUsers(): Promise<readonly User[]>
  /** Lets a user log in with this password, and no other. The password itself is not sent. */
  setUser(name: string, password: string): Promise<void>
  /** Ends what the user has open, within two seconds. Rejects with RESOURCE_NOT_FOUND when there is none. */
  removeUser(name: string): Promise<void>
  transferLeadership(to: number): Promise<{ readonly leaderId: number }>
  /** The offset of `position` in each partition (default: all), as the partition leaders see it. */
  offsets(topic: string, position: Position, partitions?: readonly number[]): Promise<readonly PartitionOffset[]>
  /**
   * Deletes the records before `before` for good, on every replica; resolves with the first offset left. Rejects with
   * OFFSET_OUT_OF_RANGE above the high watermark.
   */
  trimPartition(partition: TopicPartition, before: Position): Promise<{ readonly logStartOffset: number }>
  /** The consumer groups of the cluster, by name. */
  listGroups(): Promise<readonly GroupListing[]>
  /** Rejects with GROUP_ID_NOT_FOUND when there is no such group. */
  describeGroup(group: string): Promise<GroupDescription>
  /** Moves what a group has committed. To `execute`, it must have no members: NON_EMPTY_GROUP names them. */
  resetGroup(group: string, to: ResetTarget, options?: GroupResetOptions): Promise<GroupReset>
  /** Removes a group without members, and what it has committed. */
  deleteGroup(group: string): Promise<void>
  /** Every transactional id of the cluster, by name. */
  listTransactions(): Promise<readonly TransactionListing[]>
  /** Rejects with TRANSACTIONAL_ID_NOT_FOUND when nobody has used it. */
  describeTransaction(transactionalId: string): Promise<TransactionDescription>
  /** Ends an open transaction without its producer, whose records do not count then. */
  abortTransaction(transactionalId: string): Promise<void>
  /**
   * Aborts a transaction that `describeProducers` shows as open although its coordinator does not know it. Rejects with
   * INVALID_TXN_STATE when the producer has none open in the partition, or when the coordinator knows it.
   */
  abortHangingTransaction(partition: TopicPartition, producerId: number): Promise<void>
  /** Resolves when a broker knows the topic and each partition has a leader. REQUEST_TIMED_OUT after `timeoutMs`. */
  waitForTopic(name: string, timeoutMs: number): Promise<TopicDescription>
}
