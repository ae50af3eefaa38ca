// Reads CPU time, memory and event loop delay of the nodes from their /metrics.

import { rounded } from './latencies.ts'
import type { BenchContext } from './context.ts'

const GB = 1e9
/** The metric is the time between two samples; without any delay that is the sampling interval. */
const LOOP_SAMPLING_MS = 20

export interface NodeFigures {
  readonly node: string
  readonly cpuSeconds: number
  readonly rssBytes: number
  /** Since the previous read. */
  readonly loopDelayP99Ms: number
}

/** CPU seconds per GB (10^9 bytes) of values; `nodes` is undefined when no node reports its CPU time. */
export interface Cost {
  readonly client: number
  readonly nodes: Readonly<Record<string, number>> | undefined
}

/** Leaves out nodes that do not answer. */
export async function nodeFigures(context: BenchContext): Promise<readonly NodeFigures[]> {
  const nodes =
    context.nodes ??
    (await context.weir.admin.describeCluster()).brokers
      .filter(({ httpAddress }) => httpAddress !== '')
      .map(({ id, httpAddress }) => ({ name: `broker ${id}`, http: httpAddress }))
  const found = await Promise.allSettled(
    nodes.map(async ({ name, http }) => figuresOf(name, await context.scrape(http)))
  )
  return found.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []))
}

export function figuresOf(node: string, metrics: string): NodeFigures {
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

/** The first sample of `name`, NaN when there is none. */
function sample(metrics: string, name: string): number {
  const line = metrics.split('\n').find((one) => one.startsWith(`${name} `) || one.startsWith(`${name}{`))
  return line === undefined ? NaN : Number(line.slice(line.lastIndexOf(' ') + 1))
}

/** Starts measuring CPU time. Call the function returned to stop and get the cost. */
export async function costOf(context: BenchContext): Promise<
  (bytes: number) => Promise<{
    readonly cost: Cost
    readonly nodes: readonly NodeFigures[]
  }>
> {
  const before = await nodeFigures(context)
  const ownBefore = context.ownCpuSeconds()
  return async (bytes) => {
    const own = context.ownCpuSeconds() - ownBefore
    const nodes = await nodeFigures(context)
    const perGb = (seconds: number) => rounded(bytes === 0 ? 0 : seconds / (bytes / GB))
    const used = nodes.flatMap(({ node, cpuSeconds }) => {
      const first = before.find((one) => one.node === node)
      return first === undefined ? [] : [[node, perGb(cpuSeconds - first.cpuSeconds)] as const]
    })
    return { cost: { client: perGb(own), nodes: used.length === 0 ? undefined : Object.fromEntries(used) }, nodes }
  }
}
