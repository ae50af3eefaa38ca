// Handles produce requests for the Kafka and gRPC listeners. Each batch is validated and appended. The response is then
// delayed as long as `acks` requires.
//
// With acks=0 or 1, the request completes once the leader has appended the batch. With acks=-1, it completes once the
// high watermark has passed the batch. With flush.mode=sync, every in-sync replica then has the batch on disk.

import type { Quotas } from '../../../src/lib/access/quotas.ts'
import { assert } from '../../../src/lib/base/assert.ts'
import { ErrorCode, fault, isRetriable, type Fault } from '../../../src/lib/base/error-code.ts'
import { supports } from '../../../src/lib/base/features.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import type { ProducerIdAndEpoch } from '../../../src/lib/base/producer-id-and-epoch.ts'
import { DEAD_LETTER_ALLOWANCE_BYTES } from '../../../src/lib/base/size-limits.ts'
import { ErrorBoundary, INTERNAL_ERROR, type BoundaryDependencies } from '../../../src/lib/error-boundary.ts'
import { isInternalTopic } from '../../../src/lib/metadata/coordinator-topic.ts'
import type { NodeClock, Metrics, Timer } from '../../../src/lib/ports.ts'
import { DEAD_JOBS_NAMES, internalTopicFault } from '../../../src/lib/metadata/topic-name.ts'
import { baseSequence, isTransactional, producerEpoch, producerId } from '../../../src/lib/records/batch.ts'
import {
  OVER_ALLOWANCE,
  validateProduceBatch,
  type Allowance,
  type BatchLimits
} from '../../../src/lib/records/validate.ts'
import type { IdOutcome } from '../../log/ids/log-ids.ts'
import type { LogProducers } from '../../log/log-producers.ts'
import type { AppendOrigin } from '../../log/partition-log.ts'
import { compressionLevel, RECOMPRESSION_QUEUE_MAX } from './batch-recompression.ts'
import { authorizeAndFindLeader, checkWritable, leadershipFault, type LookupDependencies } from '../lookup.ts'
import type { PartitionLeader } from '../partition-leader.ts'
import type { Partition } from '../partition.ts'
import { checkLostOutcome, mayHaveLostOutcome } from './marker-append.ts'
import type { Waiter } from '../purgatory.ts'
import { heldWritesFault } from './held-writes.ts'
import { checkIdBatch } from './id-append.ts'
import type { Resume } from './produce-stage.ts'
import type { ConversionFault } from './record-conversion.ts'
import type { AddOrVerifyPartition, TransactionName } from './transaction-admission.ts'
import { allowanceOnArrival, canWaitForThread } from './validation-queue.ts'

export interface ProduceDependencies extends LookupDependencies, BoundaryDependencies {
  readonly clock: NodeClock
  readonly metrics: Metrics
  readonly quotas: Quotas
  readonly addOrVerifyPartition: AddOrVerifyPartition
}

export interface ProducePartition {
  readonly topic: string
  /** If set, the topic is looked up by this id, and `topic` is used only in messages. */
  readonly topicId?: string | undefined
  readonly partition: number
  /** The leader epoch that the client expects, or -1 to skip the check. */
  readonly leaderEpoch: number
  /**
   * A single v2 record batch, or an error if the listener could not build one. The batch is modified in place, and the
   * log stores a copy of it.
   */
  readonly batch: Uint8Array | ConversionFault
  /** The bytes that count toward the producer's quota if `batch` is an error. Default: 0. */
  readonly rejectedBytes?: number
  /** A nonzero value marks an id batch. It is the partition count by which the records were placed. */
  readonly idPartitionCount?: number | undefined
}

export interface ProduceRequest {
  readonly principal: Principal
  readonly clientId?: string
  /** Default: 'client'. It is 'broker' for dead letters. */
  readonly origin?: AppendOrigin
  /** True if the request uses the Kafka protocol. */
  readonly isKafka?: boolean
  /** True for dead letters that a held partition may reject. */
  readonly canWait?: boolean | undefined
  /** An additional check of each batch against the partition's producers, which runs just before the append. */
  readonly checkFenced?: ((producers: LogProducers, batch: Uint8Array) => Fault | undefined) | undefined
  readonly acks: number
  /** How long to wait for replication, or for a batch whose append is deferred. */
  readonly timeoutMs: number
  /** The transaction that the request's transactional batches belong to. Undefined if it has no such batches. */
  readonly transaction?: TransactionName | undefined
  readonly partitions: readonly ProducePartition[]
}

