// The validity rules for the batches of a .log file, other than checksums (see `checkBatch` in src/lib/records/batch.ts).
//
// Compaction removes records, so a log can have offset gaps. These rules distinguish a gap from corruption:
//   - Within a segment, offsets must increase but may have gaps. Such a gap cannot hide lost data, because losing bytes
//     in the middle of a file would corrupt a batch. The checksum does not cover the base offset, so the gaps are
//     listed in a checksummed file (see log-layout.ts).
//   - Between two segments there must be no gap, because a gap there could also be a file that was truncated at a batch
//     boundary. The last batch of a sealed segment therefore ends where the next segment starts. If compaction removes
//     all records of that batch, an empty batch is kept (see `SegmentList.replace` in broker/log).

import { isError } from '../base/realms.ts'
import { STORED_BATCH_BYTES_MAX } from '../base/size-limits.ts'
import {
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  baseOffset,
  batchBytes,
  lastOffset,
  lastOffsetDelta,
  magic,
  offsetWithin
} from '../records/batch.ts'
import { RELATIVE_OFFSET_MAX } from './index-format.ts'

const LOWER_EPOCH = 'is lower than the preceding leader epoch'

export interface FrameFault {
  readonly problem: string
  /** True if the file ends in the middle of the batch, as it can after a crash during a write. */
  readonly cutShort: boolean
}

/**
 * Validates the magic byte and length of the batch at `at`. `left` is the number of bytes from `at` to the end of the
 * file. `bytes` must contain the complete header unless the file ends within it.
 */
export function frameFault(bytes: Uint8Array, at: number, left: number): FrameFault | undefined {
  if (left < BATCH_HEADER_BYTES) {
    return { problem: `only ${left} bytes remain, but a batch header needs ${BATCH_HEADER_BYTES}`, cutShort: true }
  }
  if (magic(bytes, at) !== BATCH_MAGIC) {
    return { problem: `unsupported magic byte ${magic(bytes, at)}, expected ${BATCH_MAGIC}`, cutShort: false }
  }
  const size = batchBytes(bytes, at)
  if (size < BATCH_HEADER_BYTES) {
    return { problem: `batch size ${size} is smaller than the ${BATCH_HEADER_BYTES}-byte header`, cutShort: false }
  }
  if (size > STORED_BATCH_BYTES_MAX) {
    return { problem: `batch size ${size} exceeds the maximum of ${STORED_BATCH_BYTES_MAX} bytes`, cutShort: false }
  }
  return size <= left
    ? undefined
    : { problem: `batch size ${size} exceeds the ${left} bytes remaining in the file`, cutShort: true }
}

/** Like `frameFault`, but also checks that the offsets in the header are in range. */
export function headerFault(bytes: Uint8Array, at: number, left: number): string | undefined {
  const fault = frameFault(bytes, at, left)
  if (fault !== undefined) return fault.problem
  if (lastOffsetDelta(bytes, at) < 0) return `last offset delta ${lastOffsetDelta(bytes, at)} is negative`
  try {
    if (!Number.isSafeInteger(lastOffset(bytes, at))) return 'the last offset exceeds 2^53−1'
  } catch (error) {
    if (!isError(error, RangeError)) throw error
    return error.message
  }
  return undefined
}

/**
 * Returns the first log offset that is in both the batch and its segment. This is normally the batch's base offset.
 * However, the first batch may start before the segment does, in which case the result is `segmentBase`.
 */
export function offsetInSegment(
  bytes: Uint8Array,
  at: number,
  {
    nextOffset,
    segmentBase
  }: {
    readonly nextOffset: number
    readonly segmentBase: number
  }
): number {
  return nextOffset === segmentBase ? offsetWithin(bytes, at, segmentBase) : baseOffset(bytes, at)
}

/**
 * Returns an error message if a batch's offsets are invalid for its segment. `segmentBase` is the segment's base
 * offset, and `nextOffset` is the next offset expected in the segment.
 */
export function offsetFault(
  bytes: Uint8Array,
  at: number,
  segment: {
    readonly nextOffset: number
    readonly segmentBase: number
  }
): string | undefined {
  const first = offsetInSegment(bytes, at, segment)
  if (first < segment.nextOffset) return `base offset ${first} is below the next expected offset ${segment.nextOffset}`
  const relative = lastOffset(bytes, at) - segment.segmentBase
  return relative <= RELATIVE_OFFSET_MAX
    ? undefined
    : `last offset ${lastOffset(bytes, at)} is more than 2^31−1 past segment base offset ${segment.segmentBase}`
}

/**
 * Returns an error message if the leader epoch has decreased. The parameter `before` is the largest leader epoch of the
 * preceding batches. A torn write can leave a stale epoch, and the checksum cannot detect this because it does not
 * cover the epoch. An epoch of -1 (none) is always valid.
 */
export function epochFault(epoch: number, before: number): string | undefined {
  return epoch < 0 || epoch >= before ? undefined : `leader epoch ${epoch} ${LOWER_EPOCH} ${before}`
}

/** True if `reason` contains a result of `epochFault`. */
export function isEpochFault(reason: string): boolean {
  return reason.includes(LOWER_EPOCH)
}
