// Computes the broker addresses that are advertised to Kafka clients.

import { bareHost, isLoopback, isWildcard, parseAddress } from '../../../src/lib/base/address.ts'
import { readListeners } from '../../../src/lib/base/listeners.ts'
import { ErrorCode, type Fault } from '../../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { isActive, type BrokerImage, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { ConnectionContext } from './dispatch.ts'

export interface BrokerEndpoint {
  readonly nodeId: number
  readonly host: string
  readonly port: number
  readonly rack: string | null
  readonly isFenced: boolean
}

/** The listener and local address through which a client connected. */
export type ClientOrigin = Pick<ConnectionContext, 'dialled' | 'listener'>

/** A Metadata response checks the listeners of every replica, so each registration is parsed only once. */
const parsedListeners = new WeakMap<BrokerImage, ReadonlyMap<string, string>>()

function listenersOf(broker: BrokerImage): ReadonlyMap<string, string> {
  return getOrCreate(parsedListeners, broker, () => readListeners(broker.kafkaAddress) ?? new Map<string, string>())
}

/** True if the broker is registered without the client's listener. No response may direct the client to it. */
export function lacksListener(image: MetadataImage, brokerId: number, { listener }: ClientOrigin): boolean {
  const broker = image.brokers.get(brokerId)
  return broker !== undefined && !listenersOf(broker).has(listener)
}

/**
 * Returns each active broker's endpoint for the listener that the client connected to. Listeners are matched by name.
 * With `includeFenced`, fenced brokers are included too.
 *
 * A wildcard address is replaced by the broker's gRPC host. If all brokers run on one machine, the address that the
 * client connected to (`dialled`) is used instead, because the client may have no route to the gRPC host.
 */
export function brokerEndpoints(
  image: MetadataImage,
  { dialled, listener }: ClientOrigin,
  includeFenced = false
): BrokerEndpoint[] {
  const endpoints: BrokerEndpoint[] = []
  const isOneMachine = new Set([...image.brokers.values()].map(machineOf)).size === 1
  for (const broker of image.brokers.values()) {
    const registered = listenersOf(broker).get(listener) ?? ''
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

/**
 * Returns the host of the broker's gRPC address. Returns undefined for a loopback or wildcard address, which does not
 * identify a machine. Only brokers of older releases register a wildcard address.
 */
function machineOf({ address }: BrokerImage): string | undefined {
  const host = parseAddress(address)?.host
  return host === undefined || isLoopback(address) || isWildcard(address) ? undefined : bareHost(host)
}

/**
 * Returns the leader hint for an error response. Returns undefined if the client has a newer epoch than this broker, or
 * if the leader lacks the client's listener.
 */
export function newLeaderOf(fault: Fault | undefined, image: MetadataImage, client: ClientOrigin): Fault['leader'] {
  if (fault?.leader === undefined || fault.code === ErrorCode.UNKNOWN_LEADER_EPOCH) return undefined
  return lacksListener(image, fault.leader.id, client) ? undefined : fault.leader
}

/**
 * Returns the endpoints of the leaders named in a response's errors, or undefined if there are none. They let clients
 * redirect without a metadata request (KIP-951).
 */
export function leaderEndpoints(
  outcomes: readonly { readonly fault: Fault | undefined }[],
  image: MetadataImage,
  client: ClientOrigin
): BrokerEndpoint[] | undefined {
  const ids = outcomes
    .filter(({ fault }) => fault !== undefined)
    .flatMap(({ fault }) => newLeaderOf(fault, image, client)?.id ?? [])
  return ids.length === 0 ? undefined : brokerEndpoints(image, client).filter(({ nodeId }) => ids.includes(nodeId))
}
