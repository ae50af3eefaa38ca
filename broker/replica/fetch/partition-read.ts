// Reads as many whole batches from one partition as the limits of a fetch allow, from memory, disk or the bucket.

import { ErrorCode, fault, type Fault } from '../../../src/lib/base/error-code.ts'
import type { FileRange } from '../../../src/lib/base/file-range.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { isRollbackPending } from '../../../src/lib/metadata/rollback.ts'
import type { Ports } from '../../../src/lib/ports.ts'
import type { AbortedTransaction } from '../../../src/lib/storage/aborted-index.ts'
import type { LogRead } from '../../log/partition-log.ts'
import { CorruptRangeError } from '../../log/segment/corruption.ts'
import { RemoteReadError } from '../../log/tier/remote-records.ts'
import { hasOnlyEmptyBatches, mayHaveEmptyBatches } from './empty-batches.ts'
import { readFault, unknownOutcomesFault, unreadableEndOf } from './read-fault.ts'
import {
  authorizeAndFindReadable,
  leadershipFault,
  type LookupDependencies,
  type ReadScope,
  type RequestedPartition
} from '../lookup.ts'
import type { Partition } from '../partition.ts'

export interface ReadDependencies extends LookupDependencies, Pick<Ports, 'onInternalError'> {}

export interface ReadPosition extends RequestedPartition {
  readonly offset: number
}

/** A 'committed' read stops at the last stable offset, and also returns the aborted transactions in its range. */
export type Isolation = 'committed' | 'uncommitted'

/** The isolation level on the wire. gRPC uses the same values as Kafka. */
const READ_COMMITTED = 1

export function isolationOf(level: number | undefined): Isolation {
  return level === READ_COMMITTED ? 'committed' : 'uncommitted'
}

export interface ReadLimits {
  readonly reader: Principal
  readonly scope: ReadScope
  readonly isolation: Isolation
  /**
   * The size limit in bytes. If it is 0 and `atLeastOneBatch` is set, the first batch is still returned. If it is
   * negative, nothing is returned.
   */
  readonly maxBytes: number
  /** The first batch is returned even if larger than `maxBytes`, so that a consumer never stalls (KIP-74). */
  readonly atLeastOneBatch: boolean
  /** True if the reader will return the buffers to the pool. See `buffer-pool.ts`. */
  readonly borrows: boolean
  /** See `SegmentReadRequest.admit`. */
  readonly admit?: ((bytes: number) => boolean) | undefined
  /** See `Connection.fileRangeBytesMin`. If it is set, the outcome may have `ranges`. */
  readonly fileRangeBytesMin?: number | undefined
  /** If true, the caller removes empty batches, so `ranges` must not have any. */
  readonly hidesEmptyBatches?: boolean | undefined
  /** Returns true if the reader must wait for the partition instead of getting `error`. Its offsets are then -1. */
  readonly waitsOut?: ((from: ReadPosition, error: Fault) => boolean) | undefined
  /** If true, the read does not wait for the bucket, and the outcome may have a `download` instead. */
  readonly defersDownload?: boolean
}

export interface FetchOutcome {
  /** The replica that was read. Undefined after an error. */
  readonly source?: Pick<Partition, 'fetchedBytes'>
  readonly fault: Fault | undefined
  /** Set if `fault` concerns only the records before this offset, or only those in the bucket. */
  readonly unreadableEnd?: number | 'tier' | undefined
  readonly highWatermark: number
  readonly lastStableOffset: number
  readonly logStartOffset: number
  /** The aborted transactions whose records a read_committed consumer must drop from `parts`. */
  readonly aborted: readonly AbortedTransaction[]
  /**
   * Whole batches, in order. The first may start before the requested offset. These are views of the log's buffers, so
   * copy anything that you keep.
   */
  readonly parts: readonly Uint8Array[]
  /** Batches that precede `parts` and were not read. None of the `aborted` transactions overlaps them. */
  readonly ranges?: readonly FileRange[] | undefined
  /** The total size of `ranges` and `parts`. */
  readonly bytes: number
  readonly nextOffset: number
  /** True if another batch is available but does not fit in `maxBytes`. */
  readonly isFull: boolean
  /** Set if the next batches are being downloaded. It resolves when the read should be repeated. */
  readonly download?: Promise<void> | undefined
}

const NONE_ABORTED: readonly AbortedTransaction[] = []
/** Bounds the empty batches by which a response can exceed its size limit. */
const EMPTY_READS_MAX = 1_000

/**
 * Returns false if there are at most empty batches. They must neither count as the first batch nor end a long poll,
 * because kafkajs does not advance past padding, and kafka-go returns to offset 1 after an early response without records.
 */
export function hasRecords({ parts, ranges }: Pick<FetchOutcome, 'parts' | 'ranges'>): boolean {
  return ranges !== undefined || !parts.every(hasOnlyEmptyBatches)
}

/**
 * Returns an error if `offset` is outside the log. An offset between the high watermark and the log end offset is
 * valid, and yields no records.
 */
