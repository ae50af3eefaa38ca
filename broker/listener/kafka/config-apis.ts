// Handlers for DescribeConfigs, AlterConfigs and IncrementalAlterConfigs, which are forwarded to the active controller.

import { ErrorCode, fault, weirError, type Fault } from '../../../src/base/error-code.ts'
import { ADMIN_KEYS } from '../../../src/config/admin-keys.ts'
import { defaultSynonymOf } from '../../../src/config/kafka-broker-keys.ts'
import { formatValue, lookup } from '../../../src/config/keys.ts'
import { alterConfigs, describeConfigs, incrementalAlterConfigs } from '../../../src/kafka/messages/config-messages.ts'
import { checkItemCount } from '../../../src/metadata/item-limit.ts'
import { NO_CONFIGS, type ConfigEntries, type MetadataImage } from '../../../src/metadata/image.ts'
import { topicNameFault } from '../../../src/metadata/topic-name.ts'
import type { AdminCalls } from '../../cluster/admin-calls.ts'
import { adminCaller, errorFields, resultOf, type AdminDependencies } from './admin-requests.ts'
import type { ConnectionContext, ApiHandler } from './dispatch.ts'
import { repeatedIn } from './distinct.ts'
import { pacedHandler, type MapPaced } from './paced-handler.ts'

type DescribedResource = Awaited<ReturnType<AdminCalls['describeConfigs']>>['resources'][number]
type DescribedConfig = DescribedResource['values'][number]
type ConfigAlteration = Parameters<AdminCalls['alterConfigs']>[0]['resources'][number]

/** Kafka's resource type code for topics. `SCOPES` maps resource types to the controller's configuration scopes. */
const TOPIC_RESOURCE = 2
const SCOPES = new Map<number, 0 | 1>([
  [TOPIC_RESOURCE, 0],
  [4, 1]
])
const TIMEOUT_MS = 10_000
/**
 * The cost of processing one resource with its settings, relative to an ordinary list item. It determines how often the
 * handler yields to the event loop.
 */
const RESOURCE_WEIGHT = 20
/**
 * The number of resources per call to the controller. The controller describes all settings of these resources, with
 * their documentation, in a single event loop iteration.
 */
const DESCRIPTIONS_PER_CALL = 50

/** Kafka's numeric codes for configuration sources. `TYPES` has the codes for value types. */
const SOURCES: Readonly<Record<string, number>> = { topic: 1, broker: 2, cluster: 3, static: 4, default: 5 }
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

export function configHandlers(deps: AdminDependencies): readonly ApiHandler[] {
  return [
    pacedHandler(describeConfigs, async (request, { client }, mapPaced) => ({
      results: await forEachResource(
        request.resources,
        mapPaced,
        (valid) => describe(deps, client, valid),
        (resource, described, error) => {
          const configs = configEntries(requestedValues(resource, described?.values ?? []), {
            documentation: request.includeDocumentation,
            synonyms: request.includeSynonyms,
            isTopic: resource.resourceType === TOPIC_RESOURCE
          })
          return { ...resourceFields(resource), ...errorFields(error ?? described?.status), configs }
        },
        (resource) => descriptionFault(deps, client, resource)
      )
    })),
    pacedHandler(alterConfigs, async (request, { client }, mapPaced) => ({
      responses: await alter(deps, client, request, mapPaced, (one) => replacement(deps.image(), one))
    })),
    pacedHandler(incrementalAlterConfigs, async (request, { client }, mapPaced) => ({
      responses: await alter(deps, client, request, mapPaced, (one) => increments(deps.image(), one))
    }))
  ]
}

interface KafkaConfigResource {
  readonly resourceType: number
  readonly resourceName: string
}

function resourceFields({ resourceType, resourceName }: KafkaConfigResource): KafkaConfigResource {
  return { resourceType, resourceName }
}

function toConfigResource({ resourceType, resourceName }: KafkaConfigResource) {
  return { scope: SCOPES.get(resourceType)!, name: resourceName }
}

/**
 * Validates each resource with `check`, passes the valid ones to `execute` in a single call, and returns one result per
 * resource in request order.
 */
async function forEachResource<R extends KafkaConfigResource, A, Out>(
  resources: readonly R[],
  mapPaced: MapPaced,
  execute: (valid: readonly R[]) => Promise<readonly A[]>,
  toResult: (resource: R, found: A | undefined, error: Fault | undefined) => Out,
  check: (resource: R) => Fault | undefined
): Promise<Out[]> {
  const faults = await mapPaced(resources, check, RESOURCE_WEIGHT)
  const valid = resources.filter((_, at) => faults[at] === undefined)
  const executed = await resultOf(execute(valid))
  const indexes = new Map(valid.map((resource, index) => [resource, index]))
  return mapPaced(
    resources.entries(),
    ([at, resource]) => {
      const index = indexes.get(resource)
      if (index === undefined) return toResult(resource, undefined, faults[at])
      return executed.ok
        ? toResult(resource, executed.value[index], undefined)
        : toResult(resource, undefined, executed.fault)
    },
    RESOURCE_WEIGHT
  )
}

