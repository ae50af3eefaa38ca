// The state transitions of a transactional id, as pure functions that return the next state or an error.
//
// In transaction protocol version 1, a producer keeps its epoch across transactions. In version 2 (KIP-890), every
// commit or abort bumps the epoch, so that a delayed batch cannot become part of the next transaction.

import { err, errFrom, fault, ok, type Fault, type Result } from '../../src/lib/base/error-code.ts'
import type { ProducerIdAndEpoch } from '../../src/lib/base/producer-id-and-epoch.ts'
import type { TopicPartition } from '../../src/lib/base/topic-partition.ts'
import { TRANSACTIONS_TOPIC } from '../../src/lib/metadata/topic-name.ts'
import { NO_PARTITIONS, type TransactionState } from './transaction-records.ts'

/** The last epoch in which a producer may begin a transaction. The epoch after it is reserved for markers. */
const EPOCH_MAX = 32_766

const concurrentTransaction = (outcome: string): Fault =>
  fault('CONCURRENT_TRANSACTIONS', `the previous transaction is still being ${outcome}`, 'retry')

export function producerFenced({ producerEpoch }: ProducerIdAndEpoch, state: TransactionState): Fault {
  return fault(
    'PRODUCER_FENCED',
    `producer fenced: epoch ${producerEpoch} is not valid, the current epoch is ${state.producerEpoch}`,
    'a newer producer uses this transactional id, or the transaction timed out; initialize the producer again'
  )
}

export function unknownOutcome(name: 'PRODUCER_FENCED' | 'INVALID_TXN_STATE'): Result<never> {
  return err(
    name,
    `the outcome of the transaction is unknown, because ${TRANSACTIONS_TOPIC} has lost records`,
    'check whether the records were committed before you send them again'
  )
}

export function unknownProducer(transactionalId: string): Fault {
  return fault(
    'INVALID_PRODUCER_ID_MAPPING',
    `the producer id is not assigned to transactional id ${JSON.stringify(transactionalId.slice(0, 249))}`,
    'initialize the producer first'
  )
}

/**
 * Returns CONCURRENT_TRANSACTIONS if a commit or abort is still in progress, during which the state must not change.
 */
export function checkNotCompleting({ status }: TransactionState): Fault | undefined {
  if (status === 'PrepareCommit') return concurrentTransaction('committed')
  return status === 'PrepareAbort' ? concurrentTransaction('aborted') : undefined
}

/**
 * Returns an error unless `producer` is the current one. The next producer id gets CONCURRENT_TRANSACTIONS until the
 * markers are written.
 */
