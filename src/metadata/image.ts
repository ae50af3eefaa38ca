// The immutable state of the cluster's metadata at one metadata offset; its conversion to records, and its hash.

import type { Acl } from './acl.ts'
import { encodeRecords } from './codec.ts'
import { deletedNameRecords, type DeletedTopicNames } from './deleted-topic-names.ts'
import { hashOf } from './hash.ts'
import type { QuotaEntityKey } from './quota.ts'
import type {
  MetadataRecord,
  PartitionChangeRecord,
  PartitionImage,
  ScramCredential,
  ScramMechanism
} from './records.ts'

export type { PartitionImage } from './records.ts'

export interface BrokerImage {
  readonly id: number
  /** Identifies the registration: the metadata offset of its record. It rises with each new process of this broker. */
  readonly epoch: number
  readonly incarnationId: string
  /** host:port of the gRPC listener, as clients and other brokers see it. */
  readonly address: string
  /** host:port of /metrics and /health, empty = none. */
  readonly httpAddress: string
  /** host:port of the Kafka listener, as clients see it; empty = none. */
  readonly kafkaAddress: string
  readonly rack: string
  /** A fenced broker leads no partition and joins no ISR. */
  readonly fenced: boolean
  /** A draining broker takes no leadership and joins no ISR. */
  readonly draining: boolean
  readonly directoryId: string
}

export interface TopicImage {
  readonly id: string
  readonly name: string
  /** Index = partition number. */
  readonly partitions: readonly PartitionImage[]
}

export type ConfigEntries = ReadonlyMap<string, string>

/** Only values that were set; an absent map or key means the default. */
export interface ConfigsImage {
  /** By topic id. */
  readonly topics: ReadonlyMap<string, ConfigEntries>
  /** By broker id. */
  readonly brokers: ReadonlyMap<number, ConfigEntries>
  /** Defaults of the whole cluster. */
  readonly cluster: ConfigEntries
}

/** How a user logs in: at least one way. */
export type UserCredentials = ReadonlyMap<ScramMechanism, ScramCredential>

/** The reply to an admin's request that changed something. */
export interface AnsweredRequest {
  readonly command: string
  /** JSON. */
  readonly reply: string
}

/** Uses maps only, never plain objects, since `__proto__` is a valid topic name. */
export interface MetadataImage {
  /** Metadata offset of the last record in it, -1 = nothing yet. */
  readonly offset: number
  readonly clusterId: string
  readonly brokers: ReadonlyMap<number, BrokerImage>
  /** By topic id. */
  readonly topics: ReadonlyMap<string, TopicImage>
  readonly topicIdByName: ReadonlyMap<string, string>
  readonly deletedTopicNames: DeletedTopicNames
  readonly configs: ConfigsImage
  /** By name. */
  readonly users: ReadonlyMap<string, UserCredentials>
  /** By `aclKey`. */
  readonly acls: ReadonlyMap<string, Acl>
  /** Limits by name, for each entity that has some. */
  readonly quotas: ReadonlyMap<QuotaEntityKey, ConfigEntries>
  /** All producer ids below this one are allocated. */
  readonly nextProducerId: number
  /** The newest requests that had a request id, by that id, oldest first. */
  readonly requests: ReadonlyMap<string, AnsweredRequest>
}

export const NO_CONFIGS: ConfigEntries = new Map()

export const EMPTY_IMAGE: MetadataImage = {
  offset: -1,
  clusterId: '',
  brokers: new Map(),
  topics: new Map(),
  topicIdByName: new Map(),
  configs: { topics: new Map(), brokers: new Map(), cluster: NO_CONFIGS },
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

/** The partition after `change`. */
export function withChange(
  old: PartitionImage,
  change: Omit<PartitionChangeRecord, 'kind' | 'topicId' | 'partition'>
): PartitionImage {
  return {
    replicas: change.replicas ?? old.replicas,
    isr: change.isr ?? old.isr,
    leader: change.leader ?? old.leader,
    leaderEpoch: change.leader === undefined ? old.leaderEpoch : old.leaderEpoch + 1,
    partitionEpoch: change.partitionEpoch,
    adding: change.adding ?? old.adding,
    removing: change.removing ?? old.removing,
    leaderRecovering: change.leaderRecovering ?? old.leaderRecovering
  }
}

/** Whether a broker may lead partitions and join ISRs. */
export function isActive(broker: BrokerImage | undefined): broker is BrokerImage {
  return broker !== undefined && !broker.fenced && !broker.draining
}

// ---- image to records -----------------------------------------------------------------------------------

/**
 * The shortest list of records that makes `image` from nothing, in a fixed order, so that equal images give equal
 * records.
 */
export function recordsOf(image: MetadataImage): MetadataRecord[] {
  // These come first, so that a snapshot that is cut short always lacks something that its hash covers.
  const records = [...deletedNameRecords(image.deletedTopicNames)]
  if (image.clusterId !== '') records.push({ kind: 'clusterId', clusterId: image.clusterId })
  if (image.nextProducerId > 0) records.push({ kind: 'producerIds', nextProducerId: image.nextProducerId })
  for (const [, broker] of sorted(image.brokers, byNumber)) records.push(...brokerRecords(broker))
  for (const [, topic] of sorted(image.topics, byText)) records.push(...topicRecords(topic))
  records.push(...configRecords('broker', '', image.configs.cluster))
  for (const [id, entries] of sorted(image.configs.brokers, byNumber)) {
    records.push(...configRecords('broker', String(id), entries))
  }
  for (const [id, entries] of sorted(image.configs.topics, byText)) {
    records.push(...configRecords('topic', id, entries))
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
  for (const [requestId, answered] of image.requests) records.push({ kind: 'request', requestId, ...answered })
  return records
}

export function brokerRecords(broker: BrokerImage): MetadataRecord[] {
  const { id: brokerId, epoch: brokerEpoch, fenced: _fenced, draining: _draining, ...told } = broker
  const records: MetadataRecord[] = [{ kind: 'registerBroker', brokerId, brokerEpoch, ...told }]
  if (!broker.fenced || broker.draining) {
    records.push({
      kind: 'brokerChange',
      brokerId,
      brokerEpoch,
      fenced: broker.fenced,
      draining: broker.draining
    })
  }
  return records
}

export function topicRecords(topic: TopicImage): MetadataRecord[] {
  const records: MetadataRecord[] = [{ kind: 'topic', topicId: topic.id, name: topic.name }]
  topic.partitions.forEach((image, partition) => {
    records.push({ kind: 'partition', topicId: topic.id, partition, ...image })
  })
  return records
}

function configRecords(scope: 'topic' | 'broker', name: string, entries: ConfigEntries): MetadataRecord[] {
  return sorted(entries, byText).map(([key, value]) => ({ kind: 'config', scope, name, key, value }))
}

/**
 * Hash of the metadata as 16 hex digits. It covers neither the offset nor the deleted topic names: releases that do not
 * keep those must compute the same hash for a snapshot.
 */
export function imageHash(image: MetadataImage): string {
  return hashOf(encodeRecords(recordsOf({ ...image, deletedTopicNames: new Set() })))
}

function sorted<K, V>(map: ReadonlyMap<K, V>, order: (a: K, b: K) => number): [K, V][] {
  return [...map].sort(([a], [b]) => order(a, b))
}
function byNumber(a: number, b: number): number {
  return a - b
}
function byText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}
