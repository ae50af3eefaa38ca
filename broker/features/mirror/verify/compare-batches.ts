// Compares the batches of a copy with those of its source. It performs no I/O.
//
// The two sides compact independently, so a batch may differ in its bytes and still be a true copy.

import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { WeirError } from '../../../../src/lib/base/error-code.ts'
import type { Timers } from '../../../../src/lib/ports.ts'
import * as batch from '../../../../src/lib/records/batch.ts'
import { isUnreadable, RecordWalker } from '../../../../src/lib/records/record.ts'
import type { VerifiedPage } from './verify-page.ts'

export interface ComparedRange {
  readonly offset: number
  readonly endOffset: number
  /** True if the source's cleanup.policy includes `compact` now. */
  readonly isCompacted: boolean
  /** Called for each record that only one side has, and that compaction may explain. */
  readonly onUnmatched?: ((one: WalkedRecord, missingFrom: Side) => void) | undefined
}

export type Side = 'source' | 'copy'

export type BatchComparison = { -readonly [Key in 'records' | 'bytes' | 'compacted' | 'difference']: VerifiedPage[Key] }

/** The position after the leader epoch, which is the only field that a mirror changes. */
const UNCHANGED_FROM = 16
const RECORDS_PER_TURN = 5_000
const HEADER_FIELDS = [batch.producerId, batch.producerEpoch, batch.isTransactional, batch.isControl]

/** Each element of `source` and `copy` is one valid batch. Both lists are in offset order and cover the range. */
export async function compareBatches(
  timers: Timers,
  source: readonly Uint8Array[],
  copy: readonly Uint8Array[],
  range: ComparedRange
): Promise<BatchComparison> {
  const result: BatchComparison = { records: 0, bytes: 0, compacted: 0, difference: undefined }
  const copyByOffset = new Map(copy.map((one) => [batch.baseOffset(one), one]))
  /** The batches whose records need no comparison. */
  const settled = new Set<Uint8Array>()
  for (const one of source) {
    const other = copyByOffset.get(batch.baseOffset(one))
    if (batch.baseOffset(one) >= range.endOffset) break
    result.bytes += one.length
    if (other === undefined || !isEqual(one.subarray(UNCHANGED_FROM), other.subarray(UNCHANGED_FROM))) continue
    const isWhole = batch.baseOffset(one) >= range.offset && batch.lastOffset(one) < range.endOffset
    if (isWhole || isUnreadable(one)) settled.add(one).add(other)
    if (isWhole && !batch.isControl(one)) result.records += batch.recordCount(one)
  }
  // The source may be able to compact a batch that the copy cannot read, and therefore keeps whole.
  for (const one of range.isCompacted ? copy : []) {
    if (batch.baseOffset(one) >= range.endOffset) break
    if (settled.has(one) || !isUnreadable(one)) continue
    const original = source.find((other) => batch.baseOffset(other) === batch.baseOffset(one))
    if (original !== undefined && isUnreadable(original)) continue
    settled.add(one).add(original ?? one)
    if (batch.baseOffset(one) >= range.offset) result.compacted += batch.recordCount(one)
  }
  const rest = (all: readonly Uint8Array[]) =>
    walk(
      all.filter((one) => !settled.has(one)),
      range
    )
  try {
    result.difference = await compareRecords(timers, rest(source), rest(copy), range, result)
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    result.difference = {
      offset: range.offset,
      reason: `records after this offset cannot be decoded: ${error.message}`
    }
  }
  return result
}

export interface WalkedRecord {
  readonly header: Uint8Array
  readonly record: RecordWalker
}

function* walk(
  batches: readonly Uint8Array[],
  { endOffset, offset }: ComparedRange
): Generator<WalkedRecord, undefined> {
  for (const header of batches) {
    if (batch.recordCount(header) === 0 || batch.baseOffset(header) >= endOffset) continue
    const record = new RecordWalker(header, 0)
    while (record.next()) if (record.offset >= offset && record.offset < endOffset) yield { header, record }
  }
  return undefined
}

async function compareRecords(
  timers: Timers,
  source: Iterator<WalkedRecord, undefined>,
  copy: Iterator<WalkedRecord, undefined>,
  { isCompacted, onUnmatched }: ComparedRange,
  counts: BatchComparison
): Promise<VerifiedPage['difference']> {
  let original = source.next().value
  let copied = copy.next().value
  for (let step = 1; original !== undefined || copied !== undefined; step++) {
    if (step % RECORDS_PER_TURN === 0) await yieldToEventLoop(timers)
    const offset = Math.min(original?.record.offset ?? Infinity, copied?.record.offset ?? Infinity)
    const isInSource = original?.record.offset === offset
    const isInCopy = copied?.record.offset === offset
    if (isInSource && isInCopy) {
      const field = differingField(original!, copied!)
      if (field !== undefined) return { offset, reason: `the records differ in their ${field}` }
      if (!batch.isControl(original!.header)) counts.records++
    } else if (isCompacted || (isInCopy && copied!.record.key !== null)) {
      // An earlier policy may have compacted the source, but that is no reason for the copy to lack what the source keeps.
      counts.compacted++
      onUnmatched?.((isInSource ? original : copied)!, isInSource ? 'copy' : 'source')
    } else return { offset, reason: `the record is missing ${isInSource ? 'from the copy' : 'at the source'}` }
    if (isInSource) original = source.next().value
    if (isInCopy) copied = copy.next().value
  }
  return undefined
}

function differingField(a: WalkedRecord, b: WalkedRecord): string | undefined {
  if (!isEqual(a.record.key, b.record.key)) return 'keys'
  if (!isEqual(a.record.value, b.record.value)) return 'values'
  if (!isEqual(headerBytes(a.record), headerBytes(b.record))) return 'headers'
  if (a.record.exactTimestamp !== b.record.exactTimestamp) return 'timestamps'
  return HEADER_FIELDS.some((read) => read(a.header) !== read(b.header)) ? 'producers' : undefined
}

function headerBytes(record: RecordWalker): Uint8Array {
  const { at, bytes, end } = record.headerCursor()
  return bytes.subarray(at, end)
}

function isEqual(a: Uint8Array | null, b: Uint8Array | null): boolean {
  return a === null || b === null ? a === b : Buffer.compare(a, b) === 0
}