export function checkProducer(id: string, state: TransactionState, producer: ProducerIdAndEpoch): Fault | undefined {
  if (isNextProducer(state, producer)) return checkNotCompleting(state)
  if (producer.producerId !== state.producerId) return unknownProducer(id)
  return producer.producerEpoch === state.producerEpoch ? undefined : producerFenced(producer, state)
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

/**
 * True if the records that the log lost in leader epoch `lossEpoch` may have assigned further epochs of the producer id.
 * If one were assigned again, partitions would acknowledge the new batches as duplicates of the old ones.
 */
export function mayHaveLostEpochs(state: TransactionState, lossEpoch: number | undefined): boolean {
  return (lossEpoch ?? -1) > (state.lossEpoch ?? -1)
}

export function needsNewProducerId(state: TransactionState, lossEpoch: number | undefined): boolean {
  return state.producerEpoch >= EPOCH_MAX || mayHaveLostEpochs(state, lossEpoch)
}

/** Returns true if the epoch is at most `EPOCH_MAX`. Higher epochs are reserved for transaction markers. */
export function hasUsableEpoch({ producerEpoch }: TransactionState): boolean {
  return producerEpoch <= EPOCH_MAX
}

function bumpedEpoch({ producerEpoch }: TransactionState): Pick<TransactionState, 'producerEpoch' | 'previousEpoch'> {
  return { producerEpoch: producerEpoch + 1, previousEpoch: producerEpoch }
}

/**
 * Returns the state with the next epoch, or with producer id `newId` and epoch 0 if `newId` is defined.
 * `previous` is what the requesting instance has now. It is undefined for a new instance, which fences all earlier ones.
 */
export function prepareIncrementEpoch(
  state: TransactionState,
  timeoutMs: number,
  nowMs: number,
  newId: number | undefined,
  previous: ProducerIdAndEpoch | undefined
): TransactionState {
  const producer =
    newId === undefined ? { producerEpoch: state.producerEpoch + 1 } : { producerId: newId, producerEpoch: 0 }
  const keepsPreviousId = newId === undefined && previous !== undefined
  return {
    ...state,
    ...producer,
    previousEpoch: previous?.producerEpoch,
    previousProducerId: keepsPreviousId ? state.previousProducerId : (previous?.producerId ?? -1),
    nextProducerId: -1,
    timeoutMs,
    status: 'Empty',
    partitions: NO_PARTITIONS,
    bumpsEpoch: false,
    lastUpdateMs: nowMs,
    startMs: -1
  }
}

/** Returns the state with the partitions added, or `state` itself if the open transaction already has all of them. */
export function prepareAddPartitions(
  id: string,
  state: TransactionState,
  producer: ProducerIdAndEpoch,
  topicPartitions: readonly TopicPartition[],
  nowMs: number
): Result<TransactionState> {
  const error = checkProducer(id, state, producer) ?? checkNotCompleting(state)
  if (error !== undefined) return errFrom(error)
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

/** Returns the state for an abort that the producer did not request. Bumping the epoch fences the producer. */
export function prepareFenceAndAbort(state: TransactionState, nowMs: number): TransactionState {
  return {
    ...state,
    status: 'PrepareAbort',
    ...bumpedEpoch(state),
    bumpsEpoch: true,
    lastUpdateMs: nowMs
  }
}

export interface EndTxnRequest extends ProducerIdAndEpoch {
  readonly isCommitted: boolean
  /** True with KIP-890, where the producer continues with the next epoch or with a new producer id. */
  readonly bumpsEpoch: boolean
  /**
   * If true, committing a transaction that has timed out fails with PRODUCER_FENCED instead of INVALID_TXN_STATE. Kafka
   * Streams can recover only from PRODUCER_FENCED. gRPC clients need INVALID_TXN_STATE, because they interpret
   * PRODUCER_FENCED as another producer using their transactional id.
   */
  readonly fencesIfAborted?: boolean
}

/**
 * Returns the state after a commit or abort request. Returns `state` itself if the request is a retry and the original
 * request has already completed. `nextId` is the new producer id to use, if one is needed.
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
  const error = isRetry ? undefined : checkProducer(id, state, end)
  if (error !== undefined) return errFrom(error)
  // A request with the previous epoch is a retry only if EndTxn bumped the epoch and no new transaction has started.
  // Otherwise the producer has been fenced.
  if (isRetry && !state.bumpsEpoch) return errFrom(producerFenced(end, state))
  const isAborted = state.status === 'PrepareAbort' || state.status === 'CompleteAbort'
  if (isRetry && isCommitted && isAborted && end.fencesIfAborted === true) return errFrom(producerFenced(end, state))
  const [prepared, complete] = isCommitted
    ? (['PrepareCommit', 'CompleteCommit'] as const)
    : (['PrepareAbort', 'CompleteAbort'] as const)
  if (state.status === 'Ongoing') {
    const next = bumpsEpoch ? { ...bumpedEpoch(state), nextProducerId: nextId ?? -1 } : {}
    return ok({ ...state, ...next, status: prepared, bumpsEpoch, lastUpdateMs: nowMs })
  }
  if (state.status === prepared) return errFrom(checkNotCompleting(state)!)
  // The coordinator's abort may have reached an epoch that is reserved or was assigned before. `EPOCH_MAX` is still usable.
  const needsNewId =
    isRetry && state.status === 'CompleteAbort' && nextId !== undefined && state.producerEpoch !== EPOCH_MAX
  if (state.status === complete && (isRetry || !bumpsEpoch) && !needsNewId) return ok(state)
  // Aborting an empty transaction needs no markers, but bumps the epoch because the producer resets its sequences.
  const isIdle = checkNotCompleting(state) === undefined
  if (bumpsEpoch && (!isRetry || needsNewId) && !isCommitted && isIdle) {
    return ok({
      ...prepareIncrementEpoch(state, state.timeoutMs, nowMs, nextId, end),
      status: 'CompleteAbort',
      bumpsEpoch,
      startMs: nowMs
    })
  }
  return err(
    'INVALID_TXN_STATE',
    `a transaction in state ${state.status} cannot be ${isCommitted ? 'committed' : 'aborted'}`
  )
}

/**
 * True if `end` commits a transaction that may have other partitions in the records that were lost in `lossEpoch`. Only an
 * epoch bump proves that it repeats a known commit, because the lost records may hold the entire transaction.
 */
export function isCommitInDoubt(state: TransactionState, end: EndTxnRequest, lossEpoch: number): boolean {
  if (!end.isCommitted || !mayHaveLostEpochs(state, lossEpoch)) return false
  const isCommitted = state.status === 'PrepareCommit' || state.status === 'CompleteCommit'
  return !(isCommitted && state.bumpsEpoch && end.bumpsEpoch && isPreviousProducer(state, end))
}

/** Returns true if the given id and epoch are the ones that the producer had before the last epoch bump. */
function isPreviousProducer(state: TransactionState, producer: ProducerIdAndEpoch): boolean {
  return producer.producerId === state.producerId
    ? producer.producerEpoch === state.producerEpoch - 1
    : isReplacedProducer(state, producer)
}

/** Returns true if the given id and epoch are the ones that the producer had just before it got a new id. */
function isReplacedProducer(state: TransactionState, { producerEpoch, producerId }: ProducerIdAndEpoch): boolean {
  const isLastEpoch = producerEpoch === EPOCH_MAX || producerEpoch === state.previousEpoch
  return producerId === state.previousProducerId && isLastEpoch && state.producerEpoch === 0
}

function isNextProducer({ nextProducerId }: TransactionState, producer: ProducerIdAndEpoch): boolean {
  return nextProducerId >= 0 && producer.producerId === nextProducerId && producer.producerEpoch === 0
}

export function isCurrentProducer(state: TransactionState, { producerEpoch, producerId }: ProducerIdAndEpoch): boolean {
  return producerId === state.producerId && producerEpoch === state.producerEpoch
}

/**
 * Returns true if `expected` is undefined, or is the current, next or immediately preceding producer id and epoch. Once
 * a transaction is open, the producer knows the current ones, so a request with the preceding ones is stale.
 */
export function isExpectedProducer(state: TransactionState, expected: ProducerIdAndEpoch | undefined): boolean {
  if (expected === undefined || isCurrentProducer(state, expected) || isNextProducer(state, expected)) return true
  if (state.status === 'Ongoing') return false
  return expected.producerId === state.producerId
    ? expected.producerEpoch === state.previousEpoch
    : isReplacedProducer(state, expected)
}

/** Returns the state after the markers have been written to all partitions. */
export function prepareComplete(
  { joinedEpochs: _joinedEpochs, ...state }: TransactionState,
  nowMs: number
): TransactionState {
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

/** Returns the producer id and epoch to send to the client. */
export function producerOf({ nextProducerId, producerEpoch, producerId }: TransactionState): ProducerIdAndEpoch {
  return nextProducerId < 0 ? { producerId, producerEpoch } : { producerId: nextProducerId, producerEpoch: 0 }
}
