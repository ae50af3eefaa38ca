// Benchmarks of produce throughput, fetch throughput, latency at a fixed rate, and the time to create many partitions.
// Also contains the soak test.

import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'

import { fetchBySdk, fetchRaw, type FetchReport } from '../../../src/cli/bench/fetch.ts'
import { benchLatency, type LatencyReport } from '../../../src/cli/bench/latency.ts'
import type { NodeMetrics } from '../../../src/cli/bench/node-metrics.ts'
import { benchPartitions } from '../../../src/cli/bench/partitions.ts'
import { benchProduce } from '../../../src/cli/bench/produce.ts'
import { benchRawProduce, rawFill } from '../../../src/cli/bench/raw-produce.ts'
import { withTopic } from '../../../src/cli/bench/topic.ts'
import type { Load } from '../../../src/cli/bench/context.ts'
import type { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import type { Measurement } from './measurement.ts'
import { rssMib } from './process-usage.ts'
import type { Harness } from './harness.ts'

/** The targets in records per second, by flush mode and batch size. */
const PRODUCE_GOALS = { sync: { 16_384: 7_392, 131_072: 30_000 }, replicated: { 16_384: 28_000, 131_072: 80_000 } }
const LATENCY_GOALS_MS = { sync: { p50: 7.38, p99: 28.4 }, replicated: { p50: 4.49, p99: 14 } }
const PRODUCE_MS = 4_000
const LATENCY_MS = 8_000
const FILL_MS = 15_000
const FILL_RECORDS = 250_000
const RATE = 1_000
const LOOP_DELAY_MS = 50
const RSS_SAMPLE_MS = 1_000
/** RSS sampling starts after this time, when the brokers have allocated their buffers. */
const RSS_FROM_MS = 5_000

const LOAD: Load = {
  topic: undefined,
  partitions: 6,
  replicationFactor: 3,
  flushMode: 'sync',
  records: Infinity,
  durationMs: PRODUCE_MS,
  recordBytes: 1_024,
  batchBytes: 16_384,
  acks: 'all',
  compression: 'none',
  lingerMs: 5
}

export async function produceRow(harness: Harness): Promise<Measurement[]> {
  const context = await harness.context()
  const { disk, loopbackMbPerSecond } = await harness.limits()
  const lines: Measurement[] = []
  for (const flushMode of ['sync', 'replicated'] as const) {
    for (const batchBytes of [16_384, 131_072] as const) {
      const load = { ...LOAD, flushMode, batchBytes }
      const perBatch = batchBytes === 16_384 ? disk.threeMbPerSecond16 : disk.threeMbPerSecond128
      const endOthers = await harness.otherLoad()
      const sdk = await benchProduce(context, load)
      const raw = await benchRawProduce(context, load)
      const otherLoad = endOthers()
      const what = `produce 1 KiB, RF 3, ${flushMode}, ${batchBytes / 1024} KiB batches`
      harness.options.report(`${what}: ${sdk.recordsPerSecond} records/s`)
      lines.push(
        {
          figure: what,
          value: sdk.recordsPerSecond,
          unit: 'records/s',
          aim: { least: PRODUCE_GOALS[flushMode][batchBytes] },
          otherLoad
        },
        {
          figure: '  throughput',
          value: sdk.mbPerSecond,
          unit: 'MB/s',
          limit: flushMode === 'sync' ? perBatch : loopbackMbPerSecond,
          note: flushMode === 'sync' ? 'limit: each of 3 loops with one fdatasync per batch' : 'limit: loopback TCP'
        },
        { figure: '  prebuilt batches, without the SDK', value: raw.mbPerSecond, unit: 'MB/s' },
        {
          figure: '  CPU of the client and all nodes',
          value: sdk.cpuSecondsPerGb.client + nodesCost(sdk),
          unit: 's/GB',
          note: `client ${sdk.cpuSecondsPerGb.client}`
        },
        {
          figure: '  event loop delay p99, worst broker',
          value: loopDelay(sdk.nodes),
          unit: 'ms',
          aim: { most: LOOP_DELAY_MS }
        }
      )
    }
  }
  return lines
}

function nodesCost({ cpuSecondsPerGb: { nodes } }: Pick<FetchReport, 'cpuSecondsPerGb'>): number {
  return Object.values(nodes ?? {}).reduce((sum, seconds) => sum + seconds, 0)
}

function loopDelay(nodes: readonly NodeMetrics[]): number {
  return Math.max(...nodes.filter(({ node }) => node.startsWith('broker')).map(({ loopDelayP99Ms }) => loopDelayP99Ms))
}

/** Measures fetch throughput on one partition, so that a single broker serves all data. */
export async function fetchRow(harness: Harness): Promise<Measurement[]> {
  const context = await harness.context()
  const cluster = await harness.cluster()
  const { loopbackMbPerSecond } = await harness.limits()
  const load: Load = {
    ...LOAD,
    partitions: 1,
    flushMode: 'replicated',
    batchBytes: 131_072,
    records: FILL_RECORDS,
    durationMs: FILL_MS
  }
  return withTopic(context, load, async (topic) => {
    await rawFill(context, load, topic)
    const endOthers = await harness.otherLoad()
    const dropped = dropPageCache(cluster, topic.name)
    const cold = dropped ? await fetchBySdk(context, load, topic) : undefined
    const warm = await fetchBySdk(context, load, topic)
    const raw = await fetchRaw(context, load, topic)
    const otherLoad = endOthers()
    return [
      {
        figure: 'fetch 1 KiB, one consumer, one partition, warm',
        value: warm.mbPerSecond,
        unit: 'MB/s',
        aim: { least: 200 },
        limit: loopbackMbPerSecond,
        otherLoad
      },
      {
        figure: '  CPU of the client and all nodes',
        value: warm.cpuSecondsPerGb.client + nodesCost(warm),
        unit: 's/GB',
        note: `client ${warm.cpuSecondsPerGb.client}`
      },
      {
        figure: '  not in the page cache',
        value: cold?.mbPerSecond,
        unit: 'MB/s',
        note: dropped ? '' : 'requires `dd` with iflag=nocache'
      },
      { figure: '  batches only counted, without the SDK', value: raw.mbPerSecond, unit: 'MB/s' }
    ]
  })
}

/** Evicts the log files of a topic from the page cache. Returns false if there are none or the tools are missing. */
export function dropPageCache({ brokers }: LocalCluster, topic: string): boolean {
  const files = brokers.flatMap(({ dir }) =>
    readdirSync(dir, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.includes(`${topic}-`) && name.endsWith('.log'))
      .map((name) => join(dir, name))
  )
  try {
    for (const file of files.filter((one) => existsSync(one))) {
      // Sync first, because dirty pages cannot be evicted.
      execFileSync('sync', [file], { stdio: 'ignore' })
      execFileSync('dd', [`if=${file}`, 'iflag=nocache', 'count=0'], { stdio: 'ignore' })
    }
    return files.length > 0
  } catch (error) {
    if (error instanceof Error) return false
    throw error
  }
}

export async function latencyRow(harness: Harness): Promise<Measurement[]> {
  const context = await harness.context()
  const { disk } = await harness.limits()
  const lines: Measurement[] = []
  for (const flushMode of ['sync', 'replicated'] as const) {
    const endOthers = await harness.otherLoad()
    const { produceMs, consumeMs } = await benchLatency(
      context,
      { ...LOAD, flushMode, durationMs: LATENCY_MS, batchBytes: 65_536, lingerMs: 2 },
      RATE
    )
    const otherLoad = endOthers()
    const goal = LATENCY_GOALS_MS[flushMode]
    const what = `${RATE.toLocaleString('en-US')} records/s, ${flushMode}`
    lines.push(
      {
        figure: `${what}: latency from scheduled send to ack, p50`,
        value: produceMs.p50,
        unit: 'ms',
        aim: { most: goal.p50 },
        limit: flushMode === 'sync' ? disk.syncP50Ms : undefined,
        otherLoad
      },
      { figure: '  p99', value: produceMs.p99, unit: 'ms', aim: { most: goal.p99 } },
      { figure: '  max', value: produceMs.max, unit: 'ms' },
      { figure: '  latency from scheduled send to consumer, p50', value: consumeMs.p50, unit: 'ms' },
      { figure: '  p99', value: consumeMs.p99, unit: 'ms' }
    )
  }
  return lines
}

export async function partitionsRow(harness: Harness): Promise<Measurement[]> {
  const { createMs, ledMs, deleteMs } = await benchPartitions(await harness.context(), 1_000, 3)
  return [
    { figure: '1,000 partitions, RF 3: creation committed', value: createMs, unit: 'ms' },
    { figure: '  all leaders elected', value: ledMs, unit: 'ms', aim: { most: 5_000 } },
    { figure: '  deleted', value: deleteMs, unit: 'ms' }
  ]
}

/** Measures memory and event loop delay during a long run at a fixed rate. */
export async function soakRow(harness: Harness): Promise<Measurement[]> {
  const context = await harness.context()
  const { brokers } = await harness.cluster()
  const { soakSeconds } = harness.options
  const samples: (readonly number[])[] = []
  const beganMs = performance.now()
  const sampler = setInterval(() => {
    if (performance.now() - beganMs >= RSS_FROM_MS) samples.push(brokers.map(({ pid }) => rssMib(pid) ?? NaN))
  }, RSS_SAMPLE_MS)
  let report: LatencyReport
  const endOthers = await harness.otherLoad()
  try {
    report = await benchLatency(
      context,
      { ...LOAD, durationMs: soakSeconds * 1000, batchBytes: 65_536, lingerMs: 2 },
      RATE
    )
  } finally {
    clearInterval(sampler)
  }
  const largest = (sample: readonly number[] | undefined) => (sample === undefined ? undefined : Math.max(...sample))
  const what = `soak ${soakSeconds} s at ${RATE.toLocaleString('en-US')} records/s`
  return [
    {
      figure: `${what}: RSS of the largest broker, first sample`,
      value: largest(samples[0]),
      unit: 'MiB',
      otherLoad: endOthers()
    },
    ...[1, 2, 3].map((quarter) => ({
      figure: `  after ${quarter}/4`,
      value: largest(samples[(samples.length * quarter) >> 2]),
      unit: 'MiB'
    })),
    { figure: '  last sample', value: largest(samples.at(-1)), unit: 'MiB', note: `${samples.length} samples` },
    {
      figure: '  event loop delay p99, worst broker',
      value: loopDelay(report.nodes),
      unit: 'ms',
      aim: { most: LOOP_DELAY_MS }
    },
    { figure: '  latency from scheduled send to ack, p99', value: report.produceMs.p99, unit: 'ms' },
    { figure: '  max', value: report.produceMs.max, unit: 'ms' }
  ]
}
