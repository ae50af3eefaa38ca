// The append use case, behind every listener: validate, append, wait for what `acks` promises, answer.
//
// acks 0 and 1 are answered once the leader has appended; acks -1 once the high watermark has passed the batch, which
// with flush.mode=sync means that every in-sync replica has it on its disk.

import type { Quotas } from '../../src/access/quotas.ts'
import { assert } from '../../src/base/assert.ts'
import { ErrorCode, fault, isRetriable, type Fault } from '../../src/base/error-code.ts'
import type { Principal } from '../../src/base/principal.ts'
import type { ProducerIdAndEpoch } from '../../src/base/producer-id-and-epoch.ts'
import { TimedWait } from '../../src/base/timed-wait.ts'
import { ErrorBoundary, INTERNAL_ERROR, type BoundaryDependencies } from '../../src/error-boundary.ts'
import type { Clock, Metrics, Timer } from '../../src/ports.ts'
import { internalTopicFault, isInternalTopic } from '../../src/metadata/topic-name.ts'
import { baseSequence, isTransactional, producerEpoch, producerId } from '../../src/records/batch.ts'
import { validateProduceBatch } from '../../src/records/validate.ts'
import { compressionLevel } from './batch-recompression.ts'
import { authorizeAndFindLeader, leadershipFault, type LookupDependencies } from './lookup.ts'
import type { PartitionLeader } from './partition-leader.ts'
import type { Partition } from './partition.ts'
import type { ConversionFault } from './record-conversion.ts'
import type { AddOrVerifyPartition, TransactionGuard, TransactionName } from './transaction-admission.ts'

export interface ProduceDependencies extends LookupDependencies, BoundaryDependencies {
  readonly clock: Clock
  readonly metrics: Metrics
  readonly quotas: Quotas
  readonly addOrVerifyPartition: AddOrVerifyPartition
}

export interface ProducePartition {
  readonly topic: string
  readonly partition: number
  /** -1 = unchecked. */
  readonly leaderEpoch: number
  /**
   * One RecordBatch v2. It is patched in place, and the log stores a copy. A Fault: the listener could not build it.
   */
  readonly batch: Uint8Array | ConversionFault
}

export interface ProduceRequest {
  readonly principal: Principal
  readonly clientId?: string
  readonly acks: number
  /** For acks -1: how long to wait for the replicas. */
  readonly timeoutMs: number
  /** That of the transactional batches; undefined without any. */
  readonly transaction?: TransactionName | undefined
  readonly partitions: readonly ProducePartition[]
}

export interface ProduceOutcome {
  fault: Fault | undefined
  /** -1 with a fault. */
  baseOffset: number
  /** -1 unless message.timestamp.type=LogAppendTime. */
  logAppendTimeMs: number
  logStartOffset: number
}

/**
 * Appends in the turn of the call, unless a batch has to wait for decompression, its transaction or recompression.
 * Calls `done`, which must not throw, once, in this turn or later, with one outcome for each partition, in order. A
 * fault after the append (timeout, leadership lost) leaves the outcome unknown: the batch may still commit.
 */
export function produce(
  deps: ProduceDependencies,
  request: ProduceRequest,
  done: (outcomes: ProduceOutcome[]) => void
): void {
  if (request.acks !== 0 && request.acks !== 1 && request.acks !== -1) {
    const refused = fault('INVALID_REQUIRED_ACKS', `acks=${request.acks}: expected 0, 1 or -1 (all)`)
    done(
      request.partitions.map((wanted) => {
        const found = authorizeAndFindLeader(deps, request.principal, 'produce', wanted)
        return refusedOutcome(!found.ok ? found.fault : wanted.batch instanceof Uint8Array ? refused : wanted.batch)
      })
    )
    return
  }
  deps.quotas.record(request, 'producer_byte_rate', bytesOf(request))
  const pending = new PendingProduce(deps, request, done)
  pending.boundary.run(() => {
    for (const [index, wanted] of request.partitions.entries()) append(deps, request, wanted, pending, index)
    pending.allAppended()
  })
}

function bytesOf({ partitions }: ProduceRequest): number {
  return partitions.reduce((sum, { batch }) => sum + (batch instanceof Uint8Array ? batch.length : 0), 0)
}

