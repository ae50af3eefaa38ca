// What brokers ask of each other for transactions: markers at the leaders of partitions, admission at coordinators.

import { forEachYielding } from '../../../src/base/async.ts'
import { unary, type Handler } from '../../../src/ports.ts'
import type { MarkerResult } from '../../../src/rpc/messages.ts'
import { methods } from '../../../src/rpc/protos.ts'
import { statusOf } from '../../../src/rpc/status-codec.ts'
import { writeMarker, type MarkerNeeds } from '../../replica/write-marker.ts'
import type { TransactionCoordinator } from '../../transaction/transaction-coordinator.ts'

/** Subtracted from the caller's deadline, so that the answer arrives before it, ms. */
const MARGIN_MS = 50
const MARKERS_AT_ONCE = 2_000

export interface TransactionLinkNeeds extends MarkerNeeds { readonly transactions: TransactionCoordinator }

export function transactionLinks(needs: TransactionLinkNeeds): readonly Handler[] {
  return [
    unary(methods.replica.writeMarkers, async ({ partitions }, { timeoutMs }) => {
      const results = new Array<MarkerResult>(partitions.length)
      await forEachYielding(needs.timers, [...partitions.keys()], MARKERS_AT_ONCE, async (index) => {
        const refused = await writeMarker(needs, partitions[index]!, Math.max(timeoutMs - MARGIN_MS, MARGIN_MS))
        results[index] = { status: statusOf(refused) }
      })
      return { partitions: results }
    }),
    unary(methods.replica.joinTransaction, async ({ joins, partition, topic, transactionalId, ...producer }) => ({
      status: statusOf(await needs.transactions.admit(transactionalId, producer, { topic, partition }, joins)) }))
  ]
}
