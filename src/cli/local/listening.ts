// Finds out at once whether anything listens at an address, and which process has a port of this machine.

import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { connect } from 'node:net'

import { errnoOf } from '../../os/disk-error.ts'

/** An address that has not answered by then may still do so, ms. */
const ANSWER_MS = 1_000
const HOPELESS: ReadonlySet<string | undefined> = new Set(['ECONNREFUSED', 'ENOTFOUND'])
/** State of a listening socket in /proc/net/tcp. */
const LISTENS = '0A'
const COMMAND_SHOWN = 100

/** Why nobody can be reached at any of `addresses`; undefined when somebody can, or may yet. */
export async function whyUnreachable(addresses: readonly string[]): Promise<string | undefined> {
  try {
    await Promise.any(addresses.map(reach))
    return undefined
  } catch (error) {
    if (!(error instanceof AggregateError)) throw error
    const failing = (code: string) => addresses.filter((_, index) => errnoOf(error.errors[index]) === code).join(', ')
    const silent = failing('ECONNREFUSED')
    const unknown = failing('ENOTFOUND')
    return [
      ...(silent === '' ? [] : [`nothing listens at ${silent}`]),
      ...(unknown === '' ? [] : [`there is no host of the name in ${unknown}`])
    ].join(', and ')
  }
}

/** Rejects when nobody will answer there. */
function reach(address: string): Promise<void> {
  const colon = address.lastIndexOf(':')
  const host = address.slice(0, colon).replaceAll(/[[\]]/g, '')
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port: Number(address.slice(colon + 1)) })
    const mayAnswer = () => {
      socket.destroy()
      resolve()
    }
    socket.once('connect', mayAnswer)
    socket.once('error', (error) => {
      if (HOPELESS.has(errnoOf(error))) reject(error)
      else mayAnswer()
    })
    socket.setTimeout(ANSWER_MS, mayAnswer)
  })
}

/**
 * The process that listens on a port, as `process 12 (its command)`. Undefined when the system does not say: only Linux
 * does, and only of one's own processes.
 */
export function listenerOn(port: number): string | undefined {
  const socket = findSocket(({ local, state }) => hasPort(local, port) && state === LISTENS)
  const pid =
    socket === undefined
      ? undefined
      : tried(() => readdirSync('/proc'))?.find((name) => /^\d+$/.test(name) && hasOpen(name, socket))
  const command = tried(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0').join(' ').trim())
  if (pid === undefined || command === undefined) return undefined
  return `process ${pid} (${command.length > COMMAND_SHOWN ? `${command.slice(0, COMMAND_SHOWN)}…` : command})`
}

export function canSeeConnections(): boolean {
  return existsSync('/proc/net/tcp')
}

/** Which of the processes `pids` has the connection from `localPort` to `remotePort`. */
export function processConnectedFrom(
  localPort: number,
  remotePort: number,
  pids: readonly number[]
): number | undefined {
  const socket = findSocket(({ local, remote }) => hasPort(local, localPort) && hasPort(remote, remotePort))
  return socket === undefined ? undefined : pids.find((pid) => hasOpen(String(pid), socket))
}

/** `address` is as in /proc/net/tcp. */
function hasPort(address: string, port: number): boolean {
  return address.endsWith(`:${port.toString(16).toUpperCase().padStart(4, '0')}`)
}

/** Link to the first socket that matches, as in /proc/PID/fd. */
function findSocket(matches: (socket: Record<'local' | 'remote' | 'state', string>) => boolean): string | undefined {
  const lines = ['/proc/net/tcp', '/proc/net/tcp6'].flatMap(
    (file) => tried(() => readFileSync(file, 'utf8'))?.split('\n') ?? []
  )
  for (const line of lines) {
    const [, local = '', remote = '', state = '', , , , , , inode] = line.trim().split(/\s+/)
    if (matches({ local, remote, state })) return `socket:[${inode!}]`
  }
  return undefined
}

function hasOpen(pid: string, socket: string): boolean {
  const directory = `/proc/${pid}/fd`
  const files = tried(() => readdirSync(directory)) ?? []
  return files.some((file) => tried(() => readlinkSync(`${directory}/${file}`)) === socket)
}

/** Undefined when the system has no such file, or shows it to its owner only. */
function tried<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (errnoOf(error) === undefined) throw error
    return undefined
  }
}
