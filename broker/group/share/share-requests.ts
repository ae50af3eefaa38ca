// The requests and responses of the group coordinator for share groups.

import type { Fault } from '../../../src/lib/base/error-code.ts'
import type { TopicPartition } from '../../../src/lib/base/topic-partition.ts'
import type { GroupListing, MemberDescription } from '../requests.ts'
import type { DeliveryState } from './delivery-state.ts'

/** A ShareGroupHeartbeat request. A null field has not changed since the last heartbeat. */
export interface ShareHeartbeat {
  readonly groupId: string
  readonly memberId: string
  /** The member epoch, or 0 to join, or -1 to leave. */
  readonly memberEpoch: number
  readonly rackId: string | null
  readonly subscribedTopicNames: readonly string[] | null
  /** Set only for a worker. The streams of a worker have the same member id, and may overlap. */
  readonly streamId?: string
}

export interface ShareMemberDescription
  extends Pick<
    MemberDescription,
    'memberId' | 'memberEpoch' | 'clientId' | 'clientHost' | 'rackId' | 'subscribedTopicNames' | 'assignment'
  > {
  /** True for a gRPC worker, which is assigned all partitions of its topics. */
  readonly isWorker: boolean
}

export interface ShareGroupDescription extends GroupListing {
  readonly epoch: number
  readonly members: readonly ShareMemberDescription[]
}

export interface VisibleShareGroup extends ShareGroupDescription {
  /** True if a topic was removed from an assignment, because the caller may not describe it. */
  readonly hasHiddenAssignments: boolean
}

export interface SharePartitionState extends TopicPartition {
  readonly topicId: string
  /** The epoch of the last leader that opened the state, or 0. */
  readonly leaderEpoch: number
  /** Undefined if the group has no position in the partition yet. */
  readonly state: DeliveryState | undefined
  /** True if the partition has no position yet, but will start at offset 0, because it was added to the topic later. */
  readonly isAdded?: boolean
  /** See `ShareStateRecord.isForWorkers`. */
  readonly isForWorkers?: true
  /** See `areUnclaimed`. */
  readonly isUnclaimed?: true
  /** True if the topic is mirrored, and the queue has not been used or reset in it here. */
  readonly isCopy?: true
}

/** A partition leader's request to open, write or confirm a state. replica.proto describes the fields. */
export interface ShareStateUpdate {
  readonly topicId: string
  readonly partition: number
  readonly leaderEpoch: number
  readonly owner: number
  readonly sequence: number
  readonly state: Uint8Array
  readonly pages: readonly SharePage[]
  readonly isStaged: boolean
  readonly baseSequence: number
  readonly loadedPages: number
}

export interface SharePage {
  readonly kind: number
  readonly number: number
  readonly content: Uint8Array
}

/** The response to an update. It is empty unless the update opens the state. */
export interface OpenedState {
  readonly state: Uint8Array
  readonly pages: readonly SharePage[]
  readonly hasMorePages: boolean
  readonly isForWorkers?: boolean | undefined
  /** See `SharePartitionState.isCopy`. */
  readonly isCopy?: boolean | undefined
}

export const NO_STATE = new Uint8Array(0)
export const NOT_OPENED: OpenedState = { state: NO_STATE, pages: [], hasMorePages: false }

export interface SharePosition extends TopicPartition {
  /** The first offset to deliver, or -1 to start again as `share.auto.offset.reset` specifies. */
  readonly offset: number
  /** Set if the queue is new or has had workers. Its jobs are held before a worker starts. */
  readonly isForWorkers?: true
}

export interface ShareTopicResult {
  readonly topic: string
  readonly fault: Fault | undefined
}
