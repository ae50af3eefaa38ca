// Runs a benchmark alternately on Kafka and on Weir for several rounds, and checks the results against the benchmark's
// goals.

import { median } from '../../../support/numbers.ts'
import type { BenchmarkMetrics } from './clients.ts'
import type { ComparedCluster } from './compared-cluster.ts'

export interface Goal {
  /** The name of the metric in the result of a run. */
  readonly key: string
  readonly unit: string
  /** The bound on the ratio of Weir's value to Kafka's value. */
  readonly ratio: { readonly least: number } | { readonly most: number }
  /** An absolute upper bound on Weir's value, regardless of Kafka's. */
  readonly ceiling?: number
}

export interface Benchmark {
  readonly title: string
  readonly goals: readonly Goal[]
  /** True if one round takes minutes. Such a benchmark runs only one round. */
  readonly isLong?: boolean
  /** Runs the benchmark once on one cluster. The first call for a cluster may include a warm-up. */
  run(side: ComparedCluster): Promise<BenchmarkMetrics>
}

export interface Spread {
  readonly min: number
  readonly median: number
  readonly max: number
}

export interface BenchmarkResult extends Goal {
  readonly title: string
  readonly kafka: Spread
  readonly weir: Spread
  readonly measured: Spread
  readonly met: boolean
  readonly rounds: number
}

export async function runBenchmark(
  benchmark: Benchmark,
  sides: readonly [ComparedCluster, ComparedCluster],
  rounds: number,
  report: (text: string) => void
): Promise<BenchmarkResult[]> {
  const [kafka, weir] = sides
  const pairs: { readonly kafka: BenchmarkMetrics; readonly weir: BenchmarkMetrics }[] = []
  for (let round = 0; round < (benchmark.isLong === true ? 1 : rounds); round++) {
    // Alternate the order, so that neither cluster always runs right after the other.
    const first = round % 2 === 0 ? kafka : weir
    const one = await benchmark.run(first)
    const other = await benchmark.run(first === kafka ? weir : kafka)
    pairs.push(first === kafka ? { kafka: one, weir: other } : { kafka: other, weir: one })
    report(
      `${benchmark.title}, round ${round + 1}: Kafka ${formatMetrics(pairs.at(-1)!.kafka)}; Weir ${formatMetrics(pairs.at(-1)!.weir)}`
    )
  }
  return benchmark.goals.map((goal) => {
    const of = (side: 'kafka' | 'weir') => pairs.map((pair) => pair[side][goal.key]!)
    const measured = spread(pairs.map((pair) => pair.weir[goal.key]! / Math.max(pair.kafka[goal.key]!, 1e-9)))
    const { ceiling = Infinity, ratio } = goal
    const hasRatio = 'least' in ratio ? measured.median >= ratio.least : measured.median <= ratio.most
    return {
      ...goal,
      title: benchmark.title,
      kafka: spread(of('kafka')),
      weir: spread(of('weir')),
      measured,
      rounds: pairs.length,
      met: hasRatio && median(of('weir')) <= ceiling
    }
  })
}

export function spread(values: readonly number[]): Spread {
  const sorted = [...values].sort((a, b) => a - b)
  return { min: sorted[0]!, median: median(values), max: sorted.at(-1)! }
}

function formatMetrics(figures: BenchmarkMetrics): string {
  return Object.entries(figures)
    .map(([key, value]) => `${key} ${Number(value.toPrecision(4))}`)
    .join(', ')
}
