// What is known about each job of a queue. The checkers of the queue share it.

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { isCommitted, type CommittedLog, type LoggedRecord } from './committed-log.ts'
import { isCompactableBefore, JobHold } from './job-hold.ts'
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
  /** The first time at which a letter was appended without a copy, because the record had been deleted. */
  withoutCopySinceMs = Infinity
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
  /** True if a client has read a letter with the job's payload. */
  hasCopy = false
  /** True if the job was settled in a state that the queue no longer has, so that cleanup was free to remove it. */
  wasReleased = false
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
  /** The names of the partitions that have lost committed records, whose histories are therefore outdated. */
  lossy: ReadonlySet<string> = new Set()
  /** True if the partition with the delivery state, or one with dead letters, has lost committed records. */
  hasLostState = () => false
  readonly #holds = new Map<CommittedLog, JobHold>()
  readonly #heldTopicIds = new Set<string>()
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

  get checkedLogs(): readonly CommittedLog[] {
    return this.logs.filter(({ isDeleted, name }) => !isDeleted && !this.lossy.has(name))
  }

  /** Reports that the queue has stored a state that holds the topic, including partitions that are added later. */
  holdTopic(topicId: string): void {
    this.#heldTopicIds.add(topicId)
    for (const log of this.logs) if (log.identity.topicId === topicId) this.holdOf(log).begin(this.nowMs())
  }

  holdOf(log: CommittedLog): JobHold {
    return getOrCreate(this.#holds, log, () => {
      const hold = new JobHold(log)
      if (this.#heldTopicIds.has(log.identity.topicId)) hold.begin(this.nowMs())
      return hold
    })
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
    return record !== undefined && this.isVisible(record) && !this.mayBeCompacted(log, record) ? record : undefined
  }

  isVisible(record: LoggedRecord): boolean {
    return this.#isolation === 'read_uncommitted' || isCommitted(record)
  }

  mayBeCompacted(log: CommittedLog, record: LoggedRecord): boolean {
    if (this.#wasReleased(log, record)) return isCompactableBefore(log, record, Infinity)
    return this.holdOf(log).mayBeCompacted(record)
  }

  /** False if cleanup may have removed the record while the queue did not hold it. */
  isProtected(log: CommittedLog, record: LoggedRecord): boolean {
    if (record.offset < log.startOffset && this.#wasReleased(log, record)) return false
    return !this.holdOf(log).beganAfter(record.offset) && !this.mayBeCompacted(log, record)
  }

  /** True if the group must process the record, or record its loss. */
  isOwed(log: CommittedLog, record: LoggedRecord): boolean {
    return !log.isDeleted && this.isVisible(record) && this.isProtected(log, record)
  }

  /** True if the group must process the record, whatever retention and compaction would remove. */
  isRequired(log: CommittedLog, record: LoggedRecord): boolean {
    return this.isOwed(log, record) && !this.holdOf(log).isGivenUp(record.offset)
  }

  /** True if the record is the only copy of a required job that is certainly unfinished. */
  needsRecord(log: CommittedLog, record: LoggedRecord): boolean {
    const job = this.of(log, record.offset)
    return job.lastLetterMs < 0 && !job.mayBeFinished && this.isRequired(log, record)
  }

  /** A letter from before the hold may be from feature level 2, which cannot redrive a job without its record. */
  #wasReleased(log: CommittedLog, { offset }: LoggedRecord): boolean {
    const job = this.of(log, offset)
    if (Math.min(job.firstFinishMs, job.firstLetterMs) < Infinity && this.hasLostState()) return true
    return job.wasReleased || job.firstLetterMs < this.holdOf(log).sinceMs
  }
}
