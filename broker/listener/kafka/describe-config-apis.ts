// Handlers for DescribeConfigs and ListConfigResources. As in Kafka, both are served from this broker's metadata, and
// work without a controller.

import { actionOf } from '../../../src/lib/access/operations.ts'
import { err, errFrom, ErrorCode, ok, type Result } from '../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import { StringSet } from '../../../src/lib/base/string-map.ts'
import { ADMIN_KEYS, describeValues, type DescribedValue } from '../../../src/lib/config/admin-keys.ts'
import { resourceNames, wireResource } from '../../../src/lib/config/admin-resources.ts'
import { describeBroker, describeGroup, describeTopic, findBroker } from '../../../src/lib/config/describe-resources.ts'
import { defaultSynonymOf } from '../../../src/lib/config/kafka-broker-keys.ts'
import type { WorkerUse } from '../../../src/lib/config/group-config.ts'
import { brokerLayers, clusterLayers } from '../../../src/lib/config/resolver.ts'
import { describeConfigs, listConfigResources } from '../../../src/lib/kafka/messages/config-messages.ts'
import type { BrokerImage } from '../../../src/lib/metadata/image.ts'
import { topicNameFault } from '../../../src/lib/metadata/topic-name.ts'
import { resultOf } from '../../cluster/admin-calls.ts'
import type { BrokerCalls } from '../../cluster/broker-calls.ts'
import type { MetadataBarrier } from '../../cluster/metadata-barrier.ts'
import { fetchWorkerQueues } from '../../cluster/worker-queues.ts'
import { adminCaller, errorFields } from './admin-requests.ts'
import { ROOT_LOGGER } from './broker-loggers.ts'
import {
  authorizeResource,
  checkType,
  CONTROLLER_TIMEOUT_MS,
  itemsOf,
  RESOURCE_WEIGHT,
  resourceFields,
  ResourceType,
  SCOPES,
  type ConfigDependencies,
  type KafkaConfigResource
} from './config-resources.ts'
import type { ApiHandler, ConnectionContext } from './dispatch.ts'
import { pacedHandler, type MapPaced } from './paced-handler.ts'

type DescribeDependencies = ConfigDependencies & { readonly brokerCalls: BrokerCalls }
type Description = Result<readonly DescribedValue[]>
type ConfigEntry = ReturnType<typeof configEntries>[number]

/** Enough for all settings of about 70,000 topics, or of 10,000 with their documentation and synonyms. */
const RESPONSE_BYTES_MAX = 128 * 2 ** 20
/** The approximate size of an entry or a synonym, without its strings. */
const FIELD_BYTES = 10
const RESPONSE_FULL = err(
  'INVALID_REQUEST',
  `the response has reached its limit of ${RESPONSE_BYTES_MAX} bytes`,
  'describe fewer resources or settings per request'
)

/** Kafka's numeric codes for configuration sources. `TYPES` has the codes for value types. */
const SOURCES: Readonly<Record<string, number>> = {
  topic: 1,
  broker: 2,
  cluster: 3,
  static: 4,
  safest: 4,
  default: 5,
  logger: 6,
  group: 8
}
const TYPES: Readonly<Record<string, number>> = {
  bool: 1,
  text: 2,
  enum: 2,
  int: 3,
  long: 5,
  double: 6,
  list: 7,
  nodes: 7
}
/** The value that means "unlimited" in Weir. Kafka's tools use `KAFKA_UNLIMITED` instead. */
const UNLIMITED = String(Number.MAX_SAFE_INTEGER)
const KAFKA_UNLIMITED = '9223372036854775807'
/** These broker settings have no default in Kafka, which lists them only while they are set. */
const THROTTLES: ReadonlySet<string> = new Set([
  'leader.replication.throttled.rate',
  'follower.replication.throttled.rate',
  'replica.alter.log.dirs.io.max.bytes.per.second'
])

