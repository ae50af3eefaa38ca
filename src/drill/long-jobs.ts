// The last part of the queue drill. It restarts every broker gracefully while jobs run, and counts how often they start.

import { noop } from '../lib/base/async.ts'
import type { JobSettlement, Weir } from '../client/types.ts'
import type { Clock, Timers } from '../lib/ports.ts'
import { until, untilOrTimeout } from './polling.ts'

/** The name of both the topic and the group. */
const QUEUE = 'drill-long'
/** Each job has its own partition, so every broker leads some of them. */
const JOBS = 6
const WORKERS = 3

export interface LongJobsDependencies {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
  readonly brokerIds: readonly number[]
  /** Shuts the broker down gracefully, starts it, and resolves when it is ready. */
  restartBroker(id: number): Promise<void>
}

export interface RestartVerdict {
  readonly jobs: number
  readonly startedAgain: number
  /** The jobs without a confirmed accept. */
  readonly unfinished: number
}

export async function restartUnderLongJobs(deps: LongJobsDependencies): Promise<RestartVerdict> {
  const { weir } = deps
  await weir.admin.createTopic({ name: QUEUE, partitions: JOBS, replicationFactor: 3 })
  const producer = weir.producer()
  for (let partition = 0; partition < JOBS; partition++) await producer.send({ topic: QUEUE, partition, value: 'long' })
  await producer.close()

  let finishJobs: () => void = noop
  const restarted = new Promise<void>((resolve) => (finishJobs = resolve))
  const starts: number[] = []
  const accepted = new Set<number>()
  const onSettled = ({ error, job }: JobSettlement) => {
    if (error === undefined) accepted.add(job.partition)
  }
  // The workers have free slots, so a job whose lock is lost starts again at once.
  const workers = Array.from({ length: WORKERS }, () =>
    weir.worker({ group: QUEUE, topics: [QUEUE], concurrency: JOBS, onSettled }, ({ partition }) => {
      starts.push(partition)
      return restarted
    })
  )
  try {
    await until(deps, 'the long jobs to start', () => new Set(starts).size === JOBS)
    for (const id of deps.brokerIds) {
      await until(deps, `broker ${id} to be safe to stop`, async () => {
        return (await weir.admin.canStop(id)).reasons.length === 0
      })
      await deps.restartBroker(id)
    }
    finishJobs()
    await untilOrTimeout(deps, () => accepted.size === JOBS)
  } finally {
    finishJobs()
    await Promise.all(workers.map((worker) => worker.close()))
  }
  return { jobs: JOBS, startedAgain: starts.length - JOBS, unfinished: JOBS - accepted.size }
}
