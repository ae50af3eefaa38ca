// Manages the worker processes of the queue drill. Their reports reveal whether a job was never processed, or was
// accepted twice.

import type { Random } from '../lib/ports.ts'
import { GapTracker } from './gap-tracker.ts'
import type { DrillMember } from './group-readers.ts'

export type WorkerReport =
  | {
      /** A handler ends with `processed` or `failed`. `accepted` means that the cluster has confirmed the accept. */
      readonly kind: 'started' | 'processed' | 'failed' | 'accepted'
      readonly partition: number
      readonly offset: number
    }
  /** The worker's process exited unexpectedly. */
  | { readonly kind: 'crashed' }

export type StartWorker = (report: (what: WorkerReport) => void) => DrillMember

export interface JobCounts {
  readonly unprocessed: number
  /** Expected after a kill, because delivery is at least once. */
  readonly processedAgain: number
  readonly acceptedTwice: number
  readonly crashed: number
}

/** One delivery of a job. */
interface Attempt {
  /** The time at which the job was next started, or 0. */
  restartedMs: number
}

interface WorkerProcess {
  readonly member: DrillMember
  readonly running: Map<string, Attempt>
  hasStarted: boolean
}

export class QueueWorkers {
  /** Tracks the gaps between confirmed accepts in each partition. */
  readonly accepts = new GapTracker()
  readonly #start: StartWorker
  readonly #nowMs: () => number
  readonly #workers: WorkerProcess[] = []
  /** The latest attempt of each job that has not been accepted. */
  readonly #attempts = new Map<string, Attempt>()
  readonly #processed = new Set<string>()
  readonly #accepted = new Set<string>()
  #processedAgain = 0
  #acceptedTwice = 0
  #crashed = 0

  constructor(start: StartWorker, nowMs: () => number) {
    this.#start = start
    this.#nowMs = nowMs
  }

  /** True if every worker has received a job, and at least one is running one. */
  get areBusy(): boolean {
    return this.#workers.every(({ hasStarted }) => hasStarted) && this.#workers.some(({ running }) => running.size > 0)
  }

  add(): void {
    const worker: WorkerProcess = {
      member: this.#start((report) => this.#onReport(worker, report)),
      running: new Map(),
      hasStarted: false
    }
    this.#workers.push(worker)
  }

  /** Kills a worker that is running jobs. Resolves with its unfinished attempts, once all its reports have arrived. */
  async killOne(random: Random): Promise<readonly Attempt[]> {
    const busy = this.#workers.filter(({ running }) => running.size > 0)
    const victim = busy[random.below(busy.length)]!
    this.#workers.splice(this.#workers.indexOf(victim), 1)
    victim.member.kill()
    await victim.member.stop()
    return [...victim.running.values()]
  }

  /** Returns the time at which the last of `attempts` was started again, or 0 if one of them has not been. */
  restartedMs(attempts: readonly Attempt[]): number {
    const times = attempts.map(({ restartedMs }) => restartedMs)
    return times.includes(0) ? 0 : Math.max(1, ...times)
  }

  /** `records` is the number of records in the topic. */
  count(records: number): JobCounts {
    return {
      unprocessed: records - this.#processed.size,
      processedAgain: this.#processedAgain,
      acceptedTwice: this.#acceptedTwice,
      crashed: this.#crashed
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#workers.splice(0).map(({ member }) => member.stop()))
  }

  killAll(): void {
    for (const { member } of this.#workers.splice(0)) member.kill()
  }

  #onReport(worker: WorkerProcess, report: WorkerReport): void {
    if (report.kind === 'crashed') {
      this.#crashed++
      return
    }
    const job = `${report.partition} ${report.offset}`
    if (report.kind === 'started') {
      const previous = this.#attempts.get(job)
      const attempt = { restartedMs: 0 }
      if (previous !== undefined) previous.restartedMs = this.#nowMs()
      this.#attempts.set(job, attempt)
      worker.running.set(job, attempt)
      worker.hasStarted = true
    } else if (report.kind === 'accepted') {
      if (this.#accepted.has(job)) this.#acceptedTwice++
      this.#accepted.add(job)
      this.#attempts.delete(job)
      this.accepts.record(report.partition, this.#nowMs())
    } else {
      worker.running.delete(job)
      if (report.kind === 'failed') return
      if (this.#processed.has(job)) this.#processedAgain++
      this.#processed.add(job)
    }
  }
}