export interface ProduceOutcome {
  fault: Fault | undefined
  /** The offset of the first appended record, or -1 on error. */
  baseOffset: number
  /** The timestamp assigned by the broker if message.timestamp.type is LogAppendTime, and -1 otherwise. */
  logAppendTimeMs: number
  logStartOffset: number
  /** Set if the log already had a batch with these sequence numbers, so that nothing was appended. */
  isDuplicate?: true
  /** Set with flush.mode=replicated. */
  isUnflushed?: true
  /** Set if an id batch succeeded. `isDuplicate` is never set for such a batch. */
  ids?: IdOutcome | undefined
}

/**
 * Appends the batches synchronously, unless a batch has to wait for validation, transaction verification,
 * recompression or the disk. Calls `done` exactly once, possibly synchronously, with one outcome per partition in
 * request order. `done` must not throw. A batch that was appended may still be committed even if its outcome is an
 * error, such as a timeout or loss of leadership.
 */
export function produce(
  deps: ProduceDependencies,
  request: ProduceRequest,
  done: (outcomes: ProduceOutcome[]) => void
): void {
  deps.quotas.record(request, 'producer_byte_rate', totalBatchBytes(request))
  if (request.acks !== 0 && request.acks !== 1 && request.acks !== -1) {
    const error = fault('INVALID_REQUIRED_ACKS', `invalid acks=${request.acks}: expected 0, 1 or -1 (all)`)
    done(
      request.partitions.map((requested) => {
        const found = authorizeAndFindLeader(deps, request.principal, 'produce', requested)
        return errorOutcome(!found.ok ? found.fault : requested.batch instanceof Uint8Array ? error : requested.batch)
      })
    )
    return
  }
  const pending = new PendingProduce(deps, request, done)
  pending.boundary.run(() => {
    for (const [index, requested] of request.partitions.entries())
      processPartition(deps, request, requested, pending, index)
    pending.awaitOutcomes()
  })
}

function totalBatchBytes({ partitions }: ProduceRequest): number {
  return partitions.reduce(
    (sum, { batch, rejectedBytes = 0 }) => sum + (batch instanceof Uint8Array ? batch.length : rejectedBytes),
    0
  )
}

function processPartition(
  deps: ProduceDependencies,
  request: ProduceRequest,
  requested: ProducePartition,
  pending: PendingProduce,
  index: number
): void {
  const { batch, idPartitionCount = 0 } = requested
  const found = authorizeAndFindLeader(deps, request.principal, 'produce', requested)
  if (!found.ok) return pending.reject(index, found.fault)
  const partition = found.value
  if (!(batch instanceof Uint8Array)) {
    if (batch.uncompressed === undefined) return pending.reject(index, batch)
    return pending.rejectBatch(index, { partition, batch: batch.uncompressed }, batch)
  }
  if (
    isInternalTopic(deps.image(), partition.topic) &&
    !(request.origin === 'broker' && DEAD_JOBS_NAMES.includes(partition.topic))
  )
    return pending.reject(index, internalTopicFault(partition.topic))
  const { leader } = partition
  assert(leader !== undefined, 'the lookup must return a leader replica')
  advance({
    deps,
    request,
    pending,
    index,
    partition,
    leader,
    batch,
    idPartitionCount,
    limits: undefined,
    nextStage: 0
  })
}

/** A batch on its way through `STAGES`. */
interface Append {
  readonly deps: ProduceDependencies
  readonly request: ProduceRequest
  readonly pending: PendingProduce
  /** The position of the batch in the request. */
  readonly index: number
  readonly partition: Partition
  /** The partition's leader state when the batch arrived. */
  readonly leader: PartitionLeader
  batch: Uint8Array
  /** It is 0 unless the batch is an id batch. */
  readonly idPartitionCount: number
  limits: BatchLimits | undefined
  nextStage: number
}

/** A stage passes the batch on, rejects it, has called `suspend`, or has reported the outcome itself. */
type StageResult = 'next' | Fault | 'suspended' | 'reported'

