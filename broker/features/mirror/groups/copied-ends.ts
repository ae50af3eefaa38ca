// Finds how far the partitions have been copied in which groups have offsets.

import { getOrCreate, groupByKey } from '../../../../src/lib/base/maps.ts'
import type { TopicPartition } from '../../../../src/lib/base/topic-partition.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { listOffsets } from '../../../../src/lib/kafka/messages/record-messages.ts'
import type { TopicImage } from '../../../../src/lib/metadata/image.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import type { BrokerCalls } from '../../../cluster/broker-calls.ts'
import { fetchHighWatermarks } from '../../../cluster/high-watermarks.ts'
import type { SourceOffset } from './source-offsets.ts'

export interface CopiedEnd {
  readonly topicId: string
  readonly offset: number
  /** True if the source has no later record. This is determined only if a group is ahead of `offset`. */
  readonly isSourceEnd: boolean
}

/** Returns undefined if the partition is unavailable, or is not a copy of the source's current topic. */
export type CopiedEnds = (partition: TopicPartition) => CopiedEnd | undefined

interface UsedPartition extends TopicPartition {
  readonly topicId: string
  readonly sourceLeader: number
  highestOffset: number
}

const LATEST = -1

/** Call this after reading `offsets`, which proves that they do not refer to a re-created topic. */
export async function readCopiedEnds(
  brokerCalls: Pick<BrokerCalls, 'callLeaders'>,
  source: KafkaSource,
  copies: ReadonlyMap<string, TopicImage>,
  offsets: readonly SourceOffset[]
): Promise<CopiedEnds> {
  if (offsets.length === 0) return () => undefined
  const { topics } = await source.metadata([...new Set(offsets.map(({ topic }) => topic))])
  const used = new Map<string, UsedPartition>()
  for (const one of offsets) {
    const { offset, partition, topic } = one
    const { id, mirror } = copies.get(topic)!
    const original = topics.get(topic)
    if (original?.errorCode !== 0 || !['', original.topicId].includes(mirror!.sourceTopicId)) continue
    const sourceLeader = original.partitions[partition]?.leaderId ?? -1
    const entry = getOrCreate(used, keyOf(one), () => ({
      topic,
      topicId: id,
      partition,
      sourceLeader,
      highestOffset: 0
    }))
    entry.highestOffset = Math.max(entry.highestOffset, offset)
  }
  const highWatermarks = await fetchHighWatermarks(brokerCalls, [...used.values()])
  const ahead = [...highWatermarks].filter(([one, end]) => one.highestOffset > end).map(([one]) => one)
  const sourceEnds = await readSourceEnds(source, ahead)
  const ends = new Map<string, CopiedEnd>()
  for (const [one, highWatermark] of highWatermarks) {
    // A new copy may not have moved to its start offset yet.
    const offset = Math.max(highWatermark, copies.get(one.topic)!.mirror!.startOffsets[one.partition] ?? 0)
    ends.set(keyOf(one), { topicId: one.topicId, offset, isSourceEnd: sourceEnds.get(keyOf(one)) === offset })
  }
  return (partition) => ends.get(keyOf(partition))
}

/** Omits the partitions that fail. */
async function readSourceEnds(source: KafkaSource, partitions: readonly UsedPartition[]): Promise<Map<string, number>> {
  const ends = new Map<string, number>()
  const ask = async ([leader, led]: [number, UsedPartition[]]) => {
    const topics = Array.from(
      groupByKey(led, ({ topic }) => topic),
      ([name, all]) => ({
        name,
        partitions: all.map(({ partition }) => ({ partitionIndex: partition, timestamp: LATEST }))
      })
    )
    const listed = await resultOf(source.send(leader, listOffsets, { replicaId: -1, topics }))
    for (const topic of listed.ok ? listed.value.topics : []) {
      for (const { errorCode, offset, partitionIndex } of topic.partitions) {
        if (errorCode === 0) ends.set(keyOf({ topic: topic.name, partition: partitionIndex }), offset)
      }
    }
  }
  await Promise.all(
    Array.from(
      groupByKey(partitions, ({ sourceLeader }) => sourceLeader),
      ask
    )
  )
  return ends
}

function keyOf({ partition, topic }: TopicPartition): string {
  return `${topic} ${partition}`
}
