// Decides which addresses a broker registers. Nobody can connect to a wildcard such as 0.0.0.0, so it is replaced.

import { isLoopback, isWildcard, parseAddress } from '../src/base/address.ts'
import { weirError } from '../src/base/error-code.ts'
import type { Logger } from '../src/ports.ts'

/** Each is host:port, as configured to be advertised or else as bound. */
export interface BrokerAddresses {
  readonly grpc: string
  /** Empty when there is none. */
  readonly http: string
  /** By listener name. */
  readonly kafka: ReadonlyMap<string, string>
}

/** See src/os/local-host.ts. */
export type FindLocalHost = (peers: readonly string[], allowIpv6: boolean) => Promise<string | undefined>

export interface AdvertisingOptions {
  /** host:port of each controller. */
  readonly controllers: readonly string[]
  readonly findLocalHost: FindLocalHost
  readonly logger: Logger
}

/** Rejects with WeirError INVALID_CONFIG when other nodes could not reach this broker. */
export async function advertisedAddresses(
  given: BrokerAddresses, options: AdvertisingOptions): Promise<BrokerAddresses> {
  const grpc = await replaceWildcard(given.grpc, 'advertised', undefined, options)
  // The whole cluster is on this machine then, and Kafka clients are told the address that they connected to.
  if (isLoopback(grpc)) return { ...given, grpc }
  const { host } = parseAddress(grpc) ?? {}
  const kafka = new Map<string, string>()
  for (const [name, address] of given.kafka) {
    kafka.set(name, await replaceWildcard(address, 'kafka.advertised', host, options))
  }
  return { grpc, kafka, http: await replaceWildcard(given.http, 'http', host, options) }
}

async function replaceWildcard(
  address: string, setting: string, preferredHost: string | undefined, options: AdvertisingOptions): Promise<string> {
  if (!isWildcard(address)) return address
  const { controllers, findLocalHost, logger } = options
  const { host: wildcard, port } = parseAddress(address)!
  // A listener on [::] accepts IPv4 as well; one on 0.0.0.0 does not accept IPv6.
  const allowIpv6 = wildcard.startsWith('[')
  const canUsePreferred = preferredHost !== undefined && (allowIpv6 || !preferredHost.startsWith('['))
  const host = canUsePreferred ? preferredHost : await findLocalHost(controllers, allowIpv6)
  if (host === undefined && !controllers.every((controller) => isLoopback(controller) || isWildcard(controller))) {
    throw weirError('INVALID_CONFIG', `cannot advertise ${address}, and found no network address to use instead`,
      `set ${setting} to a host:port that others can reach`)
  }
  const advertised = `${host ?? '127.0.0.1'}:${port}`
  logger.info('derived the advertised address of a wildcard listener', { address, advertised, setting })
  return advertised
}
