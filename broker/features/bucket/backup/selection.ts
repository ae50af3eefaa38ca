// Decides from the metadata what is backed up, and by which broker.

import { partitionKey } from '../../../../src/lib/archive/backup/partition-index.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import type { MetadataImage, TopicImage } from '../../../../src/lib/metadata/image.ts'
import { NO_TIER, tierHeadOf } from '../../../../src/lib/metadata/remote.ts'
import { TRANSACTIONS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type { BackupProblem, CopyCut, TopicToBackUp } from '../../../../src/lib/rpc/messages.ts'
import { isObsolete } from '../backup-segments.ts'
import { isExcluded } from '../excluded-topics.ts'
import { partitionProblem, PROBLEMS_MAX } from './problems.ts'

export interface SelectedPartition {
  /** See `partitionKey`. */
  readonly key: string
  readonly topic: TopicImage
  readonly partition: number
  readonly leader: number
  readonly leaderEpoch: number
}

/** Returns the partitions of the topics that are not excluded, including the transaction log. */
export function selectPartitions(
  image: MetadataImage,
  isWanted: (topic: TopicImage) => boolean = () => true
): SelectedPartition[] {
  return [...image.topics.values()]
    .filter((topic) => isWanted(topic) && !isExcluded(image, topic))
    .flatMap((topic) =>
      topic.partitions.map(({ leader, leaderEpoch }, partition) => {
        return { key: partitionKey({ topicId: topic.id, partition }), topic, partition, leader, leaderEpoch }
      })
    )
}

/** Identifies the cluster that a topic was copied from. It is undefined if no existing mirror has copied the topic. */
export function sourceOf({ mirrors }: MetadataImage, topic: TopicImage): string | undefined {
  const mirror = topic.mirror && mirrors.get(topic.mirror.name)
  return mirror && (mirror.sourceClusterId || mirror.name)
}

/** Returns the lowest id of an unfenced broker, or Infinity. */
export function backupCoordinatorOf({ brokers }: MetadataImage): number {
  return Math.min(...Array.from(brokers.values(), ({ fenced, id }) => (fenced ? Infinity : id)))
}

/** Returns the brokers that lead a partition, and the partitions whose lack of a leader prevents a complete point. */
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
export function assignTopic(
  image: MetadataImage,
  topic: TopicImage,
  byLeader: Map<number, TopicToBackUp[]>,
  copyCut: CopyCut | null
): void {
  if (topic.name === TRANSACTIONS_TOPIC && !supports(image, 'partialPoints')) return
  // A point has only the offsets of the transaction log, from which a partial point reads the later commits.
  const excluded = topic.name === TRANSACTIONS_TOPIC || isExcluded(image, topic)
  const led = new Map<number, number[]>()
  topic.partitions.forEach(({ leader }, index) => getOrCreate(led, leader, () => []).push(index))
  for (const [leader, partitions] of led) {
    if (leader < 0) continue
    const heads = partitions
      .map((index) => tierHeadOf(image, topic.id, index))
      .map((head) => (excluded || head.root === undefined || isObsolete(image, topic.id, head) ? NO_TIER : head))
    getOrCreate(byLeader, leader, () => []).push({
      topicId: topic.id,
      topic: topic.name,
      isExcluded: excluded,
      copyCut,
      partitions,
      leaderEpochs: partitions.map((index) => topic.partitions[index]!.leaderEpoch),
      tierStarts: heads.map(({ startOffset }) => startOffset),
      tierEnds: heads.map(({ endOffset }) => endOffset),
      basisEnds: heads.map(({ basis }) => basis?.endOffset ?? -1),
      basisEpochs: heads.map(({ basis }) => basis?.lastEpoch ?? -1)
    })
  }
}
