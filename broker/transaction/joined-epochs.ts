// A partition's joined epoch is its leader epoch at the time when it was added to a transaction. No batch of the
// transaction has an earlier one, which distinguishes it from earlier transactions with the same producer epoch.

import { supports } from '../../src/lib/base/features.ts'
import { getOrCreate } from '../../src/lib/base/maps.ts'
import type { TopicPartition } from '../../src/lib/base/topic-partition.ts'
import { topicByName, type MetadataImage } from '../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../src/lib/metadata/topic-name.ts'
import type { JoinedEpochs, TransactionState } from './transaction-records.ts'
import { hasPartition } from './transitions.ts'

export function joinedEpochOf(epochs: JoinedEpochs | undefined, { partition, topic }: TopicPartition): number {
  return epochs?.get(topic)?.get(partition) ?? 0
}

/**
 * Returns the name of a topic that was rolled back after the open transaction had added one of its partitions. The
 * leader epochs of a restored topic exceed those of every earlier topic.
 */
export function findRolledBackTopic(image: MetadataImage, state: TransactionState): string | undefined {
  if (state.status !== 'Ongoing') return undefined
  for (const [topic, partitions] of state.partitions) {
    const { restored, rollback } = topicByName(image, topic) ?? {}
    if (rollback === undefined || restored === undefined) continue
    for (const partition of partitions)
      if (joinedEpochOf(state.joinedEpochs, { topic, partition }) < restored.leaderEpoch) return topic
  }
  return undefined
}

/** Returns the epoch of each of `partitions`, or undefined if the topic has none. */
export function listJoinedEpochs(
  epochs: JoinedEpochs | undefined,
  topic: string,
  partitions: Iterable<number>
): number[] | undefined {
  const known = epochs?.get(topic)
  return known && Array.from(partitions, (partition) => known.get(partition) ?? 0)
}

/** Returns the epochs of those `partitions` that the transaction does not have yet. */
export function newJoinedEpochs(
  image: MetadataImage,
  state: TransactionState,
  partitions: readonly TopicPartition[]
): (TopicPartition & { readonly epoch: number })[] {
  // The leaders of earlier releases do not report their epoch. Nor do group coordinators, whose topic is never deleted.
  if (!supports(image, 'lineage')) return []
  return partitions.flatMap((one) => {
    const epoch = topicByName(image, one.topic)?.partitions[one.partition]?.leaderEpoch ?? 0
    return epoch <= 0 || one.topic === OFFSETS_TOPIC || hasPartition(state, one) ? [] : { epoch, ...one }
  })
}

export function withJoinedEpochs(
  state: TransactionState,
  changes: ReturnType<typeof newJoinedEpochs>
): TransactionState {
  if (changes.length === 0) return state
  const changed = new Map<string, Map<number, number>>()
  for (const { epoch, partition, topic } of changes) {
    getOrCreate(changed, topic, () => new Map(state.joinedEpochs?.get(topic))).set(partition, epoch)
  }
  return { ...state, joinedEpochs: new Map([...(state.joinedEpochs ?? []), ...changed]) }
}
