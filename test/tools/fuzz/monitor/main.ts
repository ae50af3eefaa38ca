// Preloaded into each node of the fuzzer's cluster. Measures the node's memory and the CPU time of its event loop
// iterations, and reports both on a Unix socket next to the node's directory.

import { openSync, readFileSync, readSync } from 'node:fs'
import { createServer } from 'node:net'
import { dirname } from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { isMainThread } from 'node:worker_threads'

/**
 * The sampling interval. An event loop iteration is measured between two timer callbacks, so its duration is
 * overestimated by at most this much.
 */
const SAMPLE_MS = 5

export interface Measurement {
  /** The CPU time of the main thread since startup. */
  readonly cpuMs: number
  /** The CPU time of all threads since startup. */
  readonly processCpuMs: number
  /** The CPU time of the longest event loop iteration since the previous measurement. */
  readonly longestTurnMs: number
  /** The total idle time of the event loop since startup. */
  readonly idleMs: number
  readonly peakRssBytes: number
  /** The heap and buffer memory in use. */
  readonly usedBytes: number
}

function processCpuMs(): number {
  const { system, user } = process.cpuUsage()
  return (user + system) / 1e3
}

/**
 * Returns a function that reads the main thread's CPU time. On platforms other than Linux, it reads the CPU time of all
 * threads.
 */
function cpuClock(): () => number {
  if (process.platform !== 'linux') return processCpuMs
  const file = openSync('/proc/thread-self/schedstat', 'r')
  const buffer = Buffer.alloc(64)
  return () => Number.parseInt(buffer.toString('latin1', 0, readSync(file, buffer, 0, buffer.length, 0)), 10) / 1e6
}

function monitor(directory: string): void {
  const readCpuMs = cpuClock()
  let cpuMs = readCpuMs()
  let longestTurnMs = 0
  const sample = () => {
    const before = cpuMs
    cpuMs = readCpuMs()
    longestTurnMs = Math.max(longestTurnMs, cpuMs - before)
  }
  setInterval(sample, SAMPLE_MS).unref()
  createServer((socket) => {
    socket
      .unref()
      .on('error', () => {
        socket.destroy()
      })
      .on('data', (command: Buffer) => {
        sample()
        if (command.toString() === 'collect') collectGarbage()
        cpuMs = readCpuMs()
        const { external, heapUsed } = process.memoryUsage()
        socket.write(
          JSON.stringify({
            cpuMs,
            longestTurnMs,
            peakRssBytes: peakRssKib() * 1024,
            usedBytes: heapUsed + external,
            idleMs: performance.eventLoopUtilization().idle,
            processCpuMs: processCpuMs()
          } satisfies Measurement)
        )
        longestTurnMs = 0
      })
  })
    .listen(`${directory}.monitor`)
    .unref()
}

function collectGarbage(): void {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  // Run garbage collection twice, because the first run may not finish releasing unreachable buffers.
  collect()
  collect()
}

// The console process inherits the broker's NODE_OPTIONS, but has no configuration file.
if (isMainThread && process.argv.includes('--config')) monitor(dirname(process.argv.at(-1)!))

/** Returns the peak RSS. On Linux, reads /proc, because `maxRSS` starts at the size of the parent process. */
function peakRssKib(): number {
  if (process.platform !== 'linux') return process.resourceUsage().maxRSS
  const peak = /^VmHWM:\s*(\d+)/m.exec(readFileSync('/proc/self/status', 'utf8'))
  return peak === null ? process.resourceUsage().maxRSS : Number(peak[1])
}
