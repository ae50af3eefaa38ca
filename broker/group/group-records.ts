// What a group coordinator keeps in `__consumer_offsets`, decoded. Kafka's own records, with its names: offsets, groups
// of the classic protocol, and groups of the new one (KIP-848). `record-codec.ts` has their bytes.
//
// A value of null deletes what the key names. Topic ids are 32 hex digits, times are ms since the epoch.

import type { Principal } from '../../src/base/principal.ts'

/** Kafka's name for partitions of one topic. */
export interface TopicPartitions {
  readonly topicId: string
  readonly partitions: readonly number[]
}

export interface CommittedOffset {
  readonly offset: number
  /** Epoch of the last record consumed; -1 = unknown. */
  readonly leaderEpoch: number
  readonly metadata: string
  readonly commitTimestamp: number
  /** From old clients that chose their own retention; -1 = none. */
  readonly expireTimestamp: number
  /** Empty when the record has none: Kafka's before version 4, and ours with a retention from earlier releases. */
  readonly topicId: string
}

/** A group of the classic protocol at the end of a rebalance. */
export interface ClassicGroupRecord {
  readonly protocolType: string
  readonly generation: number
  readonly protocol: string | null
  readonly leader: string | null
  /** When the group entered its state; -1 = unknown. */
  readonly currentStateTimestamp: number
  readonly members: readonly ClassicMemberRecord[]
}

export interface ClassicMemberRecord {
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly clientId: string
  readonly clientHost: string
  readonly rebalanceTimeout: number
  readonly sessionTimeout: number
  readonly subscription: Uint8Array
  readonly assignment: Uint8Array
}

/** A member of a group of the new protocol, as it described itself. */
export interface ConsumerMemberRecord {
  readonly instanceId: string | null
  readonly rackId: string | null
  readonly clientId: string
  readonly clientHost: string
  readonly subscribedTopicNames: readonly string[]
  readonly subscribedTopicRegex: string | null
  /** Whose ACLs limit the regex subscription. Absent without a regex, or when ACLs are not enforced. */
  readonly regexSubscriber?: Principal | undefined
  readonly rebalanceTimeoutMs: number
  readonly serverAssignor: string | null
  /** Set while the member speaks the classic protocol. */
  readonly classicMemberMetadata: {
    readonly sessionTimeoutMs: number
    readonly supportedProtocols: readonly { readonly name: string; readonly metadata: Uint8Array }[]
  } | null
}

/** Kafka's `MemberState`, by its number in the records. */
export const MemberState = { stable: 0, unrevokedPartitions: 1, unreleasedPartitions: 2, unknown: 127 } as const

export interface CurrentAssignment {
  readonly memberEpoch: number
  readonly previousMemberEpoch: number
  /** One of `MemberState`. */
  readonly state: number
  readonly assignedPartitions: readonly TopicPartitions[]
  readonly partitionsPendingRevocation: readonly TopicPartitions[]
}

/** `group` is the group id. */
export type GroupRecord =
  | {
      readonly kind: 'offset'
      readonly group: string
      readonly topic: string
      readonly partition: number
      readonly value: CommittedOffset | null
    }
  | { readonly kind: 'classicGroup'; readonly group: string; readonly value: ClassicGroupRecord | null }
  /** The group epoch, which makes the group one of the new protocol. */
  | {
      readonly kind: 'groupEpoch'
      readonly group: string
      readonly value: { readonly epoch: number; readonly metadataHash: number } | null
    }
  | {
      readonly kind: 'member'
      readonly group: string
      readonly memberId: string
      readonly value: ConsumerMemberRecord | null
    }
  | {
      readonly kind: 'targetAssignmentEpoch'
      readonly group: string
      readonly value: { readonly assignmentEpoch: number } | null
    }
  | {
      readonly kind: 'targetAssignment'
      readonly group: string
      readonly memberId: string
      readonly value: { readonly topicPartitions: readonly TopicPartitions[] } | null
    }
  | {
      readonly kind: 'currentAssignment'
      readonly group: string
      readonly memberId: string
      readonly value: CurrentAssignment | null
    }
  /** The topics that match a regular expression to which members subscribe, before ACLs are applied. */
  | {
      readonly kind: 'regularExpression'
      readonly group: string
      readonly regularExpression: string
      readonly value: {
        readonly topics: readonly string[]
        readonly version: number
        readonly timestamp: number
      } | null
    }
  /** Kafka up to 4.0 kept the partition counts of subscribed topics here. Nobody needs them. */
  | { readonly kind: 'partitionMetadata'; readonly group: string; readonly value: object | null }
