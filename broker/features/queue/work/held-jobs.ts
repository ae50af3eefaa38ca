// The jobs that one worker has in one partition, at the partition's leader. It reclaims, renews and settles their locks.
// A job's id identifies one delivery, so that a late settlement cannot affect a later delivery of the same record.

import { sleep } from '../../../../src/lib/base/async.ts'
import { ErrorCode, isRetriable, ok, type Fault, type Result } from '../../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../../src/lib/base/principal.ts'
import type { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import type { Clock } from '../../../../src/lib/ports.ts'
import type { JobClaim, RelayPartition } from '../../../../src/lib/rpc/messages.ts'
import { JOB_NOT_HELD, OUTCOME_UNKNOWN } from '../../../../src/lib/rpc/work-protocol.ts'
import type { Acknowledgement, Acquisition, OffsetRange, PartitionId, ShareConsumer } from '../share-types.ts'

/** The delay before a partition is tried again after an error, such as a leadership that has not begun yet. */
export const RETRY_MS = 50

export type Outcome = Omit<Acknowledgement, 'first' | 'last'>

export interface HeldJob {
  readonly id: number
  readonly list: HeldJobs
  readonly offset: number
  /** 0 if the lock is not stored, and so cannot be reclaimed. */
  readonly lockId: number
  durationMs: number
  /** The monotonic time of the acquisition, or of the latest renewal. */
  renewedMs: number
  /** False until the job has been sent to the worker's broker. */
  isSent: boolean
  outcome: Outcome | undefined
  /** True if the outcome may have been stored although it was not confirmed. */
  isInDoubt: boolean
  isRenewalRefused: boolean
}

/** What the partitions of one worker share. */
export interface JobHolder {
  readonly clock: Clock
  readonly boundary: ErrorBoundary
  readonly consumer: ShareConsumer
  readonly principal: Principal
  readonly stream: number
  /** The unsettled jobs of all partitions, by id. */
  readonly jobs: Map<number, HeldJob>
  nextId(): number
  settled(id: number, error: Fault | undefined): void
  renewed(id: number, untilMs: number): void
  lost(id: number): void
  canceled(id: number): void
}

const RENEW: Outcome = { type: 'renew' }
const RETURN: Outcome = { type: 'return' }

export class HeldJobs {
  readonly partition: RelayPartition
  readonly #holder: JobHolder
  /** Includes the jobs that wait to be reclaimed, or for the result of their settlement. */
  readonly #jobs = new Set<HeldJob>()
  /** The latest delivery of each offset in the loaded share partition. */
  readonly #byOffset = new Map<number, HeldJob>()
  /** Increases when the share partition closes, which makes the calls in progress obsolete. */
  #generation = 0
  #isReclaimed = false

  constructor(holder: JobHolder, partition: RelayPartition) {
    this.#holder = holder
    this.partition = partition
  }

  /** True if `reclaim` must succeed before the next acquisition. A broker of release 0.3 sends no epoch. */
  get mustReclaim(): boolean {
    return !this.#isReclaimed && this.partition.epoch !== undefined
  }

  addAcquired({ lock, ranges }: Acquisition): readonly HeldJob[] {
    const nowMs = this.#holder.clock.monotonicMs()
    const added: HeldJob[] = []
    for (const { first, last } of ranges) {
      for (let offset = first; offset <= last; offset++) {
        const job = this.#add(this.#holder.nextId(), offset, lock?.id ?? 0)
        job.durationMs = lock?.durationMs ?? Infinity
        job.renewedMs = nowMs
        this.#byOffset.set(offset, job)
        added.push(job)
      }
    }
    return added
  }

  addClaim({ id, lockId, offset }: JobClaim): void {
    this.#add(id, offset, lockId).isSent = true
  }

  /** Returns false if the job has already been deleted. */
  delete(job: HeldJob): boolean {
    if (this.#holds(job)) this.#byOffset.delete(job.offset)
    this.#holder.jobs.delete(job.id)
    return this.#jobs.delete(job)
  }

  /** Takes over the locks of the jobs, and applies the outcomes that have waited. False while the partition is loading. */
  reclaim(): Result<boolean> {
    const { boundary, consumer, principal, stream } = this.#holder
    const jobs = [...this.#jobs].filter(({ lockId }) => lockId !== 0)
    const result = consumer.reclaim(principal, this.partition, { stream, assignment: this.partition.epoch! }, jobs)
    if (!result.ok) return result
    if (result.value === undefined) return ok(false)
    this.#isReclaimed = true
    for (const [at, lock] of result.value.locks.entries()) {
      if (lock === undefined) continue
      const job = jobs[at]!
      job.durationMs = lock.durationMs
      job.renewedMs = -Infinity
      job.isInDoubt = false
      this.#byOffset.set(job.offset, job)
      if (lock.isCanceled) this.#holder.canceled(job.id)
    }
    this.settle(jobs.filter(({ outcome }) => outcome !== undefined))
    const ended = jobs.filter((job) => !this.#holds(job))
    if (ended.length > 0) boundary.spawn(this.#loseWhenConfirmed(ended, result.value.confirmed))
    return ok(true)
  }

  /** Applies the outcomes that have been set on `jobs`. Those of jobs that are not reclaimed yet wait. */
  settle(jobs: readonly HeldJob[]): void {
    const held = jobs.filter((job) => this.#holds(job))
    if (held.length > 0) this.#holder.boundary.spawn(this.#settle(held))
  }

  /** Acknowledges and forgets jobs whose result nobody awaits. A job without an outcome is returned. */
  dismiss(jobs: readonly HeldJob[]): void {
    const held = jobs.filter((job) => this.#holds(job))
    for (const job of jobs) this.delete(job)
    if (held.length > 0) this.#holder.boundary.spawn(this.#acknowledge(held, RETURN))
  }

  /** Renews the locks that have used a third of their time. */
  renew(lockDurationMs: number): void {
    const nowMs = this.#holder.clock.monotonicMs()
    const isDue = ({ durationMs, isSent, outcome, renewedMs }: HeldJob) =>
      isSent && outcome === undefined && nowMs - renewedMs >= Math.min(durationMs, lockDurationMs) / 3
    const due = [...this.#byOffset.values()].filter(isDue)
    if (due.length > 0) this.#holder.boundary.spawn(this.#renew(due, nowMs))
  }

  onCanceled(offset: number): void {
    const job = this.#byOffset.get(offset)
    if (job?.isSent === true) this.#holder.canceled(job.id)
    else if (job !== undefined) this.dismiss([job])
  }

  onLocksLost(ranges: readonly OffsetRange[]): void {
    for (const { first, last } of ranges) {
      for (let offset = first; offset <= last; offset++) {
        const job = this.#byOffset.get(offset)
        if (job !== undefined) this.#lose(job)
      }
    }
  }

  /** Called when the share partition has closed. It may open again, on this broker or on another. */
  onClosed(): void {
    this.#generation++
    this.#isReclaimed = false
    for (const job of this.#jobs) {
      if (job.outcome !== undefined) job.isInDoubt = true
      else if (job.lockId === 0 || !job.isSent) this.#lose(job)
    }
    this.#byOffset.clear()
  }

  /** Stops reading the partition. The stored locks of sent jobs stay, because the worker's broker reclaims them. */
  unassign(): void {
    const unsettled = [...this.#jobs].filter(({ outcome }) => outcome === undefined)
    for (const { id, isSent, lockId } of unsettled) if (isSent && lockId === 0) this.#holder.lost(id)
    this.dismiss(unsettled.filter(({ isSent, lockId }) => !isSent || lockId === 0))
    for (const job of this.#jobs) {
      if (job.outcome === undefined) this.delete(job)
      else this.#finish(job, OUTCOME_UNKNOWN)
    }
    this.#generation++
  }

  /** Returns the jobs that were not sent, so that their attempts do not count. */
  close(): void {
    this.#generation++
    this.dismiss([...this.#jobs].filter(({ isSent }) => !isSent))
  }

  #add(id: number, offset: number, lockId: number): HeldJob {
    const job: HeldJob = {
      id,
      list: this,
      offset,
      lockId,
      durationMs: 0,
      renewedMs: 0,
      isSent: false,
      outcome: undefined,
      isInDoubt: false,
      isRenewalRefused: false
    }
    this.#jobs.add(job)
    this.#holder.jobs.set(id, job)
    return job
  }

  #holds(job: HeldJob): boolean {
    return this.#byOffset.get(job.offset) === job
  }

  #lose(job: HeldJob): void {
    if (job.outcome !== undefined) this.#finish(job, job.isInDoubt ? OUTCOME_UNKNOWN : JOB_NOT_HELD)
    else if (this.delete(job) && job.isSent) this.#holder.lost(job.id)
  }

  #finish(job: HeldJob, error: Fault | undefined): void {
    if (this.delete(job) && job.isSent) this.#holder.settled(job.id, error)
  }

  async #loseWhenConfirmed(jobs: readonly HeldJob[], confirmed: Promise<boolean>): Promise<void> {
    const generation = this.#generation
    if (!(await confirmed)) await this.#awaitDurable(generation)
    if (generation === this.#generation) for (const job of jobs) this.#lose(job)
  }

  /** An outcome under a stored lock is kept until it is durable, so that the next leader can apply it otherwise. */
  async #settle(jobs: readonly HeldJob[]): Promise<void> {
    const generation = this.#generation
    let error = await this.#acknowledge(jobs, RETURN)
    for (const job of jobs) if (error === undefined || job.lockId === 0) this.#finish(job, error)
    if (error === undefined || jobs.every(({ lockId }) => lockId === 0)) return
    if (error.code === ErrorCode.COORDINATOR_NOT_AVAILABLE) {
      // The outcomes have been applied in memory.
      error = await this.#awaitDurable(generation)
    } else if (isRetriable(error.code) && generation === this.#generation) {
      await sleep(this.#holder.boundary, RETRY_MS)
      if (generation === this.#generation) this.settle(jobs)
      return
    }
    if (generation === this.#generation) for (const job of jobs) this.#finish(job, error)
  }

  /** Resolves when the partition's state is durable, or cannot become durable through this share partition. */
  async #awaitDurable(generation: number): Promise<Fault | undefined> {
    while (generation === this.#generation) {
      const error = await this.#acknowledge([], RETURN)
      if (error === undefined || !isRetriable(error.code)) return error
      await sleep(this.#holder.boundary, RETRY_MS)
    }
    return OUTCOME_UNKNOWN
  }

  /** A renewal is refused if the group has share.renew.acknowledge.enable=false. The locks then expire as usual. */
  async #renew(jobs: readonly HeldJob[], nowMs: number): Promise<void> {
    for (const job of jobs) job.renewedMs = nowMs
    const error = await this.#acknowledge(jobs, RENEW)
    for (const job of jobs) {
      job.isRenewalRefused = error?.code === ErrorCode.INVALID_RECORD_STATE
      if (error === undefined && job.lockId !== 0) this.#holder.renewed(job.id, nowMs + job.durationMs)
      else if (error !== undefined && !job.isRenewalRefused) job.renewedMs = -Infinity
    }
  }

  /** Applies the outcomes synchronously, after merging those of consecutive offsets that are otherwise equal. */
  #acknowledge(jobs: readonly HeldJob[], byDefault: Outcome): Promise<Fault | undefined> {
    const ranges: (Acknowledgement & { last: number })[] = []
    for (const { offset, outcome = byDefault } of [...jobs].sort((a, b) => a.offset - b.offset)) {
      const { delayMs, reason, type } = outcome
      const range = ranges.at(-1)
      const continues =
        range?.last === offset - 1 && range.type === type && range.delayMs === delayMs && range.reason === reason
      if (continues) range.last = offset
      else ranges.push({ first: offset, last: offset, type, delayMs, reason })
    }
    return this.#holder.consumer.acknowledge(this.#holder.principal, this.partition, ranges)
  }
}

export function partitionKey({ partition, topicId }: PartitionId): string {
  return `${topicId} ${partition}`
}
