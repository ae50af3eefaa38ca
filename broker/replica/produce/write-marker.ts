// Appends a commit or abort marker to a partition that this broker leads. The marker completes the transaction in that
// partition.

import { auditChange } from '../../../src/lib/access/operation-audit.ts'
import { actionOf } from '../../../src/lib/access/operations.ts'
import { assert } from '../../../src/lib/base/assert.ts'
import { ErrorCode, fault, type Fault } from '../../../src/lib/base/error-code.ts'
import { NODE, type Principal } from '../../../src/lib/base/principal.ts'
import { awaitParked } from '../../../src/lib/base/timed-wait.ts'
import type { Clock, Timers } from '../../../src/lib/ports.ts'
import { authorizeAndFindLeader, checkWritable, leadershipFault, type LookupDependencies } from '../lookup.ts'
import type { Partition } from '../partition.ts'
import { appendControlBatch, checkFencing, markerType, type TransactionMarkerRequest } from './marker-append.ts'

export interface MarkerDependencies extends LookupDependencies {
  readonly clock: Clock
  readonly timers: Timers
}

/**
 * Appends the marker and waits until it is replicated. Resolves with undefined on success, or with an error. The marker
 * is appended synchronously unless the log's `AppendQueue` makes it wait.
 */
export async function writeMarker(
  deps: MarkerDependencies,
  marker: TransactionMarkerRequest,
  timeoutMs: number,
  principal: Principal = NODE
): Promise<Fault | undefined> {
  const found = authorizeAndFindLeader(deps, principal, actionOf('WriteTxnMarkers'), { ...marker, leaderEpoch: -1 })
  if (!found.ok) return found.fault
  const failure = await appendInOrder(deps, found.value, marker, timeoutMs)
  auditChange(deps.access, principal, 'WriteTxnMarkers', {
    name: marker.topic,
    fault: failure,
    request: { partition: marker.partition, producerId: marker.producerId, marker: markerType(marker) }
  })
  return failure
}

/** The queue keeps the marker in order with the batches and with any retry of the marker itself. */
function appendInOrder(
  deps: MarkerDependencies,
  partition: Partition,
  marker: TransactionMarkerRequest,
  timeoutMs: number
): Promise<Fault | undefined> {
  const { leader, log, topicId } = partition
  if (!log.appends.mustWait()) return appendMarker(deps, partition, marker, timeoutMs)
  // Another leader may have written the marker, and the producer's next transaction may have begun since.
  const appendIfLeader = async () =>
    partition.leader === leader
      ? await appendMarker(deps, partition, marker, timeoutMs)
      : leadershipFault(deps.image(), topicId, { ...marker, leaderEpoch: -1 }, ErrorCode.NOT_LEADER_OR_FOLLOWER)
  return new Promise((resolve) => log.appends.wait(() => resolve(appendIfLeader())))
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

function isWritten({ log }: Partition, { producerEpoch, producerId, raisesEpoch }: TransactionMarkerRequest): boolean {
  return raisesEpoch && log.producers.find(producerId)?.epoch === producerEpoch
}

function checkReplication({ index, leader, topic }: Partition): Fault | undefined {
  if (leader!.hasMinIsr && leader!.canPark) return undefined
  const reason = leader!.hasMinIsr
    ? leader!.describeParkedLimit()
    : `${topic}-${index} has too few in-sync replicas (min.insync.replicas)`
  return fault('NOT_ENOUGH_REPLICAS', `${reason}; nothing was written`, 'retry')
}
