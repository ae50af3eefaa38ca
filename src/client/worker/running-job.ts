// One job on its way through a worker: its signal, and the outcome that the handler chooses.

import { DELAY_MS_MAX } from '../../lib/base/due-time.ts'
import { weirError, type WeirError } from '../../lib/base/error-code.ts'
import { countUncaughtExceptions } from '../../lib/os/uncaught-exceptions.ts'
import type { Job as WireJob, Settlement } from '../../lib/rpc/messages.ts'
import { JobOutcome, truncateReason } from '../../lib/rpc/work-protocol.ts'
import { applyRule, STRING } from '../arguments/argument-rules.ts'
import { describeThrown } from './failure-printer.ts'
import { HandlerJob, type JobChoice, type JobControl } from './handler-job.ts'
import type { ActiveJob, JobHandler, JobSettlement } from './worker-types.ts'

const SHORT_DELAY_MS_MAX = 2 ** 31 - 1
const WIRE_OUTCOMES = {
  accept: JobOutcome.ACCEPT,
  retry: JobOutcome.RETRY,
  reject: JobOutcome.REJECT,
  defer: JobOutcome.RETURN
} as const

export class RunningJob implements JobControl {
  readonly id: number
  readonly job: ActiveJob
  readonly isOrdered: boolean
  /** On the monotonic clock. */
  readonly receivedMs: number
  hasStarted = false
  /** True if the handler has thrown or timed out. */
  hasThrown = false
  thrown: unknown
  /** Created on first use, because an AbortController costs more than the rest of a job. */
  #controller: AbortController | undefined
  #lostBy: WeirError | undefined
  #abortedBy: WeirError | undefined
  #aborts = 0
  /** Set if the handler may have stopped early because the job was lost. Its outcome then means nothing. */
  #interruptedBy: WeirError | undefined
  /** A job that never starts is returned to the queue. */
  #outcome: keyof typeof WIRE_OUTCOMES = 'defer'
  #delayMs: number | undefined
  #reason = ''
  #isFinished = false
  readonly #earlierExceptions = countUncaughtExceptions()
  readonly #acceptsLongDelays: boolean

  constructor(wire: WireJob, receivedMs: number, acceptsLongDelays = false) {
    this.#acceptsLongDelays = acceptsLongDelays
    this.id = wire.id
    this.isOrdered = wire.ordered === true
    this.receivedMs = receivedMs
    this.job = new HandlerJob(wire, this)
  }

  get attempt(): number {
    return this.job.attempt
  }

  /** True if the handler has accepted the job, and its signal has not told it to stop early. */
  get hasSucceeded(): boolean {
    return this.#outcome === 'accept' && this.#controller?.signal.aborted !== true
  }

  /** True if the process has had an uncaught exception that this job may have caused. */
  get mayHaveCrashed(): boolean {
    return this.hasStarted && countUncaughtExceptions() > this.#earlierExceptions
  }

  /** Never rejects. */
  async run(handler: JobHandler<ActiveJob>): Promise<void> {
    this.hasStarted = true
    this.#outcome = 'accept'
    try {
      await handler(this.job)
    } catch (error) {
      this.#fail(error)
    }
    this.finish()
  }

  /** Makes the outcome final. */
  finish(): void {
    if (!this.#isFinished && this.#controller?.signal.reason === this.#lostBy) this.#interruptedBy = this.#lostBy
    this.#isFinished = true
  }

  /** Fails the attempt even if the handler then returns, because it may have stopped early. */
  timeOut(error: WeirError): void {
    this.#fail(error)
    this.#abort(error)
  }

  lose(error: WeirError): void {
    if (this.#isFinished) return
    this.#lostBy ??= error
    this.#abort(error)
  }

  /** Undoes `lose`, unless the handler may have noticed it, or has also been told to stop for another reason. */
  regain(): void {
    if (this.#controller !== undefined || this.#lostBy === undefined || this.#aborts > 1) return
    this.#aborts = 0
    this.#abortedBy = undefined
    this.#lostBy = undefined
  }

  /** A choice that the handler has made stands. */
  #fail(thrown: unknown): void {
    if (this.hasThrown) return
    this.hasThrown = true
    this.thrown = thrown
    if (this.#outcome === 'accept') this.#outcome = 'retry'
    this.#reason ||= describeThrown(thrown)
  }

  #abort(error: WeirError): void {
    this.#aborts++
    this.#abortedBy ??= error
    this.#controller?.abort(error)
  }

  get lostBy(): WeirError | undefined {
    return this.#lostBy
  }

  toWire(): Settlement {
    if (this.#interruptedBy !== undefined) {
      return { id: this.id, outcome: JobOutcome.RETURN, reason: truncateReason(this.#interruptedBy.message) }
    }
    const settlement = { id: this.id, outcome: WIRE_OUTCOMES[this.#outcome], reason: truncateReason(this.#reason) }
    const delayMs = this.#delayMs
    if (delayMs === undefined) return settlement
    return delayMs > SHORT_DELAY_MS_MAX ? { ...settlement, longDelayMs: delayMs } : { ...settlement, delayMs }
  }

  toSettlement(error: WeirError | undefined): JobSettlement<ActiveJob> {
    const outcome = this.#outcome === 'defer' ? 'retry' : this.#outcome
    return { job: this.job, outcome, thrown: this.thrown, error: this.#interruptedBy ?? error }
  }

  signal(): AbortSignal {
    this.#controller ??= new AbortController()
    if (this.#abortedBy !== undefined) this.#controller.abort(this.#abortedBy)
    return this.#controller.signal
  }

  choose(call: JobChoice, reason: string | undefined, delayMs: number): void {
    const maxMs = this.#acceptsLongDelays ? DELAY_MS_MAX : SHORT_DELAY_MS_MAX
    if (!Number.isFinite(delayMs) || delayMs < 0 || delayMs > maxMs) {
      throw weirError(
        'INVALID_REQUEST',
        `${call}: delayMs=${delayMs}: expected a number from 0 to ${maxMs}`,
        delayMs > maxMs && !this.#acceptsLongDelays
          ? 'run `weir cluster upgrade finalize`, then restart the worker'
          : undefined
      )
    }
    if (this.#isFinished) {
      throw weirError('INVALID_REQUEST', `${call}: the job's handler has already finished`, 'call it before returning')
    }
    applyRule(STRING, reason, call, 'reason')
    this.#outcome = call === 'retryAfter' ? 'retry' : call
    this.#reason = reason ?? ''
    this.#delayMs = call === 'reject' ? undefined : Math.ceil(delayMs)
  }
}
