// Predicts which records retention will delete soon.

import type { Timers } from '../../../src/ports.ts'
import type { PartitionLog } from '../../log/partition-log.ts'
import { segmentsToDelete, type RetentionInput } from '../../log/retention.ts'
import { unlessBucketFails } from './optional-read.ts'

/** Records count as expiring once they would be deleted under this fraction of a retention limit. */
const WARNING_FRACTION = 0.8

export interface RetentionForecast {
  /** The records before this offset are expiring. */
  readonly offset: number
  readonly setting: 'retention.ms' | 'retention.bytes'
}

/** Returns undefined if no record is expiring. */
export function forecastRetention(input: RetentionInput): RetentionForecast | undefined {
  const { logStartOffset, segments } = input
  const retentionMs = lowered(input.retentionMs)
  const count = segmentsToDelete({ ...input, retentionMs, retentionBytes: lowered(input.retentionBytes) })
  if (count === 0) return undefined
  const offset = segments[count]?.baseOffset ?? segments[count - 1]!.nextOffset
  if (offset <= logStartOffset) return undefined
  const byTime = segmentsToDelete({ ...input, retentionMs, retentionBytes: -1 })
  return { offset, setting: byTime === count ? 'retention.ms' : 'retention.bytes' }
}

/** Like `forecastRetention`, but over both tiers. Nothing expires while the bucket fails. */
export async function forecastLog(
  timers: Timers,
  log: PartitionLog,
  bucketWaitMs: number
): Promise<RetentionForecast | undefined> {
  const { localLogStartOffset, logStartOffset, retention } = log
  const { input } = retention
  if (logStartOffset === localLogStartOffset) return forecastRetention(input)
  const predict = (retentionBytes: number) =>
    log.cleanup.forecast({ retentionMs: lowered(input.retentionMs), retentionBytes })
  const found = await unlessBucketFails(
    timers,
    () => Promise.all([predict(lowered(input.retentionBytes)), predict(-1)]),
    bucketWaitMs
  )
  if (found === undefined || found[0].logStartOffset <= logStartOffset) return undefined
  const [{ logStartOffset: offset }, byTime] = found
  return { offset, setting: byTime.logStartOffset === offset ? 'retention.ms' : 'retention.bytes' }
}

function lowered(limit: number): number {
  return limit < 0 ? limit : limit * WARNING_FRACTION
}
