// Derives the explanation of a topic or partition from what `topic-observer.ts` collects. This module performs no I/O.

import { ErrorCode, WeirError } from '../../lib/base/error-code.ts'
import { isReservedName } from '../../lib/metadata/topic-name.ts'
import { describePartition, leaderReport } from '../admin/replica-description.ts'
import type { ObservedPartition, ReplicaObservation } from '../admin/replica-observer.ts'
import { failureReason } from '../errors.ts'
import { classify } from '../findings/catalog.ts'
import type { Diagnosis, Finding, SkippedCheck } from '../types.ts'
import { assessTopicBackup } from './bucket-assessment.ts'
import { conclude, mergePartitions } from './findings.ts'
import { hasQuorum, quorumFindings } from './health-findings.ts'
import { assessTopicHolds } from './hold-assessment.ts'
import { assessJobLosses, assessLosses } from './loss-assessment.ts'
import { assessCopy } from './mirror-assessment.ts'
import { assessReplication } from './replication-assessment.ts'
import { assessStorage } from './storage-assessment.ts'
import type { BlockingTransaction, TopicObservation } from './topic-observer.ts'
import { command, count, durationText, named, sentence, timeText } from './wording.ts'

/** A transaction that has been open for longer delays consumers enough to be a warning. */
const LONG_TRANSACTION_MS = 30_000

export function assessTopic(observation: TopicObservation): Diagnosis {
  const { copy, health, lastChange, nowMs, partition, replicas, topic } = observation
  const subject = partition === undefined ? `topic ${topic}` : `partition ${topic}:${partition}`
  const losses = [...mergePartitions(assessLosses(observation)), ...assessJobLosses(observation.jobLosses ?? [])]
  if (replicas instanceof WeirError) {
    return conclude(
      subject,
      sentence(replicas.message),
      [missingFinding(observation, replicas), ...losses],
      observation.skipped
    )
  }
  const perPartition = replicas.partitions.flatMap((observed) =>
    [
      ...assessReplication(observation, replicas, observed),
      ...assessStableOffset(observation, observed),
      // The retention settings of a copy apply only after its promotion.
      ...assessStorage(replicas, observed).filter(({ code }) => copy === undefined || !code.startsWith('retention-'))
    ].map((finding) => ({ ...finding, topic, partitions: [observed.partition] }))
  )
  // Put the partitions with a known transaction first, because a merged finding describes its first partition.
  const isKnown = ({ partitions }: Finding) => Number(observation.transactions.has(partitions![0]!))
  const findings = [
    ...losses,
    ...(copy === undefined ? [] : assessCopy(topic, copy)),
    ...mergePartitions(perPartition.sort((a, b) => isKnown(b) - isKnown(a))),
    ...assessTopicHolds(replicas, health),
    ...assessTopicBackup(topic, observation.bucket, health),
    ...quorumFindings(health),
    ...accessFindings(replicas)
  ]
  if (lastChange !== undefined) {
    const message =
      `The last leader change was ${durationText(nowMs - lastChange.timeMs)} ago, ` +
      `at ${timeText(lastChange.timeMs)}. ${sentence(lastChange.text)}`
    findings.push({ ...classify('last-leader-change'), topic, message })
  }
  const summary =
    (hasQuorum(health) ? '' : 'There is no quorum, so this is the last known state. ') +
    (partition === undefined ? topicSummary(replicas) : partitionSummary(replicas))
  return conclude(subject, summary, findings, [...observation.skipped, ...unreported(replicas)])
}

function missingFinding({ lastChange, topic }: TopicObservation, error: WeirError): Finding {
  if (error.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED) {
    const nextStep = `Ask an administrator to run ${command('acl add USER describe', `topic:${topic}`)}.`
    return { ...classify('not-authorized'), topic, message: sentence(error.message), nextStep }
  }
  const deletion =
    lastChange === undefined ? '' : ` The history says, at ${timeText(lastChange.timeMs)}: ${sentence(lastChange.text)}`
  const nextStep = 'Run `weir topic list` to see the topics and their partition counts.'
  return { ...classify('not-found'), topic, message: sentence(error.message) + deletion, nextStep }
}

function accessFindings({ brokers, topic }: ReplicaObservation): Finding[] {
  const response = [...brokers.values()].find((broker) => broker.response !== undefined)?.response
  if (response === undefined || isReservedName(topic)) return []
  const missing = [...(response.canWrite ? [] : ['write']), ...(response.canRead ? [] : ['read'])]
  if (missing.length === 0) return []
  return [
    {
      ...classify('not-authorized', 'info'),
      topic,
      message: `No ACL allows this user to ${missing.join(' or ')} the records of ${topic}.`,
      nextStep:
        'If it should, ask an administrator to run ' +
        `${command(`acl add USER ${missing.join(',')}`, `topic:${topic}`)}.`
    }
  ]
}

// ---- transactions -------------------------------------------------------------------------------------------

