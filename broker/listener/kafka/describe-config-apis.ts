// Handlers for DescribeConfigs and ListConfigResources. The active controller describes topics and brokers. Groups and
// loggers are described by this broker, as in Kafka.

import { err, errFrom, ErrorCode, ok, type Result } from '../../../src/base/error-code.ts'
import type { Principal } from '../../../src/base/principal.ts'
import { ADMIN_KEYS, describeValues, type DescribedValue } from '../../../src/config/admin-keys.ts'
import { resourceNames, wireResource } from '../../../src/config/admin-resources.ts'
import { defaultSynonymOf } from '../../../src/config/kafka-broker-keys.ts'
import { brokerLayers, groupLayers } from '../../../src/config/resolver.ts'
import { describeConfigs, listConfigResources } from '../../../src/kafka/messages/config-messages.ts'
import { topicNameFault } from '../../../src/metadata/topic-name.ts'
import type { AdminCalls } from '../../cluster/admin-calls.ts'
import { adminCaller, errorFields } from './admin-requests.ts'
import { ROOT_LOGGER } from './broker-loggers.ts'
import {
  authorizeResource,
  checkType,
  CONTROLLER_TIMEOUT_MS,
  forEachResource,
  itemsOf,
  resourceFields,
  ResourceType,
  SCOPES,
  toAdminResource,
  type ConfigDependencies,
  type KafkaConfigResource
} from './config-resources.ts'
import type { ApiHandler, ConnectionContext } from './dispatch.ts'
import { pacedHandler } from './paced-handler.ts'

type Description = Omit<Awaited<ReturnType<AdminCalls['describeConfigs']>>['resources'][number], 'resource'>

/**
 * The number of resources per call to the controller. The controller describes all settings of these resources, with
 * their documentation, in a single event loop iteration.
 */
const DESCRIPTIONS_PER_CALL = 50

/** Kafka's numeric codes for configuration sources. `TYPES` has the codes for value types. */
const SOURCES: Readonly<Record<string, number>> = {
  topic: 1,
  broker: 2,
  cluster: 3,
  static: 4,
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

export function describeConfigHandlers(deps: ConfigDependencies): readonly ApiHandler[] {
  return [
    pacedHandler(describeConfigs, async (request, { client }, mapPaced) => ({
      results: await forEachResource(request.resources, mapPaced, {
        handleLocally: (resource) => describeLocally(deps, client.principal, resource),
        forward: (resources) => describeOnController(deps, client, resources),
        toResult: (resource, outcome: Result<Description>) => ({
          ...resourceFields(resource),
          ...errorFields(outcome.ok ? outcome.value.status : outcome.fault),
          configs: configEntries(requestedValues(resource, outcome.ok ? outcome.value.values : []), {
            documentation: request.includeDocumentation,
            synonyms: request.includeSynonyms,
            resourceType: resource.resourceType
          })
        })
      })
    })),
    pacedHandler(listConfigResources, async ({ resourceTypes }, { client, version }, mapPaced) => {
      const denied = deps.access.authorize(client.principal, 'describeClusterConfigs')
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

/** As in Kafka, a missing permission is reported before an invalid name. */
function describeLocally(
  deps: ConfigDependencies,
  principal: Principal,
  resource: KafkaConfigResource
): Result<Description> | undefined {
  const { resourceType, resourceName } = resource
  if (resourceType === ResourceType.broker) return undefined
  const invalidName = resourceType === ResourceType.topic ? topicNameFault(resourceName) : undefined
  if (resourceType === ResourceType.topic && invalidName === undefined) return undefined
  const error = checkType(resource) ?? authorizeResource(deps, principal, 'describe', resource) ?? invalidName
  if (error !== undefined) return errFrom(error)
  return resourceType === ResourceType.group ? describeGroup(deps, resourceName) : describeLoggers(deps, resourceName)
}

function describeGroup({ image, live }: ConfigDependencies, group: string): Result<Description> {
  if (group === '') return err('INVALID_REQUEST', 'the group id is empty')
  const inherited = brokerLayers(image(), { id: live.values['node.id'], file: live.file })
  return ok({ status: null, values: describeValues(ADMIN_KEYS.group, groupLayers(image(), group, inherited)) })
}

function describeLoggers({ loggers }: ConfigDependencies, broker: string): Result<Description> {
  const invalid = loggers.checkBroker(broker)
  if (invalid !== undefined) return errFrom(invalid)
  const root = { key: ROOT_LOGGER, value: loggers.level, source: 'logger', readOnly: false, synonyms: [] }
  return ok({ status: null, values: [{ ...root, type: '', unit: '', doc: '', defaultValue: '' }] })
}

async function describeOnController(
  { calls }: ConfigDependencies,
  client: ConnectionContext,
  kafkaResources: readonly KafkaConfigResource[]
): Promise<readonly Description[]> {
  const described: Description[] = []
  for (let at = 0; at < kafkaResources.length; at += DESCRIPTIONS_PER_CALL) {
    const resources = kafkaResources
      .slice(at, at + DESCRIPTIONS_PER_CALL)
      .map((one) => wireResource(toAdminResource(one)))
    const response = await calls.describeConfigs({ resources, keys: [] }, adminCaller(client, CONTROLLER_TIMEOUT_MS))
    described.push(...response.resources)
  }
  return described
}

function requestedValues(
  { configurationKeys, resourceName }: KafkaConfigResource & { readonly configurationKeys: readonly string[] | null },
  values: readonly DescribedValue[]
): readonly DescribedValue[] {
  const listed = resourceName === '' ? values.flatMap(asSetForCluster) : values
  if (configurationKeys === null || configurationKeys.length === 0) return listed
  const unrequested = new Set(listed.map(({ key }) => key))
  for (const key of configurationKeys) unrequested.delete(key)
  return listed.filter(({ key }) => !unrequested.has(key))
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
    const { key: name, value, source, type, doc, readOnly } = described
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
