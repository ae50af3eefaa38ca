// Reads one partition for a fetch: as many whole batches as the limits allow, from memory and files alike.

import { fault, type Fault } from '../../src/base/error-code.ts'
import type { Principal } from '../../src/base/principal.ts'
import type { Ports } from '../../src/ports.ts'
import type { AbortedTransaction } from '../../src/storage/aborted-index.ts'
import { CorruptRangeError } from '../log/segment/corruption.ts'
import { damageFault } from './damage-fault.ts'
import { authorizeAndFindReadable, type LookupDependencies, type ReadScope, type Wanted } from './lookup.ts'
import type { Partition } from './partition.ts'

export interface ReadDependencies extends LookupDependencies, Pick<Ports, 'onInternalError'> {}

export interface ReadFrom extends Wanted {
  readonly offset: number
}

/** `committed`: nothing of a transaction that is open, and a list of those that were aborted. */
export type Isolation = 'committed' | 'uncommitted'

/** As a request says it: gRPC has Kafka's numbers. */
const READ_COMMITTED = 1

export function isolationOf(level: number | undefined): Isolation {
  return level === READ_COMMITTED ? 'committed' : 'uncommitted'
}

export interface ReadLimits {
  readonly reader: Principal
  readonly scope: ReadScope
  readonly isolation: Isolation
  /** 0 still allows the first batch, less allows none. */
  readonly maxBytes: number
  /** The first batch is returned even if larger than `maxBytes`, so that a consumer never stalls (KIP-74). */
  readonly atLeastOneBatch: boolean
  /** The reader gives the bytes back; see `buffer-pool.ts`. */
  readonly borrows: boolean
}

export interface FetchOutcome {
  readonly fault: Fault | undefined
  readonly highWatermark: number
  readonly lastStableOffset: number
  readonly logStartOffset: number
  /** For readers of committed records: their transactions in the parts do not count. */
  readonly aborted: readonly AbortedTransaction[]
  /**
   * Whole batches, in order; the first may begin before the asked offset. Views of the log's memory: copy what you
   * keep.
   */
  readonly parts: readonly Uint8Array[]
  /** Of all parts. */
  readonly bytes: number
  readonly nextOffset: number
  /** The next batch is there, but does not fit `maxBytes`. */
  readonly isFull: boolean
}

const NONE_ABORTED: readonly AbortedTransaction[] = []

/** Why a consumer may not read at `offset`. Between the high watermark and the end it reads nothing, without error. */
export function checkRange(partition: Partition, offset: number): Fault | undefined {
  const { log } = partition
  if (offset >= log.logStartOffset && offset <= log.logEndOffset) return undefined
  return fault(
    'OFFSET_OUT_OF_RANGE',
    `offset ${offset} is outside ${log.logStartOffset} to ${log.highWatermark} of ` +
      `${partition.topic}-${partition.index}`,
    'start from `start` or `end`'
  )
}

/** Never rejects: an unexpected error becomes the `fault` of the outcome. */
export async function readPartition(deps: ReadDependencies, from: ReadFrom, limits: ReadLimits): Promise<FetchOutcome> {
  try {
    return await read(deps, from, limits)
  } catch (error) {
    if (error instanceof CorruptRangeError) return refused(from, damageFault(from.topic, from.partition, error))
    deps.onInternalError(error, {
      request: 'fetch',
      topic: from.topic,
      partition: from.partition,
      offset: from.offset
    })
    return refused(
      from,
      fault(
        'KAFKA_STORAGE_ERROR',
        `${from.topic}-${from.partition} cannot be read at ${from.offset}`,
        'see the log of this broker'
      )
    )
  }
}

async function read(deps: ReadDependencies, from: ReadFrom, limits: ReadLimits): Promise<FetchOutcome> {
  const { atLeastOneBatch, borrows, isolation, reader, scope } = limits
  const maxBytes = limits.maxBytes === 0 && atLeastOneBatch ? 1 : limits.maxBytes
  const found = authorizeAndFindReadable(deps, reader, from, scope)
  if (!found.ok) return refused(from, found.fault)
  const partition = found.value
  const { leaderEpoch, log } = partition
  const { generation } = log.aborted
  const range = checkRange(partition, from.offset)
  if (range !== undefined) return refused(from, range, partition)
  const endOffset =
    scope === 'log end' ? log.logEndOffset : isolation === 'committed' ? log.lastStableOffset : log.highWatermark
  const parts: Uint8Array[] = []
  let bytes = 0
  let nextOffset = from.offset
  let hasWaited = false
  while (nextOffset < endOffset && bytes < maxBytes) {
    let got = log.read({
      offset: nextOffset,
      endOffset,
      maxBytes: maxBytes - bytes,
      atLeastOneBatch: atLeastOneBatch && bytes === 0,
      borrows
    })
    if (got instanceof Promise) {
      hasWaited = true
      try {
        got = await got
      } catch (error) {
        // The reader gets the records before the damage, and the error with its next fetch.
        if (error instanceof CorruptRangeError && bytes > 0) break
        throw error
      }
    }
    if (got.bytes.length === 0) break
    parts.push(got.bytes)
    bytes += got.bytes.length
    nextOffset = got.nextOffset
  }
  // This replica may have lost the leadership during the read, and truncated what was read.
  if (hasWaited && !isUnchanged(deps, from, limits, { partition, leaderEpoch })) return read(deps, from, limits)
  if (isolation === 'committed' && log.aborted.generation !== generation) return read(deps, from, limits)
  // Retention may have deleted the records meanwhile.
  const rangeNow = bytes === 0 ? checkRange(partition, from.offset) : undefined
  if (rangeNow !== undefined) return refused(from, rangeNow, partition)
  return {
    fault: undefined,
    highWatermark: log.highWatermark,
    lastStableOffset: log.lastStableOffset,
    logStartOffset: log.logStartOffset,
    parts,
    bytes,
    nextOffset,
    aborted: isolation === 'committed' && bytes > 0 ? log.aborted.within(from.offset, nextOffset) : NONE_ABORTED,
    // A read that finds nothing although the first batch is allowed means that the log is closing.
    isFull: nextOffset < endOffset && (bytes > 0 || !atLeastOneBatch)
  }
}

function isUnchanged(
  deps: ReadDependencies,
  from: ReadFrom,
  { reader, scope }: ReadLimits,
  before: {
    readonly partition: Partition
    readonly leaderEpoch: number
  }
): boolean {
  const found = authorizeAndFindReadable(deps, reader, from, scope)
  return found.ok && found.value === before.partition && found.value.leaderEpoch === before.leaderEpoch
}

function refused({ offset }: ReadFrom, why: Fault, partition?: Partition): FetchOutcome {
  return {
    fault: why,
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
