// Administration of transactions: lists, descriptions, and markers that end one by hand.

import {
  describeTransactions, listTransactions, writeTxnMarkers
} from '../../../src/kafka/messages/transaction-messages.ts'
import { writeMarker, type MarkerNeeds } from '../../replica/write-marker.ts'
import { STATUSES } from '../../transaction/records.ts'
import type { TransactionCoordinator } from '../../transaction/transaction-coordinator.ts'
import { byTopic } from './admin-requests.ts'
import { handler, type Handler } from './dispatch.ts'
import { distinctNames, pacedHandler } from './pacer.ts'

export interface TransactionAdminNeeds extends MarkerNeeds { readonly transactions: TransactionCoordinator }

const MARKER_TIMEOUT_MS = 10_000

const KAFKA_STATES: ReadonlySet<string> = new Set([...STATUSES, 'Dead', 'PrepareEpochFence'])

const UNKNOWN = {
  transactionState: '', transactionTimeoutMs: 0, transactionStartTimeMs: 0, producerId: 0, producerEpoch: 0,
  topics: [] }

export function transactionAdminHandlers(needs: TransactionAdminNeeds): readonly Handler[] {
  const { transactions } = needs
  return [
    pacedHandler(writeTxnMarkers, async ({ markers }, { client }, mapPaced) => ({
      markers: await mapPaced(markers, async ({ coordinatorEpoch, topics, transactionResult, ...producer }) => {
        const places = topics.flatMap(({ name, partitionIndexes }) => (
          partitionIndexes.map((partition) => ({ topic: name, partition }))))
        const results = await mapPaced(places, async (place) => {
          const refused = await writeMarker(needs, {
            ...place, ...producer, coordinatorEpoch, isCommitted: transactionResult, raisesEpoch: false
          }, MARKER_TIMEOUT_MS, client.principal)
          return { ...place, errorCode: refused?.code ?? 0 }
        })
        return { producerId: producer.producerId, topics: byTopic(results, ({ errorCode, partition }) => (
          { partitionIndex: partition, errorCode })).map(([name, partitions]) => ({ name, partitions })) }
      })
    })),
    pacedHandler(describeTransactions, async ({ transactionalIds }, { client }, mapPaced) => ({
      transactionStates: await mapPaced(await distinctNames(transactionalIds, mapPaced), async (transactionalId) => {
        const found = await transactions.describe(transactionalId, client.principal)
        if (!found.ok) return { ...UNKNOWN, transactionalId, errorCode: found.fault.code }
        const { partitions, producerEpoch, producerId, startMs, status, timeoutMs } = found.value
        return {
          errorCode: 0, transactionalId, transactionState: status, transactionTimeoutMs: timeoutMs,
          transactionStartTimeMs: startMs, producerId, producerEpoch,
          topics: [...partitions].map(([topic, ids]) => ({ topic, partitions: [...ids] })) }
      })
    })),
    handler(listTransactions, ({ durationFilter, producerIdFilters, stateFilters }, { client }) => {
      const unknownStateFilters = stateFilters.filter((state) => !KAFKA_STATES.has(state))
      const found = transactions.list(client.principal)
      if (!found.ok) return { errorCode: found.fault.code, unknownStateFilters, transactionStates: [] }
      const [states, producerIds] = [new Set(stateFilters), new Set(producerIdFilters)]
      const nowMs = needs.clock.wallMs()
      return { errorCode: 0, unknownStateFilters, transactionStates: found.value
        .filter(({ state }) => (states.size === 0 || states.has(state.status))
          && (producerIds.size === 0 || producerIds.has(state.producerId))
          && (durationFilter < 0 || nowMs - state.startMs > durationFilter))
        .map(({ state: { producerId, status }, transactionalId }) => (
          { transactionalId, producerId, transactionState: status })) }
    })
  ]
}
