// Checks quickly whether anything listens on an address, and finds the local process that owns a port.

import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { connect } from 'node:net'

import { isError } from '../../lib/base/realms.ts'
import { errnoOf, tryRead } from '../../lib/os/disk-error.ts'

/** The probe timeout. An address that has not responded by then is assumed to be slow rather than unreachable. */
const PROBE_TIMEOUT_MS = 1_000
const UNREACHABLE_CODES: ReadonlySet<string | undefined> = new Set(['ECONNREFUSED', 'ENOTFOUND'])
/** The state code of a listening socket in /proc/net/tcp. */
const LISTEN_STATE = '0A'
const COMMAND_SHOWN = 100

/**
 * Resolves with an error message if every address refuses the connection or has an unknown host name. Resolves with
 * undefined if any address may be reachable.
 */
export async function diagnoseUnreachable(addresses: readonly string[]): Promise<string | undefined> {
  try {
    await Promise.any(addresses.map(probe))
    return undefined
  } catch (error) {
    if (!isError(error, AggregateError)) throw error
    const failing = (code: string) => addresses.filter((_, index) => errnoOf(error.errors[index]) === code).join(', ')
    const refused = failing('ECONNREFUSED')
    const unknown = failing('ENOTFOUND')
    return [
      ...(refused === '' ? [] : [`connection refused by ${refused}`]),
      ...(unknown === '' ? [] : [`cannot resolve ${unknown}`])
    ].join(', and ')
  }
}

/** Probes `address`. Rejects only if the connection is refused or the host name is unknown. */
function probe(address: string): Promise<void> {
  const colon = address.lastIndexOf(':')
  const host = address.slice(0, colon).replaceAll(/[[\]]/g, '')
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port: Number(address.slice(colon + 1)) })
    const assumeReachable = () => {
      socket.destroy()
      resolve()
    }
    socket.once('connect', assumeReachable)
    socket.once('error', (error) => {
      if (UNREACHABLE_CODES.has(errnoOf(error))) reject(error)
      else assumeReachable()
    })
    socket.setTimeout(PROBE_TIMEOUT_MS, assumeReachable)
  })
}

/**
 * Describes the process that listens on `port`, as `process 12 (command line)`. Returns undefined if the process is
 * unknown: the lookup works only on Linux, and only for processes of the current user.
 */
export function describePortOwner(port: number): string | undefined {
  const socket = findSocket(({ local, state }) => hasPort(local, port) && state === LISTEN_STATE)
  const pid =
    socket === undefined
      ? undefined
      : tryRead(() => readdirSync('/proc'))?.find((name) => /^\d+$/.test(name) && hasSocketOpen(name, socket))
  const command = tryRead(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0').join(' ').trim())
  if (pid === undefined || command === undefined) return undefined
  return `process ${pid} (${command.length > COMMAND_SHOWN ? `${command.slice(0, COMMAND_SHOWN)}…` : command})`
}

export function canSeeConnections(): boolean {
  return existsSync('/proc/net/tcp')
}

/** Returns the pid in `pids` that owns the connection from `localPort` to `remotePort`, if any. */
export function findConnectionOwner(
  localPort: number,
  remotePort: number,
  pids: readonly number[]
): number | undefined {
  const socket = findSocket(({ local, remote }) => hasPort(local, localPort) && hasPort(remote, remotePort))
  return socket === undefined ? undefined : pids.find((pid) => hasSocketOpen(String(pid), socket))
}

/** True if `address`, in the hexadecimal format of /proc/net/tcp, has the given port. */
function hasPort(address: string, port: number): boolean {
  return address.endsWith(`:${port.toString(16).toUpperCase().padStart(4, '0')}`)
}

/** Returns the first matching socket as `socket:[inode]`, the form used by the links in /proc/PID/fd. */
function findSocket(matches: (socket: Record<'local' | 'remote' | 'state', string>) => boolean): string | undefined {
  const lines = ['/proc/net/tcp', '/proc/net/tcp6'].flatMap(
    (file) => tryRead(() => readFileSync(file, 'utf8'))?.split('\n') ?? []
  )
  for (const line of lines) {
    const [, local = '', remote = '', state = '', , , , , , inode] = line.trim().split(/\s+/)
    if (matches({ local, remote, state })) return `socket:[${inode!}]`
  }
  return undefined
}

function hasSocketOpen(pid: string, socket: string): boolean {
  const directory = `/proc/${pid}/fd`
  const files = tryRead(() => readdirSync(directory)) ?? []
  return files.some((file) => tryRead(() => readlinkSync(`${directory}/${file}`)) === socket)
}
