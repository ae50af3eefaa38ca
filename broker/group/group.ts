// The interface that classic groups and consumer protocol groups have in common.

import type { Fault } from '../../src/lib/base/error-code.ts'
import type { StringSet } from '../../src/lib/base/string-map.ts'
import type { GroupRecord } from './group-records.ts'
import type { CommitRequest, GroupDescription, GroupState, GroupType, OffsetFetchRequest } from './requests.ts'

export interface Group {
  readonly id: string
  readonly type: GroupType
  readonly state: GroupState
  /** The protocol type, which is `consumer` for a group of consumers. Empty if no member has ever joined. */
  readonly protocolType: string
  /** The wall-clock time at which the last member left. Undefined if the group has members or has never had any. */
  readonly emptySinceMs: number | undefined
  /** An estimate of the group's memory without its offsets, in bytes. */
  readonly bytes: number
  readonly hasFranzGoMember: boolean
  /** Returns the subscribed topics, or undefined if the subscriptions cannot be decoded and any topic may be in use. */
  subscribedTopics(): StringSet | undefined
  /**
   * Returns an error if the request is not allowed to commit offsets. In a classic group, a commit also renews the
   * member's session.
   */
  checkCommit(request: CommitRequest): Fault | undefined
  /** Returns an error if the request is not allowed to fetch committed offsets. */
  checkFetch(request: Omit<OffsetFetchRequest, 'partitions'>): Fault | undefined
  describe(): GroupDescription
  /** Returns the tombstones that delete this group, excluding its offsets. */
  tombstones(): readonly GroupRecord[]
  /** Called when the group is deleted or this broker stops coordinating it. Pending requests fail with `fault`. */
  stop(fault: Fault): void
}
