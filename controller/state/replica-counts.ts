// Counts the replicas that each broker has or is about to receive. Counts are cached per topic, so creating a topic
// does not require a scan of all partitions.

import { getOrCreate } from '../../src/lib/base/maps.ts'
import type { MetadataImage, TopicImage } from '../../src/lib/metadata/image.ts'
import { targetReplicas } from '../../src/lib/metadata/reassignment.ts'

/** The number of replicas on a broker, and how many of them are preferred leaders. */
export interface ReplicaCount {
  replicas: number
  leaders: number
}

/** Replica counts keyed by broker id. Brokers without replicas are absent. */
export type ReplicaCounts = ReadonlyMap<number, Readonly<ReplicaCount>>

const counted = new WeakMap<TopicImage, ReplicaCounts>()

export function countsOfCluster(image: MetadataImage): ReplicaCounts {
  const sums = new Map<number, ReplicaCount>()
  for (const topic of image.topics.values()) {
    const counts = getOrCreate(counted, topic, () => countsOf(topic.partitions.map(targetReplicas)))
    for (const [id, { leaders, replicas }] of counts) add(sums, id, replicas, leaders)
  }
  return sums
}

/** Counts the replicas in `assignment`, which lists the replicas of each partition, preferred leader first. */
export function countsOf(assignment: readonly (readonly number[])[]): ReplicaCounts {
  const counts = new Map<number, ReplicaCount>()
  for (const ids of assignment) for (const id of ids) add(counts, id, 1, id === ids[0] ? 1 : 0)
  return counts
}

function add(counts: Map<number, ReplicaCount>, id: number, replicas: number, leaders: number): void {
  const count = counts.get(id)
  if (count === undefined) counts.set(id, { replicas, leaders })
  else {
    count.replicas += replicas
    count.leaders += leaders
  }
}