/** Each stage passes on a producer's batches for a partition in the order in which it received them. */
const STAGES = [
  validate,
  rejectIfMirrored,
  checkIds,
  runFeatureStage,
  verifyTransaction,
  recompress,
  awaitDisk,
  checkIds,
  appendToLeader
]

function advance(append: Append): void {
  let result: StageResult = 'next'
  while (result === 'next') result = STAGES[append.nextStage++]!(append)
  if (typeof result !== 'string') append.pending.rejectBatch(append.index, append, result)
}

/**
 * Returns the function that ends a wait. It rechecks what may have changed in the meantime, and then runs the remaining
 * stages synchronously, so that no other batch or transaction marker can come in between.
 */
function suspend(append: Append): Resume {
  const { batch, index, partition, pending } = append
  const guard = isTransactional(batch) ? partition.admission.guard(producerOf(batch)) : undefined
  return pending.boundary.guard((error) => {
    const transactionError = guard?.release()
    const rejected = error ?? transactionError ?? checkSameLeader(append)
    if (rejected === undefined) advance(append)
    else pending.rejectBatch(index, append, rejected)
  })
}

function validate(append: Append): StageResult {
  const { batch, deps, partition, pending } = append
  const limits = (append.limits = batchLimits(partition, deps.clock, maxMessageBytesOf(append), deps.image()))
  const queue = deps.replicas.validationQueue
  const isOffloaded = queue.canOffload(batch) && canWaitForThread(append.request)
  const error = validateProduceBatch(batch, limits, isOffloaded ? { bytes: 0 } : pending.allowance)
  if (error !== undefined && error !== OVER_ALLOWANCE) {
    // `rejectBatch` would trust the producer fields of a corrupt batch.
    pending.reject(append.index, error)
    return 'reported'
  }
  if (error === undefined && !queue.has(partition)) return 'next'
  const resume = suspend(append)
  queue.add({
    key: partition,
    batch,
    limits: error === undefined ? undefined : limits,
    failure: () => pending.failure,
    done: resume,
    failed: (cause) => {
      pending.boundary.fail(cause)
      resume(INTERNAL_ERROR)
    }
  })
  return 'suspended'
}

function maxMessageBytesOf({ partition, request }: Append): number {
  return partition.config['max.message.bytes'] + (request.origin === 'broker' ? DEAD_LETTER_ALLOWANCE_BYTES : 0)
}

export function batchLimits(
  { config, needsKeys }: Pick<Partition, 'config' | 'needsKeys'>,
  clock: NodeClock,
  maxMessageBytes = config['max.message.bytes'],
  image = { featureLevel: 0 }
): BatchLimits {
  const nowMs = clock.wallMs()
  return {
    maxMessageBytes,
    maxDecompressedRecordBytes: config['max.decompressed.message.bytes'],
    nowMs,
    latestNowMs: Math.max(nowMs, clock.machineMs()),
    timestampBeforeMaxMs: config['message.timestamp.before.max.ms'],
    timestampAfterMaxMs: config['message.timestamp.after.max.ms'],
    timestampType: config['message.timestamp.type'],
    allowsWideTimestamps: supports(image, 'wideTimestamps'),
    allowsLenientZstd: supports(image, 'lenientZstd') && keepsZstdUnchanged(config),
    needsKeys
  }
}

/** Compaction and recompression need to read every record of a batch. */
function keepsZstdUnchanged(config: Partition['config']): boolean {
  const type = config['compression.type']
  return (type === 'producer' || type === 'zstd') && !config['cleanup.policy'].includes('compact')
}

function rejectIfMirrored({ deps, partition }: Append): StageResult {
  return checkWritable(deps, partition) ?? 'next'
}

/** It runs again before the append, because the topic may have changed while the batch waited. */
function checkIds(append: Append): StageResult {
  return append.idPartitionCount === 0 ? 'next' : (checkIdBatch(append.deps.image(), append) ?? 'next')
}

function runFeatureStage(append: Append): StageResult {
  return append.deps.replicas.produceStage?.(append, suspend) ?? 'next'
}

