// Tells who keeps records beyond their cleanup policy, for a topic, a queue or a broker. This module performs no I/O.

import { sumHolds } from '../../lib/rpc/cleanup-holds.ts'
import { holdWarnings, rejectionWarning, type HoldWarning } from '../admin/health-holds.ts'
import { describeHold } from '../admin/hold-owners.ts'
import { leaderReport } from '../admin/replica-description.ts'
import type { ReplicaObservation } from '../admin/replica-observer.ts'
import { classify } from '../findings/catalog.ts'
import type { CleanupHold, Finding, HealthReport, QueueDescription } from '../types.ts'
import { groupBy } from './findings.ts'
import { sentence } from './wording.ts'

export function assessTopicHolds(
  { partitions, topic }: ReplicaObservation,
  health: HealthReport | undefined
): Finding[] {
  const holds = partitions.flatMap((one) =>
    (leaderReport(one)?.storage?.holds ?? []).map((hold) => ({ ...hold, partition: one.partition }))
  )
  const owners = groupBy(holds, ({ group, kind }) => `${kind} ${group}`).map((same) => ({
    ...holdFinding(topic, describeHold(topic, sumHolds(same)[0]!)),
    partitions: same.map(({ partition }) => partition)
  }))
  // The leaders' reports are newer than the health report, and need no permission on the cluster.
  const rejecting = partitions
    .filter((one) => leaderReport(one)?.rejectsWrites === true)
    .map(({ partition }) => partition)
  if (rejecting.length > 0) return [{ ...warningFinding(rejectionWarning(topic)), partitions: rejecting }, ...owners]
  return [...warningsAbout([topic], health).filter(({ code }) => code !== 'hold-rejects-writes'), ...owners]
}

export function assessQueueHolds(
  { group, partitions, topics, workers }: QueueDescription,
  health: HealthReport | undefined
): Finding[] {
  const held = groupBy(
    partitions.filter(({ heldBytes = 0 }) => heldBytes > 0),
    ({ topic }) => topic
  ).map((same) => {
    const { topic } = same[0]!
    const sizeBytes = same.reduce((sum, { heldBytes = 0 }) => sum + heldBytes, 0)
    const unsubscribed = workers.length > 0 && !workers.some((worker) => worker.topics.includes(topic))
    return {
      ...holdFinding(topic, describeHold(topic, { kind: 'queue', group, sizeBytes, unsubscribed })),
      partitions: same.map(({ partition }) => partition)
    }
  })
  return [...warningsAbout(topics, health), ...held]
}

export function assessBrokerHolds(id: number, health: HealthReport | undefined): Finding[] {
  const probes = (health?.observation.probes ?? []).filter((probe) => probe.kind === 'broker' && probe.id === id)
  const topics = probes.flatMap(({ node }) => node?.heldTopics ?? [])
  return [
    ...holdWarnings(probes).map(warningFinding),
    ...topics.flatMap(({ holds, topic }) => holds.map((hold) => holdFinding(topic, hold)))
  ]
}

function warningsAbout(topics: readonly string[], health: HealthReport | undefined): Finding[] {
  return holdWarnings(health?.observation.probes ?? [])
    .filter(({ topic }) => topics.includes(topic))
    .map(warningFinding)
}

function warningFinding({ code, text, topic }: HoldWarning): Finding {
  return {
    ...classify(code),
    message: sentence(text),
    nextStep: `Release the holds of the topic${code === 'hold-unknown' ? '' : ', or add disk space'}.`,
    ...(topic !== '' && { topic })
  }
}

function holdFinding(topic: string, { message, nextStep, ...hold }: CleanupHold): Finding {
  return { ...classify('records-held'), message, nextStep, hold, ...(topic !== '' && { topic }) }
}
