// Leads a member of the new protocol from the partitions that it has to those that it shall have: first it gives up
// what others are to get, then it gets what others have given up. So no partition ever has two owners.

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
  /** What the member says it has; null = it does not say. */
  readonly owned: Partitions | null
  /** Whether no other member has the partition, or has yet to give it up. */
  readonly isFree: PartitionFilter
}

/** Nothing is assigned, and nothing was. */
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

/** The next step, or `current` itself when the member has to wait or has arrived. */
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
