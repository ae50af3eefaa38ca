// Parses `host:port`, where the host is a name, an IPv4 address, or an IPv6 address in brackets.

export interface HostPort {
  readonly host: string
  readonly port: number
}

/** Undefined when `address` is malformed. `host` keeps its brackets. */
export function parseAddress(address: string): HostPort | undefined {
  const match = /^([^:[\]\s/]+|\[[0-9a-f:.]+\]):(\d{1,5})$/i.exec(address)
  const port = Number(match?.[2])
  return match === null || port > 65_535 ? undefined : { host: match[1]!, port }
}

/** The host without brackets, as sockets expect it. */
export function bareHost(host: string): string {
  return host.startsWith('[') ? host.slice(1, -1) : host
}

/** Whether only this machine can reach `address`, a host:port. */
export function isLoopback(address: string): boolean {
  const host = bareHost(parseAddress(address)?.host ?? '')
  return host === 'localhost' || host === '::1' || host.startsWith('127.')
}

/** Whether `address`, a host:port, stands for every address of a machine: `0.0.0.0` or `[::]` in any notation. */
export function isWildcard(address: string): boolean {
  return /^(0(\.0){0,3}|\[[0:]+\])$/.test(parseAddress(address)?.host ?? '')
}
