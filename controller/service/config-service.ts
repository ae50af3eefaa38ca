// The Admin RPCs that describe and alter the configuration of topics, groups and brokers.

import type { Access } from '../../src/lib/access/authorizer.ts'
import { runAuthorized } from '../../src/lib/access/batch-authorization.ts'
import { authorizeConfigs, canDescribeConfigs } from '../../src/lib/access/config-access.ts'
import type { Fault } from '../../src/lib/base/error-code.ts'
import type { Principal } from '../../src/lib/base/principal.ts'
import { StringSet } from '../../src/lib/base/string-map.ts'
import { ADMIN_SCOPES, adminResource, resourceNames } from '../../src/lib/config/admin-resources.ts'
import { DEAD_LETTER_TOPIC_KEY, GROUP_KEYS, type GroupLimits } from '../../src/lib/config/keys.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import { checkItemCount, checkSettingCount } from '../../src/lib/metadata/item-limit.ts'
import type { Handler } from '../../src/lib/ports.ts'
import type { AlterConfigsRequest, AlterConfigsResponse } from '../../src/lib/rpc/messages.ts'
import { statusOf } from '../../src/lib/rpc/status-codec.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ActiveController } from '../active-controller.ts'
import type { BrokerSessions } from '../failover/broker-sessions.ts'
import { explainIneffective } from '../state/commands.ts'
import { withAudit } from './admin-audit.ts'
import { describeConfigs, type ConfigDependencies } from './describe-configs.ts'
import type { Origin } from '../history/events.ts'
import type { Forwarder } from './forwarder.ts'
import { checkOrderingChanges } from './ordering-guards.ts'
import { waitForBrokers } from './topic-service.ts'

export interface ConfigServiceDependencies extends ConfigDependencies {
  readonly access: Access
  readonly controller: ActiveController
  readonly forwarder: Forwarder
  readonly sessions: BrokerSessions
}

export const ALTER_CONFIGS = withAudit(methods.admin.alterConfigs, ({ resources }, response) =>
  resources.map(({ resource, ...request }, index) => ({
    original: { resources: [resources[index]] },
    resource: `${adminResource(resource).scope.toUpperCase()}:${resource?.name || '*'}`,
    request,
    status: response?.resources[index]?.status
  }))
)

export function configService(deps: ConfigServiceDependencies): readonly Handler[] {
  const { access, controller, forwarder } = deps
  return [
    forwarder.active(methods.admin.describeConfigs, async ({ keys, resources }, { principal }) => {
      checkItemCount(resources)
      checkItemCount(keys)
      const wanted = new StringSet(keys)
      const image = await controller.read()
      return {
        metadataOffset: image.offset,
        resources: await runAuthorized(resources, {
          authorize: (resource) => authorizeConfigs(access, principal, 'describe', adminResource(resource)),
          denied: (resource, error) => ({ resource, status: statusOf(error), values: [] }),
          run: (allowed) => describeConfigs(deps, image, allowed, wanted)
        })
      }
    }),
    forwarder.active(methods.admin.listConfigResources, async ({ scope }) => ({
      names: resourceNames(await controller.read(), ADMIN_SCOPES[scope])
    })),
    forwarder.idempotent(ALTER_CONFIGS, async (request, caller, origin) => {
      const { principal } = caller
      checkItemCount(request.resources)
      const unsafe = await checkOrderingChanges(deps, principal, request.resources)
      const resources = await runAuthorized(request.resources, {
        authorize: ({ resource, set, unset }, index) =>
          authorizeConfigs(access, principal, 'alter', adminResource(resource)) ??
          checkSettingCount(set.length + unset.length) ??
          unsafe.get(request.resources[index]!) ??
          authorizeDeadLetterTopic(access, principal, set),
        denied: ({ resource }, error) => ({ resource, status: statusOf(error) }),
        run: async (allowed) =>
          (await alterConfigs(deps, { ...request, resources: allowed }, principal, origin)).resources
      })
      if (!request.validateOnly) await waitForBrokers(deps)
      return { resources }
    })
  ]
}

/** Brokers write dead letters with their own permissions, so whoever names the topic must be allowed to write to it. */
function authorizeDeadLetterTopic(
  access: Access,
  principal: Principal,
  set: readonly { readonly key: string; readonly value: string }[]
): Fault | undefined {
  for (const { key, value } of set) {
    const topic = key === DEAD_LETTER_TOPIC_KEY ? value.trim() : ''
    const denied = topic === '' ? undefined : access.authorize(principal, 'produce', topic)
    if (denied !== undefined) return denied
  }
  return undefined
}

/** Kafka's default range of 2 to 10 attempts is too narrow for jobs, so outside Kafka's protocol only set limits apply. */
function nativeGroupLimits({ file, values }: ConfigDependencies['live'], image: MetadataImage): GroupLimits {
  const { max, min } = GROUP_KEYS['share.delivery.count.limit']
  const widest = { 'group.share.min.delivery.count.limit': min, 'group.share.max.delivery.count.limit': max }
  const unset = Object.entries(widest).filter(([name]) => !file.has(name) && !image.configs.cluster.has(name))
  return { ...values, ...Object.fromEntries(unset) }
}

async function alterConfigs(
  { access, controller, live }: ConfigServiceDependencies,
  request: AlterConfigsRequest,
  principal: Principal,
  origin: Partial<Origin>
): Promise<AlterConfigsResponse> {
  const resources = request.resources.map(({ resource, set, unset }) => ({ ...adminResource(resource), set, unset }))
  const before = controller.image
  // The warnings quote other settings. The image of a retry already contains the change.
  const explains =
    request.explain === true &&
    resources.length === 1 &&
    canDescribeConfigs(access, principal, resources[0]!) &&
    !before.requests.has(request.requestId)
  const isVisible = (topic: string) => access.isAuthorized(principal, 'describeTopicConfigs', topic)
  const results = await controller.submit(
    {
      kind: 'alterConfigs',
      validateOnly: request.validateOnly,
      groupLimits: origin.protocol === 'kafka' ? live.values : nativeGroupLimits(live, before),
      resources
    },
    request.requestId,
    origin
  )
  return {
    resources: results.map(({ fault: error }, index) => ({
      resource: request.resources[index]!.resource,
      status: statusOf(error),
      ...(explains &&
        error === undefined && { warnings: { messages: explainIneffective(before, resources[index]!, isVisible) } })
    }))
  }
}
