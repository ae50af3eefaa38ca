// The gRPC Transactions service. It routes each request to the transaction coordinator and translates the messages.

import { throwIf, valueOf, WeirError, weirError, type Fault } from '../../../src/lib/base/error-code.ts'
import { NODE } from '../../../src/lib/base/principal.ts'
import { TRANSACTIONS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import { unary, type Caller, type Handler } from '../../../src/lib/ports.ts'
import type {
  InitProducerIdRequest,
  ListTransactionsResponse,
  TransactionDescription,
  TransactionListing
} from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { checkRepeatedIds } from '../../../src/lib/metadata/repeated-names.ts'
import { errorOf, okStatus, statusOf } from '../../../src/lib/rpc/status-codec.ts'
import type { ProducerIdManager } from '../../cluster/producer-id-manager.ts'
import type { MarkerDependencies } from '../../replica/produce/write-marker.ts'
import { abortHangingTransaction, type HangingTransaction } from '../../replica/produce/hanging-transaction.ts'
import type { TransactionState } from '../../transaction/transaction-records.ts'
import type { TransactionCoordinator } from '../../transaction/transaction-coordinator.ts'
import { CoordinatorRouting, type CoordinatorRoutingDependencies } from '../../cluster/coordinator-routing.ts'

const TIMEOUT_MS = 60_000
/** The maximum number of transactional ids in one request. */
const IDS_MAX = 1_000

export interface TransactionServiceDependencies extends CoordinatorRoutingDependencies, MarkerDependencies {
  readonly producerIds: ProducerIdManager
  readonly transactions: TransactionCoordinator
}

export function transactionService(deps: TransactionServiceDependencies): readonly Handler[] {
  const { producerIds, transactions } = deps
  const routing = new CoordinatorRouting(deps, TRANSACTIONS_TOPIC)
  return [
    unary(methods.transactions.initProducerId, async (request, caller) => {
      const { transactionalId } = request
      if (transactionalId === '') {
        return { producerId: await producerIds.next(caller.principal, caller.timeoutMs), producerEpoch: 0 }
      }
      const timeoutMs = request.timeoutMs === 0 ? TIMEOUT_MS : request.timeoutMs
      const local = async () =>
        valueOf(
          await transactions.initialize(transactionalId, timeoutMs, expectedProducerOf(request), caller.principal)
        )
      return routing.atCoordinator(
        transactionalId,
        { method: methods.transactions.initProducerId, request, local },
        caller
      )
    }),
    unary(methods.transactions.endTransaction, ({ commit, transaction }, caller) => {
      if (transaction === null)
        throw weirError(
          'INVALID_REQUEST',
          'the request has no `transaction` field',
          'specify the transaction to commit or abort'
        )
      const { transactionalId, ...producer } = transaction
      const local = async () =>
        valueOf(
          await transactions.end(
            transactionalId,
            { ...producer, isCommitted: commit, bumpsEpoch: true },
            caller.principal
          )
        )
      return routing.atCoordinator(
        transactionalId,
        {
          method: methods.transactions.endTransaction,
          request: { commit, transaction },
          local
        },
        caller
      )
    }),
    unary(methods.transactions.listTransactions, (_request, caller) => listTransactions(deps, routing, caller)),
    unary(methods.transactions.describeTransactions, async ({ transactionalIds }, caller) => {
      if (transactionalIds.length > IDS_MAX) {
        throw weirError(
          'INVALID_REQUEST',
          `too many transactional ids in one request: ${transactionalIds.length}, the limit is ${IDS_MAX}`
        )
      }
      checkRepeatedIds(transactionalIds)
      return { transactions: await Promise.all(transactionalIds.map((id) => describe(deps, routing, id, caller))) }
    }),
    unary(methods.transactions.abortTransaction, ({ transactionalId }, caller) => {
      const local = async () => {
        throwIf(await transactions.abort(transactionalId, caller.principal))
        return {}
      }
      return routing.atCoordinator(
        transactionalId,
        {
          method: methods.transactions.abortTransaction,
          request: { transactionalId },
          local
        },
        caller
      )
    }),
    unary(methods.transactions.abortHangingTransaction, async (request, caller) => ({
      status: statusOf(
        await abortHangingTransaction(
          {
            ...deps,
            isKnownToCoordinator: (transaction) => isKnownToCoordinator(deps, routing, transaction, caller)
          },
          request,
          caller
        )
      )
    }))
  ]
}

/**
 * Queries the coordinators with the node's own principal, because ACLs may hide the transactional id from the caller.
 */
async function isKnownToCoordinator(
  deps: TransactionServiceDependencies,
  routing: CoordinatorRouting,
  { partition, producerId, topic }: HangingTransaction,
  { dialled, peer, signal, timeoutMs }: Caller
): Promise<boolean> {
  const caller: Caller = { principal: NODE, dialled, peer, signal, timeoutMs }
  const { transactions } = await listTransactions(deps, routing, caller)
  const listing = transactions.find((one) => one.producerId === producerId)
  if (listing === undefined) return false
  const { partitions, status } = await describe(deps, routing, listing.transactionalId, caller)
  const error = errorOf(status)
  if (error !== undefined) throw error
  return partitions.some((one) => one.topic === topic && one.partition === partition)
}

function expectedProducerOf({ producerEpoch, producerId }: InitProducerIdRequest) {
  if (producerId === undefined && producerEpoch === undefined) return undefined
  if (producerId !== undefined && producerEpoch !== undefined) return { producerId, producerEpoch }
  throw weirError('INVALID_REQUEST', 'only one of producer_id and producer_epoch is set', 'set both or neither')
}

async function listTransactions(
  { transactions }: TransactionServiceDependencies,
  routing: CoordinatorRouting,
  caller: Caller
): Promise<ListTransactionsResponse> {
  const local = () => {
    const found = transactions.list(caller.principal)
    return found.ok
      ? Promise.resolve({
          transactions: found.value.map(({ state, transactionalId }) => listingOf(transactionalId, state))
        })
      : Promise.reject(new WeirError(found.fault))
  }
  if (caller.forwarded !== undefined) return local()
  const lists = await routing.retry(caller, (callFor) =>
    Promise.all(
      routing
        .coordinators()
        .map((id) => routing.at(id, { method: methods.transactions.listTransactions, request: {}, local }, callFor))
    )
  )
  return {
    transactions: lists
      .flatMap((list) => list.transactions)
      .sort((a, b) => (a.transactionalId < b.transactionalId ? -1 : 1))
  }
}

/**
 * Describes one transactional id. Any error is returned in the description, so that the other ids in the request can
 * still be described.
 */
async function describe(
  { transactions }: TransactionServiceDependencies,
  routing: CoordinatorRouting,
  id: string,
  caller: Caller
): Promise<TransactionDescription> {
  const local = async () => {
    const state = valueOf(await transactions.describe(id, caller.principal))
    return { transactions: [descriptionOf(id, state)] }
  }
  try {
    const request = { transactionalIds: [id] }
    const found = await routing.atCoordinator(
      id,
      { method: methods.transactions.describeTransactions, request, local },
      caller
    )
    return found.transactions[0]!
  } catch (error) {
    if (!(error instanceof WeirError) || caller.forwarded !== undefined) throw error
    return errorDescription(error.fault())
  }
}

function listingOf(transactionalId: string, { producerId, startMs, status }: TransactionState): TransactionListing {
  const isOpen = status === 'Ongoing' || status.startsWith('Prepare')
  return { transactionalId, state: status, producerId, startTime: isOpen ? startMs : -1 }
}

function descriptionOf(id: string, state: TransactionState): TransactionDescription {
  return {
    status: okStatus,
    listing: listingOf(id, state),
    producerEpoch: state.producerEpoch,
    timeoutMs: state.timeoutMs,
    partitions: [...state.partitions].flatMap(([topic, ids]) => Array.from(ids, (partition) => ({ topic, partition })))
  }
}

function errorDescription(failure: Fault): TransactionDescription {
  return { status: statusOf(failure), listing: null, producerEpoch: -1, timeoutMs: 0, partitions: [] }
}
