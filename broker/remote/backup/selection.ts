// Decides from the metadata what is backed up, and by which broker.

import { getOrCreate } from '../../../src/base/maps.ts'
import type { MetadataImage, TopicImage } from '../../../src/metadata/image.ts'
import { NO_TIER, tierHeadOf } from '../../../src/metadata/remote.ts'
import { SCHEMAS_TOPIC, TRANSACTIONS_TOPIC } from '../../../src/metadata/topic-name.ts'
import type { BackupProblem, TopicToBackUp } from '../../../src/rpc/messages.ts'
import { partitionProblem, PROBLEMS_MAX } from './problems.ts'

/** Returns the lowest id of an unfenced broker, or Infinity. */
export function backupCoordinatorOf({ brokers }: MetadataImage): number {
  return Math.min(...Array.from(brokers.values(), ({ fenced, id }) => (fenced ? Infinity : id)))
}

export function isExcluded({ configs }: MetadataImage, { id, name }: TopicImage): boolean {
  if (name === TRANSACTIONS_TOPIC || name === SCHEMAS_TOPIC) return false
  return configs.topics.get(id)?.get('remote.backup.enable') === 'false'
}

/** Returns the brokers that lead a partition, and the partitions whose lack of a leader prevents a round. */
export function leadersOf(image: MetadataImage): { readonly leaders: number[]; readonly problems: BackupProblem[] } {
  const leaders = new Set<number>()
  const problems: BackupProblem[] = []
  for (const topic of image.topics.values()) {
    topic.partitions.forEach(({ leader }, index) => {
      if (leader >= 0) leaders.add(leader)
      else if (problems.length < PROBLEMS_MAX && !isExcluded(image, topic))
        problems.push(partitionProblem(topic.name, index, 'the partition has no leader'))
    })
  }
  return { leaders: [...leaders], problems }
}

/** Adds the partitions of `topic` to the lists of their leaders. */
export function assignTopic(image: MetadataImage, topic: TopicImage, byLeader: Map<number, TopicToBackUp[]>): void {
  if (topic.name === TRANSACTIONS_TOPIC) return
  const excluded = isExcluded(image, topic)
  const led = new Map<number, number[]>()
  topic.partitions.forEach(({ leader }, index) => getOrCreate(led, leader, () => []).push(index))
  for (const [leader, partitions] of led) {
    if (leader < 0) continue
    const heads = partitions
      .map((index) => tierHeadOf(image, topic.id, index))
      .map((head) => (excluded || head.root === undefined ? NO_TIER : head))
    getOrCreate(byLeader, leader, () => []).push({
      topicId: topic.id,
      topic: topic.name,
      isExcluded: excluded,
      partitions,
      leaderEpochs: partitions.map((index) => topic.partitions[index]!.leaderEpoch),
      tierStarts: heads.map(({ startOffset }) => startOffset),
      tierEnds: heads.map(({ endOffset }) => endOffset)
    })
  }
}
