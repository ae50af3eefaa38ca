// Runs a benchmark in turn on Kafka, on Weir and on a baseline build of Weir, and checks the results against its goals.

import { median } from '../../../../support/numbers.ts'
import type { BenchmarkMetrics } from './clients.ts'
import type { ComparedCluster, Durability } from './compared-cluster.ts'

/** The share of the baseline's performance that this build must reach. */
const BASELINE_SHARE = 0.95

export const HIGHER = { better: 'higher' } as const
export const LOWER = { better: 'lower' } as const

export interface Metric {
  /** The name of the metric in the result of a run. */
  readonly key: string
  readonly unit: string
  /** The goal for the ratio of Weir's value to Kafka's value, or only the better direction if there is no goal. */
  readonly ratio: { readonly least: number } | { readonly most: number } | { readonly better: 'higher' | 'lower' }
  /** An absolute upper bound on Weir's value, regardless of Kafka's. */
  readonly ceiling?: number
}

/** State that consecutive benchmarks share. It is created on first use, and torn down after the last of them. */
export interface Fixture {
  tearDown(): Promise<void>
}

/** The evidence that a run was warmed up. */
export interface Trace {
  readonly warmUpSeconds: number
  /** False if the warm-up reached its time limit, or if a JIT compiler was busy in every timed period. */
  readonly isSteady: boolean
  /** The share of the servers' CPU time in the timed period that JIT compiler threads used. */
  readonly compilerShare?: number
}

export interface RunTrace extends Trace {
  readonly side: ComparedCluster['name']
}

export interface Run {
  readonly values: BenchmarkMetrics
  readonly trace?: Trace
}

export interface Benchmark {
  readonly title: string
  readonly metrics: readonly Metric[]
  /** True if the benchmark starts its own clusters, so that the shared ones need no warm-up. */
  readonly hasOwnCluster?: boolean
  /** True if the benchmark runs only when it is selected by its full name. */
  readonly isOptional?: boolean
  readonly fixture?: Fixture
  /** Runs the benchmark once on one cluster. Rounds count from 0. The baseline may omit metrics. */
  readonly run: (side: ComparedCluster, round: number) => Promise<Run>
  /** Measures what the hardware allows without any server, in the unit of the first metric. It runs once per round. */
  readonly limit?: () => Promise<number>
}

export interface Spread {
  readonly min: number
  readonly median: number
  readonly max: number
}

export interface BenchmarkResult extends Metric {
  readonly title: string
  /** The values of Kafka or of the baseline. */
  readonly reference: Spread
  readonly weir: Spread
  /** The ratios of the rounds. */
  readonly measured: Spread
  /** Present only for the first metric of a benchmark that has a `limit`. */
  readonly limit?: Spread
  /** Absent if the metric has no goal. */
  readonly met?: boolean
  readonly rounds: number
}

export interface Outcome {
  readonly Kafka: readonly BenchmarkResult[]
  readonly baseline: readonly BenchmarkResult[]
  /** The traces of Kafka and of this build. */
  readonly traces: readonly RunTrace[]
}

type Round = Partial<Record<ComparedCluster['name'], Run>>
type Pair = readonly [weir: number | undefined, reference: number | undefined]

export function cpuMetric(most?: number): Metric {
  return { key: 'cpuMicros', unit: 'µs of server CPU per record', ratio: most === undefined ? LOWER : { most } }
}

/** Returns two benchmarks that compare the same runs of Weir, which fsyncs, with Kafka without and with fsync. */
export function fsyncPair(
  title: string,
  metrics: readonly [onlyWeir: readonly Metric[], both: readonly Metric[]],
  run: (side: ComparedCluster, durability: Durability) => Promise<Run>
): { readonly onlyWeir: Benchmark; readonly both: Benchmark } {
  const weirRuns = new Map<string, Run>()
  const runWith = (onKafka: Durability) => async (side: ComparedCluster, round: number) => {
    if (side.system === 'Kafka') return run(side, onKafka)
    const key = `${side.name} ${round}`
    const result = weirRuns.get(key) ?? (await run(side, 'fsync'))
    weirRuns.set(key, result)
    return result
  }
  return {
    onlyWeir: { title: `${title}: only Weir fsyncs`, metrics: metrics[0], run: runWith('page cache') },
    both: { title: `${title}: both fsync`, metrics: metrics[1], run: runWith('fsync') }
  }
}

