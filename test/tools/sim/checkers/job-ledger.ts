// Accounts for every job that was ever committed (Q14). A loss of records makes a partition reuse offsets, and a loss of
// the queue's state repeats jobs. This checker identifies jobs by their record ids, so it stays valid after both.

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import type { DataLoss } from '../../../../src/lib/metadata/data-loss.ts'
import type { CommittedLog, LoggedRecord, LoggedTransaction } from './committed-log.ts'
import type { JobHistories } from './job-histories.ts'

type PartitionId = Pick<DataLoss, 'partition' | 'topicId'>
type LostRange = PartitionId & Pick<DataLoss, 'fromOffset' | 'leaderEpoch' | 'toOffset'>

/** The position of a job's record or letter, or of the marker of its transaction. */
interface Written extends PartitionId {
  readonly offset: number
  readonly atMs: number
}

interface Job extends LoggedRecord {
  readonly committedMs: number
  readonly written: Written[]
}

export class JobLedger {
  readonly #histories: JobHistories
  /** In the order of their commits. */
  readonly #jobs = new Map<CommittedLog, Job[]>()
  readonly #open = new Map<string, { readonly transaction: LoggedTransaction; readonly jobs: Job[] }>()
  readonly #settled = new Set<string>()
  #listed: ReadonlySet<string> = new Set()
  readonly #losses = new Map<string, LostRange & { readonly atMs: number }>()

  constructor(histories: JobHistories) {
    this.#histories = histories
  }

  /** Pass `producerId` only for a transactional record. */
  committed(log: CommittedLog, record: Omit<LoggedRecord, 'transaction'>, producerId?: number): void {
    const open = producerId === undefined ? undefined : this.#transactionOf(log, producerId)
    const written = this.#written(log.identity, record.offset)
    const job = { ...record, transaction: open?.transaction, committedMs: written.atMs, written: [written] }
    open?.jobs.push(job)
    getOrCreate(this.#jobs, log, () => []).push(job)
  }

  /** Continues the account of `original` in its restored copy. A job that may have finished by `pointMs` is not owed. */
  inherit(source: JobLedger, original: CommittedLog, log: CommittedLog, pointMs: number): void {
    const jobs = getOrCreate(this.#jobs, log, () => [])
    for (const job of source.#jobs.get(original) ?? []) {
      const record = log.records.get(job.offset)
      if (record === undefined) continue
      jobs.push({ ...job, ...record, written: [] })
      const isFinished = source.#histories.of(original, job.offset).firstFinishMs < pointMs
      if (isFinished || !source.#isOwed(original, job) || source.#isRecordedAsLost(original, job)) this.settled(job.id)
    }
  }

  decided(log: CommittedLog, offset: number, producerId: number, outcome: 'COMMIT' | 'ABORT'): void {
    const { jobs, transaction } = this.#transactionOf(log, producerId)
    transaction.outcome = outcome
    for (const { written } of jobs) written.push(this.#written(log.identity, offset))
    this.#open.delete(keyOf(log, producerId))
  }

  letterAppended(log: CommittedLog, offset: number, letter: PartitionId & { readonly offset: number }): void {
    this.#latestAt(log, offset)?.written.push(this.#written(letter, letter.offset))
  }

  /** Reports that a client has processed the job, or has read its payload in the dead-letter topic after the faults. */
  settled(id: string): void {
    this.#settled.add(id)
  }

  settledAt(log: CommittedLog, offset: number): void {
    const job = this.#latestAt(log, offset)
    if (job !== undefined) this.settled(job.id)
  }

  /** Reports all jobs that are listed with their payloads, as dead or as scheduled beyond the run. */
  listed(ids: ReadonlySet<string>): void {
    this.#listed = ids
  }

  /** Reports a loss of records, in which -1 is an unknown offset. It does not cover the records that reuse its offsets. */
  recordsLost(loss: LostRange): void {
    const key = `${loss.topicId} ${loss.partition} ${loss.leaderEpoch}`
    const known = this.#losses.get(key)
    if (known?.fromOffset === loss.fromOffset && known.toOffset === loss.toOffset) return
    // The leader of an epoch can accept further losses. An open end only stands for what its election has lost.
    const atMs =
      known !== undefined && loss.toOffset < 0 && loss.fromOffset >= known.fromOffset
        ? known.atMs
        : this.#histories.nowMs()
    this.#losses.set(key, { ...loss, atMs })
  }

  /** Describes a job that is not accounted for, or returns undefined if there is none. */
  missing(): string | undefined {
    for (const [log, jobs] of this.#jobs) {
      for (const job of log.isDeleted ? [] : jobs) {
        if (this.#settled.has(job.id) || this.#listed.has(job.id) || !this.#isOwed(log, job)) continue
        if (this.#isRecordedAsLost(log, job)) continue
        return `Q14: a job is neither finished, listed nor in a recorded loss: ${job.id} at ${log.name}@${job.offset}`
      }
    }
    return undefined
  }

  #isOwed(log: CommittedLog, job: Job): boolean {
    const hold = this.#histories.holdOf(log)
    if (!this.#histories.isVisible(job)) return false
    if (job.committedMs > hold.sinceMs) return true
    if (hold.beganAfter(job.offset)) return false
    if (!log.identity.mayBeCompacted) return true
    const supersedes = (other: Job) =>
      other.key === job.key && other.offset > job.offset && other.committedMs <= hold.sinceMs
    return job.value !== null && job.transaction?.outcome !== 'ABORT' && !this.#jobs.get(log)!.some(supersedes)
  }

  #isRecordedAsLost(log: CommittedLog, { committedMs, offset, written }: Job): boolean {
    if (this.#histories.holdOf(log).isRecordedAsLost(offset, committedMs)) return true
    return [...this.#losses.values()].some(({ atMs, fromOffset, partition, toOffset, topicId }) =>
      written
        .filter((one) => one.topicId === topicId && one.partition === partition && one.atMs <= atMs)
        .some((one) => one.offset >= fromOffset && (toOffset < 0 || one.offset < toOffset))
    )
  }

  #transactionOf(log: CommittedLog, producerId: number) {
    return getOrCreate(this.#open, keyOf(log, producerId), () => ({
      transaction: { outcome: 'open' as const },
      jobs: []
    }))
  }

  #latestAt(log: CommittedLog, offset: number): Job | undefined {
    return this.#jobs.get(log)?.findLast((job) => job.offset === offset)
  }

  #written({ partition, topicId }: PartitionId, offset: number): Written {
    return { topicId, partition, offset, atMs: this.#histories.nowMs() }
  }
}

function keyOf({ identity, name }: CommittedLog, producerId: number): string {
  return `${identity.topicId} ${name} ${producerId}`
}
