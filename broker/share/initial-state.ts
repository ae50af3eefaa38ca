// Determines the record states with which a share partition starts: the stored ones, or a first position in the log.

import { sleep } from '../../src/base/async.ts'
import { ErrorCode, ok, type Result } from '../../src/base/error-code.ts'
import type { Clock, Logger, Timers } from '../../src/ports.ts'
import { decodeDeliveryState, stateStartingAt, type DeliveryState } from '../group/share/delivery-state.ts'
import type { ShareGroupSettings } from '../group/share/share-settings.ts'
import { EARLIEST, LATEST, lookUpOffset } from '../replica/fetch/list-offsets.ts'
import type { Partition } from '../replica/partition.ts'
import { RecordStates } from './record-states.ts'

export interface InitialStateDependencies {
  readonly partition: Partition
  readonly reset: ShareGroupSettings['autoOffsetReset']
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  isClosed(): boolean
}

const RETRY_MS = 20

/** `stored` is empty if the group has no position in the partition. */
export async function restoreStates<Holder>(
  stored: Uint8Array,
  deps: InitialStateDependencies
): Promise<Result<RecordStates<Holder>>> {
  const { clock, logger, partition } = deps
  const state = stored.length === 0 ? await firstState(deps) : decodeDeliveryState(stored)
  if (!state.ok) return state
  const { endOffset, leaderEpoch } = state.value
  const states = new RecordStates<Holder>(state.value, clock.monotonicMs() - clock.wallMs())
  // After an unclean election, other records may have taken the offsets of records that were finished.
  const commonEnd = partition.log.epochs.endOffsetFor(leaderEpoch)?.endOffset ?? partition.log.logEndOffset
  if (commonEnd < endOffset) {
    logger.warn('the position of a queue is beyond the log, moving it back', { from: endOffset, to: commonEnd })
    states.truncateTo(commonEnd)
  }
  return ok(states)
}

async function firstState(deps: InitialStateDependencies): Promise<Result<DeliveryState>> {
  const { clock, partition, reset, timers } = deps
  let timestamp =
    reset === 'earliest' ? EARLIEST : reset === 'latest' ? LATEST : Math.max(clock.wallMs() - reset.durationMs, 0)
  for (;;) {
    const found = await lookUpOffset(partition, timestamp)
    if (found.ok && found.value.offset >= 0) return ok(stateStartingAt(found.value.offset))
    if (found.ok) timestamp = LATEST
    else if (found.fault.code !== ErrorCode.OFFSET_NOT_AVAILABLE || deps.isClosed()) return found
    else await sleep(timers, RETRY_MS)
  }
}
