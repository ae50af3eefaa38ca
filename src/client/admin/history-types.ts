// The public types of the SDK for the metadata history.

import type { HistoryCause, HistoryType } from '../../lib/base/history-kinds.ts'
import type { TopicPartition } from '../../lib/base/topic-partition.ts'
import type { DataLoss } from './loss-types.ts'

export type { HistoryCause, HistoryType } from '../../lib/base/history-kinds.ts'

/** Selects entries of the history. An entry must match every filter that is set. */
export interface HistoryQuery {
  /**
   * Selects the entries about this topic, including earlier topics of the same name. An entry about many topics, such
   * as a failover, is narrowed to this one.
   */
  readonly topic?: string | undefined
  /** Narrows the entries of `topic` to one partition. Entries about the whole topic still match. */
  readonly partition?: number | undefined
  /** Selects the entries about this broker, those that it caused, and those in which it gained or lost a role. */
  readonly broker?: number | undefined
  readonly types?: readonly HistoryType[] | undefined
  /** The earliest time, in milliseconds since the Unix epoch. */
  readonly sinceMs?: number | undefined
  /** The latest time, in milliseconds since the Unix epoch. */
  readonly untilMs?: number | undefined
  /** The maximum number of entries, from 1 to 1,000. Default: 100. A page of large entries may have fewer. */
  readonly limit?: number | undefined
  /** Selects the entries whose id is lower. Pass the `next` of a page to get the following page. */
  readonly before?: number | undefined
}

/**
 * The change of one partition. `before` and `after` are broker ids: the leader for `leader-changed` (empty if there is
 * none), the ISR for `isr-changed`, and the replicas for a move.
 */
export interface HistoryPartition extends TopicPartition {
  readonly before: readonly number[]
  readonly after: readonly number[]
  /** True if the new leader was not in the ISR, so that acknowledged records may have been lost. */
  readonly unclean: boolean
  /** For `isr-changed`, the eligible leader replicas after the change, if there are any. */
  readonly eligible?: readonly number[]
}

/** The change of one setting or quota. A value is absent if it was not set. Long values are shortened. */
export interface HistorySetting {
  readonly key: string
  readonly before?: string
  readonly after?: string
}

export interface HistoryEntry {
  /** Increases with every entry. */
  readonly id: number
  /** The time on the active controller's clock, in milliseconds since the Unix epoch. */
  readonly timeMs: number
  readonly type: HistoryType
  readonly cause: HistoryCause
  /** A sentence that says what changed and why. It contains names that users chose, and its wording may change. */
  readonly message: string
  /**
   * The principal that requested the change, such as `User:alice`. Absent if the cluster made the change by itself.
   * Other principals than the caller's are shown only with DESCRIBE permission on the cluster.
   */
  readonly principal?: string
  /** The address from which `principal` connected. */
  readonly host?: string
  /** The protocol of the request. */
  readonly protocol?: 'grpc' | 'kafka'
  /** The topic, if the entry is about exactly one. */
  readonly topic?: string
  /** The id of a topic that was created or deleted. */
  readonly topicId?: string
  /** The broker that the entry is about, or whose failure or return caused it. */
  readonly broker?: number
  readonly controller?: number
  readonly group?: string
  readonly user?: string
  /** The first 100 partitions whose leader, ISR or replicas changed. */
  readonly partitions: readonly HistoryPartition[]
  /** The number of partitions that were changed, created or deleted. */
  readonly partitionCount: number
  readonly settings: readonly HistorySetting[]
  /** The first 100 losses of a `data-loss` or `data-loss-acknowledged` entry. */
  readonly losses?: readonly DataLoss[]
}

export interface HistoryPage {
  /** The entries, newest first. */
  readonly entries: readonly HistoryEntry[]
  /** Set if there are more entries. Pass it as `before`. */
  readonly next?: number
  /** Set if old entries of the requested types have been discarded. None that is newer than this time is missing. */
  readonly completeSinceMs?: number
}

export interface HistoryAdmin {
  /**
   * Lists changes to the cluster's metadata with their time, cause and principal, newest first. Omits whatever the
   * caller may not describe. Rejects with INVALID_REQUEST below feature level 2, and with UNSUPPORTED_VERSION if the
   * request reaches a node of release 0.2.
   */
  listHistory(query?: HistoryQuery): Promise<HistoryPage>
}
