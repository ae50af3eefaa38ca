// The trials of the queue drill. Each kills a worker, a partition leader and the queue's coordinator, in turn.

import type { Weir } from '../client/types.ts'
import type { Clock, Random, Timers } from '../lib/ports.ts'
import { until, untilOrTimeout, untilSteady } from './polling.ts'
import { QueueWorkers, type JobCounts, type StartWorker } from './queue-workers.ts'
import { spread, type Spread } from './statistics.ts'

export const DRILL_QUEUE = 'drill'
const WORKERS = 3
const OFFSETS_TOPIC = '__consumer_offsets'

export interface QueueTrialsDependencies {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
  readonly topic: string
  /** All partitions of the topic. */
  readonly partitions: readonly number[]
  readonly startWorker: StartWorker
  /** Kills the broker, waits for `whileDown` to resolve, and restarts the broker. */
  killBroker(id: number, whileDown: () => Promise<void>): Promise<void>
}

export interface QueueTrialsVerdict extends JobCounts {
  /** The time from the kill of a worker until other workers have started all of its unfinished jobs. */
  readonly workerKillMs: Spread
  /** The longest time without a confirmed accept in any partition, after each kind of kill. */
  readonly leaderKillMs: Spread
  readonly coordinatorKillMs: Spread
}

export class QueueTrials {
  readonly #deps: QueueTrialsDependencies
  readonly #workers: QueueWorkers
  readonly #trials: (readonly [workerMs: number, leaderMs: number, coordinatorMs: number])[] = []

  constructor(deps: QueueTrialsDependencies) {
    this.#deps = deps
    this.#workers = new QueueWorkers(deps.startWorker, () => deps.clock.monotonicMs())
  }

  async start(): Promise<void> {
    for (let left = WORKERS; left > 0; left--) this.#workers.add()
    await until(this.#deps, 'the workers to accept jobs of all partitions', () =>
      this.#deps.partitions.every((partition) => this.#workers.accepts.lastMs(partition) > 0)
    )
  }

  /** Resolves with the longest of the trial's three measurements, in milliseconds. */
  async runTrial(random: Random): Promise<number> {
    const trial = [
      await this.#killWorker(random),
      await this.#killBroker(() => this.#pickLeader(random)),
      await this.#killBroker(() => this.#coordinator())
    ] as const
    this.#trials.push(trial)
    return Math.max(...trial)
  }

  /** Stops the workers and returns the verdict. Call this after the workload has stopped. */
  async evaluate(): Promise<QueueTrialsVerdict> {
    const { topic, weir } = this.#deps
    const ends = await weir.admin.offsets(topic, 'end')
    const records = ends.reduce((sum, { offset }) => sum + offset, 0)
    await untilOrTimeout(this.#deps, () => this.#workers.count(records).unprocessed === 0)
    await this.#workers.stop()
    const spreadOf = (index: 0 | 1 | 2) => spread(this.#trials.map((trial) => trial[index]))
    return {
      ...this.#workers.count(records),
      workerKillMs: spreadOf(0),
      leaderKillMs: spreadOf(1),
      coordinatorKillMs: spreadOf(2)
    }
  }

  /** Kills the remaining workers. */
  end(): void {
    this.#workers.killAll()
  }

  async #killWorker(random: Random): Promise<number> {
    for (;;) {
      await this.#untilSteady()
      await until(this.#deps, 'the workers to start jobs', () => this.#workers.areBusy)
      const faultMs = this.#deps.clock.monotonicMs()
      const unfinished = await this.#workers.killOne(random)
      await until(
        this.#deps,
        "the redelivery of a killed worker's jobs",
        () => this.#workers.restartedMs(unfinished) > 0
      )
      this.#workers.add()
      // A worker that had just finished all its jobs yields no measurement.
      if (unfinished.length > 0) return this.#workers.restartedMs(unfinished) - faultMs
    }
  }

  async #killBroker(choose: () => Promise<number>): Promise<number> {
    const { clock, partitions, weir } = this.#deps
    const { accepts } = this.#workers
    await until(this.#deps, 'the workers to start jobs', () => this.#workers.areBusy)
    await until(this.#deps, 'all replicas to be in sync', async () => {
      return (await weir.admin.listPartitions([this.#deps.topic, OFFSETS_TOPIC], true)).length === 0
    })
    await this.#untilSteady()
    const id = await choose()
    const faultMs = clock.monotonicMs()
    let silentMs = 0
    accepts.watch(partitions, faultMs)
    await this.#deps.killBroker(id, async () => {
      await this.#untilSteady(faultMs)
      silentMs = accepts.longestMs(clock.monotonicMs())
    })
    return silentMs
  }

  /**
   * Waits until jobs are accepted steadily in all partitions. Every kill waits for this first: while the workers drain
   * the backlog from startup or from the previous kill, partitions have long gaps that the next kill did not cause.
   */
  #untilSteady(sinceMs: number = this.#deps.clock.monotonicMs()): Promise<void> {
    const { accepts } = this.#workers
    return untilSteady(this.#deps, this.#deps.partitions, (partition) => accepts.lastMs(partition), sinceMs)
  }

  /** Avoids the coordinator, unless it leads all partitions. */
  async #pickLeader(random: Random): Promise<number> {
    const coordinator = await this.#coordinator()
    const partitions = await this.#deps.weir.admin.listPartitions([this.#deps.topic])
    const leaders = partitions.map(({ leader }) => leader).filter((leader) => leader !== coordinator)
    return leaders.length === 0 ? coordinator : leaders[random.below(leaders.length)]!
  }

  async #coordinator(): Promise<number> {
    return (await this.#deps.weir.admin.describeQueue(DRILL_QUEUE)).coordinator
  }
}
