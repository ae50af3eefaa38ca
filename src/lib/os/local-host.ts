// Finds an address of this machine at which other machines can reach it.

import { createSocket } from 'node:dgram'
import { isIPv6 } from 'node:net'
import { networkInterfaces } from 'node:os'

import { bareHost, isLoopback, parseAddress } from '../base/address.ts'
import { tryRead } from './disk-error.ts'

/** The timeout for resolving a peer's host name. */
const LOOKUP_TIMEOUT_MS = 2_000

/**
 * Returns the local address used to reach one of `peers` (host:port), falling back to the first network interface
 * address. Returns undefined if there is only loopback. IPv6 addresses are enclosed in brackets.
 */
export async function findLocalHost(peers: readonly string[], allowIpv6: boolean): Promise<string | undefined> {
  const families = allowIpv6 ? (['udp4', 'udp6'] as const) : (['udp4'] as const)
  const routed = await Promise.all(peers.flatMap((peer) => families.map((family) => sourceAddress(peer, family))))
  // A sandbox without netlink sockets cannot list the interfaces.
  const configured = Object.values(tryRead(networkInterfaces) ?? {})
    .flatMap((addresses = []) => addresses)
    .filter(({ family, internal }) => !internal && (allowIpv6 || family === 'IPv4'))
    .sort((a, b) => a.family.localeCompare(b.family))
    .map(({ address }) => address)
  return [...routed, ...configured]
    .filter((address) => address !== undefined)
    .filter((address) => !isLinkLocal(address))
    .map((address) => (isIPv6(address) ? `[${address}]` : address))
    .find((host) => !isLoopback(`${host}:0`))
}

function isLinkLocal(address: string): boolean {
  return /^(169\.254\.|fe[89ab][0-9a-f]:)/i.test(address)
}

/**
 * Returns the local address of the route to `peer`, if any. Connecting a UDP socket selects a route but sends nothing.
 */
function sourceAddress(peer: string, family: 'udp4' | 'udp6'): Promise<string | undefined> {
  const target = parseAddress(peer)
  if (target === undefined || target.port === 0) return Promise.resolve(undefined)
  const socket = createSocket(family)
  let timer: NodeJS.Timeout
  return new Promise<string | undefined>((resolve) => {
    timer = setTimeout(() => {
      resolve(undefined)
    }, LOOKUP_TIMEOUT_MS)
    socket.on('error', () => {
      resolve(undefined)
    })
    socket.on('connect', () => {
      resolve(socket.address().address)
    })
    socket.connect(target.port, bareHost(target.host))
  }).finally(() => {
    clearTimeout(timer)
    socket.close()
  })
}
