// What the batches of a .log file must be like, apart from their checksums (`checkBatch` in src/records/batch.ts).
//
// Compaction removes records, so offsets may be missing. This is how a gap is told from damage:
//   - Within a segment offsets must rise, and any may be missing. A disk cannot lose bytes there without breaking a
//     batch. A wrong base offset, which no checksum covers, shows where the next batch or segment begins.
//   - Between two segments no offset may be missing: a file that was cut between two batches looks like one without its
//     last records. So the last batch of a sealed segment reaches up to the next segment. Where compaction removes the
//     last batches it writes an empty one in their place (`SegmentList.replace` in broker/log).

import { STORED_BATCH_BYTES_MAX } from '../base/size-limits.ts'
import {
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  baseOffset,
  batchBytes,
  lastOffset,
  lastOffsetDelta,
  magic,
  maxTimestamp,
  offsetWithin
} from '../records/batch.ts'
import { RELATIVE_OFFSET_MAX } from './index-format.ts'

export interface FrameFault {
  readonly problem: string
  /** True when the file ends before the batch does, as after a crash during a write. */
  readonly cutShort: boolean
}

/**
 * What is wrong with the length of a batch, or why there is none. `left`: bytes from `at` to the end of the file. Its
 * header must be in `bytes` if the file has as much.
 */
export function frameFault(bytes: Uint8Array, at: number, left: number): FrameFault | undefined {
  if (left < BATCH_HEADER_BYTES) {
    return { problem: `${left} bytes are left, the header of a batch has ${BATCH_HEADER_BYTES}`, cutShort: true }
  }
  if (magic(bytes, at) !== BATCH_MAGIC) {
    return { problem: `magic ${magic(bytes, at)}, only ${BATCH_MAGIC} is supported`, cutShort: false }
  }
  const size = batchBytes(bytes, at)
  if (size < BATCH_HEADER_BYTES) {
    return { problem: `batch of ${size} bytes, its header alone has ${BATCH_HEADER_BYTES}`, cutShort: false }
  }
  if (size > STORED_BATCH_BYTES_MAX) {
    return { problem: `batch of ${size} bytes, none is larger than ${STORED_BATCH_BYTES_MAX}`, cutShort: false }
  }
  return size <= left ? undefined : { problem: `batch of ${size} bytes, the file has ${left} more`, cutShort: true }
}

/** As `frameFault`, and what makes offsets and timestamp in the header unusable. */
export function headerFault(bytes: Uint8Array, at: number, left: number): string | undefined {
  const fault = frameFault(bytes, at, left)
  if (fault !== undefined) return fault.problem
  if (lastOffsetDelta(bytes, at) < 0) return `last offset delta ${lastOffsetDelta(bytes, at)} is negative`
  try {
    if (!Number.isSafeInteger(lastOffset(bytes, at))) return 'the last offset is beyond 2^53−1'
    maxTimestamp(bytes, at)
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    return error.message
  }
  return undefined
}

/** The offset from which a batch continues its segment. The first one may begin before the segment does. */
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

/** What is wrong with the offsets of a batch that follows `nextOffset` in the segment of `segmentBase`. */
export function offsetFault(
  bytes: Uint8Array,
  at: number,
  place: {
    readonly nextOffset: number
    readonly segmentBase: number
  }
): string | undefined {
  const first = offsetInSegment(bytes, at, place)
  if (first < place.nextOffset) return `base offset ${first} where ${place.nextOffset} or more must follow`
  const relative = lastOffset(bytes, at) - place.segmentBase
  return relative <= RELATIVE_OFFSET_MAX
    ? undefined
    : `last offset ${lastOffset(bytes, at)} is more than 2^31−1 behind the segment's base ${place.segmentBase}`
}

/**
 * No checksum covers the leader epoch: a torn write may have left an older one. -1 = the batch has none. `before`: the
 * largest epoch before it.
 */
export function epochFault(epoch: number, before: number): string | undefined {
  return epoch < 0 || epoch >= before ? undefined : `leader epoch ${epoch} behind leader epoch ${before}`
}
