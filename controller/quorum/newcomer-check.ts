// Checks a controller before it is added to the quorum, so that a mistake is reported instead of ending in a timeout.

import { isLoopback, isWildcard, parseAddress } from '../../src/lib/base/address.ts'
import { WeirError, weirError } from '../../src/lib/base/error-code.ts'
import { quoteValue } from '../../src/lib/base/secrets.ts'
import { OLDEST_FEATURE_LEVEL, firstReleaseOf } from '../../src/lib/metadata/feature-level.ts'
import { NetworkError, type Network } from '../../src/lib/ports.ts'
import type { DescribeNodeResponse, NodeEndpoint } from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'

const DESCRIBE_TIMEOUT_MS = 1_500
const ADDRESS_LENGTH_MAX = 260
/** The characters of a host:port. A comma, for example, could not be written in a `controllers` setting. */
const ADDRESS_CHARACTERS = /^[\w.:[\]-]+$/

export interface QuorumIdentity {
  readonly clusterId: string
  readonly featureLevel: number
  readonly origin: number
}

/** Throws INVALID_REQUEST if the id is invalid, or if other nodes could not connect to the address. */
export function checkEndpoint({ id, address }: NodeEndpoint, members: readonly NodeEndpoint[]): void {
  if (id < 1) throw weirError('INVALID_REQUEST', `invalid controller id ${id}`, 'controller ids start at 1')
  const isWellFormed = address.length <= ADDRESS_LENGTH_MAX && ADDRESS_CHARACTERS.test(address)
  if (!isWellFormed || (parseAddress(address)?.port ?? 0) === 0) {
    throw weirError(
      'INVALID_REQUEST',
      `invalid address ${quoteValue(address, ADDRESS_LENGTH_MAX)}`,
      `expected host:port, with at most ${ADDRESS_LENGTH_MAX} characters`
    )
  }
  const local = members.find((member) => isLoopback(member.address) || isWildcard(member.address))
  if (isWildcard(address) || (isLoopback(address) && local === undefined)) {
    throw weirError(
      'INVALID_REQUEST',
      `other machines cannot connect to ${address}`,
      `use the host name or network address of controller ${id}`
    )
  }
  if (local !== undefined && !isLoopback(address)) {
    throw weirError(
      'INVALID_REQUEST',
      `other machines cannot connect to controller ${local.id} at ${local.address}, so ${address} cannot be added`,
      'use a loopback address for the new controller too, or put reachable addresses in `controllers` and restart'
    )
  }
}

/**
 * Asks the node at the address who it is. Rejects with BROKER_NOT_AVAILABLE if it does not respond, and with another
 * WeirError if it cannot join the quorum.
 */
export async function checkNewcomer(network: Network, newcomer: NodeEndpoint, quorum: QuorumIdentity): Promise<void> {
  const { id, address } = newcomer
  const { kind, id: foundId, join, maxFeatureLevel } = await describeNode(network, newcomer)
  const name = `controller ${id} at ${address}`
  if (join && join.clusterId !== quorum.clusterId) {
    throw weirError(
      'INCONSISTENT_CLUSTER_ID',
      `the controller at ${address} has cluster.id ${join.clusterId}, expected ${quorum.clusterId}`,
      'check the address, or correct cluster.id and restart that controller with an empty data.dir'
    )
  }
  if (kind !== 'controller' || foundId !== id) {
    throw weirError(
      'INVALID_REQUEST',
      `the node at ${address} is ${kind} ${foundId}, not controller ${id}`,
      'check the address, and the node.id of the new controller'
    )
  }
  const supported = maxFeatureLevel ?? OLDEST_FEATURE_LEVEL
  if (supported < quorum.featureLevel) {
    throw weirError(
      'INVALID_REQUEST',
      `${name} supports feature levels up to ${supported}, but the cluster is at level ${quorum.featureLevel}`,
      `upgrade it to release ${firstReleaseOf(quorum.featureLevel)} or later`
    )
  }
  const restart = 'stop it, empty its data.dir, and start it with quorum.join=true'
  if (join?.enabled !== true) throw weirError('INVALID_REQUEST', `${name} is running without quorum.join`, restart)
  // Raft cannot tell unrelated logs apart, so a quorum that does not know its origin must assume the worst.
  if (join.origin !== 0 && join.origin !== quorum.origin) {
    const has = quorum.origin === 0 ? 'may have' : 'has'
    throw weirError('INVALID_REQUEST', `${name} ${has} the data of a different quorum`, restart)
  }
}

async function describeNode(network: Network, { id, address }: NodeEndpoint): Promise<DescribeNodeResponse> {
  const peer = network.dial(address)
  try {
    return await peer.call(methods.node.describeNode, {}, DESCRIBE_TIMEOUT_MS)
  } catch (error) {
    if (!(error instanceof NetworkError || error instanceof WeirError)) throw error
    throw weirError(
      error instanceof NetworkError ? 'BROKER_NOT_AVAILABLE' : 'INVALID_REQUEST',
      `the active controller cannot query controller ${id} at ${address}: ${error.message}`,
      'check the address, and that the new controller is running with the same release, cluster.id and TLS setup'
    )
  } finally {
    peer.close()
  }
}
