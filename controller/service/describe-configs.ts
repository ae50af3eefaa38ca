// Describes the configuration of a topic, group or broker, listing every key with its value and its source.

import { err, ok, type Result } from '../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../src/lib/base/maps.ts'
import type { StringSet } from '../../src/lib/base/string-map.ts'
import { ADMIN_KEYS, controllerValues, describeValues, type DescribedValue } from '../../src/lib/config/admin-keys.ts'
import { adminResource, type AdminResource } from '../../src/lib/config/admin-resources.ts'
import { valuesFromBrokers } from '../../src/lib/config/deletion-settings.ts'
import { describeBroker, describeGroup, describeTopic, findBroker } from '../../src/lib/config/describe-resources.ts'
import type { CONTROLLER_KEYS } from '../../src/lib/config/keys.ts'
import type { LiveConfig } from '../../src/lib/config/live-config.ts'
import { clusterLayers, publishedLayers } from '../../src/lib/config/resolver.ts'
import type { WorkerUse } from '../../src/lib/config/group-config.ts'
import { findWorkerQueues } from '../../src/lib/config/worker-queue-lookup.ts'
import { coordinatorTopic } from '../../src/lib/metadata/coordinator-topic.ts'
import type { ConfigEntries, MetadataImage } from '../../src/lib/metadata/image.ts'
import { partitionOfId } from '../../src/lib/metadata/partition-of-id.ts'
import { OFFSETS_TOPIC } from '../../src/lib/metadata/topic-name.ts'
import { NetworkError, type Network, type Peer } from '../../src/lib/ports.ts'
import type { ConfigDescription, ConfigResource } from '../../src/lib/rpc/messages.ts'
import { okStatus, statusOf } from '../../src/lib/rpc/status-codec.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { dialBroker } from '../../src/lib/rpc/recipient.ts'

/** Includes a new connection to a busy broker, but ends before the SDK gives up its attempt. */
const BROKER_TIMEOUT_MS = 4_000

export interface ConfigDependencies {
  readonly network: Network
  readonly live: LiveConfig<typeof CONTROLLER_KEYS>
}

/** Describes only the settings in `keys`, unless it is empty. */
export async function describeConfigs(
  deps: ConfigDependencies,
  image: MetadataImage,
  resources: readonly ConfigResource[],
  keys: StringSet
): Promise<ConfigDescription[]> {
  const groups = resources.map(adminResource).flatMap(({ name, scope }) => (scope === 'group' ? [name] : []))
  const isWorkerQueue = await askCoordinators(deps.network, image, groups)
  return Promise.all(
    resources.map(async (resource) => {
      const described = await valuesOf(deps, image, adminResource(resource), isWorkerQueue)
      return described.ok
        ? { resource, status: okStatus, values: described.value.filter(({ key }) => keys.size === 0 || keys.has(key)) }
        : { resource, status: statusOf(described.fault), values: [] }
    })
  )
}

async function askCoordinators(network: Network, image: MetadataImage, groups: readonly string[]) {
  const peers = new Map<number, Peer>()
  try {
    return await findWorkerQueues(image, groups, (id, request, timeoutMs) => {
      const peer = getOrCreate(peers, id, () => dialBroker(network, image, id))
      return peer.call(methods.queues.describeQueue, request, timeoutMs)
    })
  } finally {
    for (const peer of peers.values()) peer.close()
  }
}

async function valuesOf(
  deps: ConfigDependencies,
  image: MetadataImage,
  resource: AdminResource,
  isWorkerQueue: (group: string) => WorkerUse | undefined
): Promise<Result<DescribedValue[]>> {
  if (resource.scope === 'group') {
    const inherited = publishedLayers(image, coordinatorOf(image, resource.name))
    return describeGroup(image, resource.name, inherited, isWorkerQueue(resource.name))
  }
  if (resource.scope === 'topic') return describeTopic(image, resource.name)
  const common = controllerValues(deps.live.file)
  if (resource.name === '') {
    return ok(
      describeValues(ADMIN_KEYS.broker, [['safest', valuesFromBrokers(image)], ...clusterLayers(image, common)])
    )
  }
  const broker = findBroker(image, resource.name)
  if (!broker.ok) return broker
  const files = await fetchStaticConfig(deps.network, image, broker.value.id)
  if (!files.ok) return files
  return ok(describeBroker(image, broker.value, files.value, common))
}

/** Returns the broker whose defaults apply to a group. Until a coordinator has been elected, any broker will do. */
export function coordinatorOf(image: MetadataImage, group: string): number {
  const partitions = coordinatorTopic(image, OFFSETS_TOPIC)?.partitions
  const leader = partitions?.[partitionOfId(group, partitions.length)]?.leader ?? -1
  return leader >= 0 ? leader : Math.min(...image.brokers.keys())
}

/** Fetches the static configuration from a broker, because only the broker can read its own configuration files. */
async function fetchStaticConfig(network: Network, image: MetadataImage, id: number): Promise<Result<ConfigEntries>> {
  const peer = dialBroker(network, image, id)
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
