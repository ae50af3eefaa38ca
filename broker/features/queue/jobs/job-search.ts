// Searches the unfinished jobs of a partition, in steps of bounded time and size.

import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { ErrorCode, throwIf } from '../../../../src/lib/base/error-code.ts'
import { JOB_SAMPLE_SIZE, type JobState } from '../../../../src/lib/base/job-state.ts'
import { codecOf, lastOffset } from '../../../../src/lib/records/batch.ts'
import { catchUnreadable, RecordWalker } from '../../../../src/lib/records/record.ts'
import { UnreadableBatchError } from '../../../../src/lib/records/unreadable-batch.ts'
import type { QueueJob } from '../../../../src/lib/rpc/messages.ts'
import { hasRecords } from '../batch-reader.ts'
import { DecodedBatch } from '../decoded-batch.ts'
import { withDueTime, type JobCatalog } from './job-catalog.ts'
import type { JobMatcher } from './job-filter.ts'
import { idOf } from './job-identity.ts'
import { isJob, toJob } from './job-list.ts'
import { readJobRecord, type JobRecord } from './job-record.ts'

export interface JobMatch {
  readonly offset: number
  readonly state: JobState
  readonly hasId: boolean
}

export interface SearchStep {
  readonly matches: readonly JobMatch[]
  /** The first of the matches. */
  readonly sample: readonly QueueJob[]
  /** Where the search continues, or -1 if it is complete. */
  readonly nextOffset: number
}

const STEP_MS = 1_000
const MATCHES_MAX = 1_000
const OFFSETS_PER_TURN = 2_000
const READ_BYTES = 64 * 1024

/** Searches the offsets [from, end). Rejects with a WeirError if a record or letter exists, but cannot be read. */
export async function searchJobs(
  catalog: JobCatalog,
  matcher: JobMatcher,
  from: number,
  end: number
): Promise<SearchStep> {
  const { clock, timers } = catalog
  const deadlineMs = clock.monotonicMs() + STEP_MS
  const records = new SequentialRecords(catalog)
  const matches: JobMatch[] = []
  const sample: QueueJob[] = []
  for (let next = from; ; await yieldToEventLoop(timers)) {
    catalog.checkOpen()
    const offsets = catalog.offsetsFrom(next, OFFSETS_PER_TURN).filter((offset) => offset < end)
    if (offsets.length === 0) return { matches, sample, nextOffset: -1 }
    for (const offset of offsets) {
      const isLate = next > from && !records.covers(offset) && clock.monotonicMs() > deadlineMs
      if (isLate || matches.length === MATCHES_MAX) return { matches, sample, nextOffset: offset }
      next = offset + 1
      if (!records.covers(offset)) await records.load(offset)
      const record = records.at(offset)
      const found: JobRecord =
        record === undefined
          ? await readMissing(catalog, offset)
          : { nextOffset: next, ...(record instanceof RecordWalker ? { record } : { error: record.fault() }) }
      const stored = matcher.matchesRecord(found) ? catalog.entryAt(offset) : undefined
      const entry = stored && withDueTime(catalog, stored, found.record)
      if (entry === undefined || !isJob(entry, found) || !matcher.matchesEntry(entry, found.record)) continue
      matches.push({
        offset,
        state: entry.state,
        hasId: found.record !== undefined && idOf(found.record) !== undefined
      })
      if (sample.length < JOB_SAMPLE_SIZE) sample.push(toJob(catalog, entry, await readJobRecord(catalog, offset)))
    }
  }
}

async function readMissing(catalog: JobCatalog, offset: number): Promise<JobRecord> {
  if (catalog.dead?.has(offset) !== true) return { nextOffset: offset + 1, isGap: true }
  const found = await readJobRecord(catalog, offset)
  if (found.error?.code !== ErrorCode.OFFSET_OUT_OF_RANGE) throwIf(found.error)
  return found
}

/** Reads the log for ascending offsets, and walks each batch once. */
class SequentialRecords {
  readonly #catalog: JobCatalog
  /** The uncompressed batches that have not been passed, last first. */
  #batches: Uint8Array[] = []
  #walker: RecordWalker | undefined
  #unreadable: UnreadableBatchError | undefined
  #end = 0

  constructor(catalog: JobCatalog) {
    this.#catalog = catalog
  }

  covers(offset: number): boolean {
    return offset < this.#end
  }

  async load(offset: number): Promise<void> {
    const { reader, timers } = this.#catalog
    await yieldToEventLoop(timers)
    const { batches, fault, nextOffset } = await reader.read(offset, READ_BYTES, false)
    this.#catalog.checkOpen()
    if (fault?.code !== ErrorCode.OFFSET_OUT_OF_RANGE) throwIf(fault)
    const plain: Uint8Array[] = []
    this.#end = Math.max(nextOffset, offset + 1)
    for (const batch of batches) {
      if (batch instanceof DecodedBatch || !hasRecords(batch)) continue
      if (codecOf(batch) === 0) {
        plain.push(batch)
        continue
      }
      const decoded = await reader.decode(batch)
      plain.push(decoded instanceof DecodedBatch ? decoded.extract([{ first: offset, last: decoded.last }]) : decoded)
      // One decompressed batch at a time bounds the memory.
      this.#end = lastOffset(batch) + 1
      break
    }
    this.#batches = plain.toReversed()
    this.#walker = undefined
  }

  /** The result is valid until the next call. */
  at(offset: number): RecordWalker | UnreadableBatchError | undefined {
    while (this.#walker === undefined || this.#walker.offset < offset) {
      if (this.#walker?.next() === true) continue
      const unreadable = this.#unreadable
      if (unreadable !== undefined && offset <= unreadable.lastOffset)
        return offset < unreadable.firstOffset ? undefined : unreadable
      const batch = this.#batches.pop()
      const walker = batch && catchUnreadable(() => new RecordWalker(batch, 0))
      if (walker instanceof UnreadableBatchError) this.#unreadable = walker
      this.#walker = walker instanceof RecordWalker && walker.next() ? walker : undefined
      if (batch === undefined) return undefined
    }
    return this.#walker.offset === offset ? this.#walker : undefined
  }
}