/** Holds back a transactional batch until the partition is known to be part of the transaction. */
function verifyTransaction(append: Append): StageResult {
  const { batch, deps, partition, pending, request } = append
  if (!isTransactional(batch)) return 'next'
  const { transaction } = request
  if (transaction === undefined) return MISSING_TRANSACTIONAL_ID
  const denied = deps.access.authorize(request.principal, 'addPartitionsToTransaction', transaction.transactionalId)
  if (denied !== undefined) return denied
  const producer = producerOf(batch)
  if (!partition.admission.mustWait(producer) && !mayHaveLostOutcome(partition, producer)) return 'next'
  const knownEpoch = partition.log.producers.find(producer.producerId)?.epoch ?? -1
  if (producer.producerEpoch < knownEpoch) {
    return asVerificationFault(
      fault('INVALID_PRODUCER_EPOCH', `producer fenced: epoch ${producer.producerEpoch} is older than ${knownEpoch}`)
    )
  }
  const topicPartition = { topic: partition.topic, topicId: partition.topicId, partition: partition.index }
  // The previous transaction's marker may still be on its way until the coordinator has accepted this one.
  const check = (joinedEpoch: number) => checkLostOutcome(partition, producer, joinedEpoch)
  const verify = () =>
    deps.addOrVerifyPartition(transaction, producer, topicPartition, { epoch: partition.leaderEpoch, check })
  const resume = suspend(append)
  const admit = pending.boundary.guard((error: Fault | undefined) => {
    if (error === undefined) return resume(undefined)
    // As in Kafka, a later batch cannot overtake an unverified one, even if the error is not retriable.
    partition.log.producers.expectRetry(batch)
    resume(asVerificationFault(error))
  })
  pending.boundary.spawn(partition.admission.run(producer, verify, admit))
  return 'suspended'
}

function asVerificationFault(error: Fault): Fault & { readonly isUnverified: true } {
  return { ...error, isUnverified: true }
}

/** True if the verification of the batch's transaction failed, so that the batch never reached the log. */
export function isVerificationFault(error: Fault): boolean {
  return 'isUnverified' in error
}

function producerOf(batch: Uint8Array): ProducerIdAndEpoch {
  return { producerId: producerId(batch), producerEpoch: producerEpoch(batch) }
}

/**
 * Checks that the partition and its leader epoch did not change while the batch waited. Otherwise the earlier checks no
 * longer hold: another leader may have written a transaction marker, or the topic may have been re-created.
 */
function checkSameLeader({ deps, index, leader, request }: Append): Fault | undefined {
  const requested = request.partitions[index]!
  const found = authorizeAndFindLeader(deps, request.principal, 'produce', requested)
  if (!found.ok) return found.fault
  return found.value.leader === leader
    ? undefined
    : fault(
        'NOT_LEADER_OR_FOLLOWER',
        `the leader epoch of ${requested.topic}-${requested.partition} changed before the append; nothing was written`,
        'retry'
      )
}

export const MISSING_TRANSACTIONAL_ID = fault(
  'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  'the batch is transactional, but the request has no transactional id'
)

/** Recompresses the batch if the topic's compression.type requires it. */
function recompress(append: Append): StageResult {
  const { batch, partition, pending } = append
  const { config, recompression } = partition
  // An id batch stays uncompressed, but must not overtake the batches in the queue.
  const type = append.idPartitionCount === 0 ? config['compression.type'] : 'producer'
  if (!recompression.mustWait(batch, type)) return 'next'
  if (recompression.isFull) return recompressionQueueFullFault(partition)
  const resume = suspend(append)
  const onRecompressed = (stored: Uint8Array | Fault) => {
    if (!(stored instanceof Uint8Array)) return resume(stored)
    append.batch = stored
    resume(checkBatchSize(stored, maxMessageBytesOf(append)))
  }
  pending.boundary.spawn(recompression.run(batch, type, onRecompressed, compressionLevel(config)))
  return 'suspended'
}

/** Holds back the batch while the thread pool loads the end of an idle log. */
function awaitDisk(append: Append): StageResult {
  const { partition, pending } = append
  if (!partition.log.appends.mustWait()) return 'next'
  const resume = suspend(append)
  const endWait = pending.beginDiskWait()
  partition.log.appends.wait(() => {
    resume(undefined)
    endWait()
  })
  return 'suspended'
}

