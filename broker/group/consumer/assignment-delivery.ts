// Tracks whether a member that uses the consumer protocol has received its assignment.
//
// Kafka sends an assignment once and expects a full heartbeat from a client that missed the response. librdkafka sends
// no full heartbeat after a request timeout, so it would never learn of the change. Weir therefore repeats an
// assignment until the member acknowledges it. Clients ignore an assignment that they already have.

import { samePartitions, type Partitions } from './partition-sets.ts'
import type { CurrentAssignment } from '../group-records.ts'

/**
 * Whether a member is known to have received its current assignment:
 * - `confirmed`: the member has reported the assignment, or the assignment was sent together with a new member epoch.
 * - `sent`: the assignment has changed without a new member epoch, and the member has not reported its partitions
 *   since.
 * - `unconfirmed`: the member has reported different partitions, or has not yet reported any to this coordinator.
 */
export type AssignmentDelivery = 'confirmed' | 'sent' | 'unconfirmed'

export interface DeliveryStep {
  /** The member's state before and after its request. */
  readonly before: CurrentAssignment
  readonly after: CurrentAssignment
  /** The partitions that the request reports as owned, or null if the request omits them. */
  readonly owned: Partitions | null
}

/** Returns true if the response must include the assignment. `delivery` is the state before the request. */
export function mustSendAssignment(delivery: AssignmentDelivery, { after, before, owned }: DeliveryStep): boolean {
  if (!samePartitions(before.assignedPartitions, after.assignedPartitions)) return true
  return owned === null ? delivery !== 'confirmed' : !samePartitions(owned, after.assignedPartitions)
}

export function deliveryAfter(delivery: AssignmentDelivery, step: DeliveryStep): AssignmentDelivery {
  const { after, before, owned } = step
  if (after.memberEpoch !== before.memberEpoch) return 'confirmed'
  if (owned !== null && samePartitions(owned, after.assignedPartitions)) return 'confirmed'
  if (!samePartitions(before.assignedPartitions, after.assignedPartitions)) return 'sent'
  return owned === null ? delivery : 'unconfirmed'
}
