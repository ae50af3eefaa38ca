// Decides which addresses a broker registers. Nobody can connect to a wildcard such as 0.0.0.0, so it is replaced:
// here, or for Kafka listeners in each response (listener/kafka/endpoints.ts).

import { isLoopback, isWildcard, parseAddress } from '../../src/base/address.ts'
import { weirError } from '../../src/base/error-code.ts'
import type { Logger } from '../../src/ports.ts'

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
  given: BrokerAddresses,
  options: AdvertisingOptions
): Promise<BrokerAddresses> {
  const grpc = await replaceWildcard(given.grpc, 'advertised', undefined, options)
  // The whole cluster is on this machine then.
  if (isLoopback(grpc)) return { ...given, grpc }
  const { host } = parseAddress(grpc) ?? {}
  const kafka = new Map<string, string>()
  for (const [name, address] of given.kafka) {
    kafka.set(
      name,
      canAccept(address, host) ? address : await replaceWildcard(address, 'kafka.advertised', undefined, options)
    )
  }
  return { grpc, kafka, http: await replaceWildcard(given.http, 'http', host, options) }
}

/** A listener on [::] accepts IPv4 as well; one on 0.0.0.0 does not accept IPv6. */
function canAccept(listenAddress: string, host: string | undefined): boolean {
  return host !== undefined && (listenAddress.startsWith('[') || !host.startsWith('['))
}

async function replaceWildcard(
  address: string,
  setting: string,
  preferredHost: string | undefined,
  options: AdvertisingOptions
): Promise<string> {
  if (!isWildcard(address)) return address
  const { controllers, findLocalHost, logger } = options
  const { port } = parseAddress(address)!
  const host = canAccept(address, preferredHost)
    ? preferredHost
    : await findLocalHost(controllers, address.startsWith('['))
  if (host === undefined && !controllers.every((controller) => isLoopback(controller) || isWildcard(controller))) {
    throw weirError(
      'INVALID_CONFIG',
      `cannot advertise ${address}, and found no network address to use instead`,
      `set ${setting} to a host:port that others can reach`
    )
  }
  const advertised = `${host ?? '127.0.0.1'}:${port}`
  logger.info('derived the advertised address of a wildcard listener', { address, advertised, setting })
  return advertised
}
