// Derives the explanation of a broker from what `broker-observer.ts` collects. This module performs no I/O.

import { brokerNotices, bucketNotices, noticesOfBroker, problemsOfBroker } from '../admin/health-assessment.ts'
import { classify } from '../findings/catalog.ts'
import type { Diagnosis, Finding, PartitionListing } from '../types.ts'
import type { BrokerObservation } from './broker-observer.ts'
import { conclude, groupBy } from './findings.ts'
import { conditionFinding, inactiveBrokerFindings, quorumFindings } from './health-findings.ts'
import { assessBrokerHolds } from './hold-assessment.ts'
import { bytesText, command, count, durationText, list, sentence, timeText } from './wording.ts'

/** The health problems for which this module has more to say. */
const REPLACED: ReadonlySet<string> = new Set(['broker-inactive', 'broker-unreachable', 'disk-full'])
const LARGEST_TOPICS = 3

export function assessBroker(observation: BrokerObservation): Diagnosis {
  const { brokers, error, health, id, lastChange, logDir, nowMs, skipped } = observation
  const history: Finding[] = []
  if (lastChange !== undefined) {
    const when = `${durationText(nowMs - lastChange.timeMs)} ago, at ${timeText(lastChange.timeMs)}`
    const message = `Its state last changed ${when}. ${sentence(lastChange.text)}`
    history.push({ ...classify('last-broker-change'), broker: id, message })
  }
  const registered = brokers.find((broker) => broker.id === id)
  if (registered === undefined) {
    const summary = `Broker ${id} is not registered.`
    const message = `${summary} The registered brokers are: ${list(brokers.map((broker) => broker.id)) || 'none'}.`
    const nextStep = 'If it is running, check its `node.id`, `cluster.id` and `controllers` settings, and its log.'
    return conclude(`broker ${id}`, summary, [{ ...classify('not-found'), message, nextStep }, ...history], skipped)
  }
  const { address } = registered
  const described = health?.observation.metadata?.cluster.brokers.find((broker) => broker.id === id)
  const state = described?.state ?? (registered.fenced ? 'fenced' : 'active')
  const problems = health === undefined ? [] : problemsOfBroker(health.observation, id)
  const findings = [
    ...inactiveBrokerFindings({ id, address, state, error }, health),
    ...(described === undefined ? [] : brokerNotices(described).map(conditionFinding)),
    ...bucketNotices(health?.observation.probes.filter((probe) => probe.id === id) ?? []).map(conditionFinding),
    ...(state === 'active' && error !== undefined
      ? [
          conditionFinding({
            code: 'broker-unreachable',
            text: `broker ${id} (${address}) is not fenced, but does not respond to this client (${error})`
          })
        ]
      : []),
    ...(described?.full === true ? [fullDisk(observation)] : []),
    ...problems.filter(({ code }) => !REPLACED.has(code)).map(conditionFinding),
    ...(health === undefined ? [] : noticesOfBroker(health.observation, id).map(conditionFinding)),
    ...assessBrokerHolds(id, health),
    ...partitionFindings(observation, state === 'active')
  ].map((finding) => ({ ...finding, broker: id }))
  const summary =
    `Broker ${id} at ${address} is ` +
    `${state}${described === undefined ? ', according to the metadata of the brokers' : ''}.` +
    (described === undefined
      ? ''
      : ` It leads ${count(described.leads, 'partition')} and hosts ${count(described.replicas, 'replica')}.`) +
    (logDir === undefined || logDir.usableBytes < 0 ? '' : ` Its volume has ${bytesText(logDir.usableBytes)} free.`)
  return conclude(`broker ${id}`, summary, [...findings, ...quorumFindings(health), ...history], skipped)
}

function fullDisk({ id, logDir, minFreeBytes }: BrokerObservation): Finding {
  const free =
    logDir === undefined ? 'less free space' : `${bytesText(logDir.usableBytes)} free in ${logDir.path}, which is less`
  const largest = groupBy(logDir?.replicas ?? [], ({ topic }) => topic)
    .map((replicas) => ({ topic: replicas[0]!.topic, bytes: replicas.reduce((sum, one) => sum + one.sizeBytes, 0) }))
    .sort((a, b) => b.bytes - a.bytes)
    .slice(0, LARGEST_TOPICS)
    .map(({ bytes, topic }) => `${topic} (${bytesText(bytes)})`)
  return conditionFinding({
    code: 'disk-full',
    text:
      `broker ${id} rejects writes because it has ${free} than log.min.free.bytes` +
      `${minFreeBytes === undefined || minFreeBytes < 0 ? '' : ` (${bytesText(minFreeBytes)})`}.` +
      (largest.length === 0 ? '' : ` The most space is taken by ${list(largest)}.`)
  })
}

function partitionFindings({ id, unhealthy }: BrokerObservation, isActive: boolean): Finding[] {
  const nameOf = ({ partition, topic }: PartitionListing) => `${topic}:${partition}`
  const finding = (code: 'leaderless' | 'under-replicated', partitions: PartitionListing[], text: string): Finding[] =>
    partitions.length === 0
      ? []
      : [
          {
            ...classify(code),
            message: `${text} ${count(partitions.length, 'partition')}: ${list(partitions.map(nameOf))}.`,
            nextStep: `Run ${command('explain', nameOf(partitions[0]!))} for the details.`
          }
        ]
  const isWaiting = ({ displaced = [], eligible = [], isr, leader }: PartitionListing) =>
    leader < 0 && [...isr, ...eligible, ...displaced].includes(id)
  const behind = unhealthy.filter((one) => one.replicas.includes(id) && !one.isr.includes(id) && !isWaiting(one))
  const wait = isActive
    ? `Broker ${id} awaits an election in`
    : `Until broker ${id} is available, there is no leader for`
  return [
    ...finding('leaderless', unhealthy.filter(isWaiting), wait),
    ...finding('under-replicated', behind, `Broker ${id} is out of sync in`)
  ]
}
