// Reads offsets of topics from their leaders at the source.

import { err, errFrom, errorName, ok, type Result } from '../../../../src/lib/base/error-code.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { METADATA_OPTIONS } from '../../../../src/lib/kafka-client/broker-connection.ts'
import type { KafkaSource, SourceTopic } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { sourceMetadataOf } from '../../../../src/lib/kafka-client/source-metadata.ts'
import { metadata } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { listOffsets } from '../../../../src/lib/kafka/messages/record-messages.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'

const PARTITIONS_PER_REQUEST = 1_000
const TIMESTAMPS = { start: -2, end: -1, 'local start': -4 }
/** Earlier versions would search for the timestamp -4. */
const LOCAL_START_OPTIONS = { minVersion: 8 }

/** For each topic name, the offset of every partition, or the first error. */
export type TopicOffsets = ReadonlyMap<string, Result<readonly number[]>>

export async function readOffsets(
  source: KafkaSource,
  topics: readonly SourceTopic[],
  which: keyof typeof TIMESTAMPS
): Promise<TopicOffsets> {
  const found = new Map<string, Result<number>>()
  const all = topics.flatMap(({ name, partitions, topicId }) =>
    partitions.map((partition) => ({ name, topicId, ...partition }))
  )
  const readFrom = async (leaderId: number, assigned: typeof all) => {
    const confirmed = which === 'start' ? await resultOf(withSameId(source, leaderId, assigned)) : ok(assigned)
    if (!confirmed.ok)
      for (const { name, partitionIndex } of assigned) found.set(`${partitionIndex} ${name}`, confirmed)
    const led = confirmed.ok ? confirmed.value : []
    for (let start = 0; start < led.length; start += PARTITIONS_PER_REQUEST) {
      const byTopic = groupByKey(led.slice(start, start + PARTITIONS_PER_REQUEST), ({ name }) => name)
      const requested = [...byTopic].map(([name, partitions]) => ({
        name,
        partitions: partitions.map(({ leaderEpoch, partitionIndex }) => ({
          partitionIndex,
          currentLeaderEpoch: leaderEpoch,
          timestamp: TIMESTAMPS[which]
        }))
      }))
      const options = which === 'local start' ? LOCAL_START_OPTIONS : {}
      const response = await resultOf(source.send(leaderId, listOffsets, { replicaId: -1, topics: requested }, options))
      if (!response.ok) {
        for (const { name, partitionIndex } of led.slice(start)) found.set(`${partitionIndex} ${name}`, response)
        return
      }
      for (const { name, partitions } of response.value.topics) {
        for (const { errorCode, offset, partitionIndex } of partitions) {
          const error = errorName(errorCode)
          if (errorCode !== 0) found.set(`${partitionIndex} ${name}`, err(error, error))
          else if (offset >= 0) found.set(`${partitionIndex} ${name}`, ok(offset))
        }
      }
    }
  }
  const byLeader = [...groupByKey(all, ({ leaderId }) => leaderId)].filter(([leaderId]) => leaderId >= 0)
  await Promise.all(byLeader.map(([leaderId, led]) => readFrom(leaderId, led)))

  const offsetsOf = ({ name, partitions }: SourceTopic): Result<readonly number[]> => {
    const offsets: number[] = []
    for (const index of partitions.keys()) {
      const offset = found.get(`${index} ${name}`) ?? err('LEADER_NOT_AVAILABLE', 'no leader reported it')
      if (!offset.ok) {
        const message = `cannot read the ${which} of partition ${index} at the source: ${offset.fault.message}`
        return errFrom({ ...offset.fault, message })
      }
      offsets.push(offset.value)
    }
    return ok(offsets)
  }
  return new Map(topics.map((topic) => [topic.name, offsetsOf(topic)]))
}

/** ListOffsets has no topic id. The start of a topic's predecessor, which a leader may still have, would skip records. */
async function withSameId<T extends Pick<SourceTopic, 'name' | 'topicId'>>(
  source: KafkaSource,
  leaderId: number,
  partitions: readonly T[]
): Promise<readonly T[]> {
  const names = new Set(partitions.filter(({ topicId }) => topicId !== '').map(({ name }) => name))
  if (names.size === 0) return partitions
  const request = { topics: [...names].map((name) => ({ name })), allowAutoTopicCreation: false }
  const { topics } = sourceMetadataOf(await source.send(leaderId, metadata, request, METADATA_OPTIONS))
  // During an upgrade of the source, only some brokers report ids.
  return partitions.filter(
    ({ name, topicId }) => topicId === '' || [topicId, ''].some((id) => id === topics.get(name)?.topicId)
  )
}
