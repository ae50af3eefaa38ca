// Runs SDK workers on the queue of a swarm simulation. Their handlers succeed, throw, retry later, defer, reject, block
// the event loop, or run for longer than a lock and a failover.

import type { ActiveJob, Job } from '../../../../../src/client/types.ts'
import type { Random } from '../../../../../src/lib/ports.ts'
import type { AcceptResult } from '../../checkers/queue-history.ts'
import { GROUP, HOUR_MS, type QueueMembership } from './swarm-queue.ts'
import { readRecord } from '../records.ts'
import { runProcesses, type SdkProcess } from '../sdk-process.ts'
import { pick } from '../swarm-plan.ts'
import type { Swarm } from '../swarm.ts'

const LONG_JOB_MS = 10_000

export async function runWorker(swarm: Swarm, name: string, queue: QueueMembership): Promise<void> {
  await runProcesses(swarm, name, async (process) => {
    if (queue.isDone()) await swarm.world.until(() => swarm.isStopping, Infinity, 1_000)
    else await work(swarm, name, queue, process)
  })
}

async function work(swarm: Swarm, name: string, queue: QueueMembership, process: SdkProcess): Promise<void> {
  const { random, weir } = process
  const { plan, world } = swarm
  const accepts = new Map<Job, (result: AcceptResult) => void>()
  const failsOneIn = pick(random, [2, 5, 20])
  const killAtMs = world.nowMs + pick(random, [random.below(5_000), Infinity, Infinity])
  const stalls = random.below(2) === 0
  let isKilled = false
  const handle = async (job: ActiveJob) => {
    const delivery = queue.checkers.history.delivered(name, readRecord(job))
    let isRunning = true
    // A blocked event loop cannot abort a signal.
    const isHolding = () => isRunning && !isKilled && !process.isBlocked && !job.signal.aborted
    plan.script.trace(`${name} handler`, `starts ${job.topic}-${job.partition}@${job.offset}`)
    if (delivery.log !== undefined) queue.checkers.keyHolders?.started(delivery.log, job.offset, name, isHolding)
    swarm.reads++
    swarm.used('queues', job.topic)
    if (stalls) await process.work()
    else if (swarm.isRunning) await world.sleep(random.below(random.below(10) === 0 ? LONG_JOB_MS : 30))
    isRunning = false
    // The handler of a killed process never finishes.
    if (isKilled) return new Promise<void>(() => {})
    if (!swarm.isRunning || random.below(failsOneIn) > 0) accepts.set(job, delivery.accept())
    else decline(job, random, queue.hasJobFeatures())
  }
  const worker = process.own(
    weir.worker(
      {
        group: GROUP,
        topics: swarm.topics,
        concurrency: pick(random, queue.plan.hasBurst ? [20, 10_000] : [1, 3, 20, 10_000]),
        closeTimeoutMs: pick(random, [100, 3_000]),
        onWarning: swarm.note,
        onSettled: ({ error, job, outcome }) => {
          if (outcome !== 'accept' || error?.name === 'INVALID_RECORD_STATE') accepts.get(job)?.('refused')
          else if (error === undefined) accepts.get(job)?.('confirmed')
        }
      },
      handle
    )
  )
  let isClosed = false
  const closed = worker.closed.catch(swarm.note).finally(() => (isClosed = true))
  const isKillDue = () => swarm.isRunning && world.nowMs >= killAtMs
  await world.until(() => isClosed || queue.isDone() || isKillDue(), Infinity, 200)
  isKilled = isKillDue()
  if (isKilled) return process.kill()
  await worker.close().catch(swarm.note)
  await closed
}

/** A job that is deferred for an hour needs an operator who can retry it. */
function decline(job: ActiveJob, random: Random, canBeRetried: boolean): void {
  const outcome = pick(random, ['throw', 'throw', 'retry', 'defer', 'reject'] as const)
  if (outcome === 'throw') throw new Error('the job failed')
  if (outcome === 'retry') job.retryAfter(pick(random, [0, 300, 3_000]))
  else if (outcome === 'defer') job.defer(pick(random, [0, 300, 5_000, canBeRetried ? HOUR_MS : 5_000]))
  else job.reject('the job is invalid')
}
