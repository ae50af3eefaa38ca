// Ranks the replicas that may lead a partition. The ranking never decides who has the committed records, and never
// excludes the last candidate.

import { hostOfBroker } from '../../../src/lib/metadata/broker-host.ts'
import type { PartitionImage } from '../../../src/lib/metadata/image.ts'
import { activeIn, unfencedIn } from '../election.ts'
import { minIsrOf, type Handicap, type PartitionFacts } from './facts.ts'

/** A replica's penalties, the most important first. Lower is better. */
export type Rank = readonly [
  stalled: number,
  cannotCommit: number,
  disk: number,
  corrupt: number,
  state: number,
  unreachableReplicas: number,
  unreachableBrokers: number,
  sharesLeaderHost: number
]

/** The reasons for the leading terms of a rank. The remaining terms only break ties. */
const HANDICAPS: readonly Handicap[] = ['disk-hung', 'disconnection', 'disk-full', 'corrupt-replica', 'standby']

/**
 * A successor is judged by `suspected` faults, and a leader only by `confirmed` ones. A broker's rank thus never gets
 * worse by being elected, so leadership cannot move in a circle.
 */
type Evidence = 'suspected' | 'confirmed'

export function rankOf(old: PartitionImage, facts: PartitionFacts, id: number, evidence: Evidence = 'suspected'): Rank {
  const { corrupt, disconnections, full, hung, recentlyFull, recentlyHung, tested, unresponsive } = facts.observed
  const { brokers } = facts.image
  const broker = brokers.get(id)
  const isSuccessor = evidence === 'suspected'
  const isStandby = broker?.intent === 'standby' && !(id === old.leader && old.isLeaderRequested === true)
  const mayBeStalled = unresponsive.includes(id) || (hung.includes(old.leader) && !tested.includes(id))
  const hadDiskFault = recentlyFull.includes(id) || recentlyHung.includes(id)
  const usable = disconnections.size === 0 ? undefined : usableReplicas(old, facts)
  const reach = usable === undefined ? 0 : reachedBy(facts, id, usable).length
  return [
    hung.includes(id) ? 2 : Number(isSuccessor && mayBeStalled),
    Number(usable !== undefined && reach < minIsrOf(old, facts)),
    full.includes(id) ? 2 : Number(isSuccessor && hadDiskFault),
    Number(corrupt.some(({ brokerId }) => brokerId === id)),
    // A draining leader hands over when its drain or decommission says so.
    isSuccessor && broker?.draining === true ? 2 : Number(isStandby),
    (usable?.length ?? 0) - reach,
    disconnections.get(id)?.length ?? 0,
    // The other brokers of the leader's host are probably stopping or failing with it.
    Number(isSuccessor && hostOfBroker(broker) === hostOfBroker(brokers.get(old.leader)))
  ]
}

/** Negative if `a` is better. */
export function compareRanks(a: Rank, b: Rank): number {
  for (let term = 0; term < a.length; term++) if (a[term] !== b[term]) return a[term]! - b[term]!
  return 0
}

/** Returns why `rank` is worse than `other`, or undefined if it is not, or only in a term that breaks ties. */
export function handicapOf(rank: Rank, other: Rank): Handicap | undefined {
  return compareRanks(rank, other) > 0 ? HANDICAPS.find((_, at) => rank[at] !== other[at]) : undefined
}

/** Returns the best of the candidates, of equal ones the first in the assignment, or -1 if there is none. */
export function bestOf(
  old: PartitionImage,
  facts: PartitionFacts,
  candidates: readonly number[],
  evidence?: Evidence
): number {
  let best: { readonly id: number; readonly rank: Rank } | undefined
  for (const id of old.replicas) {
    if (!candidates.includes(id)) continue
    const rank = rankOf(old, facts, id, evidence)
    if (best === undefined || compareRanks(rank, best.rank) < 0) best = { id, rank }
  }
  return best?.id ?? -1
}

/** Returns the replicas that can reach enough other replicas to commit as the leader. */
export function connectedReplicas(old: PartitionImage, facts: PartitionFacts): readonly number[] {
  const usable = usableReplicas(old, facts)
  return usable.filter((id) => reachedBy(facts, id, usable).length >= minIsrOf(old, facts))
}

export function reachedBy({ observed }: PartitionFacts, id: number, among: readonly number[]): readonly number[] {
  const lost = observed.disconnections.get(id)
  return lost === undefined ? among : among.filter((other) => !lost.includes(other))
}

/** A draining broker is on its way out, so it counts only if it is already in the ISR. */
function usableReplicas({ isr, replicas }: PartitionImage, { image }: PartitionFacts): readonly number[] {
  return replicas.filter((id) => (isr.includes(id) ? unfencedIn(image) : activeIn(image))(id))
}
