// Decides when a Kafka consumer must not learn that a rollback withholds a partition. KafkaJS rejoins its group at every
// leadership error, even in the middle of a batch. It would repeat that batch, or commit a position in the replaced topic.

import { ErrorCode, type Fault } from '../../../src/lib/base/error-code.ts'
import { topicByName, type MetadataImage, type TopicImage } from '../../../src/lib/metadata/image.ts'
import type { RequestedPartition } from '../../replica/lookup.ts'

const LEADERSHIP_ERRORS = new Set<number>([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
])

/** Returns the topic if `error` is caused by its rollback, and going to another broker would not help the client. */
export function withholdingTopic(
  deps: { readonly brokerId: number; image(): MetadataImage },
  { topic: name, topicId }: RequestedPartition,
  error: Fault
): TopicImage | undefined {
  if (!LEADERSHIP_ERRORS.has(error.code)) return undefined
  const topic = topicId ? deps.image().topics.get(topicId) : topicByName(deps.image(), name)
  if (topic?.rollback === undefined || topic.source?.isDone !== false) return undefined
  return topic.rollback.isPending || error.leader?.id === deps.brokerId ? topic : undefined
}
