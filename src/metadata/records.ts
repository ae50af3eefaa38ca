// The metadata records, one for each kind of change to the cluster's metadata, and the state of a partition.
//
// Only `replay` in delta.ts applies records. The meaning of a record does not depend on its place in the log, except
// that it follows the earlier ones.

import type { Acl } from './acl.ts'
import type { QuotaEntityKey } from './quota.ts'

/** State of one partition. `replicas` is in order of preference, the preferred leader first. */
export interface PartitionImage {
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  /** Broker id, -1 = no leader. */
  readonly leader: number
  /** Rises by one with each record that sets the leader, even to the same broker. */
  readonly leaderEpoch: number
  /** Rises by one with each change. ISR changes are compare-and-set on it. */
  readonly partitionEpoch: number
  /** Members of `replicas` that a reassignment adds, and those that it removes. */
  readonly adding: readonly number[]
  readonly removing: readonly number[]
  /** The leader was elected uncleanly and has not yet proposed an ISR of its own. */
  readonly leaderRecovering: boolean
}

/** With `topic` the name is a topic id. With `broker` it is a broker id, or empty for the default of all brokers. */
export type ConfigScope = 'topic' | 'broker'

export interface ClusterIdRecord {
  readonly kind: 'clusterId'
  readonly clusterId: string
}
export interface TopicRecord {
  readonly kind: 'topic'
  readonly topicId: string
  readonly name: string
}

/**
 * A new partition, or the whole state of an existing one. New partitions of a topic come in the order of their numbers.
 */
export interface PartitionRecord extends PartitionImage {
  readonly kind: 'partition'
  readonly topicId: string
  readonly partition: number
}

/** Changes to one partition. An absent field stays as it is. Setting the leader raises the leader epoch. */
export interface PartitionChangeRecord {
  readonly kind: 'partitionChange'
  readonly topicId: string
  readonly partition: number
  /**
   * The epoch after this change, exactly one above the one before, so that a lost or repeated record is noticed at
   * once.
   */
  readonly partitionEpoch: number
  readonly isr?: readonly number[]
  readonly leader?: number
  readonly leaderRecovering?: boolean
  readonly replicas?: readonly number[]
  readonly adding?: readonly number[]
  readonly removing?: readonly number[]
}

/** Removes a topic with its partitions and configuration. */
export interface RemoveTopicRecord {
  readonly kind: 'removeTopic'
  readonly topicId: string
}

/** Sets one key; null = reset to the default. */
export interface ConfigRecord {
  readonly kind: 'config'
  readonly scope: ConfigScope
  readonly name: string
  readonly key: string
  readonly value: string | null
}

/** A broker process registered. It is fenced until a BrokerChangeRecord says otherwise. */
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
}

export interface BrokerChangeRecord {
  readonly kind: 'brokerChange'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly fenced?: boolean
  readonly draining?: boolean
}

export interface UnregisterBrokerRecord {
  readonly kind: 'unregisterBroker'
  readonly brokerId: number
  readonly brokerEpoch: number
}

/** All producer ids below `nextProducerId` are allocated. */
export interface ProducerIdsRecord {
  readonly kind: 'producerIds'
  readonly nextProducerId: number
}

/**
 * The reply to an admin's request. It is the last record of the entry that the request made. If the request is sent
 * again it gets this reply. Only the newest are remembered.
 */
export interface RequestRecord {
  readonly kind: 'request'
  /** Chosen by the caller. */
  readonly requestId: string
  /** Kind of the command. */
  readonly command: string
  /** JSON. */
  readonly reply: string
}

export type ScramMechanism = 'SCRAM-SHA-256' | 'SCRAM-SHA-512'

/** By which a user proves a password that nobody else has (RFC 5802). Bytes are in base64. */
export interface ScramCredential {
  readonly iterations: number
  readonly salt: string
  readonly storedKey: string
  readonly serverKey: string
}

/** Lets a user log in, or changes the password. */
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

/** Sets one limit; null = none. */
export interface QuotaRecord {
  readonly kind: 'quota'
  readonly entity: QuotaEntityKey
  readonly key: string
  readonly value: string | null
}

export type MetadataRecord =
  | ClusterIdRecord
  | TopicRecord
  | PartitionRecord
  | PartitionChangeRecord
  | RemoveTopicRecord
  | ConfigRecord
  | RegisterBrokerRecord
  | BrokerChangeRecord
  | UnregisterBrokerRecord
  | ProducerIdsRecord
  | RequestRecord
  | CredentialRecord
  | RemoveCredentialRecord
  | AclRecord
  | RemoveAclRecord
  | QuotaRecord

export type RecordKind = MetadataRecord['kind']