export function describeConfigHandlers(deps: DescribeDependencies, barrier: MetadataBarrier): readonly ApiHandler[] {
  return [
    pacedHandler(describeConfigs, async (request, { client }, mapPaced) => {
      const { resources, includeDocumentation: documentation, includeSynonyms: synonyms } = request
      const hasController = await barrier.catchUp(client.principal)
      const brokers = new Map<number, Description>()
      const pool = new EntryPool()
      await mapPaced(
        await requestedBrokers(deps, client.principal, resources, mapPaced),
        async (broker) => {
          brokers.set(broker.id, await fetchBroker(deps, client, broker, hasController))
        },
        RESOURCE_WEIGHT
      )
      const isWorkerQueue = await requestedWorkerQueues(deps, client.principal, resources, mapPaced)
      const toResult = (resource: (typeof resources)[number], keys: StringSet | undefined) => {
        const described = pool.isFull
          ? RESPONSE_FULL
          : describeResource(deps, client.principal, resource, { brokers, isWorkerQueue })
        const values = requestedValues(resource, keys, described.ok ? described.value : [])
        const entries = configEntries(values, { documentation, synonyms, resourceType: resource.resourceType })
        return {
          ...resourceFields(resource),
          ...errorFields(described.ok ? undefined : described.fault),
          configs: entries.map((entry) => pool.add(entry))
        }
      }
      const describe = async (resource: (typeof resources)[number]) =>
        toResult(resource, await requestedKeys(resource.configurationKeys, mapPaced))
      return { results: await mapPaced(resources, describe, RESOURCE_WEIGHT) }
    }),
    pacedHandler(listConfigResources, async ({ resourceTypes }, { client, version }, mapPaced) => {
      const denied = deps.access.authorize(client.principal, actionOf('Admin/ListConfigResources'))
      if (denied !== undefined) return { errorCode: denied.code, configResources: [] }
      if (resourceTypes.some((type) => !SCOPES.has(type) && type !== ResourceType.clientMetrics)) {
        return { errorCode: ErrorCode.UNSUPPORTED_VERSION, configResources: [] }
      }
      // Version 0 lists only client metrics subscriptions, of which there are none.
      const listed = [...SCOPES].filter(
        ([type]) => version > 0 && (resourceTypes.length === 0 || resourceTypes.includes(type))
      )
      const lists = await mapPaced(listed, ([resourceType, scope]) =>
        resourceNames(deps.image(), scope).map((resourceName) => ({ resourceType, resourceName }))
      )
      return { errorCode: ErrorCode.NONE, configResources: lists.flat() }
    })
  ]
}

/** Measures the entries of one response, and shares equal ones, because most topics have the same values. */
class EntryPool {
  /** The last entry of each setting and source. */
  readonly #latest = new Map<string, ConfigEntry[]>()
  #bytes = 0

  get isFull(): boolean {
    return this.#bytes >= RESPONSE_BYTES_MAX
  }

  add(entry: ConfigEntry): ConfigEntry {
    this.#bytes += entry.documentation?.length ?? 0
    for (const { name, value } of [entry, ...entry.synonyms]) this.#bytes += FIELD_BYTES + name.length + value.length
    const bySource = this.#latest.get(entry.name) ?? []
    const known = bySource[entry.configSource]
    if (known !== undefined && isSameEntry(known, entry)) return known
    bySource[entry.configSource] = entry
    this.#latest.set(entry.name, bySource)
    return entry
  }
}

function isSameEntry(a: ConfigEntry, b: ConfigEntry): boolean {
  return (
    a.value === b.value &&
    a.readOnly === b.readOnly &&
    a.configType === b.configType &&
    a.documentation === b.documentation &&
    a.synonyms.length === b.synonyms.length &&
    a.synonyms.every(({ name, source, value }, at) => {
      const other = b.synonyms[at]!
      return name === other.name && source === other.source && value === other.value
    })
  )
}

