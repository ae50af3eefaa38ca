// The Node service of a controller. It reports the controller's local state and works without a quorum.

import type { Access } from '../../src/lib/access/authorizer.ts'
import { authorizedUnary } from '../../src/lib/access/cluster-methods.ts'
import { OWN_RELEASE } from '../../src/lib/metadata/feature-level.ts'
import type { Handler } from '../../src/lib/ports.ts'
import type { DescribeNodeResponse, JoinStatus, NodeEndpoint } from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ActiveController } from '../active-controller.ts'
import { releaseFields } from '../node-releases.ts'

export interface NodeServiceDependencies {
  readonly access: Access
  readonly nodeId: number
  readonly controller: ActiveController
  readonly isReady: () => boolean
  readonly voters: () => readonly NodeEndpoint[]
  readonly joinStatus: () => JoinStatus
}

export function nodeService(deps: NodeServiceDependencies): readonly Handler[] {
  return [authorizedUnary(deps.access, methods.node.describeNode, () => describeNode(deps))]
}

function describeNode({
  controller,
  isReady,
  joinStatus,
  nodeId,
  voters
}: NodeServiceDependencies): DescribeNodeResponse {
  const ready = isReady()
  return {
    kind: 'controller',
    id: nodeId,
    ...releaseFields(OWN_RELEASE),
    state: controller.isActive ? 'active' : ready ? 'standby' : 'disconnected',
    ready,
    controllers: voters(),
    brokers: [...controller.image.brokers.values()].map(({ id, address }) => ({ id, address })),
    disconnectedBrokers: [],
    stalledPartitions: 0,
    metadataStalled: false,
    unavailableCoordinators: 0,
    join: joinStatus()
  }
}
