// Checks the records delivered to one reader, or to a whole consumer group, against the partition histories.

import { isCommitted, type CommittedLog, type LoggedRecord } from './committed-log.ts'

export interface ReadRecord extends Pick<LoggedRecord, 'offset' | 'id' | 'key' | 'value'> {
  readonly topic: string
  readonly partition: number
}

export interface ReaderGuarantees {
  readonly isolation: 'read_committed' | 'read_uncommitted'
  readonly delivery: 'exactly-once' | 'at-least-once' | 'at-most-once'
}

/** Expects the reader to start at the beginning of every partition, including partitions created later. */
export class ReaderChecker {
  readonly #name: string
  readonly #logs: readonly CommittedLog[]
  readonly #rules: ReaderGuarantees
  readonly #fail: (what: string) => void
  readonly #positions = new Map<CommittedLog, number>()
  readonly #restarts = new Map<CommittedLog, number>()
  /** The epoch of the leader that has rejected the reader's position as deleted, until the reader has a new one. */
  readonly #deletedIn = new Map<CommittedLog, number>()
  readonly #delivered = new Set<LoggedRecord>()

  /** `logs` is a live array to which the caller adds new partitions. */
  constructor(name: string, logs: readonly CommittedLog[], rules: ReaderGuarantees, fail: (what: string) => void) {
    this.#name = name
    this.#logs = logs
    this.#rules = rules
    this.#fail = fail
  }

  see(read: ReadRecord): void {
    const { id, key, offset, partition, topic, value } = read
    // If a topic was deleted and re-created, a retry may have written the same record to the new topic at the same
    // offset as in the old one.
    const candidates = this.#logs.filter(({ identity, records }) => {
      const record = identity.topic === topic && identity.partition === partition ? records.get(offset) : undefined
      return record?.id === id && record.key === key && record.value === value
    })
    if (candidates.length === 0) {
      return this.#fail(
        `W3: ${this.#name} received a record that was never replicated: ${id} at ${topic}-${partition}@` +
          String(offset)
      )
    }
    const problems = candidates.map((log) => this.#take(log, log.records.get(offset)!, candidates.length > 1))
    if (!problems.includes(undefined)) this.#fail(problems.at(-1)!)
  }

  #take(log: CommittedLog, record: LoggedRecord, mayRepeat: boolean): string | undefined {
    const { delivery, isolation } = this.#rules
    const what = `${record.id} at ${log.name}@${record.offset}`
    if (isolation === 'read_committed' && !isCommitted(record)) {
      return `W3: ${this.#name} received a record whose transaction is ${record.transaction!.outcome}: ${what}`
    }
    if (delivery === 'exactly-once' && record.offset < this.#position(log)) this.#allowRestart(log)
    const isRepeated =
      delivery === 'at-most-once'
        ? this.#delivered.has(record)
        : delivery === 'exactly-once' && record.offset < this.#position(log)
    if (isRepeated && !mayRepeat) return `W5: ${this.#name} received a record twice or out of order: ${what}`
    if (delivery === 'at-most-once') this.#delivered.add(record)
    return this.#moveTo(log, record.offset, record.offset + 1)
  }

  /** A consumer without a group that has moved on to a successor reads an undeleted topic from its start again. */
  #allowRestart(log: CommittedLog): void {
    const restarts = this.#restarts.get(log) ?? 0
    const undeletes = log.deletions - Number(log.isDeleted)
    if (restarts >= Math.min(log.successors, undeletes)) return
    this.#restarts.set(log, restarts + 1)
    this.#positions.delete(log)
  }

  /**
   * Advances the reader's position to `offset`. A reader can advance without receiving records, for example by skipping
   * aborted batches.
   */
  reach(log: CommittedLog, offset: number): void {
    const problem = this.#moveTo(log, offset, offset)
    if (problem !== undefined) this.#fail(problem)
  }

  /**
   * Checks an offset reset after the leader of `leaderEpoch` has reported `offset` as out of range. A client that sends
   * no epoch (-1) cannot recognize a former leader, so it may receive records again.
   */
  reset(log: CommittedLog, offset: number, leaderEpoch: number): void {
    if (leaderEpoch < 0 && this.#rules.delivery === 'exactly-once') this.#positions.delete(log)
    if (offset < log.startOffset) this.#deletedIn.set(log, leaderEpoch)
    if (leaderEpoch < log.leaderEpoch || offset < log.startOffset || offset > log.endOffset) return
    this.#fail(`W8: a leader reports a valid offset as out of range: ${log.name}@${offset} in epoch ${leaderEpoch}`)
  }

  /**
   * Notes the log start offset to which the reader seeks after a reset. As in Kafka, a failover can undo a deletion that
   * the followers had not copied yet, so a later leader may send the reader back. The same leader must not.
   */
  restart(log: CommittedLog, startOffset: number, leaderEpoch: number): void {
    const isUndone = leaderEpoch > (this.#deletedIn.get(log) ?? Infinity) && startOffset < this.#position(log)
    this.#deletedIn.delete(log)
    if (isUndone) this.#positions.set(log, startOffset)
  }

  /** Checks the offset at which, according to the leader of `leaderEpoch`, the epoch of the reader's position ends. */
  validated(log: CommittedLog, position: number, epochEndOffset: number, leaderEpoch: number): void {
    if (leaderEpoch < log.leaderEpoch || epochEndOffset >= position || position <= log.startOffset) return
    this.#fail(
      `W9: ${this.#name} has read ${log.name} up to ${position}, but the leader of epoch ${leaderEpoch} reports a ` +
        `truncation to ${epochEndOffset}`
    )
  }

  #moveTo(log: CommittedLog, skippedEnd: number, position: number): string | undefined {
    const skipped = this.#firstUnread(log, skippedEnd)
    if (skipped !== undefined) {
      return `W4: ${this.#name} skipped a committed record: ${skipped.id} at ${log.name}@${skipped.offset}`
    }
    this.#positions.set(log, Math.max(this.#position(log), position))
    return undefined
  }

  #position(log: CommittedLog): number {
    return this.#positions.get(log) ?? 0
  }

  #firstUnread(log: CommittedLog, end?: number): LoggedRecord | undefined {
    return this.#rules.delivery === 'at-most-once' ? undefined : log.firstRequired(this.#position(log), end)
  }

  /**
   * Looks for a record in `topics` that the reader should have received but has not. Returns a description of that
   * record, or undefined if there is none.
   */
  unread(topics: readonly string[]): string | undefined {
    for (const log of this.#logs) {
      const record = log.isDeleted || !topics.includes(log.identity.topic) ? undefined : this.#firstUnread(log)
      if (record !== undefined) return `${this.#name} has not received ${record.id} at ${log.name}@${record.offset}`
    }
    return undefined
  }
}

/**
 * Looks for a deleted key that still has a value in `records`, and returns a description of it. The caller must pass
 * the records from a read of the whole log.
 */
export function revivedKey(
  log: CommittedLog,
  records: readonly Pick<ReadRecord, 'key' | 'offset' | 'value'>[]
): string | undefined {
  for (const [key, { offset, value }] of new Map(records.map((record) => [record.key, record]))) {
    const latest = log.latestCommitted(key)
    if (value !== null && latest?.value === null) {
      return `key ${key} of ${log.name} still has the value from offset ${offset}, but was deleted at ${latest.offset}`
    }
  }
  return undefined
}
