// Who sends a request, as Kafka names it: a type and a name.

import { bareHost } from './address.ts'

export interface Principal {
  readonly type: string
  readonly name: string
  /** Address from which it sends, without port. Undefined for who has none, such as a node that acts for itself. */
  readonly host?: string
}

/** Everybody who has neither a certificate nor a password. */
export const ANONYMOUS: Principal = { type: 'User', name: 'ANONYMOUS' }

/** A node that acts for no client. No certificate or password makes a client one. */
export const NODE: Principal = { type: 'Node', name: 'weir' }

/** The reason in a connection's abort signal when the server closed it to make the client authenticate again. */
export const AUTHENTICATION_ENDED = new Error('authentication expired or revoked')

/** `peer`: an address with or without port. */
export function userPrincipal(name: string, peer: string): Principal {
  return { type: 'User', name, host: hostOf(peer) }
}

/** As Kafka shows it, and as ACLs name it. */
export function principalText({ name, type }: Principal): string {
  return `${type}:${name}`
}

/** The address in `peer`, without port and brackets, in its canonical form. */
export function hostOf(peer: string): string {
  const host = /^\[(.*)\](?::\d+)?$/.exec(peer)?.[1] ?? peer.replace(/^([^:]*|.*\.\d+):\d+$/, '$1')
  return canonicalHost(host)
}

/**
 * One spelling for each IP address: the short form of IPv6 without zone or brackets, and dotted IPv4 for an IPv4-mapped
 * address. Any other text is returned as it is.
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
