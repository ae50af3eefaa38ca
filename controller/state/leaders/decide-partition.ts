// Decides a partition's leader, ISR and eligible replicas. Commands state an intent, which determines the candidates, and
// ranking.ts chooses among them. See "Recovery decisions" in docs/internals/fault-model.md.

import { supports } from '../../../src/lib/base/features.ts'
import { eligibleOf, type PartitionImage } from '../../../src/lib/metadata/image.ts'
import { activeIn, unfencedIn } from '../election.ts'
import { completeReplicas, tracksEligibility } from '../eligibility.ts'
import { areIndependent } from '../log-comparison.ts'
import { withDirectoryChange, type DirectoryChange } from './displaced-replicas.ts'
import {
  minIsrOf,
  type OffsetRange,
  type PartitionDecision,
  type PartitionFacts,
  type PartitionUpdate
} from './facts.ts'
import { legacyElection, legacyFailure, legacyRemoval } from './legacy-elections.ts'
import { bestOf, handicapOf, rankOf } from './ranking.ts'
import { reconcile } from './reconciliation.ts'
import {
  electFromLogs,
  forceElection,
  isSoleEligible,
  uncleanElection,
  type ReportedLog
} from './recovery-elections.ts'

export interface RemovalOptions {
  /** If true, the broker's replicas are gone, so it is not eligible to lead either. */
  readonly diskLost: boolean
  /** True if a new incarnation of the broker has registered. */
  readonly restarted?: boolean
  /** Set by a registration. It has no effect below `FEATURE_LEVELS.lineage`. */
  readonly directory?: DirectoryChange | undefined
  /**
   * The unfenced brokers with a working connection to the controller. If none remains in an ISR, the removed broker
   * stays eligible, because it could be the first to come back online. By default, all brokers count as responsive.
   */
  readonly responsive?: readonly number[] | undefined
}

type Removal = RemovalOptions & { readonly brokerId: number }

/** The lists that a leader or a reassignment asks for. */
export type ListChange = Pick<
  PartitionUpdate,
  'replicas' | 'adding' | 'removing' | 'isr' | 'eligible' | 'leaderRecovering'
>

export type Intent =
  | { readonly kind: 'create' }
  /** An operator who names the partition overrides the ranking. */
  | { readonly kind: 'preferred'; readonly isNamed?: boolean }
  /** A broker is out of service, or only its replica of this partition has failed. */
  | ({ readonly kind: 'remove' | 'fail' } & Removal)
  /** Brokers become available with the same command, or are being drained. */
  | { readonly kind: 'join' | 'handOver'; readonly brokerIds: readonly number[] }
  | { readonly kind: 'alter'; readonly change: ListChange; readonly renewsEpoch?: boolean | undefined }
  | { readonly kind: 'reconcile'; readonly mayResign: boolean }
  | { readonly kind: 'compare'; readonly logs: readonly ReportedLog[] }
  | { readonly kind: 'unclean'; readonly logs: readonly ReportedLog[]; readonly brokerId?: number | undefined }
  /** A follower has committed records that the leader lacks. */
  | { readonly kind: 'repeatElection'; readonly brokerId: number }
  /** An operator has chosen one of several conflicting logs. */
  | { readonly kind: 'overrule'; readonly brokerId: number; readonly loss: OffsetRange }

export function decidePartition(old: PartitionImage, facts: PartitionFacts, intent: Intent): PartitionDecision {
  const decision = decideLeaderAndIsr(old, facts, intent)
  const eligible = decision.change && eligibleAfter(old, facts, decision.change)
  return eligible === undefined ? decision : { ...decision, change: { eligible, ...decision.change } }
}

function decideLeaderAndIsr(old: PartitionImage, facts: PartitionFacts, intent: Intent): PartitionDecision {
  switch (intent.kind) {
    case 'create': {
      const isr = old.replicas.filter(activeIn(facts.image))
      return { change: { leader: bestOf(old, facts, isr, 'confirmed'), isr } }
    }
    case 'preferred':
      return electPreferred(old, facts, intent.isNamed === true)
    case 'remove':
      return removeBroker(old, facts, intent)
    case 'fail':
      if (!tracksEligibility(facts.image)) return legacyFailure(old, facts, intent)
      return { change: { leader: old.leader, ...removeReplica(old, facts, intent, true) } }
    case 'join':
      return old.leader === -1 ? electJoining(old, facts, intent.brokerIds) : {}
    case 'handOver':
      return handOver(old, facts, intent.brokerIds)
    case 'alter':
      return alter(old, facts, intent.change, intent.renewsEpoch === true)
    case 'reconcile':
      return reconcile(old, facts, intent.mayResign)
    case 'compare':
      return old.leader === -1 ? electFromLogs(old, facts, intent.logs) : {}
    case 'unclean':
      return old.leader === -1 ? forceElection(old, facts, intent.logs, intent.brokerId) : {}
    case 'repeatElection':
      // The ISR has proved to be incomplete, so the next election needs an eligible replica, or else this one.
      return { change: { leader: -1, isr: [], eligible: old.eligible ?? [intent.brokerId] } }
    case 'overrule':
      return uncleanElection(old, facts, intent.brokerId, intent.loss)
  }
}

