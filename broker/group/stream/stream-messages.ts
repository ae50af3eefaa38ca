// The messages that a stream member exchanges with its client. The gRPC listener translates them to and from the
// messages of `Groups.Join`.

import type { Fault } from '../../../src/lib/base/error-code.ts'
import type { TopicPartition } from '../../../src/lib/base/topic-partition.ts'

/** A partition that is assigned to, or revoked from, a stream member. */
export interface MemberPartition extends TopicPartition {
  /** Absent or empty if the client identifies the topic by name only. */
  readonly topicId?: string | undefined
}

export interface AssignedOffset extends MemberPartition {
  /** The group's committed offset for the partition, or -1 if there is none. */
  readonly offset: number
}

/** The first message of a stream. An empty string means that the field is not set. */
export interface StreamJoinRequest {
  readonly group: string
  readonly memberId: string
  readonly instanceId: string
  readonly clientId: string
  readonly rack: string
  readonly topics: readonly string[]
  readonly topicRegex: string
  /** The partitions that the client received on its previous stream and is still consuming. */
  readonly partitions: readonly MemberPartition[]
  /** 0 selects the default rebalance timeout. */
  readonly rebalanceTimeoutMs: number
  /** Undefined for a client that sends no heartbeats. */
  readonly sessionTimeoutMs?: number | undefined
  /** The lowest commit sequence number that the member accepts. */
  readonly nextCommitSequence?: number | undefined
}

/** A message to the client: an assignment change, a heartbeat acknowledgment, or the error that closes the stream. */
export interface MemberUpdate {
  readonly fault: Fault | undefined
  readonly memberId: string
  /**
   * The sequence number of this assignment change, or 0 if the message carries no change. The client sends this number
   * back to confirm the change.
   */
  readonly number: number
  readonly revoked: readonly MemberPartition[]
  readonly assigned: readonly AssignedOffset[]
  /** Set if other members may already own the revoked partitions. */
  readonly lost?: true
  /** The number of the client's latest heartbeat. Undefined for a client that sends no heartbeats. */
  readonly heartbeat: number | undefined
}

/** The sending side of a client's stream. */
export interface MemberStream {
  /** Queues a message. Returns false if the send buffer is full; the listener then calls `onDrain` on the member. */
  send(update: MemberUpdate): boolean
  end(): void
}
