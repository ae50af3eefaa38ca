// Aborts a hanging transaction: one that is open in a partition, although no coordinator will write a marker for it.

import { fault, type Fault } from '../../src/base/error-code.ts'
import type { Principal } from '../../src/base/principal.ts'
import { authorizeAndFindLeader } from './lookup.ts'
import type { Partition } from './partition.ts'
import { writeMarker, type MarkerDependencies } from './write-marker.ts'

export interface HangingTransaction {
  readonly topic: string
  readonly partition: number
  readonly producerId: number
}

export interface HangingTransactionDependencies extends MarkerDependencies {
  /** Whether a coordinator has the partition in an unfinished transaction of the producer. */
  isKnownToCoordinator(transaction: HangingTransaction): Promise<boolean>
}

/**
 * Resolves when the abort marker is replicated. Rejects a transaction that its coordinator knows, because that one may
 * still commit in its other partitions.
 */
export async function abortHangingTransaction(
  deps: HangingTransactionDependencies,
  transaction: HangingTransaction,
  { principal, timeoutMs }: { readonly principal: Principal; readonly timeoutMs: number }
): Promise<Fault | undefined> {
  const { partition, producerId, topic } = transaction
  const found = authorizeAndFindLeader(deps, principal, 'writeMarkers', { topic, partition, leaderEpoch: -1 })
  if (!found.ok) return found.fault
  const failure = await abortOnLeader(deps, found.value, transaction, timeoutMs)
  deps.access.audit(principal, {
    method: 'AbortHangingTransaction',
    resource: `TOPIC:${topic}`,
    request: { partition, producerId },
    fault: failure
  })
  return failure
}

async function abortOnLeader(
  deps: HangingTransactionDependencies,
  replica: Partition,
  transaction: HangingTransaction,
  timeoutMs: number
): Promise<Fault | undefined> {
  const { partition, producerId, topic } = transaction
  const deadlineMs = deps.clock.monotonicMs() + timeoutMs
  const { leader, log } = replica
  const findOpen = () =>
    log.activeProducers.find((one) => one.producerId === producerId && one.currentTxnStartOffset >= 0)
  const name = `${topic}:${partition}`
  const before = findOpen()
  if (before === undefined) {
    return fault(
      'INVALID_TXN_STATE',
      `producer ${producerId} has no open transaction in ${name}`,
      `\`weir partition producers ${name}\` lists the open ones`
    )
  }
  if (await deps.isKnownToCoordinator(transaction)) {
    return fault(
      'INVALID_TXN_STATE',
      `the transaction of producer ${producerId} in ${name} is known to its coordinator`,
      'find its transactional id with `weir transaction list`, and abort that'
    )
  }
  // The producer may have begun a transaction and written here since the coordinators responded.
  const now = findOpen()
  const isUnchanged =
    replica.leader === leader &&
    now?.currentTxnStartOffset === before.currentTxnStartOffset &&
    now.lastSequence === before.lastSequence
  if (!isUnchanged) {
    return fault('CONCURRENT_TRANSACTIONS', `the transaction of producer ${producerId} in ${name} has changed`, 'retry')
  }
  return writeMarker(
    deps,
    {
      topic,
      partition,
      producerId,
      producerEpoch: now.producerEpoch,
      coordinatorEpoch: Math.max(now.coordinatorEpoch, 0),
      isCommitted: false,
      raisesEpoch: false
    },
    Math.max(deadlineMs - deps.clock.monotonicMs(), 1)
  )
}
