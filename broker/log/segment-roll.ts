// Decides when a partition log seals its active segment and begins another one.

import type { LogConfig } from './log-config.ts'
import type { Segment } from './segment.ts'

const RELATIVE_OFFSET_MAX = 2 ** 31 - 1

/** The batch to append next. */
interface NextBatch { readonly sizeBytes: number; readonly maxTimestamp: number; readonly lastOffset: number }

export function mustRoll(active: Segment, next: NextBatch, config: LogConfig): boolean {
  if (active.sizeBytes === 0) return false
  const { firstTimestamp } = active
  return active.sizeBytes + next.sizeBytes > config.segmentBytes
    || next.lastOffset - active.baseOffset > RELATIVE_OFFSET_MAX
    || (firstTimestamp !== undefined && next.maxTimestamp - firstTimestamp > config.segmentMs)
    || active.isIndexFull(config.segmentIndexBytes)
}
