// Tells why a queue makes no progress or may lose records, from what `queue-observer.ts` collects. It performs no I/O.

import { ErrorCode, WeirError } from '../../lib/base/error-code.ts'
import { countJobs } from '../../lib/base/job-state.ts'
import { partitionName } from '../../lib/base/topic-partition.ts'
import { classify } from '../findings/catalog.ts'
import type { Diagnosis, Finding, QueueDescription, QueuePartition } from '../types.ts'
import { assessDeadKeys, assessDelivery } from './delivery-assessment.ts'
import { conclude, mergePartitions } from './findings.ts'
import { undescribed } from './group-assessment.ts'
import { healthFindings } from './health-findings.ts'
import { assessQueueHolds } from './hold-assessment.ts'
import { assessJobLosses } from './loss-assessment.ts'
import { hasIdleWorkers, type QueueObservation } from './queue-observer.ts'
import { assessTransaction } from './topic-assessment.ts'
import { command, count, durationText, sentence } from './wording.ts'

export function assessQueue(observation: QueueObservation): Diagnosis {
  const { description: queue, group, skipped } = observation
  const subject = `queue ${group}`
  const losses = assessJobLosses(observation.jobLosses ?? [])
  if (queue instanceof WeirError) {
    const nextStep = 'Run `weir queue list`. A queue exists from the start of its first worker until it is deleted.'
    const findings: Finding[] =
      queue.code === ErrorCode.GROUP_ID_NOT_FOUND
        ? [{ ...classify('not-found'), message: sentence(queue.message), nextStep }]
        : undescribed(observation, queue)
    return conclude(subject, 'The queue could not be described.', [...findings, ...losses], skipped)
  }
  const byPartition = queue.partitions.flatMap((one) =>
    [...assessPartition(queue, one), ...assessHeldJobs(observation, one)].map((finding) => ({
      ...finding,
      topic: one.topic,
      partitions: [one.partition]
    }))
  )
  const findings = [
    ...losses,
    ...assessQueueHolds(queue, observation.health),
    ...(hasIdleWorkers(queue) ? healthFindings(observation.health) : []).filter(
      ({ code }) => code === 'time-not-agreed'
    ),
    ...assessWorkers(queue),
    ...assessDelivery(queue),
    ...assessDeadKeys(queue),
    ...mergePartitions(byPartition),
    ...assessDeadLetters(queue, observation.isDeadLetterTopicMissing)
  ]
  return conclude(subject, summaryOf(queue), findings, skipped)
}

function summaryOf(queue: QueueDescription): string {
  const { blocked, inFlight, oldestMs, ready, scheduled, waiting, workerCount } = queue
  return (
    `The queue has ${count(workerCount, 'worker')}, ${count(ready, 'ready job')}, ${inFlight} running, ` +
    (scheduled > 0 ? `${scheduled} scheduled, ` : '') +
    (blocked > 0 ? `${blocked} blocked, ` : '') +
    `${waiting} retrying and ${countJobs(queue, 'dead')} dead.` +
    (oldestMs > 0 ? ` Its oldest unfinished job is ${durationText(oldestMs)} old.` : '')
  )
}

function assessWorkers({ inFlight, paused, ready, waiting, workerCount }: QueueDescription): Finding[] {
  if (workerCount === 0) {
    const hasWork = ready + waiting > 0 && !paused
    return [
      {
        ...classify('no-workers', hasWork ? 'error' : 'info'),
        message: `The queue has no workers${hasWork ? ` to process its ${count(ready + waiting, 'job')}` : ''}.`,
        ...(hasWork && { nextStep: 'Start a worker, or check the logs of the workers that should be running.' })
      }
    ]
  }
  if (waiting === 0 || ready + inFlight > 0) return []
  return [
    {
      ...classify('all-records-waiting'),
      message: `The workers are idle, because every unfinished job (${waiting}) is retrying after a backoff.`,
      nextStep: "Check the workers' logs for the errors. `share.retry.backoff.max.ms` limits the backoff."
    }
  ]
}

