// Checks one share group against the partition histories (Q1 to Q3). Deliveries, accepts and dead letters are reported
// by clients. Locks are reported by the leaders, because a client cannot tell when a lock began or when it was lost.

import type { CommittedLog, LoggedRecord } from './committed-log.ts'
import type { JobHistories, RecordLock } from './job-histories.ts'
import type { JobLedger } from './job-ledger.ts'
import type { ReadRecord } from './reader-checker.ts'

/** `refused` means that the accept had no effect. After any other error, its outcome remains unknown. */
export type AcceptResult = 'confirmed' | 'refused'

export interface QueueDelivery {
  /** Undefined if the record may also belong to a re-created topic. */
  readonly log: CommittedLog | undefined
  /** Reports that the client accepts the record. Returns the function to call with the result. */
  accept(): (result: AcceptResult) => void
}

export class QueueHistory {
  readonly #jobs: JobHistories
  readonly #ledger: JobLedger | undefined
  readonly #nowMs: () => number
  readonly #fail: (what: string) => void
  readonly #confirmed = new WeakSet<RecordLock>()

  constructor(jobs: JobHistories, ledger?: JobLedger) {
    this.#ledger = ledger
    this.#jobs = jobs
    this.#nowMs = jobs.nowMs
    this.#fail = jobs.fail
  }

  /**
   * Reports a new lock. Returns the function to call once the leader may send the record. Until then, the lock violates
   * nothing, because a former leader can acquire records from outdated state.
   */
  acquired(log: CommittedLog, offset: number, lock: RecordLock): () => void {
    const history = this.#jobs.of(log, offset)
    const isLive = ({ expiresMs }: RecordLock) => expiresMs > this.#nowMs()
    history.locks = history.locks.filter(isLive)
    const isRival = ({ isStored, leaderEpoch }: RecordLock) => isStored === true || leaderEpoch >= lock.leaderEpoch
    const rivals = isLive(lock) ? history.locks.filter(isRival) : []
    const { acceptedMs } = history
    history.locks.push(lock)
    return () => {
      const what = `${lock.member} acquired ${log.name}@${offset} at ${lock.acquiredMs.toFixed(3)} ms`
      const rival = rivals.find((other) => this.#confirmed.has(other))
      if (rival !== undefined) this.#fail(`Q2: a record is held by two members: ${what}, while ${rival.member} held it`)
      if (acceptedMs < lock.acquiredMs) {
        this.#fail(
          `Q3: an accepted record is acquired again: ${what}, but it was accepted at ${acceptedMs.toFixed(3)} ms`
        )
      }
      this.#confirmed.add(lock)
      history.undelivered++
      history.lastAcquiredMs = Math.max(history.lastAcquiredMs, lock.acquiredMs)
    }
  }

