// Starts a follower at its leader's local log start, so that it copies nothing that is only in the bucket. The leader
// supplies all the state, so this works while the bucket is down.

import { decodeTierState, encodeTierState } from '../../../src/lib/storage/tier-state.ts'
import type { RestartPoint } from '../../log/log-truncation.ts'
import type { Partition } from '../partition.ts'

/** Returns the leader's `ReplicaPush.tier_state`, or undefined if the follower does not need it. */
export function tierStateFor({ log }: Partition, fetchOffset: number): Uint8Array | undefined {
  const isBeforeLocal = Math.max(fetchOffset, log.logStartOffset) < log.localLogStartOffset
  return isBeforeLocal ? encodeTierState(log.tier.state!) : undefined
}

/** Returns undefined if `tierState` is malformed, or does not lie beyond the follower's log. */
export function restartPointOf(
  { log }: Partition,
  tierState: Uint8Array,
  logStartOffset: number
): RestartPoint | undefined {
  const state = decodeTierState(tierState)
  if (state === undefined || state.localStartOffset <= log.logEndOffset) return undefined
  return { offset: state.localStartOffset, logStartOffset, epochs: state.epochs, head: state.head }
}
