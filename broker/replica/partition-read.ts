// Reads as many whole batches from one partition as the limits of a fetch allow, from the cache or from disk.

import { fault, type Fault } from '../../src/base/error-code.ts'
import type { Principal } from '../../src/base/principal.ts'
import type { Ports } from '../../src/ports.ts'
import type { AbortedTransaction } from '../../src/storage/aborted-index.ts'
import { CorruptRangeError } from '../log/segment/corruption.ts'
import { corruptionFault } from './corruption-fault.ts'
import { authorizeAndFindReadable, type LookupDependencies, type ReadScope, type RequestedPartition } from './lookup.ts'
import type { Partition } from './partition.ts'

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
}

export interface FetchOutcome {
  readonly fault: Fault | undefined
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
  /** The total size of `parts`. */
  readonly bytes: number
  readonly nextOffset: number
  /** True if another batch is available but does not fit in `maxBytes`. */
  readonly isFull: boolean
}

const NONE_ABORTED: readonly AbortedTransaction[] = []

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

/** Never rejects. An unexpected error is returned as the outcome's `fault`. */
export async function readPartition(
  deps: ReadDependencies,
  from: ReadPosition,
  limits: ReadLimits
): Promise<FetchOutcome> {
  try {
    return await read(deps, from, limits)
  } catch (error) {
    if (error instanceof CorruptRangeError)
      return errorOutcome(from, corruptionFault(from.topic, from.partition, error))
    deps.onInternalError(error, {
      request: 'fetch',
      topic: from.topic,
      partition: from.partition,
      offset: from.offset
    })
    return errorOutcome(
      from,
      fault(
        'KAFKA_STORAGE_ERROR',
        `failed to read ${from.topic}-${from.partition} at offset ${from.offset}`,
        "check the broker's log output"
      )
    )
  }
}

async function read(deps: ReadDependencies, from: ReadPosition, limits: ReadLimits): Promise<FetchOutcome> {
  const { atLeastOneBatch, borrows, isolation, reader, scope } = limits
  const maxBytes = limits.maxBytes === 0 && atLeastOneBatch ? 1 : limits.maxBytes
  const found = authorizeAndFindReadable(deps, reader, from, scope)
  if (!found.ok) return errorOutcome(from, found.fault)
  const partition = found.value
  const { leaderEpoch, log } = partition
  const { generation } = log.aborted
  const range = checkRange(partition, from.offset)
  if (range !== undefined) return errorOutcome(from, range, partition)
  const endOffset =
    scope === 'log end' ? log.logEndOffset : isolation === 'committed' ? log.lastStableOffset : log.highWatermark
  const parts: Uint8Array[] = []
  let bytes = 0
  let nextOffset = from.offset
  let hasWaited = false
  while (nextOffset < endOffset && bytes < maxBytes) {
    let result = log.read({
      offset: nextOffset,
      endOffset,
      maxBytes: maxBytes - bytes,
      atLeastOneBatch: atLeastOneBatch && bytes === 0,
      borrows
    })
    if (result instanceof Promise) {
      hasWaited = true
      try {
        result = await result
      } catch (error) {
        // Return the records before the corrupt range now. The reader gets the error on its next fetch.
        if (error instanceof CorruptRangeError && bytes > 0) break
        throw error
      }
    }
    if (result.bytes.length === 0) break
    parts.push(result.bytes)
    bytes += result.bytes.length
    nextOffset = result.nextOffset
  }
  // This replica may have lost leadership during the read and truncated the records that were read.
  if (hasWaited && !isUnchanged(deps, from, limits, { partition, leaderEpoch })) return read(deps, from, limits)
  if (isolation === 'committed' && log.aborted.generation !== generation) return read(deps, from, limits)
  // Retention may have deleted the records during the read.
  const rangeNow = bytes === 0 ? checkRange(partition, from.offset) : undefined
  if (rangeNow !== undefined) return errorOutcome(from, rangeNow, partition)
  partition.fetchedBytes += bytes
  return {
    fault: undefined,
    highWatermark: log.highWatermark,
    lastStableOffset: log.lastStableOffset,
    logStartOffset: log.logStartOffset,
    parts,
    bytes,
    nextOffset,
    aborted: isolation === 'committed' && bytes > 0 ? log.aborted.within(from.offset, nextOffset) : NONE_ABORTED,
    // If the read returned nothing although `atLeastOneBatch` is set, the log is closing. That does not count as
    // reaching the size limit.
    isFull: nextOffset < endOffset && (bytes > 0 || !atLeastOneBatch)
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

function errorOutcome({ offset }: ReadPosition, error: Fault, partition?: Partition): FetchOutcome {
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
