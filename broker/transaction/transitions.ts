// What a request makes of the state of one transactional id: the next state, or why there is none. Pure.
//
// Two protocols: with the old one a producer keeps its epoch for many transactions. With the new one (KIP-890) each end
// raises it, so that nothing that was sent late can get into the next transaction.

import { fault, ok, refuse, refuseWith, type Fault, type Result } from '../../src/base/error-code.ts'
import type { ProducerIdAndEpoch } from '../../src/base/producer-id-and-epoch.ts'
import type { TopicPartition } from '../../src/base/topic-partition.ts'
import type { TransactionPartitions, TransactionState } from './transaction-records.ts'

/** The last one with which a producer may begin transactions; the next one ends what is open. */
const EPOCH_MAX = 32_766
const NO_PARTITIONS: TransactionPartitions = new Map()

const concurrentTransaction = (outcome: string): Fault =>
  fault('CONCURRENT_TRANSACTIONS', `the transaction before is still being ${outcome}`, 'retry')

export function producerFenced({ producerEpoch }: ProducerIdAndEpoch, state: TransactionState): Fault {
  return fault(
    'PRODUCER_FENCED',
    `epoch ${producerEpoch} of this producer is over; it is ${state.producerEpoch} now`,
    'a newer instance is at work, or the transaction took too long: begin again'
  )
}

export function unknownProducer(transactionalId: string): Fault {
  return fault(
    'INVALID_PRODUCER_ID_MAPPING',
    `transactional id ${JSON.stringify(transactionalId.slice(0, 249))} has no such producer`,
    'initialize it first'
  )
}

/** Why the state may not change now; undefined when the last transaction is over, or one is open. */
export function checkNotCompleting({ status }: TransactionState): Fault | undefined {
  if (status === 'PrepareCommit') return concurrentTransaction('committed')
  return status === 'PrepareAbort' ? concurrentTransaction('aborted') : undefined
}

export function initialState(producerId: number, timeoutMs: number, nowMs: number): TransactionState {
  return {
    producerId,
    producerEpoch: 0,
    previousProducerId: -1,
    nextProducerId: -1,
    timeoutMs,
    status: 'Empty',
    partitions: NO_PARTITIONS,
    bumpsEpoch: false,
    lastUpdateMs: nowMs,
    startMs: -1
  }
}

export function isEpochExhausted({ producerEpoch }: TransactionState): boolean {
  return producerEpoch >= EPOCH_MAX
}

/** False for the epoch after the last one, which only markers may use. */
export function hasUsableEpoch({ producerEpoch }: TransactionState): boolean {
  return producerEpoch <= EPOCH_MAX
}

/**
 * The next epoch. `newId` is needed when the epochs are used up. `isSame`: the producer itself goes on; otherwise this
 * is a new instance, and all before it are fenced.
 */
export function prepareIncrementEpoch(
  state: TransactionState,
  timeoutMs: number,
  nowMs: number,
  newId: number | undefined,
  isSameInstance: boolean
): TransactionState {
  const producer =
    newId === undefined ? { producerEpoch: state.producerEpoch + 1 } : { producerId: newId, producerEpoch: 0 }
  const previousId = newId === undefined ? state.previousProducerId : state.producerId
  return {
    ...state,
    ...producer,
    previousProducerId: isSameInstance ? previousId : -1,
    nextProducerId: -1,
    timeoutMs,
    status: 'Empty',
    partitions: NO_PARTITIONS,
    bumpsEpoch: false,
    lastUpdateMs: nowMs,
    startMs: -1
  }
}

/** The same state when all of `places` are in the transaction. */
export function prepareAddPartitions(
  id: string,
  state: TransactionState,
  producer: ProducerIdAndEpoch,
  topicPartitions: readonly TopicPartition[],
  nowMs: number
): Result<TransactionState> {
  if (producer.producerId !== state.producerId) return refuseWith(unknownProducer(id))
  if (producer.producerEpoch !== state.producerEpoch) return refuseWith(producerFenced(producer, state))
  const error = checkNotCompleting(state)
  if (error !== undefined) return refuseWith(error)
  const isOpen = state.status === 'Ongoing'
  const missing = isOpen
    ? topicPartitions.filter((topicPartition) => !hasPartition(state, topicPartition))
    : topicPartitions
  if (missing.length === 0) return ok(state)
  const before = isOpen ? state.partitions : NO_PARTITIONS
  const grown = new Map<string, Set<number>>()
  for (const { partition, topic } of missing) {
    grown.set(topic, (grown.get(topic) ?? new Set(before.get(topic))).add(partition))
  }
  const partitions = new Map([...before, ...grown])
  return ok({
    ...state,
    status: 'Ongoing',
    partitions,
    bumpsEpoch: false,
    lastUpdateMs: nowMs,
    startMs: isOpen ? state.startMs : nowMs
  })
}

