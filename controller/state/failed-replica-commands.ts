// Handles replicas whose log has failed on an otherwise healthy broker. This is the per-partition equivalent of a log
// directory failure in Kafka.

import { errFrom } from '../../src/base/error-code.ts'
import type { MetadataImage, PartitionImage, TopicImage } from '../../src/metadata/image.ts'
import type { PartitionChangeRecord } from '../../src/metadata/records.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import { activeIn, electLeader, uncleanElectionEnabled, unfencedIn } from './election.ts'
import { electedChange, partitionChange, type PartitionUpdate } from './leadership.ts'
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
export function failReplicas(image: MetadataImage, command: FailReplicas): CommandResult<readonly number[]> {
  const stale = checkBrokerEpoch(image, command.brokerId, command.brokerEpoch)
  if (stale !== undefined) return errFrom(stale)
  const changes = new Map<string, PartitionChangeRecord>()
  const reply = command.replicas.map(({ topicId, partition, lost = false }) => {
    const topic = image.topics.get(topicId)
    const old = topic?.partitions[partition]
    if (topic === undefined || old?.replicas.includes(command.brokerId) !== true) return -1
    const change = removeFailedReplica(image, topic, old, { brokerId: command.brokerId, lost })
    changes.set(`${topicId}/${partition}`, partitionChange(topic, partition, change))
    return old.leaderEpoch + 1
  })
  return accept(reply, [...changes.values()])
}

/**
 * Returns the change that removes a failed replica from a partition.
 *
 * If the replica is the last ISR member, it stays in the ISR and remains the leader, because no other replica has all
 * acknowledged records. If its files were deleted, however, the partition has no leader until an unclean election. If
 * the ISR has other members, a failed leader always steps down, even when all of those members are fenced. The reason
 * is that the failed leader may have lost records by the time it recovers.
 */
function removeFailedReplica(
  image: MetadataImage,
  topic: TopicImage,
  old: PartitionImage,
  { brokerId, lost }: { readonly brokerId: number; readonly lost: boolean }
): PartitionUpdate {
  const others = old.isr.filter((id) => id !== brokerId)
  const isr = others.length > 0 || lost ? others : old.isr
  if (old.leader !== brokerId) return { leader: old.leader, isr }
  const active = activeIn(image)
  const elected = electLeader(
    { replicas: old.replicas, isr: others },
    (id) => id !== brokerId && active(id),
    others.length === 0 && uncleanElectionEnabled(image, topic.id)
  )
  const staysLeader = elected.leader === -1 && !lost && others.every(unfencedIn(image))
  return staysLeader ? { leader: brokerId } : electedChange(elected, isr)
}
