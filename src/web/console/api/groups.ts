// The JSON types of the routes for consumer groups.

import type { GroupListing, GroupMember, GroupSummary, Rebalance } from '../../../client/types.ts'
import type { Page } from './responses.ts'

export type { Rebalance } from '../../../client/types.ts'

/** The filters of the group list. `rebalancing` covers every state between Stable and Empty. */
export type GroupFilter = 'stable' | 'rebalancing' | 'empty'

export interface GroupRow extends GroupListing {
  /** Absent if the user may list the group but not describe it. `topics` has only the first few names. */
  readonly summary?: Omit<GroupSummary, keyof GroupListing> & { readonly topicCount: number }
}

/** `GET /groups?state=&topic=` */
export interface GroupList extends Page<GroupRow> {
  /** The number of groups in each state, before filtering. */
  readonly counts: Readonly<Record<GroupFilter, number>>
}

/** `GET /group?id=` */
export interface GroupOverview extends GroupListing {
  readonly assignor: string
  readonly members: number
  readonly partitions: number
  /** The partitions that are missing from `lag`, because their leaders are unavailable. */
  readonly unavailablePartitions: number
  /** The partitions that are missing from `lag`, because they have records but no committed offset. */
  readonly uncommittedPartitions: number
  readonly lag: number
  /** The age of the oldest unread record. */
  readonly behindMs: number
  /** Sorted by name. */
  readonly topics: readonly { readonly topic: string; readonly lag: number }[]
  /** Newest first. */
  readonly rebalances: readonly Rebalance[]
}

/** An item of `GET /group/partitions?id=`. A number is absent if it is unknown. */
export interface GroupPartitionRow {
  readonly topic: string
  readonly partition: number
  readonly offset?: number | undefined
  readonly logStartOffset?: number | undefined
  readonly highWatermark?: number | undefined
  readonly lag?: number | undefined
  readonly behindMs?: number | undefined
  readonly member?: Pick<GroupMember, 'memberId' | 'clientId' | 'host'> | undefined
  /** The reason why the lag is unknown. */
  readonly error?: string | undefined
}

/** An item of `GET /group/members?id=`. */
export interface GroupMemberRow extends Omit<GroupMember, 'partitions' | 'topics'> {
  readonly partitions: number
  readonly lag: number
  /** True if `lag` leaves out a partition that has records but no committed offset. */
  readonly lacksCommit?: boolean
  /** The first few topics of the assignment, each with its partitions as ranges, such as "0–3, 7". */
  readonly assignment: readonly { readonly topic: string; readonly partitions: string }[]
  readonly topicCount: number
}

/** The body of `POST /group/reset` and `POST /group/reset/preview`. */
export interface ResetRequest {
  readonly id: string
  readonly to: 'start' | 'end' | 'timestamp' | 'offset' | 'shift'
  /** Required unless `to` is `start` or `end`. */
  readonly value?: number | undefined
  /** Default: every partition that has a committed offset. */
  readonly topic?: string | undefined
  readonly partition?: number | undefined
  /** The `revision` of a preview. If it is no longer current, the reset fails with status 409. */
  readonly revision?: string | undefined
}

export interface ResetRow {
  readonly topic: string
  readonly partition: number
  readonly oldOffset?: number | undefined
  readonly newOffset?: number | undefined
  readonly error?: string | undefined
}

/** The failed partitions come first, and then those with the largest change. */
export interface ResetResult extends Page<ResetRow> {
  /** The number of offsets by which partitions move back and forward, in total. */
  readonly rewound: number
  readonly skipped: number
  readonly failed: number
  /** Identifies the partitions that can be reset, and their committed offsets. */
  readonly revision: string
  /** The number of active members, which prevent a reset. */
  readonly members: number
}
