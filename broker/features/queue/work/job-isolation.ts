// Runs a job that may have crashed a worker alone, so that another crash identifies it. The job is withheld until the
// worker has finished its other jobs, and the worker receives no more until it has settled this one. Both periods are
// limited, so that a hung job does not stop the worker.

import { fault } from '../../../../src/lib/base/error-code.ts'
import type { Job } from '../../../../src/lib/rpc/messages.ts'
import { statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import { HEARTBEAT_MS } from '../../../../src/lib/rpc/work-protocol.ts'
import type { StreamJob, StreamJobs } from './stream-jobs.ts'
import type { WorkResponses } from './work-responses.ts'

/** The first limit on the wait. It doubles whenever it is reached, so that it adapts to long jobs. */
const WAIT_TICKS = 10
const ALONE_TICKS_MAX = 120

export class JobIsolation {
  readonly #jobs: StreamJobs
  readonly #responses: WorkResponses
  #waiting: { readonly job: Job; readonly held: StreamJob } | undefined
  #isolated: StreamJob | undefined
  /** The duration of the wait or of the run. A wait continues if its job is given back and arrives again at once. */
  #ticks = 0
  /** A job that has outlasted a limit. It may be hung, so it must not leave the other slots idle again. */
  #slowId = 0
  #waitTicks = WAIT_TICKS

  constructor(jobs: StreamJobs, responses: WorkResponses) {
    this.#jobs = jobs
    this.#responses = responses
  }

  /** True while the worker must not receive other jobs. */
  get isActive(): boolean {
    return this.#isolated !== undefined && this.#jobs.has(this.#isolated.id)
  }

  /** Returns undefined if the job should go to another worker. Call `advance` afterward. */
  admit(job: Job): StreamJob | undefined {
    if (this.#jobs.has(this.#slowId)) return undefined
    const held = this.#jobs.withhold(job)
    if (this.#isolated?.isWithheld !== true) this.#ticks = 0
    this.#waiting = { job, held }
    this.#isolated = held
    return held
  }

  /** Sends the waiting job if it is the only one left. */
  advance(acceptsJobs: boolean): void {
    if (this.#waiting === undefined) return
    const { held, job } = this.#waiting
    if (!acceptsJobs || held.isLost) return this.giveBack()
    if (this.#jobs.size > 1) return
    this.#waiting = undefined
    this.#ticks = 0
    this.#jobs.send(held, job)
  }

  /** Called once a second. */
  tick(nowMs: number): void {
    this.#ticks = this.isActive ? this.#ticks + 1 : 0
    if (this.#waiting === undefined) {
      if (this.#ticks < ALONE_TICKS_MAX) return
      this.#timeOut(`has run alone for ${this.#ticks} s after a crash, so other jobs now run beside it`)
    } else if (this.#ticks >= this.#waitTicks) {
      this.#waitTicks *= 2
      this.#timeOut(`must run alone after a crash, but this worker's other jobs did not finish within ${this.#ticks} s`)
    } else if (this.#waiting.held.lockedUntilMs < nowMs + 2 * HEARTBEAT_MS) {
      // An expired lock would count as a crash.
      this.giveBack()
    }
  }

  #timeOut(problem: string): void {
    const { offset, partition, topic } = this.#isolated!
    this.giveBack()
    this.#isolated = undefined
    this.#slowId = this.#jobs.unsettled[0]?.id ?? 0
    const message = `the job at offset ${offset} of ${topic}-${partition} ${problem}`
    this.#responses.warn(statusOf(fault('REQUEST_TIMED_OUT', message, 'start another worker, or set a job timeout')))
  }

  /** Returns the waiting job to its leader, which costs no attempt. */
  giveBack(): void {
    if (this.#waiting?.held.isLost === false) this.#jobs.giveUp(this.#waiting.held)
    this.#waiting = undefined
  }
}
