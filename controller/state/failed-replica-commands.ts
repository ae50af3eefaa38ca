// Handles replicas whose log has failed on an otherwise healthy broker. This is the per-partition equivalent of a log
// directory failure in Kafka.

import { errFrom } from '../../src/lib/base/error-code.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import type { Elector } from './leaders/elector.ts'
import { accept, type CommandResult } from './command-result.ts'

export interface FailReplicas {
  readonly kind: 'failReplicas'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly replicas: readonly ReplicaFailureReport[]
}

interface ReplicaFailureReport {
  readonly topicId: string
  readonly partition: number
  /** True if the replica's files were deleted, so it will come back empty. */
  readonly lost?: boolean
}

/**
 * Takes a broker's failed replicas out of service. For each replica, the reply has the first leader epoch in which the
 * replica may serve again. The value is -1 if the replica is not assigned to the broker.
 *
 * Each affected partition gets a new leader epoch, even if the failed replica was only a follower. The reason is that
 * the reopened log may lack records that the replica had acknowledged.
 */
export function failReplicas(
  image: MetadataImage,
  command: FailReplicas,
  elector: Elector
): CommandResult<readonly number[]> {
  const stale = checkBrokerEpoch(image, command.brokerId, command.brokerEpoch)
  if (stale !== undefined) return errFrom(stale)
  const changes = new Map<string, MetadataRecord[]>()
  const reply = command.replicas.map(({ topicId, partition, lost = false }) => {
    const topic = image.topics.get(topicId)
    const old = topic?.partitions[partition]
    if (topic === undefined || old?.replicas.includes(command.brokerId) !== true) return -1
    const intent = { kind: 'fail', brokerId: command.brokerId, diskLost: lost } as const
    changes.set(`${topicId}/${partition}`, elector.decide(topic, partition, intent).records)
    return old.leaderEpoch + 1
  })
  return accept(reply, [...changes.values()].flat())
}
