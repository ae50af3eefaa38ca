// A consumer that shares topics with the other members of its group.
//
// A record is done when the next one is asked for. Only what is done is committed, so that another member, or this one
// after a restart, begins with what was not. Partitions change hands between two records, never while one is in hand.

import { deferred } from '../base/async.ts'
import { weirError, WeirError } from '../base/error-code.ts'
import type { AssignedPartition, OffsetToCommit, Transaction } from '../rpc/messages.ts'
import { methods } from '../rpc/protos.ts'
import type { ClusterClient } from './cluster-client.ts'
import { POLL_RECORDS_MAX } from './consumer.ts'
import { groupSettings, type GroupSettings } from './consumer-settings.ts'
import { FetchedPartition } from './fetched-partition.ts'
import { GroupMembership } from './group-membership.ts'
import { resolvePositions } from './offsets.ts'
import { RecordReader } from './record-reader.ts'
import type { TopicPartition } from './topic-partition.ts'
import type { ConsumedRecord, GroupConsumer, GroupConsumerOptions, Position } from './consumer-types.ts'

/** Records committed at once before they are handed out at most once. */
const AHEAD_RECORDS_MAX = 500
/** Longest time for an automatic commit, for which a rebalance waits, ms. */
const AUTO_COMMIT_MS = 5_000

/** Records that a transaction commits as read. */
export interface HandedOut {
  /** True when more records were asked for while earlier ones were not committed. */
  readonly hasEarlier: boolean
  /** Resolves with false when there was nothing new. Rejects when they cannot be a part of the transaction. */
  commit(transaction: Transaction, deadlineMs: number): Promise<boolean>
  /** Call it once the transaction is over. After an abort the records come again. */
  settle(isCommitted: boolean): Promise<void>
}

export class WeirGroupConsumer implements GroupConsumer {
  readonly #cluster: ClusterClient
  readonly #settings: GroupSettings
  readonly #reader: RecordReader
  readonly #membership: GroupMembership
  /** Offset of the first record of each partition that was handed out and is not done. */
  readonly #inHand = new Map<FetchedPartition, number>()
  readonly #committed = new WeakMap<FetchedPartition, number>()
  /** Where this member has begun to read, and which member it was. */
  readonly #starts = new WeakMap<FetchedPartition, { readonly offset: number; readonly memberId: string }>()
  /** Transactions that commit what was handed out. */
  #transactions = 0
  /** See `HandedOut.hasEarlier`. */
  #hasEarlier = false
  /** Partitions whose start is being looked up. */
  #assigning: readonly TopicPartition[] = []
  /** With at-most-once: committed, not handed out yet. */
  #ahead: ConsumedRecord[] = []
  /** Settles when the partitions that are changing hands have done so. */
  #rebalance: Promise<void> | undefined
  #handsFree = deferred<void>()
  #hasJoined = false
  #closing: Promise<void> | undefined

