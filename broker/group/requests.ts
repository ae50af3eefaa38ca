// The requests and responses of the group coordinator, for both group protocols and all listeners. Fields are named as
// in Kafka's messages, so that Kafka requests need no translation.

import { ErrorCode, type Fault } from '../../src/lib/base/error-code.ts'
import type { Principal } from '../../src/lib/base/principal.ts'
import type { TopicPartitions } from './group-records.ts'

/** The client that sent a group request. */
export interface GroupClient {
  readonly protocol: 'kafka' | 'grpc'
  readonly principal: Principal
  readonly clientId: string
  readonly isFranzGo?: boolean | undefined
  /** The client's address without the port. */
  readonly host: string
  /**
   * Aborted when the client's connection or stream closes. The abort reason is AUTHENTICATION_ENDED if the client's
   * authentication expired or was revoked.
   */
  readonly signal: AbortSignal
  /** Returns true if the client has reconnected since `signal` was aborted. */
  hasReconnected(): boolean
}

// ---- classic protocol -------------------------------------------------------------------------------------

export interface ClassicProtocol {
  readonly name: string
  readonly metadata: Uint8Array
}

export interface ClassicJoinRequest {
  readonly groupId: string
  readonly sessionTimeoutMs: number
  readonly rebalanceTimeoutMs: number
  /** Empty for a new member. */
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly protocolType: string
  /** The protocols that the member supports, in order of preference. */
  readonly protocols: readonly ClassicProtocol[]
  readonly reason: string | null
  /**
   * True for JoinGroup version 4 and later. In these versions, a new dynamic member first receives a member id and then
   * joins with it.
   */
  readonly requiresKnownMemberId: boolean
  /** True for JoinGroup version 9 and later. These versions support `skipAssignment`. */
  readonly supportsSkippingAssignment: boolean
}

export interface JoinedMember {
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly metadata: Uint8Array
}

export interface ClassicJoinResponse {
  readonly fault: Fault | undefined
  /** The member's id. With MEMBER_ID_REQUIRED, this is the id that the client must rejoin with. */
  readonly memberId: string
  readonly generationId: number
  readonly protocolType: string | null
  readonly protocolName: string | null
  readonly leader: string
  readonly skipAssignment: boolean
  /** The members of the group. Empty unless the response goes to the group leader. */
  readonly members: readonly JoinedMember[]
}

/** The fields that identify the member in a classic protocol request. */
export interface MemberIdentity {
  readonly groupId: string
  readonly generationId: number
  readonly memberId: string
  readonly groupInstanceId: string | null
}

export interface ClassicSyncRequest extends MemberIdentity {
  /** The expected protocol type and name. A null value is not checked. */
  readonly protocolType: string | null
  readonly protocolName: string | null
  /** The assignment of each member. Only the group leader sends this. */
  readonly assignments: readonly { readonly memberId: string; readonly assignment: Uint8Array }[]
}

export interface ClassicSyncResponse {
  readonly protocolType: string | null
  readonly protocolName: string | null
  readonly assignment: Uint8Array
}

export interface LeavingMember {
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly reason: string | null
}

export interface MemberLeaveResult extends Omit<LeavingMember, 'reason'> {
  readonly fault: Fault | undefined
}

// ---- consumer protocol ------------------------------------------------------------------------------------

/** A ConsumerGroupHeartbeat request. A null field has not changed since the last heartbeat. */
export interface ConsumerHeartbeat {
  readonly groupId: string
  readonly memberId: string
  /** The member epoch, or 0 to join, -1 to leave, or -2 for a static member that leaves temporarily. */
  readonly memberEpoch: number
  readonly instanceId: string | null
  readonly rackId: string | null
  /** The rebalance timeout, or -1 if it has not changed. */
  readonly rebalanceTimeoutMs: number
  readonly subscribedTopicNames: readonly string[] | null
  readonly subscribedTopicRegex: string | null
  readonly serverAssignor: string | null
  readonly topicPartitions: readonly TopicPartitions[] | null
  /** The rebalance cause to record when the broker sends a leave heartbeat on a member's behalf. Default: 'left'. */
  readonly leaveCause?: RebalanceCause
}

export interface ConsumerHeartbeatResponse {
  readonly memberId: string
  readonly memberEpoch: number
  readonly heartbeatIntervalMs: number
  /** The member's assignment, or null if it has not changed. */
  readonly assignment: readonly TopicPartitions[] | null
}

// ---- committed offsets ------------------------------------------------------------------------------------

export interface OffsetToCommit {
  /** True if the client continues after UNKNOWN_TOPIC_ID. The offset is then stored for an undelete nevertheless. */
  readonly ignoresDeletion?: boolean
  readonly topic: string
  /**
   * The expected id of `topic`. The offset is rejected if the topic has a different id. Not checked if absent or empty.
   */
  readonly topicId?: string | undefined
  readonly partition: number
  readonly offset: number
  /** The leader epoch of the last consumed record, or -1 if it is unknown. */
  readonly leaderEpoch: number
  readonly metadata: string
}

