// Runs the `weir bench` commands and prints their results.

import { benchFetch, fetchBatchesBySdk, fetchBySdk, fetchRaw, type FetchReport } from './bench/fetch.ts'
import { benchLatency } from './bench/latency.ts'
import type { Percentiles } from './bench/latencies.ts'
import type { CpuCost } from './bench/node-metrics.ts'
import { benchPartitions } from './bench/partitions.ts'
import { benchProduce, type ProduceReport } from './bench/produce.ts'
import { benchRawProduce } from './bench/raw-produce.ts'
import type { BenchContext, Load } from './bench/context.ts'
import { systemClock, systemRandom, systemTimers } from '../lib/os/system.ts'
import { grpcNetwork } from '../lib/rpc/grpc-network.ts'
import { startProgress } from './output/progress-bar.ts'
import { scrape } from './scrape.ts'
import type { CommandRun } from './command-run.ts'
import { keyValueTable } from './output/table.ts'

/**
 * The minimum request timeout for benchmarks. A cluster responds slowly when it is under load or has thousands of
 * partitions.
 */
const TIMEOUT_MS_MIN = 60_000

const FETCH_PATHS = { poll: fetchBySdk, batches: fetchBatchesBySdk, raw: fetchRaw }

export async function benchProduceCommand(run: CommandRun, load: Load, raw: boolean): Promise<void> {
  await onCluster(run, load.records, async (context) => {
    const report = await (raw ? benchRawProduce : benchProduce)(context, load)
    await run.print({ bench: 'produce', ...loadDocument(load), ...report }, () => rateText(report))
  })
}

export async function benchFetchCommand(run: CommandRun, load: Load, path: keyof typeof FETCH_PATHS): Promise<void> {
  await onCluster(run, load.records, async (context) => {
    const report = await benchFetch(context, load, FETCH_PATHS[path])
    await run.print({ bench: 'fetch', ...loadDocument(load), ...report }, () => rateText(report))
  })
}

export async function benchLatencyCommand(run: CommandRun, load: Load, rate: number): Promise<void> {
  const total = Math.min(load.records, (load.durationMs * rate) / 1000)
  await onCluster(run, total, async (context) => {
    const report = await benchLatency(context, load, rate)
    await run.print({ bench: 'latency', ...loadDocument(load), ...report }, () =>
      keyValueTable([
        ['records', `${report.records} in ${report.ms} ms`],
        ['acknowledgment latency', percentilesText(report.produceMs)],
        ['end-to-end latency', percentilesText(report.consumeMs)],
        ...report.nodes.map(({ node, loopDelayP99Ms }) => [`${node} event loop`, `p99 ${loopDelayP99Ms} ms`] as const)
      ])
    )
  })
}

export async function benchPartitionsCommand(
  run: CommandRun,
  partitions: number,
  replicationFactor: number
): Promise<void> {
  await onCluster(run, partitions, async (context) => {
    const report = await benchPartitions(context, partitions, replicationFactor)
    await run.print({ bench: 'partitions', ...report }, () =>
      keyValueTable([
        ['partitions', report.partitions],
        ['replication factor', report.replicationFactor],
        ['topic creation time', `${report.createMs} ms`],
        ['time until leaders are ready', `${report.ledMs} ms`],
        ['topic deletion time', `${report.deleteMs} ms`]
      ])
    )
  })
}

async function onCluster(
  run: CommandRun,
  total: number,
  bench: (context: BenchContext) => Promise<void>
): Promise<void> {
  const { io } = run
  const timeoutMs = Math.max(run.timeoutMs, TIMEOUT_MS_MIN)
  await io.loadSdk()
  const weir = await run.withTimeout(
    io.connect({ ...run.access, timeoutMs }),
    () => `no response from ${run.access.bootstrap.join(', ')}`
  )
  const stop = new AbortController()
  const removeHandler = io.onInterrupt(() => {
    stop.abort()
  })
  const progress = await startProgress({
    total: Number.isFinite(total) ? total : undefined,
    what: 'bench',
    show: (done) => `${done} done`,
    terminal: io.isErrTerminal,
    nowMs: io.nowMs,
    write: io.note
  })
  try {
    await bench({
      weir,
      clock: systemClock(),
      timers: systemTimers(),
      random: systemRandom(),
      network: grpcNetwork(),
      ownCpuSeconds,
      scrape,
      signal: stop.signal,
      onProgress: (done) => {
        progress.update(done)
      }
    })
  } finally {
    removeHandler()
    progress.stop()
    await weir.close()
  }
}

export function ownCpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

// ---- output -----------------------------------------------------------------------------------------------

/** Returns the load parameters for JSON output. An infinite duration is omitted, because JSON cannot represent it. */
function loadDocument({ records: _records, durationMs, topic: _topic, ...load }: Load): object {
  return Number.isFinite(durationMs) ? { ...load, durationMs } : load
}

function rateText(report: FetchReport | ProduceReport): string {
  return keyValueTable([
    ['topic', report.topic],
    ['records', `${report.records} in ${report.ms} ms`],
    [
      'rate',
      `${report.recordsPerSecond} records/s, ${report.mbPerSecond} MB/s (excluding the first quarter of the run)`
    ],
    ['whole run', `${report.wholeRecordsPerSecond} records/s`],
    ...('latencyMs' in report ? [['latency under this load', percentilesText(report.latencyMs)] as const] : []),
    ...costText(report.cpuSecondsPerGb)
  ])
}

function costText({ client, nodes }: CpuCost): readonly (readonly [string, string])[] {
  return [
    ['CPU of this process', `${client} s/GB`],
    ...Object.entries(nodes ?? {}).map(([node, seconds]) => [`CPU of ${node}`, `${seconds} s/GB`] as const)
  ]
}

function percentilesText({ p50, p99, p999, max }: Percentiles): string {
  return `p50 ${p50}, p99 ${p99}, p99.9 ${p999}, max ${max} ms`
}