/** As in Kafka, a missing permission is reported before an invalid name. */
function describeResource(
  deps: ConfigDependencies,
  principal: Principal,
  resource: KafkaConfigResource,
  {
    brokers,
    isWorkerQueue
  }: {
    readonly brokers: ReadonlyMap<number, Description>
    readonly isWorkerQueue: (group: string) => WorkerUse | undefined
  }
): Description {
  const { resourceType, resourceName } = resource
  const invalidName = resourceType === ResourceType.topic ? topicNameFault(resourceName) : undefined
  const error = checkType(resource) ?? authorizeResource(deps, principal, 'describe', resource) ?? invalidName
  if (error !== undefined) return errFrom(error)
  if (resourceType === ResourceType.topic) return describeTopic(deps.image(), resourceName)
  if (resourceType === ResourceType.group) {
    const inherited = brokerLayers(deps.image(), { id: deps.live.values['node.id'], file: deps.live.file })
    return describeGroup(deps.image(), resourceName, inherited, isWorkerQueue(resourceName))
  }
  if (resourceType === ResourceType.brokerLogger) return describeLoggers(deps, resourceName)
  if (resourceName === '') return ok(describeValues(ADMIN_KEYS.broker, clusterLayers(deps.image())))
  const broker = findBroker(deps.image(), resourceName)
  if (!broker.ok) return broker
  return brokers.get(broker.value.id) ?? err('REQUEST_TIMED_OUT', 'the metadata changed during the request', 'retry')
}

async function requestedWorkerQueues(
  deps: DescribeDependencies,
  principal: Principal,
  resources: readonly KafkaConfigResource[],
  mapPaced: MapPaced
) {
  const groups = new StringSet()
  await mapPaced(resources, ({ resourceType, resourceName }) => {
    if (resourceType !== ResourceType.group) return
    if (deps.access.isAuthorized(principal, 'describeGroupConfigs', resourceName)) groups.add(resourceName)
  })
  return fetchWorkerQueues(deps.brokerCalls, deps.image(), [...groups])
}

function describeLoggers({ loggers }: ConfigDependencies, broker: string): Description {
  const invalid = loggers.checkBroker(broker)
  if (invalid !== undefined) return errFrom(invalid)
  const root = { key: ROOT_LOGGER, value: loggers.level, source: 'logger', readOnly: false, synonyms: [] }
  return ok([{ ...root, type: '', unit: '', doc: '', defaultValue: '' }])
}

/** Returns the distinct registered brokers among `resources`, if the principal may describe them. */
async function requestedBrokers(
  deps: ConfigDependencies,
  principal: Principal,
  resources: readonly KafkaConfigResource[],
  mapPaced: MapPaced
): Promise<Iterable<BrokerImage>> {
  if (!deps.access.isAuthorized(principal, 'describeClusterConfigs')) return []
  const image = deps.image()
  const brokers = new Set<BrokerImage>()
  await mapPaced(resources, ({ resourceType, resourceName }) => {
    const found = resourceType === ResourceType.broker ? findBroker(image, resourceName) : undefined
    if (found?.ok === true) brokers.add(found.value)
  })
  return brokers
}

/** Prefers the controller, which adds its own settings and can read the files of other brokers. */
async function fetchBroker(
  { calls, image, live }: ConfigDependencies,
  client: ConnectionContext,
  broker: BrokerImage,
  hasController: boolean
): Promise<Description> {
  const own = broker.id === live.values['node.id'] ? ok(describeBroker(image(), broker, live.file)) : undefined
  if (own !== undefined && !hasController) return own
  const resources = [wireResource({ scope: 'broker', name: String(broker.id) })]
  const response = await resultOf(
    calls.describeConfigs({ resources, keys: [] }, adminCaller(client, CONTROLLER_TIMEOUT_MS))
  )
  if (!response.ok) return own ?? response
  const { status, values } = response.value.resources[0]!
  if (status === null || status.code === 0) return ok(values)
  return own ?? errFrom({ code: status.code, message: status.message, hint: status.hint })
}

