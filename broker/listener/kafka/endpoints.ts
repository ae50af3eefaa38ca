// The addresses at which Kafka clients reach the brokers.

import { bareHost, parseAddress } from '../../../src/base/address.ts'
import { readListeners } from '../../../src/base/listeners.ts'
import type { Fault } from '../../../src/base/error-code.ts'
import { isActive, type MetadataImage } from '../../../src/metadata/image.ts'
import type { Client } from './dispatch.ts'

export interface Endpoint { readonly nodeId: number; readonly host: string; readonly port: number
  readonly rack: string | null; readonly isFenced: boolean }

/** Where a client has connected. */
export type ClientPlace = Pick<Client, 'dialled' | 'listener'>

/** Hosts that mean "every address of this machine": clients cannot connect to them. */
const WILDCARD_HOSTS = new Set(['0.0.0.0', '::'])

/**
 * The active brokers that have a listener of the same name; with `includeFenced` also the fenced ones. A broker
 * registers a wildcard only when the cluster is on one machine (broker/advertised-addresses.ts), or in earlier
 * releases. It is replaced by the host at which the client reached this broker (`dialled`).
 */
export function brokerEndpoints(
  image: MetadataImage, { dialled, listener }: ClientPlace, includeFenced = false): Endpoint[] {
  const endpoints: Endpoint[] = []
  for (const broker of image.brokers.values()) {
    const address = parseAddress(readListeners(broker.kafkaAddress)?.get(listener) ?? '')
    const isFenced = !isActive(broker)
    if (address === undefined || (isFenced && !includeFenced)) continue
    const host = bareHost(address.host)
    endpoints.push({
      nodeId: broker.id, host: WILDCARD_HOSTS.has(host) ? dialled : host, port: address.port,
      rack: broker.rack === '' ? null : broker.rack, isFenced })
  }
  return endpoints
}

/**
 * The endpoints of the leaders that a response names in its faults, so that clients need not ask for metadata first
 * (KIP-951). Undefined when it names none.
 */
export function leaderEndpoints(
  outcomes: readonly { readonly fault: Fault | undefined }[], image: MetadataImage, client: ClientPlace
): Endpoint[] | undefined {
  const ids = outcomes.flatMap(({ fault }) => fault?.leader?.id ?? [])
  return ids.length === 0 ? undefined : brokerEndpoints(image, client).filter(({ nodeId }) => ids.includes(nodeId))
}
