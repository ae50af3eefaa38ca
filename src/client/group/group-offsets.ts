// Tracks the offsets of a group member: which records have been delivered, processed and committed.

import { weirError } from '../../lib/base/error-code.ts'
import type { OffsetToCommit, Transaction } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type { FetchedPartition } from '../consumer/fetched-partition.ts'
import type { FetchedRecord } from '../consumer/fetched-record.ts'
import type { GroupMembership } from './group-membership.ts'
import type { RecordReader } from '../consumer/record-reader.ts'

interface PartitionProgress {
  /** The id that this member had when it was assigned the partition. */
  readonly memberId: string
  /** The offset at which the member started reading the partition. */
  readonly start: number
  /** The committed offset. Undefined if there is none, or if the outcome of a commit is unknown. */
  committed: number | undefined
  /** The offset after the last delivered record, or -1 if none has been delivered. */
  deliveredEnd: number
}

export type PartitionPositions = ReadonlyMap<FetchedPartition, number>

export class GroupOffsets {
  readonly #cluster: ClusterClient
  readonly #group: string
  readonly #reader: RecordReader
  readonly #membership: GroupMembership
  readonly #progress = new WeakMap<FetchedPartition, PartitionProgress>()
  /** For each partition, the lowest offset among the records that the application is still processing. */
  readonly #processing = new Map<FetchedPartition, number>()

  constructor(cluster: ClusterClient, group: string, reader: RecordReader, membership: GroupMembership) {
    this.#cluster = cluster
    this.#group = group
    this.#reader = reader
    this.#membership = membership
  }