/** As in Kafka, a missing permission is reported before an invalid name. */
function descriptionFault(
  { access }: AdminDependencies,
  { principal }: ConnectionContext,
  resource: KafkaConfigResource
): Fault | undefined {
  if (resource.resourceType !== TOPIC_RESOURCE) return typeFault(resource)
  const invalid = topicNameFault(resource.resourceName)
  return invalid && (access.authorize(principal, 'describeTopicConfigs', resource.resourceName) ?? invalid)
}

function typeFault({ resourceType }: KafkaConfigResource): Fault | undefined {
  return SCOPES.has(resourceType)
    ? undefined
    : fault('INVALID_REQUEST', `unsupported resource type ${resourceType}: expected 2 (topic) or 4 (broker)`)
}

// ---- describe ---------------------------------------------------------------------------------------------

async function describe(
  { calls }: AdminDependencies,
  client: ConnectionContext,
  resources: readonly KafkaConfigResource[]
): Promise<readonly DescribedResource[]> {
  checkItemCount(resources)
  const described: DescribedResource[] = []
  for (let at = 0; at < resources.length; at += DESCRIPTIONS_PER_CALL) {
    const request = { resources: resources.slice(at, at + DESCRIPTIONS_PER_CALL).map(toConfigResource) }
    described.push(...(await calls.describeConfigs(request, adminCaller(client, TIMEOUT_MS))).resources)
  }
  return described
}

function requestedValues(
  { configurationKeys, resourceName }: KafkaConfigResource & { readonly configurationKeys: readonly string[] | null },
  values: readonly DescribedConfig[]
): readonly DescribedConfig[] {
  // For the cluster-wide broker defaults (an empty name), Kafka lists only the values that were set explicitly.
  const listed = values.filter(({ source }) => resourceName !== '' || source === 'cluster')
  if (configurationKeys === null || configurationKeys.length === 0) return listed
  const unrequested = new Set(listed.map(({ key }) => key))
  for (const key of configurationKeys) unrequested.delete(key)
  return listed.filter(({ key }) => !unrequested.has(key))
}

