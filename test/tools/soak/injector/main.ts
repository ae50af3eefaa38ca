// Runs a delaying proxy for each address in the arguments, and pauses the nodes. It is a separate process, so that the
// workloads cannot prolong a delay, and so that it can resume the nodes even if the soak test is killed.

import { randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'

import { errnoOf } from '../../../../src/lib/os/disk-error.ts'
import { TcpProxy } from '../../../support/tcp-proxy.ts'
import { LATENCY_MS, PAUSE_MS, RUN_MS } from '../conditions.ts'

/** The response to each message. A message lists the ids of the processes to pause from now on. */
export type InjectorStatus = readonly { readonly address: string; readonly proxiedBytes: number }[]

const known = new Set<number>()
const suspended = new Set<number>()
let targets: readonly number[] = []

function signal(pid: number, name: 'SIGSTOP' | 'SIGCONT'): void {
  try {
    process.kill(pid, name)
  } catch (error) {
    if (errnoOf(error) !== 'ESRCH') throw error
  }
}

async function pauseRepeatedly(pid: number): Promise<void> {
  known.add(pid)
  for (;;) {
    await sleep(randomInt(RUN_MS.min, RUN_MS.max))
    if (!targets.includes(pid)) continue
    suspended.add(pid)
    signal(pid, 'SIGSTOP')
    await sleep(PAUSE_MS)
    signal(pid, 'SIGCONT')
    suspended.delete(pid)
  }
}

async function startProxy(target: string): Promise<InjectorStatus[number]> {
  const proxy = await TcpProxy.start()
  const counters = { address: proxy.address, proxiedBytes: 0 }
  const count = (bytes: Buffer) => {
    counters.proxiedBytes += bytes.length
    return bytes
  }
  proxy.target = target
  proxy.latencyMs = LATENCY_MS
  proxy.newFilter = () => ({ fromClient: count, fromServer: count })
  return counters
}

process.on('exit', () => {
  for (const pid of suspended) signal(pid, 'SIGCONT')
})
for (const event of ['disconnect', 'SIGINT', 'SIGTERM', 'SIGHUP']) process.on(event, () => process.exit())

const status = await Promise.all(process.argv.slice(2).map(startProxy))
process.on('message', (pids: readonly number[]) => {
  targets = pids
  for (const pid of pids) if (!known.has(pid)) void pauseRepeatedly(pid)
  process.send!(status)
})
process.send!(status)
