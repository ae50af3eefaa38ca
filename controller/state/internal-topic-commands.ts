// The topics of coordinators, such as `__consumer_offsets`. A broker asks for one by CreateTopics when a client first
// needs that coordinator, and again when the topic could have more replicas.

import { fault, type Fault } from '../../src/base/error-code.ts'
import { plainTopicValue } from '../../src/config/admin-keys.ts'
import { COORDINATOR_POLICY, coordinatorTopic } from '../../src/metadata/coordinator-topic.ts'
import { topicByName, type ConfigEntries, type MetadataImage, type TopicImage } from '../../src/metadata/image.ts'
import { isReassigning } from '../../src/metadata/reassignment.ts'
import type { PartitionChangeRecord } from '../../src/metadata/records.ts'
import { isInternalTopic } from '../../src/metadata/topic-name.ts'
import { partitionChange } from './leadership.ts'
import type { Placement } from './placement.ts'
import { beginReassignment } from './reassignment-commands.ts'
import type { ReplicaCapacity } from './replica-capacity.ts'

/** The topic that a client made under the name of an internal one: a new one takes its place. */
export function replacedTopic(image: MetadataImage, name: string): TopicImage | undefined {
  return isInternalTopic(name) && coordinatorTopic(image, name) === undefined ? topicByName(image, name) : undefined
}

/** The configuration for a new topic: internal ones are compacted, whoever makes them. */
export function newTopicConfigs(
  name: string,
  configs: readonly { readonly key: string; readonly value: string }[]
): ConfigEntries {
  const entries = new Map(configs.map(({ key, value }) => [key, plainTopicValue(key, value)]))
  const { key, value } = COORDINATOR_POLICY
  return isInternalTopic(name) && !entries.has(key) ? new Map([[key, value], ...entries]) : entries
}

export function compactionFault(name: string, configs: ConfigEntries): Fault | undefined {
  const { key, value } = COORDINATOR_POLICY
  if (!isInternalTopic(name) || configs.get(key) === value) return undefined
  return fault(
    'INVALID_CONFIG',
    `${key}=${configs.get(key) ?? 'delete'} for ${name}: it would lose committed state`,
    `${key} is ${value} there, always`
  )
}

/**
 * More replicas for an internal topic that was made before `replicationFactor` brokers had joined, as far as there are
 * active brokers now.
 */
export function addReplicas(
  image: MetadataImage,
  placement: Placement,
  capacity: ReplicaCapacity,
  { name, replicationFactor }: { readonly name: string; readonly replicationFactor: number }
): readonly PartitionChangeRecord[] {
  const topic = coordinatorTopic(image, name)
  if (topic === undefined) return []
  placement.beginTopic(topic.partitions.map(({ replicas }) => replicas))
  return topic.partitions.flatMap((state, partition) => {
    if (isReassigning(state)) return []
    const target = placement.extend(state.replicas, replicationFactor)
    if (capacity.reserve([target.filter((id) => !state.replicas.includes(id))]) !== undefined) return []
    const change = beginReassignment(image, state, target)
    return change.ok && Object.keys(change.value).length > 0 ? [partitionChange(topic, partition, change.value)] : []
  })
}
