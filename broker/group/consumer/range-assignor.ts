// The range assignor: each member gets consecutive partitions of each of its topics. Topics with the same number of
// partitions and the same subscribers are divided in the same way.

import { byText } from '../../../src/lib/base/compare.ts'
import { StringMap } from '../../../src/lib/base/string-map.ts'
import { subscriptionsOf, type Assignor } from './assignor.ts'
import type { TopicPartitions } from '../group-records.ts'

export const assignRanges: Assignor = (members, partitionsOf) => {
  // Static members come first, as in Kafka.
  const sorted = members.toSorted(
    (a, b) =>
      Number(a.instanceId === null) - Number(b.instanceId === null) ||
      byText(a.instanceId ?? a.id, b.instanceId ?? b.id)
  )
  const assigned = new StringMap(members.map(({ id }) => [id, [] as TopicPartitions[]]))
  for (const [topicId, subscriptions] of subscriptionsOf(sorted).ofTopic) {
    const count = partitionsOf(topicId)
    // The topic has `count` partitions, so only its first `count` subscribers can get one.
    const subscribers = subscriptions
      .flatMap((subscription) => subscription.members.slice(0, count))
      .sort((a, b) => a - b)
      .slice(0, count)
    let next = 0
    for (const [rank, member] of subscribers.entries()) {
      const length = Math.floor(count / subscribers.length) + (rank < count % subscribers.length ? 1 : 0)
      assigned.get(sorted[member]!.id)!.push({ topicId, partitions: Array.from({ length }, () => next++) })
    }
  }
  return assigned
}