  constructor(cluster: ClusterClient, options: GroupConsumerOptions) {
    this.#cluster = cluster
    this.#settings = groupSettings(options)
    this.#reader = new RecordReader(cluster, this.#settings, options.signal, () => { /* the group sees to it */ })
    const { lifetime } = this.#reader
    lifetime.onEnd(() => { this.#done() })
    for (const topic of this.#settings.topics) {
      lifetime.within(cluster.follow(topic, cluster.nowMs + cluster.timeoutMs))
        .catch((error: unknown) => { if (lifetime.over === undefined) this.#reader.fail(error) })
    }
    this.#membership = new GroupMembership(cluster, lifetime, this.#settings.join, {
      held: () => [...this.#reader.partitions, ...this.#assigning],
      rebalance: (revoked, assigned) => {
        this.#rebalance = this.#change(revoked, assigned).finally(() => {
          this.#rebalance = undefined
          this.#reader.wake()
        })
        return this.#rebalance
      },
      failed: (error) => { this.#reader.fail(error) }
    })
    this.#commitLater()
  }

  // ---- handing out ------------------------------------------------------------------------------------------

  async poll(maxWaitMs: number): Promise<readonly ConsumedRecord[]> {
    return this.#take(POLL_RECORDS_MAX, this.#cluster.nowMs + maxWaitMs)
  }

  async* [Symbol.asyncIterator](): AsyncIterator<ConsumedRecord> {
    try {
      for (;;) {
        const [record] = await this.#take(1, undefined)
        if (record === undefined) return
        yield record
      }
    } finally {
      this.#takeBack()
    }
  }

  async #take(max: number, deadlineMs: number | undefined): Promise<readonly ConsumedRecord[]> {
    this.#hasEarlier ||= this.#inHand.size > 0
    this.#done()
    for (;;) {
      if (this.#rebalance !== undefined) await this.#rebalance
      // Offsets are committed for the last time: whatever came out now would come to the next member again.
      if (this.#closing !== undefined) return []
      const records = this.#settings.atMostOnce ? await this.#takeCommitted(max) : this.#takeNext(max)
      if (records.length > 0) return records
      if (this.#reader.isOver || this.finished || this.#cluster.nowMs >= (deadlineMs ?? Infinity)) return []
      await this.#reader.arrival(deadlineMs)
    }
  }

  #takeNext(max: number): ConsumedRecord[] {
    const records: ConsumedRecord[] = []
    while (records.length < max) {
      const next = this.#reader.next()
      if (next === undefined) break
      if (!this.#inHand.has(next.partition)) this.#inHand.set(next.partition, next.record.offset)
      records.push(next.record)
    }
    return records
  }

  async #takeCommitted(max: number): Promise<readonly ConsumedRecord[]> {
    if (this.#ahead.length === 0) {
      const records = this.#takeNext(AHEAD_RECORDS_MAX)
      const taken = new Map(this.#inHand)
      if (records.length > 0) {
        try {
          await this.commit()
        } catch (error) {
          for (const [partition, offset] of taken) this.#reader.moveTo(partition, offset)
          throw error
        }
      }
      this.#ahead = records
    }
    return this.#ahead.splice(0, max)
  }

  #done(): void {
    this.#inHand.clear()
    this.#freeHands()
  }

  #freeHands(): void {
    this.#handsFree.resolve()
    this.#handsFree = deferred<void>()
  }

  /** What is in hand was not done: it comes again. */
  #takeBack(): void {
    for (const [partition, offset] of this.#inHand) {
      if (this.#reader.find(partition.topic, partition.partition) === partition) this.#reader.moveTo(partition, offset)
    }
    this.#done()
  }

  // ---- partitions -------------------------------------------------------------------------------------------

  async #change(revoked: readonly TopicPartition[], assigned: () => readonly AssignedPartition[]): Promise<void> {
    const gone = revoked.flatMap(({ partition, topic }) => this.#reader.find(topic, partition) ?? [])
    if (gone.length > 0) await this.#giveUp(gone)
    const added = assigned().filter(({ partition, topic }) => this.#reader.find(topic, partition) === undefined)
    this.#assigning = added
    try {
      if (added.length > 0) await this.#begin(added)
    } finally {
      this.#assigning = []
    }
    this.#hasJoined = true
  }

  async #giveUp(partitions: readonly FetchedPartition[]): Promise<void> {
    while (this.#inHand.size > 0 || this.#transactions > 0) await this.#handsFree.promise
    await this.#settings.onRevoked?.(partitions.map(nameOf))
    await this.#commitDone(partitions)
    for (const partition of partitions) this.#reader.unassign(partition)
  }

  async #begin(added: readonly AssignedPartition[]): Promise<void> {
    const { from, isolation, until } = this.#settings
    const { memberId } = this.#membership
    const { lifetime } = this.#reader
    const deadlineMs = this.#cluster.nowMs + this.#cluster.timeoutMs
    for (const topic of new Set(added.map((one) => one.topic))) {
      await lifetime.within(this.#cluster.follow(topic, deadlineMs))
    }
    const places = (position: (one: AssignedPartition) => Position) => lifetime.within(resolvePositions(this.#cluster,
      added.map((one) => ({ topic: one.topic, partition: one.partition, position: position(one), isolation })),
      deadlineMs))
    const ends = until === undefined ? undefined : await places(() => until)
    const starts = await places(({ offset }) => (offset < 0 ? from : offset))
    for (const [index, { offset, partition, topic }] of added.entries()) {
      const one = new FetchedPartition(
        topic, partition, starts[index]!.offset, ends?.[index]!.offset ?? Infinity, 'nearest')
      if (offset >= 0) this.#committed.set(one, offset)
      this.#starts.set(one, { offset: one.position, memberId })
      this.#reader.assign(one)
    }
    await this.#settings.onAssigned?.(added.map(nameOf))
  }

  // ---- offsets ----------------------------------------------------------------------------------------------

  async commit(): Promise<void> {
    this.#done()
    const wanted = this.#reader.partitions.map((partition) => ({ partition, offset: partition.position }))
    await this.#commit(undefined, this.#cluster.nowMs + this.#cluster.timeoutMs)
    const lost = wanted.find(({ offset, partition }) => (
      !this.#reader.partitions.includes(partition) && (this.#committed.get(partition) ?? -1) < offset))
    if (lost === undefined) return
    throw weirError('STALE_MEMBER_EPOCH', `${lost.partition.topic}-${lost.partition.partition} has gone to another `
      + 'member, to which the records that were not committed come again')
  }

  /** Commits what is done and not committed yet of these partitions, or of all. */
  async #commit(only: readonly FetchedPartition[] | undefined, deadlineMs: number): Promise<void> {
    const partitions = new Map<OffsetToCommit, FetchedPartition>()
    const committed = await this.#membership.commit(() => {
      partitions.clear()
      for (const partition of only ?? this.#reader.partitions) {
        const offset = this.#inHand.get(partition) ?? partition.position
        if (this.#committed.get(partition) === offset) continue
        partitions.set({ ...nameOf(partition), offset, metadata: '' }, partition)
      }
      return [...partitions.keys()]
    }, deadlineMs)
    for (const one of committed) this.#committed.set(partitions.get(one)!, one.offset)
  }

  /** What cannot be committed comes again, which is what a member promises. */
  async #commitDone(only?: readonly FetchedPartition[]): Promise<void> {
    if (!this.#settings.autoCommit) return
    try {
      await this.#commit(only, this.#cluster.nowMs + AUTO_COMMIT_MS)
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
    }
  }

  #commitLater(): void {
    this.#reader.lifetime.after(this.#settings.commitIntervalMs, () => {
      void this.#commitDone().finally(() => { this.#commitLater() })
    })
  }

