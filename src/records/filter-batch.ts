// Builds a batch again without some of its records, as compaction does. Its offsets, its sequence numbers and its
// epochs stay as they are: followers and idempotent producers continue after it as before.

import { ByteWriter } from '../base/bytes.ts'
import {
  attributes,
  BATCH_HEADER_BYTES,
  baseTimestamp,
  batchBytes,
  CODEC_MASK,
  codecOf,
  DELETE_HORIZON_BIT,
  deleteHorizonMs,
  headerOf,
  maxTimestamp,
  recordCount,
  timestampType,
  writeBatchHeader
} from './batch.ts'
import { compressRecords } from './builder.ts'
import { codecById } from './compression.ts'
import { RecordCursor } from './record-cursor.ts'
import { RecordWalk } from './record-walk.ts'

export interface RecordFilter {
  /** Whether the current record of the walk stays. */
  keeps(walk: RecordWalk): boolean
  /** The delete horizon of the batch if it keeps a tombstone, ms since the epoch. */
  readonly horizonMs: number
}

/** The records of a batch that stay. */
interface Kept {
  /** Start and end of each one, in turns. */
  readonly ranges: number[]
  /** Size of all of them. */
  recordBytes: number
  largestDelta: number
  hasTombstone: boolean
}

/**
 * Returns the batch at `at` with the records that the filter keeps, or undefined when it keeps none. The result is a
 * view of `bytes` when the batch does not change. A batch that keeps a tombstone gets the delete horizon of the
 * filter. Throws WeirError when the records cannot be read.
 */
export function filterBatch(bytes: Uint8Array, at: number, filter: RecordFilter): Uint8Array | undefined {
  const kept: Kept = { ranges: [], recordBytes: 0, largestDelta: -Infinity, hasTombstone: false }
  const walk = new RecordWalk(bytes, at)
  while (walk.next()) {
    if (!filter.keeps(walk)) continue
    kept.ranges.push(walk.from, walk.to)
    kept.recordBytes += walk.to - walk.from
    kept.largestDelta = Math.max(kept.largestDelta, walk.timestampDelta)
    kept.hasTombstone ||= !walk.hasValue
  }
  if (kept.ranges.length === 0) return undefined
  const horizonMs = deleteHorizonMs(bytes, at)
  const getsHorizon = kept.hasTombstone && horizonMs !== filter.horizonMs
  if (!getsHorizon && kept.ranges.length === 2 * recordCount(bytes, at)) {
    return bytes.subarray(at, at + batchBytes(bytes, at))
  }
  return rebuilt(bytes, at, walk.bytes, kept, getsHorizon ? filter.horizonMs : horizonMs)
}

/** Returns the control batch at `at` with this delete horizon: a view of `bytes` when it has that one already. */
export function withDeleteHorizon(bytes: Uint8Array, at: number, horizonMs: number): Uint8Array {
  const walk = new RecordWalk(bytes, at)
  if (deleteHorizonMs(bytes, at) === horizonMs || !walk.next()) return bytes.subarray(at, at + batchBytes(bytes, at))
  const marker = { ranges: [walk.from, walk.to], recordBytes: walk.to - walk.from, largestDelta: walk.timestampDelta }
  return rebuilt(bytes, at, walk.bytes, { ...marker, hasTombstone: false }, horizonMs)
}

function rebuilt(
  bytes: Uint8Array,
  at: number,
  records: Uint8Array,
  kept: Kept,
  horizonMs: number | undefined
): Uint8Array {
  // The delete horizon takes the place of the base timestamp.
  const before = baseTimestamp(bytes, at)
  const base = horizonMs ?? before
  const plain = base === before ? copied(records, kept) : shifted(records, kept, before - base)
  const batch = compressRecords(plain, codecById(codecOf(bytes, at))!)
  writeBatchHeader(batch, 0, {
    ...headerOf(bytes, at),
    batchBytes: batch.length,
    baseTimestamp: base,
    attributes: attributes(bytes, at) | (horizonMs === undefined ? 0 : DELETE_HORIZON_BIT),
    maxTimestamp: timestampType(bytes, at) === 'LogAppendTime' ? maxTimestamp(bytes, at) : before + kept.largestDelta,
    recordCount: kept.ranges.length / 2
  })
  return batch
}

/** The records that stay, after space for the header. */
function copied(records: Uint8Array, { ranges, recordBytes }: Kept): Uint8Array {
  // Memory with zeros would cost more than all the rest.
  const bytes = Buffer.allocUnsafe(BATCH_HEADER_BYTES + recordBytes)
  let end = BATCH_HEADER_BYTES
  for (let index = 0; index < ranges.length; index += 2) {
    const from = ranges[index]!
    while (ranges[index + 1] === ranges[index + 2]) index += 2
    bytes.set(records.subarray(from, ranges[index + 1]), end)
    end += ranges[index + 1]! - from
  }
  return bytes
}

/** As `copied`, with `shiftMs` added to the timestamp delta of each record. */
function shifted(records: Uint8Array, { ranges, recordBytes }: Kept, shiftMs: number): Uint8Array {
  const writer = new ByteWriter(BATCH_HEADER_BYTES + recordBytes)
  writer.bytes(new Uint8Array(BATCH_HEADER_BYTES))
  for (let index = 0; index < ranges.length; index += 2) {
    copyShifted(writer, new RecordCursor(records, ranges[index]!, ranges[index + 1]!), shiftMs)
  }
  return writer.finish()
}

/** Copies the record at the cursor, with `shiftMs` added to its timestamp delta. */
function copyShifted(writer: ByteWriter, cursor: RecordCursor, shiftMs: number): void {
  cursor.varint()
  const head = new ByteWriter(16)
  head.int8(cursor.int8())
  head.varlong(cursor.varlong() + shiftMs)
  writer.varint(head.length + cursor.end - cursor.at)
  writer.bytes(head.finish())
  writer.bytes(cursor.bytes.subarray(cursor.at, cursor.end))
}

/** Returns the batch at `at` without any record. */
export function emptiedBatch(bytes: Uint8Array, at: number): Uint8Array {
  const batch = new Uint8Array(BATCH_HEADER_BYTES)
  writeBatchHeader(batch, 0, {
    ...headerOf(bytes, at),
    batchBytes: batch.length,
    baseTimestamp: -1,
    recordCount: 0,
    attributes: attributes(bytes, at) & ~(CODEC_MASK | DELETE_HORIZON_BIT)
  })
  return batch
}
