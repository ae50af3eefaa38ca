// What is known about each job of a queue. The checkers of the queue share it.

import { getOrCreate } from '../../../../src/base/maps.ts'
import { isCommitted, type CommittedLog, type LoggedRecord } from './committed-log.ts'
import type { ReaderGuarantees } from './reader-checker.ts'

/** The lock of one member on one offset. The caller keeps `expiresMs` up to date. */
export interface RecordLock {
  readonly member: string
  readonly leaderEpoch: number
  /** True if the lock outlives its leader. */
  readonly isStored?: boolean
  /** The earliest time at which the leader can have granted the lock. */
  readonly acquiredMs: number
  /** The earliest time at which the lock can end. It is 0 once the member has settled the record or given it up. */
  expiresMs: number
}

export class JobHistory {
  locks: RecordLock[] = []
  /** The number of confirmed acquisitions that no client has received. */
  undelivered = 0
  lastAcquiredMs = -1
  /** The last time at which a redrive, or an operator's retry, may have revived the dead job. */
  lastRequeuedMs = -1
  /** The last time at which an operator may have retried the job, in any state. */
  lastRetriedMs = -1
  retriesInProgress = 0
  /** The last time at which a leader appended a letter, which need not have been replicated. */
  lastLetterMs = -1
  firstLetterMs = Infinity
  /** The first time at which an accept or a cancellation was sent. */
  firstFinishMs = Infinity
  /** The accepts that may have taken effect. */
  readonly accepts = new Set<{ readonly sentMs: number }>()
  /** The time at which an accept or a cancellation was confirmed. */
  acceptedMs = Infinity
  /** True once a client has processed the job, whatever became of its accept. */
  wasProcessed = false
  /** True if an operator, or the cluster from which the job came, may have finished it. */
  mayBeCanceled = false
  /** True if a leader has confirmed the record's rejection, and no redrive can have undone it. */
  isRejected = false
  /** True if a client has read the job's letter. */
  isDeadLetter = false
  /** The state in which the latest listing shows the job, if it can stay in that state beyond the run. */
  listedAs: 'dead' | 'scheduled' | undefined

  /** True if the job may be accepted or canceled. An accept has had no effect if an acquisition followed it. */
  get mayBeFinished(): boolean {
    return this.mayBeCanceled || [...this.accepts].some(({ sentMs }) => sentMs >= this.lastAcquiredMs)
  }

  get mayBeDead(): boolean {
    return this.lastLetterMs > this.lastAcquiredMs
  }

  /** The last time at which an operator may have made the job due. */
  get lastHastenedMs(): number {
    return Math.max(this.lastRequeuedMs, this.lastRetriedMs)
  }
}

export class JobHistories {
  /** A live array, to which the caller adds new partitions. */
  readonly logs: readonly CommittedLog[]
  readonly nowMs: () => number
  readonly fail: (what: string) => void
  readonly #isolation: ReaderGuarantees['isolation']
  readonly #jobs = new Map<CommittedLog, Map<number, JobHistory>>()

  constructor(
    logs: readonly CommittedLog[],
    isolation: ReaderGuarantees['isolation'],
    nowMs: () => number,
    fail: (what: string) => void
  ) {
    this.logs = logs
    this.#isolation = isolation
    this.nowMs = nowMs
    this.fail = fail
  }

  /** Returns the known jobs of a partition, keyed by offset. */
  in(log: CommittedLog): Map<number, JobHistory> {
    return getOrCreate(this.#jobs, log, () => new Map<number, JobHistory>())
  }

  of(log: CommittedLog, offset: number): JobHistory {
    return getOrCreate(this.in(log), offset, () => new JobHistory())
  }

  /** Returns undefined for an offset that a leader may lock without delivering anything, such as a compacted one. */
  recordAt(log: CommittedLog, offset: number): LoggedRecord | undefined {
    const record = log.records.get(offset)
    return record !== undefined && this.isVisible(record) && !isCompactable(log, record) ? record : undefined
  }

  isVisible(record: LoggedRecord): boolean {
    return this.#isolation === 'read_uncommitted' || isCommitted(record)
  }

  /** True if the group must process the record, because nothing can have removed it. */
  isRequired(log: CommittedLog, record: LoggedRecord): boolean {
    return !log.isDeleted && this.isVisible(record) && record.offset >= log.startOffset && !isCompactable(log, record)
  }
}

export function isCompactable(log: CommittedLog, record: LoggedRecord): boolean {
  return log.identity.mayBeCompacted && (record.value === null || log.latestCommitted(record.key) !== record)
}