/** Converts configuration values to the entries of a Kafka response. */
export function configEntries(
  values: readonly DescribedConfig[],
  options: { readonly documentation?: boolean; readonly synonyms?: boolean; readonly isTopic?: boolean } = {}
) {
  return values.map(({ key: name, value, source, type, doc, defaultValue, readOnly }) => {
    const given = { name, value: formatForKafka(value, type), source: SOURCES[source] ?? 0 }
    const synonym = options.isTopic === true ? defaultSynonymOf(name) : name
    const byDefault =
      synonym === undefined
        ? []
        : [{ name: synonym, value: formatForKafka(defaultValue, type), source: SOURCES['default']! }]
    return {
      name,
      value: given.value,
      readOnly,
      configSource: given.source,
      isSensitive: false,
      synonyms: options.synonyms !== true ? [] : source === 'default' ? byDefault : [given, ...byDefault],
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

// ---- alter ------------------------------------------------------------------------------------------------

async function alter<R extends AlterableResource>(
  deps: AdminDependencies,
  client: ConnectionContext,
  { resources, validateOnly }: { readonly resources: readonly R[]; readonly validateOnly: boolean },
  mapPaced: MapPaced,
  alterationOf: (resource: R) => ConfigAlteration
) {
  const { calls, random } = deps
  const keyOf = ({ resourceType, resourceName }: KafkaConfigResource) => `${resourceType} ${resourceName}`
  const repeated = repeatedIn(resources.map(keyOf))
  return forEachResource(
    resources,
    mapPaced,
    async (valid) => {
      if (valid.length === 0) return []
      const request = {
        resources: await mapPaced(valid, alterationOf, RESOURCE_WEIGHT),
        validateOnly,
        requestId: random.id()
      }
      return (await calls.alterConfigs(request, adminCaller(client, TIMEOUT_MS))).resources
    },
    (resource, altered, error) => {
      const { errorCode, errorMessage } = errorFields(error ?? altered?.status)
      // For an invalid setting, Kafka returns INVALID_CONFIG if the resource is a topic, and INVALID_REQUEST if it is a
      // broker.
      const isBrokerError = errorCode === ErrorCode.INVALID_CONFIG && resource.resourceType !== TOPIC_RESOURCE
      return {
        ...resourceFields(resource),
        errorCode: isBrokerError ? ErrorCode.INVALID_REQUEST : errorCode,
        errorMessage
      }
    },
    (resource) =>
      repeated.has(keyOf(resource))
        ? fault('INVALID_REQUEST', `duplicate resource ${resource.resourceName} in request`)
        : alterationFault(deps, client, resource)
  )
}

interface AlterableResource extends KafkaConfigResource {
  readonly configs: readonly {
    readonly name: string
    readonly value: string | null
    readonly configOperation?: number
  }[]
}

function alterationFault(
  deps: AdminDependencies,
  client: ConnectionContext,
  resource: AlterableResource
): Fault | undefined {
  const [duplicate] = repeatedIn(resource.configs.map(({ name }) => name))
  if (duplicate !== undefined) return fault('INVALID_REQUEST', `duplicate setting ${duplicate} in request`)
  // kafka-go sends an empty list as null.
  const missing = resource.configs.find(
    ({ configOperation, name, value }) => value === null && configOperation !== DELETE && !canBeEmpty(resource, name)
  )
  if (missing !== undefined)
    return fault('INVALID_REQUEST', `${missing.name} must not be null: set a value or delete the setting`)
  if (resource.resourceType !== TOPIC_RESOURCE) return typeFault(resource)
  const nonList = resource.configs.find(
    ({ configOperation, name }) => (configOperation === APPEND || configOperation === SUBTRACT) && !isList(name)
  )
  // An empty name is valid only for brokers, where it means all brokers. For topics, Kafka returns INVALID_REQUEST.
  const invalid =
    resource.resourceName === ''
      ? fault('INVALID_REQUEST', 'changing the cluster-wide topic defaults is not supported', 'specify a topic name')
      : topicNameFault(resource.resourceName)
  const error =
    nonList === undefined
      ? invalid
      : fault(
          'INVALID_CONFIG',
          `cannot use APPEND or SUBTRACT on ${nonList.name}: it is not a list`,
          'use the SET operation'
        )
  return error && (deps.access.authorize(client.principal, 'alterTopicConfigs', resource.resourceName) ?? error)
}

function canBeEmpty({ resourceType }: KafkaConfigResource, name: string): boolean {
  return resourceType === TOPIC_RESOURCE && isList(name) && defaultOf(name) === ''
}

function isList(name: string): boolean {
  const key = lookup(ADMIN_KEYS.topic, name)
  return key !== undefined && 'list' in key
}

/** Returns the values that are explicitly set on a resource, excluding defaults. */
function explicitConfigs(image: MetadataImage, { resourceType, resourceName }: KafkaConfigResource): ConfigEntries {
  const { topics, brokers, cluster } = image.configs
  if (resourceType === TOPIC_RESOURCE) return topics.get(image.topicIdByName.get(resourceName) ?? '') ?? NO_CONFIGS
  return resourceName === '' ? cluster : (brokers.get(Number(resourceName)) ?? NO_CONFIGS)
}

/** AlterConfigs replaces the whole configuration, so every setting that is missing from the request is unset. */
function replacement(image: MetadataImage, resource: AlterableResource): ConfigAlteration {
  const set = resource.configs.map(({ name, value }) => ({ key: name, value: value ?? '' }))
  const kept = new Set(set.map(({ key }) => key))
  const unset = [...explicitConfigs(image, resource).keys()].filter((key) => !kept.has(key))
  return { resource: toConfigResource(resource), set, unset }
}

const SET = 0
const DELETE = 1
const APPEND = 2
const SUBTRACT = 3

interface ConfigOperation {
  readonly name: string
  readonly configOperation: number
  readonly value: string | null
}
interface IncrementalResource extends KafkaConfigResource {
  readonly configs: readonly ConfigOperation[]
}

function defaultOf(name: string): string {
  const key = lookup(ADMIN_KEYS.topic, name)
  return key === undefined ? '' : formatValue(key.default)
}

/** In Kafka, deleting an unknown or read-only setting is a no-op, whereas the controller would reject it. */
function canBeSet({ resourceType }: KafkaConfigResource, name: string): boolean {
  const key = lookup(resourceType === TOPIC_RESOURCE ? ADMIN_KEYS.topic : ADMIN_KEYS.broker, name)
  return key !== undefined && (resourceType === TOPIC_RESOURCE || key.dynamic === true)
}

function itemsOf(list: string): string[] {
  return list
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '')
}

/**
 * Converts incremental operations to set and unset operations. APPEND and SUBTRACT are applied to the value in this
 * broker's metadata image, which may be slightly stale.
 */
function increments(image: MetadataImage, resource: IncrementalResource): ConfigAlteration {
  const before = explicitConfigs(image, resource)
  const set: { key: string; value: string }[] = []
  const unset: string[] = []
  for (const { name, configOperation, value } of resource.configs) {
    if (configOperation === DELETE) {
      if (canBeSet(resource, name)) unset.push(name)
    } else if (configOperation === SET) set.push({ key: name, value: value ?? '' })
    else if (configOperation !== APPEND && configOperation !== SUBTRACT) {
      throw weirError('INVALID_REQUEST', `invalid operation ${configOperation} for ${name}: expected 0 to ${SUBTRACT}`)
    } else {
      const items = itemsOf(value ?? '')
      const given = new Set(items)
      const old = itemsOf(before.get(name) ?? defaultOf(name))
      const list = configOperation === APPEND ? new Set([...old, ...items]) : old.filter((item) => !given.has(item))
      set.push({ key: name, value: [...list].join(',') })
    }
  }
  return { resource: toConfigResource(resource), set, unset }
}
