// Decides whether a follower must clear its log and copy the leader's again, even though its fetch offset is valid. This
// is necessary if compaction purged tombstones or markers before the follower received them. The follower would
// otherwise keep deleted keys and open transactions forever.

import { errFrom, ErrorCode, ok, type Result } from '../../../src/lib/base/error-code.ts'
import { subscriptionFault, type FollowerStream, type FollowRequest } from './follower-stream.ts'
import type { RebuildWait } from './isr.ts'
import type { Partition } from '../partition.ts'

/** Fails with a retriable error while a necessary rebuild has to wait. */
export function mustRebuild(partition: Partition, follower: FollowerStream, request: FollowRequest): Result<boolean> {
  const { replicaId, verifier } = follower
  const leader = partition.leader!
  const decision = decide(partition, replicaId, request)
  const wait = decision === 'resume' || decision === 'rebuild' ? undefined : decision
  leader.setRebuildWait(replicaId, wait)
  if (decision === 'rebuild') leader.forgetProgress(replicaId)
  if (decision === 'verification') verifier.verify(partition, request.fetchOffset)
  return wait === undefined ? ok(decision === 'rebuild') : errFrom(subscriptionFault(ErrorCode.UNKNOWN_LEADER_EPOCH))
}

function decide(partition: Partition, replicaId: number, request: FollowRequest): 'resume' | 'rebuild' | RebuildWait {
  const { image, log } = partition
  const { purgedOffset } = log.compaction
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
  if (isEmpty) return 'rebuild'
  // The follower may have the last intact copy of these records, and a rebuild would stop at them anyway.
  if (log.corruptRanges.some(({ from }) => from.offset < request.fetchOffset)) return 'repair'
  // Another ISR member can repair any corruption that the rebuild finds.
  if (image.isr.length > 1) return 'rebuild'
  return (leader.followers.get(replicaId)?.verifiedOffset ?? 0) >= request.fetchOffset ? 'rebuild' : 'verification'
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