  /** Starts tracking a partition from its current position. `committed` is the group's committed offset, or -1. */
  track(partition: FetchedPartition, memberId: string, committed: number): void {
    this.#progress.set(partition, {
      memberId,
      start: partition.position,
      committed: committed < 0 ? undefined : committed,
      deliveredEnd: -1
    })
  }

  #progressOf(partition: FetchedPartition): PartitionProgress {
    return this.#progress.get(partition)!
  }

  // ---- processing -------------------------------------------------------------------------------------------

  get isProcessing(): boolean {
    return this.#processing.size > 0
  }

  /** The partitions with records that are being processed. */
  get processing(): readonly FetchedPartition[] {
    return [...this.#processing.keys()]
  }

  markDelivered(records: readonly FetchedRecord[]): void {
    for (let index = 0; index < records.length; index++) {
      const { offset: first, source } = records[index]!
      while (records[index + 1]?.source === source) index++
      this.markRangeDelivered(source, first, records[index]!.offset + 1)
    }
  }

  markRangeDelivered(partition: FetchedPartition, first: number, end: number): void {
    if (!this.#processing.has(partition)) this.#processing.set(partition, first)
    this.#progressOf(partition).deliveredEnd = end
  }

  markProcessedBefore(partition: FetchedPartition, offset: number): void {
    if (offset >= this.#progressOf(partition).deliveredEnd) this.#processing.delete(partition)
    else this.#processing.set(partition, offset)
  }

  /** Marks the delivered records of one partition, or of all, as processed. */
  markProcessed(partition?: FetchedPartition): void {
    if (partition === undefined) this.#processing.clear()
    else this.#processing.delete(partition)
  }

  /** Rewinds each partition to its first unprocessed record, so that the records are redelivered. */
  rewindUnprocessed(): void {
    for (const [partition, offset] of this.#processing) {
      // After a truncation, the position may already have been reset to a lower offset.
      if (this.#reader.isAssigned(partition) && offset <= partition.position) this.#reader.moveTo(partition, offset)
    }
    this.#processing.clear()
  }

  hasUncommittedRecords(partition: FetchedPartition): boolean {
    const { committed, deliveredEnd, start } = this.#progressOf(partition)
    return Math.min(deliveredEnd, partition.position) > (committed ?? start)
  }

  // ---- commits ----------------------------------------------------------------------------------------------

  get positions(): PartitionPositions {
    return new Map(this.#reader.partitions.map((partition) => [partition, partition.position]))
  }

  /** Commits the offsets of the processed records in the given partitions (default: all). */
  commit(only?: readonly FetchedPartition[], timeoutMs = this.#cluster.timeoutMs): Promise<void> {
    let sent: PartitionPositions = new Map()
    return this.#membership.commit(
      {
        pending: () => {
          sent = this.#uncommitted(
            new Map(
              (only ?? this.#reader.partitions).map((partition) => [
                partition,
                this.#processing.get(partition) ?? partition.position
              ])
            )
          )
          // Check the member id before sending the commit. Otherwise, the coordinator would accept stale offsets if
          // this client had rejoined and received the same partitions again.
          for (const partition of sent.keys()) this.#membership.checkIsMember(this.#progressOf(partition).memberId)
          for (const partition of sent.keys()) this.#progressOf(partition).committed = undefined
          return [...sent].map(offsetToCommit)
        },
        committed: () => {
          for (const [partition, offset] of sent) this.#progressOf(partition).committed = offset
        }
      },
      this.#cluster.nowMs + timeoutMs
    )
  }

  /** Commits the current positions. Rejects when a partition is revoked before its position is committed. */
  async commitPositions(): Promise<void> {
    const { positions } = this
    await this.commit()
    for (const [partition, offset] of positions) {
      if (this.#reader.isAssigned(partition) || (this.#progressOf(partition).committed ?? -1) >= offset) continue
      throw weirError(
        'STALE_MEMBER_EPOCH',
        `${partition.topic}-${partition.partition} was revoked before its offset was committed`,
        'the uncommitted records will be redelivered to the next owner of the partition'
      )
    }
  }

  /** Filters out partitions that are no longer assigned and offsets that are already committed. */
  #uncommitted(positions: PartitionPositions): PartitionPositions {
    return new Map(
      [...positions].filter(
        ([partition, offset]) => this.#reader.isAssigned(partition) && this.#progressOf(partition).committed !== offset
      )
    )
  }

  // ---- transactions -----------------------------------------------------------------------------------------

  /** Adds the offsets to a transaction. Resolves with false when there was nothing to add. */
  async commitIn(transaction: Transaction, positions: PartitionPositions, deadlineMs: number): Promise<boolean> {
    const pending = [...this.#uncommitted(positions)]
    for (const memberId of new Set(pending.map(([partition]) => this.#progressOf(partition).memberId))) {
      const offsets = pending
        .filter(([partition]) => this.#progressOf(partition).memberId === memberId)
        .map(offsetToCommit)
      await this.#membership.commitIn(transaction, memberId, offsets, deadlineMs)
    }
    return pending.length > 0
  }

  /** Notes that a transaction has committed these offsets. */
  markCommitted(positions: PartitionPositions): void {
    for (const [partition, offset] of positions) this.#progressOf(partition).committed = offset
  }

  /**
   * Rewinds to the committed offsets. They are fetched from the coordinator, because a transaction that reported an
   * error may still have committed.
   */
  async rewindToCommitted(): Promise<void> {
    const { lifetime, partitions } = this.#reader
    if (partitions.length === 0 || lifetime.endError !== undefined) return
    const found = await lifetime.within(
      this.#cluster.callBroker(
        methods.groups.fetchOffsets,
        { group: this.#group, partitions: partitions.map(({ partition, topic }) => ({ topic, partition })) },
        this.#cluster.nowMs + this.#cluster.timeoutMs
      )
    )
    for (const [index, { offset }] of found.partitions.entries()) {
      const partition = partitions[index]!
      const progress = this.#progressOf(partition)
      progress.committed = offset < 0 ? undefined : offset
      progress.deliveredEnd = -1
      this.#processing.delete(partition)
      this.#reader.moveTo(partition, progress.committed ?? progress.start)
    }
  }
}

function offsetToCommit([{ partition, topic, topicId }, offset]: readonly [FetchedPartition, number]): OffsetToCommit {
  return { topic, topicId, partition, offset, metadata: '' }
}
