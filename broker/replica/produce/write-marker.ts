// Appends a commit or abort marker to a partition that this broker leads. The marker completes the transaction in that
// partition.

import { assert } from '../../../src/base/assert.ts'
import { fault, type Fault } from '../../../src/base/error-code.ts'
import { NODE, type Principal } from '../../../src/base/principal.ts'
import { awaitParked } from '../../../src/base/timed-wait.ts'
import type { MissedMarker } from '../../../src/metadata/records.ts'
import type { Clock, Timers } from '../../../src/ports.ts'
import { buildControlBatch } from '../../../src/records/builder.ts'
import { NO_COORDINATOR_EPOCH } from '../../../src/records/record.ts'
import { authorizeAndFindLeader, checkWritable, leadershipFault, type LookupDependencies } from '../lookup.ts'
import type { Partition } from '../partition.ts'

export interface MarkerDependencies extends LookupDependencies {
  readonly clock: Clock
  readonly timers: Timers
}

export interface TransactionMarkerRequest {
  readonly topic: string
  readonly topicId?: string | undefined
  readonly partition: number
  readonly producerId: number
  readonly producerEpoch: number
  readonly coordinatorEpoch: number
  readonly isCommitted: boolean
  /**
   * True if the marker bumps the producer epoch. In that case, a log that already has the new epoch already contains
   * the marker.
   */
  readonly raisesEpoch: boolean
}

/** Appends the marker and waits until it is replicated. Resolves with undefined on success, or with an error. */
export async function writeMarker(
  deps: MarkerDependencies,
  marker: TransactionMarkerRequest,
  timeoutMs: number,
  principal: Principal = NODE
): Promise<Fault | undefined> {
  const found = authorizeAndFindLeader(deps, principal, 'writeMarkers', { ...marker, leaderEpoch: -1 })
  if (!found.ok) return found.fault
  const failure = await appendMarker(deps, found.value, marker, timeoutMs)
  deps.access.audit(principal, {
    method: 'WriteTxnMarkers',
    resource: `TOPIC:${marker.topic}`,
    fault: failure,
    request: { partition: marker.partition, producerId: marker.producerId, marker: markerType(marker) }
  })
  return failure
}

function markerType({ isCommitted }: TransactionMarkerRequest) {
  return isCommitted ? 'COMMIT' : 'ABORT'
}

function appendMarker(
  deps: MarkerDependencies,
  partition: Partition,
  marker: TransactionMarkerRequest,
  timeoutMs: number
): Promise<Fault | undefined> {
  const { leader, log } = partition
  assert(leader !== undefined, 'the lookup must return a leader replica')
  const error = checkWritable(deps, partition) ?? checkFencing(partition, marker) ?? checkReplication(partition)
  if (error !== undefined) return Promise.resolve(error)
  const failure = isWritten(partition, marker) ? undefined : appendControlBatch(deps.clock, partition, marker)
  if (failure !== undefined) return Promise.resolve(failure)
  return awaitParked(deps.timers, timeoutMs, (wake) => leader.awaitHighWatermark(log.logEndOffset, wake), {
    woken: (code) =>
      code === 0 ? undefined : leadershipFault(deps.image(), partition.topicId, { ...marker, leaderEpoch: -1 }, code),
    timedOut: () =>
      fault('REQUEST_TIMED_OUT', `timed out after ${timeoutMs} ms waiting for the marker to be replicated`, 'retry'),
    queueFull: () => fault('THROTTLING_QUOTA_EXCEEDED', leader.describeParkedLimit(), 'retry later')
  })
}

function appendControlBatch(clock: Clock, partition: Partition, marker: TransactionMarkerRequest): Fault | undefined {
  const { leader, log } = partition
  const { coordinatorEpoch, isCommitted, producerEpoch, producerId } = marker
  const endBefore = log.logEndOffset
  try {
    const appended = leader!.append(
      buildControlBatch({
        type: markerType(marker),
        producerId,
        producerEpoch,
        // A lower value would mark the producer as a copied one.
        coordinatorEpoch: Math.max(coordinatorEpoch, NO_COORDINATOR_EPOCH),
        timestamp: clock.wallMs()
      })
    )
    return appended.ok ? undefined : appended.fault
  } finally {
    // Notify the watchers even if `append` threw after writing the marker. A retry would find the marker in the log
    // and never reach this code.
    if (log.logEndOffset > endBefore) {
      partition.admission.onMarkerAppended(marker, marker.raisesEpoch)
      partition.watchers.markerAppended(producerId, isCommitted)
    }
  }
}

/**
 * Completes the transactions that ended while the topic was deleted. Every new leader calls this before it serves a
 * request, because the markers of its predecessor may not have been replicated. Returns false if an append fails.
 */
export function appendMissedMarkers(clock: Clock, partition: Partition, markers: readonly MissedMarker[]): boolean {
  const { index, leader, log, topic } = partition
  if (leader!.copies?.isMirrored === true) return true
  return markers.every((missed) => {
    const firstOffset = log.producers.transactions.firstOffsetOf(missed.producerId)
    if (firstOffset === undefined || !missed.partitions.includes(index)) return true
    const producerEpoch = log.producers.find(missed.producerId)?.epoch ?? missed.producerEpoch
    const marker = { ...missed, topic, partition: index, raisesEpoch: producerEpoch < missed.producerEpoch }
    const firstEpoch = log.epochs.epochAt(Math.max(firstOffset, log.logStartOffset))
    const beganBefore = marker.raisesEpoch || (firstEpoch >= 0 && firstEpoch <= missed.leaderEpoch)
    if (!beganBefore || checkFencing(partition, marker) !== undefined) return true
    const error = appendControlBatch(clock, partition, marker)
    leader!.missedMarkersEnd = log.logEndOffset
    return error === undefined
  })
}

function isWritten({ log }: Partition, { producerEpoch, producerId, raisesEpoch }: TransactionMarkerRequest): boolean {
  return raisesEpoch && log.producers.find(producerId)?.epoch === producerEpoch
}

function checkFencing({ index, log, topic }: Partition, marker: TransactionMarkerRequest): Fault | undefined {
  const producer = log.producers.find(marker.producerId)
  if (producer !== undefined && marker.producerEpoch < producer.epoch) {
    return fault(
      'INVALID_PRODUCER_EPOCH',
      `producer fenced: marker epoch ${marker.producerEpoch} is older than the current epoch ` +
        `${producer.epoch} in ${topic}-${index}`
    )
  }
  if (producer !== undefined && marker.coordinatorEpoch < producer.coordinatorEpoch) {
    return fault(
      'TRANSACTION_COORDINATOR_FENCED',
      `transaction coordinator fenced: epoch ${marker.coordinatorEpoch} is older than ` +
        `${producer.coordinatorEpoch} in ${topic}-${index}`
    )
  }
  return undefined
}

function checkReplication({ index, leader, topic }: Partition): Fault | undefined {
  if (leader!.hasMinIsr && leader!.canPark) return undefined
  const reason = leader!.hasMinIsr
    ? leader!.describeParkedLimit()
    : `${topic}-${index} has too few in-sync replicas (min.insync.replicas)`
  return fault('NOT_ENOUGH_REPLICAS', `${reason}; nothing was written`, 'retry')
}
