// The Admin RPCs that describe and alter the configuration of topics and brokers.

import type { Access } from '../../src/access/authorizer.ts'
import { runAuthorized } from '../../src/access/batch-authorization.ts'
import { checkItemCount } from '../../src/metadata/item-limit.ts'
import type { Handler } from '../../src/ports.ts'
import type { AlterConfigsRequest, AlterConfigsResponse } from '../../src/rpc/messages.ts'
import { statusOf } from '../../src/rpc/status-codec.ts'
import { methods } from '../../src/rpc/protos.ts'
import type { ActiveController } from '../active-controller.ts'
import type { BrokerSessions } from '../broker-sessions.ts'
import { describeConfigs, type ConfigDependencies } from './describe-configs.ts'
import type { Forwarder } from './forwarder.ts'
import { waitForBrokers } from './topic-service.ts'

const TOPIC_SCOPE = 0

export interface ConfigServiceDependencies extends ConfigDependencies {
  readonly access: Access
  readonly controller: ActiveController
  readonly forwarder: Forwarder
  readonly sessions: BrokerSessions
}

export function configService(deps: ConfigServiceDependencies): readonly Handler[] {
  const { access, controller, forwarder } = deps
  return [
    forwarder.active(methods.admin.describeConfigs, async ({ resources }, { principal }) => {
      checkItemCount(resources)
      const image = await controller.read()
      return {
        resources: await runAuthorized(resources, {
          authorize: (resource) =>
            resource.scope === TOPIC_SCOPE
              ? access.authorize(principal, 'describeTopicConfigs', resource.name)
              : access.authorize(principal, 'describeClusterConfigs'),
          denied: (resource, error) => ({ resource, status: statusOf(error), values: [] }),
          run: (allowed) => Promise.all(allowed.map((resource) => describeConfigs(deps, image, resource)))
        })
      }
    }),
    forwarder.idempotent(methods.admin.alterConfigs, async (request, { principal }) => {
      checkItemCount(request.resources)
      const resources = await runAuthorized(request.resources, {
        authorize: ({ resource }) =>
          (resource?.scope ?? TOPIC_SCOPE) === TOPIC_SCOPE
            ? access.authorize(principal, 'alterTopicConfigs', resource?.name)
            : access.authorize(principal, 'alterClusterConfigs'),
        denied: ({ resource }, error) => ({ resource, status: statusOf(error) }),
        run: async (allowed) => (await alterConfigs(controller, { ...request, resources: allowed })).resources
      })
      if (!request.validateOnly) await waitForBrokers(deps)
      return { resources }
    })
  ]
}

async function alterConfigs(controller: ActiveController, request: AlterConfigsRequest): Promise<AlterConfigsResponse> {
  const results = await controller.submit(
    {
      kind: 'alterConfigs',
      validateOnly: request.validateOnly,
      resources: request.resources.map(({ resource, set, unset }) => ({
        scope: (resource?.scope ?? TOPIC_SCOPE) === TOPIC_SCOPE ? 'topic' : 'broker',
        name: resource?.name ?? '',
        set,
        unset
      }))
    },
    request.requestId
  )
  return {
    resources: results.map(({ fault: error }, index) => ({
      resource: request.resources[index]!.resource,
      status: statusOf(error)
    }))
  }
}
