// Measures the backlog of a share partition that may have delayed jobs. They are no backlog until they are due.

import { WeirError } from '../../../../src/lib/base/error-code.ts'
import { unlessBucketFails } from '../../../replica/status/optional-read.ts'
import type { JobEntry } from '../job-types.ts'
import { isAvailable } from '../record-runs.ts'
import { readDueTime } from '../schedule/scanner.ts'
import { readRecord } from './job-content.ts'
import { findEntry, type JobView } from './job-view.ts'

interface Forecast {
  readonly offset: number
}

/** Returns undefined if the start offset and the stored main state are enough to compute these values. */
export async function measureBacklog(view: JobView, forecast: Forecast | undefined, bucketWaitMs: () => number) {
  const { dead, schedule, settings } = view
  if (!settings.isDelayEnabled && schedule.isIdle && dead.redriven.size === 0) return undefined
  return {
    expiring: forecast === undefined ? 0 : countUnfinished(view, forecast.offset),
    oldestMs: await measureAge(view, bucketWaitMs)
  }
}

/**
 * Returns `QueueCounts.oldest_ms`. Only the first job of each state is read. Blocked jobs do not count, because each
 * waits for an earlier job, which may not be due. Nor do the jobs from offset `end` on.
 */
export async function measureAge(view: JobView, bucketWaitMs: () => number, end = Infinity): Promise<number> {
  const { schedule, states } = view
  // Jobs that have just become due can precede others that have waited for longer.
  const undelayed = states.runs.find((run) => isAvailable(run) && !run.isScheduled)?.first ?? states.endOffset
  const entries = [
    ...(['running', 'ready', 'retrying', 'dead'] as const).flatMap((state) => schedule.jobs.list(state, 0, 1)),
    findEntry(view, undelayed)
  ]
  const ages: number[] = []
  for (const entry of new Map(entries.map((one) => [one?.offset, one])).values()) {
    if (entry === undefined || entry.offset >= end) continue
    const read = () => ageOf(view, entry).catch(unknownAge)
    const isLocal = entry.offset >= view.partition.log.localLogStartOffset
    ages.push((await (isLocal ? read() : unlessBucketFails(view.timers, read, bucketWaitMs()))) ?? -1)
  }
  return Math.max(0, ...ages) || Math.min(0, ...ages)
}

/** A job that cannot be read, for example from its dead letter, must not hide the counts of its partition. */
function unknownAge(error: unknown): number {
  if (error instanceof WeirError) return -1
  throw error
}

async function ageOf(view: JobView, { dueMs = 0, failures, offset }: JobEntry): Promise<number> {
  const { record } = await readRecord(view.reader, offset)
  view.checkOpen()
  if (record === undefined) return 0
  const byHeader = view.settings.isDelayEnabled ? (readDueTime(record) ?? 0) : 0
  const sinceMs = Math.max(record.timestamp, (failures === 0 && dueMs) || byHeader || -1)
  return sinceMs < 0 ? -1 : Math.max(Math.ceil(view.clock.wallMs() - sinceMs), 0)
}

/** Counts the unfinished records that the log has before `offset`. */
export function countUnfinished({ partition, schedule, states }: JobView, offset: number): number {
  const sizeOf = (first: number, end: number) =>
    Math.max(Math.min(end, offset) - Math.max(first, partition.log.logStartOffset), 0)
  const parkedBefore = (end: number) => {
    const { blocked, ready, retrying, scheduled } = schedule.parkedBefore(end)
    return blocked + ready + retrying + scheduled
  }
  let count =
    sizeOf(states.endOffset, offset) + Math.max(parkedBefore(offset) - parkedBefore(partition.log.logStartOffset), 0)
  for (const run of states.runs) count += sizeOf(run.first, run.last + 1)
  return count
}
