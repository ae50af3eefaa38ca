// Manages the transactional ids of one `__transaction_state` partition. A transaction's outcome is final once its
// PrepareCommit or PrepareAbort record is replicated. This coordinator, or its successor, then writes a marker to every
// partition of the transaction.

import { sleep } from '../../src/lib/base/async.ts'
import { every } from '../../src/lib/base/background-task.ts'
import { err, errFrom, ErrorCode, fault, ok, type Fault, type Result } from '../../src/lib/base/error-code.ts'
import { supports } from '../../src/lib/base/features.ts'
import { LogThrottle } from '../../src/lib/base/log-throttle.ts'
import type { ProducerIdAndEpoch } from '../../src/lib/base/producer-id-and-epoch.ts'
import type { TopicPartition } from '../../src/lib/base/topic-partition.ts'
import type { MetadataChanges } from '../../src/lib/metadata/changes.ts'
import { fencingLossEpoch, lossEpochs } from '../../src/lib/metadata/data-loss.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import { TRANSACTIONS_TOPIC } from '../../src/lib/metadata/topic-name.ts'
import type { IdAdmission, LimitedShard } from '../coordinator/id-limit.ts'
import type { Shard, ShardContext, ShardWrite } from '../coordinator/shard.ts'
import { CommitGate, type CommitHold } from './commit-gate.ts'
import { findRolledBackTopic, joinedEpochOf, newJoinedEpochs, withJoinedEpochs } from './joined-epochs.ts'
import type { MarkerWriter } from './markers.ts'
import { isOpen, TransactionIds, type TransactionEntry } from './transaction-ids.ts'
import type { TransactionRecord, TransactionState } from './transaction-records.ts'
import {
  prepareFenceAndAbort,
  prepareComplete,
  prepareEndTxn,
  checkNotCompleting,
  checkProducer,
  producerFenced,
  hasUsableEpoch,
  hasPartition,
  prepareIncrementEpoch,
  isCommitInDoubt,
  isCurrentProducer,
  isExpectedProducer,
  mayHaveLostEpochs,
  needsNewProducerId,
  prepareAddPartitions,
  initialState,
  producerOf,
  unknownOutcome,
  unknownProducer,
  type EndTxnRequest
} from './transitions.ts'

export interface TransactionSettings {
  /** transaction.max.timeout.ms */
  readonly timeoutMaxMs: number
  /** transactional.id.expiration.ms */
  readonly expirationMs: number
}

export interface TransactionShardDependencies {
  readonly settings: TransactionSettings
  readonly markers: MarkerWriter
  readonly limit: IdAdmission
  newProducerId(): Promise<Result<number>>
}

const RETRY_MS = 50
/** How long a request waits for the previous transaction to complete before the client is told to retry. */
const COMPLETION_WAIT_MS = 1_000
/** Short, so that ids also expire on a coordinator that often restarts. */
const EXPIRY_CHECK_MS = 60_000
const TOMBSTONES_MAX = 1_000
const WARN_EVERY_MS = 10_000

export interface TransactionListing {
  readonly transactionalId: string
  readonly state: TransactionState
}

export class TransactionShard implements Shard<TransactionRecord> {
  readonly #context: ShardContext<TransactionRecord>
  readonly #deps: TransactionShardDependencies
  readonly #transactions: TransactionIds
  readonly #commits = new CommitGate()
  readonly #warnings = new LogThrottle<string>(WARN_EVERY_MS)
  /** The number of lost offsets that follow each state in the log. */
  readonly #lostAfter = new WeakMap<TransactionState, number>()

  constructor(context: ShardContext<TransactionRecord>, deps: TransactionShardDependencies) {
    this.#context = context
    this.#deps = deps
    this.#transactions = new TransactionIds(context, () => deps.settings.expirationMs)
  }

  get capacity(): LimitedShard {
    return this.#transactions
  }

  /** The leader epoch of the last possible loss of this shard's records. */
  get #lossEpoch(): number | undefined {
    return lossEpochs(this.#context.image(), this.#topicId, this.#context.partition).at(-1)
  }

