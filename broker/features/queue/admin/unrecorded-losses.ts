// Records the losses that only a queue's stored states show, before a reset or a deletion discards those states.

import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { pacer } from '../../../../src/lib/base/pacer.ts'
import type { Logger } from '../../../../src/lib/ports.ts'
import type { BrokerCalls } from '../../../cluster/broker-calls.ts'
import { offsetLister } from '../../../cluster/offset-lister.ts'
import { PageKind, totalsOf, type DeliveryState } from '../../../group/share/delivery-state.ts'
import { withLoss, type PendingLoss } from '../../../group/share/stored-losses.ts'
import { stateOf, type StoredTopic } from '../../../group/share/stored-states.ts'
import { EARLIEST } from '../../../replica/fetch/list-offsets.ts'
import { describeQueues, type ListingDependencies } from '../hold/queue-listing.ts'
import { CALLER } from '../hold/queue-table.ts'
import type { RecordJobLoss } from '../job-loss-recorder.ts'
import { totalSize } from '../record-runs.ts'

export interface UnrecordedLossDependencies extends Pick<ListingDependencies, 'image' | 'settingsOf' | 'timers'> {
  readonly logger: Logger
  readonly brokerCalls: BrokerCalls
  readonly recordJobLoss: RecordJobLoss
}

const CONCURRENT_REPORTS = 32
const UNRECORDED = fault(
  'COORDINATOR_NOT_AVAILABLE',
  'the queue has lost jobs, and no controller has recorded that yet',
  'retry once a controller is available'
)

/** After an error, the states must stay. */
export async function recordStoredLosses(
  deps: UnrecordedLossDependencies,
  stored: readonly StoredTopic[]
): Promise<Fault | undefined> {
  const pace = pacer(deps.timers)
  const queues = new Set((await describeQueues(deps, stored)).map(({ topicId }) => topicId))
  const shares = stored.flatMap(({ group, records, topicId }) => {
    const topic = deps.image().topics.get(topicId)?.name
    if (topic === undefined || !queues.has(topicId)) return []
    return records.map((record, partition) => ({ group, topic, topicId, partition, record }))
  })
  if (shares.length === 0) return undefined
  const starts = await offsetLister(deps.brokerCalls, CALLER)(shares, EARLIEST)
  const found = await pace([...shares.entries()], ([index, { group, partition, record, topicId }]) => {
    const state = stateOf(record)
    const start = starts[index]
    // An offline partition must not prevent the deletion of a queue, which may be filling another disk.
    const losses = state === undefined ? [] : lossesOf(state, typeof start === 'number' ? start : 0)
    return losses.map((loss) => ({ ...loss, group, topicId, partition }))
  })
  for (const losses = found.flat(); losses.length > 0;) {
    const next = losses.splice(0, CONCURRENT_REPORTS)
    const failed = next[(await Promise.all(next.map(deps.recordJobLoss))).indexOf(false)]
    if (failed === undefined) continue
    deps.logger.warn('failed to record a loss of jobs', failed)
    // A controller of an earlier release would never record it.
    return supports(deps.image(), 'queueHolds') ? UNRECORDED : undefined
  }
  return undefined
}

/** Includes the jobs that were deleted while no leader had the state loaded. */
function lossesOf(state: DeliveryState, logStartOffset: number): readonly PendingLoss[] {
  const { endOffset, losses = [], unfinished } = state
  const parked = totalsOf(state, PageKind.parked)
  const firstParked = parked !== undefined && parked.unfinished > 0 ? parked.firstOffset : Infinity
  const deleted = [
    ...unfinished.filter(({ isDead, lock }) => !isDead && lock === undefined),
    { first: firstParked, last: firstParked },
    { first: endOffset, last: Infinity }
  ]
    .filter(({ first }) => first < logStartOffset)
    .map(({ first, last }) => ({ first, last: Math.min(last, logStartOffset - 1) }))
  // A redriven job outlives its record.
  const redriven = totalsOf(state, PageKind.redriven)?.counts[0] ?? 0
  if (endOffset >= logStartOffset && totalSize(deleted) <= redriven) return losses
  const fromOffset = Math.min(deleted[0]!.first, firstParked)
  return withLoss(losses, { cause: 'deleted', fromOffset, toOffset: logStartOffset })
}
