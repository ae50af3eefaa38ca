// Handles parked records that the log is about to delete, or has deleted. One with a due time becomes a dead letter,
// if possible while its content still exists. It performs no I/O.

import { assert } from '../../../src/base/assert.ts'
import { kill, RECORD_DELETED, type Run } from '../record-runs.ts'
import { deadRoomOf, type ScannedRecord } from './admission.ts'
import { Wait, type Instant, type ParkedPage, type ParkedRecord } from './parked-page.ts'
import { STEP_RECORDS, type Parking } from './parking.ts'

export interface ExpiringLog {
  startOffset(): number
  isCompacted(): boolean
  /** True if jobs that are not parked may have a due time too. */
  hasDelays(): boolean
  /** True for a redriven record whose content comes from its dead letter. */
  isRevived(offset: number): boolean
}

const EXPIRING = 'retention was about to delete the job before it could run; increase retention.ms or retention.bytes'
const COMPACTED = 'the topic is now compacted, so the job could be deleted before it runs'
const EVICTED = 'the job held up compaction for too long; increase group.share.delayed.retention.bytes'

export class Expiry<Holder> {
  readonly #parking: Parking<Holder>
  readonly #log: ExpiringLog
  /** Retention is waiting to delete the records before this offset. */
  #expiringOffset = 0
  /** The condition of the log that the current pass applies, and the offset that the pass has reached. */
  #pass = { startOffset: 0, isCompacted: false, offset: Infinity }
  /** Compaction is waiting to clean the records before this offset, on any replica. */
  #compactingOffset = 0
  /** The current pass makes the deferred and retrying jobs before this offset dead. */
  #evictingOffset = 0
  /** The jobs before this offset have held up compaction for too long. */
  evictedOffset = 0

  constructor(parking: Parking<Holder>, log: ExpiringLog) {
    this.#parking = parking
    this.#log = log
  }

  /** Returns the offset up to which retention may delete now, of the records before `offset`. `sweep` frees the rest. */
  holdRetention(offset: number): number {
    const { parked, states } = this.#parking
    const from = this.#log.startOffset()
    const [timed] = parked.select(
      from,
      1,
      (page, index) => page.waitAt(index) !== Wait.none,
      (page) => page.offsetAt(0) < offset
    )
    const hasDelays = this.#log.hasDelays()
    const run = states.runs.find(
      (one) => one.last >= from && ((one.isDead && one.reason === EXPIRING) || (hasDelays && needsCopy(one)))
    )
    const first = Math.min(timed?.offset ?? offset, run?.first ?? offset)
    this.#expiringOffset = offset
    if (first < offset) this.#pass.offset = 0
    return Math.min(offset, first, hasDelays ? states.endOffset : offset)
  }

  /** Returns the first offset from `from` on whose job is running, deferred or retrying, or else Infinity. */
  firstStarted(from: number): number {
    const { parked, states } = this.#parking
    const [waiting] = parked.select(from, 1, isStarted)
    const run = states.runs.find((one) => one.last >= from && !one.isDead && (one.lock !== undefined || needsCopy(one)))
    return Math.max(from, Math.min(waiting?.offset ?? Infinity, run?.first ?? Infinity))
  }

