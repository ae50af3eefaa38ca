// Preloaded into each node of the fuzzer's cluster. Measures the CPU time of the turns of its event loop and its
// memory, and reports both on a Unix socket beside the node's directory.

import { openSync, readFileSync, readSync } from 'node:fs'
import { createServer } from 'node:net'
import { dirname } from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { isMainThread } from 'node:worker_threads'

/** A turn is measured between two timer callbacks, so it is overestimated by at most this much, ms. */
const SAMPLE_MS = 5

export interface Measurement {
  /** CPU time of the main thread since the start. */
  readonly cpuMs: number
  /** The same for all threads. */
  readonly processCpuMs: number
  /** The most CPU time that one turn took since the previous measurement. */
  readonly longestTurnMs: number
  /** Time for which the event loop has had nothing to do since the start. */
  readonly idleMs: number
  readonly peakRssBytes: number
  /** Heap and buffers in use. */
  readonly usedBytes: number
}

function processCpuMs(): number {
  const { system, user } = process.cpuUsage()
  return (user + system) / 1e3
}

/** Other systems than Linux report only the CPU time of all threads together. */
function cpuClock(): () => number {
  if (process.platform !== 'linux') return processCpuMs
  const [file, buffer] = [openSync('/proc/thread-self/schedstat', 'r'), Buffer.alloc(64)]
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
  // The second collection finishes releasing the buffers that the first one found.
  collect()
  collect()
}

if (isMainThread) monitor(dirname(process.argv.at(-1)!))

/** On Linux `maxRSS` starts at the size of the parent process. */
function peakRssKib(): number {
  if (process.platform !== 'linux') return process.resourceUsage().maxRSS
  const peak = /^VmHWM:\s*(\d+)/m.exec(readFileSync('/proc/self/status', 'utf8'))
  return peak === null ? process.resourceUsage().maxRSS : Number(peak[1])
}
