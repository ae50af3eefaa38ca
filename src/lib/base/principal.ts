// The identity of a request's sender. As in Kafka, a principal consists of a type and a name.

import { bareHost } from './address.ts'

export interface Principal {
  readonly type: string
  readonly name: string
  /** The sender's address, without the port. Undefined if there is none, as for a node acting on its own behalf. */
  readonly host?: string
}

/** The principal of unauthenticated clients. */
export const ANONYMOUS: Principal = { type: 'User', name: 'ANONYMOUS' }

/** The principal of a node acting on its own behalf. A client can never authenticate as this principal. */
export const NODE: Principal = { type: 'Node', name: 'weir' }

/** The abort reason of a connection that the server closed to force the client to re-authenticate. */
export const AUTHENTICATION_ENDED = new Error('authentication expired or revoked')

/** Returns the principal of a user who connects from `peer`, which is an address with an optional port. */
export function userPrincipal(name: string, peer: string): Principal {
  return { type: 'User', name, host: hostOf(peer) }
}

/** Formats a principal as `type:name`, the form used by Kafka and in ACLs. */
export function principalText({ name, type }: Principal): string {
  return `${type}:${name}`
}

/** Returns the canonical host of `peer`, without the port or brackets. */
export function hostOf(peer: string): string {
  const host = /^\[(.*)\](?::\d+)?$/.exec(peer)?.[1] ?? peer.replace(/^([^:]*|.*\.\d+):\d+$/, '$1')
  return canonicalHost(host)
}

/**
 * Returns the canonical form of an IP address: compressed IPv6 without zone or brackets, or dotted IPv4 for an
 * IPv4-mapped address. Any other string is returned unchanged.
 */
export function canonicalHost(host: string): string {
  if (!host.includes(':')) return host
  const url = `http://[${bareHost(host).replace(/%.*/, '')}]`
  if (!URL.canParse(url)) return host
  const address = new URL(url).hostname.slice(1, -1)
  const mapped = /^::ffff:([\da-f]+):([\da-f]+)$/
    .exec(address)
    ?.slice(1)
    .map((group) => Number.parseInt(group, 16))
  return mapped?.flatMap((group) => [group >> 8, group & 0xff]).join('.') ?? address
}
