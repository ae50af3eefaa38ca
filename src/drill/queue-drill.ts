// The queue drill. Its workers serve an unordered and an ordered queue during the kills, and a rolling restart follows.

import type { Random } from '../lib/ports.ts'
import type { DrillMember } from './group-readers.ts'
import { restartUnderLongJobs, type LongJobsDependencies, type RestartVerdict } from './long-jobs.ts'
import { OrderedJobs, type JobRun, type OrderVerdict } from './ordered-jobs.ts'
import { QueueTrials, type QueueTrialsDependencies, type QueueTrialsVerdict } from './queue-trials.ts'
import type { WorkerReport } from './queue-workers.ts'

/** What a worker process reports about either queue. */
export type QueueReport = WorkerReport | ({ readonly kind: 'ran' } & JobRun)

export interface QueueDrillDependencies extends Omit<QueueTrialsDependencies, 'startWorker'>, LongJobsDependencies {
  startWorker(report: (what: QueueReport) => void): DrillMember
}

export interface QueueVerdict extends QueueTrialsVerdict {
  readonly ordered: OrderVerdict
  readonly rollingRestart: RestartVerdict
}

export class QueueDrill {
  readonly #deps: QueueDrillDependencies
  readonly #ordered: OrderedJobs
  readonly #trials: QueueTrials

  constructor(deps: QueueDrillDependencies) {
    this.#deps = deps
    this.#ordered = new OrderedJobs(deps)
    this.#trials = new QueueTrials({
      ...deps,
      startWorker: (report) =>
        deps.startWorker((what) => (what.kind === 'ran' ? this.#ordered.record(what) : report(what)))
    })
  }

  async start(): Promise<void> {
    await this.#ordered.start()
    await this.#trials.start()
  }

  runTrial(random: Random): Promise<number> {
    return this.#trials.runTrial(random)
  }

  /** Stops the workers, runs the rolling restart and returns the verdict. Call this after the workload has stopped. */
  async evaluate(): Promise<QueueVerdict> {
    await this.#ordered.finish()
    const trials = await this.#trials.evaluate()
    return { ...trials, ordered: this.#ordered.verdict, rollingRestart: await restartUnderLongJobs(this.#deps) }
  }

  /** Stops producing, and kills the remaining workers. */
  end(): void {
    this.#ordered.stop()
    this.#trials.end()
  }
}

export function queueFailures({ ordered, rollingRestart, ...unordered }: QueueVerdict): readonly string[] {
  const counts = {
    'some jobs were never processed': unordered.unprocessed,
    'jobs were accepted again after a confirmed accept': unordered.acceptedTwice,
    'workers exited unexpectedly': unordered.crashed,
    'some ordered jobs could not be sent': ordered.failedSends,
    'some ordered jobs were never processed': ordered.unprocessed,
    'delayed jobs started early': ordered.early,
    'jobs of one key ran out of order': ordered.outOfOrder,
    'jobs of one key ran at the same time': ordered.overlapping,
    'long jobs started again during a rolling restart': rollingRestart.startedAgain,
    'long jobs did not finish after a rolling restart': rollingRestart.unfinished
  }
  return Object.entries(counts).flatMap(([reason, count]) => (count === 0 ? [] : [reason]))
}
