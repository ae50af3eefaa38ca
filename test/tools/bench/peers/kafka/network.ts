// Moves the comparison into a private network namespace, where it can delay packets without affecting the machine.

import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'

import { repoPath } from '../../../../support/paths.ts'

const MARKER = '--in-private-network'
const CONGESTION_CONTROL = '/proc/sys/net/ipv4/tcp_congestion_control'
const UNSHARE_ARGUMENTS = [
  '--net',
  ...(process.getuid?.() === 0 ? [] : ['--map-root-user']),
  'sh',
  '-c',
  'ip link set lo up && exec "$@"',
  'sh'
]

/**
 * Runs this program again in a new network namespace, and returns its exit code. Returns undefined if it already runs
 * in one, or if this machine cannot create one.
 */
export async function rerunInPrivateNetwork(): Promise<number | undefined> {
  if (process.argv.includes(MARKER)) return undefined
  if (spawnSync('unshare', [...UNSHARE_ARGUMENTS, 'true']).status !== 0) return undefined
  const child = spawn('unshare', [...UNSHARE_ARGUMENTS, ...process.argv, MARKER], { stdio: 'inherit' })
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => child.kill(signal))
  await once(child, 'exit')
  return child.exitCode ?? 1
}

/** Returns the prefix for a command that reaches the clusters with the given round-trip time. */
export function delayedLink(roundTripMs: number): string[] {
  if (!process.argv.includes(MARKER)) throw new Error('a delayed link needs Linux with `unshare --net` and `ip`')
  return ['python3', repoPath('test/tools/bench/peers/kafka/delayed-link.py'), String(roundTripMs)]
}

/** The connections that `run` opens use Reno, which every network namespace may select and which does not pace. */
export async function withReno<T>(run: () => Promise<T>): Promise<T> {
  if (!process.argv.includes(MARKER)) throw new Error('selecting Reno needs Linux with `unshare --net` and `ip`')
  const previous = readFileSync(CONGESTION_CONTROL)
  writeFileSync(CONGESTION_CONTROL, 'reno')
  try {
    return await run()
  } finally {
    writeFileSync(CONGESTION_CONTROL, previous)
  }
}
