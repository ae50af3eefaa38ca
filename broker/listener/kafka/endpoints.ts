// The addresses at which Kafka clients reach the brokers.

import { bareHost, isLoopback, isWildcard, parseAddress } from '../../../src/base/address.ts'
import { readListeners } from '../../../src/base/listeners.ts'
import { ErrorCode, type Fault } from '../../../src/base/error-code.ts'
import { isActive, type BrokerImage, type MetadataImage } from '../../../src/metadata/image.ts'
import type { Client } from './dispatch.ts'

export interface Endpoint {
  readonly nodeId: number
  readonly host: string
  readonly port: number
  readonly rack: string | null
  readonly isFenced: boolean
}

/** Where a client has connected. */
export type ClientPlace = Pick<Client, 'dialled' | 'listener'>

/**
 * The active brokers that have a listener of the same name; with `includeFenced` also the fenced ones. A wildcard is
 * replaced by the gRPC host of its broker. When all brokers are on one machine, it is replaced by the host at which the
 * client reached this broker (`dialled`): the client may be on a network that has no route to the gRPC host.
 */
export function brokerEndpoints(
  image: MetadataImage,
  { dialled, listener }: ClientPlace,
  includeFenced = false
): Endpoint[] {
  const endpoints: Endpoint[] = []
  const isOneMachine = new Set([...image.brokers.values()].map(machineOf)).size === 1
  for (const broker of image.brokers.values()) {
    const registered = readListeners(broker.kafkaAddress)?.get(listener) ?? ''
    const address = parseAddress(registered)
    const isFenced = !isActive(broker)
    if (address === undefined || (isFenced && !includeFenced)) continue
    let host = bareHost(address.host)
    if (isWildcard(registered)) host = isOneMachine ? dialled : (machineOf(broker) ?? dialled)
    endpoints.push({
      nodeId: broker.id,
      host,
      port: address.port,
      rack: broker.rack === '' ? null : broker.rack,
      isFenced
    })
  }
  return endpoints
}

/** The gRPC host. Undefined when it names no machine: loopback, or a wildcard, which earlier releases registered. */
function machineOf({ address }: BrokerImage): string | undefined {
  const host = parseAddress(address)?.host
  return host === undefined || isLoopback(address) || isWildcard(address) ? undefined : bareHost(host)
}

/** The leader to name in a response. A client whose epoch is newer than this broker's must keep its own. */
export function newLeaderOf(fault: Fault | undefined): Fault['leader'] {
  return fault?.code === ErrorCode.UNKNOWN_LEADER_EPOCH ? undefined : fault?.leader
}

/**
 * The endpoints of the leaders that a response names in its faults, so that clients need not ask for metadata first
 * (KIP-951). Undefined when it names none.
 */
export function leaderEndpoints(
  outcomes: readonly { readonly fault: Fault | undefined }[],
  image: MetadataImage,
  client: ClientPlace
): Endpoint[] | undefined {
  const ids = outcomes.flatMap(({ fault }) => newLeaderOf(fault)?.id ?? [])
  return ids.length === 0 ? undefined : brokerEndpoints(image, client).filter(({ nodeId }) => ids.includes(nodeId))
}
