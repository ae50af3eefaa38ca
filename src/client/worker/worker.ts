// The worker, which runs a handler for each job of a queue and settles the job with the handler's outcome.

import { deferred, noop } from '../../lib/base/async.ts'
import { weirError, WeirError } from '../../lib/base/error-code.ts'
import { emitWarning } from '../../lib/os/warning.ts'
import type { Job as WireJob, Settlement } from '../../lib/rpc/messages.ts'
import { CONCURRENCY_MAX, JobOutcome, WORKER_TOPICS_MAX } from '../../lib/rpc/work-protocol.ts'
import { integerOption, TIMEOUT_MS } from '../arguments/numeric-options.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import { Lifetime } from '../lifetime.ts'
import { describeThrown } from './failure-printer.ts'
import { JobRunner } from './job-runner.ts'
import { KeyKeeper } from './key-keeper.ts'
import { SETTINGS_IGNORED, toQueueSettings } from './queue-options.ts'
import { RunningJob } from './running-job.ts'
import { WorkConnection } from './work-connection.ts'
import type { ActiveJob, JobHandler, Worker, WorkerOptions } from './worker-types.ts'

export class WeirWorker implements Worker {
  readonly #options: WorkerOptions<ActiveJob>
  readonly #runner: JobRunner
  readonly #concurrency: number
  readonly #closeTimeoutMs: number
  readonly #lifetime: Lifetime
  readonly #connection: WorkConnection
  /** The jobs whose handlers are running, and those whose settlements are unconfirmed. */
  readonly #running = new Map<number, RunningJob>()
  readonly #settling = new Map<number, RunningJob>()
  readonly #closed = deferred<void>()
  readonly #drained = deferred<void>()
  #outbox: Settlement[] = []
  #willFlush = false
  #isClosedRead = false
  #isPaused = false
  /** True until a broker has confirmed the options that apply to the whole queue. */
  #awaitsSettings: boolean
  /** Set once the worker has stopped. */
  #keys: KeyKeeper | undefined
  #closing: Promise<void> | undefined
  #acceptsLongDelays = false

