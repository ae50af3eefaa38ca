// The state machine of the records in one share partition. It tracks only unfinished records, as ranges of offsets, and
// performs no I/O. All times are on the monotonic clock.

import { assert } from '../../../src/lib/base/assert.ts'
import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import type { JobLossCause } from '../../../src/lib/metadata/job-loss.ts'
import type { DeliveryState } from '../../group/share/delivery-state.ts'
import { withLoss, type PendingLoss } from '../../group/share/stored-losses.ts'
import { failAbandoned, needsIsolation } from './crash-suspicion.ts'
import {
  fail,
  finishMissing,
  hasSameState,
  isAvailable,
  isLocked,
  newRun,
  REJECTED,
  loadRuns,
  sizeOf,
  stateOf,
  storeRuns,
  totalSize,
  workerName,
  type Lock,
  type LockedRange,
  type Run
} from './record-runs.ts'
import { NO_KEY } from './schedule/parked-page.ts'
import { SetAside } from './set-aside.ts'
import type { Acknowledgement, AcquiredRange, OffsetRange, ShareCounts } from './share-types.ts'

export interface RetryRules {
  readonly deliveryCountLimit: number
  /** Returns the delay before the next delivery of records that have failed `failures` times. */
  backoffMs(failures: number): number
}

/** Determines which records one consumer may acquire. */
export interface Eligibility<Holder> {
  readonly holder: Holder
  /** The limit on records that have been delivered and are not finished. */
  readonly unfinishedMax: number
  readonly deliveryCountLimit: number
  /** If true, the last attempt is isolated even if the previous one was acknowledged with a release. */
  readonly isolatesReleased: boolean
}

export interface AvailableRange extends OffsetRange {
  /**
   * True for a record on its last attempt, which must be delivered alone. Otherwise one record that crashes its consumer
   * would take all records that were delivered with it to the delivery limit.
   */
  readonly isIsolated: boolean
}

export type Finder = (from: number) => AvailableRange | undefined

export interface DeadRange extends AcquiredRange {
  readonly reason: string
  /** The member that made the last attempt. It is empty or undefined if there was none. */
  readonly worker?: string
}

/** `requeue` adds no runs beyond this number, which keeps the stored state within one record batch. */
export const RUNS_MAX = 10_000

/** After this many retries without a backoff, a job goes behind the other ready jobs, so that it cannot starve them. */
const PROMPT_RETRIES_MAX = 4

export class RecordStates<Holder> {
  /** In offset order. */
  #runs: Run<Holder>[]
  #endOffset: number
  /** The number of unfinished records that have failed, are acquired, or were returned with a delay. */
  #started = 0
  #nextDeadlineMs = Infinity
  #hasDead = false
  #unscanned: Run<Holder>[] = []
  setAside = SetAside.NONE
  deadLetters: number
  isWorkerQueue: boolean
  losses: readonly PendingLoss[]
  /** The unfinished records that are not in a run. */
  parked: { readonly firstOffset: number; has(offset: number): boolean } = { firstOffset: Infinity, has: () => false }

  /** `wallToMonotonicMs` is the difference between the monotonic clock and Unix time. */
  constructor(
    { deadLetters, endOffset, isWorkerQueue, losses = [], unfinished }: DeliveryState,
    wallToMonotonicMs: number
  ) {
    this.#endOffset = endOffset
    this.deadLetters = deadLetters
    this.isWorkerQueue = isWorkerQueue === true
    this.losses = losses
    this.#runs = unfinished.flatMap((range) => loadRuns<Holder>(range, wallToMonotonicMs))
    this.#normalize()
  }

