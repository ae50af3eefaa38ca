// Handlers for transaction administration: ListTransactions, DescribeTransactions, and WriteTxnMarkers, which operators
// use to abort a hanging transaction.

import { valueOf, weirError, type Result } from '../../../src/lib/base/error-code.ts'
import {
  describeTransactions,
  listTransactions,
  writeTxnMarkers
} from '../../../src/lib/kafka/messages/transaction-messages.ts'
import type { TopicPattern } from '../../group/consumer/regex-subscriptions.ts'
import { writeMarker, type MarkerDependencies } from '../../replica/produce/write-marker.ts'
import { STATUSES } from '../../transaction/transaction-records.ts'
import type { TransactionCoordinator } from '../../transaction/transaction-coordinator.ts'
import type { ApiHandler } from './dispatch.ts'
import { distinctNames, groupByTopic, mapPartitions } from './paced-lists.ts'
import { pacedHandler, type MapPaced } from './paced-handler.ts'

export interface TransactionAdminDependencies extends MarkerDependencies {
  readonly transactions: TransactionCoordinator
  readonly compilePattern: (text: string) => Result<TopicPattern>
}

const MARKER_TIMEOUT_MS = 10_000
/** The pacing weight of a marker, which costs a log append and an audit log entry. */
const MARKER_WEIGHT = 20
/** The cost of a match is the number of instructions times the length of the id. One match cannot be paced. */
const MATCH_COST_MAX = 1_000_000
const MATCH_COST_PER_WEIGHT = 200

const KAFKA_STATES: ReadonlySet<string> = new Set([...STATUSES, 'Dead', 'PrepareEpochFence'])

const UNKNOWN = {
  transactionState: '',
  transactionTimeoutMs: 0,
  transactionStartTimeMs: 0,
  producerId: 0,
  producerEpoch: 0,
  topics: []
}

export function transactionAdminHandlers(deps: TransactionAdminDependencies): readonly ApiHandler[] {
  const { transactions } = deps
  return [
    pacedHandler(writeTxnMarkers, async ({ markers }, { client }, mapPaced) => ({
      markers: await mapPaced(markers, async ({ coordinatorEpoch, topics, transactionResult, ...producer }) => {
        const named = await mapPartitions(
          topics,
          ({ partitionIndexes }) => partitionIndexes,
          (partition, { name }) => ({ topic: name, partition }),
          mapPaced
        )
        const faults = await mapPaced(
          named,
          ({ partition, topic }) =>
            writeMarker(
              deps,
              {
                topic,
                partition,
                ...producer,
                coordinatorEpoch,
                isCommitted: transactionResult,
                raisesEpoch: false
              },
              MARKER_TIMEOUT_MS,
              client.principal
            ),
          MARKER_WEIGHT
        )
        const results = await groupByTopic(
          named,
          ({ partition }, index) => ({ partitionIndex: partition, errorCode: faults[index]?.code ?? 0 }),
          mapPaced
        )
        return {
          producerId: producer.producerId,
          topics: await mapPaced(results, ([name, partitions]) => ({ name, partitions }))
        }
      })
    })),
    pacedHandler(describeTransactions, async ({ transactionalIds }, { client }, mapPaced) => ({
      transactionStates: await mapPaced(await distinctNames(transactionalIds, mapPaced), async (transactionalId) => {
        const found = await transactions.describe(transactionalId, client.principal)
        if (!found.ok) return { ...UNKNOWN, transactionalId, errorCode: found.fault.code }
        const { partitions, producerEpoch, producerId, startMs, status, timeoutMs } = found.value
        return {
          errorCode: 0,
          transactionalId,
          transactionState: status,
          transactionTimeoutMs: timeoutMs,
          transactionStartTimeMs: startMs,
          producerId,
          producerEpoch,
          topics: [...partitions].map(([topic, ids]) => ({ topic, partitions: [...ids] }))
        }
      })
    })),
    pacedHandler(listTransactions, async (request, { client }, mapPaced) => {
      const { durationFilter, producerIdFilters, stateFilters } = request
      const states = new Set<string>()
      const producerIds = new Set<number>()
      const unknownStateFilters: string[] = []
      await mapPaced(stateFilters, (one) => (KAFKA_STATES.has(one) ? states.add(one) : unknownStateFilters.push(one)))
      await mapPaced(producerIdFilters, (id) => producerIds.add(id))
      const found = transactions.list(client.principal)
      if (!found.ok) return { errorCode: found.fault.code, unknownStateFilters, transactionStates: [] }
      const pattern = request.transactionalIdPattern ?? ''
      const listed =
        pattern === ''
          ? found.value
          : await filterByPattern(found.value, valueOf(deps.compilePattern(pattern)), mapPaced)
      const nowMs = deps.clock.wallMs()
      return {
        errorCode: 0,
        unknownStateFilters,
        transactionStates: listed
          .filter(
            ({ state }) =>
              (stateFilters.length === 0 || states.has(state.status)) &&
              (producerIds.size === 0 || producerIds.has(state.producerId)) &&
              (durationFilter < 0 || nowMs - state.startMs > durationFilter)
          )
          .map(({ state: { producerId, status }, transactionalId }) => ({
            transactionalId,
            producerId,
            transactionState: status
          }))
      }
    })
  ]
}

async function filterByPattern<T extends { readonly transactionalId: string }>(
  all: readonly T[],
  pattern: TopicPattern,
  mapPaced: MapPaced
): Promise<T[]> {
  const costOf = ({ transactionalId }: T) => pattern.steps * transactionalId.length
  if (all.some((one) => costOf(one) > MATCH_COST_MAX)) {
    throw weirError(
      'INVALID_REGULAR_EXPRESSION',
      `matching ${pattern.steps} instructions against the longest transactional id exceeds ${MATCH_COST_MAX} steps`
    )
  }
  const isMatch = await mapPaced(
    all,
    (one) => pattern.matches(one.transactionalId),
    (one) => 1 + costOf(one) / MATCH_COST_PER_WEIGHT
  )
  return all.filter((_, at) => isMatch[at]!)
}