  /**
   * What was handed out until now, for a transaction that commits it; no partition is given up before that is over.
   * `before`: what the same transaction had taken already.
   */
  takeHandedOut(before: HandedOut | undefined): HandedOut {
    if (this.#settings.autoCommit || this.#settings.atMostOnce) {
      throw weirError('INVALID_REQUEST', 'this consumer commits by itself, not with a transaction',
        'give it autoCommit: false, and no delivery')
    }
    // Its positions may be behind records that were to come again.
    if (this.#reader.failure !== undefined) throw this.#reader.failure
    const positions = new Map(this.#reader.partitions.map((partition) => [partition, partition.position]))
    if (before === undefined) this.#transactions++
    const hasEarlier = this.#hasEarlier
    this.#hasEarlier = false
    return {
      hasEarlier,
      commit: async (transaction, deadlineMs) => {
        const read = [...positions].filter(([partition, offset]) => this.#committed.get(partition) !== offset)
        for (const memberId of new Set(read.map(([partition]) => this.#starts.get(partition)!.memberId))) {
          const offsets = read.filter(([partition]) => this.#starts.get(partition)!.memberId === memberId)
            .map(([partition, offset]) => ({ ...nameOf(partition), offset, metadata: '' }))
          await this.#membership.commitIn(transaction, memberId, offsets, deadlineMs)
        }
        return read.length > 0
      },
      settle: async (isCommitted) => {
        if (isCommitted) this.#settled(positions)
        else await this.#goBack([...positions.keys()])
        this.#transactions--
        this.#freeHands()
      }
    }
  }

  #settled(positions: ReadonlyMap<FetchedPartition, number>): void {
    for (const [partition, offset] of positions) {
      this.#committed.set(partition, offset)
      if (partition.position <= offset) this.#inHand.delete(partition)
      else if (this.#inHand.has(partition)) this.#inHand.set(partition, offset)
    }
  }

  /** Asks for what is committed, since nobody may know how a transaction ended. */
  async #goBack(partitions: readonly FetchedPartition[]): Promise<void> {
    const { lifetime } = this.#reader
    const held = partitions.filter((one) => this.#reader.partitions.includes(one))
    if (held.length === 0 || lifetime.over !== undefined) return
    try {
      const found = await lifetime.within(this.#cluster.callBroker(methods.groups.fetchOffsets,
        { group: this.#settings.join.group, partitions: held.map(nameOf) },
        this.#cluster.nowMs + this.#cluster.timeoutMs))
      for (const [index, { offset }] of found.partitions.entries()) {
        this.#inHand.delete(held[index]!)
        this.#reader.moveTo(held[index]!, offset >= 0 ? offset : this.#starts.get(held[index]!)!.offset)
      }
    } catch (error) {
      if (lifetime.over === undefined) this.#reader.fail(error)
    }
  }

  // ---- the rest of a consumer -------------------------------------------------------------------------------

  get finished(): boolean {
    const { partitions } = this.#reader
    return this.#settings.until !== undefined && this.#hasJoined && partitions.length > 0
      && partitions.every(({ finished }) => finished)
  }

  async seek(topic: string, partition: number, position: Position): Promise<void> {
    const found = this.#known(topic, partition)
    this.#inHand.delete(found)
    await this.#reader.seek(found, position)
  }

  pause(topic: string, partition: number): void { this.#reader.pause(this.#known(topic, partition)) }

  resume(topic: string, partition: number): void { this.#reader.resume(this.#known(topic, partition)) }

  position(topic: string, partition: number): number | undefined {
    return this.#reader.find(topic, partition)?.position
  }

  highWatermark(topic: string, partition: number): number | undefined {
    return this.#reader.find(topic, partition)?.highWatermark
  }

  get assignment(): readonly TopicPartition[] { return this.#reader.partitions.map(nameOf) }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    if (this.#reader.lifetime.over !== undefined) return
    this.#reader.wake()
    const { partitions } = this.#reader
    try {
      // What is in hand now was not done.
      this.#takeBack()
      if (partitions.length > 0) {
        await this.#settings.onRevoked?.(partitions.map(nameOf))
        await this.#commitDone()
      }
      await this.#membership.leave()
    } finally {
      this.#reader.end()
    }
  }

  [Symbol.asyncDispose](): Promise<void> { return this.close() }

  /** Calls `run` once when it is closed, for whatever reason. */
  onEnd(run: () => void): void { this.#reader.lifetime.onEnd(run) }

  #known(topic: string, partition: number): FetchedPartition {
    const found = this.#reader.find(topic, partition)
    if (found !== undefined) return found
    throw weirError('UNKNOWN_TOPIC_OR_PARTITION', `${topic}-${partition} is not assigned to this member`,
      '`onAssigned` and `onRevoked` say what is')
  }
}

function nameOf({ partition, topic }: TopicPartition): TopicPartition { return { topic, partition } }