function appendToLeader(append: Append): StageResult {
  const { batch, deps, index, leader, partition, pending, request } = append
  // Check this before appending. If the request failed after the append, a retry could duplicate the batch.
  const notReplicable = request.acks === -1 ? checkCanReplicate(append) : undefined
  const error =
    notReplicable ??
    checkFirstSequence(request, partition, batch) ??
    request.checkFenced?.(partition.log.producers, batch)
  if (error !== undefined) return error
  if (partition.heldWrites !== undefined && (request.origin !== 'broker' || request.canWait === true)) {
    // The error of a dead letter is shown to the users of another queue.
    const showsQueue =
      request.origin !== 'broker' &&
      deps.access.isAuthorized(request.principal, 'describeGroup', partition.heldWrites.hold.name)
    return heldWritesFault(partition, partition.heldWrites, showsQueue)
  }
  const endBefore = partition.log.logEndOffset
  const result = leader.append(batch, request.acks === -1, request.origin, append.idPartitionCount !== 0)
  if (!result.ok) {
    // When the log rejects a batch, the log itself records that a retry is expected.
    // The SDK resends a suspected retry with a new id if it is none, whereas Kafka clients give it up.
    if (result.fault.code === ErrorCode.UNKNOWN_PRODUCER_ID && request.isKafka !== true)
      partition.log.producers.expectRetry(batch)
    pending.reject(index, result.fault)
    return 'reported'
  }
  const { baseOffset, ids, storedBytes = batch.length } = result.value
  if (storedBytes > 0) deps.metrics.count('weir_produced_batches_total')
  deps.metrics.count('weir_produced_bytes_total', storedBytes)
  if (ids !== undefined) deps.metrics.count('weir_duplicate_records_total', ids.duplicates.length)
  partition.producedBytes += storedBytes
  pending.onAppended(index, partition, leader, result.value, ids === undefined && baseOffset < endBefore)
  return 'reported'
}

/**
 * If the request sets `startsAtZero`, checks that a new producer starts at sequence 0. Without this check, the
 * producer's second batch could be stored after its first batch failed. The retry of the first batch would then never
 * be accepted. The check must run at append time, because until then the first batch may still be waiting for
 * recompression.
 */
function checkFirstSequence({ transaction }: ProduceRequest, { log }: Partition, batch: Uint8Array): Fault | undefined {
  if (transaction?.startsAtZero !== true || !isTransactional(batch) || baseSequence(batch) === 0) return undefined
  return log.producers.find(producerId(batch)) !== undefined
    ? undefined
    : fault(
        'OUT_OF_ORDER_SEQUENCE_NUMBER',
        `the first batch of producer ${producerId(batch)} has sequence ${baseSequence(batch)}, expected 0`
      )
}

function checkBatchSize(batch: Uint8Array, maxMessageBytes: number): Fault | undefined {
  return batch.length <= maxMessageBytes
    ? undefined
    : fault(
        'MESSAGE_TOO_LARGE',
        `the batch is ${batch.length} bytes after recompression, which exceeds max.message.bytes=${maxMessageBytes}`,
        'send smaller batches, or increase max.message.bytes for the topic'
      )
}

function recompressionQueueFullFault({ config, index, topic }: Partition): Fault {
  return fault(
    'THROTTLING_QUOTA_EXCEEDED',
    `the recompression queue of ${topic}-${index} has reached its limit of ${RECOMPRESSION_QUEUE_MAX} batches ` +
      `(compression.type=${config['compression.type']}); nothing was written`,
    'retry later'
  )
}

const NOT_FLUSHED = fault(
  'KAFKA_STORAGE_ERROR',
  'the records were appended, but could not be flushed as flush.messages requires',
  'retry with an idempotent producer'
)

/** Returns an error if the leader cannot accept a batch with acks=-1 right now. */
function checkCanReplicate({ leader, partition, pending }: Append): Fault | undefined {
  if (!leader.hasMinIsr) return notEnoughReplicasFault(partition, leader.inSyncCount)
  if (pending.canWaitFor(leader)) return undefined
  return fault('THROTTLING_QUOTA_EXCEEDED', `${leader.describeParkedLimit()}; nothing was written`, 'retry later')
}

