// Reads the due times of dead jobs before a redrive. A redriven job is not scanned again, so it would run at once.
// The same read proves that the job still has its record, or a letter that cleanup will not remove meanwhile.

import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { DELAY_MS_MAX } from '../../../../src/lib/base/due-time.ts'
import { ErrorCode, fault, throwIf, WeirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import type { Clock, Timers } from '../../../../src/lib/ports.ts'
import type { ShareGroupSettings } from '../../../group/share/share-settings.ts'
import type { BatchReader } from '../batch-reader.ts'
import { recordIn } from '../jobs/job-content.ts'
import type { ScannedRecord } from '../schedule/admission.ts'
import { scan, scanRecord } from '../schedule/scanner.ts'
import type { IndexEntry, LetterPosition } from '../share-types.ts'
import { isIn } from './letter-index.ts'
import { UNAVAILABLE, type LetterSource, type LetterTopics } from './letter-topics.ts'

export interface DueTimeSource extends LetterSource {
  readonly boundary: Timers
  reader(): BatchReader
  settings(): ShareGroupSettings
  logStartOffset(): number
  localLogStartOffset(): number
  /** See `LogCompaction.lastSwap`. */
  lastSwap(): Promise<void> | undefined
}

export interface DueTimes {
  /** Returns a Unix time, 0 for a job without a due time, or undefined for a job that has not been read. */
  of(offset: number): number | undefined
  /** The reasons of the jobs whose due time is beyond any limit. Scheduling one would hold the log forever. */
  readonly problems?: ReadonlyMap<number, string>
  /** The jobs whose record and copy have both been deleted. */
  readonly gone?: ReadonlySet<number>
  /** Why some jobs have not been read. */
  readonly fault: Fault
}

export type DeadJob = Pick<IndexEntry, 'offset'> & Partial<IndexEntry>

export const MORE_TO_READ = fault('REQUEST_TIMED_OUT', 'the next dead jobs have not been read yet', 'retry')
export const DUE_NOW: DueTimes = { of: () => 0, fault: MORE_TO_READ }
/** After this long, the remaining jobs are left to the next step of the redrive. */
const READ_MS = 1_000
/** A lease lasts at least 14 s, and a commit fails after 5 s. So an attempt that succeeds has committed within its lease. */
const LEASE_USE_MS = 5_000

/** Makes the jobs that have been read due at once. */
export function withoutDelays(due: DueTimes): DueTimes {
  return { ...due, of: (offset) => (due.of(offset) === undefined ? undefined : 0), problems: new Map() }
}

/** Stops at the first job that cannot be read. */
export async function readDueTimes(
  { clock, letters }: { readonly clock: Clock; readonly letters: LetterTopics },
  source: DueTimeSource,
  jobs: readonly DeadJob[]
): Promise<DueTimes> {
  const swap = source.lastSwap()
  if (swap !== undefined) {
    await swap
    // A cached batch can have records that the log no longer has.
    source.reader().evictBefore(Infinity)
  }
  let usableUntilMs = Infinity
  const times = new Map<number, number>()
  const wanted = new Set(jobs.map(({ offset }) => offset))
  const last = Math.max(...wanted)
  const problems = new Map<number, string>()
  const gone = new Set<number>()
  const inLog = new Set<number>()
  const leased: LetterPosition[] = []
  const delay = { topic: source.topic, maxMs: DELAY_MS_MAX, nowMs: clock.wallMs() }
  const rules = { readsKeys: false, defersDownload: true, delay }
  const add = ({ dueMs, offset, problem }: ScannedRecord) => {
    times.set(offset, dueMs)
    if (problem !== undefined && dueMs - delay.nowMs >= DELAY_MS_MAX) problems.set(offset, problem)
  }
  const fromLog = async ({ offset }: DeadJob) => {
    if (offset < source.logStartOffset()) return
    const read = await scan(source.reader(), offset, last, rules)
    if (read.fault?.code === ErrorCode.OFFSET_OUT_OF_RANGE) return
    throwIf(read.fault ?? (read.nextOffset > offset ? undefined : MORE_TO_READ))
    for (const record of read.records.filter((one) => wanted.has(one.offset))) {
      add(record)
      inLog.add(record.offset)
    }
  }
  const readLeased = async (letter: LetterPosition, offset: number) => {
    if (source.settings().isHoldEnabled && !leased.some((one) => isIn(one, letter) && one.offset <= letter.offset)) {
      usableUntilMs = Math.min(usableUntilMs, clock.monotonicMs() + LEASE_USE_MS)
      await letters.lease(source.groupId, letter)
      leased.push(letter)
    }
    return letters.read(letter, source, offset)
  }
  const fromLetter = async ({ hasCopy, letter, offset }: DeadJob) => {
    if (hasCopy !== true) return
    const stored = await readLeased(letter!, offset).catch((error: unknown) => {
      throw error instanceof WeirError ? new WeirError(UNAVAILABLE) : error
    })
    if (stored?.batch !== undefined) add(scanRecord(recordIn(stored.batch, offset)!, rules))
  }
  // A job is read again if the copy that was found may be gone before the redrive holds it.
  const isOutdated = (offset: number) =>
    inLog.has(offset)
      ? offset < source.logStartOffset() || source.lastSwap() !== swap
      : clock.monotonicMs() > usableUntilMs
  const of = (offset: number) => (isOutdated(offset) ? undefined : times.get(offset))
  const deadlineMs = clock.monotonicMs() + READ_MS
  for (const job of jobs) {
    if (times.has(job.offset)) continue
    let failure: Fault | undefined
    // If the record is only in the bucket, try its dead letter first, which avoids a download.
    for (const read of job.offset < source.localLogStartOffset() ? [fromLetter, fromLog] : [fromLog, fromLetter]) {
      if (!times.has(job.offset)) failure = (await read(job).then(() => undefined, toFault)) ?? failure
    }
    if (!times.has(job.offset)) {
      if (failure !== undefined) return { of, gone, problems, fault: failure }
      // It has neither a record nor a copy, so it cannot run.
      times.set(job.offset, 0)
      if (job.hasCopy !== undefined) gone.add(job.offset)
    }
    if (clock.monotonicMs() > deadlineMs) break
    await yieldToEventLoop(source.boundary)
  }
  return { of, gone, problems, fault: MORE_TO_READ }
}

export function toFault(error: unknown): Fault {
  if (error instanceof WeirError) return error.fault()
  throw error
}
