// What clients ask of a group coordinator, and what they get, for both protocols and all listeners. Fields are named as
// in Kafka's messages, so that requests of its protocol need no translation.

import type { Fault } from '../../src/base/error-code.ts'
import type { Principal } from '../../src/base/principal.ts'
import type { TopicPartitions } from './group-records.ts'

/** Who asks, as far as a group keeps it. */
export interface GroupClient {
  readonly protocol: 'kafka' | 'grpc'
  readonly principal: Principal
  readonly clientId: string
  /** Address without port. */
  readonly host: string
  /** Aborted when the client's connection or stream is closed: with AUTHENTICATION_ENDED if that was the cause. */
  readonly signal: AbortSignal
  /** Whether the client has connected again after `signal` was aborted. */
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
  /** Empty = a new member. */
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly protocolType: string
  /** In the order that the member prefers. */
  readonly protocols: readonly ClassicProtocol[]
  readonly reason: string | null
  /** A new dynamic member first gets an id, and joins with it (from version 4 on). */
  readonly requiresKnownMemberId: boolean
  /** The client understands `skipAssignment` (from version 9 on). */
  readonly supportsSkippingAssignment: boolean
}

export interface JoinedMember {
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly metadata: Uint8Array
}

export interface ClassicJoinResponse {
  readonly fault: Fault | undefined
  /** With MEMBER_ID_REQUIRED: the id to join with. */
  readonly memberId: string
  readonly generationId: number
  readonly protocolType: string | null
  readonly protocolName: string | null
  readonly leader: string
  readonly skipAssignment: boolean
  /** Only the leader gets them. */
  readonly members: readonly JoinedMember[]
}

/** A member of a classic group, as its requests name it. */
export interface MemberIdentity {
  readonly groupId: string
  readonly generationId: number
  readonly memberId: string
  readonly groupInstanceId: string | null
}

export interface ClassicSyncRequest extends MemberIdentity {
  /** Null = unchecked. */
  readonly protocolType: string | null
  readonly protocolName: string | null
  /** From the leader only. */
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

// ---- new protocol -----------------------------------------------------------------------------------------

/** Null fields have not changed since the last heartbeat. */
export interface ConsumerHeartbeat {
  readonly groupId: string
  readonly memberId: string
  /** 0 = join, -1 = leave, -2 = a static member that will come back. */
  readonly memberEpoch: number
  readonly instanceId: string | null
  readonly rackId: string | null
  /** -1 = unchanged. */
  readonly rebalanceTimeoutMs: number
  readonly subscribedTopicNames: readonly string[] | null
  readonly subscribedTopicRegex: string | null
  readonly serverAssignor: string | null
  readonly topicPartitions: readonly TopicPartitions[] | null
  /** Why the member leaves, when a listener leaves on its behalf. Default 'left'. */
  readonly leaveCause?: RebalanceCause
}

export interface ConsumerHeartbeatResponse {
  readonly memberId: string
  readonly memberEpoch: number
  readonly heartbeatIntervalMs: number
  /** Null = unchanged. */
  readonly assignment: readonly TopicPartitions[] | null
}

// ---- committed offsets ------------------------------------------------------------------------------------

export interface OffsetToCommit {
  readonly topic: string
  /** Unless absent or empty, the offset is rejected when `topic` no longer has this id. */
  readonly topicId?: string | undefined
  readonly partition: number
  readonly offset: number
  /** -1 = unknown. */
  readonly leaderEpoch: number
  readonly metadata: string
}

export interface CommitRequest {
  readonly groupId: string
  readonly memberId: string
  readonly groupInstanceId: string | null
  /** Generation, or member epoch in a group of the new protocol; -1 = no member: a simple consumer, or an admin. */
  readonly generationIdOrMemberEpoch: number
  /** From old clients; -1 = the broker's setting. */
  readonly retentionTimeMs: number
  /** Kafka's TxnOffsetCommit is accepted during a rebalance, and without a member while the group has members. */
  readonly isTxnOffsetCommit?: boolean
  /** The request has a version that members of the new group protocol may not use. */
  readonly isClassicOnly?: boolean
  readonly offsets: readonly OffsetToCommit[]
}

export interface PartitionCommitResult {
  readonly topic: string
  readonly partition: number
  readonly fault: Fault | undefined
}

export interface OffsetFetchRequest {
  readonly groupId: string
  /** Null = unchecked, as `memberEpoch` -1. */
  readonly memberId: string | null
  readonly memberEpoch: number
  /** Null = all that are committed. */
  readonly partitions: readonly { readonly topic: string; readonly partition: number }[] | null
  /** Refuses partitions for which an open transaction has another offset. */
  readonly requireStable?: boolean
}

/** The member fields of an `OffsetFetchRequest` from a caller that is not a group member, such as an admin tool. */
export const NOT_A_MEMBER = { memberId: null, memberEpoch: -1 } as const

export interface FetchedOffset {
  readonly topic: string
  readonly partition: number
  /** -1 = nothing is committed. */
  readonly offset: number
  readonly leaderEpoch: number
  readonly metadata: string
  /** Why it is not told. */
  readonly fault?: Fault | undefined
}

// ---- administration ---------------------------------------------------------------------------------------

export type GroupType = 'classic' | 'consumer'

/** As Kafka names them. */
export type GroupState =
  'PreparingRebalance' | 'CompletingRebalance' | 'Stable' | 'Dead' | 'Empty' | 'Assigning' | 'Reconciling'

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
  /** -1 in classic groups. */
  readonly memberEpoch: number
  readonly rackId: string | null
  readonly subscribedTopicNames: readonly string[]
  readonly subscribedTopicRegex: string | null
  /** What it has now, by topic name. */
  readonly assignment: readonly { readonly topic: string; readonly partitions: readonly number[] }[]
  /** What it will have after the rebalance under way. The same as `assignment` in classic groups. */
  readonly targetAssignment: MemberDescription['assignment']
  /** Only in classic groups: bytes of the client's own protocol. */
  readonly classic: { readonly metadata: Uint8Array; readonly assignment: Uint8Array } | undefined
  /** Whether a member of a `consumer` group speaks the classic protocol. */
  readonly isClassic: boolean
}

/** One rebalance, from its cause until all members had their partitions. */
export interface RebalanceSummary {
  /** Wall clock. */
  readonly startedMs: number
  /** -1 = under way. */
  readonly durationMs: number
  readonly cause: RebalanceCause
  /** The member that caused it; empty = none. */
  readonly memberId: string
  /** Generation or group epoch to which it led. */
  readonly epoch: number
  /** Members in the end. */
  readonly members: number
}

export type RebalanceCause =
  'joined' | 'left' | 'timed out' | 'disconnected' | 'subscription changed' | 'topics changed' | 'restarted'

export interface GroupDescription extends GroupListing {
  /** Generation or group epoch. */
  readonly epoch: number
  /** -1 in classic groups. */
  readonly assignmentEpoch: number
  /** Protocol that the members chose, or the server's assignor; empty = none. */
  readonly assignor: string
  readonly members: readonly MemberDescription[]
  /** Oldest first; since this broker became the coordinator. */
  readonly rebalances: readonly RebalanceSummary[]
}