function notEnoughReplicasFault(partition: Partition, inSyncCount: number): Fault {
  return fault(
    'NOT_ENOUGH_REPLICAS',
    `${partition.topic}-${partition.index} has ${inSyncCount} in-sync replicas, ` +
      `but min.insync.replicas=${partition.config['min.insync.replicas']}; nothing was written`,
    'retry when the replicas have caught up; see `weir cluster health`'
  )
}

function errorOutcome(error: Fault): ProduceOutcome {
  return { fault: error, baseOffset: -1, logAppendTimeMs: -1, logStartOffset: -1 }
}

function withdrawOffsets(outcome: ProduceOutcome): void {
  outcome.baseOffset = -1
  if (outcome.ids !== undefined) outcome.ids = undefined
}

const ERROR_CONTEXT = { request: 'produce' }

/** An appended batch that is waiting for the high watermark. */
class ParkedBatch implements Waiter {
  readonly endOffset: number
  next: Waiter | undefined
  /** Cleared when the request completes, so that a batch that timed out does not keep its request in memory. */
  pending: PendingProduce | undefined
  readonly index: number
  readonly topicId: string
  readonly outcome: ProduceOutcome

  constructor(pending: PendingProduce, index: number, topicId: string, outcome: ProduceOutcome, endOffset: number) {
    this.endOffset = endOffset
    this.pending = pending
    this.index = index
    this.topicId = topicId
    this.outcome = outcome
  }

  /** The batch stays in the log, so an error would make a producer without idempotence write it twice. */
  get outlivesEpoch(): boolean {
    return true
  }

  wake(code: number): void {
    this.pending?.onWoken(this, code)
  }
}

/** Tracks a produce request from its first append until its response. */
class PendingProduce {
  /**
   * The error boundary of the request. If code inside it throws unexpectedly, every partition that has no outcome yet
   * gets an error.
   */
  readonly boundary: ErrorBoundary
  readonly allowance: Allowance
  readonly #deps: ProduceDependencies
  readonly #request: ProduceRequest
  readonly #done: (outcomes: ProduceOutcome[]) => void
  readonly #outcomes: (ProduceOutcome | undefined)[]
  /** The batches that were parked. If there are any, the request counts once toward max.parked.requests. */
  readonly #parked: ParkedBatch[] = []
  #timer: Timer | undefined
  #pendingCount: number
  /** The number of batches in an `AppendQueue`. */
  #diskWaits = 0
  readonly #startedMs: number
  #finished = false
  #failure: Fault | undefined

  constructor(deps: ProduceDependencies, request: ProduceRequest, done: (outcomes: ProduceOutcome[]) => void) {
    this.boundary = new ErrorBoundary(deps, ERROR_CONTEXT, () => {
      this.#failRemaining(INTERNAL_ERROR)
    })
    this.#deps = deps
    this.#request = request
    this.#done = done
    this.allowance = allowanceOnArrival(totalBatchBytes(request))
    this.#outcomes = new Array<ProduceOutcome | undefined>(request.partitions.length)
    this.#pendingCount = request.partitions.length
    this.#startedMs = deps.clock.monotonicMs()
  }

  /** The error that ended the whole request, such as a timeout. It is undefined if there has been no such error. */
  get failure(): Fault | undefined {
    return this.#failure
  }

  /** True if max.parked.requests allows this request to wait for the high watermark of `leader`. */
  canWaitFor(leader: PartitionLeader): boolean {
    return this.#parked.length > 0 ? leader.canAddWaiter : leader.canPark
  }

  reject(index: number, error: Fault): void {
    this.#settle(index, errorOutcome(error))
  }

  /**
   * Rejects a batch with `error` after the batch has already passed validation. If `error` is retriable, the log is
   * told to expect the batch again, so that the producer's later batches cannot be appended before it.
   */
  rejectBatch(index: number, { batch, partition }: Pick<Append, 'batch' | 'partition'>, error: Fault): void {
    if (isRetriable(error.code)) partition.log.producers.expectRetry(batch)
    this.reject(index, error)
  }

