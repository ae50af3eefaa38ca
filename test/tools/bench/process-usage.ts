// Reads the CPU and memory use of processes from /proc. The values are undefined on systems other than Linux.

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'

/** USER_HZ, which has the same value on every Linux platform that Node supports. */
const TICKS_PER_SECOND = 100
const KIB_PER_MIB = 1024

export function rssMib(pid: number): number | undefined {
  const kib = /^VmRSS:\s+(\d+) kB$/m.exec(textOf(`/proc/${pid}/status`))?.[1]
  return kib === undefined ? undefined : Number(kib) / KIB_PER_MIB
}

/** Returns the user and system CPU time that a process has used since it started. */
export function cpuSeconds(pid: number): number | undefined {
  return cpuSecondsIn(textOf(`/proc/${pid}/stat`))
}

/** Returns the CPU time of a JVM's JIT compiler threads. It is 0 for Node.js, whose threads have no such names. */
export function compilerSeconds(pid: number): number {
  const dir = `/proc/${pid}/task`
  return (existsSync(dir) ? readdirSync(dir) : [])
    .map((thread) => textOf(`${dir}/${thread}/stat`))
    .filter((stat) => /\(C[12] CompilerThre/.test(stat))
    .reduce((sum, stat) => sum + cpuSecondsIn(stat)!, 0)
}

function cpuSecondsIn(stat: string): number | undefined {
  // Skip the program name, which is in parentheses and may contain spaces or parentheses.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return stat === '' ? undefined : (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND
}

/** Returns the bytes that a process has read from disk, which excludes hits in the page cache, or NaN. */
export function diskReadBytes(pid: number): number {
  return Number(/^read_bytes: (\d+)$/m.exec(textOf(`/proc/${pid}/io`))?.[1])
}

/** Returns the processes that the main thread of a process has started. */
export function childrenOf(pid: number): number[] {
  return (textOf(`/proc/${pid}/task/${pid}/children`).match(/\d+/g) ?? []).map(Number)
}

/** Returns the combined CPU use of the processes over the next `durationMs`, as a percentage of one core. */
export async function idleCpuPercent(pids: readonly number[], durationMs = 15_000): Promise<number> {
  const used = () => pids.reduce((sum, pid) => sum + (cpuSeconds(pid) ?? NaN), 0)
  const before = used()
  await sleep(durationMs)
  return ((used() - before) / (durationMs / 1000)) * 100
}

/** Returns the CPU time that all processes have used since boot. */
function busySeconds(): number | undefined {
  const fields = /^cpu +(.*)$/m.exec(textOf('/proc/stat'))?.[1]?.split(' ').map(Number)
  if (fields === undefined) return undefined
  const [user, nice, system, , , irq, softirq] = fields
  return (user! + nice! + system! + irq! + softirq!) / TICKS_PER_SECOND
}

/**
 * Starts measuring the CPU use of all processes except `pids`. The returned function reports the result as a percentage
 * of all cores.
 */
export function otherLoad(pids: readonly number[]): () => number {
  const ours = () => pids.reduce((sum, pid) => sum + (cpuSeconds(pid) ?? 0), 0)
  const beganMs = performance.now()
  const busyBefore = busySeconds() ?? 0
  const oursBefore = ours()
  return () => {
    const others = (busySeconds() ?? 0) - busyBefore - (ours() - oursBefore)
    return Math.max(0, (others / ((performance.now() - beganMs) / 1000) / cpus().length) * 100)
  }
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    if (error instanceof Error && 'code' in error) return ''
    throw error
  }
}
