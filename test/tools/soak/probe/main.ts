// Preloaded into each node of the soak test. Responds to each connection on the Unix socket that SOAK_PROBE names with
// a measurement of the process.

import { readdirSync, readlinkSync } from 'node:fs'
import { createServer } from 'node:net'
import { isMainThread } from 'node:worker_threads'

import { unlessMissing } from '../../../../src/lib/os/disk-error.ts'
import { PAUSE_MS } from '../conditions.ts'
import type { Usage } from '../verdict.ts'

const MIB = 1024 * 1024
const TICK_MS = 25
/** V8 frees unreachable buffers in the background after a collection. */
const SWEEP_MS = 20
/** The files of a partition's segment are named after its base offset. */
const SEGMENT_FILE = /-\d+\/\d{20}\./

export interface ProbeResult extends Usage {
  /** The number of times that the event loop has stalled for at least PAUSE_MS. */
  readonly stalls: number
  readonly longestStallMs: number
  /** The duration of the forced garbage collection, which is also a stall. */
  readonly gcMs: number
}

function countDescriptors(): Pick<Usage, 'segmentFds' | 'otherFds'> {
  const paths = readdirSync('/proc/self/fd').flatMap(
    (fd) => unlessMissing(() => readlinkSync(`/proc/self/fd/${fd}`)) ?? []
  )
  const segmentFds = paths.filter((path) => SEGMENT_FILE.test(path)).length
  return { segmentFds, otherFds: paths.length - segmentFds }
}

function serve(path: string): void {
  let stalls = 0
  let longestStallMs = 0
  let tickMs: number | undefined
  const tick = () => {
    const gapMs = performance.now() - tickMs!
    tickMs! += gapMs
    if (gapMs >= PAUSE_MS) stalls++
    longestStallMs = Math.max(longestStallMs, Math.round(gapMs))
  }
  createServer((socket) => {
    socket.on('error', () => socket.destroy())
    const startMs = performance.now()
    gc!()
    const gcMs = Math.round(performance.now() - startMs)
    const heapMib = process.memoryUsage().heapUsed / MIB
    // Stalls are counted from the first measurement, which excludes the startup.
    if (tickMs === undefined) {
      tickMs = performance.now()
      setInterval(tick, TICK_MS).unref()
    }
    setTimeout(() => {
      const { external, rss } = process.memoryUsage()
      const usage = { heapMib, externalMib: external / MIB, rssMib: rss / MIB, ...countDescriptors() }
      socket.end(JSON.stringify({ ...usage, stalls, longestStallMs, gcMs } satisfies ProbeResult))
    }, SWEEP_MS)
  })
    .listen(path)
    .unref()
}

// The console process inherits the broker's NODE_OPTIONS, but has no configuration file.
if (isMainThread && process.argv.includes('--config')) serve(process.env.SOAK_PROBE!)
