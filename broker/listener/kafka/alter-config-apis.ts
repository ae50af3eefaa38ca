// Handlers for AlterConfigs and IncrementalAlterConfigs. Changes to loggers apply to this broker, and all other changes
// are forwarded to the active controller.

import { auditChange } from '../../../src/lib/access/operation-audit.ts'
import { errFrom, ErrorCode, fault, ok, weirError, type Fault, type Result } from '../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../src/lib/base/features.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import { StringMap } from '../../../src/lib/base/string-map.ts'
import { ADMIN_KEYS } from '../../../src/lib/config/admin-keys.ts'
import { storedEntries, wireResource } from '../../../src/lib/config/admin-resources.ts'
import { formatValue, lookup, type Key } from '../../../src/lib/config/keys.ts'
import { alterConfigs, incrementalAlterConfigs } from '../../../src/lib/kafka/messages/config-messages.ts'
import { checkFeatureLevel } from '../../../src/lib/metadata/feature-level.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { topicNameFault } from '../../../src/lib/metadata/topic-name.ts'
import type { AdminCalls } from '../../cluster/admin-calls.ts'
import { adminCaller, errorFields } from './admin-requests.ts'
import { checkLevel, checkLogger } from './broker-loggers.ts'
import {
  authorizeResource,
  checkType,
  CONTROLLER_TIMEOUT_MS,
  forEachResource,
  itemsOf,
  RESOURCE_WEIGHT,
  resourceFields,
  ResourceType,
  SCOPES,
  toAdminResource,
  type ConfigDependencies,
  type KafkaConfigResource
} from './config-resources.ts'
import type { ApiHandler, ConnectionContext } from './dispatch.ts'
import { repeatedIn } from './distinct.ts'
import { pacedHandler, type MapPaced } from './paced-handler.ts'
import { repeatedNames } from './paced-lists.ts'

type ConfigAlteration = Parameters<AdminCalls['alterConfigs']>[0]['resources'][number]
type Altered = Pick<Awaited<ReturnType<AdminCalls['alterConfigs']>>['resources'][number], 'status'>

const SET = 0
const DELETE = 1
const APPEND = 2
const SUBTRACT = 3

interface ConfigOperation {
  readonly name: string
  readonly value: string | null
  /** Absent in AlterConfigs. */
  readonly configOperation?: number
}

interface AlterableResource extends KafkaConfigResource {
  readonly configs: readonly ConfigOperation[]
}

interface AlterRequest {
  readonly resources: readonly AlterableResource[]
  readonly validateOnly: boolean
  readonly isIncremental: boolean
}

export function alterConfigHandlers(deps: ConfigDependencies): readonly ApiHandler[] {
  return [
    pacedHandler(alterConfigs, async (request, { client }, mapPaced) => ({
      responses: await alter(deps, client, { ...request, isIncremental: false }, mapPaced)
    })),
    pacedHandler(incrementalAlterConfigs, async (request, { client }, mapPaced) => ({
      responses: await alter(deps, client, { ...request, isIncremental: true }, mapPaced)
    }))
  ]
}

