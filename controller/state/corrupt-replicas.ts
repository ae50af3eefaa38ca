// Lets a good copy lead while the leader of a partition has damaged records. That one stays in the ISR: it has all
// other records, takes new ones, and may hold the only good copy of what is damaged elsewhere.

import { topicByName, type MetadataImage } from '../../src/metadata/image.ts'
import type { PartitionChangeRecord } from '../../src/metadata/records.ts'
import { accept, type CommandResult } from './command-result.ts'
import { activeIn, electLeader } from './election.ts'
import { partitionChange } from './leadership.ts'

export interface DamagedReplica {
  readonly brokerId: number
  readonly topic: string
  readonly partition: number
}

export interface LeaveDamagedReplicas {
  readonly kind: 'leaveDamagedReplicas'
  /** Those of all brokers. */
  readonly damaged: readonly DamagedReplica[]
}

function isDamaged(damaged: readonly DamagedReplica[], { brokerId, partition, topic }: DamagedReplica): boolean {
  return damaged.some((one) => one.brokerId === brokerId && one.partition === partition && one.topic === topic)
}

/** A leadership stays if all other ISR members are damaged, too. The reply is the number moved. */
export function leaveDamagedReplicas(image: MetadataImage, { damaged }: LeaveDamagedReplicas): CommandResult<number> {
  const active = activeIn(image)
  const changes = new Map<string, PartitionChangeRecord>()
  for (const replica of damaged) {
    const { partition } = replica
    const topic = topicByName(image, replica.topic)
    const old = topic?.partitions[partition]
    if (topic === undefined || old?.leader !== replica.brokerId) continue
    const { leader } = electLeader(old, (id) => active(id) && !isDamaged(damaged, { ...replica, brokerId: id }), false)
    if (leader !== -1) changes.set(`${topic.id}/${partition}`, partitionChange(topic, partition, { leader }))
  }
  return accept(changes.size, [...changes.values()])
}
