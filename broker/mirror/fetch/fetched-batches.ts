// Inspects the batches in a fetch response from the source, and compares them with copied ones.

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
} from '../../../src/records/batch.ts'
import { RecordWalker } from '../../../src/records/record.ts'

/** All message formats have their magic byte within this many bytes. */
const MAGIC_END = 17

export interface FetchedBatches {
  /** The whole batches that end at or after the requested offset. */
  readonly bytes: Uint8Array
  readonly nextOffset: number
  /** The source's leader epoch in the last batch, or -1. */
  readonly lastEpoch: number
  /** True if some offset before `nextOffset` has no record. */
  readonly hasHoles: boolean
  /** Describes the unusable data that follows `bytes`, if there is any. */
  readonly defect: { readonly isOldFormat: boolean; readonly text: string } | undefined
}

/** A response may begin before the requested `offset`, and may end with a part of a batch. Both are left out. */
export function scanBatches(records: Uint8Array, offset: number, verifiesChecksums = false): FetchedBatches {
  let [from, at, nextOffset, lastEpoch, hasHoles] = [0, 0, offset, -1, false]
  const finish = (text?: string, isOldFormat = false): FetchedBatches => ({
    bytes: records.subarray(from, at),
    nextOffset,
    lastEpoch,
    hasHoles,
    defect: text === undefined ? undefined : { isOldFormat, text }
  })
  while (records.length - at >= MAGIC_END) {
    const format = magic(records, at)
    const size = batchBytes(records, at)
    if (format !== BATCH_MAGIC) return finish(`message format ${format}`, format < BATCH_MAGIC && size >= MAGIC_END)
    if (size < BATCH_HEADER_BYTES) return finish(`batch size ${size} is smaller than a header`)
    if (size > records.length - at) break
    const invalid = verifiesChecksums ? checkBatch(records, at, records.length) : checkNumbers(records, at)
    if (invalid !== undefined) return finish(invalid)
    const first = baseOffset(records, at)
    const next = lastOffset(records, at) + 1
    if (at === from && next <= offset) from += size
    else if (at > from && first < nextOffset) return finish(`base offset ${first} is out of order`)
    else {
      hasHoles ||= first > nextOffset || recordCount(records, at) < next - first
      nextOffset = next
      lastEpoch = partitionLeaderEpoch(records, at)
    }
    at += size
  }
  return finish()
}

/**
 * Compares the last copied batch with the source's first batch that ends at or after it. Either side may have been
 * compacted, and the result is `unknown` if that has left nothing to compare. Throws WeirError for malformed records.
 */
export function compareBatches(copied: Uint8Array, source: Uint8Array): 'same' | 'different' | 'unknown' {
  if (baseOffset(source) > lastOffset(copied)) return 'unknown'
  if (baseOffset(source) === baseOffset(copied) && crcOf(source) === crcOf(copied)) return 'same'
  // Such a batch may only stand for skipped offsets.
  if (recordCount(copied) === 0 && producerId(copied) < 0) return 'unknown'
  const preserved = [baseOffset, lastOffset, producerId, producerEpoch, baseSequence, isControl]
  if (preserved.some((field) => field(copied) !== field(source))) return 'different'
  const [ours, theirs] = [new RecordWalker(copied, 0), new RecordWalker(source, 0)]
  let result: 'same' | 'unknown' = 'unknown'
  while (ours.next()) {
    while (theirs.offset < ours.offset) if (!theirs.next()) return result
    if (theirs.offset > ours.offset) continue
    const [a, b] = [ours.record(), theirs.record()]
    if (a.timestamp !== b.timestamp || !areEqual(a.key, b.key) || !areEqual(a.value, b.value)) return 'different'
    result = 'same'
  }
  return result
}

function areEqual(a: Uint8Array | null, b: Uint8Array | null): boolean {
  return a === null || b === null ? a === b : Buffer.compare(a, b) === 0
}
