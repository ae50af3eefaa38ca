// Implements `admin.describeReplicas`, by merging what each broker reports into one description per partition.

import type { LocalReplica } from '../../lib/rpc/messages.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import { observeReplicas, type ObservedPartition, type ReplicaObservation } from './replica-observer.ts'
import type { PartitionReplicas, ReplicaDescription } from './replica-types.ts'

export async function describeReplicas(
  client: ClusterClient,
  topic: string,
  partitions: readonly number[] | undefined
): Promise<readonly PartitionReplicas[]> {
  if (partitions?.length === 0) return []
  const observation = await observeReplicas(client, { topic, partitions })
  return observation.partitions.map((partition) => describePartition(observation, partition))
}

/** Returns the leader's own report, or undefined if there is no leader or it did not report as the leader. */
export function leaderReport({ leader, reported }: ObservedPartition): LocalReplica | undefined {
  const replica = reported.get(leader)
  return replica?.role === 'leader' ? replica : undefined
}

export function describePartition(observation: ReplicaObservation, observed: ObservedPartition): PartitionReplicas {
  const { leader, leaderEpoch, partition, replicas, reported } = observed
  const led = leaderReport(observed)
  const [reportedBy, source] =
    led === undefined
      ? ([...reported].sort(([, a], [, b]) => b.highWatermark - a.highWatermark)[0] ?? [-1, undefined])
      : [leader, led]
  return {
    partition,
    leader,
    leaderEpoch,
    reportedBy,
    logStartOffset: source?.logStartOffset ?? -1,
    lastStableOffset: source?.lastStableOffset ?? -1,
    highWatermark: source?.highWatermark ?? -1,
    logEndOffset: source?.logEndOffset ?? -1,
    underMinIsr: led?.underMinIsr ?? false,
    replicas: replicas.map((broker) => describeReplica(observation, observed, broker))
  }
}

function describeReplica(
  { brokers }: ReplicaObservation,
  observed: ObservedPartition,
  broker: number
): ReplicaDescription {
  const reply = brokers.get(broker)
  const replica = observed.reported.get(broker)
  const led = leaderReport(observed)
  const progress = led?.followers.find(({ brokerId }) => brokerId === broker)
  const missing = reply?.response === undefined ? 'unknown' : 'offline'
  return {
    broker,
    state: (replica?.role as ReplicaDescription['state'] | undefined) ?? missing,
    inSync: observed.isr.includes(broker),
    ...(observed.eligible.includes(broker) && { eligible: true }),
    fenced: reply?.fenced ?? true,
    logStartOffset: replica?.logStartOffset ?? -1,
    highWatermark: replica?.highWatermark ?? -1,
    logEndOffset: replica?.logEndOffset ?? progress?.acknowledgedOffset ?? -1,
    sinceCaughtUpMs: led !== undefined && broker === observed.leader ? 0 : (progress?.sinceCaughtUpMs ?? -1),
    throttled: progress?.throttled ?? false,
    error: reply?.error
  }
}