  constructor(cluster: ClusterClient, options: WorkerOptions<ActiveJob>, handler: JobHandler<ActiveJob>) {
    const { clientId, closeTimeoutMs, concurrency, group, signal } = options
    const topics = [...new Set(options.topics)]
    if (topics.length === 0 || topics.length > WORKER_TOPICS_MAX) {
      throw weirError('INVALID_REQUEST', `topics has ${topics.length} entries: expected 1 to ${WORKER_TOPICS_MAX}`)
    }
    if (group === '') throw weirError('INVALID_REQUEST', 'group is empty', 'specify the name of the queue')
    const settings = toQueueSettings(options)
    this.#awaitsSettings = settings !== undefined
    this.#options = options
    this.#concurrency = integerOption(concurrency, {
      name: 'concurrency',
      min: 1,
      max: CONCURRENCY_MAX,
      defaultValue: 1
    })
    this.#closeTimeoutMs = integerOption(closeTimeoutMs, {
      ...TIMEOUT_MS,
      name: 'closeTimeoutMs',
      min: 0,
      defaultValue: cluster.timeoutMs
    })
    this.#closed.promise.catch(noop)
    this.#lifetime = new Lifetime(cluster.ports.clock, cluster.ports.timers)
    this.#runner = new JobRunner({
      lifetime: this.#lifetime,
      group,
      handler,
      concurrency: this.#concurrency,
      timeoutMs: integerOption(options.jobTimeoutMs, { ...TIMEOUT_MS, name: 'jobTimeoutMs', defaultValue: Infinity }),
      printsFailures: typeof options.onSettled !== 'function',
      canStart: ({ id }) => this.#acceptsJobs && this.#connection.isHeld(id),
      finished: (job) => this.#onFinished(job),
      warn: (error) => this.#warn(error)
    })
    this.#connection = new WorkConnection(
      cluster,
      this.#lifetime,
      { group, topics, settings, clientId: clientId ?? 'weir' },
      {
        concurrency: () => this.#limit,
        joined: (areSettingsApplied, acceptsLongDelays) => this.#onJoined(areSettingsApplied, acceptsLongDelays),
        received: (jobs) => this.#receive(jobs),
        settled: (id, error) => this.#onSettled(id, error),
        lost: (id, error) => this.#running.get(id)?.lose(error),
        regained: (id) => this.#running.get(id)?.regain(),
        warning: (error) => this.#warn(error),
        failed: (error) => this.#fail(error)
      }
    )
    const abort = () => this.#abort(signal?.reason ?? 'aborted')
    signal?.addEventListener('abort', abort, { once: true })
    const unregister = cluster.lifetime.onEnd((error) => this.#abort(error))
    this.#lifetime.onEnd((error) => {
      unregister()
      signal?.removeEventListener('abort', abort)
      const handover = this.#connection.handOver((id) => this.#running.get(id)?.hasStarted === true)
      this.#keys = new KeyKeeper(cluster.ports, handover, this.#isBlameless)
      this.#loseAll(error)
    })
    if (signal?.aborted === true) abort()
  }

  get closed(): Promise<void> {
    this.#isClosedRead = true
    return this.#closed.promise
  }

  get isPaused(): boolean {
    return this.#isPaused
  }

  pause(): void {
    this.#isPaused = true
    this.#scheduleFlush()
  }

  resume(): void {
    this.#isPaused = false
    this.#scheduleFlush()
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  onEnd(run: () => void): void {
    this.#lifetime.onEnd(run)
  }

  get #acceptsJobs(): boolean {
    return this.#closing === undefined && !this.#isPaused && !this.#awaitsSettings
  }

  get #limit(): number {
    return this.#acceptsJobs ? this.#concurrency : 0
  }

  /** Many applications close after an uncaught exception. Unless its attempt counts, the job that caused it never dies. */
  get #isBlameless(): boolean {
    return ![...this.#running.values()].some((job) => job.mayHaveCrashed)
  }

  async #close(): Promise<void> {
    const isBlameless = this.#isBlameless
    this.#connection.startClosing(isBlameless)
    this.#scheduleFlush()
    this.#lifetime.after(this.#closeTimeoutMs, () => this.#drained.resolve())
    try {
      await this.#lifetime.within(this.#drained.promise)
      // Tell the remaining handlers to stop before the broker gives their jobs to other workers.
      const timedOut = weirError('REQUEST_TIMED_OUT', `the job outlasted closeTimeoutMs=${this.#closeTimeoutMs}`)
      if (isBlameless) this.#loseRunning(timedOut)
      else for (const job of this.#running.values()) job.timeOut(timedOut)
      this.#flush()
      // Jobs may still be on their way. Unless they are returned, their attempts count.
      await this.#connection.catchUp()
      this.#flush()
      await this.#connection.leave(timedOut)
    } catch (error) {
      // `closed` reports that the worker has failed or was aborted.
      if (error !== this.#lifetime.endError) throw error
    }
    this.#closed.resolve()
    this.#lifetime.end('worker')
  }

  #abort(cause: unknown): void {
    this.#lifetime.end('worker', cause)
    this.#closed.reject(this.#lifetime.endError)
  }

  #fail(error: unknown): void {
    if (this.#lifetime.endError !== undefined) return
    this.#closed.reject(error)
    if (!this.#isClosedRead) {
      emitWarning(
        'WEIR_WORKER_FAILED',
        `a worker of group ${this.#options.group} has stopped: ${describeThrown(error)}`
      )
    }
    this.#lifetime.end('worker', describeThrown(error))
  }

  // ---- jobs -------------------------------------------------------------------------------------------------

  #onJoined(areSettingsApplied: boolean, acceptsLongDelays: boolean): void {
    this.#acceptsLongDelays = acceptsLongDelays
    if (!this.#awaitsSettings) return
    if (!areSettingsApplied) return this.#fail(new WeirError(SETTINGS_IGNORED))
    this.#awaitsSettings = false
    this.#scheduleFlush()
  }

  #receive(wires: readonly WireJob[]): void {
    if (this.#lifetime.endError !== undefined) return
    if (!this.#acceptsJobs) {
      for (const { id } of wires) this.#queue({ id, outcome: JobOutcome.RETURN, reason: '' })
      return
    }
    const nowMs = this.#lifetime.clock.monotonicMs()
    const jobs = wires.map((wire) => new RunningJob(wire, nowMs, this.#acceptsLongDelays))
    for (const job of jobs) this.#running.set(job.id, job)
    this.#runner.add(jobs)
  }

  #onFinished(job: RunningJob): void {
    this.#running.delete(job.id)
    this.#keys?.settle({ id: job.id, outcome: job.mayHaveCrashed ? JobOutcome.RETRY : JobOutcome.RETURN, reason: '' })
    const { endError } = this.#lifetime
    if (endError !== undefined) return this.#report(job, job.lostBy ?? endError)
    this.#settling.set(job.id, job)
    this.#queue(job.toWire())
  }

  #queue(settlement: Settlement): void {
    this.#outbox.push(settlement)
    this.#scheduleFlush()
  }

  /** Settlements of the same event loop iteration share a message. */
  #scheduleFlush(): void {
    if (this.#willFlush) return
    this.#willFlush = true
    this.#lifetime.soon(() => this.#flush())
  }

  #flush(): void {
    const settlements = this.#outbox
    this.#outbox = []
    this.#willFlush = false
    this.#connection.send(settlements)
    this.#checkDrained()
  }

  #onSettled(id: number, error: WeirError | undefined): void {
    const job = this.#settling.get(id)
    this.#settling.delete(id)
    if (job !== undefined) this.#report(job, error)
    this.#checkDrained()
  }

  #loseRunning(error: WeirError): void {
    for (const job of this.#running.values()) job.lose(error)
  }

  #loseAll(error: WeirError): void {
    this.#outbox = []
    this.#loseRunning(error)
    for (const id of [...this.#settling.keys()]) this.#onSettled(id, error)
    this.#checkDrained()
  }

  #checkDrained(): void {
    const busy = this.#running.size + this.#settling.size
    if (this.#closing !== undefined && busy === 0) this.#drained.resolve()
  }

  // ---- callbacks --------------------------------------------------------------------------------------------

  #report(job: RunningJob, error: WeirError | undefined): void {
    if (!job.hasStarted) return
    if (error !== undefined) this.#runner.settlementFailed(job, error)
    const { onSettled } = this.#options
    if (typeof onSettled === 'function') this.#call(() => onSettled(job.toSettlement(error)))
  }

  #warn(error: WeirError): void {
    const { group, onWarning } = this.#options
    if (typeof onWarning === 'function') this.#call(() => onWarning(error))
    else emitWarning('WEIR_WORKER_WARNING', `group ${group}: ${error.message}`)
  }

  #call(callback: () => void | Promise<void>): void {
    try {
      const result = callback()
      if (result !== undefined) Promise.resolve(result).catch((error: unknown) => this.#fail(error))
    } catch (error) {
      this.#fail(error)
    }
  }
}