export function hasPartition({ partitions }: TransactionState, { partition, topic }: TopicPartition): boolean {
  return partitions.get(topic)?.has(partition) === true
}

/** The decision about an open transaction, by somebody else than its producer, which is fenced by that. */
export function prepareFenceAndAbort(state: TransactionState, nowMs: number): TransactionState {
  return {
    ...state,
    status: 'PrepareAbort',
    producerEpoch: state.producerEpoch + 1,
    bumpsEpoch: true,
    lastUpdateMs: nowMs
  }
}

export interface EndTxnRequest extends ProducerIdAndEpoch {
  readonly isCommitted: boolean
  /** The new protocol: the producer goes on with the next epoch, or another id. */
  readonly bumpsEpoch: boolean
  /**
   * Reject the commit of a transaction that timed out with PRODUCER_FENCED instead of INVALID_TXN_STATE. Kafka Streams
   * recovers only from the former, while gRPC clients take it to mean that another producer has their id.
   */
  readonly fencesIfAborted?: boolean
}

/**
 * The next state, or the same one when this end was carried out before. `nextId` is needed when the epochs are used up.
 */
export function prepareEndTxn(
  id: string,
  state: TransactionState,
  end: EndTxnRequest,
  nowMs: number,
  nextId: number | undefined
): Result<TransactionState> {
  const { isCommitted, bumpsEpoch } = end
  const isRetry = bumpsEpoch && isPreviousProducer(state, end)
  if (!isRetry && end.producerId !== state.producerId) return refuseWith(unknownProducer(id))
  if (!isRetry && end.producerEpoch !== state.producerEpoch) return refuseWith(producerFenced(end, state))
  // No EndTxn began the current epoch, or the next transaction is open: this is no retry, but a former producer.
  if (isRetry && !state.bumpsEpoch) return refuseWith(producerFenced(end, state))
  const isAborted = state.status === 'PrepareAbort' || state.status === 'CompleteAbort'
  if (isRetry && isCommitted && isAborted && end.fencesIfAborted === true) return refuseWith(producerFenced(end, state))
  const [prepared, complete] = isCommitted
    ? (['PrepareCommit', 'CompleteCommit'] as const)
    : (['PrepareAbort', 'CompleteAbort'] as const)
  if (state.status === 'Ongoing') {
    const next = bumpsEpoch ? { producerEpoch: state.producerEpoch + 1, nextProducerId: nextId ?? -1 } : {}
    return ok({ ...state, ...next, status: prepared, bumpsEpoch, lastUpdateMs: nowMs })
  }
  if (state.status === prepared) return refuseWith(checkNotCompleting(state)!)
  // The coordinator aborted a transaction of the last epoch, so the producer needs a new id to continue.
  const needsNewId = isRetry && state.status === 'CompleteAbort' && !hasUsableEpoch(state)
  if (state.status === complete && (isRetry || !bumpsEpoch) && !needsNewId) return ok(state)
  // Nothing was written in this transaction: there is nothing to end, but the producer begins its sequences again.
  const isIdle = checkNotCompleting(state) === undefined
  if (bumpsEpoch && (!isRetry || needsNewId) && !isCommitted && isIdle) {
    return ok({
      ...prepareIncrementEpoch(state, state.timeoutMs, nowMs, nextId, true),
      status: 'CompleteAbort',
      bumpsEpoch,
      startMs: nowMs
    })
  }
  return refuse(
    'INVALID_TXN_STATE',
    `a transaction in state ${state.status} cannot be ${isCommitted ? 'committed' : 'aborted'}`
  )
}

/** Whether this is the producer as it was before the last transaction ended. */
function isPreviousProducer(state: TransactionState, { producerEpoch, producerId }: ProducerIdAndEpoch): boolean {
  return producerId === state.producerId
    ? producerEpoch === state.producerEpoch - 1
    : producerId === state.previousProducerId && producerEpoch === EPOCH_MAX && state.producerEpoch === 0
}

/** All partitions have their markers. */
export function prepareComplete(state: TransactionState, nowMs: number): TransactionState {
  const { nextProducerId, producerId } = state
  const producer =
    nextProducerId < 0
      ? {}
      : { producerId: nextProducerId, producerEpoch: 0, previousProducerId: producerId, nextProducerId: -1 }
  return {
    ...state,
    ...producer,
    status: state.status === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort',
    partitions: NO_PARTITIONS,
    lastUpdateMs: nowMs
  }
}

/** With whom the producer goes on after its request. */
export function producerOf({ nextProducerId, producerEpoch, producerId }: TransactionState): ProducerIdAndEpoch {
  return nextProducerId < 0 ? { producerId, producerEpoch } : { producerId: nextProducerId, producerEpoch: 0 }
}
