// The second queue of the queue drill. Its jobs are ordered by key, and some of them are delayed, deferred or retried.

import { sleep } from '../lib/base/async.ts'
import type { Weir } from '../client/types.ts'
import type { Clock, Timers } from '../lib/ports.ts'
import { untilOrTimeout } from './polling.ts'

/** The name of both the topic and the group. */
export const ORDERED_QUEUE = 'drill-ordered'
/** The keys of a killed worker can stay blocked for this long. */
export const ORDERED_LOCK_MS = 5_000
const KEYS = 8
/** The jobs of a key are sent in bursts, so that they would overlap without ordering. */
const BURST_JOBS = 3
const BURST_INTERVAL_MS = 150
const DELAYED_EVERY = 7
const DELAY_MS = 700

/** One finished call of a handler. */
export interface JobRun {
  readonly key: string
  readonly offset: number
  /** These times come from the machine's monotonic clock, which all processes share. */
  readonly startMs: number
  readonly endMs: number
  readonly isEarly: boolean
  /** False if the handler failed or deferred the job. */
  readonly isProcessed: boolean
}

export interface OrderViolations {
  readonly unprocessed: number
  readonly early: number
  /** The runs that started after a later job of the same key. */
  readonly outOfOrder: number
  /** The runs that started while a job of the same key was running. */
  readonly overlapping: number
}

export interface OrderVerdict extends OrderViolations {
  readonly jobs: number
  readonly delayed: number
  readonly failedSends: number
}

interface OrderedJobsDependencies {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
}

export class OrderedJobs {
  readonly #deps: OrderedJobsDependencies
  readonly #runs: JobRun[] = []
  readonly #sent = { jobs: 0, delayed: 0, failedSends: 0 }
  #producing: Promise<void> | undefined
  #isStopped = false

  constructor(deps: OrderedJobsDependencies) {
    this.#deps = deps
  }

  /** Creates the queue, and produces jobs until `stop` or `finish` is called. */
  async start(): Promise<void> {
    const { admin } = this.#deps.weir
    const set = { 'share.ordering': 'key', 'share.record.lock.duration.ms': String(ORDERED_LOCK_MS) }
    await admin.alterConfigs({ scope: 'group', name: ORDERED_QUEUE }, { set })
    await admin.createTopic({ name: ORDERED_QUEUE, partitions: 3, replicationFactor: 3 })
    this.#producing = this.#produce()
  }

  record(run: JobRun): void {
    this.#runs.push(run)
  }

  stop(): void {
    this.#isStopped = true
  }

  /** Stops producing, and waits for the remaining jobs. */
  async finish(): Promise<void> {
    this.stop()
    await this.#producing
    await untilOrTimeout(this.#deps, () => countProcessed(this.#runs) >= this.#sent.jobs)
  }

  get verdict(): OrderVerdict {
    return { ...this.#sent, ...findOrderViolations(this.#runs, this.#sent.jobs) }
  }

  /** The value of a job is its due time. */
  async #produce(): Promise<void> {
    const { clock, timers, weir } = this.#deps
    const producer = weir.producer({ lingerMs: 1 })
    for (let burst = 0; !this.#isStopped; burst++) {
      for (let left = BURST_JOBS; left > 0; left--) {
        const deliverAt = this.#sent.jobs++ % DELAYED_EVERY === 0 ? Math.ceil(clock.wallMs()) + DELAY_MS : 0
        if (deliverAt > 0) this.#sent.delayed++
        const job = { topic: ORDERED_QUEUE, key: `k${burst % KEYS}`, value: String(deliverAt) }
        producer.send({ ...job, ...(deliverAt > 0 && { deliverAt }) }).catch(() => this.#sent.failedSends++)
      }
      await sleep(timers, BURST_INTERVAL_MS)
    }
    await producer.close()
  }
}

export function findOrderViolations(runs: readonly JobRun[], jobs: number): OrderViolations {
  const found = { unprocessed: jobs - countProcessed(runs), early: 0, outOfOrder: 0, overlapping: 0 }
  const highest = new Map<string, Pick<JobRun, 'offset' | 'endMs'>>()
  for (const run of runs.toSorted((one, other) => one.startMs - other.startMs)) {
    const { offset, endMs } = highest.get(run.key) ?? { offset: -1, endMs: -Infinity }
    if (run.isEarly) found.early++
    if (run.offset < offset) found.outOfOrder++
    if (run.startMs < endMs) found.overlapping++
    highest.set(run.key, { offset: Math.max(offset, run.offset), endMs: Math.max(endMs, run.endMs) })
  }
  return found
}

function countProcessed(runs: readonly JobRun[]): number {
  return new Set(runs.filter(({ isProcessed }) => isProcessed).map(({ key, offset }) => `${key} ${offset}`)).size
}
