// The group consumer, which shares the partitions of its topics with the other members of a consumer group.
//
// A record counts as processed when the next one is requested, and only processed records are committed. Partitions are
// revoked only while no record is being processed and no transaction includes the offsets of this member.

import { noop } from '../../lib/base/async.ts'
import { ErrorCode, weirError, WeirError } from '../../lib/base/error-code.ts'
import type { AssignedPartition, GroupPartition } from '../../lib/rpc/messages.ts'
import { checkMaxWait, checkSeekPosition } from '../arguments/arguments.ts'
import { AutoCommit } from './auto-commit.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import {
  batchLimits,
  groupSettings,
  POLL_LIMITS,
  type GroupConsumerSettings,
  type TakeLimits
} from '../consumer/consumer-settings.ts'
import { CoordinatorTimeout } from './coordinator-timeout.ts'
import type { ChunkMember, ChunkMemberEvents, ChunkSource } from '../consumer/chunk-source.ts'
import { FetchedPartition } from '../consumer/fetched-partition.ts'
import { recordDecoder, type DecodeRecord, type FetchedRecord } from '../consumer/fetched-record.ts'
import { LazyBatch } from '../consumer/lazy-batch.ts'
import { GroupMembership } from './group-membership.ts'
import { GroupOffsets } from './group-offsets.ts'
import { releaseMember } from './member-release.ts'
import { PrecommittedRecords } from './precommitted-records.ts'
import { RecordReader } from '../consumer/record-reader.ts'
import { StartLookup, type ResolvedStart, type StartRequest } from '../consumer/start-lookup.ts'
import type { TopicPartition } from '../../lib/base/topic-partition.ts'
import { MemberTransactions, type TransactionOffsets } from '../transaction/transaction-offsets.ts'
import type {
  BatchOptions,
  ConsumedBatch,
  ConsumedRecord,
  GroupConsumer,
  GroupConsumerOptions,
  Position
} from '../consumer/consumer-types.ts'

const ONE_RECORD: TakeLimits = { maxRecords: 1, isSinglePartition: true }

/** An assigned partition whose start offset is not known yet. */
interface PendingGroupPartition extends AssignedPartition, StartRequest {
  readonly memberId: string
}

export class WeirGroupConsumer implements GroupConsumer {
  readonly #cluster: ClusterClient
  readonly #decode: DecodeRecord
  readonly #settings: GroupConsumerSettings
  readonly #reader: RecordReader
  readonly #lookup: StartLookup<PendingGroupPartition>
  readonly #membership: GroupMembership
  readonly #offsets: GroupOffsets
  readonly #autoCommit: AutoCommit
  readonly #transactions: MemberTransactions
  /** The records whose offsets are committed before they are delivered. Used only for at-most-once delivery. */
  readonly #precommitted: PrecommittedRecords
  /**
   * A pending revocation of partitions. It starts as soon as the application has finished processing the current
   * record. Unless `isOverdue` is set, it also waits for any open transaction to complete.
   */
  #revocation: { isOverdue: boolean; start(): void } | undefined
  /** Pending while partitions are being revoked or assigned, including the callbacks. Polls wait for this promise. */
  #handover: Promise<void> | undefined
  /** True while the member renews its session after the event loop was blocked. */
  #isCatchingUp = false
  /** The error from the last `commit` that failed because this member had lost partitions. */
  #staleCommit: WeirError | undefined
  /** Settles when the member has left the group. Set by `close` or after a fatal error. */
  #leaving: Promise<void> | undefined
  #isClosed = false
  #isHolding = false
  #startOf: (partition: TopicPartition) => Position = () => this.#settings.from
  #chunkEvents: ChunkMemberEvents | undefined
  readonly #released: Promise<void> | undefined

