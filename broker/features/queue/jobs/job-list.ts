// Lists the jobs of a share partition, with their content from the log or from their dead letters.

import { withTimeout, yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { fault, WeirError, weirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import type { JobState } from '../../../../src/lib/base/job-state.ts'
import type { ListShareJobsResponse, QueueJob } from '../../../../src/lib/rpc/messages.ts'
import { statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import type { StoredLetter } from '../dead/letter-topics.ts'
import type { JobEntry } from '../job-types.ts'
import { splitWorkerName } from '../record-runs.ts'
import { contentOf, readRecord, recordIn, type FoundRecord } from './job-content.ts'
import { findEntry, type JobView } from './job-view.ts'

const LISTED_BYTES = 1024
const DESCRIBED_BYTES = 1024 * 1024
/** A list ends early after this long, for example if each job is in another large batch. */
const LIST_MS = 1_000
const LETTER_TIMEOUT_MS = 2_000
const DELETED = fault('OFFSET_OUT_OF_RANGE', 'the record was deleted from its topic, and there is no copy of it')

export async function listShareJobs(
  view: JobView,
  state: JobState,
  from: number,
  limit: number
): Promise<ListShareJobsResponse> {
  const deadlineMs = view.clock.monotonicMs() + LIST_MS
  const jobs: QueueJob[] = []
  let offset = from
  // Offsets without a record can use up the entries before the page is full.
  for (;;) {
    const entries = listEntries(view, state, offset, limit + 1)
    for (const entry of entries) {
      if (entry.offset < offset) continue
      const isLate = offset > from && view.clock.monotonicMs() > deadlineMs
      if (jobs.length === limit || isLate) return { jobs, nextOffset: entry.offset }
      const { job, nextOffset } = await readJob(view, entry, LISTED_BYTES)
      if (job !== undefined) jobs.push(job)
      // A job that was sent back can be in a gap of the log.
      offset = entry.offset < view.states.endOffset ? entry.offset + 1 : nextOffset
      await yieldToEventLoop(view.timers)
    }
    if (entries.length <= limit) return { jobs, nextOffset: -1 }
  }
}

export async function describeShareJob(view: JobView, offset: number): Promise<QueueJob | undefined> {
  const entry = findEntry(view, offset)
  return entry && (await readJob(view, entry, DESCRIBED_BYTES)).job
}

function listEntries(view: JobView, state: JobState, from: number, limit: number): readonly JobEntry[] {
  const offsets = state === 'dead' ? [...view.dead.offsetsFrom(from, limit)] : []
  if (state === 'ready') {
    const first = Math.max(from, view.states.endOffset)
    for (let offset = first; offset < Math.min(first + limit, view.readableEnd()); offset++) offsets.push(offset)
  }
  return [...view.schedule.jobs.list(state, from, limit), ...offsets.map((offset) => findEntry(view, offset)!)]
    .sort((a, b) => a.offset - b.offset)
    .slice(0, limit)
}

/** A job whose record cannot be read is still returned, so that it can be canceled. */
async function readJob(view: JobView, entry: JobEntry, bytesMax: number) {
  const { offset, state } = entry
  const letter = view.dead.has(offset) ? await readLetter(view, offset) : undefined
  const {
    error,
    nextOffset,
    record: original
  } = await readRecord(view.reader, offset).then(
    (found): FoundRecord & { error?: Fault } => found,
    (thrown: unknown) => ({ record: undefined, nextOffset: offset + 1, error: withoutDetails(thrown, 'record') })
  )
  view.checkOpen()
  const record = original ?? (letter?.batch && recordIn(letter.batch, offset))
  if (record === undefined && error === undefined && state === 'ready') return { nextOffset }
  const { clientId, memberId } = splitWorkerName(letter?.headers?.worker ?? entry.worker ?? '')
  const job: QueueJob = {
    topic: view.partition.topic,
    partition: view.partition.index,
    offset,
    state,
    attempts: Number(letter?.headers?.['delivery.count'] ?? entry.failures) + (state === 'running' ? 1 : 0),
    memberId,
    worker: clientId,
    lastError: letter?.headers?.message ?? letter?.error?.message ?? entry.lastError ?? '',
    dueAt: Math.ceil(entry.dueMs ?? 0),
    since: Math.floor(letter?.writtenAtMs ?? entry.startedAtMs ?? 0),
    canceled: entry.isCanceled === true,
    content: record === undefined ? null : contentOf(record, bytesMax),
    contentStatus: statusOf(record === undefined ? (error ?? letter?.error ?? DELETED) : undefined)
  }
  return { job, nextOffset }
}

async function readLetter(view: JobView, offset: number): Promise<Partial<StoredLetter> & { readonly error?: Fault }> {
  const timedOut = () => weirError('REQUEST_TIMED_OUT', 'timed out')
  try {
    const letter = await withTimeout(view.timers, view.dead.letterOf(offset), LETTER_TIMEOUT_MS, timedOut)
    return letter ?? { error: fault('OFFSET_OUT_OF_RANGE', 'the dead letter of this job was deleted') }
  } catch (error) {
    return { error: withoutDetails(error, 'dead letter') }
  }
}

/** The original message can name the dead-letter topic, which the caller may not be allowed to know. */
function withoutDetails(error: unknown, noun: string): Fault {
  if (!(error instanceof WeirError)) throw error
  return { code: error.code, message: `the ${noun} of this job cannot be read (${error.name})` }
}
