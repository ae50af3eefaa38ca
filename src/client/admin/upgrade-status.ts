// Determines the release of every node and whether an upgrade can be finalized.

import { ErrorCode, weirError, WeirError } from '../../lib/base/error-code.ts'
import { UNREPORTED_RELEASE } from '../../lib/base/release.ts'
import { NetworkError } from '../../lib/ports.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { nodeTarget, type ClusterClient } from '../cluster/cluster-client.ts'
import type { ClusterDescription, NodeVersion, UpgradeStatus } from '../types.ts'

const PROBE_TIMEOUT_MS_MAX = 3_000

/**
 * Returns the upgrade status of `cluster`. The description contains no versions if the active controller, or a node
 * that forwarded the request, runs release 0.2. In that case, every node is queried directly.
 */
export async function observeUpgrade(client: ClusterClient, cluster: ClusterDescription): Promise<UpgradeStatus> {
  if (cluster.featureLevel !== undefined) return upgradeStatus(cluster.featureLevel, nodeVersions(cluster))
  const nodes = await Promise.all(nodeVersions(cluster).map((node) => probe(client, node)))
  client.lifetime.throwIfEnded()
  // A node of release 0.2 has handled the request, so the cluster is at the only level which that release supports.
  return upgradeStatus(UNREPORTED_RELEASE.featureLevel, nodes)
}

/** Returns the versions that the active controller has reported. */
export function nodeVersions({ brokers, controllers }: ClusterDescription): readonly NodeVersion[] {
  const describe = (kind: NodeVersion['kind'], nodes: readonly Omit<NodeVersion, 'kind'>[]) =>
    nodes.map(({ id, address, version, maxFeatureLevel }) => ({
      kind,
      id,
      address,
      ...(version === undefined ? {} : { version, maxFeatureLevel })
    }))
  return [...describe('controller', controllers), ...describe('broker', brokers)]
}

export function upgradeStatus(featureLevel: number, nodes: readonly NodeVersion[]): UpgradeStatus {
  const levels = nodes.map(({ maxFeatureLevel = featureLevel }) => maxFeatureLevel)
  const finalizableLevel = Math.max(featureLevel, Math.min(...levels))
  const hasNewerNode = levels.some((level) => level > featureLevel)
  const state = finalizableLevel > featureLevel ? 'ready' : hasNewerNode ? 'in-progress' : 'finalized'
  return { state, featureLevel, finalizableLevel, nodes }
}

/** Lists the nodes that are down or support no level above the finalized one. */
export function pendingNodes({ featureLevel, nodes }: UpgradeStatus): string {
  return nodes
    .filter(({ maxFeatureLevel = featureLevel }) => maxFeatureLevel <= featureLevel)
    .map(({ id, kind }) => `${kind} ${id}`)
    .join(', ')
}

export function unfinishedUpgradeError(status: UpgradeStatus): WeirError {
  return weirError(
    'INVALID_UPDATE_VERSION',
    `cannot finalize the upgrade; not upgraded yet, or down: ${pendingNodes(status)}`,
    'upgrade every node first'
  )
}

/** Rethrows the error of a request about settings. Release 0.2 reports a group's settings as a malformed request. */
export function rethrowConfigError(error: unknown): never {
  if (!(error instanceof WeirError) || !error.message.includes('scope 2 is no ConfigScope')) throw error
  throw weirError(
    'INVALID_REQUEST',
    'group settings need feature level 2, but the request reached a node of release 0.2',
    'upgrade every node, then run `weir cluster upgrade finalize`'
  )
}

async function probe(client: ClusterClient, node: NodeVersion): Promise<NodeVersion> {
  const unreported = { ...node, version: UNREPORTED_RELEASE.version, maxFeatureLevel: UNREPORTED_RELEASE.featureLevel }
  try {
    const timeoutMs = Math.min(client.timeoutMs / 2, PROBE_TIMEOUT_MS_MAX)
    const found = await client.callAt(nodeTarget(node.kind, node), methods.node.describeNode, {}, timeoutMs)
    if (found.kind !== node.kind || found.id !== node.id) return node
    const { version, maxFeatureLevel } = found
    return version === undefined ? unreported : { ...node, version, maxFeatureLevel }
  } catch (error) {
    if (!(error instanceof WeirError || error instanceof NetworkError)) throw error
    // Release 0.2 does not have the method.
    return error.code === ErrorCode.UNSUPPORTED_VERSION ? unreported : node
  }
}