async function alter(deps: ConfigDependencies, client: ConnectionContext, request: AlterRequest, mapPaced: MapPaced) {
  const { calls, image, random } = deps
  const keyOf = ({ resourceType, resourceName }: KafkaConfigResource) => `${resourceType} ${resourceName}`
  const repeated = await repeatedNames(request.resources, keyOf, mapPaced)
  const alterationOf = request.isIncremental ? increments : replacement
  return forEachResource(request.resources, mapPaced, {
    handleLocally: (resource): Result<Altered> | undefined => {
      const malformed = repeated.has(keyOf(resource))
        ? fault('INVALID_REQUEST', `duplicate resource ${resource.resourceName} in request`)
        : checkForm(resource)
      if (malformed !== undefined) return errFrom(malformed)
      if (resource.resourceType === ResourceType.brokerLogger) {
        const failure = alterLoggers(deps, client.principal, resource, request)
        return failure === undefined ? ok({ status: null }) : errFrom(failure)
      }
      // As in Kafka, a missing permission is reported before these errors. Otherwise, the controller reports it.
      const invalid = checkBrokerId(resource) ?? checkListOperations(resource) ?? checkResource(image(), resource)
      return invalid && errFrom(authorizeResource(deps, client.principal, 'alter', resource) ?? invalid)
    },
    forward: async (valid) => {
      const resources = await mapPaced(valid, (one) => alterationOf(image(), one), RESOURCE_WEIGHT)
      const response = await calls.alterConfigs(
        { resources, validateOnly: request.validateOnly, requestId: random.id() },
        adminCaller(client, CONTROLLER_TIMEOUT_MS)
      )
      return response.resources
    },
    toResult: (resource, outcome: Result<Altered>) => {
      const { errorCode, errorMessage } = errorFields(outcome.ok ? outcome.value.status : outcome.fault)
      const isRenamed = outcome.ok && errorCode === ErrorCode.INVALID_CONFIG && isValidatedByKafkaBroker(resource)
      return { ...resourceFields(resource), errorCode: isRenamed ? ErrorCode.INVALID_REQUEST : errorCode, errorMessage }
    }
  })
}

/**
 * A Kafka broker reports an invalid broker setting as INVALID_REQUEST. Only the rejection of a valid min.insync.replicas
 * for a single broker comes from Kafka's controller, as INVALID_CONFIG.
 */
function isValidatedByKafkaBroker({ resourceType, resourceName, configs }: AlterableResource): boolean {
  const isMinIsr = ({ name, value }: ConfigOperation) => name === 'min.insync.replicas' && Number(value) >= 1
  return resourceType === ResourceType.broker && (resourceName === '' || !configs.some(isMinIsr))
}

// ---- validation -------------------------------------------------------------------------------------------

function checkForm(resource: AlterableResource): Fault | undefined {
  const [duplicate] = repeatedIn(resource.configs.map(({ name }) => name))
  if (duplicate !== undefined) return fault('INVALID_REQUEST', `duplicate setting ${duplicate} in request`)
  // kafka-go sends an empty list as null.
  const missing = resource.configs.find(
    ({ configOperation, name, value }) => value === null && configOperation !== DELETE && !canBeEmpty(resource, name)
  )
  if (missing === undefined) return checkType(resource)
  return fault('INVALID_REQUEST', `${missing.name} must not be null: set a value or delete the setting`)
}

function checkBrokerId({ resourceType, resourceName }: KafkaConfigResource): Fault | undefined {
  if (resourceType !== ResourceType.broker || /^\d*$/.test(resourceName)) return undefined
  return fault(
    'INVALID_REQUEST',
    `invalid broker id ${resourceName}: expected an integer, or an empty name for the cluster`
  )
}

function checkListOperations(resource: AlterableResource): Fault | undefined {
  const nonList = resource.configs.find(
    ({ configOperation, name }) =>
      (configOperation === APPEND || configOperation === SUBTRACT) && !isList(resource, name)
  )
  if (nonList === undefined) return undefined
  return fault(
    'INVALID_CONFIG',
    `cannot use APPEND or SUBTRACT on ${nonList.name}: it is not a list`,
    'use the SET operation'
  )
}

function checkResource(image: MetadataImage, { resourceType, resourceName }: KafkaConfigResource): Fault | undefined {
  // The controller checks this too, but one of release 0.2 cannot decode the request.
  if (resourceType === ResourceType.group)
    return checkFeatureLevel(image, FEATURE_LEVELS.liveConfig, 'changing group settings')
  if (resourceType !== ResourceType.topic) return undefined
  return resourceName === ''
    ? fault('INVALID_REQUEST', 'the topic name is empty', 'set defaults for all topics on the default broker resource')
    : topicNameFault(resourceName)
}

