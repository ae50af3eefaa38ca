// The public types of the SDK for consumer groups.

import type { WeirError } from '../../base/error-code.ts'
import type { TopicPartition } from '../../base/topic-partition.ts'

export interface GroupListing {
  readonly group: string
  /** Empty, PreparingRebalance, CompletingRebalance, Assigning, Reconciling, Stable or Dead. */
  readonly state: string
  /** Which of Kafka's protocols its members speak: classic or consumer. */
  readonly type: string
  /** `consumer` for groups that read topics. */
  readonly protocolType: string
  /** Id of the broker that keeps the group. */
  readonly coordinator: number
}

export interface GroupMember {
  readonly memberId: string
  /** Empty = none: it gets a new place each time it starts. */
  readonly instanceId: string
  readonly clientId: string
  /** Address of its machine. */
  readonly host: string
  readonly topics: readonly string[]
  readonly partitions: readonly TopicPartition[]
}

export interface GroupLag extends TopicPartition {
  /** Committed, the next record to read; -1 = nothing is committed. */
  readonly offset: number
  readonly logStartOffset: number
  readonly highWatermark: number
  /** Records that can be read and are not; without a committed offset, all. */
  readonly records: number
  /** Age of the oldest of them, ms; 0 when there are none, -1 when it has no timestamp. */
  readonly behindMs: number
  /** The member that reads the partition; empty = none. */
  readonly memberId: string
  /** Why the partition cannot be asked now. Then all numbers but `offset` are -1. */
  readonly error: WeirError | undefined
}

export interface Rebalance {
  /** Milliseconds since the Unix epoch. */
  readonly started: number
  /** -1 = under way. */
  readonly durationMs: number
  /** joined, left, timed out, disconnected, subscription changed, topics changed or restarted. */
  readonly cause: string
  /** The member that caused it; empty = none. */
  readonly memberId: string
  /** Members at its end. */
  readonly members: number
}

export interface GroupDescription extends GroupListing {
  readonly assignor: string
  readonly members: readonly GroupMember[]
  /** All that the group has committed or reads. */
  readonly partitions: readonly GroupLag[]
  /** Oldest first; since the coordinator took over the group. */
  readonly rebalances: readonly Rebalance[]
}

/** A position, or so many records on from the committed offset (back, if negative). */
export type ResetTarget = 'start' | 'end' | number | { readonly timestamp: number } | { readonly shift: number }

export interface GroupResetOptions {
  /** Without `partition`: each of the topic. Default: all that the group has committed. */
  readonly partitions?: readonly { readonly topic: string; readonly partition?: number }[]
  /** Default false: only say what would change. */
  readonly execute?: boolean
}

export interface GroupReset {
  readonly partitions: readonly (TopicPartition & {
    /** -1 = nothing was committed. */
    readonly oldOffset: number
    readonly newOffset: number
    readonly error: WeirError | undefined
  })[]
  /** While there are any, nothing can be changed. */
  readonly members: readonly GroupMember[]
}