export interface CommitRequest {
  readonly groupId: string
  readonly memberId: string
  readonly groupInstanceId: string | null
  /**
   * The generation in a classic group, or the member epoch in a consumer protocol group. It is -1 if the caller is not
   * a member, such as a standalone consumer or an admin tool.
   */
  readonly generationIdOrMemberEpoch: number
  /** The retention time that an old client requested, or -1 to use the broker's setting. */
  readonly retentionTimeMs: number
  /**
   * True for TxnOffsetCommit. Unlike a regular commit, it is accepted during a rebalance, and it needs no member id
   * even if the group has members.
   */
  readonly isTxnOffsetCommit?: boolean
  /** True if the request version is too old for members that use the consumer protocol. */
  readonly isClassicOnly?: boolean
  /** True for a gRPC member. Unlike a Kafka consumer, it never takes a position over to a topic's replacement. */
  readonly hasPositionsByTopicId?: boolean
  /** The id of a Kafka client. */
  readonly clientId?: string
  readonly offsets: readonly OffsetToCommit[]
}

export interface PartitionCommitResult {
  readonly topic: string
  readonly partition: number
  readonly fault: Fault | undefined
}

export interface OffsetFetchRequest {
  readonly groupId: string
  /** The member id. Membership is not checked if this is null and `memberEpoch` is -1. */
  readonly memberId: string | null
  readonly memberEpoch: number
  /** The id of a Kafka client, which may be a member without saying so. */
  readonly clientId?: string
  /** The partitions to fetch, or null for all partitions that have a committed offset. */
  readonly partitions: readonly { readonly topic: string; readonly partition: number }[] | null
  /** If true, a partition with a pending transactional offset fails with UNSTABLE_OFFSET_COMMIT. */
  readonly requireStable?: boolean
}

/** The member fields of an `OffsetFetchRequest` from a caller that is not a group member, such as an admin tool. */
export const NOT_A_MEMBER = { memberId: null, memberEpoch: -1 } as const

export interface FetchedOffset {
  readonly topic: string
  readonly partition: number
  /** The committed offset, or -1 if there is none. */
  readonly offset: number
  readonly leaderEpoch: number
  readonly metadata: string
  /** Set if the offset could not be returned. */
  readonly fault?: Fault | undefined
}

/** True if the offset was withheld because an unfinished transaction has committed another one. */
export function isPending({ fault }: FetchedOffset): boolean {
  return fault?.code === ErrorCode.UNSTABLE_OFFSET_COMMIT
}

// ---- administration ---------------------------------------------------------------------------------------

export type GroupType = 'classic' | 'consumer' | 'share'

/** The states of a group, with the names that Kafka uses. */
export type GroupState =
  'PreparingRebalance' | 'CompletingRebalance' | 'Stable' | 'Dead' | 'Empty' | 'Assigning' | 'Reconciling'

/** How much a group with committed offsets is in use. */
export interface GroupActivity {
  readonly groupId: string
  readonly hasMembers: boolean
  /** See id-limit.ts. */
  readonly isProvisional: boolean
  /** The wall-clock time at which the group last committed an offset or lost its last member. */
  readonly usedMs: number
}

export interface GroupListing {
  readonly groupId: string
  readonly protocolType: string
  readonly groupState: GroupState
  readonly groupType: GroupType
}

export interface MemberDescription {
  readonly memberId: string
  readonly instanceId: string | null
  readonly clientId: string
  readonly clientHost: string
  /** The member epoch, or -1 in a classic group. */
  readonly memberEpoch: number
  readonly rackId: string | null
  readonly subscribedTopicNames: readonly string[]
  readonly subscribedTopicRegex: string | null
  /** The partitions that the member currently owns, grouped by topic name. */
  readonly assignment: readonly { readonly topic: string; readonly partitions: readonly number[] }[]
  /** The partitions that the member will own after the current rebalance. Equals `assignment` in a classic group. */
  readonly targetAssignment: MemberDescription['assignment']
  /** The raw protocol metadata and assignment. Set only in a classic group. */
  readonly classic: { readonly metadata: Uint8Array; readonly assignment: Uint8Array } | undefined
  /** True if the member uses the classic protocol, which is also possible in a `consumer` group during migration. */
  readonly isClassic: boolean
}

/** One rebalance, from the event that triggered it until all members had their partitions. */
export interface RebalanceSummary {
  /** The wall-clock time at which the rebalance started. */
  readonly startedMs: number
  /** The duration of the rebalance, or -1 if it is still in progress. */
  readonly durationMs: number
  readonly cause: RebalanceCause
  /** The id of the member that triggered the rebalance. Empty if no member did. */
  readonly memberId: string
  /** The resulting generation or group epoch. */
  readonly epoch: number
  /** The number of members after the rebalance. */
  readonly members: number
}

export type RebalanceCause =
  'joined' | 'left' | 'timed out' | 'disconnected' | 'subscription changed' | 'topics changed' | 'restarted'

export interface GroupDescription extends GroupListing {
  /** The generation of a classic group, or the group epoch of a consumer protocol group. */
  readonly epoch: number
  /** The epoch of the target assignment, or -1 in a classic group. */
  readonly assignmentEpoch: number
  /** The selected protocol of a classic group, or the server-side assignor. Empty if there is none. */
  readonly assignor: string
  readonly members: readonly MemberDescription[]
  /** The most recent rebalances since this broker became the coordinator, oldest first. */
  readonly rebalances: readonly RebalanceSummary[]
}