function definitionOf({ resourceType }: KafkaConfigResource, name: string): Key | undefined {
  const scope = SCOPES.get(resourceType)
  return scope && lookup(ADMIN_KEYS[scope], name)
}

function canBeEmpty(resource: KafkaConfigResource, name: string): boolean {
  return resource.resourceType === ResourceType.topic && isList(resource, name) && defaultOf(resource, name) === ''
}

function isList(resource: KafkaConfigResource, name: string): boolean {
  const key = definitionOf(resource, name)
  return key !== undefined && ('list' in key || (key.type === 'fixed' && key.shape === 'list'))
}

function defaultOf(resource: KafkaConfigResource, name: string): string {
  return formatValue(definitionOf(resource, name)?.default ?? '')
}

// ---- loggers ----------------------------------------------------------------------------------------------

function alterLoggers(
  deps: ConfigDependencies,
  principal: Principal,
  resource: AlterableResource,
  { isIncremental, validateOnly }: AlterRequest
): Fault | undefined {
  if (!isIncremental)
    return fault('INVALID_REQUEST', 'AlterConfigs cannot change loggers', 'use IncrementalAlterConfigs')
  const { access, loggers } = deps
  const denied = authorizeResource(deps, principal, 'alter', resource)
  if (denied !== undefined) return denied
  const invalid =
    loggers.checkBroker(resource.resourceName) ??
    resource.configs.map(checkLoggerOperation).find((error) => error !== undefined)
  if (validateOnly) return invalid
  auditChange(access, principal, 'IncrementalAlterConfigs', {
    name: resource.resourceName,
    request: { set: resource.configs.map(({ name, value }) => ({ key: name, value })) },
    fault: invalid
  })
  if (invalid === undefined) for (const { value } of resource.configs) loggers.setLevel(value!)
  return invalid
}

function checkLoggerOperation({ name, value, configOperation }: ConfigOperation): Fault | undefined {
  if (configOperation === SET) return checkLogger(name) ?? checkLevel(value!)
  if (configOperation !== DELETE) return fault('INVALID_REQUEST', `the level of logger ${name} can only be set`)
  return (
    checkLogger(name) ?? fault('INVALID_REQUEST', `the level of logger ${name} cannot be deleted`, 'set another level')
  )
}

// ---- stored settings --------------------------------------------------------------------------------------

/** AlterConfigs replaces the whole configuration, so every setting that is missing from the request is unset. */
function replacement(image: MetadataImage, resource: AlterableResource): ConfigAlteration {
  const target = toAdminResource(resource)
  const set = resource.configs.map(({ name, value }) => ({ key: name, value: value ?? '' }))
  const kept = new StringMap(set.map(({ key }) => [key, true]))
  const unset = [...storedEntries(image, target).keys()].filter((key) => !kept.has(key))
  return { resource: wireResource(target), set, unset }
}

/** In Kafka, deleting an unknown or read-only setting is a no-op, whereas the controller would reject it. */
function canBeSet(resource: KafkaConfigResource, name: string): boolean {
  const key = definitionOf(resource, name)
  return key !== undefined && (resource.resourceType !== ResourceType.broker || key.dynamic === true)
}

/**
 * Converts incremental operations to set and unset operations. APPEND and SUBTRACT are applied to the value in this
 * broker's metadata image, which may be slightly stale.
 */
function increments(image: MetadataImage, resource: AlterableResource): ConfigAlteration {
  const target = toAdminResource(resource)
  const before = storedEntries(image, target)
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
      const old = itemsOf(before.get(name) ?? defaultOf(resource, name))
      const list = configOperation === APPEND ? new Set([...old, ...items]) : old.filter((item) => !given.has(item))
      set.push({ key: name, value: [...list].join(',') })
    }
  }
  return { resource: wireResource(target), set, unset }
}
