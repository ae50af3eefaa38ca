// Elects an intact replica as leader when the current leader has corrupt records. The corrupt replica stays in the ISR,
// because the rest of its records are intact and it keeps replicating. It may also hold the only intact copy of records
// that are corrupt elsewhere.

import { topicByName, type MetadataImage } from '../../src/metadata/image.ts'
import type { PartitionChangeRecord } from '../../src/metadata/records.ts'
import { accept, type CommandResult } from './command-result.ts'
import { activeIn, electLeader } from './election.ts'
import { partitionChange } from './partition-change.ts'

export interface CorruptReplica {
  readonly brokerId: number
  readonly topic: string
  readonly partition: number
}

export interface MoveLeadersOffCorruptReplicas {
  readonly kind: 'moveLeadersOffCorruptReplicas'
  /** The corrupt replicas that any broker has reported. */
  readonly corrupt: readonly CorruptReplica[]
}

function isCorrupt(corrupt: readonly CorruptReplica[], { brokerId, partition, topic }: CorruptReplica): boolean {
  return corrupt.some((one) => one.brokerId === brokerId && one.partition === partition && one.topic === topic)
}

/**
 * Moves leadership away from corrupt replicas, and replies with the number of leaders changed. A corrupt replica
 * remains the leader if all other ISR members are corrupt too.
 */
export function moveLeadersOffCorruptReplicas(
  image: MetadataImage,
  { corrupt }: MoveLeadersOffCorruptReplicas
): CommandResult<number> {
  const active = activeIn(image)
  const changes = new Map<string, PartitionChangeRecord>()
  for (const replica of corrupt) {
    const { partition } = replica
    const topic = topicByName(image, replica.topic)
    const old = topic?.partitions[partition]
    if (topic === undefined || old?.leader !== replica.brokerId) continue
    const { leader } = electLeader(old, (id) => active(id) && !isCorrupt(corrupt, { ...replica, brokerId: id }), false)
    if (leader !== -1) changes.set(`${topic.id}/${partition}`, partitionChange(topic, partition, { leader }))
  }
  return accept(changes.size, [...changes.values()])
}