  /** Returns the lowest offsets in [`from`, `end`) of started jobs and pending letters whose only record is in the log. */
  uncopied(from: number, end: number, limit: number): readonly number[] {
    const [{ parked, states }, first] = [this.#parking, Math.max(from, this.#log.startOffset())]
    const isUncopied = (offset: number) => offset < end && !this.#log.isRevived(offset)
    const offsets: number[] = []
    for (const run of states.runs.filter((one) => one.isDead || one.lock !== undefined || needsCopy(one))) {
      const last = Math.min(run.last, end - 1)
      for (let offset = Math.max(run.first, first); offset <= last && offsets.length < limit; offset++)
        if (isUncopied(offset)) offsets.push(offset)
    }
    const waiting = parked.select(
      first,
      limit,
      (page, at) => isStarted(page, at) && isUncopied(page.offsetAt(at)),
      (page) => page.offsetAt(0) < end
    )
    return [...offsets, ...waiting.map(({ offset }) => offset)].sort((a, b) => a - b).slice(0, limit)
  }

  /** Makes the deferred and retrying jobs before `offset` dead. Call `holdCompaction` afterward. */
  evictBefore(offset: number): void {
    this.#evictingOffset = this.evictedOffset = offset
    this.#pass.offset = 0
  }

  /** Like `holdRetention`, for the scanned records. `StartedJobs` covers those that have been delivered. */
  holdCompaction(offset: number): number {
    if (this.#evictingOffset > 0) return Math.min(offset, this.#parking.states.startOffset)
    const { parked, states } = this.#parking
    const from = this.#log.startOffset()
    const [delayed] = parked.select(
      from,
      1,
      (page, index) => page.waitAt(index) === Wait.header && !this.#log.isRevived(page.offsetAt(index)),
      (page) => page.offsetAt(0) < offset
    )
    const hasDelays = this.#log.hasDelays()
    const run = states.runs.find((one) => one.last >= from && one.isDead && (hasDelays || one.reason === EVICTED))
    const first = Math.min(offset, delayed?.offset ?? offset, run?.first ?? offset)
    this.#compactingOffset = Math.max(this.#compactingOffset, offset)
    if (first < offset) this.#pass.offset = 0
    return first
  }

  /** True if retention is waiting for the scan to pass this offset. */
  awaitsScan(offset: number): boolean {
    return offset < this.#expiringOffset && this.#log.hasDelays()
  }

  /** Makes a record with a due time dead on arrival, if retention or compaction is waiting for it. */
  check(record: ScannedRecord): ScannedRecord {
    if (record.dueMs === 0 || record.problem !== undefined) return record
    if (this.awaitsScan(record.offset)) return { ...record, problem: EXPIRING }
    return record.offset < this.#compactingOffset ? { ...record, problem: COMPACTED } : record
  }

  canSweep(unfinishedMax: number): boolean {
    const [startOffset, isCompacted] = [this.#log.startOffset(), this.#log.isCompacted()]
    const { parked, states } = this.#parking
    if (!isCompacted) this.#compactingOffset = this.#evictingOffset = 0
    if (startOffset !== this.#pass.startOffset || isCompacted !== this.#pass.isCompacted) {
      this.#pass = { startOffset, isCompacted, offset: this.#evictingOffset > 0 ? 0 : parked.firstOffset }
    }
    return this.#pass.offset < Infinity && deadRoomOf(states.runs, unfinishedMax) > 0
  }

  /** Examines a bounded number of records. Returns how many were deleted from the log, and get no dead letter. */
  sweep(unfinishedMax: number, now: Instant): number {
    const [parking, pass] = [this.#parking, this.#pass]
    const end = pass.isCompacted ? Infinity : Math.max(pass.startOffset, this.#expiringOffset)
    const records = parking.parked.select(pass.offset, STEP_RECORDS).filter(({ offset }) => offset < end)
    let [room, deleted] = [deadRoomOf(parking.states.runs, unfinishedMax), 0]
    if (this.#log.hasDelays()) this.#killRuns(this.#expiringOffset, EXPIRING)
    this.#killRuns(this.#evictingOffset, EVICTED)
    if (records.length === 0) {
      pass.offset = Infinity
      this.#evictingOffset = 0
    }
    for (const record of records) {
      if (room <= 0) break
      pass.offset = record.offset + 1
      const reason = this.#reasonOf(record, now)
      if (reason !== undefined && record.wait !== Wait.none) {
        kill(parking.restore(record), reason)
        room--
      } else if (reason === RECORD_DELETED) {
        assert(record.offset < this.#log.startOffset(), 'a job is dropped only after its record has been deleted')
        parking.remove(record)
        deleted++
      }
    }
    parking.states.commit()
    return deleted
  }

  /** A job leaves its page shortly before its delivery, and gets none while there is no room. */
  #killRuns(before: number, reason: string): void {
    const { states } = this.#parking
    for (const run of states.runs.filter((one) => needsCopy(one) && !one.isDead && one.lock === undefined)) {
      const end = Math.min(run.last + 1, before)
      for (let offset = run.first; offset < end; offset++) {
        if (!this.#log.isRevived(offset)) kill(states.within({ first: offset, last: offset })[0]!, reason)
      }
    }
  }

  #reasonOf({ dueMs, offset, wait }: ParkedRecord, now: Instant): string | undefined {
    if (this.#log.isRevived(offset)) return undefined
    if (offset < this.#pass.startOffset) return RECORD_DELETED
    if (offset < this.#expiringOffset) return EXPIRING
    if (offset < this.#evictingOffset) return EVICTED
    if (!this.#pass.isCompacted || wait !== Wait.header) return undefined
    return dueMs > now.wallMs || offset < this.#compactingOffset ? COMPACTED : undefined
  }
}

function isStarted(page: ParkedPage, index: number): boolean {
  return page.waitAt(index) === Wait.deferral || page.waitAt(index) === Wait.backoff
}

/** Other running and dead jobs do not count, because a slow worker would then hold up retention forever. */
function needsCopy({ failures, isDead, isScheduled, lock, notBeforeMs }: Run<unknown>): boolean {
  return isScheduled || notBeforeMs > 0 || (isDead ? failures === 0 : failures > 0 && lock === undefined)
}
