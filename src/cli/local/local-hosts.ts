// Chooses the hosts that the nodes of a local cluster listen on and advertise. IPv6 hosts are in brackets.

import { connect, isIP } from 'node:net'

import { bareHost, isLoopback, isWildcard, parseAddress } from '../../lib/base/address.ts'
import { quoted, UsageError } from '../parse.ts'

export const LOOPBACK = '127.0.0.1'
const HOST_NAME = /^[A-Za-z0-9._-]{1,253}$/
const CONNECT_TIMEOUT_MS = 2_000

export interface HostOptions {
  /** The IP address of every listener except the controllers' gRPC listeners. Default: 127.0.0.1. */
  readonly bind?: string | undefined
  /** The host at which clients and other brokers reach the brokers. Default: `bind`, or 127.0.0.1 for a wildcard. */
  readonly advertise?: string | undefined
}

export interface LocalHosts {
  readonly bind: string
  readonly advertise: string
  /** The host at which this machine reaches the listeners, without depending on DNS or a port mapping. */
  readonly local: string
}

export function hostsOf({ bind = LOOPBACK, advertise }: HostOptions): LocalHosts {
  const local = isWildcard(`${bind}:0`) ? LOOPBACK : bind
  return { bind, advertise: advertise ?? local, local }
}

/** True if other machines can connect to a listener on `host`. */
export function isExposed(host: string): boolean {
  return !isLoopback(`${host}:0`)
}

export function parseBindHost(text: string): string {
  const host = ipHostOf(text)
  if (host !== undefined) return host
  throw new UsageError(`invalid IP address ${quoted(text)}`, 'expected an address such as 0.0.0.0, without a port')
}

export function parseAdvertisedHost(text: string): string {
  const host = ipHostOf(text) ?? (HOST_NAME.test(text) ? text : undefined)
  if (host === undefined) {
    throw new UsageError(`invalid host ${quoted(text)}`, 'expected a host name or an IP address, without a port')
  }
  if (!isWildcard(`${host}:0`)) return host
  throw new UsageError(`clients cannot connect to the wildcard address ${text}`, 'pass it to --bind instead')
}

function ipHostOf(text: string): string | undefined {
  const bare = text.replace(/^\[(.*)\]$/, '$1')
  const version = bare.includes('%') ? 0 : isIP(bare)
  return version === 0 ? undefined : version === 6 ? `[${bare}]` : bare
}

/** Resolves with the reason why this machine cannot connect to `address`, or with undefined if it can. */
export function findConnectFailure(address: string): Promise<string | undefined> {
  const { host, port } = parseAddress(address)!
  return new Promise((resolve) => {
    const socket = connect({ host: bareHost(host), port, timeout: CONNECT_TIMEOUT_MS })
    const finish = (failure?: string) => {
      socket.destroy()
      resolve(failure)
    }
    socket.once('connect', finish)
    socket.once('timeout', () => finish(`no response within ${CONNECT_TIMEOUT_MS} ms`))
    socket.on('error', (error: NodeJS.ErrnoException) => finish(error.code ?? error.message))
  })
}
