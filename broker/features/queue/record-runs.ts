// A run is a range of unfinished records that are in the same state. All times are on the monotonic clock.

import { assert } from '../../../src/lib/base/assert.ts'
import type { JobState } from '../../../src/lib/base/job-state.ts'
import type { UnfinishedRange } from '../../group/share/delivery-state.ts'
import type { StoredLock } from '../../group/share/stored-locks.ts'
import type { OffsetRange } from './share-types.ts'

/** The lock on the records of one acquisition. */
export interface Lock<Holder> {
  /** Undefined while a stored lock waits to be reclaimed. */
  holder: Holder | undefined
  readonly memberId?: string
  /** Infinity until the records are sent to the holder. */
  expiresAtMs: number
  /** The Unix time at which this leader sent the records. */
  startedAtMs?: number | undefined
  /** Set if the lock outlives its consumer and this leader. */
  readonly stored?: StoredLock | undefined
  /** True if the attempt does not count when the lock ends without an acknowledgement. */
  isBlameless?: boolean
}

export interface LockedRange<Holder> extends OffsetRange {
  readonly lock: Lock<Holder>
  readonly isCanceled: boolean
}

/** Consecutive unfinished records in the same state. */
export interface Run<Holder> {
  first: number
  last: number
  /** The number of failed deliveries, which excludes the one in progress. */
  failures: number
  lock: Lock<Holder> | undefined
  /** The end of the backoff, or 0. */
  notBeforeMs: number
  /** True if the last delivery ended without an acknowledgement, for example because the record crashed its consumer. */
  wasAbandoned: boolean
  /** True for a transaction marker or an empty batch. Each acquisition sets it, so it is not stored. */
  isGap: boolean
  isDead: boolean
  /** The error of the last failed delivery, and the member to which it was made. */
  reason: string
  worker: string
  /** The number of `failures` that were crashes which another record may have caused. */
  suspicion: number
  /** Undefined if the key has not been read, which only ordering requires. */
  keyHash: number | undefined
  /** True if the records have been deferred or have waited for a due time, and have not failed since. */
  isScheduled: boolean
  /** True if the scan has passed the records because they were unreadable, so that their due times are unknown. */
  isUnscanned: boolean
  /** True if the run is finished as soon as its lock ends, whatever the outcome. */
  isCanceled: boolean
  /** Marks the run for removal by `RecordStates.commit`. */
  isFinished: boolean
}

/** The reason of a dead job that has no content. */
export const RECORD_DELETED = 'the record was deleted from the log while the job was waiting'
const REASON_LENGTH_MAX = 1_024
export const REJECTED = 'Offset rejected by client.'
const LIMIT_REACHED = 'Offset delivery count exceeded the threshold.'

/** Returns [CLIENT_ID/]MEMBER_ID, because a member id alone means nothing once the member has left the group. */
export function workerName({ memberId = '', stored }: Lock<unknown>): string {
  const clientId = stored?.clientId.replaceAll('/', '_') ?? ''
  return clientId === '' && !memberId.includes('/') ? memberId : `${clientId}/${memberId}`
}

export function splitWorkerName(name: string): { readonly clientId: string; readonly memberId: string } {
  const slash = name.indexOf('/')
  return { clientId: name.slice(0, Math.max(slash, 0)), memberId: name.slice(slash + 1) }
}

export function sizeOf({ first, last }: OffsetRange): number {
  return last - first + 1
}

export function totalSize(ranges: readonly OffsetRange[]): number {
  return ranges.reduce((sum, range) => sum + sizeOf(range), 0)
}

export function isLocked<Holder>(run: Run<Holder>): run is Run<Holder> & LockedRange<Holder> {
  return run.lock !== undefined
}

export function newRun<Holder>(first: number, last: number): Run<Holder> {
  return {
    first,
    last,
    failures: 0,
    lock: undefined,
    notBeforeMs: 0,
    wasAbandoned: false,
    isGap: false,
    isDead: false,
    reason: '',
    worker: '',
    suspicion: 0,
    keyHash: undefined,
    isScheduled: false,
    isUnscanned: false,
    isCanceled: false,
    isFinished: false
  }
}

export function isAvailable({ isDead, isUnscanned, lock, notBeforeMs }: Run<unknown>): boolean {
  return lock === undefined && notBeforeMs === 0 && !isDead && !isUnscanned
}

export function fail(run: Run<unknown>, deliveryCountLimit: number, reason: string): void {
  assert(run.lock === undefined, 'an attempt must not count as failed before its lock ends')
  run.failures++
  run.isDead = run.failures >= deliveryCountLimit
  // If a gap stayed dead until retention deletes it, it would get a dead letter like a deleted record.
  run.isFinished = run.isDead && run.isGap
  run.isScheduled = false
  run.reason = reason.slice(0, REASON_LENGTH_MAX) || (run.isDead ? LIMIT_REACHED : '')
}

/** A Kafka consumer can fail a range with offsets that never had a record. Any other reason refers to a real job. */
export function isKnownJob(reason: string): boolean {
  return reason !== '' && reason !== REJECTED && reason !== LIMIT_REACHED
}

