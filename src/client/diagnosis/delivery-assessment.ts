// Tells what keeps a queue from delivering jobs to its workers: a pause, a limit, a key or the workers themselves.

import { classify } from '../findings/catalog.ts'
import type { Finding, QueueDescription } from '../types.ts'
import { command, count, durationText } from './wording.ts'

/** The time without a delivery after which running jobs are reported, if other jobs are ready and if none are. */
const STALLED_MS = 10_000
const LONG_RUNNING_MS = 60_000

export function assessDelivery(queue: QueueDescription): Finding[] {
  const { blocked, group, inFlight, partitions, paused, ready, workerCount } = queue
  if (paused) {
    const message = `The queue is paused, so it does not deliver ${ready === 0 ? 'jobs' : `its ${count(ready, 'ready job')}`}.`
    return [{ ...classify('queue-paused'), message, nextStep: `Run ${command('queue resume', group)}.` }]
  }
  if (workerCount === 0) return []
  const findings: Finding[] = []
  const isLimited = ready > 0 && partitions.some(({ rateLimited }) => rateLimited === true)
  const quietMs = partitions.reduce((least, one) => Math.min(least, one.sinceDeliveryMs ?? Infinity), Infinity)
  // Workers cannot take the records of a partition that is at a limit or unreadable, which has its own finding.
  const hasWork =
    inFlight > 0 ||
    partitions.some((one) => one.ready > 0 && !one.atLimit && (one.waitingLimit ?? one.unreadable) === undefined)
  if (isLimited) {
    findings.push({
      ...classify('rate-limited'),
      message: `The rate limit of the queue is holding back ${count(ready, 'ready job')}.`,
      nextStep: `To raise it, run ${command('config alter group', group, '--set share.rate.limit.max=N')}.`
    })
  } else if (hasWork && quietMs < Infinity && quietMs >= (ready > 0 ? STALLED_MS : LONG_RUNNING_MS)) {
    findings.push(stalled(queue, quietMs))
  }
  if (blocked > 0 && assessDeadKeys(queue).length === 0) {
    findings.push({
      ...classify('keys-blocked'),
      message: `Ordering holds back ${count(blocked, 'record')} until an earlier job with the same key has finished.`,
      nextStep: `Find that job among the running, retrying and scheduled ones with ${command('queue jobs', group)}.`
    })
  }
  return findings
}

export function assessDeadKeys({ blocked, group, partitions }: QueueDescription): Finding[] {
  const jobs = partitions.reduce((sum, { deadBlocking = 0 }) => sum + deadBlocking, 0)
  if (jobs === 0) return []
  return [
    {
      ...classify('keys-blocked-by-dead-jobs'),
      message:
        `Keys are blocked behind ${count(jobs, 'dead job')}, because the queue has share.ordering.block.on.dead=true. ` +
        `Ordering holds back ${count(blocked, 'record')}.`,
      nextStep:
        `Read the errors with ${command('queue jobs', group, '--state dead')}, fix their cause, and run ` +
        `${command('queue redrive', group)}. To skip a job, run ${command('queue jobs', group, '--cancel JOB')}.`
    }
  ]
}

function stalled({ group, inFlight, ready }: QueueDescription, quietMs: number): Finding {
  const cause =
    inFlight === 0
      ? 'The workers may be paused or frozen, or subscribed to other topics.'
      : `The workers have been running ${count(inFlight, 'job')} for at least that long, so a handler may be hung.`
  return {
    ...classify('workers-stalled', ready > 0 ? 'warning' : 'info'),
    message: `No job has started for ${durationText(quietMs)}, with ${count(ready, 'record')} ready. ${cause}`,
    nextStep:
      inFlight === 0
        ? `Check the logs of the workers that ${command('queue describe', group)} lists.`
        : `Run ${command('queue jobs', group, '--state running')}. Set a job timeout, or add workers if jobs take this long.`
  }
}
