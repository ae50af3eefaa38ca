// The jobs of one `Queues.Work` stream, from their delivery or claim to the result of their settlement. A job with a
// stored lock outlives the link that delivered it: the link to the partition's next leader reclaims it.

import { ErrorCode, fault } from '../../../../src/lib/base/error-code.ts'
import type { Clock } from '../../../../src/lib/ports.ts'
import type { Job, JobClaim, Settlement, Status } from '../../../../src/lib/rpc/messages.ts'
import { statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import { HEARTBEAT_MS, JOB_NOT_HELD, JobOutcome, OUTCOME_UNKNOWN } from '../../../../src/lib/rpc/work-protocol.ts'
import { PeerClock } from './peer-clock.ts'
import type { WorkResponses } from './work-responses.ts'

/** A settlement fails after this many ticks without a result. */
const SETTLEMENT_TICKS_MAX = 30

export interface JobLink {
  /** False if the leader has not responded since the last tick. */
  readonly isResponsive: boolean
  /** Queues the job's settlement. */
  settle(job: StreamJob): void
}

/** `lockId` is 0 if the lock is not stored. */
export interface StreamJob extends JobClaim {
  link: JobLink | undefined
  /** The job's id on `link`. */
  leaderId: number
  lockedUntilMs: number
  settlement: Settlement | undefined
  /** The number of times that the settlement has been passed to a leader. */
  sendings: number
  settlingTicks: number
  strandedTicks: number
  isLost: boolean
  /** True until the job is sent to the worker. */
  isWithheld: boolean
}

export class StreamJobs {
  readonly workerClock: PeerClock
  readonly #responses: WorkResponses
  /** Includes lost jobs, which occupy a slot until they are settled. */
  readonly #unsettled = new Map<number, StreamJob>()
  readonly #settling = new Set<StreamJob>()
  #nextId = 1

  constructor(clock: Clock, responses: WorkResponses, claims: readonly JobClaim[]) {
    this.workerClock = new PeerClock(clock)
    this.#responses = responses
    for (const claim of claims) this.#add(claim.id, claim, Infinity)
  }

  /** The number of unsettled jobs. */
  get size(): number {
    return this.#unsettled.size
  }

  get unsettled(): readonly StreamJob[] {
    return [...this.#unsettled.values()]
  }

  /** The jobs whose stored locks may still exist. */
  get reclaimable(): readonly StreamJob[] {
    return [...this.#unsettled.values(), ...this.#settling].filter(({ isLost, lockId }) => lockId !== 0 && !isLost)
  }

  has(id: number): boolean {
    return this.#unsettled.has(id)
  }

  /** Sends a leader's job to the worker. */
  deliver(job: Job): StreamJob {
    const held = this.withhold(job)
    this.send(held, job)
    return held
  }

  /** Takes a slot for a job and keeps its lock, without telling the worker. Call `send` or `giveUp` later. */
  withhold(job: Job): StreamJob {
    const held = this.#add(this.#nextId, job, job.lockedUntilMs ?? Infinity)
    held.isWithheld = true
    return held
  }

  send(held: StreamJob, job: Job): void {
    const sent = { ...job, id: held.id }
    if (job.lockedUntilMs !== undefined) sent.lockedUntilMs = this.workerClock.translate(held.lockedUntilMs)
    held.isWithheld = false
    this.#responses.deliver(sent)
  }

  cancel(job: StreamJob): void {
    if (job.isWithheld) this.giveUp(job)
    else this.#responses.cancel(job.id)
  }

  settle(settlement: Settlement): void {
    const job = this.#unsettled.get(settlement.id)
    if (job?.isWithheld === false) this.#unsettled.delete(job.id)
    this.#responses.unconfirmed++
    if (job === undefined || job.isLost || job.isWithheld)
      return this.#responses.fail(settlement.id, statusOf(JOB_NOT_HELD))
    job.settlement = settlement
    this.#settling.add(job)
    job.link?.settle(job)
  }

  confirm(job: StreamJob): void {
    if (this.#settling.delete(job)) this.#responses.confirm(job.id)
  }

  fail(job: StreamJob, status: Status | null): void {
    // The lock may have ended because an earlier leader has applied the settlement.
    const isInDoubt = job.sendings > 1 && status?.code === ErrorCode.INVALID_RECORD_STATE
    if (this.#settling.delete(job)) this.#responses.fail(job.id, isInDoubt ? statusOf(OUTCOME_UNKNOWN) : status)
  }

  lose(job: StreamJob): void {
    if (job.isWithheld) this.#unsettled.delete(job.id)
    else if (job.settlement !== undefined) this.fail(job, statusOf(job.sendings > 0 ? OUTCOME_UNKNOWN : JOB_NOT_HELD))
    else if (!job.isLost) this.#responses.lose(job.id)
    job.isLost = true
  }

  /** Reports a job as lost, and returns it in case its leader still holds it. */
  giveUp(job: StreamJob): void {
    this.lose(job)
    if (job.settlement !== undefined) return
    job.settlement = { id: job.id, outcome: JobOutcome.RETURN, reason: '' }
    job.link?.settle(job)
  }

  renew(job: StreamJob, untilMs: number): void {
    job.lockedUntilMs = untilMs
    if (job.isWithheld) return
    const lockedUntilMs = this.workerClock.translate(untilMs)
    if (lockedUntilMs > 0 && job.settlement === undefined) this.#responses.renew({ id: job.id, lockedUntilMs })
  }

  /** Called once a second, before the links' ticks. Returns the jobs that have no responsive leader. */
  tick(): readonly StreamJob[] {
    for (const job of this.#settling) {
      if (++job.settlingTicks <= SETTLEMENT_TICKS_MAX) continue
      const message = `the settlement was not confirmed within ${SETTLEMENT_TICKS_MAX * HEARTBEAT_MS} ms`
      this.fail(job, statusOf(fault('REQUEST_TIMED_OUT', message)))
    }
    const jobs = this.reclaimable
    for (const job of jobs) job.strandedTicks = job.link?.isResponsive === true ? 0 : job.strandedTicks + 1
    return jobs.filter(({ strandedTicks }) => strandedTicks > 0)
  }

  #add(id: number, { lockId = 0, offset, partition, topic }: Job | JobClaim, lockedUntilMs: number): StreamJob {
    const job: StreamJob = {
      id,
      topic,
      partition,
      offset,
      lockId,
      link: undefined,
      leaderId: 0,
      lockedUntilMs,
      settlement: undefined,
      sendings: 0,
      settlingTicks: 0,
      strandedTicks: 0,
      isLost: false,
      isWithheld: false
    }
    this.#nextId = Math.max(this.#nextId, id + 1)
    this.#unsettled.set(id, job)
    return job
  }
}
