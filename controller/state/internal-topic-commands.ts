// Special cases of topic creation for coordinator topics such as `__consumer_offsets`. A broker sends CreateTopics for
// such a topic when a client first needs the coordinator. It sends the request again if the topic has too few replicas
// and more brokers have become available.

import { fault, type Fault } from '../../src/lib/base/error-code.ts'
import { StringMap } from '../../src/lib/base/string-map.ts'
import { normalizeSetting } from '../../src/lib/config/admin-keys.ts'
import { coordinatorTopic, internalPolicy } from '../../src/lib/metadata/coordinator-topic.ts'
import { topicByName, type ConfigEntries, type MetadataImage, type TopicImage } from '../../src/lib/metadata/image.ts'
import { queuedMoveOf } from '../../src/lib/metadata/move-queue.ts'
import { isReassigning } from '../../src/lib/metadata/reassignment.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { isReservedName } from '../../src/lib/metadata/topic-name.ts'
import type { Elector } from './leaders/elector.ts'
import type { Placement } from './placement.ts'
import { startMove } from './reassignment-commands.ts'
import type { ReplicaCapacity } from './replica-capacity.ts'

/** If a client created an ordinary topic under one of Kafka's internal names, returns it. The internal topic replaces it. */
export function replacedTopic(image: MetadataImage, name: string): TopicImage | undefined {
  return isReservedName(name) && coordinatorTopic(image, name) === undefined ? topicByName(image, name) : undefined
}

/** Returns the configuration of a new topic. Internal topics get their cleanup policy regardless of who creates them. */
export function newTopicConfigs(
  name: string,
  configs: readonly { readonly key: string; readonly value: string }[],
  isInternal: boolean
): ConfigEntries {
  const entries = new StringMap(configs.map(({ key, value }) => [key, normalizeSetting('topic', key, value)]))
  const { key, value } = internalPolicy(name)
  return isInternal && !entries.has(key) ? new StringMap([[key, value], ...entries]) : entries
}

/** Returns an error if an internal topic would lack its cleanup policy. */
export function compactionFault(name: string, configs: ConfigEntries): Fault | undefined {
  const { key, value } = internalPolicy(name)
  if (configs.get(key) === value) return undefined
  return fault(
    'INVALID_CONFIG',
    `${key}=${configs.get(key) ?? 'delete'} is not allowed for ${name} because committed state would be lost`,
    `use ${key}=${value}`
  )
}

/**
 * Adds replicas to an internal topic that was created before `replicationFactor` brokers had joined. A partition gets
 * at most one replica per active broker. A partition with a running or queued move is left alone.
 */
export function addReplicas(
  image: MetadataImage,
  elector: Elector,
  placement: Placement,
  capacity: ReplicaCapacity,
  { name, replicationFactor }: { readonly name: string; readonly replicationFactor: number }
): readonly MetadataRecord[] {
  const topic = coordinatorTopic(image, name)
  if (topic === undefined) return []
  placement.startTopic(topic.partitions.map(({ replicas }) => replicas))
  return topic.partitions.flatMap((state, partition) => {
    if (isReassigning(state) || queuedMoveOf(image, topic.id, partition) !== undefined) return []
    const target = placement.extend(state.replicas, replicationFactor)
    if (capacity.reserve([target.filter((id) => !state.replicas.includes(id))]) !== undefined) return []
    const started = startMove(image, elector, topic, partition, target)
    return started.ok ? started.value : []
  })
}
