// The inter-broker calls for transactions: writing markers on partition leaders, and adding or verifying a partition on
// the transaction coordinator.

import { forEachYielding, noop } from '../../../src/lib/base/async.ts'
import type { Fault } from '../../../src/lib/base/error-code.ts'
import { unary, type Handler } from '../../../src/lib/ports.ts'
import type { MarkerResult } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { statusOf } from '../../../src/lib/rpc/status-codec.ts'
import { writeMarker, type MarkerDependencies } from '../../replica/produce/write-marker.ts'
import type { TransactionCoordinator } from '../../transaction/transaction-coordinator.ts'

/** This many ms are subtracted from the caller's timeout, so that the response arrives before the deadline. */
const MARGIN_MS = 50

export interface TransactionLinkDependencies extends MarkerDependencies {
  readonly transactions: TransactionCoordinator
}

export function transactionLinks(deps: TransactionLinkDependencies): readonly Handler[] {
  return [
    unary(methods.replica.writeMarkers, async ({ partitions }, { timeoutMs }) => {
      // Append all markers before waiting for their replication. If a marker were delayed until the producer had begun
      // its next transaction, the marker could complete that transaction by mistake.
      const writes: Promise<Fault | undefined>[] = []
      await forEachYielding(deps.timers, partitions, 1, (marker) => {
        const write = writeMarker(deps, marker, Math.max(timeoutMs - MARGIN_MS, MARGIN_MS))
        // Avoid an unhandled rejection. The error is rethrown when the write is awaited below.
        write.catch(noop)
        writes.push(write)
      })
      const results: MarkerResult[] = []
      await forEachYielding(deps.timers, writes, 1, async (write) => {
        results.push({ status: statusOf(await write) })
      })
      return { partitions: results }
    }),
    unary(
      methods.replica.joinTransaction,
      async ({ joins, leaderEpoch, partition, topic, topicId, transactionalId: id, ...producer }) => {
        const error = await deps.transactions.addOrVerifyPartition(id, producer, { topic, partition }, !joins, topicId)
        if (error !== undefined || leaderEpoch === undefined) return { status: statusOf(error) }
        const joined = await deps.transactions.confirmJoinedEpoch(id, { topic, partition }, Math.max(leaderEpoch, 0))
        return joined.ok
          ? { status: statusOf(undefined), joinedEpoch: joined.value }
          : { status: statusOf(joined.fault) }
      }
    )
  ]
}
