// Ends a transaction in a partition that this broker leads: appends its marker, which makes its records count or not.

import { assert } from '../../src/base/assert.ts'
import { fault, type Fault } from '../../src/base/error-code.ts'
import { NODE, type Principal } from '../../src/base/principal.ts'
import { awaitParked } from '../../src/base/timed-wait.ts'
import type { Clock, Timers } from '../../src/ports.ts'
import { buildControlBatch } from '../../src/records/builder.ts'
import { authorizeAndFindLeader, leadershipFault, type LookupDependencies } from './lookup.ts'
import type { Partition } from './partition.ts'

export interface MarkerDependencies extends LookupDependencies {
  readonly clock: Clock
  readonly timers: Timers
}

export interface WantedMarker {
  readonly topic: string
  readonly partition: number
  readonly producerId: number
  readonly producerEpoch: number
  readonly coordinatorEpoch: number
  readonly isCommitted: boolean
  /** The epoch is new with this marker: where the producer has it already, the marker is there. */
  readonly raisesEpoch: boolean
}

/** Resolves when the marker is replicated, or with why it is not. */
export async function writeMarker(
  deps: MarkerDependencies,
  wanted: WantedMarker,
  timeoutMs: number,
  who: Principal = NODE
): Promise<Fault | undefined> {
  const found = authorizeAndFindLeader(deps, who, 'writeMarkers', { ...wanted, leaderEpoch: -1 })
  if (!found.ok) return found.fault
  const failure = await appendMarker(deps, found.value, wanted, timeoutMs)
  deps.access.audit(who, {
    method: 'WriteTxnMarkers',
    resource: `TOPIC:${wanted.topic}`,
    fault: failure,
    request: { partition: wanted.partition, producerId: wanted.producerId, marker: markerType(wanted) }
  })
  return failure
}

function markerType({ isCommitted }: WantedMarker) {
  return isCommitted ? 'COMMIT' : 'ABORT'
}

function appendMarker(
  deps: MarkerDependencies,
  partition: Partition,
  wanted: WantedMarker,
  timeoutMs: number
): Promise<Fault | undefined> {
  const { leader, log } = partition
  assert(leader !== undefined, 'findLeader has checked that this replica leads')
  const refused = refusal(partition, wanted)
  if (refused !== undefined) return Promise.resolve(refused)
  if (!isWritten(partition, wanted)) {
    const { coordinatorEpoch, isCommitted, producerEpoch, producerId } = wanted
    const endBefore = log.logEndOffset
    try {
      const appended = leader.append(
        buildControlBatch({
          type: markerType(wanted),
          producerId,
          producerEpoch,
          coordinatorEpoch,
          timestamp: deps.clock.wallMs()
        })
      )
      if (!appended.ok) return Promise.resolve(appended.fault)
    } finally {
      // Also after an internal error: a retry finds the marker in the log and does not get here.
      if (log.logEndOffset > endBefore) {
        partition.admission.ended(wanted, wanted.raisesEpoch)
        partition.watchers.markerAppended(producerId, isCommitted)
      }
    }
  }
  return awaitParked(deps.timers, timeoutMs, (wake) => leader.awaitHighWatermark(log.logEndOffset, wake), {
    woken: (code) =>
      code === 0 ? undefined : leadershipFault(deps.image(), partition.topicId, { ...wanted, leaderEpoch: -1 }, code),
    timedOut: () =>
      fault('REQUEST_TIMED_OUT', `the replicas did not confirm the marker within ${timeoutMs} ms`, 'retry'),
    queueFull: () => fault('THROTTLING_QUOTA_EXCEEDED', 'too many requests wait (max.parked.requests)', 'retry later')
  })
}

function isWritten({ log }: Partition, { producerEpoch, producerId, raisesEpoch }: WantedMarker): boolean {
  return raisesEpoch && log.producer(producerId)?.epoch === producerEpoch
}

function refusal({ index, leader, log, topic }: Partition, wanted: WantedMarker): Fault | undefined {
  const known = log.producer(wanted.producerId)
  if (known !== undefined && wanted.producerEpoch < known.epoch) {
    return fault(
      'INVALID_PRODUCER_EPOCH',
      `a marker of epoch ${wanted.producerEpoch}: epoch ${known.epoch} has written to ${topic}-${index}`
    )
  }
  if (known !== undefined && wanted.coordinatorEpoch < known.coordinatorEpoch) {
    return fault(
      'TRANSACTION_COORDINATOR_FENCED',
      `a marker of coordinator epoch ${wanted.coordinatorEpoch}: ` +
        `epoch ${known.coordinatorEpoch} has written to ${topic}-${index}`
    )
  }
  return leader!.hasMinIsr && leader!.mayWait
    ? undefined
    : fault('NOT_ENOUGH_REPLICAS', `${topic}-${index} has too few in-sync replicas: nothing was written`, 'retry')
}
