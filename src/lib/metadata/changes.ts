// Describes what a broker must react to when its metadata image changes: topics, partitions, brokers and topic settings.

import { changedEntries } from './config-difference.ts'
import type { BrokerImage, MetadataImage, TopicImage } from './image.ts'

/** The changes from one image to the next. An entry may be listed although its value is the same in both. */
export interface MetadataChanges {
  /** Ids of topics that are new, or have new or changed partitions. All of them exist in the next image. */
  readonly changedTopicIds: Iterable<string>
  /** Returns the numbers of the new and changed partitions of a topic. */
  changedPartitions(topicId: string): ReadonlySet<number>
  /** Deleted topics by topic id, as they were in the previous image, whether they can be undeleted or not. */
  readonly deletedTopics: ReadonlyMap<string, TopicImage>
  /** Ids of brokers that were registered, changed or unregistered. */
  readonly changedBrokers: Iterable<number>
  /** Ids of topics whose topic-level configuration changed. */
  readonly changedTopicConfigs: Iterable<string>
}

/** Compares two images by value. A broker needs this when the feed sends a full image instead of the missing records. */
export function changesBetween(previous: MetadataImage, next: MetadataImage): MetadataChanges {
  const partitions = new Map<string, ReadonlySet<number>>()
  for (const [id, topic] of next.topics) {
    const changed = changedPartitions(previous.topics.get(id), topic)
    if (changed.size > 0) partitions.set(id, changed)
  }
  return {
    changedTopicIds: [...partitions.keys()],
    changedPartitions: (topicId) => partitions.get(topicId) ?? new Set(),
    deletedTopics: new Map([...previous.topics].filter(([id]) => !next.topics.has(id))),
    changedBrokers: changedKeys(previous.brokers, next.brokers, isSameBroker),
    changedTopicConfigs: changedKeys(
      previous.configs.topics,
      next.configs.topics,
      (a, b) => changedEntries(a, b).next().done === true
    )
  }
}

function changedPartitions(old: TopicImage | undefined, next: TopicImage): Set<number> {
  const changed = new Set<number>()
  for (const [partition, { partitionEpoch }] of next.partitions.entries()) {
    // Every change increments the partition epoch, so a partition is unchanged if its epoch is unchanged.
    if (old?.partitions[partition]?.partitionEpoch !== partitionEpoch) changed.add(partition)
  }
  return changed
}

/** Returns the keys that are in only one of the maps, or whose values differ. */
function changedKeys<K, V>(old: ReadonlyMap<K, V>, next: ReadonlyMap<K, V>, isSame: (a: V, b: V) => boolean): K[] {
  const keys = [...old.keys()].filter((key) => !next.has(key))
  for (const [key, value] of next) {
    const before = old.get(key)
    if (before === undefined || !isSame(before, value)) keys.push(key)
  }
  return keys
}

function isSameBroker(a: BrokerImage, b: BrokerImage): boolean {
  return (Object.keys({ ...a, ...b }) as (keyof BrokerImage)[]).every((key) => a[key] === b[key])
}