  onAppended(
    index: number,
    partition: Partition,
    leader: PartitionLeader,
    result: {
      readonly baseOffset: number
      readonly lastOffset: number
      readonly logAppendTimeMs: number
      readonly ids?: IdOutcome
    },
    isDuplicate: boolean
  ): void {
    // The request may already have timed out if recompression was slow.
    if (this.#finished) return
    const outcome: ProduceOutcome = {
      fault: undefined,
      baseOffset: result.baseOffset,
      logAppendTimeMs: result.logAppendTimeMs,
      logStartOffset: partition.log.logStartOffset
    }
    if (isDuplicate) outcome.isDuplicate = true
    if (partition.log.flusher.schedule.isLazy) outcome.isUnflushed = true
    if (result.ids !== undefined) outcome.ids = result.ids
    if (this.#request.acks === 1 && partition.log.flusher.schedule.isOverMessageLimit) {
      this.boundary.spawn(
        partition.log.flusher.flushTo(result.lastOffset + 1).then((isFlushed) => {
          this.#settle(index, isFlushed ? outcome : errorOutcome(NOT_FLUSHED))
        })
      )
      return
    }
    if (this.#request.acks !== -1) return this.#settle(index, outcome)
    if (partition.log.highWatermark > result.lastOffset) return this.#settle(index, outcome)
    const parked = new ParkedBatch(this, index, partition.topicId, outcome, result.lastOffset + 1)
    if (this.canWaitFor(leader) && leader.addWaiter(parked)) {
      if (this.#parked.push(parked) === 1) this.#deps.replicas.waiterLimit.enter()
      return
    }
    // The number of waiting requests reached its limit during the append.
    outcome.fault = fault(
      'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
      `${leader.describeParkedLimit()}; the batch was written but may not be replicated`,
      'retry with an idempotent producer'
    )
    withdrawOffsets(outcome)
    this.#settle(index, outcome)
  }

  onWoken({ index, outcome, topicId }: ParkedBatch, code: number): void {
    try {
      if (code !== 0) {
        outcome.fault = leadershipFault(this.#deps.image(), topicId, this.#request.partitions[index]!, code)
        withdrawOffsets(outcome)
      }
      this.#settle(index, outcome)
    } catch (error) {
      this.boundary.fail(error)
    }
  }

  /** Called once every batch is appended, rejected or deferred. Starts the timeout if any outcome is still pending. */
  awaitOutcomes(): void {
    if (this.#finished) return
    if (this.#pendingCount === 0) this.#finish()
    else this.#startTimeout()
  }

  #settle(index: number, outcome: ProduceOutcome): void {
    if (this.#finished || this.#outcomes[index] !== undefined) return
    this.#outcomes[index] = outcome
    this.#pendingCount--
    if (this.#pendingCount === 0 && this.#timer !== undefined) this.#finish()
  }

  /**
   * Returns the function that ends the wait. As in Kafka, the timeout does not cover the local disk. The request thus
   * keeps its share of the memory budget for as long as the queue holds its batch, which is a bounded time.
   */
  beginDiskWait(): () => void {
    this.#diskWaits++
    return () => {
      if (--this.#diskWaits > 0 || this.#timer === undefined || this.#finished) return
      this.boundary.cancel(this.#timer)
      this.#startTimeout()
    }
  }

  #startTimeout(): void {
    this.#timer = this.boundary.after(this.#request.timeoutMs, () => {
      if (this.#diskWaits === 0) this.#onTimeout()
    })
  }

  #onTimeout(): void {
    this.#failRemaining(
      fault(
        'REQUEST_TIMED_OUT',
        `replication timed out after timeout_ms=${this.#request.timeoutMs}; the records may still be committed`,
        'retry with an idempotent producer'
      )
    )
  }

  #failRemaining(failure: Fault): void {
    if (this.#finished) return
    this.#failure = failure
    for (let index = 0; index < this.#outcomes.length; index++) this.#outcomes[index] ??= errorOutcome(failure)
    this.#finish()
  }

  #finish(): void {
    this.#finished = true
    if (this.#timer !== undefined) this.boundary.cancel(this.#timer)
    if (this.#parked.length > 0) this.#deps.replicas.waiterLimit.leave()
    for (const parked of this.#parked) parked.pending = undefined
    this.#deps.metrics.observe('weir_produce_ms', this.#deps.clock.monotonicMs() - this.#startedMs)
    this.#done(this.#outcomes as ProduceOutcome[])
  }
}
