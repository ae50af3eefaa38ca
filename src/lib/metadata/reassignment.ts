// Derives the state of a reassignment from a partition's replica lists:
// - `replicas` holds both the original and the target replicas.
// - `adding` lists the replicas that are not original.
// - `removing` lists the replicas that are not in the target.
//
// A replica is in both `adding` and `removing` if the reassignment that added it was superseded before it completed.

import type { PartitionImage } from './records.ts'

type ReplicaLists = Pick<PartitionImage, 'replicas' | 'adding' | 'removing'>

export function isReassigning({ adding, removing }: ReplicaLists): boolean {
  return adding.length > 0 || removing.length > 0
}

/** Returns the replicas that the partition reverts to if the reassignment is canceled. */
export function originalReplicas({ replicas, adding }: ReplicaLists): readonly number[] {
  return adding.length === 0 ? replicas : replicas.filter((id) => !adding.includes(id))
}

/** Returns the replicas that the partition has after the reassignment, preferred leader first. */
export function targetReplicas({ replicas, removing }: ReplicaLists): readonly number[] {
  return removing.length === 0 ? replicas : replicas.filter((id) => !removing.includes(id))
}

/** Returns the replica lists of a partition once a reassignment to `target` has started. */
export function reassignedLists(old: ReplicaLists, target: readonly number[]): ReplicaLists {
  const before = originalReplicas(old)
  const replicas = [...target, ...old.replicas.filter((id) => !target.includes(id))]
  return {
    replicas,
    adding: replicas.filter((id) => !before.includes(id)),
    removing: replicas.filter((id) => !target.includes(id))
  }
}

/** Returns the target replicas that are not original. */
export function newReplicas({ adding, removing }: ReplicaLists): readonly number[] {
  return adding.filter((id) => !removing.includes(id))
}

/** Returns the replicas that must be in sync in any case before the reassignment can complete. */
export function awaitedTargets(partition: ReplicaLists): readonly number[] {
  const target = targetReplicas(partition)
  return target.length < originalReplicas(partition).length ? target : newReplicas(partition)
}

/** Returns the new replicas that are not in sync yet. */
export function copyingReplicas(partition: ReplicaLists & Pick<PartitionImage, 'isr'>): readonly number[] {
  return newReplicas(partition).filter((id) => !partition.isr.includes(id))
}

interface TopicPartitions {
  readonly partitions: readonly ReplicaLists[]
}
const reassigningByTopic = new WeakMap<TopicPartitions, readonly number[]>()

/** Returns the numbers of the partitions that are being reassigned. The result is cached for each topic image. */
export function reassigningPartitions(topic: TopicPartitions): readonly number[] {
  const found =
    reassigningByTopic.get(topic) ?? topic.partitions.flatMap((state, index) => (isReassigning(state) ? [index] : []))
  reassigningByTopic.set(topic, found)
  return found
}

/** Returns the replication factor. During a reassignment, this is the lower of the original and the target factor. */
export function replicationFactor(partition: ReplicaLists): number {
  return Math.min(originalReplicas(partition).length, targetReplicas(partition).length)
}

/** Returns the lowest and highest replication factor of a topic's partitions. They can differ after a reassignment. */
export function replicationFactorRange(partitions: readonly ReplicaLists[]): {
  readonly replicationFactor: number
  readonly maxReplicationFactor: number
} {
  const factors = [...new Set(partitions.map(replicationFactor))].sort((a, b) => a - b)
  return { replicationFactor: factors[0] ?? 0, maxReplicationFactor: factors.at(-1) ?? 0 }
}

export function isUnderReplicated(partition: ReplicaLists & Pick<PartitionImage, 'isr'>): boolean {
  return partition.isr.length < replicationFactor(partition)
}