export function checkRange(partition: Partition, offset: number): Fault | undefined {
  const { log } = partition
  if (offset >= log.logStartOffset && offset <= log.logEndOffset) return undefined
  return fault(
    'OFFSET_OUT_OF_RANGE',
    `offset ${offset} is outside the range ${log.logStartOffset} to ${log.highWatermark} of ` +
      `${partition.topic}-${partition.index}`,
    'read from `start` or `end` instead'
  )
}

/**
 * Returns a promise only if the read has to wait for the disk. Never throws or rejects: an unexpected error is returned
 * as the outcome's `fault`.
 */
export function readPartition(
  deps: ReadDependencies,
  from: ReadPosition,
  limits: ReadLimits
): FetchOutcome | Promise<FetchOutcome> {
  try {
    const outcome = read(deps, from, limits)
    return outcome instanceof Promise ? outcome.catch((error: unknown) => failedOutcome(deps, from, error)) : outcome
  } catch (error) {
    return failedOutcome(deps, from, error)
  }
}

function failedOutcome(deps: ReadDependencies, from: ReadPosition, error: unknown): FetchOutcome {
  const expected = readFault(from.topic, from.partition, error)
  if (expected !== undefined) return { ...errorOutcome(from, expected), unreadableEnd: unreadableEndOf(error) }
  deps.onInternalError(error, { request: 'fetch', topic: from.topic, partition: from.partition, offset: from.offset })
  return errorOutcome(
    from,
    fault(
      'KAFKA_STORAGE_ERROR',
      `failed to read ${from.topic}-${from.partition} at offset ${from.offset}`,
      "check the broker's log output"
    )
  )
}

/** Collects consecutive reads from one log. */
class BatchCollector {
  readonly parts: Uint8Array[] = []
  ranges: FileRange[] | undefined
  /** Set if the batches are from the bucket. */
  remoteAborted: readonly AbortedTransaction[] | undefined
  download: Promise<void> | undefined
  bytes = 0
  nextOffset: number
  readonly endOffset: number
  readonly #log: Partition['log']
  readonly #limits: ReadLimits

  constructor(log: Partition['log'], offset: number, limits: ReadLimits) {
    const { isolation, scope } = limits
    this.#log = log
    this.#limits = limits
    this.nextOffset = offset
    this.endOffset =
      scope === 'log end' ? log.logEndOffset : isolation === 'committed' ? log.lastStableOffset : log.highWatermark
  }

  /** Reads until a limit is reached. Returns a promise if that is not possible without waiting. */
  collect(allowsRanges: boolean): Promise<void> | undefined {
    if (allowsRanges && this.#collectRanges()) return undefined
    const pending = this.#collectAvailable()
    return pending === undefined ? undefined : this.#collectAfter(pending)
  }

  /** Collects the leading batches that need no copy. Returns true if no more batches fit. */
  #collectRanges(): boolean {
    const { admit, fileRangeBytesMin: minBytes, isolation, maxBytes } = this.#limits
    if (minBytes === undefined) return false
    while (this.nextOffset < this.endOffset) {
      const { endOffset, nextOffset: offset } = this
      const range = this.#log.findRange({ offset, endOffset, minBytes, maxBytes: maxBytes - this.bytes })
      if (range === undefined) break
      // `abortedIn` needs the headers of these batches.
      if (isolation === 'committed' && this.#log.producers.aborted.within(offset, range.nextOffset).length > 0) break
      // A range counts as memory, because it is read after all if it leaves the page cache before it is sent.
      if (admit?.(range.length) === false) return true
      this.ranges ??= []
      this.ranges.push(range)
      this.bytes += range.length
      this.nextOffset = range.nextOffset
      if (range.isFull) return true
    }
    return false
  }

  /** Returns the first read that has to wait, or undefined if a limit was reached. */
  #collectAvailable(): Promise<LogRead> | undefined {
    const { admit, atLeastOneBatch, borrows, defersDownload } = this.#limits
    const defers = defersDownload === true && this.#log.tier.head !== undefined
    const maxBytes = this.#limits.maxBytes === 0 && atLeastOneBatch ? 1 : this.#limits.maxBytes
    if (maxBytes <= 0) return undefined
    while (this.nextOffset < this.endOffset) {
      const needsBatch = atLeastOneBatch && this.parts.length < EMPTY_READS_MAX && !hasRecords(this)
      if (this.bytes >= maxBytes && !needsBatch) break
      const result = this.#log.read({
        offset: this.nextOffset,
        endOffset: this.endOffset,
        maxBytes: needsBatch ? maxBytes : maxBytes - this.bytes,
        atLeastOneBatch: needsBatch,
        borrows,
        admit,
        onDownload: defers
          ? (download) => {
              this.download = download
            }
          : undefined
      })
      if (result instanceof Promise) return result
      if (!this.#add(result)) break
    }
    return undefined
  }

  async #collectAfter(first: Promise<LogRead>): Promise<void> {
    try {
      let pending: Promise<LogRead> | undefined = first
      while (pending !== undefined && this.#add(await pending)) pending = this.#collectAvailable()
    } catch (error) {
      // Return the records before the corrupt range now. The reader gets the error on its next fetch.
      if (!(error instanceof CorruptRangeError || error instanceof RemoteReadError) || this.bytes === 0) throw error
    }
  }

  /** Returns true if more may be read. A remote read is never combined with other records, so one index covers all. */
  #add({ aborted, bytes, nextOffset }: LogRead): boolean {
    if (bytes.length === 0) return false
    if (aborted !== undefined && hasRecords(this)) return false
    this.remoteAborted = aborted
    this.parts.push(bytes)
    this.bytes += bytes.length
    this.nextOffset = nextOffset
    return aborted === undefined || hasOnlyEmptyBatches(bytes)
  }
}

