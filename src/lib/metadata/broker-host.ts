// The host of a broker, which is the machine that it runs on. The brokers of one host fail together.

import { hostOf } from '../base/address.ts'
import { isActive, type BrokerImage, type MetadataImage } from './image.ts'

/** Avoids parsing an address for each partition of a failover. */
const inferredHosts = new WeakMap<BrokerImage, string>()

/** Returns the broker's host id, or else the host of its advertised address. Empty for an unregistered broker. */
export function hostOfBroker(broker: BrokerImage | undefined): string {
  if (broker === undefined) return ''
  let host = broker.hostId ?? inferredHosts.get(broker)
  if (host === undefined) inferredHosts.set(broker, (host = hostOf(broker.address)))
  return host
}

/**
 * Returns a key that two brokers share only if they have the same host id. A shared advertised name is only a hint,
 * because it may belong to a load balancer.
 */
export function declaredHost({ brokers }: MetadataImage, id: number): string | number {
  return brokers.get(id)?.hostId ?? id
}

/** Returns the number of different declared hosts of the given brokers. */
export function countHosts(image: MetadataImage, ids: readonly number[]): number {
  return new Set(ids.map((id) => declaredHost(image, id))).size
}

/** Returns a predicate for assignments that have two replicas on one of several declared hosts. */
export function colocatedIn(image: MetadataImage): (replicas: readonly number[]) => boolean {
  const hosts = countHosts(image, [...image.brokers.keys()])
  if (hosts === 1 || hosts === image.brokers.size) return () => false
  return (replicas) => countHosts(image, replicas) < replicas.length
}

/** Like `colocatedIn`, but only for assignments that leave an active host without a replica. */
export function needlesslyColocatedIn(image: MetadataImage): (replicas: readonly number[]) => boolean {
  const isColocated = colocatedIn(image)
  const active = [...new Set([...image.brokers.values()].filter(isActive).map(({ id }) => declaredHost(image, id)))]
  return (replicas) =>
    isColocated(replicas) && active.some((host) => replicas.every((id) => declaredHost(image, id) !== host))
}

/** Returns the host of a controller, if its advertised name is that of the brokers of exactly one host, or their host id. */
export function hostOfController({ brokers }: MetadataImage, address: string): string | undefined {
  const name = hostOf(address)
  const hosts = [...brokers.values()]
    .filter((one) => one.hostId === name || hostOf(one.address) === name)
    .map(hostOfBroker)
  return new Set(hosts).size === 1 ? hosts[0] : undefined
}
