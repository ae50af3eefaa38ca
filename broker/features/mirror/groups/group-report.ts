// The outcome of one round of copying a mirror's groups.

import type { Fault } from '../../../../src/lib/base/error-code.ts'

/**
 * - `copied`: the offsets here are those that were read from the source.
 * - `behind`: an offset is ahead of the copied records, or is pending in an open transaction at the source.
 * - `moved`: the group consumes from this cluster, so its offsets are no longer copied.
 * - `failed`: the offsets could not be read or stored.
 */
export type GroupCopyState = 'copied' | 'behind' | 'moved' | 'failed'

export interface GroupProgress {
  readonly group: string
  /** True for a queue (share group). */
  readonly isQueue: boolean
  readonly state: GroupCopyState
  /** Explains the state. For `copied`, it is empty or a warning. */
  readonly reason: string
  /** Set, whatever the state, if a queue's settings in this cluster override the source or have been replaced. */
  readonly settingsWarning?: string
  /** True if the group had members at the source before its offsets were read, or keeps committing without members. */
  readonly isActive: boolean
  /** The mirrored topics in which the group has offsets at the source. */
  readonly topics: readonly string[]
}

export interface GroupReport {
  /** The selected groups that have offsets in the mirrored topics, or whose offsets could not be read. */
  readonly groups: readonly GroupProgress[]
  /** Set if groups may be missing from the list. */
  readonly fault: Fault | undefined
}
