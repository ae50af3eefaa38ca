// Inspects the batches in a fetch response from the source, and compares them with copied ones.

import { readClampedInt64 } from '../../../../src/lib/base/int64.ts'
import {
  baseOffset,
  baseSequence,
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  batchBytes,
  checkBatch,
  checkNumbers,
  crcOf,
  isControl,
  lastOffset,
  magic,
  partitionLeaderEpoch,
  producerEpoch,
  producerId,
  recordCount
} from '../../../../src/lib/records/batch.ts'
import { isPadding, isSubstituteMarker, paddingBatch } from '../../../../src/lib/records/padding.ts'
import { isUnreadable, RecordWalker } from '../../../../src/lib/records/record.ts'
import type { Hole } from './progress.ts'

/** All message formats have their magic byte within this many bytes. */
const MAGIC_END = 17

type DefectKind = 'invalid' | 'old-format' | 'disorder'

export interface FetchedBatches {
  /** The whole batches that end at or after the requested offset. */
  readonly bytes: Uint8Array
  readonly nextOffset: number
  /** The source's leader epoch in the last batch, or -1. */
  readonly lastEpoch: number
  /** True if some offset before `nextOffset` has no record. */
  readonly hasHoles: boolean
  /** The last offsets before `nextOffset` that belong to no batch. */
  readonly lastGap: Hole | undefined
  /**
   * The position in `bytes` of the last batch if it follows a gap, or else -1. The checksum does not cover a base offset,
   * so only the next batch can show that the gap is real.
   */
  readonly unconfirmedAt: number
  /** The base offset and the size of the last batch in `bytes`. */
  readonly lastBaseOffset: number
  readonly lastBytes: number
  /** The base offset of the batch that follows `bytes`, or -1 if the response does not show it. */
  readonly followingOffset: number
  /** Describes the unusable data that follows `bytes`, if there is any. */
  readonly defect: { readonly kind: DefectKind; readonly text: string } | undefined
}

/** A response may begin before the requested `offset`, and may end with a part of a batch. Both are left out. */
export function scanBatches(records: Uint8Array, offset: number, verifiesChecksums = false): FetchedBatches {
  let from = 0
  let at = 0
  let nextOffset = offset
  let lastEpoch = -1
  let hasHoles = false
  let previousEnd = 0
  let unconfirmedAt = -1
  let lastBaseOffset = -1
  let lastBytes = 0
  let lastGap: Hole | undefined
  const finish = (text?: string, kind: DefectKind = 'invalid'): FetchedBatches => ({
    bytes: records.subarray(from, at),
    nextOffset,
    lastEpoch,
    hasHoles,
    lastGap,
    unconfirmedAt,
    lastBaseOffset,
    lastBytes,
    followingOffset: -1,
    defect: text === undefined ? undefined : { kind, text }
  })
  while (records.length - at >= MAGIC_END) {
    const format = magic(records, at)
    const size = batchBytes(records, at)
    if (format !== BATCH_MAGIC)
      return finish(`message format ${format}`, format < BATCH_MAGIC && size >= MAGIC_END ? 'old-format' : 'invalid')
    if (size < BATCH_HEADER_BYTES) return finish(`batch size ${size} is smaller than a header`)
    // `baseOffset` would throw if corruption has made the offset huge.
    const first = readClampedInt64(records, at)
    if (first < previousEnd || first === Number.MAX_SAFE_INTEGER)
      return withoutUnconfirmed(finish(`base offset ${first} is out of order`, 'disorder'), offset)
    if (size > records.length - at) return { ...finish(), unconfirmedAt: -1, followingOffset: first }
    const invalid = verifiesChecksums ? checkBatch(records, at, records.length) : checkNumbers(records, at)
    if (invalid !== undefined) return finish(invalid)
    const next = lastOffset(records, at) + 1
    previousEnd = next
    if (next <= offset) from += size
    else {
      unconfirmedAt = first > nextOffset ? at - from : -1
      hasHoles ||= first > nextOffset || recordCount(records, at) < next - first
      if (first > nextOffset) lastGap = { offset: nextOffset, endOffset: first }
      nextOffset = next
      lastBaseOffset = first
      lastBytes = size
      lastEpoch = partitionLeaderEpoch(records, at)
    }
    at += size
  }
  return finish()
}

/** Leaves out the batch at `unconfirmedAt`. `offset` is the requested offset. */
export function withoutUnconfirmed(batches: FetchedBatches, offset: number): FetchedBatches {
  const { bytes, defect, unconfirmedAt } = batches
  if (unconfirmedAt < 0) return batches
  return {
    ...scanBatches(bytes.subarray(0, unconfirmedAt), offset),
    unconfirmedAt: -1,
    followingOffset: baseOffset(bytes, unconfirmedAt),
    defect
  }
}

/** Makes leading padding begin at `offset`, in place. A source that is a copy itself may pad offsets that were copied. */
export function trimPadding(bytes: Uint8Array, offset: number): void {
  if (baseOffset(bytes) >= offset || !isPadding(bytes) || checkBatch(bytes, 0, BATCH_HEADER_BYTES) !== undefined) return
  bytes.set(paddingBatch(offset, lastOffset(bytes) + 1, partitionLeaderEpoch(bytes)))
}

/**
 * Compares a copied batch with a batch of the source that does not end before it. Either side may have been
 * compacted, and the result is `unknown` if that has left nothing to compare. Throws WeirError for malformed records.
 */
export function compareBatches(copied: Uint8Array, source: Uint8Array): 'same' | 'different' | 'unknown' {
  if (baseOffset(source) > lastOffset(copied)) return 'unknown'
  if (baseOffset(source) === baseOffset(copied) && crcOf(source) === crcOf(copied)) return 'same'
  // Such a batch may only stand for skipped offsets.
  if ([copied, source].some((batch) => recordCount(batch) === 0 && producerId(batch) < 0)) return 'unknown'
  if ([copied, source].some((batch) => isSubstituteMarker(batch))) return 'unknown'
  const preserved = [baseOffset, lastOffset, producerId, producerEpoch, baseSequence, isControl]
  if (preserved.some((field) => field(copied) !== field(source))) return 'different'
  // Only a source that can read such a batch rewrites it, and the result is readable.
  if (isUnreadable(source)) return 'different'
  if (isUnreadable(copied)) return 'unknown'
  const ours = new RecordWalker(copied, 0)
  const theirs = new RecordWalker(source, 0)
  let result: 'same' | 'unknown' = 'unknown'
  while (ours.next()) {
    while (theirs.offset < ours.offset) if (!theirs.next()) return result
    if (theirs.offset > ours.offset) continue
    if (ours.exactTimestamp !== theirs.exactTimestamp) return 'different'
    if (!areEqual(ours.key, theirs.key) || !areEqual(ours.value, theirs.value)) return 'different'
    result = 'same'
  }
  return result
}

function areEqual(a: Uint8Array | null, b: Uint8Array | null): boolean {
  return a === null || b === null ? a === b : Buffer.compare(a, b) === 0
}
