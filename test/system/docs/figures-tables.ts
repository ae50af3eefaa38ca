// Generates the tables of docs/reference/figures.md that follow the comparison with Kafka, from the stored results.

import { MANY_LEADERS } from '../../tools/bench/peers/kafka/published.ts'
import { formatNumber, readResults, resultsFile, type Origin } from '../../tools/bench/peers/kafka/results.ts'
import { formatTable } from '../../tools/bench/peers/node-clients/report.ts'
import { readRuns, type StoredRun, type StoredRuns } from '../../tools/bench/stored-runs.ts'
import { describeOrigins, describeSpan } from './figures-origins.ts'
import { table } from './markdown.ts'

/** The stored runs as one table reads them. It remembers which ones were read, to name their origins. */
class Source {
  readonly used = new Map<string, StoredRun>()
  readonly #runs: StoredRuns

  constructor(runs: StoredRuns) {
    this.#runs = runs
  }

  run(benchmark: string): StoredRun {
    const run = this.#runs[benchmark]
    if (run === undefined) throw new Error(`no results of ${benchmark} are stored: run make figures`)
    this.used.set(benchmark, run)
    return run
  }

  value(benchmark: string, key: string): number {
    const value = this.run(benchmark).values[key]
    if (typeof value === 'number') return value
    throw new Error(`the stored results of ${benchmark} have no value "${key}": run make figures`)
  }

  text(benchmark: string, key: string): string {
    return formatNumber(this.value(benchmark, key))
  }
}

/** Each entry is a label, the drill, and the name of its times. */
const FAULTS = [
  ['Active controller killed: metadata changes', 'kill-controller', 'next metadata commit'],
  ['Leader and active controller killed during transactions', 'transactions', 'unavailable'],
  ['Leader paused', 'pause-leader', 'unavailable'],
  ['Leader isolated from other brokers', 'isolate-leader', 'unavailable'],
  ['Group coordinator killed: commits', 'kill-coordinator', 'unavailable'],
  ['SDK group member killed: its partitions', 'group-churn', 'unavailable'],
  ['Worker killed: its jobs', 'queue', 'worker killed'],
  ['Leader killed: accepting jobs', 'queue', 'leader killed'],
  ['Queue coordinator killed: accepting jobs', 'queue', 'coordinator killed']
] as const

function failover(source: Source): string {
  const rows = FAULTS.map(([label, drill, times]) => [
    label,
    String(source.run(drill).rounds),
    ...['p50', 'p99'].map((percentile) => source.text(drill, `${times} ${percentile}`))
  ])
  return table(['Fault', 'Trials', 'p50, ms', 'p99, ms'], rows)
}

const GROWTH = {
  create: 'Create, s',
  restart: 'Clean restart, s',
  recover: 'Restart after `kill -9`, s',
  rested: 'The same, after writes and a rest, s',
  cpu: 'Idle CPU, % of a core',
  rss: 'Broker memory, MiB'
}

function scaling(source: Source): string {
  const counts = [10_000, 30_000, 100_000]
  const rows = Object.entries(GROWTH).map(([key, label]) => [
    label,
    ...counts.map((count) => source.text('growth', `${key} ${count}`))
  ])
  const leaders = (side: string) => formatNumber(source.value(MANY_LEADERS, `p99 ${side}`) / 1000)
  return (
    `${table(['Partitions', ...counts.map(formatNumber)], rows)}\n\n` +
    `With 10,000 partitions of three replicas, a killed leader's partitions accept writes after ${leaders('Weir')} s ` +
    `at p99 (Kafka: ${leaders('Kafka')} s).\n` +
    `With 16-byte records and no fsync, one broker process accepts ${source.text('processes', 'one process')} ` +
    `records/s, and two accept ${source.text('processes', 'two processes')}.`
  )
}

/** Each entry is a label, the benchmark and the key. */
const MEMORY = [
  ['Idle broker', 'idle', 'broker'],
  ['Idle controller', 'idle', 'controller'],
  ['Console process', 'console-memory', 'rss'],
  ['10,000 consumer groups, added per broker', 'groups', 'rss'],
  ['1,000 idle gRPC subscriptions, added', 'grpc-idle-plain', 'rss'],
  ['The same, in 1,000 groups', 'grpc-idle-groups', 'rss']
] as const

function memory(source: Source): string {
  return table(
    ['Process', 'RSS, MiB'],
    MEMORY.map(([label, benchmark, key]) => [label, source.text(benchmark, key)])
  )
}

const JOB_LOADS = {
  'concurrency 1': '`concurrency: 1`',
  'concurrency 10': '`concurrency: 10`',
  'concurrency 100': '`concurrency: 100`',
  'concurrency 300': '`concurrency: 300`',
  'adding one at a time': 'Adding single jobs',
  'adding from 100 callers': 'Adding from 100 callers',
  'adding 1000 at a time': 'Adding 1,000 at once'
}

function workers(source: Source): string {
  const sides = ['Weir, 1 broker', 'Weir, 3 replicas']
  const rows = Object.entries(JOB_LOADS).map(([load, label]) => {
    const reference = source.value('bullmq', `BullMQ, ${load}`)
    const rates = sides.map((side) => source.value('bullmq', `${side}, ${load}`))
    const cells = rates.map((rate) => `${formatNumber(rate)} (${formatRatio(rate / reference, 'higher')})`)
    return [label, formatNumber(reference), ...cells]
  })
  return table(['Jobs/s', 'BullMQ', ...sides.map((side) => `${side} (ratio)`)], rows)
}

