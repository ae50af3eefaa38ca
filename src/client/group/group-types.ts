// The public types of the SDK for consumer groups.

import type { WeirError } from '../../lib/base/error-code.ts'
import type { TopicPartition } from '../../lib/base/topic-partition.ts'

export interface GroupListing {
  readonly group: string
  /** The group state: Empty, PreparingRebalance, CompletingRebalance, Assigning, Reconciling, Stable or Dead. */
  readonly state: string
  /** The Kafka group protocol in use: `classic` or `consumer` (KIP-848). */
  readonly type: string
  /** The protocol type, which is `consumer` for groups that consume topics. */
  readonly protocolType: string
  /** The broker id of the group coordinator. */
  readonly coordinator: number
}

/** Selects the groups for `summarizeGroups`. By default, all groups are selected. */
export interface GroupSelection {
  /** Selects the groups that subscribe to this topic or have a committed offset in it. */
  readonly topic?: string
  /** Selects up to 1,000 groups by name. Names that do not exist are ignored. */
  readonly groups?: readonly string[]
}

export interface GroupSummary extends GroupListing {
  /** The number of members. */
  readonly members: number
  /** The topics to which the group subscribes, or in which it has a committed offset. */
  readonly topics: readonly string[]
  /**
   * The number of partitions that are assigned or have a committed offset. If a topic is selected, this field and the
   * following ones cover only that topic.
   */
  readonly partitions: number
  /** The total lag in records. It may include transaction markers, but is 0 once every record has been consumed. */
  readonly lag: number
  /** The number of partitions that are missing from `lag` because their leaders are unavailable. */
  readonly unavailablePartitions: number
  /** The number of partitions that are missing from `lag` because they have records but no committed offset. */
  readonly uncommittedPartitions: number
}

export interface GroupMember {
  readonly memberId: string
  /** The instance id of a static member, or an empty string for a dynamic member. */
  readonly instanceId: string
  readonly clientId: string
  /** The address from which the member connected. */
  readonly host: string
  readonly topics: readonly string[]
  readonly partitions: readonly TopicPartition[]
}

/** The consumer lag of a group in one partition. */
export interface GroupLag extends TopicPartition {
  /** The committed offset, which is the next record to read, or -1 if no offset is committed. */
  readonly offset: number
  readonly logStartOffset: number
  readonly highWatermark: number
  /** The lag in records. If no offset is committed, this is the number of all readable records. */
  readonly records: number
  /**
   * The age of the oldest unread record, in milliseconds. The value is 0 if there is no lag, and -1 if that record has
   * no timestamp.
   */
  readonly behindMs: number
  /** The member to which the partition is assigned, or an empty string if it is unassigned. */
  readonly memberId: string
  /**
   * Set if the lag could not be determined. In that case `logStartOffset`, `highWatermark`, `records` and `behindMs`
   * are -1.
   */
  readonly error: WeirError | undefined
}

export interface Rebalance {
  /** The start time, in milliseconds since the Unix epoch. */
  readonly started: number
  /** The duration in milliseconds, or -1 if the rebalance is still in progress. */
  readonly durationMs: number
  /**
   * The trigger: `joined`, `left`, `timed out`, `disconnected`, `subscription changed`, `topics changed` or
   * `restarted`.
   */
  readonly cause: string
  /** The member that triggered the rebalance, or an empty string if no member did. */
  readonly memberId: string
  /** The number of members at the end of the rebalance. */
  readonly members: number
}

export interface GroupDescription extends GroupListing {
  readonly assignor: string
  readonly members: readonly GroupMember[]
  /** The lag of every partition that has a committed offset or is assigned to a member. */
  readonly partitions: readonly GroupLag[]
  /** The recent rebalances since the current coordinator took over the group, oldest first. */
  readonly rebalances: readonly Rebalance[]
}

/** The target of an offset reset: a position, or a `shift` relative to the committed offset (negative to rewind). */
export type ResetTarget = 'start' | 'end' | number | { readonly timestamp: number } | { readonly shift: number }

export interface GroupResetOptions {
  /**
   * The partitions to reset. An entry without `partition` selects all partitions of its topic. Default: every partition
   * that has a committed offset.
   */
  readonly partitions?: readonly { readonly topic: string; readonly partition?: number }[]
  /** If true, the offsets are changed. Default: false, which is a dry run that only reports the new offsets. */
  readonly execute?: boolean
}

export interface GroupReset {
  /**
   * For a queue, how many finished or dead jobs run again. It is an upper bound, which includes skipped records and
   * offsets without a record. Absent with brokers before 0.5.
   */
  readonly replayed?: number
  readonly partitions: readonly (TopicPartition & {
    /** The previously committed offset, or -1 if there was none. */
    readonly oldOffset: number
    readonly newOffset: number
    readonly error: WeirError | undefined
  })[]
  /** The active members of the group. Offsets can be reset only if this list is empty. */
  readonly members: readonly GroupMember[]
}
