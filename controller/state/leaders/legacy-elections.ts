// The election rules below feature level 3, where the metadata has no eligible replicas and brokers may not report their
// logs. The ISR itself then remembers who has all committed records, so it keeps its last members even when they fail.
// This file and controller/failover/isr-cleanup.ts are needed only for as long as those levels are supported.

import { topicSetting } from '../../../src/lib/config/resolver.ts'
import type { PartitionImage } from '../../../src/lib/metadata/image.ts'
import { awaitsLogEnds } from '../../../src/lib/metadata/recovered-partition.ts'
import { activeIn, uncleanElectionEnabled, unfencedIn } from '../election.ts'
import type { PartitionDecision, PartitionFacts } from './facts.ts'
import { bestOf } from './ranking.ts'
import { uncleanElection } from './recovery-elections.ts'

interface LegacyRemoval {
  readonly brokerId: number
  readonly diskLost: boolean
  readonly restarted?: boolean
}

/** Takes an ISR member out of service. It leaves the ISR only if it may have lost records or another member responds. */
export function legacyRemoval(
  old: PartitionImage,
  facts: PartitionFacts,
  { brokerId, diskLost, restarted = false }: LegacyRemoval,
  hasResponsivePeer: boolean
): PartitionDecision {
  const others = old.isr.filter((id) => id !== brokerId)
  const leaves = diskLost || hasResponsivePeer || (restarted && others.length > 0)
  const resumesAlone = restarted && !diskLost && canResumeAlone(old, facts, brokerId)
  const isr = resumesAlone ? [brokerId] : leaves ? others : old.isr
  const shrunk = isr.length < old.isr.length ? { isr } : undefined
  if (old.leader !== brokerId) return { change: shrunk }
  const leader = bestOf(old, facts, others.filter(unfencedIn(facts.image)))
  if (leader !== -1) return { change: { leader, ...shrunk } }
  // By convention, the last element of a leaderless partition's ISR is its most recent leader.
  const kept = shrunk ?? (others.length > 0 && { isr: [...others, brokerId] })
  return legacyElection(old, facts, activeFollowers(old, facts)) ?? { change: { leader, ...kept } }
}

/**
 * True if a restarted broker should become the only ISR member instead of leaving the ISR. The broker must have been
 * the last leader, and all other members must be fenced. Without this rule, the partition could wait forever for a
 * member that never returns. The rule does not apply with flush.mode=replicated, where a restarted broker may have lost
 * committed records.
 */
function canResumeAlone(old: PartitionImage, { image, topicId }: PartitionFacts, brokerId: number): boolean {
  const lastLeader = old.leader === -1 ? old.isr.at(-1) : old.leader
  return (
    lastLeader === brokerId &&
    !old.isr.some((id) => id !== brokerId && unfencedIn(image)(id)) &&
    topicSetting(image, topicId, 'flush.mode') === 'sync'
  )
}

/**
 * Returns the change that removes a failed replica from a partition.
 *
 * If the replica is the last ISR member, it stays in the ISR and remains the leader, because no other replica has all
 * acknowledged records. If its files were deleted, however, the partition has no leader until an unclean election. If
 * the ISR has other members, a failed leader always steps down, even when all of those members are fenced. The reason
 * is that the failed leader may have lost records by the time it recovers.
 */
export function legacyFailure(
  old: PartitionImage,
  facts: PartitionFacts,
  { brokerId, diskLost }: LegacyRemoval
): PartitionDecision {
  const others = old.isr.filter((id) => id !== brokerId)
  const isr = others.length > 0 || diskLost ? others : old.isr
  if (old.leader !== brokerId) return { change: { leader: old.leader, isr } }
  const leader = bestOf(old, facts, others.filter(activeIn(facts.image)))
  const unclean = others.length === 0 ? legacyElection(old, facts, activeFollowers(old, facts)) : undefined
  const staysLeader = leader === -1 && !diskLost && others.every(unfencedIn(facts.image))
  return unclean ?? { change: staysLeader ? { leader: brokerId } : { leader, isr } }
}

/** Elects a replica outside the ISR if the topic allows it. The loss is unknown, because no logs are compared. */
export function legacyElection(
  old: PartitionImage,
  facts: PartitionFacts,
  candidates: readonly number[]
): PartitionDecision | undefined {
  if (candidates.length === 0 || awaitsLogEnds(old) || !uncleanElectionEnabled(facts.image, facts.topicId))
    return undefined
  return uncleanElection(old, facts, bestOf(old, facts, candidates), { fromOffset: -1, toOffset: -1 })
}

function activeFollowers({ leader, replicas }: PartitionImage, { image }: PartitionFacts): readonly number[] {
  return replicas.filter((id) => id !== leader).filter(activeIn(image))
}
