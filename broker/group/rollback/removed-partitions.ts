// Keeps the partitions that a rollback has removed out of the assignments of classic groups. A franz-go leader never
// lowers its partition count of a topic, and would assign them until it is restarted.

import { StringSet } from '../../../src/lib/base/string-map.ts'
import { readConsumerAssignment, writeConsumerAssignment } from '../../../src/lib/kafka/consumer-protocol.ts'
import { topicByName, type MetadataImage, type TopicImage } from '../../../src/lib/metadata/image.ts'
import { CONSUMER, subscribedTopics, type ClassicGroupView } from '../classic/classic-view.ts'
import { STREAMS_PROTOCOL } from './classic-partitions.ts'

/** Kafka Streams fails if the tasks in its user data lack partitions. */
function isEditable({ protocol, protocolType }: ClassicGroupView): boolean {
  return protocolType === CONSUMER && protocol !== STREAMS_PROTOCOL
}

export function withoutRemovedPartitions(group: ClassicGroupView, image: MetadataImage, bytes: Uint8Array): Uint8Array {
  const read = isEditable(group) ? readConsumerAssignment(bytes) : undefined
  if (read?.ok !== true) return bytes
  const assigned = read.value.assignedPartitions
  const kept = assigned.map(({ partitions, topic }) => {
    const found = topicByName(image, topic)
    return {
      topic,
      partitions: found?.rollback ? partitions.filter((one) => one < found.partitions.length) : partitions
    }
  })
  if (kept.every(({ partitions }, at) => partitions.length === assigned[at]!.partitions.length)) return bytes
  const assignedPartitions = kept.filter(({ partitions }) => partitions.length > 0)
  return writeConsumerAssignment({ assignedPartitions, userData: read.value.userData }, 0)
}

/**
 * Returns true if the group subscribes to one of the topics, and no member has that topic's last partition. The group
 * then needs a rebalance, which a leader that has already assigned the partition would never start.
 */
export function lacksAddedPartition(group: ClassicGroupView, topics: readonly TopicImage[]): boolean {
  const subscribed = isEditable(group) ? subscribedTopics(group) : undefined
  const read = topics.filter(({ name }) => subscribed?.has(name))
  if (read.length === 0) return false
  const assigned = new StringSet(
    group.members.all.flatMap(({ assignment }) => {
      const found = readConsumerAssignment(assignment)
      const all = found.ok ? found.value.assignedPartitions : []
      return all.flatMap(({ partitions, topic }) => partitions.map((one) => `${topic}:${one}`))
    })
  )
  return read.some(({ name, partitions }) => !assigned.has(`${name}:${partitions.length - 1}`))
}