/** Resolves with undefined if all keys are requested. */
async function requestedKeys(keys: readonly string[] | null, mapPaced: MapPaced): Promise<StringSet | undefined> {
  if (keys === null || keys.length === 0) return undefined
  const requested = new StringSet()
  await mapPaced(keys, (key) => requested.add(key))
  return requested
}

function requestedValues(
  { resourceName }: KafkaConfigResource,
  keys: StringSet | undefined,
  values: readonly DescribedValue[]
): readonly DescribedValue[] {
  const listed =
    resourceName === ''
      ? values.flatMap(asSetForCluster)
      : values.filter(({ key, source }) => source !== 'default' || !THROTTLES.has(key))
  return keys === undefined ? listed : listed.filter(({ key }) => keys.has(key))
}

/** For the cluster-wide broker defaults (an empty name), Kafka lists only the values that were set explicitly. */
function asSetForCluster(described: DescribedValue): DescribedValue[] {
  const synonyms = synonymsOf(described).filter(({ source }) => source === 'cluster')
  const own = synonyms.find(({ key }) => key === described.key)
  return own === undefined ? [] : [{ ...described, ...own, synonyms }]
}

/** A controller of release 0.2 returns no synonyms, and has only one layer above the default. */
function synonymsOf({ key, value, source, defaultValue, synonyms }: DescribedValue): DescribedValue['synonyms'] {
  if (synonyms.length > 0) return synonyms
  return [...(source === 'default' ? [] : [{ source, key, value }]), { source: 'default', key, value: defaultValue }]
}

/** Returns the synonyms with the built-in default as Kafka lists it. Loggers have no synonyms. */
function kafkaSynonyms(described: DescribedValue, resourceType: number | undefined): DescribedValue['synonyms'] {
  if (resourceType === ResourceType.brokerLogger) return []
  const synonyms = synonymsOf(described)
  if (resourceType === ResourceType.group) return synonyms
  return synonyms.flatMap((synonym) => {
    if (synonym.source !== 'default') return synonym
    if (THROTTLES.has(described.key)) return []
    const isInherited = synonyms.some(({ source }) => source !== 'topic' && source !== 'default')
    const named = defaultSynonymOf(resourceType === ResourceType.topic ? 'topic' : 'broker', described, isInherited)
    return named === undefined ? [] : { ...synonym, ...named }
  })
}

/** Converts configuration values to the entries of a Kafka response. */
export function configEntries(
  values: readonly DescribedValue[],
  options: { readonly documentation?: boolean; readonly synonyms?: boolean; readonly resourceType?: number } = {}
) {
  return values.map((described) => {
    const { key: name, value, type, doc, readOnly } = described
    // kafka-configs deletes only the values that it sees as set for the broker, so an overruled one keeps its source.
    const source =
      described.source === 'safest' && described.synonyms[1]?.source === 'broker' ? 'broker' : described.source
    const synonyms = options.synonyms === true ? kafkaSynonyms(described, options.resourceType) : []
    return {
      name,
      value: formatForKafka(value, type),
      readOnly,
      configSource: SOURCES[source] ?? 0,
      isSensitive: false,
      synonyms: synonyms.map((one) => ({
        name: one.key,
        value: formatForKafka(one.value, type),
        source: SOURCES[one.source] ?? 0
      })),
      configType: TYPES[type] ?? 0,
      documentation: options.documentation === true ? doc : null
    }
  })
}

/** Normalizes a value to Kafka's format, so that tools that compare configurations report no false differences. */
function formatForKafka(value: string, type: string): string {
  if (type === 'list') return itemsOf(value).join()
  if (type === 'double' && value !== '') {
    const number = Number(value)
    return Number.isInteger(number) ? number.toFixed(1) : String(number)
  }
  return value === UNLIMITED ? KAFKA_UNLIMITED : value
}
