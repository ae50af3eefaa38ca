// A padding batch covers a range of offsets, but has no records and no producer. To a reader, it looks like a batch that
// compaction has emptied.

import {
  baseTimestamp,
  BATCH_HEADER_BYTES,
  isControl,
  maxTimestamp,
  producerId,
  recordCount,
  writeBatchHeader
} from './batch.ts'

/** The maximum number of offsets in one padding batch. */
export const PADDING_OFFSETS_MAX = 2 ** 31 - 1

/** Returns a batch for the offsets [baseOffset, endOffset). With `isLoss`, it stands for an accepted loss. */
export function paddingBatch(baseOffset: number, endOffset: number, leaderEpoch: number, isLoss = false): Uint8Array {
  const bytes = new Uint8Array(BATCH_HEADER_BYTES)
  writeBatchHeader(bytes, 0, {
    baseOffset,
    leaderEpoch,
    batchBytes: bytes.length,
    attributes: 0,
    lastOffsetDelta: endOffset - baseOffset - 1,
    baseTimestamp: isLoss ? 0 : -1,
    maxTimestamp: -1,
    producerId: -1,
    producerEpoch: -1,
    baseSequence: -1,
    recordCount: 0
  })
  return bytes
}

export function isPadding(bytes: Uint8Array, at = 0): boolean {
  return recordCount(bytes, at) === 0 && producerId(bytes, at) < 0 && maxTimestamp(bytes, at) < 0
}

export function isLossPadding(bytes: Uint8Array, at = 0): boolean {
  return isPadding(bytes, at) && baseTimestamp(bytes, at) === 0
}

/** Returns true for a transaction marker that stands in for lost offsets. No other marker lacks a timestamp. */
export function isSubstituteMarker(bytes: Uint8Array, at = 0): boolean {
  return isControl(bytes, at) && maxTimestamp(bytes, at) < 0
}
