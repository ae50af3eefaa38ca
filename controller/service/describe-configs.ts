// Describes the configuration of a topic or broker, listing every key with its value and its source.

import { err, ok, type Result } from '../../src/base/error-code.ts'
import {
  ADMIN_KEYS,
  controllerValues,
  describeValues,
  kafkaBrokerValues,
  type DescribedValue
} from '../../src/config/admin-keys.ts'
import type { ControllerConfig } from '../../src/config/keys.ts'
import {
  NO_CONFIGS,
  topicByName,
  type BrokerImage,
  type ConfigEntries,
  type MetadataImage
} from '../../src/metadata/image.ts'
import { NetworkError, type Network } from '../../src/ports.ts'
import type { ConfigDescription, ConfigResource } from '../../src/rpc/messages.ts'
import { okStatus, statusOf } from '../../src/rpc/status-codec.ts'
import { methods } from '../../src/rpc/protos.ts'

const TOPIC_SCOPE = 0
const BROKER_TIMEOUT_MS = 2_000

export interface ConfigDependencies {
  readonly network: Network
  readonly config: ControllerConfig
}

export async function describeConfigs(
  deps: ConfigDependencies,
  image: MetadataImage,
  resource: ConfigResource
): Promise<ConfigDescription> {
  const described = await valuesOf(deps, image, resource)
  return described.ok
    ? { resource, status: okStatus, values: described.value }
    : { resource, status: statusOf(described.fault), values: [] }
}

async function valuesOf(
  deps: ConfigDependencies,
  image: MetadataImage,
  resource: ConfigResource
): Promise<Result<DescribedValue[]>> {
  if (resource.scope === TOPIC_SCOPE) {
    const topic = topicByName(image, resource.name)
    if (topic === undefined) {
      return err(
        'UNKNOWN_TOPIC_OR_PARTITION',
        `topic ${resource.name} does not exist`,
        'run `weir topic list` to list the topics'
      )
    }
    const set = image.configs.topics.get(topic.id) ?? NO_CONFIGS
    return ok(describeValues(ADMIN_KEYS.topic, [['topic', set]]))
  }
  const cluster = ['cluster', image.configs.cluster] as const
  const common = ['static', controllerValues(deps.config)] as const
  if (resource.name === '') return ok(describeValues(ADMIN_KEYS.broker, [cluster, common]))
  const broker = /^\d{1,10}$/.test(resource.name) ? image.brokers.get(Number(resource.name)) : undefined
  if (broker === undefined) {
    return err(
      'BROKER_ID_NOT_REGISTERED',
      `broker ${resource.name} is not registered`,
      'run `weir node list` to list the brokers'
    )
  }
  const files = await fetchStaticConfig(deps.network, broker)
  if (!files.ok) return files
  const named = ['static', kafkaBrokerValues(broker, files.value)] as const
  const own = ['broker', image.configs.brokers.get(broker.id) ?? NO_CONFIGS] as const
  return ok(describeValues(ADMIN_KEYS.broker, [own, cluster, ['static', files.value], named, common]))
}

/** Fetches the static configuration from a broker, because only the broker can read its own configuration files. */
async function fetchStaticConfig(network: Network, { id, address }: BrokerImage): Promise<Result<ConfigEntries>> {
  const peer = network.dial(address)
  try {
    const { configs } = await peer.call(methods.data.describeStaticConfig, {}, BROKER_TIMEOUT_MS)
    return ok(new Map(configs.map(({ key, value }) => [key, value])))
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error
    return err(
      'BROKER_NOT_AVAILABLE',
      `failed to fetch the configuration of broker ${id}: ${error.message}`,
      'run `weir node list` to check that the broker is up'
    )
  } finally {
    peer.close()
  }
}
