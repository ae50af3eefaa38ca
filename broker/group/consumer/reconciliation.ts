// Moves a consumer protocol member from its current assignment to its target assignment. The member first revokes the
// partitions it is losing, then receives new ones as their previous owners release them. A partition therefore never
// has two owners.

import {
  countOf,
  difference,
  filterPartitions,
  intersection,
  samePartitions,
  union,
  type PartitionFilter,
  type Partitions
} from './partition-sets.ts'
import { MemberState, type CurrentAssignment } from '../group-records.ts'

export interface ReconciliationInput {
  readonly current: CurrentAssignment
  readonly target: Partitions
  /** The epoch of `target`. */
  readonly assignmentEpoch: number
  /** The partitions that the member reports as owned, or null if the request omits them. */
  readonly owned: Partitions | null
  /** Returns true if no other member owns the partition. A partition that is pending revocation is still owned. */
  readonly isFree: PartitionFilter
}

/** The assignment of a member that has just joined. */
export const UNASSIGNED: CurrentAssignment = {
  memberEpoch: 0,
  previousMemberEpoch: 0,
  state: MemberState.stable,
  assignedPartitions: [],
  partitionsPendingRevocation: []
}

export function isReconciled({ memberEpoch, state }: CurrentAssignment, assignmentEpoch: number): boolean {
  return state === MemberState.stable && memberEpoch === assignmentEpoch
}

/** Returns the member's next assignment, or `current` itself if the member must wait or has reached its target. */
export function reconcile({ current, target, assignmentEpoch, owned, isFree }: ReconciliationInput): CurrentAssignment {
  if (isReconciled(current, assignmentEpoch)) return current
  const hasReleased = (revoked: Partitions) =>
    revoked.length === 0 || (owned !== null && intersection(owned, revoked).length === 0)
  if (current.state === MemberState.unrevokedPartitions && !hasReleased(current.partitionsPendingRevocation)) {
    return current
  }
  const kept = intersection(current.assignedPartitions, target)
  const revoked = difference(current.assignedPartitions, kept)
  if (!hasReleased(revoked)) {
    return nextAssignment(current, current.memberEpoch, MemberState.unrevokedPartitions, kept, revoked)
  }
  const missing = difference(target, kept)
  const free = filterPartitions(missing, isFree)
  const state = countOf(free) === countOf(missing) ? MemberState.stable : MemberState.unreleasedPartitions
  return nextAssignment(current, assignmentEpoch, state, union(kept, free), [])
}

function nextAssignment(
  current: CurrentAssignment,
  memberEpoch: number,
  state: number,
  assigned: Partitions,
  revoked: Partitions
): CurrentAssignment {
  const hasSameEpoch = memberEpoch === current.memberEpoch
  const isSame =
    hasSameEpoch &&
    state === current.state &&
    samePartitions(assigned, current.assignedPartitions) &&
    samePartitions(revoked, current.partitionsPendingRevocation)
  return isSame
    ? current
    : {
        memberEpoch,
        previousMemberEpoch: hasSameEpoch ? current.previousMemberEpoch : current.memberEpoch,
        state,
        assignedPartitions: assigned,
        partitionsPendingRevocation: revoked
      }
}
