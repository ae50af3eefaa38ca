// Appends a commit or abort marker to a partition that this broker leads, which completes the transaction there.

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
  /** True if the marker bumps the producer epoch. If the log already has that epoch, the marker was already written. */
  readonly raisesEpoch: boolean
}

/** Resolves with undefined once the marker is replicated, or with an error. */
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
      // Notify even if `append` threw after writing, because a retry will find the marker in the log and skip this
      // block.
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
      fault('REQUEST_TIMED_OUT', `timed out after ${timeoutMs} ms waiting for the marker to be replicated`, 'retry'),
    queueFull: () => fault('THROTTLING_QUOTA_EXCEEDED', leader.describeParkedLimit(), 'retry later')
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
      `producer fenced: marker epoch ${wanted.producerEpoch} is older than ${known.epoch} in ${topic}-${index}`
    )
  }
  if (known !== undefined && wanted.coordinatorEpoch < known.coordinatorEpoch) {
    return fault(
      'TRANSACTION_COORDINATOR_FENCED',
      `transaction coordinator fenced: epoch ${wanted.coordinatorEpoch} is older than ` +
        `${known.coordinatorEpoch} in ${topic}-${index}`
    )
  }
  return leader!.hasMinIsr && leader!.mayWait
    ? undefined
    : fault(
        'NOT_ENOUGH_REPLICAS',
        `${topic}-${index} has too few in-sync replicas or too many parked requests; nothing was written`,
        'retry'
      )
}