  get #topicId(): string {
    return this.#context.image().topicIdByName.get(TRANSACTIONS_TOPIC) ?? ''
  }

  // ---- shard ------------------------------------------------------------------------------------------------

  replay(record: TransactionRecord): void {
    this.#transactions.replay(record)
  }

  replayLoss(count: number): void {
    for (const { state } of this.#transactions.values())
      this.#lostAfter.set(state, (this.#lostAfter.get(state) ?? 0) + count)
  }

  start(): void {
    for (const transaction of this.#transactions.values()) {
      const lost = this.#lostAfter.get(transaction.state)
      if (lost === undefined) this.#onStateChanged(transaction)
      else this.#retire(transaction, lost)
    }
    this.#abortRolledBack()
    every(this.#context.timers, EXPIRY_CHECK_MS, () => this.#expire())
  }

  /**
   * Ends the known transaction of an id whose latest records may be lost, and expires the id. Its producer may have
   * written to unknown partitions, where the markers of its next transaction would decide those records.
   */
  #retire(transaction: TransactionEntry, lostOffsets: number): void {
    const { id, state } = transaction
    transaction.isRetired = true
    // Two lost records may have completed this commit and begun another transaction, which its markers would commit.
    const isDoubtful = state.status === 'PrepareCommit' && !state.bumpsEpoch && lostOffsets >= 2
    if (state.status === 'Ongoing' || isDoubtful) {
      this.#context.logger.warn('aborting a transaction whose state may be lost', { transactionalId: id })
      transaction.state = { ...state, status: 'Ongoing' }
      this.#context.spawn(this.#abort(transaction))
    } else if (checkNotCompleting(state) === undefined) this.#transactions.replay({ transactionalId: id, value: null })
    else this.#onStateChanged(transaction)
  }

  stop(): void {
    for (const { completionWaiters: waiting } of this.#transactions.values())
      for (const wake of waiting.splice(0)) wake()
    this.#transactions.clear()
    this.#commits.open()
  }

  metadataChanged({ changedTopicIds }: MetadataChanges, previous: MetadataImage, next: MetadataImage): void {
    const isNewRollback = (id: string) => !previous.topics.has(id) && next.topics.get(id)?.rollback !== undefined
    if ([...changedTopicIds].some(isNewRollback)) this.#abortRolledBack()
  }

  #abortRolledBack(): void {
    for (const transaction of this.#transactions.values()) {
      const aborted = this.#abortIfRolledBack(transaction)
      if (aborted !== undefined) this.#context.spawn(aborted)
    }
  }

  /** Aborts a transaction that has lost records to a rollback, because it could commit only the rest. */
  #abortIfRolledBack(transaction: TransactionEntry): Promise<Result<undefined>> | undefined {
    const topic = findRolledBackTopic(this.#context.image(), transaction.state)
    if (topic === undefined) return undefined
    this.#context.logger.info('aborting a transaction whose topic was rolled back', {
      transactionalId: transaction.id,
      topic
    })
    return this.#abort(transaction)
  }

  /**
   * Starts the work that the new state requires: a timeout if the transaction is open, or markers if it is prepared.
   */
  #onStateChanged(transaction: TransactionEntry): void {
    const {
      state: { startMs, status, timeoutMs },
      timer
    } = transaction
    const { clock, timers } = this.#context
    if (timer !== undefined) timers.cancel(timer)
    transaction.timer = undefined
    if (status !== 'Ongoing') transaction.deadlineMs = undefined
    if (status === 'Ongoing') {
      // The start time may lie in the future, because it can come from another coordinator's clock.
      const nowMs = clock.monotonicMs()
      transaction.deadlineMs ??= nowMs + timeoutMs - Math.max((clock.agreedMs() ?? 0) - startMs, 0)
      transaction.timer = timers.after(Math.max(transaction.deadlineMs - nowMs, 0), () => {
        this.#onTimeout(transaction)
      })
    } else if (status === 'PrepareCommit') this.#context.spawn(this.#commits.run(() => this.#complete(transaction)))
    else if (status === 'PrepareAbort') this.#context.spawn(this.#complete(transaction))
    if (checkNotCompleting(transaction.state) !== undefined) return
    for (const wake of transaction.completionWaiters.splice(0)) wake()
  }

  /**
   * Waits until the previous transaction's markers are written. The wait usually lasts only a few ms, whereas a retry
   * by the client would take longer.
   */
  #awaitCompletion(transaction: TransactionEntry): Promise<void> {
    if (checkNotCompleting(transaction.state) === undefined) return Promise.resolve()
    const { timers } = this.#context
    return new Promise((resolve) => {
      const timer = timers.after(COMPLETION_WAIT_MS, resolve)
      transaction.completionWaiters.push(() => {
        timers.cancel(timer)
        resolve()
      })
    })
  }

  #onTimeout(transaction: TransactionEntry): void {
    const { id, state } = transaction
    if (state.status !== 'Ongoing') return
    this.#context.logger.info('transaction timed out, aborting', {
      transactionalId: id,
      producerId: state.producerId,
      timeoutMs: state.timeoutMs
    })
    this.#context.spawn(this.#abort(transaction))
    // The state is unchanged if the append failed, in which case this method runs again.
    if (transaction.state !== state) this.#context.metrics.count('weir_transactions_timed_out_total')
  }

  /**
   * Aborts the transaction and fences its producer. A failed append is retried, because the transaction would otherwise
   * stay open forever.
   */
  async #abort(transaction: TransactionEntry): Promise<Result<undefined>> {
    const { isAppended, replication } = this.#save(
      transaction,
      prepareFenceAndAbort(transaction.state, this.#context.clock.wallMs())
    )
    if (!isAppended) {
      // A timer that is left behind would abort a later transaction.
      if (transaction.timer !== undefined) this.#context.timers.cancel(transaction.timer)
      transaction.timer = this.#context.timers.after(RETRY_MS, () => {
        this.#onTimeout(transaction)
      })
    }
    return replication
  }

  /** Writes the transaction's markers and then its completion record, retrying until it succeeds or the shard stops. */
  async #complete(transaction: TransactionEntry): Promise<void> {
    const { state } = transaction
    const { clock, timers } = this.#context
    // The decision must be replicated before any marker is visible. A replicated decision is final even if leadership
    // has moved, so leadership does not need to be confirmed.
    while (!(await this.#context.awaitReplication()).ok) await sleep(timers, RETRY_MS)
    if (transaction.state !== state) return
    await this.#deps.markers.write(
      {
        producerId: state.producerId,
        producerEpoch: state.producerEpoch,
        isCommitted: state.status === 'PrepareCommit',
        coordinatorEpoch: this.#context.leaderEpoch,
        raisesEpoch: state.bumpsEpoch,
        joinedEpochs: state.joinedEpochs
      },
      state.partitions,
      timers,
      transaction.beganAt
    )
    this.#context.metrics.count(
      state.status === 'PrepareCommit' ? 'weir_transactions_committed_total' : 'weir_transactions_aborted_total'
    )
    for (;;) {
      const { isAppended, replication } = transaction.isRetired
        ? this.#context.write([{ transactionalId: transaction.id, value: null }])
        : this.#save(transaction, prepareComplete(state, clock.wallMs()))
      if (isAppended) return this.#context.spawn(replication)
      await sleep(timers, RETRY_MS)
    }
  }

  /** Writes the new state. If the append fails, `transaction.state` is unchanged when this call returns. */
  #save(transaction: TransactionEntry, next: TransactionState): ShardWrite {
    const { id, state: before } = transaction
    const hasNewId = producerOf(next).producerId !== producerOf(before).producerId
    // An eviction fences only the current producer id, so an id that has had another one must stay.
    const state = hasNewId ? { ...next, provisionalSinceMs: undefined, lossEpoch: this.#lossEpoch } : next
    const write = this.#context.write([{ transactionalId: id, value: state }])
    if (write.isAppended) {
      if (state.status === 'Ongoing' && before.status !== 'Ongoing') transaction.beganAt = this.#context.image().offset
      this.#onStateChanged(transaction)
    }
    return write
  }

  #expire(): void {
    const beforeMs = (this.#context.clock.agreedMs() ?? 0) - this.#deps.settings.expirationMs
    const expired = [...this.#transactions.values()].filter(
      ({ state }) => state.lastUpdateMs < beforeMs && !isOpen(state)
    )
    for (let at = 0; at < expired.length; at += TOMBSTONES_MAX) {
      const batch = expired.slice(at, at + TOMBSTONES_MAX)
      this.#context.spawn(
        this.#context.write(batch.map(({ id }) => ({ transactionalId: id, value: null }))).replication
      )
    }
  }

  // ---- producers --------------------------------------------------------------------------------------------

  /**
   * Handles InitProducerId. A new producer instance fences all earlier ones and aborts their open transaction.
   * `expected` is the current id and epoch of an existing instance that is recovering from an error.
   */
  async initialize(
    id: string,
    timeoutMs: number,
    expected: ProducerIdAndEpoch | undefined
  ): Promise<Result<ProducerIdAndEpoch>> {
    const { timeoutMaxMs } = this.#deps.settings
    if (timeoutMs <= 0 || timeoutMs > timeoutMaxMs) {
      return err(
        'INVALID_TRANSACTION_TIMEOUT',
        `invalid transaction timeout of ${timeoutMs} ms: expected 1 to ${timeoutMaxMs} ms (transaction.max.timeout.ms)`
      )
    }
    const transaction = this.#transactions.use(id)
    if (transaction === undefined) return this.#registerTransactionalId(id, timeoutMs, expected)
    if (transaction.state.status === 'Ongoing' && isExpectedProducer(transaction.state, expected)) {
      const written = await this.#abort(transaction)
      if (!written.ok) return written
    }
    await this.#awaitCompletion(transaction)
    const { state } = transaction
    if (!isExpectedProducer(state, expected)) {
      // The producer stays fenced even if its epoch is in the lost records, because its successor's may be too.
      const isLost = expected!.producerId === state.producerId && expected!.producerEpoch > state.producerEpoch
      return isLost && mayHaveLostEpochs(state, this.#lossEpoch)
        ? unknownOutcome('PRODUCER_FENCED')
        : errFrom(producerFenced(expected!, state))
    }
    const concurrent = checkNotCompleting(state)
    if (concurrent !== undefined) return errFrom(concurrent)
    if (state.status === 'Ongoing')
      return err('CONCURRENT_TRANSACTIONS', 'another producer is concurrently using this transactional id', 'retry')
    const isUsable = hasUsableEpoch(state) && !mayHaveLostEpochs(state, this.#lossEpoch)
    // The epoch has already been bumped, either by the abort or by an earlier attempt whose response was lost.
    if (expected !== undefined && !isCurrentProducer(state, expected) && isUsable) {
      const isReady = state.status === 'Empty' && state.timeoutMs === timeoutMs
      return this.#producerAfter(
        isReady
          ? this.#context.readBarrier()
          : this.#save(transaction, {
              ...prepareIncrementEpoch(state, timeoutMs, this.#context.clock.wallMs(), undefined, expected),
              producerEpoch: state.producerEpoch
            }).replication,
        transaction
      )
    }
    const newId = needsNewProducerId(state, this.#lossEpoch) ? await this.#deps.newProducerId() : ok(undefined)
    if (!newId.ok) return newId
    if (transaction.state !== state)
      return err('CONCURRENT_TRANSACTIONS', 'another producer is concurrently using this transactional id', 'retry')
    const { replication } = this.#save(
      transaction,
      prepareIncrementEpoch(state, timeoutMs, this.#context.clock.wallMs(), newId.value, expected)
    )
    return this.#producerAfter(replication, transaction)
  }

  async #registerTransactionalId(
    id: string,
    timeoutMs: number,
    expected: ProducerIdAndEpoch | undefined
  ): Promise<Result<ProducerIdAndEpoch>> {
    const newId = await this.#deps.newProducerId()
    if (!newId.ok) return newId
    if (this.#transactions.get(id) !== undefined)
      return err('CONCURRENT_TRANSACTIONS', 'another producer is concurrently using this transactional id', 'retry')
    const { limit } = this.#deps
    const error = (expected && this.#transactions.checkNotEvicted(expected)) ?? limit.admit()
    if (error !== undefined) return errFrom(error)
    const nowMs = this.#context.clock.wallMs()
    const isProvisional = supports(this.#context.image(), 'idEviction') && limit.isCrowded(false)
    const value = {
      ...initialState(newId.value, timeoutMs, nowMs),
      lossEpoch: this.#lossEpoch,
      ...(isProvisional && { provisionalSinceMs: nowMs })
    }
    const written = await this.#context.write([{ transactionalId: id, value }]).replication
    return written.ok ? ok(producerOf(value)) : written
  }

  async #producerAfter(
    written: Promise<Result<undefined>>,
    { state }: TransactionEntry
  ): Promise<Result<ProducerIdAndEpoch>> {
    const result = await written
    return result.ok ? ok(producerOf(state)) : result
  }

  /**
   * Adds partitions to the transaction. Resolves when the change is replicated. From then on, each of the partitions is
   * guaranteed to receive a commit or abort marker.
   */
  async addPartitions(
    id: string,
    producer: ProducerIdAndEpoch,
    topicPartitions: readonly TopicPartition[]
  ): Promise<Fault | undefined> {
    const transaction = this.#transactions.use(id)
    if (transaction === undefined) return unknownProducer(id)
    await this.#awaitCompletion(transaction)
    const next = prepareAddPartitions(id, transaction.state, producer, topicPartitions, this.#context.clock.wallMs())
    if (!next.ok) return next.fault
    const exceeded = next.value === transaction.state ? undefined : this.#deps.limit.checkGrowth(transaction.bytes)
    // Clients retry this error, and the memory is released when other transactions complete.
    if (exceeded !== undefined) return { ...exceeded, code: ErrorCode.CONCURRENT_TRANSACTIONS }
    const joined = newJoinedEpochs(this.#context.image(), transaction.state, topicPartitions)
    const written = await (next.value === transaction.state
      ? this.#context.readBarrier()
      : this.#save(transaction, withJoinedEpochs(next.value, joined)).replication)
    return written.ok ? undefined : written.fault
  }

  /** Returns an error unless the partition belongs to this producer's open transaction. */
  async verifyPartition(
    id: string,
    producer: ProducerIdAndEpoch,
    topicPartition: TopicPartition
  ): Promise<Fault | undefined> {
    const state = this.#transactions.get(id)?.state
    if (state === undefined) return unknownProducer(id)
    const error = checkProducer(id, state, producer)
    if (error !== undefined) return error
    if (state.status !== 'Ongoing' || !hasPartition(state, topicPartition)) {
      return (
        checkNotCompleting(state) ??
        fault(
          'INVALID_TXN_STATE',
          `${topicPartition.topic}-${topicPartition.partition} is not part of an open transaction`
        )
      )
    }
    const replicated = await this.#context.readBarrier()
    return replicated.ok ? undefined : replicated.fault
  }

  /**
   * Resolves with the joined epoch of a partition that was just added or verified. It is first lowered to
   * `leaderEpoch`, because a leader whose metadata lags can still append.
   */
  async confirmJoinedEpoch(id: string, topicPartition: TopicPartition, leaderEpoch: number): Promise<Result<number>> {
    const transaction = this.#transactions.get(id)
    const epoch = joinedEpochOf(transaction?.state.joinedEpochs, topicPartition)
    if (transaction === undefined || epoch <= leaderEpoch) return ok(epoch)
    const error = checkNotCompleting(transaction.state)
    if (error !== undefined) return errFrom(error)
    const lowered = withJoinedEpochs(transaction.state, [{ epoch: leaderEpoch, ...topicPartition }])
    const written = await this.#save(transaction, lowered).replication
    return written.ok ? ok(leaderEpoch) : written
  }

  /**
   * Stops a leader with stale metadata, because a transaction stores no outcome with the topics that were deleted before
   * it began. Call it after the partition was added or verified.
   */
  checkNotDeleted(topicId: string): Fault | undefined {
    const name = this.#context.image().deletedTopics.get(topicId)?.topic.name
    if (name === undefined) return undefined
    return fault('NOT_LEADER_OR_FOLLOWER', `the transaction coordinator considers topic ${name} deleted`, 'retry')
  }

  /** Handles EndTxn. Resolves when the decision is replicated; the markers are written afterward. */
  async end(id: string, end: EndTxnRequest): Promise<Result<ProducerIdAndEpoch>> {
    const transaction = this.#transactions.use(id)
    if (transaction === undefined) return errFrom(unknownProducer(id))
    await this.#awaitCompletion(transaction)
    const needsNewId = () => end.bumpsEpoch && needsNewProducerId(transaction.state, this.#lossEpoch)
    const newId = needsNewId() ? await this.#deps.newProducerId() : ok(undefined)
    if (!newId.ok) return newId
    const fencingEpoch = fencingLossEpoch(this.#context.image(), this.#topicId, this.#context.partition)
    if (isCommitInDoubt(transaction.state, end, fencingEpoch)) return this.#rejectCommit(transaction, end)
    const aborting = end.isCommitted ? this.#abortIfRolledBack(transaction) : undefined
    const aborted = aborting && (await aborting)
    if (aborted?.ok === false) return aborted
    // Another attempt of this request may have replaced the id in the meantime.
    const nextId = needsNewId() ? newId.value : undefined
    const next = prepareEndTxn(id, transaction.state, end, this.#context.clock.wallMs(), nextId)
    if (!next.ok) return next
    return this.#producerAfter(
      next.value === transaction.state ? this.#context.readBarrier() : this.#save(transaction, next.value).replication,
      transaction
    )
  }

  /** Aborts the known part of a transaction whose other partitions, or whose outcome, may be in lost records. */
  async #rejectCommit(transaction: TransactionEntry, end: EndTxnRequest): Promise<Result<never>> {
    const { id, state } = transaction
    if (this.#warnings.allows('rejected commit', this.#context.clock.monotonicMs())) {
      this.#context.logger.warn('rejecting the commit of a transaction whose state may be lost', {
        transactionalId: id.slice(0, 249),
        producerId: end.producerId
      })
    }
    if (state.status === 'Ongoing' && isCurrentProducer(state, end)) {
      const aborted = await this.#abort(transaction)
      if (!aborted.ok) return aborted
    }
    return unknownOutcome(end.fencesIfAborted === true ? 'PRODUCER_FENCED' : 'INVALID_TXN_STATE')
  }

  // ---- administration ---------------------------------------------------------------------------------------

  drainCommits(): Promise<unknown> {
    return this.#commits.drain()
  }

  holdCommits(): CommitHold {
    const { leaderEpoch, partition } = this.#context
    return { partition, leaderEpoch, ...this.#commits.hold() }
  }

  list(): readonly TransactionListing[] {
    return Array.from(this.#transactions.values(), ({ id, state }) => ({ transactionalId: id, state }))
  }

  /** Yields the wall-clock start time of each transaction that is open, or whose markers are being written. */
  *openSinceMs(): Iterable<number> {
    for (const { state } of this.#transactions.values()) {
      if (isOpen(state)) yield state.startMs
    }
  }

  describe(id: string): TransactionState | undefined {
    return this.#transactions.get(id)?.state
  }

  /** Aborts the open transaction of `id` on behalf of an administrator, and fences its producer. */
  async abort(id: string): Promise<Fault | undefined> {
    const transaction = this.#transactions.get(id)
    if (transaction === undefined) return unknownId(id)
    const { state } = transaction
    if (state.status !== 'Ongoing') {
      return (
        checkNotCompleting(state) ??
        fault(
          'INVALID_TXN_STATE',
          `transactional id ${id} has no open transaction`,
          'to abort a hanging transaction in a partition, use `weir transaction abort PRODUCER_ID --partition TOPIC:P`'
        )
      )
    }
    const written = await this.#abort(transaction)
    return written.ok ? undefined : written.fault
  }
}

export function unknownId(id: string): Fault {
  return fault(
    'TRANSACTIONAL_ID_NOT_FOUND',
    `transactional id ${JSON.stringify(id.slice(0, 249))} does not exist`,
    'run `weir transaction list` to see all transactional ids'
  )
}
