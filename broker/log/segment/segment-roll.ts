// Decides when a partition log seals its active segment and begins another one.

import { seededRandom } from '../../../src/base/seeded-random.ts'
import type { LogConfig } from '../log-config.ts'
import type { Segment } from './segment.ts'

const RELATIVE_OFFSET_MAX = 2 ** 31 - 1

/** The batch to append next, and the time on the wall clock. */
interface NextBatch {
  readonly sizeBytes: number
  readonly maxTimestamp: number
  readonly lastOffset: number
  readonly nowMs: number
}

interface LogName {
  readonly topic: string
  readonly partition: number
}

export function mustRoll(active: Segment, next: NextBatch, config: LogConfig, log: LogName): boolean {
  if (active.sizeBytes === 0) return false
  return (
    active.sizeBytes + next.sizeBytes > config.segmentBytes ||
    next.lastOffset - active.baseOffset > RELATIVE_OFFSET_MAX ||
    isTooOld(active, ageOf(active, next), config, log) ||
    active.isIndexFull(config.segmentIndexBytes)
  )
}

/** By the timestamps of the records; by the broker's clock when the first batch has none. */
function ageOf({ firstTimestamp, firstWriteMs }: Segment, next: NextBatch): number {
  if (firstTimestamp !== undefined) return next.maxTimestamp - firstTimestamp
  return firstWriteMs < 0 ? 0 : next.nowMs - firstWriteMs
}

/** The jitter is derived from the name of the segment, so it is the same on every replica and after a restart. */
function isTooOld({ baseOffset }: Segment, ageMs: number, config: LogConfig, { partition, topic }: LogName): boolean {
  const { segmentJitterMs, segmentMs } = config
  const jitterMsMax = Math.min(segmentJitterMs, segmentMs)
  if (ageMs <= segmentMs - jitterMsMax) return false
  const fraction = seededRandom(partition).fork(`${topic}/${baseOffset}`).uint32() / 2 ** 32
  return ageMs > segmentMs - Math.floor(fraction * jitterMsMax)
}
