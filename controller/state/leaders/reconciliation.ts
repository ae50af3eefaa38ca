// Replaces a running leader with a better ISR member, and removes the members that hold back every commit: those with a
// hung disk, and those that the leader cannot reach. Full and corrupt replicas stay, because they keep replicating, and
// may have the only intact copy of some records.

import { eligibleOf, type PartitionImage } from '../../../src/lib/metadata/image.ts'
import { unfencedIn } from '../election.ts'
import { minIsrOf, type PartitionDecision, type PartitionFacts } from './facts.ts'
import { bestOf, compareRanks, connectedReplicas, handicapOf, rankOf, reachedBy } from './ranking.ts'

/** Makes the most urgent change, because the history gives each change one cause. Later calls make the others. */
export function reconcile(old: PartitionImage, facts: PartitionFacts, mayResign: boolean): PartitionDecision {
  if (old.leader === -1) return {}
  // Electing a replica outside the ISR requires a comparison of the logs.
  if (mayResign && eligibleSuccessors(old, facts).length > 0)
    return { change: { leader: -1, isr: [] }, reason: 'disconnection' }
  const isUnfenced = unfencedIn(facts.image)
  const reached = reachedBy(facts, old.leader, old.isr)
  const isCut = reached.length < old.isr.length
  const remaining = reached.filter(isUnfenced)
  // An unresponsive leader is about to be replaced, so the ISR must keep the members that can take over.
  const canCommit = remaining.length >= minIsrOf(old, facts) && !facts.observed.unresponsive.includes(old.leader)
  const own = rankOf(old, facts, old.leader, 'confirmed')
  const isBetter = (id: number) => {
    const rank = rankOf(old, facts, id)
    const [stalled, , disk] = rank
    const reason = handicapOf(own, rank)
    // A broker that may have the same fault is no improvement.
    if (stalled > 0 || (reason === 'disk-full' && disk > 0)) return false
    // Better connections alone count only if the leader cannot commit, or if one of the two must leave the ISR.
    return reason !== undefined || (isCut && !(canCommit && reached.includes(id)) && compareRanks(rank, own) < 0)
  }
  const leader = bestOf(old, facts, old.isr.filter(isUnfenced).filter(isBetter))
  if (leader !== -1) {
    const reason = handicapOf(own, rankOf(old, facts, leader)) ?? 'disconnection'
    if (reason === 'disk-hung') return { change: { leader, ...withoutHung(old, facts, leader) }, reason }
    const canShrink = reason === 'disconnection' && connectedReplicas(old, facts).includes(leader)
    return { change: { leader, ...(canShrink && { isr: reachedBy(facts, leader, old.isr) }) }, reason }
  }
  const change = withoutHung(old, facts, old.leader)
  if (change !== undefined) return { change, reason: 'disk-hung' }
  return isCut && canCommit ? { change: { isr: remaining }, reason: 'disconnection' } : {}
}

/** A smaller ISR helps only if the remaining members can commit. */
function withoutHung(old: PartitionImage, facts: PartitionFacts, leader: number): { isr: number[] } | undefined {
  const { hung, tested } = facts.observed
  const isr = old.isr.filter((id) => !hung.includes(id))
  const working = isr.filter((id) => tested.includes(id)).filter(unfencedIn(facts.image))
  const canCommit = working.includes(leader) && working.length >= minIsrOf(old, facts)
  return canCommit && isr.length < old.isr.length ? { isr } : undefined
}

/** Returns the eligible replicas that could commit and take part in an election, if no ISR member could commit. */
export function eligibleSuccessors(old: PartitionImage, facts: PartitionFacts): readonly number[] {
  const connected = connectedReplicas(old, facts)
  if (connected.some((id) => old.isr.includes(id))) return []
  return connected.filter((id) => eligibleOf(old).includes(id) && !facts.observed.unresponsive.includes(id))
}