function append(
  deps: ProduceDependencies,
  request: ProduceRequest,
  wanted: ProducePartition,
  pending: PendingProduce,
  index: number
): void {
  const { batch } = wanted
  const found = authorizeAndFindLeader(deps, request.principal, 'produce', wanted)
  if (!found.ok) return pending.settle(index, found.fault)
  const partition = found.value
  if (!(batch instanceof Uint8Array)) {
    if (batch.uncompressed === undefined) return pending.settle(index, batch)
    return pending.rejectBatch(index, { partition, batch: batch.uncompressed }, batch)
  }
  if (isInternalTopic(partition.topic)) return pending.settle(index, internalTopicFault(partition.topic))
  const { leader } = partition
  assert(leader !== undefined, 'findLeader has checked that this replica leads')
  const invalid = validate(deps, partition, batch)
  const isOverBudget = invalid?.code === ErrorCode.THROTTLING_QUOTA_EXCEEDED
  if (invalid !== undefined && !isOverBudget) return pending.settle(index, invalid)
  const valid = { wanted, partition, leader, batch }
  const queue = deps.replicas.expansionQueue
  if (!isOverBudget && !queue.has(partition)) return admit(deps, request, valid, pending, index)
  const guard = guardTransaction(valid)
  const full = queue.defer(
    partition,
    batch.length,
    pending.boundary.guard(() => {
      const rejected =
        guard?.release() ??
        pending.failure ??
        checkSameLeader(deps, request, valid) ??
        (isOverBudget ? validate(deps, partition, batch) : undefined)
      if (rejected === undefined) admit(deps, request, valid, pending, index)
      else pending.rejectBatch(index, valid, rejected)
    })
  )
  if (full === undefined) return
  guard?.release()
  pending.rejectBatch(index, valid, full)
}

function validate(deps: ProduceDependencies, { config }: Partition, batch: Uint8Array): Fault | undefined {
  return validateProduceBatch(batch, {
    maxMessageBytes: config['max.message.bytes'],
    maxDecompressedRecordBytes: config['max.decompressed.message.bytes'],
    expansionBudget: deps.replicas.expansionQueue,
    nowMs: deps.clock.wallMs(),
    timestampBeforeMaxMs: config['message.timestamp.before.max.ms'],
    timestampAfterMaxMs: config['message.timestamp.after.max.ms'],
    timestampType: config['message.timestamp.type'],
    needsKeys: config['cleanup.policy'].includes('compact')
  })
}

/** Stores a valid batch once its transaction, if it has one, includes the partition. */
function admit(
  deps: ProduceDependencies,
  request: ProduceRequest,
  valid: ValidBatch,
  pending: PendingProduce,
  index: number
): void {
  const { batch, partition } = valid
  if (!isTransactional(batch)) return store(deps, request, valid, pending, index)
  const { transaction } = request
  if (transaction === undefined) return pending.rejectBatch(index, valid, MISSING_TRANSACTIONAL_ID)
  const refused = deps.access.authorize(request.principal, 'addPartitionsToTransaction', transaction.transactionalId)
  if (refused !== undefined) return pending.rejectBatch(index, valid, refused)
  const producer = producerOf(batch)
  if (!partition.admission.mustWait(producer)) return store(deps, request, valid, pending, index)
  const knownEpoch = partition.log.producer(producer.producerId)?.epoch ?? -1
  if (producer.producerEpoch < knownEpoch) {
    return pending.rejectBatch(
      index,
      valid,
      fault('INVALID_PRODUCER_EPOCH', `producer fenced: epoch ${producer.producerEpoch} is older than ${knownEpoch}`)
    )
  }
  const place = { topic: partition.topic, partition: partition.index }
  const join = () => deps.addOrVerifyPartition(transaction, producer, place)
  pending.boundary.spawn(
    partition.admission.run(
      producer,
      join,
      pending.boundary.guard((why) => {
        const rejected = why ?? checkSameLeader(deps, request, valid)
        if (rejected === undefined) store(deps, request, valid, pending, index)
        else pending.rejectBatch(index, valid, rejected)
      })
    )
  )
}

function producerOf(batch: Uint8Array): ProducerIdAndEpoch {
  return { producerId: producerId(batch), producerEpoch: producerEpoch(batch) }
}

function guardTransaction({ batch, partition }: ValidBatch): TransactionGuard | undefined {
  return isTransactional(batch) ? partition.admission.guard(producerOf(batch)) : undefined
}

/**
 * What was checked before a wait holds only in the same leader epoch of the same partition. Another leader may have
 * written a transaction marker meanwhile, or the name may now belong to a re-created topic.
 */
function checkSameLeader(
  deps: ProduceDependencies,
  { principal }: ProduceRequest,
  { leader, wanted }: ValidBatch
): Fault | undefined {
  const found = authorizeAndFindLeader(deps, principal, 'produce', wanted)
  if (!found.ok) return found.fault
  return found.value.leader === leader
    ? undefined
    : fault(
        'NOT_LEADER_OR_FOLLOWER',
        `the leader epoch of ${wanted.topic}-${wanted.partition} changed while the batch waited: nothing was written`,
        'retry'
      )
}

export const MISSING_TRANSACTIONAL_ID = fault(
  'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  'a batch of a transaction, but the request names no transactional id'
)

