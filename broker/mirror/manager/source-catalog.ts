// Reads the list of a source's topics. One broker's metadata may be stale, so it is combined with that of others.

import { withTimeout } from '../../../src/base/async.ts'
import { ErrorCode, weirError } from '../../../src/base/error-code.ts'
import type { KafkaSource, SourceMetadata, SourceTopic } from '../../../src/kafka-client/kafka-source.ts'
import { metadata } from '../../../src/kafka/messages/cluster-messages.ts'
import { NO_UUID } from '../../../src/kafka/schema.ts'
import type { Ports } from '../../../src/ports.ts'
import { attempt } from './problems.ts'

const OTHER_BROKERS = 2
/** After this long, the remaining brokers are ignored if enough have responded. */
const STRAGGLER_MS = 500

/**
 * The result also has an entry for each of the `expected` names, whose error tells a missing topic from a hidden one.
 * Rejects with a WeirError unless two brokers respond, or the source has only one.
 */
export async function readCatalog(
  { random, timers }: Pick<Ports, 'random' | 'timers'>,
  source: KafkaSource,
  expected: readonly string[]
): Promise<SourceMetadata> {
  const first = await source.metadata(undefined, { withOperations: true })
  const { address } = await source.broker('any')
  const others = [...first.brokers].filter(([, other]) => other !== address).map(([id]) => id)
  // If the bootstrap address is an alias, any of the others may be the same broker.
  const required = Math.min(others.length === first.brokers.size ? 2 : 1, others.length)
  const start = random.below(others.length + 1)
  const chosen = [...others.slice(start), ...others.slice(0, start)].slice(0, OTHER_BROKERS + required - 1)
  const views: (readonly SourceTopic[])[] = []
  const reads = chosen.map(async (id) => views.push(await readView(source, id)))
  const settled = Promise.allSettled(reads)
  await attempt(withTimeout(timers, settled, STRAGGLER_MS, () => weirError('REQUEST_TIMED_OUT', 'a broker is slow')))
  if (views.length < required) await settled
  if (views.length < required) await Promise.all(reads)

  const topics = new Map(first.topics)
  for (const topic of views.flat()) topics.set(topic.name, newest(topics.get(topic.name), topic))
  const absent = expected.filter((name) => !topics.has(name))
  if (absent.length > 0) for (const [name, topic] of (await source.metadata(absent)).topics) topics.set(name, topic)
  return { ...first, topics }
}

async function readView(source: KafkaSource, brokerId: number): Promise<readonly SourceTopic[]> {
  const { topics } = await source.send(brokerId, metadata, { topics: null, allowAutoTopicCreation: false })
  return topics
    .filter(({ errorCode }) => errorCode === 0)
    .map((topic) => ({
      ...topic,
      name: topic.name ?? '',
      topicId: topic.topicId === NO_UUID ? '' : topic.topicId,
      partitions: topic.partitions.toSorted((a, b) => a.partitionIndex - b.partitionIndex)
    }))
}

function newest(known: SourceTopic | undefined, other: SourceTopic): SourceTopic {
  if (known === undefined) return other
  if (known.errorCode !== 0) return known
  if (known.topicId !== other.topicId && known.topicId !== '' && other.topicId !== '') {
    return { ...known, errorCode: ErrorCode.INCONSISTENT_TOPIC_ID }
  }
  const partitions = [...known.partitions]
  for (const [index, partition] of other.partitions.entries()) {
    if (partition.leaderEpoch > (partitions[index]?.leaderEpoch ?? -Infinity)) partitions[index] = partition
  }
  return { ...known, partitions }
}
