// Reads the CPU time, memory usage and event loop delay of each node from its /metrics endpoint.

import { rounded } from './latencies.ts'
import type { BenchContext } from './context.ts'

const GB = 1e9
/**
 * The interval at which a node samples its event loop lag. The lag metric includes this interval, so the interval is
 * subtracted to get the actual delay.
 */
const LOOP_SAMPLING_MS = 20

export interface NodeMetrics {
  readonly node: string
  readonly cpuSeconds: number
  readonly rssBytes: number
  /** The 99th percentile of the event loop delay since the previous scrape. */
  readonly loopDelayP99Ms: number
}

/** CPU seconds per GB (10^9 bytes) of record values. `nodes` is undefined if no node reported its CPU time. */
export interface CpuCost {
  readonly client: number
  readonly nodes: Readonly<Record<string, number>> | undefined
}

/** Scrapes the resource usage of the nodes. Nodes that do not respond are omitted. */
export async function scrapeNodeMetrics(context: BenchContext): Promise<readonly NodeMetrics[]> {
  const nodes =
    context.nodes ??
    (await context.weir.admin.describeCluster()).brokers
      .filter(({ httpAddress }) => httpAddress !== '')
      .map(({ id, httpAddress }) => ({ name: `broker ${id}`, http: httpAddress }))
  const found = await Promise.allSettled(
    nodes.map(async ({ name, http }) => parseNodeMetrics(name, await context.scrape(http)))
  )
  return found.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []))
}

export function parseNodeMetrics(node: string, metrics: string): NodeMetrics {
  return {
    node,
    cpuSeconds: sample(metrics, 'weir_process_cpu_seconds_total'),
    rssBytes: sample(metrics, 'weir_process_resident_memory_bytes'),
    loopDelayP99Ms: Math.max(
      0,
      rounded(sample(metrics, 'weir_nodejs_eventloop_lag_p99_seconds') * 1000 - LOOP_SAMPLING_MS)
    )
  }
}

/** Returns the value of the first sample of the metric `name`, or NaN if there is none. */
function sample(metrics: string, name: string): number {
  const line = metrics.split('\n').find((one) => one.startsWith(`${name} `) || one.startsWith(`${name}{`))
  return line === undefined ? NaN : Number(line.slice(line.lastIndexOf(' ') + 1))
}

/** Starts measuring CPU time. The returned function stops the measurement and computes the cost per GB. */
export async function startCpuMeasurement(context: BenchContext): Promise<
  (bytes: number) => Promise<{
    readonly cost: CpuCost
    readonly nodes: readonly NodeMetrics[]
  }>
> {
  const before = await scrapeNodeMetrics(context)
  const ownBefore = context.ownCpuSeconds()
  return async (bytes) => {
    const own = context.ownCpuSeconds() - ownBefore
    const nodes = await scrapeNodeMetrics(context)
    const perGb = (seconds: number) => rounded(bytes === 0 ? 0 : seconds / (bytes / GB))
    const used = nodes.flatMap(({ node, cpuSeconds }) => {
      const first = before.find((one) => one.node === node)
      return first === undefined ? [] : [[node, perGb(cpuSeconds - first.cpuSeconds)] as const]
    })
    return { cost: { client: perGb(own), nodes: used.length === 0 ? undefined : Object.fromEntries(used) }, nodes }
  }
}