interface ValidBatch {
  readonly wanted: ProducePartition
  readonly partition: Partition
  /** The partition's leader state when the batch arrived. */
  readonly leader: PartitionLeader
  readonly batch: Uint8Array
}

/** Compresses a valid batch as the topic wants it, and appends it. */
function store(
  deps: ProduceDependencies,
  request: ProduceRequest,
  valid: ValidBatch,
  pending: PendingProduce,
  index: number
): void {
  const { batch, partition } = valid
  const { config, recompression } = partition
  const type = config['compression.type']
  if (!recompression.mustWait(batch, type)) return write(deps, request, valid, pending, index)
  if (recompression.isFull) return pending.rejectBatch(index, valid, TOO_MANY_COMPRESS)
  const guard = guardTransaction(valid)
  pending.boundary.spawn(
    recompression.run(
      batch,
      type,
      (stored) => {
        const late = guard?.release()
        if (!(stored instanceof Uint8Array)) return pending.rejectBatch(index, valid, stored)
        // Compressed by another codec it may be larger.
        const rejected = late ?? tooLarge(stored, config['max.message.bytes']) ?? checkSameLeader(deps, request, valid)
        if (rejected === undefined) write(deps, request, { ...valid, batch: stored }, pending, index)
        else pending.rejectBatch(index, valid, rejected)
      },
      compressionLevel(config)
    )
  )
}

/** Appends a valid batch, compressed as it is to be stored. */
function write(
  deps: ProduceDependencies,
  request: ProduceRequest,
  valid: ValidBatch,
  pending: PendingProduce,
  index: number
): void {
  const { batch, leader, partition, wanted } = valid
  // Checked before the append: a producer that sends a written batch again may write it twice.
  const notNow =
    request.acks !== -1
      ? undefined
      : !leader.hasMinIsr
        ? notEnoughReplicas(partition)
        : leader.mayWait
          ? undefined
          : TOO_MANY_WAIT
  if (notNow !== undefined) return pending.rejectBatch(index, valid, notNow)
  const outOfOrder = checkFirstSequence(request, partition, batch)
  if (outOfOrder !== undefined) return pending.rejectBatch(index, valid, outOfOrder)
  const result = leader.append(batch)
  // The log itself preserves the order of a batch that it rejects.
  if (!result.ok) return pending.settle(index, result.fault)
  deps.metrics.count('weir_produced_batches_total')
  deps.metrics.count('weir_produced_bytes_total', batch.length)
  pending.appended(index, partition, leader, wanted, result.value)
}

/**
 * Otherwise a batch that overtook a failed one would be stored first, and the failed one could never follow. Check it
 * only at the append: until then the producer's first batch may still be waiting for compression.
 */
function checkFirstSequence({ transaction }: ProduceRequest, { log }: Partition, batch: Uint8Array): Fault | undefined {
  if (transaction?.startsAtZero !== true || !isTransactional(batch) || baseSequence(batch) === 0) return undefined
  return log.producer(producerId(batch)) !== undefined
    ? undefined
    : fault(
        'OUT_OF_ORDER_SEQUENCE_NUMBER',
        `the first batch of producer ${producerId(batch)} has sequence ${baseSequence(batch)}, expected 0`
      )
}

function tooLarge(batch: Uint8Array, maxMessageBytes: number): Fault | undefined {
  return batch.length <= maxMessageBytes
    ? undefined
    : fault(
        'MESSAGE_TOO_LARGE',
        `the batch has ${batch.length} bytes as compression.type stores it, max.message.bytes is ${maxMessageBytes}`,
        'send smaller batches, or raise max.message.bytes of the topic'
      )
}

const TOO_MANY_COMPRESS = fault(
  'THROTTLING_QUOTA_EXCEEDED',
  'too many batches of this partition wait to be compressed (compression.type): nothing was written',
  'retry later'
)

const NOT_FLUSHED = fault(
  'KAFKA_STORAGE_ERROR',
  'the records were appended, but could not be flushed as flush.messages requires',
  'retry with an idempotent producer'
)

const TOO_MANY_WAIT = fault(
  'THROTTLING_QUOTA_EXCEEDED',
  'too many requests wait for replicas (max.parked.requests): nothing was written',
  'retry later'
)

function notEnoughReplicas(partition: Partition): Fault {
  return fault(
    'NOT_ENOUGH_REPLICAS',
    `${partition.topic}-${partition.index} has ${partition.image.isr.length} in-sync replicas, ` +
      `min.insync.replicas is ${partition.config['min.insync.replicas']}: nothing was written`,
    'retry when replicas are back; `weir partition list --unhealthy` shows them'
  )
}

function refusedOutcome(refused: Fault): ProduceOutcome {
  return { fault: refused, baseOffset: -1, logAppendTimeMs: -1, logStartOffset: -1 }
}

