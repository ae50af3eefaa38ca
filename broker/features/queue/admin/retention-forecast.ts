// Predicts which records retention will delete soon, unless a queue holds them.

import type { Timers } from '../../../../src/lib/ports.ts'
import type { PartitionLog } from '../../../log/partition-log.ts'
import { unlessBucketFails } from '../../../replica/status/optional-read.ts'

/** Records count as expiring once they would be deleted under this fraction of a retention limit. */
const WARNING_FRACTION = 0.8

export interface RetentionForecast {
  /** The records before this offset are expiring. */
  readonly offset: number
  readonly setting: 'retention.ms' | 'retention.bytes'
}

/** Resolves with undefined if no record is expiring. Nothing expires while the bucket fails. */
export async function forecastLog(
  timers: Timers,
  log: PartitionLog,
  bucketWaitMs: number
): Promise<RetentionForecast | undefined> {
  const { localLogStartOffset, logStartOffset, retention } = log
  const { input } = retention
  const predict = (retentionBytes: number) =>
    log.cleanup.forecast({ retentionMs: lowered(input.retentionMs), retentionBytes })
  const predictBoth = () => Promise.all([predict(lowered(input.retentionBytes)), predict(-1)])
  const isLocal = logStartOffset === localLogStartOffset
  const found = await (isLocal ? predictBoth() : unlessBucketFails(timers, predictBoth, bucketWaitMs))
  if (found === undefined || found[0].logStartOffset <= logStartOffset) return undefined
  const [{ logStartOffset: offset }, byTime] = found
  return { offset, setting: byTime.logStartOffset === offset ? 'retention.ms' : 'retention.bytes' }
}

function lowered(limit: number): number {
  return limit < 0 ? limit : limit * WARNING_FRACTION
}
