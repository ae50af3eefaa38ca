// Fences transaction markers and appends them to a leader's log, without waiting for replication.

import { ErrorCode, fault, type Fault } from '../../../src/lib/base/error-code.ts'
import type { ProducerIdAndEpoch } from '../../../src/lib/base/producer-id-and-epoch.ts'
import type { Clock } from '../../../src/lib/ports.ts'
import type { MissedMarker } from '../../../src/lib/metadata/records.ts'
import { RECOVERY_GAP } from '../../../src/lib/metadata/recovered-partition.ts'
import { buildControlBatch } from '../../../src/lib/records/builder.ts'
import { NO_COORDINATOR_EPOCH } from '../../../src/lib/records/record.ts'
import type { Partition } from '../partition.ts'
import { epochBeforeRecovery } from './recovered-transactions.ts'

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
  /** No batch of the transaction has an earlier leader epoch. */
  readonly joinedEpoch?: number | undefined
}

export function markerType({ isCommitted }: TransactionMarkerRequest) {
  return isCommitted ? 'COMMIT' : 'ABORT'
}

export function appendControlBatch(
  clock: Clock,
  partition: Partition,
  marker: TransactionMarkerRequest
): Fault | undefined {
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
    const joinedEpoch = missed.joinedEpochs?.[missed.partitions.indexOf(index)]
    const marker = {
      ...missed,
      topic,
      joinedEpoch,
      partition: index,
      raisesEpoch: producerEpoch < missed.producerEpoch
    }
    const firstEpoch = log.epochs.epochAt(Math.max(firstOffset, log.logStartOffset))
    const beganBefore = marker.raisesEpoch || (firstEpoch >= 0 && firstEpoch <= missed.leaderEpoch)
    if (!beganBefore || checkFencing(partition, marker) !== undefined) return true
    const error = appendControlBatch(clock, partition, marker)
    leader!.missedMarkersEnd = log.logEndOffset
    return error === undefined
  })
}

/** Returns true if only the coordinator can tell whether a batch continues the producer's open transaction. */
export function mayHaveLostOutcome({ leaderEpoch, log }: Partition, { producerId }: ProducerIdAndEpoch): boolean {
  return epochBeforeRecovery(log, leaderEpoch, log.producers.transactions.firstOffsetOf(producerId)) < Infinity
}

/**
 * Returns an error if the producer has an open transaction whose marker a recovery of the metadata has lost: one of an
 * earlier producer epoch, or from before `joinedEpoch`. A later transaction must neither join nor decide it.
 */
export function checkLostOutcome(
  { index, leaderEpoch, log, topic }: Partition,
  { producerEpoch, producerId }: ProducerIdAndEpoch,
  joinedEpoch = 0
): Fault | undefined {
  if (leaderEpoch < RECOVERY_GAP || !log.producers.transactions.has(producerId)) return undefined
  const firstEpoch = epochBeforeRecovery(log, leaderEpoch, log.producers.transactions.firstOffsetOf(producerId))
  const beganEarlier = firstEpoch >= 0 && firstEpoch < joinedEpoch
  if (!beganEarlier && producerEpoch <= (log.producers.find(producerId)?.epoch ?? producerEpoch)) return undefined
  return fault(
    'INVALID_TXN_STATE',
    `an earlier transaction of producer ${producerId} hangs in ${topic}-${index}, and its outcome is unknown`,
    `if it committed elsewhere, save its records; then run \`weir transaction abort ${producerId} --partition ${topic}:${index}\``
  )
}

export function checkFencing(partition: Partition, marker: TransactionMarkerRequest): Fault | undefined {
  const { index, log, topic } = partition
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
  const producerEpoch = marker.producerEpoch - Number(marker.raisesEpoch)
  const lost = checkLostOutcome(partition, { producerId: marker.producerId, producerEpoch }, marker.joinedEpoch)
  // The marker's own transaction has no records here, and its coordinator does not retry this code.
  return lost && { ...lost, code: ErrorCode.INVALID_PRODUCER_EPOCH }
}