function assessPartition({ group, workerCount }: QueueDescription, partition: QueuePartition): Finding[] {
  const { atLimit, deadPending, error, expiring, expiringSetting, inFlight, ready, topic, waiting } = partition
  const name = partitionName(partition)
  const findings: Finding[] = []
  if (error !== undefined) {
    findings.push({
      ...classify(error.code === ErrorCode.LEADER_NOT_AVAILABLE ? 'no-leader' : 'leader-unreachable'),
      message: sentence(`the queue cannot read ${name}, or its counts are unknown: ${error.message}`),
      nextStep: `Run ${command('explain', name)}.`
    })
  }
  if (atLimit && ready > 0 && workerCount > 0) {
    const raise = command('config alter group', group, '--set share.partition.max.record.locks=N')
    findings.push({
      // Workers that are merely busy also reach the limit.
      ...classify('unfinished-limit-reached', waiting + deadPending > inFlight ? 'warning' : 'info'),
      message:
        `No new record of ${name} is delivered, because it has reached the limit on unfinished records: ` +
        `${inFlight} running, ${waiting} retrying and ${deadPending} dead but not yet written.`,
      nextStep: `Fix the cause of any failures, add partitions, or raise the limit with ${raise}.`
    })
  }
  if (partition.unreadable !== undefined) {
    findings.push({
      ...classify('jobs-unreadable'),
      message: sentence(
        `jobs of ${name} wait, without using attempts, because they are unreadable at ${partition.unreadable}`
      ),
      nextStep: 'They start once they are readable. Run `weir doctor` for the cause and its remedy.'
    })
  }
  if (partition.waitingLimit !== undefined) {
    const raise = partition.waitingLimit.includes('group.share.waiting.max.bytes')
      ? '`weir config alter broker --set group.share.waiting.max.bytes=N`'
      : command('config alter group', group, '--set share.partition.max.waiting.records=N')
    findings.push({
      ...classify('waiting-limit-reached'),
      message: sentence(`no new record of ${name} is read: ${partition.waitingLimit}`),
      nextStep: `Raise that setting with ${raise}, or cancel jobs with ${command('queue jobs', group)}.`
    })
  }
  if (expiring > 0) {
    findings.push({
      ...classify('records-expiring'),
      message: `Retention (${expiringSetting}) will soon delete ${count(expiring, 'unfinished record')} of ${name}, because the queue does not hold them.`,
      nextStep:
        'Add workers, turn on both `share.hold.enable` for the queue and `queue.hold.enable` for the topic, ' +
        `or keep records longer with ${command('config alter topic', topic, `--set ${expiringSetting}=N`)}.`
    })
  }
  return findings
}

function assessHeldJobs({ nowMs, stableOffsets }: QueueObservation, partition: QueuePartition): Finding[] {
  const { behindTransaction = 0 } = partition
  if (behindTransaction === 0) return []
  const name = partitionName(partition)
  const effect = `An open transaction holds back the last ${count(behindTransaction, 'record')} of ${name}.`
  return assessTransaction(name, effect, stableOffsets.get(name)?.transaction, nowMs)
}

function assessDeadLetters(queue: QueueDescription, isTopicMissing: boolean): Finding[] {
  const { dead, deadLetterTopic, deadPending, group, partitions } = queue
  const configure = command('config alter group', group, '--set errors.deadletterqueue.topic.name=dlq.NAME')
  if (deadLetterTopic === '' && queue.keepsDeadJobs !== true && dead + deadPending === 0) {
    const message = 'The queue has no dead-letter topic, so records that are rejected or keep failing are discarded.'
    return [{ ...classify('no-dead-letter-topic'), message, nextStep: `To keep them, run ${configure}.` }]
  }
  const held = `The queue holds ${count(deadPending, 'dead job')} until the topic accepts them.`
  if (deadLetterTopic !== undefined && isTopicMissing) {
    const create = command('topic create', deadLetterTopic)
    return [
      {
        ...classify('dead-letter-topic-missing', deadPending > 0 ? 'error' : 'warning'),
        message: `The dead-letter topic ${deadLetterTopic} does not exist.${deadPending > 0 ? ` ${held}` : ''}`,
        nextStep: `Run ${create}.`
      }
    ]
  }
  const error = partitions.find((one) => one.deadPending > 0 && one.deadLetterError !== undefined)?.deadLetterError
  if (error !== undefined) {
    return [
      {
        ...classify('dead-letters-blocked'),
        message: `${sentence(`dead letters cannot be written: ${error.message}`)} ${held}`,
        nextStep: `${sentence(error.hint ?? 'fix the topic')} To use another topic, run ${configure}.`
      }
    ]
  }
  if (dead === 0) return []
  return [
    {
      ...classify('dead-letters'),
      message: `The queue has ${count(dead, 'dead job')}.`,
      nextStep: `After fixing the cause, run ${command('queue redrive', group)}.`
    }
  ]
}
