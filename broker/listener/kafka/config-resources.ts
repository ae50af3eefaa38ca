// What the handlers of Kafka's configuration APIs share: the resource types, and the processing of a list of resources.

import { authorizeConfigs } from '../../../src/lib/access/config-access.ts'
import { fault, type Fault, type Result } from '../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import type { AdminResource, AdminScope } from '../../../src/lib/config/admin-resources.ts'
import type { BROKER_KEYS } from '../../../src/lib/config/keys.ts'
import type { LiveConfig } from '../../../src/lib/config/live-config.ts'
import { resultOf } from '../../cluster/admin-calls.ts'
import type { AdminDependencies } from './admin-requests.ts'
import type { BrokerLoggers } from './broker-loggers.ts'
import type { MapPaced } from './paced-handler.ts'

export interface ConfigDependencies extends AdminDependencies {
  readonly live: LiveConfig<typeof BROKER_KEYS>
  readonly loggers: BrokerLoggers
}

/** Kafka's resource type codes. */
export const ResourceType = { topic: 2, broker: 4, brokerLogger: 8, clientMetrics: 16, group: 32 } as const

/** The supported resource types, each with the scope that determines its names and permissions. */
export const SCOPES: ReadonlyMap<number, AdminScope> = new Map([
  [ResourceType.topic, 'topic'],
  [ResourceType.broker, 'broker'],
  [ResourceType.brokerLogger, 'broker'],
  [ResourceType.group, 'group']
])

export const CONTROLLER_TIMEOUT_MS = 10_000
/**
 * The cost of processing one resource with its settings, relative to an ordinary list item. It determines how often the
 * handler yields to the event loop.
 */
export const RESOURCE_WEIGHT = 20

export interface KafkaConfigResource {
  readonly resourceType: number
  readonly resourceName: string
}

export function resourceFields({ resourceType, resourceName }: KafkaConfigResource): KafkaConfigResource {
  return { resourceType, resourceName }
}

/** The type of the resource must have passed `checkType`. */
export function toAdminResource({ resourceType, resourceName }: KafkaConfigResource): AdminResource {
  return { scope: SCOPES.get(resourceType)!, name: resourceName }
}

export function checkType({ resourceType }: KafkaConfigResource): Fault | undefined {
  if (SCOPES.has(resourceType)) return undefined
  return fault(
    'INVALID_REQUEST',
    `unsupported resource type ${resourceType}: expected 2 (topic), 4 (broker), 8 (broker logger) or 32 (group)`
  )
}

export function authorizeResource(
  { access }: ConfigDependencies,
  principal: Principal,
  operation: 'describe' | 'alter',
  resource: KafkaConfigResource
): Fault | undefined {
  return authorizeConfigs(access, principal, operation, toAdminResource(resource))
}

/**
 * Returns one result per resource, in request order. `handleLocally` returns undefined for the resources that the
 * controller must handle, and these are passed to `forward` together.
 */
export async function forEachResource<R extends KafkaConfigResource, A, Out>(
  resources: readonly R[],
  mapPaced: MapPaced,
  steps: {
    handleLocally(resource: R): Result<A> | undefined
    forward(resources: readonly R[]): Promise<readonly A[]>
    toResult(resource: R, outcome: Result<A>): Out
  }
): Promise<Out[]> {
  const local = await mapPaced(resources, (resource) => steps.handleLocally(resource), RESOURCE_WEIGHT)
  const remaining = resources.filter((_, at) => local[at] === undefined)
  const forwarded = await resultOf(remaining.length === 0 ? Promise.resolve([]) : steps.forward(remaining))
  let next = 0
  return mapPaced(
    resources.entries(),
    ([at, resource]) =>
      steps.toResult(resource, local[at] ?? (forwarded.ok ? { ok: true, value: forwarded.value[next++]! } : forwarded)),
    RESOURCE_WEIGHT
  )
}

/** Splits the value of a list setting. */
export function itemsOf(list: string): string[] {
  return list
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '')
}