function recordIds(source: Source): string {
  const text = (key: string) => source.text('record-ids', key)
  const ratio = (key: string) => formatRatio(source.value('record-ids', key), 'higher')
  return (
    `With ids, a producer keeps ${ratio('with ids / without')} of its rate. 100 callers add ${text('callers')} jobs/s, ` +
    `or ${ratio('callers / BullMQ')} times BullMQ's rate with \`jobId\`.\n` +
    `An id adds ${text('rss bytes')} bytes of RSS (${text('table bytes')} budgeted). With ${text('ids')} ids, a killed broker ` +
    `serves after ${text('serves')} s, and accepts ids after ${text('accepts ids')} s.`
  )
}

/** Each entry is a label, the part of `make bench-grpc`, its subject, the measured side and the side it is compared with. */
const GRPC = [
  ['`Publish`, records/s', 'rates', 'write', 'Publish', 'franz-go'],
  ['`Subscribe`, records/s', 'rates', 'read in a group', 'Subscribe', 'franz-go'],
  ['Acknowledgment p50, ms', 'latency', 'until acknowledged, p50', 'Records', 'franz-go'],
  ['Acknowledgment p99, ms', 'latency', 'until acknowledged, p99', 'Records', 'franz-go'],
  ['Delivery p50, ms', 'latency', 'until received, p50', 'Records', 'franz-go'],
  ['Delivery p99, ms', 'latency', 'until received, p99', 'Records', 'franz-go'],
  ['Broker CPU, one-record `Data.Produce`, µs', 'calls', 'broker CPU, 1 in flight', 'Data.Produce', 'Kafka'],
  ['With 16 in flight', 'calls', 'broker CPU, 16 in flight', 'Data.Produce', 'Kafka'],
  ['Broker CPU, one-record `Publish`, µs', 'calls', 'broker CPU, 1 in flight', 'Publish', 'Kafka'],
  ['With 16 in flight', 'calls', 'broker CPU, 16 in flight', 'Publish', 'Kafka']
] as const

function grpc(source: Source): string {
  const rows = GRPC.map(([label, part, subject, side, reference]) => [
    label,
    ...[side, reference].map((name) => source.text(`grpc-${part}`, `${subject}: ${name}`)),
    formatRatio(
      source.value(`grpc-${part}`, `${subject}: ${side} / ${reference}`),
      part === 'rates' ? 'higher' : 'lower'
    )
  ])
  const distant = (method: string) =>
    formatRatio(source.value('grpc-distance', `${method}: relay, 20 ms / loopback`), 'higher')
  const form = (action: string) =>
    formatRatio(source.value('grpc-forms', `broker CPU to ${action}: RECORDS / BATCHES`), 'lower')
  return (
    `${table(['Measurement', 'gRPC', 'Kafka port', 'Ratio'], rows)}\n\n` +
    `Over a round trip of 20 ms, \`Publish\` keeps ${distant('Publish')} of its rate, and \`Subscribe\` ${distant('Subscribe')}.\n` +
    `\`RECORDS\` takes ${form('produce')} times the broker CPU of \`BATCHES\` to produce, and ${form('fetch')} to fetch.`
  )
}

/** A loss is bold. */
function formatRatio(ratio: number, better: 'higher' | 'lower'): string {
  const text = ratio.toLocaleString('en-US', { maximumSignificantDigits: 2 })
  return (better === 'higher' ? ratio < 1 : ratio > 1) ? `**${text}**` : text
}

const TABLES: Readonly<Record<string, (source: Source) => string>> = {
  failover,
  scaling,
  memory,
  workers,
  'record-ids': recordIds,
  'node-clients': (source) => formatTable(source.run('node-clients')),
  grpc
}

/** Reads the stored runs, and adds the one benchmark of `make bench-kafka` that these tables use. */
export function readAllRuns(): StoredRuns {
  const { code, machine, results } = readResults(resultsFile(MANY_LEADERS))
  const values = results.flatMap(({ key, reference, weir }) => [
    [`${key} Weir`, weir.median] as const,
    [`${key} Kafka`, reference.median] as const
  ])
  const rounds = results[0]?.rounds ?? 0
  return { ...readRuns(), [MANY_LEADERS]: { code, machine, rounds, values: Object.fromEntries(values) } }
}

/** Returns the table `name`, followed by the remarks, rounds and origins of its runs. */
export function figuresTable(name: string, runs: StoredRuns): string {
  const source = new Source(runs)
  const text = TABLES[name]!(source)
  const remarks = [...source.used.values()].flatMap(({ remark }) => remark ?? [])
  return [text, ...remarks, ...(source.used.size > 0 ? [describeOrigins(source.used)] : [])].join('\n\n')
}

/** Returns the origins of all runs that the tables use. */
function publishedOrigins(runs: StoredRuns): Origin[] {
  const source = new Source(runs)
  for (const generate of Object.values(TABLES)) generate(source)
  return [...source.used.values()]
}

export const FIGURES_SECTIONS: Readonly<Record<string, () => string>> = {
  'figures-origins': () => describeSpan([readResults(), ...publishedOrigins(readAllRuns())]),
  ...Object.fromEntries(Object.keys(TABLES).map((name) => [`figures-${name}`, () => figuresTable(name, readAllRuns())]))
}
