// Aborts a hanging transaction. A transaction is hanging if it is open in a partition but no coordinator will ever
// write a marker for it.

import { auditChange } from '../../../src/lib/access/operation-audit.ts'
import { actionOf } from '../../../src/lib/access/operations.ts'
import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import { authorizeAndFindLeader, checkWritable } from '../lookup.ts'
import type { Partition } from '../partition.ts'
import { writeMarker, type MarkerDependencies } from './write-marker.ts'

export interface HangingTransaction {
  readonly topic: string
  readonly partition: number
  readonly producerId: number
}

export interface HangingTransactionDependencies extends MarkerDependencies {
  /** Resolves with true if a coordinator lists the partition in an ongoing transaction of the producer. */
  isKnownToCoordinator(transaction: HangingTransaction): Promise<boolean>
}

/**
 * Resolves once the abort marker is replicated. Returns an error if a coordinator still tracks the transaction, because
 * the transaction could then still commit in its other partitions.
 */
export async function abortHangingTransaction(
  deps: HangingTransactionDependencies,
  transaction: HangingTransaction,
  { principal, timeoutMs }: { readonly principal: Principal; readonly timeoutMs: number }
): Promise<Fault | undefined> {
  const { partition, producerId, topic } = transaction
  const found = authorizeAndFindLeader(deps, principal, actionOf('Transactions/AbortHangingTransaction'), {
    topic,
    partition,
    leaderEpoch: -1
  })
  if (!found.ok) return found.fault
  const failure = checkWritable(deps, found.value) ?? (await abortOnLeader(deps, found.value, transaction, timeoutMs))
  auditChange(deps.access, principal, 'Transactions/AbortHangingTransaction', {
    name: topic,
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
    log.producers.active.find((one) => one.producerId === producerId && one.currentTxnStartOffset >= 0)
  const name = `${topic}:${partition}`
  const before = findOpen()
  if (before === undefined) {
    return fault(
      'INVALID_TXN_STATE',
      `producer ${producerId} has no open transaction in ${name}`,
      `list the open transactions with \`weir partition producers ${name}\``
    )
  }
  if (await deps.isKnownToCoordinator(transaction)) {
    return fault(
      'INVALID_TXN_STATE',
      `the transaction of producer ${producerId} in ${name} is not hanging: its coordinator still tracks it`,
      'find the transactional id with `weir transaction list`, then use that id to abort the transaction'
    )
  }
  await log.appends.whenReady()
  // The producer may have started a transaction and written to this partition since the coordinators responded.
  const now = findOpen()
  const isUnchanged =
    replica.leader === leader &&
    // A marker that waits could follow batches that this check has not seen.
    !log.appends.mustWait() &&
    now?.currentTxnStartOffset === before.currentTxnStartOffset &&
    now.lastSequence === before.lastSequence
  if (!isUnchanged) {
    return fault(
      'CONCURRENT_TRANSACTIONS',
      `the transaction of producer ${producerId} in ${name} changed during the check`,
      'retry'
    )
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
