// Who sends a request, as Kafka names it: a type and a name.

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
export function principalText({ name, type }: Principal): string { return `${type}:${name}` }

/** The address in `peer`, without port and brackets. IPv4 addresses have their own form, not that of IPv6. */
export function hostOf(peer: string): string {
  const host = /^\[(.*)\](?::\d+)?$/.exec(peer)?.[1] ?? peer.replace(/^([^:]*|.*\.\d+):\d+$/, '$1')
  return host.replace(/^::ffff:(?=\d+\.)/i, '')
}