  /** `previousMemberId` is removed first. Otherwise, `until` could be reached with only some of its partitions. */
  constructor(cluster: ClusterClient, options: GroupConsumerOptions, previousMemberId?: string) {
    this.#decode = recordDecoder(options)
    this.#cluster = cluster
    this.#settings = groupSettings(options)
    const { join, topics } = this.#settings
    const failed = (error: unknown) => {
      this.#fail(error)
    }
    // Topic changes are ignored here, because the coordinator handles them with a rebalance.
    this.#reader = new RecordReader(cluster, this.#settings, options.signal, noop)
    const { lifetime } = this.#reader
    for (const topic of topics)
      lifetime.within(cluster.trackTopic(topic, cluster.nowMs + cluster.timeoutMs)).catch(failed)
    this.#lookup = new StartLookup(cluster, lifetime, this.#settings, {
      found: (starts) => {
        this.#membership.runStep(() => this.#runHandover(() => this.#assign(starts)))
      },
      failed
    })
    this.#membership = new GroupMembership(cluster, lifetime, join, {
      coordinator: new CoordinatorTimeout(lifetime, this.#settings, cluster.timeoutMs, failed),
      owned: () => [...this.#reader.partitions, ...this.#lookup.pending],
      rebalance: (revoked, assigned) => this.#rebalance(revoked, assigned),
      lost: () => {
        this.#chunkEvents?.lost()
        // Otherwise, the hold would be reported as successful, or apply to a new member that nobody can release.
        if (this.#isHolding) this.#reader.end()
      },
      failed
    })
    if (previousMemberId === undefined) this.#membership.start()
    else this.#released = releaseMember(cluster, lifetime, join, previousMemberId).then(() => this.#membership.start())
    this.#offsets = new GroupOffsets(cluster, join.group, this.#reader, this.#membership)
    this.#autoCommit = new AutoCommit(lifetime, this.#settings, this.#offsets, failed)
    this.#transactions = new MemberTransactions(this.#offsets, {
      ended: () => {
        this.#checkIdle()
      },
      failed
    })
    this.#precommitted = new PrecommittedRecords(this.#reader, this.#offsets)
    lifetime.onEnd(() => {
      this.#markProcessed()
    })
  }

  // ---- delivery ---------------------------------------------------------------------------------------------

  async poll(maxWaitMs: number): Promise<readonly ConsumedRecord[]> {
    const deadlineMs = this.#cluster.nowMs + checkMaxWait(maxWaitMs)
    this.#beginTake()
    return (await this.#take(POLL_LIMITS, deadlineMs)).map(this.#decode)
  }

  [Symbol.asyncIterator](): AsyncIterator<ConsumedRecord> {
    return this.#iterate(ONE_RECORD, (records) => this.#decode(records[0]!))
  }

  batches(options: BatchOptions = {}): AsyncIterableIterator<ConsumedBatch> {
    return this.#iterate(batchLimits(options), (records) => new LazyBatch(records, this.#decode))
  }

  /** Replaces the other ways of reading. Call it right after the constructor. `startOf` overrides `from`. */
  chunks(startOf: (partition: TopicPartition) => Position): ChunkSource {
    this.#startOf = startOf
    const source = this.#reader.chunks(() => this.finished)
    return {
      ...source,
      peek: () => {
        const chunk = source.peek()
        if (!this.#isCatchingUp && this.#membership.heartbeats.hasStalled) void this.#catchUp()
        return this.#isCatchingUp || this.#handover !== undefined ? undefined : chunk
      },
      member: this.#chunkMember()
    }
  }

  #chunkMember(): ChunkMember {
    return {
      watch: (events) => {
        this.#chunkEvents = events
      },
      id: () => this.#membership.memberId,
      silenceMs: () => this.#membership.heartbeats.silenceMs,
      follow: (address) => this.#membership.follow(address),
      deliver: (partition, endOffset) => this.#offsets.markRangeDelivered(partition, partition.position, endOffset),
      acknowledge: (partition, offset) => this.#offsets.markProcessedBefore(partition, offset),
      commit: () => this.#offsets.commit(),
      rewind: () => this.#offsets.rewindUnprocessed(),
      hold: async (clientId, rebalanceTimeoutMs) => {
        this.#isHolding = true
        await this.#offsets.commit()
        await this.#membership.detach({ clientId, rebalanceTimeoutMs })
      },
      leave: async () => {
        await this.#released
        await this.close()
        if (this.#reader.failure !== undefined) throw this.#reader.failure
      }
    }
  }

  /** Yields the records that are taken together as one item. If the loop exits early, its last item is redelivered. */
  async *#iterate<T>(limits: TakeLimits, toItem: (records: readonly FetchedRecord[]) => T): AsyncIterableIterator<T> {
    try {
      for (;;) {
        this.#beginTake()
        // Avoid a promise for records that have already arrived, which are the common case.
        let records: readonly FetchedRecord[] = this.#canTakeFetched() ? this.#takeFetched(limits) : []
        if (records.length === 0) records = await this.#take(limits, undefined)
        if (records.length === 0) return
        yield toItem(records)
      }
    } finally {
      if (this.#offsets.isProcessing) this.#transactions.noteLoopExit()
      this.#offsets.rewindUnprocessed()
      this.#checkIdle()
    }
  }

  #beginTake(): void {
    this.#transactions.notePoll()
    this.#markProcessed()
    if (!this.#isCatchingUp && this.#membership.heartbeats.hasStalled) void this.#catchUp()
  }

  #canTakeFetched(): boolean {
    return this.#handover === undefined && !this.#isClosed && !this.#isCatchingUp && !this.#settings.atMostOnce
  }

  /** Waits for records and takes them. Call `#beginTake` first. */
  async #take(limits: TakeLimits, deadlineMs: number | undefined): Promise<readonly FetchedRecord[]> {
    for (;;) {
      while (this.#handover !== undefined) await this.#handover
      // Deliver nothing after `close`. The final commit would not cover these records, so they would be delivered
      // twice.
      if (this.#isClosed) return []
      if (!this.#isCatchingUp) {
        const commit = this.#settings.atMostOnce ? this.#precommitted.prepare() : undefined
        if (commit !== undefined) {
          // Ignore STALE_MEMBER_EPOCH, because the lost partitions are about to be revoked.
          await commit.catch((error: unknown) => {
            if (!this.#isClosed && !isStale(error)) throw error
          })
          continue
        }
        const records = this.#settings.atMostOnce ? this.#precommitted.take(limits) : this.#takeFetched(limits)
        if (records.length > 0) return records
      }
      if (this.#reader.isClosed || this.finished || this.#cluster.nowMs >= (deadlineMs ?? Infinity)) return []
      await this.#reader.waitForRecords(deadlineMs)
    }
  }

  #takeFetched(limits: TakeLimits): FetchedRecord[] {
    const records = this.#reader.take(limits)
    this.#offsets.markDelivered(records)
    return records
  }

  /**
   * Renews the session and commits offsets. This runs when the event loop has been blocked. No records are delivered
   * until it finishes.
   */
  async #catchUp(): Promise<void> {
    this.#isCatchingUp = true
    await this.#membership.heartbeats.catchUp().then(() => this.#autoCommit.commit(), noop)
    this.#isCatchingUp = false
    this.#reader.wake()
  }

  #markProcessed(): void {
    this.#offsets.markProcessed()
    this.#checkIdle()
  }

  /**
   * Does nothing until the application is idle. Once it is, starts any pending revocation, and leaves the group if a
   * fatal error has occurred.
   */
  #checkIdle(): void {
    if (this.#offsets.isProcessing) return
    if (!this.#transactions.isOpen || this.#revocation?.isOverdue === true) this.#revocation?.start()
    if (this.#reader.failure === undefined || this.#transactions.isOpen || this.#handover !== undefined) return
    this.#leaving ??= this.#leave().catch(noop)
  }

  // ---- partitions -------------------------------------------------------------------------------------------

  async #rebalance(revoked: readonly GroupPartition[], assigned: () => readonly AssignedPartition[]): Promise<void> {
    const owned = revoked.flatMap(({ partition, topic }) => {
      const pending = this.#lookup.find(topic, partition)
      if (pending !== undefined) this.#lookup.remove(pending)
      return this.#reader.find(topic, partition) ?? []
    })
    if (owned.length > 0) await this.#revokeWhenIdle(owned)
    const { memberId } = this.#membership
    this.#lookup.add(
      assigned()
        .filter(({ partition, topic }) => !(this.#reader.find(topic, partition) ?? this.#lookup.find(topic, partition)))
        .map((entry) => ({ ...entry, memberId, from: entry.offset < 0 ? this.#startOf(entry) : entry.offset })),
      Infinity
    )
    this.#reader.wake()
  }

  /**
   * Revokes the partitions once the application is idle. Until then, polls still return records from these partitions.
   */
  #revokeWhenIdle(partitions: readonly FetchedPartition[]): Promise<void> {
    const events = this.#chunkEvents
    // A subscription tracks its own acks, and reports when it is idle.
    if (events !== undefined)
      return this.#runHandover(() => events.revoking(partitions).then(() => this.#revoke(partitions)))
    return new Promise((resolve) => {
      const revocation = {
        isOverdue: false,
        start: () => {
          cancel()
          this.#revocation = undefined
          resolve(this.#runHandover(() => this.#revoke(partitions)))
        }
      }
      const cancel = this.#reader.lifetime.after(this.#settings.join.rebalanceTimeoutMs, () => {
        revocation.isOverdue = true
        this.#checkIdle()
      })
      this.#revocation = revocation
      this.#checkIdle()
    })
  }

  /** Runs an assignment change and blocks polls until it completes. If `change` rejects, the consumer fails. */
  #runHandover(change: () => Promise<void>): Promise<void> {
    const changed = Promise.resolve().then(change)
    this.#handover = changed
      .catch((error: unknown) => {
        this.#fail(error)
      })
      .finally(() => {
        this.#handover = undefined
        this.#reader.wake()
        this.#checkIdle()
      })
    return this.#handover.then(() => changed)
  }

  async #revoke(partitions: readonly FetchedPartition[]): Promise<void> {
    // Yield so that a just-completed `transaction` call can return first, because `onRevoked` may start a new one.
    await new Promise<void>((resolve) => {
      this.#cluster.ports.timers.soon(resolve)
    })
    // Leaving the group revokes all partitions anyway.
    if (this.#leaving !== undefined) return this.#leaving.catch(noop)
    this.#precommitted.rewind(partitions)
    try {
      await this.#settings.onRevoked?.(partitions.map(toTopicPartition))
    } catch (error) {
      // Ignore the error if `commit` failed inside the callback because the partitions were already lost. The callback
      // had no way to know that.
      if (!isStale(error) || error !== this.#staleCommit) throw error
    }
    await this.#autoCommit.commit(partitions)
    await this.#membership.commitsSettled()
    for (const partition of partitions) {
      this.#transactions.noteRevoked(partition)
      this.#reader.unassign(partition)
    }
  }

  async #assign(starts: readonly ResolvedStart<PendingGroupPartition>[]): Promise<void> {
    if (this.#leaving !== undefined) return
    const added = starts.filter(({ request }) => this.#lookup.remove(request))
    const partitions = added.map(({ end, request, start, topicId }) => {
      const partition = new FetchedPartition({ ...request, topicId }, start, end, 'nearest')
      this.#offsets.track(partition, request.memberId, request.offset)
      this.#reader.assign(partition)
      if (request.from === 'end' && start > 0) this.#reader.report(partition, { movedFrom: -1 })
      return partition
    })
    if (partitions.length === 0) return
    this.#chunkEvents?.assigned(partitions)
    await this.#settings.onAssigned?.(partitions.map(toTopicPartition))
  }

  // ---- offsets ----------------------------------------------------------------------------------------------

  async commit(): Promise<void> {
    // After a failure, the positions may be past records that must be redelivered.
    if (this.#reader.failure !== undefined) throw this.#reader.failure
    this.#markProcessed()
    try {
      await this.#offsets.commitPositions()
    } catch (error) {
      if (isStale(error)) this.#staleCommit = error
      throw error
    }
  }

  /** Returns the current positions for a transaction to commit. See `MemberTransactions.take`. */
  offsetsForTransaction(earlier: TransactionOffsets | undefined): TransactionOffsets {
    if (this.#settings.autoCommit || this.#settings.atMostOnce) {
      throw weirError(
        'INVALID_REQUEST',
        'a consumer that commits automatically cannot be used in a transaction',
        'create the consumer with `autoCommit: false`, and use at-least-once delivery'
      )
    }
    if (this.#reader.failure !== undefined) throw this.#reader.failure
    return this.#transactions.take(earlier)
  }

  // ---- other consumer methods -------------------------------------------------------------------------------

  get finished(): boolean {
    if (this.#settings.until === undefined || this.#handover !== undefined) return false
    const { partitions } = this.#reader
    return (
      this.#lookup.isEmpty &&
      this.#precommitted.isEmpty &&
      partitions.length > 0 &&
      partitions.every(({ finished }) => finished)
    )
  }

  async seek(topic: string, partition: number, position: Position): Promise<void> {
    checkSeekPosition(position)
    const found = this.#getAssigned(topic, partition)
    this.#offsets.markProcessed(found)
    this.#precommitted.rewind([found])
    await this.#reader.seek(found, position)
  }

  pause(topic: string, partition: number): void {
    const found = this.#getAssigned(topic, partition)
    this.#reader.pause(found)
    this.#precommitted.rewind([found])
  }

  resume(topic: string, partition: number): void {
    this.#reader.resume(this.#getAssigned(topic, partition))
  }

  position(topic: string, partition: number): number | undefined {
    const found = this.#reader.find(topic, partition)
    return this.#precommitted.nextOffset(found) ?? found?.position
  }

  highWatermark(topic: string, partition: number): number | undefined {
    return this.#reader.find(topic, partition)?.highWatermark
  }

  get assignment(): readonly TopicPartition[] {
    return this.#reader.partitions.map(toTopicPartition)
  }

  close(): Promise<void> {
    this.#isClosed = true
    this.#leaving ??= this.#leave()
    return this.#leaving
  }

  /** Fails the consumer. Polls reject from now on, and the member leaves the group once the application is idle. */
  #fail(error: unknown): void {
    if (this.#reader.lifetime.endError !== undefined) return
    this.#reader.fail(error)
    this.#checkIdle()
  }

  async #leave(): Promise<void> {
    if (this.#reader.lifetime.endError !== undefined) return
    const { partitions } = this.#reader
    this.#transactions.noteLeaving()
    this.#offsets.rewindUnprocessed()
    this.#precommitted.rewind(partitions)
    this.#reader.wake()
    // Yield so that the caller sets `#leaving` before the callback runs.
    await Promise.resolve()
    try {
      if (partitions.length > 0) {
        await this.#settings.onRevoked?.(partitions.map(toTopicPartition))
        await this.#autoCommit.commit()
      }
      // The stream may have closed while the event loop was blocked. Reconnect before leaving, or the member would stay
      // in the group until its session expires.
      const { heartbeats } = this.#membership
      if (this.#isCatchingUp || heartbeats.hasStalled) await heartbeats.catchUp().catch(noop)
      await this.#membership.leave()
    } catch (error) {
      // With at-most-once delivery, offsets may have been committed for records that were never delivered. Move the
      // committed offsets back, so that these records are not lost.
      if (this.#settings.atMostOnce) await this.#autoCommit.commit()
      throw error
    } finally {
      this.#reader.end()
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** Calls `run` once when the consumer is closed for any reason. */
  onEnd(run: () => void): void {
    this.#reader.lifetime.onEnd(run)
  }

  #getAssigned(topic: string, partition: number): FetchedPartition {
    const found = this.#reader.find(topic, partition)
    if (found !== undefined) return found
    throw weirError(
      'UNKNOWN_TOPIC_OR_PARTITION',
      `${topic}-${partition} is not assigned to this member`,
      'use `onAssigned` and `onRevoked` to track the current assignment'
    )
  }
}

function isStale(error: unknown): error is WeirError {
  return error instanceof WeirError && error.code === ErrorCode.STALE_MEMBER_EPOCH
}

function toTopicPartition({ partition, topic }: TopicPartition): TopicPartition {
  return { topic, partition }
}