/** A failure of the baseline is only reported, so that it does not cost the comparison with Kafka. */
export async function runBenchmark(
  { title, metrics, run, limit }: Benchmark,
  sides: readonly ComparedCluster[],
  roundCount: number,
  report: (text: string) => void
): Promise<Outcome> {
  const rounds: Round[] = []
  const traces: RunTrace[] = []
  const limits: number[] = []
  for (let index = 0; index < roundCount; index++) {
    if (limit !== undefined) {
      limits.push(await limit())
      report(formatRun({ values: { limit: limits[index]! } }))
    }
    const round: Round = {}
    // Alternate the order, so that no cluster always runs right after the same other one.
    for (const side of index % 2 === 0 ? sides : sides.toReversed()) {
      try {
        const result = await run(side, index)
        round[side.name] = result
        if (result.trace !== undefined && side.name !== 'baseline') traces.push({ side: side.name, ...result.trace })
        report(`${side.name}: ${formatRun(result)}`)
      } catch (error) {
        if (side.name !== 'baseline') throw new Error(`${side.name}: ${String(error)}`, { cause: error })
        report(`FAILED on the baseline: ${String(error)}`)
      }
    }
    rounds.push(round)
  }
  const withKafka = (metric: Metric) =>
    resultOf(
      metric,
      title,
      rounds.map(({ Weir, Kafka }) => [Weir?.values[metric.key], Kafka?.values[metric.key]])
    )
  const withLimit = (result: BenchmarkResult) =>
    limit !== undefined && result.key === metrics[0]!.key ? { ...result, limit: spread(limits) } : result
  return {
    Kafka: sides.some(({ name }) => name === 'Kafka') ? metrics.map(withKafka).map(withLimit) : [],
    baseline: metrics.flatMap((metric) => compareWithBaseline(metric, title, rounds)).map(withLimit),
    traces
  }
}

export function isHigherBetter({ ratio }: Metric): boolean {
  return 'better' in ratio ? ratio.better === 'higher' : 'least' in ratio
}

function compareWithBaseline(metric: Metric, title: string, rounds: readonly Round[]): BenchmarkResult[] {
  const { key, unit } = metric
  const pairs = rounds
    .map(({ Weir, baseline }): Pair => [Weir?.values[key], baseline?.values[key]])
    .filter(([, baseline]) => Number.isFinite(baseline))
  const ratio = isHigherBetter(metric) ? { least: BASELINE_SHARE } : { most: 1 / BASELINE_SHARE }
  return pairs.length === 0 ? [] : [resultOf({ key, unit, ratio }, title, pairs)]
}

function resultOf(metric: Metric, title: string, pairs: readonly Pair[]): BenchmarkResult {
  const { key, ratio, ceiling } = metric
  if (!pairs.flat().every(Number.isFinite)) throw new Error(`the run did not report the metric ${key}`)
  const weir = spread(pairs.map(([ours]) => ours!))
  const reference = spread(pairs.map(([, theirs]) => theirs!))
  const measured = spread(pairs.map(([ours, theirs]) => ours! / Math.max(theirs!, 1e-9)))
  const checks = ceiling === undefined ? [] : [weir.median <= ceiling]
  if ('least' in ratio) checks.push(measured.median >= ratio.least)
  if ('most' in ratio) checks.push(measured.median <= ratio.most)
  const verdict = checks.length === 0 ? {} : { met: checks.every(Boolean) }
  return { ...metric, title, reference, weir, measured, rounds: pairs.length, ...verdict }
}

export function spread(values: readonly number[]): Spread {
  return { min: Math.min(...values), median: median(values), max: Math.max(...values) }
}

function formatRun({ values, trace }: Run): string {
  return Object.entries<unknown>({ ...values, ...trace })
    .map(([key, value]) => `${key} ${typeof value === 'number' ? Number(value.toPrecision(4)) : String(value)}`)
    .join(', ')
}