function assessStableOffset(observation: TopicObservation, observed: ObservedPartition): Finding[] {
  const { copy, nowMs, topic, transactions } = observation
  const leader = leaderReport(observed)
  if (leader === undefined || leader.lastStableOffset >= leader.highWatermark) return []
  const name = `${topic}:${observed.partition}`
  const { highWatermark, lastStableOffset } = leader
  const effect =
    `An open transaction holds the last stable offset of ${name} at ${lastStableOffset}, so read_committed ` +
    `consumers cannot read the last ${count(highWatermark - lastStableOffset, 'record')}.`
  if (copy !== undefined) return [{ ...classify('open-transaction'), message: effect }]
  return assessTransaction(name, effect, transactions.get(observed.partition), nowMs)
}

/** `effect` is a sentence that says what the open transaction holds back in the partition `name`. */
export function assessTransaction(
  name: string,
  effect: string,
  transaction: BlockingTransaction | undefined,
  nowMs: number
): Finding[] {
  const { nextStep, owner } = describeTransaction(name, transaction, nowMs)
  const message = `${effect}${owner}`
  if (transaction === undefined) return [{ ...classify('open-transaction'), message, nextStep }]
  const { listing, producer } = transaction
  const isLong = nowMs - (listing?.startTime ?? producer.lastTimestamp) >= LONG_TRANSACTION_MS
  const code = listing === undefined ? 'untracked-transaction' : 'open-transaction'
  return [{ ...classify(code, isLong ? 'warning' : 'info'), message, nextStep }]
}

/** Returns a sentence, with a leading space, that says whose transaction it is, and the way to end the transaction. */
export function describeTransaction(
  partition: string,
  transaction: BlockingTransaction | undefined,
  nowMs: number
): { readonly owner: string; readonly nextStep: string } {
  if (transaction === undefined) {
    return { owner: '', nextStep: `Run ${command('partition producers', partition)} to find its producer.` }
  }
  const { listing, producer } = transaction
  if (listing === undefined) {
    return {
      owner:
        ` It belongs to producer ${producer.producerId}, for which no coordinator lists a transaction. Either the ` +
        'transaction is hanging, or this user may not describe its transactional id.',
      nextStep:
        `Run \`weir transaction abort ${producer.producerId} --partition=${partition}\`, which aborts it only if ` +
        'it is hanging. read_committed consumers then never see its records.'
    }
  }
  const { startTime, state, transactionalId } = listing
  const owner =
    ` Its transactional id is ${JSON.stringify(transactionalId)}, ` +
    `and it began ${durationText(nowMs - startTime)} ago.`
  if (state !== 'Ongoing') {
    return {
      owner: `${owner} Its coordinator is still writing the markers (${state}).`,
      nextStep: `Run ${command('transaction describe', transactionalId)}, and check that each partition takes writes.`
    }
  }
  const abort = command('transaction abort', transactionalId)
  return {
    owner,
    nextStep: `Wait for its producer to finish or for its timeout. To discard its records instead, run ${abort}.`
  }
}

// ---- summary ------------------------------------------------------------------------------------------------

function partitionSummary(replicas: ReplicaObservation): string {
  const observed = replicas.partitions[0]!
  const { highWatermark, leader, leaderEpoch, logEndOffset, logStartOffset } = describePartition(replicas, observed)
  const name = `${replicas.topic}:${observed.partition}`
  const state =
    leader < 0
      ? `${name} has no leader.`
      : `Broker ${leader} leads ${name} in epoch ${leaderEpoch}, with ${observed.isr.length} of ` +
        `${count(observed.replicas.length, 'replica')} in sync.`
  if (highWatermark < 0) return state
  return (
    `${state} The log starts at ${logStartOffset} and ends at ${logEndOffset}, ` +
    `and the high watermark is ${highWatermark}.`
  )
}

function topicSummary({ partitions, topic }: ReplicaObservation): string {
  const led = partitions.filter(({ leader }) => leader >= 0).length
  const inSync = partitions.filter(({ isr, leader, replicas }) => leader >= 0 && isr.length === replicas.length).length
  return (
    `${topic} has ${count(partitions.length, 'partition')}: ${led} with a leader, ` +
    `and ${inSync} with every replica in sync.`
  )
}

/** Returns the checks that lack the report of a broker. */
function unreported({ brokers, partitions }: ReplicaObservation): SkippedCheck[] {
  const hosts = new Set(partitions.flatMap(({ replicas }) => replicas))
  const silent = [...brokers.values()].filter(
    ({ error, fenced, id }) => error !== undefined && !fenced && hosts.has(id)
  )
  const skipped = silent.map(({ error, id }) => ({
    check: `the replicas on broker ${id}`,
    reason: failureReason(error)
  }))
  const denied = partitions.filter((observed) => leaderReport(observed)?.storage === null)
  if (denied.length === 0) return skipped
  const check = `retention and compaction of ${named(
    'partition',
    denied.map(({ partition }) => partition)
  )}`
  return [...skipped, { check, reason: 'this needs the DESCRIBE_CONFIGS permission on the topic' }]
}
