// The decoded form of the records in `__consumer_offsets`, with Kafka's field names: committed offsets, classic groups
// and consumer protocol groups (KIP-848). group-record-codec.ts defines their encoding.
//
// A null value is a tombstone. Topic ids are 32 hex digits, and timestamps are Unix time in ms.

import type { Principal } from '../../src/lib/base/principal.ts'
import type { ShareRecord } from './share/share-records.ts'

/** A set of partitions of one topic. */
export interface TopicPartitions {
  readonly topicId: string
  readonly partitions: readonly number[]
}

export interface CommittedOffset {
  readonly offset: number
  /** The leader epoch of the last consumed record, or -1 if it is unknown. */
  readonly leaderEpoch: number
  readonly metadata: string
  readonly commitTimestamp: number
  /** The expiration time if an old client specified its own retention time, otherwise -1. */
  readonly expireTimestamp: number
  /**
   * The topic id, or an empty string if the record has none. Kafka's record format has no topic id before version 4,
   * and earlier Weir releases omitted the id from records that have a retention time.
   */
  readonly topicId: string
  /** True if a mirror has copied the offset from its source. Needs feature level 3. */
  readonly isCopied?: boolean
  /**
   * For a commit in a topic that is being mirrored, the last offset that was copied before the group's first commit here,
   * or -1 if none was. It shows whether the group has since continued at the source.
   */
  readonly lastCopiedOffset?: number
  /** Set while the group is provisional (see id-limit.ts), to the time of its first commit. */
  readonly provisionalSinceMs?: number | undefined
}

/** The state of a classic group at the end of a rebalance. */
export interface ClassicGroupRecord {
  readonly protocolType: string
  readonly generation: number
  readonly protocol: string | null
  readonly leader: string | null
  /** The time at which the group entered its current state, or -1 if it is unknown. */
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

/** The subscription and client details of a member of a consumer protocol group. */
export interface ConsumerMemberRecord {
  readonly instanceId: string | null
  readonly rackId: string | null
  readonly clientId: string
  readonly clientHost: string
  readonly subscribedTopicNames: readonly string[]
  readonly subscribedTopicRegex: string | null
  /** The principal whose ACLs limit the regex subscription. Absent if there is no regex or ACLs are not enforced. */
  readonly regexSubscriber?: Principal | undefined
  readonly rebalanceTimeoutMs: number
  readonly serverAssignor: string | null
  /** The recently rolled back topics whose offsets the member has fetched since it joined. Needs feature level 5. */
  readonly fetchedTopicIds?: readonly string[] | undefined
  /** Set if the member uses the classic protocol. */
  readonly classicMemberMetadata: {
    readonly sessionTimeoutMs: number
    readonly supportedProtocols: readonly { readonly name: string; readonly metadata: Uint8Array }[]
  } | null
}

/** The values of Kafka's `MemberState` enum, as stored in records. */
export const MemberState = { stable: 0, unrevokedPartitions: 1, unreleasedPartitions: 2, unknown: 127 } as const

export interface CurrentAssignment {
  readonly memberEpoch: number
  readonly previousMemberEpoch: number
  /** The member's reconciliation state, one of the `MemberState` values. */
  readonly state: number
  readonly assignedPartitions: readonly TopicPartitions[]
  readonly partitionsPendingRevocation: readonly TopicPartitions[]
}

/** When the last member left a consumer protocol group. Releases before 0.6 do not store this. */
export interface EmptySince {
  readonly emptySinceMs?: number | undefined
  /** The `epochBase` of the cluster's restore at that time. A later restore starts the retention period again. */
  readonly restoreEpoch?: number | undefined
}

/** A Kafka client that has fetched an empty group's offsets in a recently rolled back topic. */
export interface OutsideFetch {
  readonly clientId: string
  readonly topicId: string
}

export interface GroupEpoch extends EmptySince {
  readonly epoch: number
  readonly metadataHash: number
  /** The next epoch starts without any. Needs feature level 5. */
  readonly outsideFetches?: readonly OutsideFetch[] | undefined
}

/** A record of `__consumer_offsets`. In every record type, `group` is the group id. */
export type GroupRecord =
  | ShareRecord
  | {
      readonly kind: 'offset'
      readonly group: string
      readonly topic: string
      readonly partition: number
      readonly value: CommittedOffset | null
    }
  | { readonly kind: 'classicGroup'; readonly group: string; readonly value: ClassicGroupRecord | null }
  /** The group epoch. This record's presence marks the group as a consumer protocol group. */
  | { readonly kind: 'groupEpoch'; readonly group: string; readonly value: GroupEpoch | null }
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
  /** The topics that match a subscribed regular expression. The list is not filtered by ACLs. */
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
  /** Kafka up to 4.0 stored the partition counts of subscribed topics in this record. Weir ignores it. */
  | { readonly kind: 'partitionMetadata'; readonly group: string; readonly value: object | null }
