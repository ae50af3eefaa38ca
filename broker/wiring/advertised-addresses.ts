// Determines the addresses that a broker advertises. Clients cannot connect to a wildcard such as 0.0.0.0, so this
// module replaces wildcards with real addresses. The wildcard of a Kafka listener is usually replaced later instead, in
// each response (see listener/kafka/endpoints.ts).

import { isLoopback, isWildcard, parseAddress } from '../../src/lib/base/address.ts'
import { weirError } from '../../src/lib/base/error-code.ts'
import type { Logger } from '../../src/lib/ports.ts'

/** The host:port of each listener: the configured advertised address if there is one, otherwise the bound address. */
export interface BrokerAddresses {
  readonly grpc: string
  /** Empty if there is no HTTP endpoint. */
  readonly http: string
  /** The Kafka addresses, keyed by listener name. */
  readonly kafka: ReadonlyMap<string, string>
}

/** Finds a local address that the given peers can reach. See src/lib/os/local-host.ts. */
export type FindLocalHost = (peers: readonly string[], allowIpv6: boolean) => Promise<string | undefined>

export interface AdvertisingOptions {
  /** The host:port of each controller. */
  readonly controllers: readonly string[]
  readonly findLocalHost: FindLocalHost
  readonly logger: Logger
}

/**
 * Replaces wildcard hosts with a network address of this machine. Rejects with INVALID_CONFIG if no address is found
 * that other nodes can reach.
 */
export async function advertisedAddresses(
  given: BrokerAddresses,
  options: AdvertisingOptions
): Promise<BrokerAddresses> {
  const grpc = await replaceWildcard(given.grpc, 'advertised', undefined, options)
  // A loopback gRPC address means that the whole cluster runs on this machine.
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

/**
 * Returns true if a wildcard listener accepts connections to `host`. [::] also accepts IPv4, but 0.0.0.0 does not
 * accept IPv6.
 */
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
      `cannot advertise the wildcard address ${address}, and no network address was found to use instead`,
      `set ${setting} to a host:port that other nodes and clients can reach`
    )
  }
  const advertised = `${host ?? '127.0.0.1'}:${port}`
  logger.info('derived the advertised address of a wildcard listener', { address, advertised, setting })
  return advertised
}