/**
 * Returns the eligible replicas for an ISR change that does not set them itself. They are kept only while the ISR is small
 * or on one host, because a leader needs a request to the controller to clear them.
 */
function eligibleAfter(old: PartitionImage, facts: PartitionFacts, change: PartitionUpdate): number[] | undefined {
  const { isr, replicas = old.replicas } = change
  if (isr === undefined || change.eligible !== undefined || !tracksEligibility(facts.image)) return undefined
  const isSafe = isr.length >= minIsrOf(old, facts) && areIndependent(facts.image, old, isr)
  const eligible = isSafe ? [] : completeReplicas(old).filter((id) => replicas.includes(id) && !isr.includes(id))
  return eligible.length === 0 && old.eligible === undefined ? undefined : eligible
}

function electPreferred(old: PartitionImage, facts: PartitionFacts, isNamed: boolean): PartitionDecision {
  const leader = old.replicas[0]!
  const isActive = activeIn(facts.image)
  if (old.leader === leader || !old.isr.includes(leader) || !isActive(leader)) return {}
  const isStandby = facts.image.brokers.get(leader)!.intent === 'standby'
  if (isNamed) return { change: { leader, ...(isStandby && { isLeaderRequested: true }) } }
  const current = rankOf(old, facts, old.leader, isActive(old.leader) ? 'confirmed' : 'suspected')
  const reason = old.leader === -1 ? undefined : handicapOf(rankOf(old, facts, leader, 'confirmed'), current)
  return reason === undefined ? { change: { leader } } : {}
}

function removeBroker(old: PartitionImage, facts: PartitionFacts, removal: Removal): PartitionDecision {
  const { brokerId, directory, diskLost, responsive } = removal
  const isAffected = old.isr.includes(brokerId) || (diskLost && eligibleOf(old).includes(brokerId))
  const hasResponsivePeer = old.isr.some((id) => id !== brokerId && responsive?.includes(id) !== false)
  if (!tracksEligibility(facts.image)) return isAffected ? legacyRemoval(old, facts, removal, hasResponsivePeer) : {}
  const change = isAffected ? removeReplica(old, facts, removal, hasResponsivePeer) : undefined
  if (directory === undefined || !supports(facts.image, 'lineage')) return { change }
  return { change: withDirectoryChange(old, brokerId, directory, change) }
}

/** If the ISR becomes empty, the logs will be compared. */
function removeReplica(
  old: PartitionImage,
  facts: PartitionFacts,
  { brokerId, diskLost }: Removal,
  hasResponsivePeer: boolean
): PartitionUpdate {
  const isr = old.isr.filter((id) => id !== brokerId)
  const change =
    old.leader === brokerId ? { leader: bestOf(old, facts, isr.filter(unfencedIn(facts.image))), isr } : { isr }
  if (diskLost) return { ...change, eligible: eligibleOf(old).filter((id) => id !== brokerId) }
  return hasResponsivePeer ? change : { eligible: completeReplicas(old).filter((id) => !isr.includes(id)), ...change }
}

function electJoining(old: PartitionImage, facts: PartitionFacts, brokerIds: readonly number[]): PartitionDecision {
  const joining = old.replicas.filter((id) => brokerIds.includes(id))
  const inSync = joining.filter((id) => old.isr.includes(id))
  if (inSync.length > 0) return { change: { leader: bestOf(old, facts, inSync) } }
  if (joining.length > 0 && isSoleEligible(old)) return { change: { leader: joining[0]!, isr: joining } }
  return (tracksEligibility(facts.image) ? undefined : legacyElection(old, facts, joining)) ?? {}
}

/** The brokers stay in the ISR of a leaderless partition, because the other members may never come back online. */
function handOver(old: PartitionImage, facts: PartitionFacts, brokerIds: readonly number[]): PartitionDecision {
  const isr = old.isr.filter((id) => !brokerIds.includes(id))
  if (!brokerIds.includes(old.leader))
    return old.leader !== -1 && isr.length < old.isr.length ? { change: { isr } } : {}
  const leader = bestOf(old, facts, isr.filter(activeIn(facts.image)))
  return leader === -1 ? {} : { change: { leader, isr } }
}

/**
 * Removing a replica starts a new leader epoch, which invalidates the replica's earlier acknowledgments. Otherwise a
 * replica that was quickly added back with an empty log could appear to be in sync without having the records.
 */
function alter(
  old: PartitionImage,
  facts: PartitionFacts,
  change: ListChange,
  renewsEpoch: boolean
): PartitionDecision {
  const { isr = old.isr, replicas = old.replicas } = change
  if (!renewsEpoch && replicas.length >= old.replicas.length) return { change }
  // The leader has not failed, so a mere suspicion does not override the order of the target.
  const candidates = [activeIn, unfencedIn]
    .map((isIn) => isr.filter(isIn(facts.image)))
    .find(({ length }) => length > 0)
  const leader = replicas.includes(old.leader)
    ? old.leader
    : bestOf({ ...old, replicas, isr }, facts, candidates ?? [], 'confirmed')
  return { change: { ...change, leader } }
}
