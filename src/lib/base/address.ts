// Parses `host:port`, where the host is a name, an IPv4 address, or an IPv6 address in brackets.

export interface HostPort {
  readonly host: string
  readonly port: number
}

/** Returns undefined if `address` is malformed. An IPv6 `host` keeps its brackets. */
export function parseAddress(address: string): HostPort | undefined {
  const match = /^([^:[\]\s/]+|\[[0-9a-f:.]+\]):(\d{1,5})$/i.exec(address)
  const port = Number(match?.[2])
  return match === null || port > 65_535 ? undefined : { host: match[1]!, port }
}

/** Returns the host in `address` (host:port). A malformed address is returned unchanged. */
export function hostOf(address: string): string {
  return parseAddress(address)?.host ?? address
}

/** Returns the host without IPv6 brackets, which is the form that sockets expect. */
export function bareHost(host: string): string {
  return host.startsWith('[') ? host.slice(1, -1) : host
}

/** True if the host in `address` (host:port) is a loopback address. */
export function isLoopback(address: string): boolean {
  const host = bareHost(parseAddress(address)?.host ?? '')
  return host === 'localhost' || host === '::1' || /^127(\.\d+){1,3}$/.test(host)
}

/** True if the host in `address` (host:port) is the wildcard address `0.0.0.0` or `[::]`, in any notation. */
export function isWildcard(address: string): boolean {
  return /^(0(\.0){0,3}|\[[0:]+\])$/.test(parseAddress(address)?.host ?? '')
}