function isRestoringFollower({ topics }: MetadataImage, { index, leader, log, topicId }: Partition): boolean {
  const topic = topics.get(topicId)
  return (
    leader === undefined && (isRollbackPending(topic) || log.logEndOffset < (topic?.restored?.endOffsets[index] ?? 0))
  )
}

function unservedOutcome(from: ReadPosition, limits: ReadLimits, error: Fault): FetchOutcome {
  return errorOutcome(from, limits.waitsOut?.(from, error) === true ? undefined : error)
}

function read(deps: ReadDependencies, from: ReadPosition, limits: ReadLimits): FetchOutcome | Promise<FetchOutcome> {
  const found = authorizeAndFindReadable(deps, limits.reader, from, limits.scope)
  if (!found.ok) return unservedOutcome(from, limits, found.fault)
  const partition = found.value
  const { leaderEpoch, log } = partition
  const range = checkRange(partition, from.offset)
  if (range !== undefined) {
    // The consumer would reset its position, although the leader has that offset.
    if (!isRestoringFollower(deps.image(), partition)) return errorOutcome(from, range, partition)
    return unservedOutcome(
      from,
      limits,
      leadershipFault(deps.image(), partition.topicId, from, ErrorCode.NOT_LEADER_OR_FOLLOWER)
    )
  }
  const unknown = limits.isolation === 'committed' ? unknownOutcomesFault(partition) : undefined
  if (unknown !== undefined && from.offset >= log.lastStableOffset) return errorOutcome(from, unknown)
  const batches = new BatchCollector(log, from.offset, limits)
  const mustInspect = limits.hidesEmptyBatches === true && mayHaveEmptyBatches(deps.image(), partition, from.offset)
  const pending = batches.collect(!mustInspect)
  if (pending === undefined) return outcomeOf(partition, from, limits, batches)
  const { generation } = log.producers.aborted
  return pending.then(() => {
    // This replica may have lost leadership during the read and truncated the records that were read.
    if (!isUnchanged(deps, from, limits, { partition, leaderEpoch })) return read(deps, from, limits)
    const usesLocalIndex = limits.isolation === 'committed' && batches.remoteAborted === undefined
    if (usesLocalIndex && log.producers.aborted.generation !== generation) return read(deps, from, limits)
    // Retention may have deleted the records during the read.
    const rangeNow = batches.bytes === 0 ? checkRange(partition, from.offset) : undefined
    return rangeNow === undefined
      ? outcomeOf(partition, from, limits, batches)
      : errorOutcome(from, rangeNow, partition)
  })
}

function outcomeOf(
  partition: Partition,
  from: ReadPosition,
  { atLeastOneBatch, isolation }: ReadLimits,
  { bytes, download, endOffset, nextOffset, parts, ranges, remoteAborted }: BatchCollector
): FetchOutcome {
  const { log } = partition
  return {
    fault: undefined,
    source: partition,
    highWatermark: log.highWatermark,
    // Clients compute their lag from this offset, so an upper bound replaces one that has moved back.
    lastStableOffset: unknownOutcomesFault(partition) === undefined ? log.lastStableOffset : log.highWatermark,
    logStartOffset: log.logStartOffset,
    ranges,
    parts,
    bytes,
    nextOffset,
    aborted:
      isolation === 'committed' && bytes > 0
        ? (remoteAborted ?? log.producers.aborted.within(from.offset, nextOffset))
        : NONE_ABORTED,
    // If the read returned nothing although `atLeastOneBatch` is set, the log is closing. That does not count as
    // reaching the size limit.
    isFull: nextOffset < endOffset && (bytes > 0 || !atLeastOneBatch) && download === undefined,
    download
  }
}

function isUnchanged(
  deps: ReadDependencies,
  from: ReadPosition,
  { reader, scope }: ReadLimits,
  before: {
    readonly partition: Partition
    readonly leaderEpoch: number
  }
): boolean {
  const found = authorizeAndFindReadable(deps, reader, from, scope)
  return found.ok && found.value === before.partition && found.value.leaderEpoch === before.leaderEpoch
}

function errorOutcome({ offset }: ReadPosition, error: Fault | undefined, partition?: Partition): FetchOutcome {
  return {
    fault: error,
    highWatermark: partition?.log.highWatermark ?? -1,
    lastStableOffset: -1,
    logStartOffset: partition?.log.logStartOffset ?? -1,
    aborted: NONE_ABORTED,
    parts: [],
    bytes: 0,
    nextOffset: offset,
    isFull: false
  }
}