/** Makes records that are not locked dead, without counting an attempt. */
export function kill(run: Run<unknown>, reason: string): void {
  assert(run.lock === undefined, 'a job must not die while it is locked')
  run.isDead = true
  run.isUnscanned = false
  run.notBeforeMs = 0
  run.reason = reason
}

/** Handles offsets at which the log has no record. A scheduled or retrying job gets a dead letter. */
export function finishMissing(run: Run<unknown>): void {
  // An abandoned range can include offsets that never had a record.
  if (run.isScheduled || (isKnownJob(run.reason) && !run.wasAbandoned)) kill(run, RECORD_DELETED)
  else run.isFinished = true
}

export function hasSameState(a: Run<unknown>, b: Run<unknown>): boolean {
  return a.keyHash === b.keyHash && hasSameStateButKey(a, b)
}

function hasSameStateButKey(a: Run<unknown>, b: Run<unknown>): boolean {
  return (
    a.lock === b.lock &&
    a.failures === b.failures &&
    a.notBeforeMs === b.notBeforeMs &&
    a.wasAbandoned === b.wasAbandoned &&
    a.isGap === b.isGap &&
    a.isCanceled === b.isCanceled &&
    a.isDead === b.isDead &&
    a.isScheduled === b.isScheduled &&
    a.isUnscanned === b.isUnscanned &&
    a.suspicion === b.suspicion &&
    a.worker === b.worker &&
    a.reason === b.reason
  )
}

export function stateOf({ isDead, isScheduled, lock, notBeforeMs }: Run<unknown>): Exclude<JobState, 'blocked'> {
  if (isDead) return 'dead'
  if (lock !== undefined) return 'running'
  return notBeforeMs === 0 ? 'ready' : isScheduled ? 'scheduled' : 'retrying'
}

/** `wallToMonotonicMs` is the difference between the monotonic clock and Unix time. */
export function loadRuns<Holder>(range: UnfinishedRange, wallToMonotonicMs: number): readonly Run<Holder>[] {
  const run = loadRun<Holder>(range, wallToMonotonicMs)
  if (range.keyHashes === undefined || range.keyHashes.length === 1) return [run]
  return range.keyHashes.map((keyHash, index) => ({
    ...run,
    first: run.first + index,
    last: run.first + index,
    keyHash
  }))
}

/** Under ordering, each record is a run of its own. Neighbors that differ only in their key are stored as one range. */
export function storeRuns(runs: readonly Run<unknown>[], wallToMonotonicMs: number): readonly UnfinishedRange[] {
  const isKeyedRecord = ({ first, keyHash, last }: Run<unknown>) => first === last && keyHash !== undefined
  const ranges: UnfinishedRange[] = []
  for (let index = 0; index < runs.length;) {
    const run = runs[index++]!
    const keyHashes = run.keyHash === undefined ? undefined : [run.keyHash]
    let { last } = run
    for (; index < runs.length && isKeyedRecord(run); index++, last++) {
      const next = runs[index]!
      if (next.first !== last + 1 || !isKeyedRecord(next) || !hasSameStateButKey(run, next)) break
      keyHashes!.push(next.keyHash!)
    }
    ranges.push(storeRun(run, { last, keyHashes }, wallToMonotonicMs))
  }
  return ranges
}

function loadRun<Holder>(range: UnfinishedRange, wallToMonotonicMs: number): Run<Holder> {
  const { deliveryCount, lock, notBeforeMs } = range
  return {
    ...newRun<Holder>(range.first, range.last),
    failures: deliveryCount,
    // The records of a stored lock may never have been sent.
    lock: lock && {
      holder: undefined,
      memberId: lock.memberId,
      expiresAtMs: Infinity,
      stored: lock,
      isBlameless: true
    },
    notBeforeMs: notBeforeMs === 0 ? 0 : Math.max(notBeforeMs + wallToMonotonicMs, 0),
    // Format 0 does not store how the last delivery ended, but only a release leads to a backoff.
    wasAbandoned: range.wasAbandoned ?? (notBeforeMs === 0 && deliveryCount > 0),
    suspicion: range.suspicion ?? 0,
    isDead: range.isDead,
    reason: range.reason,
    worker: range.worker ?? '',
    keyHash: range.keyHashes?.[0],
    isScheduled: range.isScheduled === true,
    isUnscanned: range.isUnscanned === true,
    isCanceled: range.isCanceled === true
  }
}

function storeRun(
  run: Run<unknown>,
  { keyHashes, last }: Pick<UnfinishedRange, 'keyHashes' | 'last'>,
  wallToMonotonicMs: number
): UnfinishedRange {
  return {
    first: run.first,
    last,
    deliveryCount: run.failures,
    lock: run.lock?.stored,
    notBeforeMs: run.notBeforeMs === 0 ? 0 : run.notBeforeMs - wallToMonotonicMs,
    wasAbandoned: run.wasAbandoned || run.failures > 0 ? run.wasAbandoned : undefined,
    suspicion: run.suspicion || undefined,
    isDead: run.isDead,
    reason: run.reason,
    worker: run.worker,
    keyHashes,
    isScheduled: run.isScheduled || undefined,
    isUnscanned: run.isUnscanned || undefined,
    isCanceled: run.isCanceled || undefined
  }
}