  /** Reports a record that a client has received. Workers do not know its `topicId`. */
  delivered(member: string, read: ReadRecord, topicId?: string): QueueDelivery {
    const { id, offset, partition, topic } = read
    const what = `${id} at ${topic}-${partition}@${offset}`
    // A producer's retry can write the same record at the same offset of a re-created topic.
    const logs = this.#logsOf(read, topicId).filter((log) => isSame(log.records.get(offset), read))
    const histories = logs.map((log) => this.#jobs.of(log, offset)).filter(({ undelivered }) => undelivered > 0)
    if (logs.length === 0) this.#fail(`Q1: ${member} received a record that was never replicated: ${what}`)
    else if (!logs.some((log) => this.#jobs.isVisible(log.records.get(offset)!))) {
      this.#fail(`Q1: ${member} received a record that is not committed: ${what}`)
    } else if (histories.length === 0) this.#fail(`Q2: ${member} received a record without a confirmed lock: ${what}`)
    const certain = histories.length === 1 ? histories[0] : undefined
    if (certain !== undefined) certain.undelivered--
    const receivedMs = this.#nowMs()
    return {
      log: logs.length === 1 ? logs[0] : undefined,
      accept: () => {
        this.#ledger?.settled(id)
        const accept = { sentMs: this.#nowMs() }
        for (const history of histories) {
          history.accepts.add(accept)
          history.wasProcessed = true
          history.firstFinishMs = Math.min(history.firstFinishMs, accept.sentMs)
        }
        return (result) => {
          if (result === 'refused') for (const { accepts } of histories) accepts.delete(accept)
          else if (certain !== undefined && certain.lastRequeuedMs < receivedMs) {
            certain.acceptedMs = Math.min(certain.acceptedMs, this.#nowMs())
          }
        }
      }
    }
  }

  /**
   * Reports an accept that a leader receives, because a worker may accept a job that it has processed before without
   * running it again. Returns the function to call if the leader refuses the accept.
   */
  acceptRepeated(log: CommittedLog, offset: number): () => void {
    const { accepts, wasProcessed } = this.#jobs.of(log, offset)
    const accept = { sentMs: this.#nowMs() }
    if (wasProcessed) accepts.add(accept)
    return () => accepts.delete(accept)
  }

  /** Reports that a member has rejected a record while it held the lock, and that the leader has confirmed this. */
  rejected(log: CommittedLog, offset: number, lock: RecordLock): void {
    const history = this.#jobs.of(log, offset)
    history.isRejected ||= history.lastRequeuedMs < lock.acquiredMs
  }

  /** Reports a record of the dead-letter topic. `letter` has the position of the original, and the letter's content. */
  deadLetter(letter: ReadRecord, topicId: string): void {
    const { offset, partition, topic } = letter
    const what = `${topic}-${partition}@${offset}`
    const [log] = this.#logsOf(letter, topicId)
    const record = log?.records.get(offset)
    if (log === undefined || record === undefined || !this.#jobs.isVisible(record)) {
      return this.#fail(`Q1: a dead letter has no original that the group may read: ${what}`)
    }
    const isEmpty = letter.id === '' && letter.key === '' && letter.value === null
    if (!isSame(record, letter) && (!isEmpty || this.#jobs.isRequired(log, record))) {
      return this.#fail(`Q1: a dead letter differs from its original: ${what} has ${JSON.stringify(letter)}`)
    }
    this.#jobs.of(log, offset).isDeadLetter = true
    this.#jobs.of(log, offset).hasCopy ||= !isEmpty
  }

  /** Reports a redrive. A dead letter can be written twice, so a redrive may also repeat an accepted record. */
  requeued(log: CommittedLog, offset: number): void {
    const history = this.#jobs.of(log, offset)
    history.lastRequeuedMs = this.#nowMs()
    history.acceptedMs = Infinity
    history.isRejected = false
  }

  /** Reports that an operator's retry may take effect now. */
  retried(log: CommittedLog, offset: number): void {
    const history = this.#jobs.of(log, offset)
    history.lastRetriedMs = this.#nowMs()
    if (history.mayBeDead) this.requeued(log, offset)
  }

  /** Reports that an operator cancels a job. Returns the function to call if the leader confirms this. */
  canceling(log: CommittedLog, offset: number): () => void {
    const history = this.#jobs.of(log, offset)
    const startMs = this.#nowMs()
    this.#ledger?.settledAt(log, offset)
    history.mayBeCanceled = true
    history.firstFinishMs = Math.min(history.firstFinishMs, startMs)
    return () => {
      if (history.lastRequeuedMs < startMs) history.acceptedMs = Math.min(history.acceptedMs, this.#nowMs())
    }
  }

  /** Reports the start of a redrive that will be completed. The known dead letters no longer finish their records. */
  redriving(): void {
    for (const log of this.#jobs.logs) {
      for (const history of this.#jobs.in(log).values()) {
        history.isRejected &&= !history.isDeadLetter
        history.isDeadLetter = false
      }
    }
  }

  /** Describes a record that is neither accepted nor a dead letter, or returns undefined if there is none. */
  unfinished(): string | undefined {
    for (const log of this.#jobs.checkedLogs) {
      for (const record of log.records.values()) {
        const history = this.#jobs.of(log, record.offset)
        const { isDeadLetter, isRejected, lastAcquiredMs } = history
        if (history.mayBeCanceled || history.listedAs === 'scheduled') continue
        // A rejected record gets a dead letter even if a trim deletes it first.
        if (isRejected && !isDeadLetter && !this.#jobs.mayBeCompacted(log, record)) {
          return `Q1: a rejected record has no dead letter: ${record.id} at ${log.name}@${record.offset}`
        }
        if (isDeadLetter || history.mayBeFinished || !this.#jobs.isRequired(log, record)) continue
        const last = lastAcquiredMs < 0 ? 'never acquired' : `last acquired at ${lastAcquiredMs.toFixed(3)} ms`
        return `Q1: a record is neither accepted nor a dead letter: ${record.id} at ${log.name}@${record.offset}, ${last}`
      }
    }
    return undefined
  }

  #logsOf({ partition, topic }: ReadRecord, topicId: string | undefined): readonly CommittedLog[] {
    return this.#jobs.logs.filter(
      ({ identity }) =>
        identity.topic === topic &&
        identity.partition === partition &&
        identity.topicId === (topicId ?? identity.topicId)
    )
  }
}

function isSame(record: LoggedRecord | undefined, { id, key, value }: ReadRecord): boolean {
  return record?.id === id && record.key === key && record.value === value
}
