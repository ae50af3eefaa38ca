// Reads the reassignment of a partition from its state. `replicas` holds both the original and the target replicas,
// `adding` those that are not original, `removing` those that are not in the target. A replica is in both lists if one
// reassignment added it and a later one replaced that before it was complete.

import type { PartitionImage } from './records.ts'

type Replicas = Pick<PartitionImage, 'replicas' | 'adding' | 'removing'>

export function isReassigning({ adding, removing }: Replicas): boolean {
  return adding.length > 0 || removing.length > 0
}

/** Replicas that the partition returns to when the reassignment is cancelled. */
export function originalReplicas({ replicas, adding }: Replicas): readonly number[] {
  return adding.length === 0 ? replicas : replicas.filter((id) => !adding.includes(id))
}

/** Replicas after the reassignment, preferred leader first. */
export function targetReplicas({ replicas, removing }: Replicas): readonly number[] {
  return removing.length === 0 ? replicas : replicas.filter((id) => !removing.includes(id))
}

/** Replicas that the partition should have now: during a reassignment the smaller of original and target. */
export function replicationFactor(partition: Replicas): number {
  return Math.min(originalReplicas(partition).length, targetReplicas(partition).length)
}

/** The lowest and the highest of a topic, whose partitions may differ after reassignments. */
export function replicationFactorRange(partitions: readonly Replicas[]): {
  readonly replicationFactor: number
  readonly maxReplicationFactor: number
} {
  const factors = [...new Set(partitions.map(replicationFactor))].sort((a, b) => a - b)
  return { replicationFactor: factors[0] ?? 0, maxReplicationFactor: factors.at(-1) ?? 0 }
}

export function isUnderReplicated(partition: Replicas & Pick<PartitionImage, 'isr'>): boolean {
  return partition.isr.length < replicationFactor(partition)
}
