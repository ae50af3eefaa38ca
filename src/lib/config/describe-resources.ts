// Describes the settings of topics, groups and brokers from a metadata image, in the same way on controllers and brokers.

import { err, ok, type Result } from '../base/error-code.ts'
import { isInternalTopic } from '../metadata/coordinator-topic.ts'
import { NO_CONFIGS, topicByName, type BrokerImage, type ConfigEntries, type MetadataImage } from '../metadata/image.ts'
import {
  ADMIN_KEYS,
  describeValues,
  isControllerSetting,
  kafkaBrokerValues,
  type DescribedValue
} from './admin-keys.ts'
import { groupKeys, type WorkerUse } from './group-config.ts'
import { brokerLayers, groupLayers, publishedLayers, topicLayers, type Layer } from './resolver.ts'

export function describeTopic(image: MetadataImage, name: string): Result<DescribedValue[]> {
  const topic = topicByName(image, name)
  if (topic === undefined) {
    return err('UNKNOWN_TOPIC_OR_PARTITION', `topic ${name} does not exist`, 'run `weir topic list` to list the topics')
  }
  const set = image.configs.topics.get(topic.id) ?? NO_CONFIGS
  // Defaults can differ between brokers. Describe those of the preferred leader of the first partition.
  const inherited = publishedLayers(image, topic.partitions[0]?.replicas[0] ?? -1)
  return ok(describeValues(ADMIN_KEYS.topic, topicLayers(isInternalTopic(image, topic.name), set, inherited)))
}

/** `inherited` are the layers of a broker. If `isWorkerQueue` is unknown, the values that depend on it are omitted. */
export function describeGroup(
  image: MetadataImage,
  name: string,
  inherited: readonly Layer[],
  isWorkerQueue: WorkerUse | undefined
): Result<DescribedValue[]> {
  if (name === '') return err('INVALID_REQUEST', 'the group id is empty')
  const layers = groupLayers(image, name, inherited)
  const keys = groupKeys(layers, isWorkerQueue ?? false)
  return ok(
    describeValues(keys, layers).filter(
      ({ key, source }) => isWorkerQueue !== undefined || source !== 'default' || keys[key]!.workerDefault === undefined
    )
  )
}

export function findBroker(image: MetadataImage, name: string): Result<BrokerImage> {
  const broker = /^\d{1,10}$/.test(name) ? image.brokers.get(Number(name)) : undefined
  if (broker === undefined) {
    return err(
      'BROKER_ID_NOT_REGISTERED',
      `broker ${name} is not registered`,
      'run `weir node list` to list the brokers'
    )
  }
  return ok(broker)
}

/**
 * Describes a broker whose static configuration is `own`. `common` holds the `controllerValues` of the active
 * controller. Without it, the controller settings that are not in the metadata are unknown, and are omitted.
 */
export function describeBroker(
  image: MetadataImage,
  broker: BrokerImage,
  own: ConfigEntries,
  common?: ConfigEntries
): DescribedValue[] {
  const file = new Map([...(common ?? []), ...kafkaBrokerValues(broker, own), ...own])
  return describeValues(ADMIN_KEYS.broker, brokerLayers(image, { id: broker.id, file })).filter(
    ({ key, source }) => common !== undefined || source !== 'default' || !isControllerSetting(key)
  )
}
