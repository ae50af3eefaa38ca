// Reads the due times of dead jobs before a redrive. A redriven job is not scanned again, so it would run at once.

import { yieldToEventLoop } from '../../../src/base/async.ts'
import { DELAY_MS_MAX } from '../../../src/base/due-time.ts'
import { ErrorCode, fault, throwIf, WeirError, type Fault } from '../../../src/base/error-code.ts'
import type { Clock, Timers } from '../../../src/ports.ts'
import type { BatchReader } from '../batch-reader.ts'
import { recordIn } from '../jobs/job-content.ts'
import type { ScannedRecord } from '../schedule/admission.ts'
import { scan, scanRecord } from '../schedule/scanner.ts'
import type { IndexEntry } from '../share-types.ts'
import { UNAVAILABLE, type LetterSource, type LetterTopics } from './letter-topics.ts'

export interface DueTimeSource extends LetterSource {
  readonly boundary: Timers
  reader(): BatchReader
  localLogStartOffset(): number
}

export interface DueTimes {
  /** Returns a Unix time, 0 for a job without a due time, or undefined for a job that has not been read. */
  of(offset: number): number | undefined
  /** The reasons of the jobs whose due time is beyond any limit. Scheduling one would hold the log forever. */
  readonly problems?: ReadonlyMap<number, string>
  /** Why some jobs have not been read. */
  readonly fault: Fault
}

export type DeadJob = Pick<IndexEntry, 'offset'> & Partial<IndexEntry>

export const MORE_TO_READ = fault('REQUEST_TIMED_OUT', 'the next dead jobs have not been read yet', 'retry')
export const DUE_NOW: DueTimes = { of: () => 0, fault: MORE_TO_READ }
/** After this long, the remaining jobs are left to the next step of the redrive. */
const READ_MS = 1_000

/** Stops at the first job that cannot be read. */
export async function readDueTimes(
  { clock, letters }: { readonly clock: Clock; readonly letters: LetterTopics },
  source: DueTimeSource,
  jobs: readonly DeadJob[]
): Promise<DueTimes> {
  const times = new Map<number, number>()
  const wanted = new Set(jobs.map(({ offset }) => offset))
  const last = Math.max(...wanted)
  const problems = new Map<number, string>()
  const delay = { topic: source.topic, maxMs: DELAY_MS_MAX, nowMs: clock.wallMs() }
  const rules = { readsKeys: false, defersDownload: true, delay }
  const add = ({ dueMs, offset, problem }: ScannedRecord) => {
    times.set(offset, dueMs)
    if (problem !== undefined && dueMs - delay.nowMs >= DELAY_MS_MAX) problems.set(offset, problem)
  }
  const fromLog = async ({ offset }: DeadJob) => {
    const read = await scan(source.reader(), offset, last, rules)
    if (read.fault?.code === ErrorCode.OFFSET_OUT_OF_RANGE) return
    throwIf(read.fault ?? (read.nextOffset > offset ? undefined : MORE_TO_READ))
    for (const record of read.records) if (wanted.has(record.offset)) add(record)
  }
  const fromLetter = async ({ hasCopy, letter, offset }: DeadJob) => {
    if (hasCopy !== true) return
    const stored = await letters.read(letter!, source, offset).catch((error: unknown) => {
      throw error instanceof WeirError ? new WeirError(UNAVAILABLE) : error
    })
    if (stored?.batch !== undefined) add(scanRecord(recordIn(stored.batch, offset)!, rules))
  }
  const of = (offset: number) => times.get(offset)
  const deadlineMs = clock.monotonicMs() + READ_MS
  for (const job of jobs) {
    if (times.has(job.offset)) continue
    let failure: Fault | undefined
    // A letter spares a download from the bucket.
    for (const read of job.offset < source.localLogStartOffset() ? [fromLetter, fromLog] : [fromLog, fromLetter]) {
      if (!times.has(job.offset)) failure = (await read(job).then(() => undefined, toFault)) ?? failure
    }
    if (!times.has(job.offset)) {
      if (failure !== undefined) return { of, problems, fault: failure }
      // It has neither a record nor a copy, so it cannot run.
      times.set(job.offset, 0)
    }
    if (clock.monotonicMs() > deadlineMs) break
    await yieldToEventLoop(source.boundary)
  }
  return { of, problems, fault: MORE_TO_READ }
}

export function toFault(error: unknown): Fault {
  if (error instanceof WeirError) return error.fault()
  throw error
}
