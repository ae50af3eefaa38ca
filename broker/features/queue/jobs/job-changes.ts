// Retries or cancels jobs of a share partition. See `Shares.changeJob`.

import { withTimeout, yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { throwIf, WeirError, weirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import { canRetryJob } from '../../../../src/lib/base/job-state.ts'
import type { ChangedJob, ExpectedJob } from '../job-types.ts'
import { RUNS_MAX } from '../record-states.ts'
import { scan } from '../schedule/scanner.ts'
import { catalogOf, withDueTime } from './job-catalog.ts'
import { checkSameJob, idOf } from './job-identity.ts'
import { isJob } from './job-list.ts'
import { readJobRecord, timestampOf, type JobRecord } from './job-record.ts'
import type { JobMatch } from './job-search.ts'
import { findEntry, type JobView } from './job-view.ts'

export interface CanceledMatches {
  readonly offsets: readonly number[]
  /** The first match that cannot be canceled yet, and why. */
  readonly stop?: { readonly offset: number; readonly fault: Fault } | undefined
}

const SCAN_MS = 2_000
const SCAN_CHECK_MS = 50

export async function retryShareJob(
  view: JobView,
  offset: number,
  expected: ExpectedJob = {}
): Promise<ChangedJob | undefined> {
  const found = await readExpectedJob(view, offset, expected)
  if (found === undefined) return undefined
  await awaitScan(view, offset)
  const due = await view.dead.prepareRetry(offset)
  return change(view, () => {
    const entry = findEntry(view, offset)
    if (entry === undefined) return undefined
    const { state } = entry
    if (withDueTime(catalogOf(view), entry, found.record).state !== state) throw notReached(view)
    if (!canRetryJob(state))
      throw invalidState(`the job is ${state}`, 'only a scheduled, retrying or dead job can be retried')
    if (state !== 'dead') view.schedule.jobs.retry(offset)
    else if (view.dead.has(offset)) throwIf(view.dead.retry(offset, due))
    else throw invalidState('the dead letter of the job is not written yet', 'try again, or run `weir explain queue`')
    return { previousState: state, timestamp: timestampOf(found) }
  })
}

export async function cancelShareJob(
  view: JobView,
  offset: number,
  expected: ExpectedJob = {}
): Promise<ChangedJob | undefined> {
  const found = await readExpectedJob(view, offset, expected)
  if (found === undefined) return undefined
  await prepareCancel(view, offset)
  // A record that is only unavailable may have an id.
  const mayHaveId = found.isGap !== true && view.partition.config['deduplication.window.ms'] > 0
  const hasId = found.record === undefined ? mayHaveId : idOf(found.record) !== undefined
  return change(view, () => {
    const state = findEntry(view, offset)?.state
    if (state === undefined) return undefined
    cancel(view, { offset, state, hasId })
    return { previousState: state, timestamp: timestampOf(found) }
  })
}

/** Cancels the ascending matches that are still in one of `states`, or in any if it is empty, with one write. */
export async function cancelMatches(
  view: JobView,
  matches: readonly JobMatch[],
  states: readonly string[]
): Promise<CanceledMatches> {
  const offsets: number[] = []
  if (matches.length === 0) return { offsets }
  await prepareCancel(view, matches.at(-1)!.offset)
  return change(view, () => {
    for (const match of matches) {
      const { offset } = match
      const entry = findEntry(view, offset)
      if (entry === undefined || entry.isCanceled === true) continue
      // An unscanned job counts as ready, whatever its due time.
      const state = offset < view.states.endOffset ? entry.state : match.state
      if (states.length > 0 && !states.includes(state)) continue
      try {
        cancel(view, { ...match, state: entry.state })
      } catch (error) {
        if (!(error instanceof WeirError)) throw error
        return { offsets, stop: { offset, fault: error.fault() } }
      }
      offsets.push(offset)
    }
    return { offsets }
  })
}

/** Resolves with undefined if there is no job at `offset`. */
async function readExpectedJob(view: JobView, offset: number, expected: ExpectedJob): Promise<JobRecord | undefined> {
  const entry = findEntry(view, offset)
  if (entry === undefined) return undefined
  const found = await readJobRecord(catalogOf(view), offset)
  if (!isJob(entry, found)) return undefined
  if (checkSameJob(view.partition, offset, found, expected)) return found
  throw invalidState(
    `cannot check that this is the same job: ${found.error!.message}`,
    'to skip the check, name the job by its topic, partition and offset alone'
  )
}

async function prepareCancel(view: JobView, offset: number): Promise<void> {
  if (!view.settings.isDelayEnabled && !view.states.isWorkerQueue) await checkNoDelayBefore(view, offset)
  await awaitScan(view, offset)
}

function cancel(view: JobView, { hasId, offset, state }: JobMatch): void {
  const { dead, locks, schedule, states } = view
  if (dead.has(offset)) dead.cancel(offset)
  else if (state === 'dead') states.finishDead([{ first: offset, last: offset }])
  else if (!locks.cancel(offset)) {
    if (states.runs.length >= RUNS_MAX && state === 'ready' && !states.parked.has(offset))
      throw invalidState(`the unfinished jobs form ${RUNS_MAX} ranges, which is the limit`, 'let the workers catch up')
    if (!schedule.reach(offset)) throw notReached(view)
    schedule.jobs.cancel(offset)
  }
  if (hasId && view.canRecordCanceled()) view.canceled.add(offset)
}

/** Runs `apply` between acquisitions, and resolves with its result once the state is durable. */
async function change<T>(view: JobView, apply: () => T): Promise<T> {
  const result = await view.exclusively(() => {
    view.checkOpen()
    const applied = apply()
    view.onChanged()
    return Promise.resolve(applied)
  })
  throwIf(await view.writer.confirm())
  return result
}

/** Waits for a while if the scan is at work and has yet to pass `offset`, as in a queue that was just opened. */
async function awaitScan({ clock, schedule, states, timers }: JobView, offset: number): Promise<void> {
  const deadlineMs = clock.monotonicMs() + SCAN_MS
  for (let isIdle = false; !isIdle && offset >= states.endOffset && clock.monotonicMs() < deadlineMs;) {
    isIdle = await withTimeout(timers, schedule.catchUp(), SCAN_CHECK_MS, () => new Error()).then(
      () => true,
      () => false
    )
  }
}

/**
 * Canceling a record that has not been scanned makes all earlier ones ready. The first worker of the queue would then
 * receive those with a due time too early.
 */
async function checkNoDelayBefore(view: JobView, offset: number): Promise<void> {
  const { clock, partition, reader, states } = view
  const deadlineMs = clock.monotonicMs() + SCAN_MS
  const delay = { topic: partition.topic, maxMs: Infinity, nowMs: clock.wallMs() }
  for (let from = states.endOffset; from < offset; await yieldToEventLoop(view.timers)) {
    const { fault, nextOffset, records } = await scan(reader, from, offset - 1, { readsKeys: false, delay })
    view.checkOpen()
    throwIf(fault)
    if (records.some(({ dueMs, problem }) => dueMs > delay.nowMs || problem !== undefined)) {
      const hint = 'start a worker, or set share.delay.enable=true on the group'
      throw invalidState('earlier jobs have due times, which the queue does not apply yet', hint)
    }
    if (nextOffset <= from || (nextOffset < offset && clock.monotonicMs() > deadlineMs)) throw notReached(view)
    from = nextOffset
  }
}

function notReached({ schedule, states }: JobView) {
  const problem = `the queue has read the partition only up to offset ${states.endOffset}`
  if (schedule.isWorking) return weirError('COORDINATOR_LOAD_IN_PROGRESS', problem, 'retry')
  return invalidState(problem, 'try again when the workers have caught up')
}

function invalidState(message: string, hint: string) {
  return weirError('INVALID_RECORD_STATE', message, hint)
}
