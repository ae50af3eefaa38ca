// Retries or cancels one job of a share partition. See `Shares.changeJob`.

import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { throwIf, weirError } from '../../../../src/lib/base/error-code.ts'
import { canRetryJob, type JobState } from '../../../../src/lib/base/job-state.ts'
import { RUNS_MAX } from '../record-states.ts'
import { scan } from '../schedule/scanner.ts'
import { describeShareJob } from './job-list.ts'
import { findEntry, type JobView } from './job-view.ts'

const SCAN_MS = 2_000

export async function retryShareJob(view: JobView, offset: number): Promise<JobState | undefined> {
  const due = await view.dead.prepareRetry(offset)
  return change(view, offset, (state) => {
    if (!canRetryJob(state))
      throw invalidState(`the job is ${state}`, 'only a scheduled, retrying or dead job can be retried')
    if (state !== 'dead') return view.schedule.jobs.retry(offset)
    if (!view.dead.has(offset))
      throw invalidState('the dead letter of the job is not written yet', 'try again, or run `weir explain queue`')
    throwIf(view.dead.retry(offset, due))
  })
}

export async function cancelShareJob(view: JobView, offset: number): Promise<JobState | undefined> {
  const { dead, locks, schedule, states } = view
  if (findEntry(view, offset) === undefined) return undefined
  if (!view.settings.isDelayEnabled && !states.isWorkerQueue) await checkNoDelayBefore(view, offset)
  return change(view, offset, (state) => {
    if (dead.has(offset)) return dead.cancel(offset)
    if (state === 'dead') return states.finishDead([{ first: offset, last: offset }])
    if (locks.cancel(offset)) return
    if (states.runs.length >= RUNS_MAX && state === 'ready')
      throw invalidState(`the unfinished jobs form ${RUNS_MAX} ranges, which is the limit`, 'let the workers catch up')
    if (!schedule.reach(offset)) throw notReached(view)
    schedule.jobs.cancel(offset)
  })
}

async function change(view: JobView, offset: number, apply: (state: JobState) => void): Promise<JobState | undefined> {
  if (findEntry(view, offset)?.state === 'ready' && (await describeShareJob(view, offset)) === undefined)
    return undefined
  const previous = await view.exclusively(() => {
    view.checkOpen()
    const state = findEntry(view, offset)?.state
    if (state !== undefined) {
      apply(state)
      view.onChanged()
    }
    return Promise.resolve(state)
  })
  throwIf(await view.writer.confirm())
  return previous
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

function notReached({ states }: JobView) {
  return invalidState(
    `the queue has read the partition only up to offset ${states.endOffset}`,
    'try again when the workers have caught up'
  )
}

function invalidState(message: string, hint: string) {
  return weirError('INVALID_RECORD_STATE', message, hint)
}
