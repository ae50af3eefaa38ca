// The broker's gRPC Node service. It reports the broker's local state, so it works even when no controller is
// reachable.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import { authorizedUnary } from '../../../src/lib/access/cluster-methods.ts'
import type { TableBudget } from '../../../src/lib/base/memory/table-budget.ts'
import { isStalled, STALL_MS } from '../../../src/lib/base/stall.ts'
import { OWN_RELEASE } from '../../../src/lib/metadata/feature-level.ts'
import type { Handler } from '../../../src/lib/ports.ts'
import type { BucketStatus, DescribeNodeResponse, MissingAddOn, NodeEndpoint } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import type { BrokerReadiness } from '../../cluster/broker-readiness.ts'
import type { MetadataLoader } from '../../cluster/metadata-loader.ts'
import type { PeerMonitor } from '../../cluster/peer-monitor.ts'
import type { ReplicaManager } from '../../replica/replica-manager.ts'
import type { HoldMonitor } from '../../replica/status/hold-monitor.ts'
import type { UsageMeter } from '../../replica/status/usage-meter.ts'

interface CoordinatorShardCounter {
  countUnavailable(loadingMs: number): number
}

export interface NodeServiceDependencies {
  readonly access: Access
  readonly brokerId: number
  readonly metadata: MetadataLoader
  readonly peers: PeerMonitor
  readonly readiness: BrokerReadiness
  readonly replicas: ReplicaManager
  readonly holds: HoldMonitor
  readonly tables: TableBudget
  readonly usage: UsageMeter
  readonly kafka: { readonly reachedLimit: string | undefined }
  readonly bucketStatus: (() => BucketStatus | undefined) | undefined
  readonly countStrays: () => Promise<number>
  readonly findMissingAddOns: () => readonly MissingAddOn[]
  readonly coordinators: readonly CoordinatorShardCounter[]
  readonly controllers: () => readonly NodeEndpoint[]
}

export function nodeService(deps: NodeServiceDependencies): readonly Handler[] {
  return [
    authorizedUnary(deps.access, methods.node.describeNode, async ({ checkAddOns }, { principal }) => {
      const strayReplicas = await deps.countStrays()
      const topics = deps.holds.describe(principal)
      const tables = deps.tables.describeFull((action, name) => deps.access.isAuthorized(principal, action, name))
      return {
        ...describeNode(deps),
        ...(tables.length > 0 && { fullTables: { tables } }),
        ...(topics.length > 0 && { held: { topics } }),
        ...(strayReplicas > 0 && { strayReplicas }),
        ...(checkAddOns === true && { missingAddOns: { addOns: deps.findMissingAddOns() } })
      }
    })
  ]
}

/** Counts the partitions and the coordinator shards of this broker that make no progress. */
export function countStalled(deps: Pick<NodeServiceDependencies, 'brokerId' | 'coordinators' | 'replicas'>): {
  readonly stalledPartitions: number
  readonly unavailableCoordinators: number
} {
  const { brokerId, coordinators, replicas } = deps
  let stalledPartitions = 0
  for (const { image, log, sinceOutageMs } of replicas.partitions()) {
    // Followers count too. After a leader change, the new leader may have a new replica that has not seen the start of
    // the stall, or a hung disk that keeps it from learning of its role.
    if (image.isr.includes(brokerId) && isStalled(log.health.stalledMs, sinceOutageMs)) stalledPartitions++
  }
  const unavailableCoordinators = coordinators.reduce((sum, shards) => sum + shards.countUnavailable(STALL_MS), 0)
  return { stalledPartitions, unavailableCoordinators }
}

function describeNode(deps: NodeServiceDependencies): DescribeNodeResponse {
  const { brokerId, controllers, metadata, peers, readiness } = deps
  const { stalledPartitions, unavailableCoordinators } = countStalled(deps)
  return {
    kind: 'broker',
    id: brokerId,
    version: OWN_RELEASE.version,
    maxFeatureLevel: OWN_RELEASE.featureLevel,
    ...readiness.current,
    controllers: controllers(),
    brokers: [...metadata.image.brokers.values()].map(({ id, address }) => ({ id, address })),
    disconnectedBrokers: [...peers.disconnected],
    stalledPartitions,
    metadataStalled: metadata.publishingMs >= STALL_MS,
    unavailableCoordinators,
    reachedConnectionLimit: deps.kafka.reachedLimit,
    bucket: deps.bucketStatus?.(),
    usage: deps.usage.read(deps.replicas.partitions())
  }
}