  get startOffset(): number {
    return Math.min(this.#runs[0]?.first ?? this.#endOffset, this.parked.firstOffset)
  }
  /** In offset order. Call `commit` after changing a run. */
  get runs(): readonly Run<Holder>[] {
    return this.#runs
  }
  get started(): number {
    return this.#started
  }
  /** The first offset that has been neither delivered nor scanned. */
  get endOffset(): number {
    return this.#endOffset
  }
  /** The time at which the next backoff ends. */
  get nextDeadlineMs(): number {
    return this.#nextDeadlineMs
  }
  /** In offset order. */
  get unscanned(): readonly OffsetRange[] {
    return this.#unscanned
  }
  /** The part of `started` that is set aside, and must not take the room of other records. */
  get startedAside(): number {
    if (this.setAside.ranges.length === 0) return 0
    return totalSize(this.#runs.filter((run) => run.failures > 0 && isAvailable(run) && this.setAside.has(run.first)))
  }
  get hasDead(): boolean {
    return this.#hasDead
  }
  get dead(): readonly DeadRange[] {
    return this.#runs
      .filter(({ isDead }) => isDead)
      .map(({ failures, first, last, reason, worker }) => ({ first, last, deliveryCount: failures, reason, worker }))
  }

  counts(readableEnd: number): ShareCounts {
    const counts = { ready: Math.max(readableEnd - this.#endOffset, 0), running: 0, retrying: 0, scheduled: 0, dead: 0 }
    for (const run of this.#runs) counts[stateOf(run)] += sizeOf(run)
    const { dead: deadPending, ready, retrying: waiting, running: inFlight, scheduled } = counts
    return { ready, inFlight, waiting, scheduled, blocked: 0, deadPending, deadLetters: this.deadLetters }
  }

  toStored(leaderEpoch: number, wallToMonotonicMs: number): DeliveryState {
    const unfinished = storeRuns(this.#runs, wallToMonotonicMs)
    const { deadLetters, endOffset, isWorkerQueue, losses } = this
    return { endOffset, leaderEpoch, deadLetters, unfinished, isWorkerQueue, losses }
  }

  /** Call this in the same tick as the change that drops the jobs or their content, so that both are stored together. */
  noteLost(cause: JobLossCause, { first, last }: OffsetRange): void {
    this.losses = withLoss(this.losses, { cause, fromOffset: first, toOffset: last + 1 })
  }

  /** A gap is a loss only if there is evidence that it had a record. For unread jobs, see removal-losses.ts. */
  #finishGap(run: Run<Holder>): void {
    finishMissing(run)
    if (run.isDead || (run.keyHash ?? NO_KEY) !== NO_KEY) this.noteLost('compacted', run)
  }

  // ---- acquisition ------------------------------------------------------------------------------------------

  /**
   * Returns a function that finds the first available records at or after an offset. The range of the records that have
   * never been delivered ends where the limit on unfinished records is reached, which may be beyond the log.
   */
  finder(rules: Eligibility<Holder>): Finder {
    const { setAside } = this
    const mustIsolate = (run: Run<Holder>) => needsIsolation(run, rules.deliveryCountLimit, rules.isolatesReleased)
    const holdsIsolated = this.#runs.some((run) => run.lock?.holder === rules.holder && mustIsolate(run))
    return (from) => {
      const room = rules.unfinishedMax - this.#started
      for (let index = this.#indexOf(from); index < this.#runs.length; index++) {
        const run = this.#runs[index]!
        if (run.isFinished || !isAvailable(run) || (run.failures === 0 && room <= 0)) continue
        const first = setAside.skip(Math.max(run.first, from))
        const isIsolated = mustIsolate(run)
        if (first > run.last || (isIsolated && holdsIsolated)) continue
        const size = isIsolated ? 1 : run.failures === 0 ? room : Infinity
        return { first, last: Math.min(run.last, first + size - 1, setAside.lastReadable(first)), isIsolated }
      }
      const first = this.#endOffset
      if (room <= 0 || first < from || setAside.has(first)) return undefined
      return { first, last: first + room - 1, isIsolated: false }
    }
  }

  /** Counts the records before `end` that a consumer could acquire, and stops at `limit`. */
  available(rules: Eligibility<Holder>, end: number, limit: number): number {
    return countFound(this.finder(rules), 0, end, limit)
  }

  /** Locks records that the finder has just returned, and returns their delivery count. Call `commit` afterward. */
  acquire(range: OffsetRange, lock: Lock<Holder>, isGap = false): number {
    assert(range.first <= this.#endOffset, 'an acquisition must not pass over undelivered jobs')
    const run = this.#take(range)
    assert(isAvailable(run), 'a job that is locked, waiting or dead must not be acquired')
    if (run.failures === 0) this.#started += sizeOf(run)
    run.lock = lock
    run.isGap = isGap
    return run.failures + 1
  }

  /**
   * Finishes the available offsets in `range`, because they have no record to deliver. The range must not start after
   * the first offset that has never been delivered. Call `commit` afterward.
   */
  skip(range: OffsetRange): void {
    assert(range.first <= this.#endOffset, 'skipping a gap must not finish undelivered jobs')
    for (const run of this.within(range)) if (isAvailable(run)) this.#finishGap(run)
    this.advanceTo(range.last + 1)
  }

  /** Moves the end offset forward. The offsets that it passes are finished, unless they are inserted or parked. */
  advanceTo(offset: number): void {
    this.#endOffset = Math.max(this.#endOffset, offset)
  }

  /** Adds a run that overlaps no other. Call `commit` afterward. */
  insert(run: Run<Holder>): void {
    this.#runs.splice(this.#indexOf(run.first), 0, run)
  }

  /** Adds offsets that are in no run, and have yet to be scanned. Call `commit` afterward. */
  insertUnscanned({ first, last }: OffsetRange): void {
    if (first <= last) this.insert({ ...newRun<Holder>(first, last), isUnscanned: true })
    this.advanceTo(last + 1)
  }

  /** Completes a series of changes. */
  commit(): void {
    this.#normalize()
  }

  #take(range: OffsetRange): Run<Holder> {
    if (range.first < this.#endOffset) return this.within(range)[0]!
    const run = newRun<Holder>(range.first, range.last)
    this.#runs.push(run)
    this.#endOffset = range.last + 1
    return run
  }

  // ---- locks ------------------------------------------------------------------------------------------------

  get locked(): readonly LockedRange<Holder>[] {
    return this.#runs.filter(isLocked)
  }

  lockedAt(offset: number): LockedRange<Holder> | undefined {
    const run = this.runAt(offset)
    return run !== undefined && isLocked(run) ? run : undefined
  }

  /** Replaces the lock of a locked record. */
  relock(offset: number, lock: Lock<Holder>): void {
    const run = this.#takeLocked(offset)
    run.lock = lock
    // A new stream may deliver other jobs beside this one, so the delivery is no longer isolated.
    run.wasAbandoned = false
  }

  /** Makes a locked record finish when its lock ends. */
  cancelHeld(offset: number): void {
    this.#takeLocked(offset).isCanceled = true
  }

  #takeLocked(offset: number): Run<Holder> {
    const run = this.#take({ first: offset, last: offset })
    assert(isLocked(run), 'only a running job has a lock to replace or cancel')
    return run
  }

  // ---- acknowledgement --------------------------------------------------------------------------------------

  /**
   * Returns an error unless `holder` has acquired all records in `ranges`. Records that are before the start offset
   * or have been deleted from the log are not checked.
   */
  checkHeld(holder: Holder, ranges: readonly OffsetRange[], logStartOffset: number): Fault | undefined {
    const startOffset = Math.max(this.startOffset, logStartOffset)
    for (const { first, last } of ranges) {
      if (last < startOffset) continue
      if (last >= this.#endOffset && this.#runs.length > 0) {
        return fault('INVALID_REQUEST', `offset ${last} has not been delivered; the last one is ${this.#endOffset - 1}`)
      }
      let offset = Math.max(first, startOffset)
      for (let index = this.#indexOf(offset); offset <= last; index++) {
        const run = this.#runs[index]
        if (run === undefined || run.first > offset || run.lock?.holder !== holder) {
          return fault('INVALID_RECORD_STATE', `this member does not hold offset ${offset}; its lock may have expired`)
        }
        offset = run.last + 1
      }
    }
    return undefined
  }

  /** Applies acknowledgements that have passed `checkHeld`. Returns the number of records that were accepted or failed. */
  acknowledge(
    acks: readonly Acknowledgement[],
    renewal: Lock<Holder>,
    rules: RetryRules,
    nowMs: number
  ): { accepted: number; failed: number } {
    const outcome = { accepted: 0, failed: 0 }
    for (const ack of acks) {
      const { delayMs, reason, type } = ack
      for (const run of this.within(ack)) {
        // A deleted record passes the check even if another member holds it, or if its dead letter is pending.
        if (run.lock === undefined || run.lock.holder !== renewal.holder) continue
        assert(!run.isDead, 'a dead job must not be acknowledged')
        const { lock } = run
        run.lock = type === 'renew' ? renewed(run.lock, renewal, nowMs) : undefined
        run.isFinished = type === 'accept'
        if (type === 'gap') this.#finishGap(run)
        if (type === 'accept') outcome.accepted += sizeOf(run)
        if (type === 'return' && delayMs !== undefined) {
          run.notBeforeMs = nowMs + delayMs
          run.isScheduled = true
        }
        if (type !== 'release' && type !== 'reject') continue
        outcome.failed += sizeOf(run)
        const limit = type === 'reject' ? 0 : rules.deliveryCountLimit + run.suspicion
        fail(run, limit, reason || (type === 'reject' ? REJECTED : ''))
        run.wasAbandoned = false
        run.worker = workerName(lock)
        const waitMs = run.isDead ? 0 : (delayMs ?? rules.backoffMs(run.failures))
        const losesPlace = this.isWorkerQueue && !run.isDead && run.failures > PROMPT_RETRIES_MAX
        if (waitMs > 0 || losesPlace) run.notBeforeMs = nowMs + waitMs
      }
    }
    this.#normalize()
    return outcome
  }

  /**
   * Ends the locks that `isEnded` selects, and returns their records. The attempt counts as failed if the records had
   * been sent, unless the lock is blameless.
   */
  abandon(
    isEnded: (lock: Lock<Holder>) => boolean,
    deliveryCountLimit: number
  ): readonly (OffsetRange & { readonly holder: Holder | undefined })[] {
    const ended = []
    for (const run of this.#runs) {
      const { first, last, lock } = run
      if (lock === undefined || !isEnded(lock)) continue
      ended.push({ first, last, holder: lock.holder })
      run.lock = undefined
      if (lock.expiresAtMs === Infinity || lock.isBlameless === true) continue
      failAbandoned(run, deliveryCountLimit, this.isWorkerQueue)
      run.worker = workerName(lock)
    }
    if (ended.length > 0) this.#normalize()
    return ended
  }

  /** Makes the records whose backoff has passed available. */
  endBackoffs(nowMs: number): void {
    for (const run of this.#runs) if (run.notBeforeMs <= nowMs) run.notBeforeMs = 0
    this.#normalize()
  }

  /** Finishes the dead records in `ranges`. */
  finishDead(ranges: readonly OffsetRange[]): void {
    for (const range of ranges) for (const run of this.within(range)) run.isFinished ||= run.isDead
    this.#normalize()
  }

  /** See `Shares.requeue`. It stops at a dead record, which can be requeued once its dead letter is confirmed. */
  requeue(ranges: readonly OffsetRange[], logStartOffset: number): number {
    let handled = 0
    for (const range of ranges) {
      const last = Math.min(range.last, this.#endOffset - 1)
      let offset = Math.max(range.first, logStartOffset)
      let index = this.#indexOf(offset)
      while (offset <= last && this.#runs.length < RUNS_MAX) {
        const next = this.#runs[index]
        if (this.parked.has(offset)) {
          offset++
          continue
        }
        if (next === undefined || next.first > offset) {
          const run = newRun<Holder>(offset, offset)
          while (run.last < last && run.last + 1 !== next?.first && !this.parked.has(run.last + 1)) run.last++
          this.#runs.splice(index, 0, run)
          this.deadLetters = Math.max(this.deadLetters - sizeOf(run), 0)
        } else if (next.isDead) break
        offset = this.#runs[index++]!.last + 1
      }
      if (offset <= last) break
      handled++
    }
    this.#normalize()
    return handled
  }

  // ---- changes to the log -----------------------------------------------------------------------------------

  /**
   * Finishes the records before `logStartOffset`, and returns their number. An acquired record stays until its lock
   * ends, and a dead record until its dead letter is written. A redriven record stays, because its letter has a copy.
   */
  deleteBefore(
    logStartOffset: number,
    withoutRedriven = (range: OffsetRange): readonly OffsetRange[] => [range]
  ): number {
    if (logStartOffset <= (this.#runs[0]?.first ?? this.#endOffset)) return 0
    let deleted = Math.max(logStartOffset - this.#endOffset, 0)
    if (deleted > 0) this.noteLost('deleted', { first: this.#endOffset, last: logStartOffset - 1 })
    this.#endOffset += deleted
    const runs = this.within({ first: 0, last: logStartOffset - 1 }).filter(({ isDead, lock }) => !lock && !isDead)
    for (const run of runs.flatMap((one) => withoutRedriven(one)).flatMap((range) => this.within(range))) {
      assert(run.last < logStartOffset, 'a job is dropped only after its record has been deleted')
      assert(!run.lock && !run.isDead, 'a running or dead job must outlive its record')
      finishMissing(run)
      this.noteLost('deleted', run)
      if (run.isFinished) deleted += sizeOf(run)
    }
    this.#normalize()
    return deleted
  }

  /** Forgets everything about the offsets from `offset` on, so that the records there count as never delivered. */
  truncateTo(offset: number): void {
    for (const run of this.within({ first: offset, last: Infinity })) run.isFinished = true
    this.#endOffset = Math.min(this.#endOffset, offset)
    this.#normalize()
  }

  // ---- runs -------------------------------------------------------------------------------------------------

  runAt(offset: number): Run<Holder> | undefined {
    const run = this.#runs[this.#indexOf(offset)]
    return run !== undefined && run.first <= offset ? run : undefined
  }

  /** Returns the index of the first run that ends at or after `offset`. */
  #indexOf(offset: number): number {
    let low = 0
    let high = this.#runs.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#runs[middle]!.last < offset) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Splits a run if necessary, so that none spans both `offset` and the offset before it. Returns `#indexOf(offset)`. */
  #splitAt(offset: number): number {
    const index = this.#indexOf(offset)
    const run = this.#runs[index]
    if (run === undefined || run.first >= offset) return index
    this.#runs.splice(index + 1, 0, { ...run, first: offset })
    run.last = offset - 1
    return index + 1
  }

  /** Returns the runs in a range, after splitting those that extend beyond it. */
  within({ first, last }: OffsetRange): readonly Run<Holder>[] {
    const from = this.#splitAt(first)
    const to = this.#splitAt(last + 1)
    return this.#runs.slice(from, to)
  }

  /** Removes finished runs, merges neighbors in the same state, and updates the totals. */
  #normalize(): void {
    const runs: Run<Holder>[] = []
    this.#started = 0
    this.#nextDeadlineMs = Infinity
    this.#hasDead = false
    let hasUnscanned = false
    for (const run of this.#runs) {
      if (run.isFinished || (run.isCanceled && run.lock === undefined)) continue
      if (run.isUnscanned) hasUnscanned = true
      else if (run.failures > 0 || !isAvailable(run)) this.#started += sizeOf(run)
      this.#nextDeadlineMs = Math.min(this.#nextDeadlineMs, run.notBeforeMs || Infinity)
      this.#hasDead ||= run.isDead
      const previous = runs.at(-1)
      if (previous?.last === run.first - 1 && hasSameState(previous, run)) previous.last = run.last
      else runs.push(run)
    }
    this.#runs = runs
    if (hasUnscanned || this.#unscanned.length > 0) this.#unscanned = runs.filter(({ isUnscanned }) => isUnscanned)
  }
}

/** Counts the records that `find` returns in the offsets [from, end), and stops at `limit`. */
export function countFound(find: Finder, from: number, end: number, limit: number): number {
  let count = 0
  for (let offset = from; offset < end && count < limit;) {
    const next = find(offset)
    if (next === undefined || next.first >= end) break
    offset = Math.min(next.last + 1, end)
    count += offset - next.first
  }
  return count
}

/** A stored lock never gets less than its first duration, on which its worker relies. */
export function renewedUntilMs({ stored }: Lock<unknown>, nowMs: number, lockDurationMs: number): number {
  return nowMs + Math.max(lockDurationMs, stored?.durationMs ?? 0)
}

function renewed<Holder>(lock: Lock<Holder>, renewal: Lock<Holder>, nowMs: number): Lock<Holder> {
  if (lock.stored === undefined) return renewal
  return { ...lock, expiresAtMs: renewedUntilMs(lock, nowMs, renewal.expiresAtMs - nowMs) }
}
