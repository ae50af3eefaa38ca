// Decides whether a follower must clear its log and copy the leader's again, even though its fetch offset is valid. This
// is necessary if compaction purged tombstones or markers before the follower received them. The follower would
// otherwise keep deleted keys and open transactions forever. It is also necessary if the follower's log starts too late.

import { errFrom, ErrorCode, ok, type Result } from '../../../src/lib/base/error-code.ts'
import { eligibleOf } from '../../../src/lib/metadata/image.ts'
import { subscriptionFault, type FollowerStream, type FollowRequest } from './follower-stream.ts'
import type { RebuildWait } from './isr.ts'
import type { Partition } from '../partition.ts'

/** A follower keeps its log start offset in a rebuild, and starts at the leader's when it re-creates its log. */
export type FollowerAction = 'resume' | 'rebuild' | 'recreate'

/** Fails with a retriable error while the decision or a necessary copy has to wait. */
export function chooseAction(
  partition: Partition,
  follower: FollowerStream,
  request: FollowRequest
): Result<FollowerAction> {
  const { replicaId, verifier } = follower
  const leader = partition.leader!
  const retry = () => errFrom(subscriptionFault(ErrorCode.UNKNOWN_LEADER_EPOCH))
  const start = leader.judgeStart(replicaId, request.logStartOffset, request.confirmedLogStart)
  // A follower of an earlier release continues to replicate, but outside the ISR.
  const mustRecreate = start !== 'complete' && request.confirmedLogStart !== undefined
  if (mustRecreate && start === 'unchecked') return retry()
  const decision = (mustRecreate ? decideRecreation : decide)(partition, replicaId, request)
  const isAction = decision === 'resume' || decision === 'rebuild' || decision === 'recreate'
  leader.setRebuildWait(replicaId, isAction ? undefined : decision)
  if (decision === 'rebuild' || decision === 'recreate') leader.forgetProgress(replicaId)
  if (decision === 'verification') verifier.verify(partition, request.fetchOffset)
  return isAction ? ok(decision) : retry()
}

function decideRecreation(partition: Partition, replicaId: number, request: FollowRequest): 'recreate' | RebuildWait {
  if (partition.isInSync(replicaId) || eligibleOf(partition.image).includes(replicaId)) return 'isr'
  const isEmpty = request.logStartOffset >= request.fetchOffset
  return (isEmpty ? undefined : waitForIntactSource(partition, replicaId, request)) ?? 'recreate'
}

function decide(partition: Partition, replicaId: number, request: FollowRequest): 'resume' | 'rebuild' | RebuildWait {
  const { purgedOffset } = partition.log.compaction
  const leader = partition.leader!
  if (request.purgedOffset === undefined) return 'resume'
  // ISR members are exempt. Their logs never diverge below the high watermark, so they cannot diverge below the log
  // start offset, which is at most the high watermark.
  if (mayDivergeBeforeStart(partition, request) && !partition.isInSync(replicaId)) return 'rebuild'
  if (request.fetchOffset >= purgedOffset) return 'resume'
  const isEmpty = request.lastFetchedEpoch < 0 || request.isOnlyRemote === true
  if (isEmpty ? request.purgedOffset >= purgedOffset : leader.hasKeptFor(replicaId, request.fetchOffset))
    return 'resume'
  // An ISR member can be elected at any time, so it keeps its log until it has been removed for lagging.
  if (partition.isInSync(replicaId)) return 'isr'
  return (isEmpty ? undefined : waitForIntactSource(partition, replicaId, request)) ?? 'rebuild'
}

/** Returns what a follower must wait for before it gives up its records, if anything. */
function waitForIntactSource(
  { image, leader, log }: Partition,
  replicaId: number,
  request: FollowRequest
): RebuildWait | undefined {
  // The follower may have the last intact copy of these records, and a rebuild would stop at them anyway.
  if (log.corruptRanges.some(({ from }) => from.offset < request.fetchOffset)) return 'repair'
  // Another ISR member can repair any corruption that the rebuild finds.
  if (image.isr.length > 1) return undefined
  return (leader!.followers.get(replicaId)?.verifiedOffset ?? 0) >= request.fetchOffset ? undefined : 'verification'
}

/**
 * Returns true if the leader's log no longer contains the leader epoch of the follower's last record. The two logs then
 * cannot be compared, and the follower may have records, producers and open transactions that the leader never had.
 */
function mayDivergeBeforeStart({ log }: Partition, request: FollowRequest): boolean {
  const { fetchOffset, lastFetchedEpoch, logStartOffset } = request
  return (
    lastFetchedEpoch >= 0 &&
    request.isOnlyRemote !== true &&
    logStartOffset < fetchOffset &&
    log.epochs.epochAt(fetchOffset - 1) < 0 &&
    log.epochs.epochAt(fetchOffset) !== lastFetchedEpoch
  )
}
