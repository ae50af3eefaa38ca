// What the coordinator asks of every group, whichever protocol its members speak.

import type { Fault } from '../../src/base/error-code.ts'
import type { GroupRecord } from './group-records.ts'
import type { CommitRequest, GroupDescription, GroupState, GroupType, OffsetFetchRequest } from './requests.ts'

export interface Group {
  readonly id: string
  readonly type: GroupType
  readonly state: GroupState
  /** `consumer` when its members read topics; empty while nobody has joined. */
  readonly protocolType: string
  /** When the last member left, wall clock; undefined while there are members, or when there never was one. */
  readonly emptySinceMs: number | undefined
  /** Undefined when the subscriptions cannot be read, so that any topic may be in use. */
  subscribedTopics(): ReadonlySet<string> | undefined
  /** Why this request may not commit offsets. A member that may is alive. */
  checkCommit(request: CommitRequest): Fault | undefined
  /** Why this request may not read committed offsets. */
  checkFetch(request: Omit<OffsetFetchRequest, 'partitions'>): Fault | undefined
  describe(): GroupDescription
  /** The records that remove this group, without its offsets. */
  tombstones(): readonly GroupRecord[]
  /** The group is gone, or this broker is no longer its coordinator: whoever waits gets `fault`. */
  stop(fault: Fault): void
}