const PLACE = { request: 'produce' }

/** A request between its appends and its response. */
class PendingProduce {
  /** An error in it fails the partitions that have no outcome yet. */
  readonly boundary: ErrorBoundary
  readonly #deps: ProduceDependencies
  readonly #request: ProduceRequest
  readonly #done: (outcomes: ProduceOutcome[]) => void
  readonly #outcomes: (ProduceOutcome | undefined)[]
  readonly #wait: TimedWait<Timer>
  #open: number
  readonly #startedMs: number
  #finished = false
  #failure: Fault | undefined

  constructor(deps: ProduceDependencies, request: ProduceRequest, done: (outcomes: ProduceOutcome[]) => void) {
    this.boundary = new ErrorBoundary(deps, PLACE, () => {
      this.#failRemaining(INTERNAL_ERROR)
    })
    this.#wait = new TimedWait(this.boundary)
    this.#deps = deps
    this.#request = request
    this.#done = done
    this.#outcomes = new Array<ProduceOutcome | undefined>(request.partitions.length)
    this.#open = request.partitions.length
    this.#startedMs = deps.clock.monotonicMs()
  }

  /** Set once the request has timed out or failed as a whole. */
  get failure(): Fault | undefined {
    return this.#failure
  }

  settle(index: number, refused: Fault): void {
    this.#settle(index, refusedOutcome(refused))
  }

  /**
   * Rejects a valid batch. If the error is retriable, the log is told to expect the batch again, so that the producer's
   * later batches cannot be appended before it.
   */
  rejectBatch(index: number, { batch, partition }: Pick<ValidBatch, 'batch' | 'partition'>, error: Fault): void {
    if (isRetriable(error.code)) partition.log.expectRetry(batch)
    this.settle(index, error)
  }

  appended(
    index: number,
    partition: Partition,
    leader: PartitionLeader,
    wanted: ProducePartition,
    result: {
      readonly baseOffset: number
      readonly lastOffset: number
      readonly logAppendTimeMs: number
    }
  ): void {
    // A batch may be appended after the deadline, when its compression took long.
    if (this.#finished) return
    const outcome: ProduceOutcome = {
      fault: undefined,
      baseOffset: result.baseOffset,
      logAppendTimeMs: result.logAppendTimeMs,
      logStartOffset: partition.log.logStartOffset
    }
    if (this.#request.acks === 1 && partition.log.flushSchedule.isOverMessageLimit) {
      this.boundary.spawn(
        partition.log.flushTo(result.lastOffset + 1).then((isFlushed) => {
          this.#settle(index, isFlushed ? outcome : refusedOutcome(NOT_FLUSHED))
        })
      )
      return
    }
    if (this.#request.acks !== -1) return this.#settle(index, outcome)
    const unpark = leader.awaitHighWatermark(
      result.lastOffset + 1,
      this.boundary.guard((code) => {
        if (code !== 0) {
          outcome.fault = leadershipFault(this.#deps.image(), partition.topicId, wanted, code)
          outcome.baseOffset = -1
        }
        this.#settle(index, outcome)
      })
    )
    if (this.#wait.add(unpark)) return
    // Other requests took the last places while this one appended.
    outcome.fault = fault(
      'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
      'too many requests wait for replicas (max.parked.requests): written, but not confirmed',
      'retry with an idempotent producer'
    )
    outcome.baseOffset = -1
    this.#settle(index, outcome)
  }

  /** All appends are done: now only the replicas or the deadline end the request. */
  allAppended(): void {
    if (this.#open === 0) this.#finish()
    else
      this.#wait.startTimer(this.#request.timeoutMs, () => {
        this.#timedOut()
      })
  }

  #settle(index: number, outcome: ProduceOutcome): void {
    if (this.#finished || this.#outcomes[index] !== undefined) return
    this.#outcomes[index] = outcome
    this.#open--
    if (this.#open === 0 && this.#wait.isTimerStarted) this.#finish()
  }

  #timedOut(): void {
    this.#failRemaining(
      fault(
        'REQUEST_TIMED_OUT',
        `the in-sync replicas did not confirm within timeout_ms=${this.#request.timeoutMs}: the records may still commit`,
        'retry with an idempotent producer'
      )
    )
  }

  #failRemaining(failure: Fault): void {
    if (this.#finished) return
    this.#failure = failure
    for (let index = 0; index < this.#outcomes.length; index++) this.#outcomes[index] ??= refusedOutcome(failure)
    this.#finish()
  }

  #finish(): void {
    this.#finished = true
    this.#wait.close()
    this.#deps.metrics.observe('weir_produce_ms', this.#deps.clock.monotonicMs() - this.#startedMs)
    this.#done(this.#outcomes as ProduceOutcome[])
  }
}
