// Generates the comparison with Kafka in the README and docs/reference/figures.md from the stored results.

import { isHigherBetter, spread, type BenchmarkResult } from '../../tools/bench/peers/kafka/benchmark.ts'
import { IS_SMOKE } from '../../tools/bench/peers/kafka/options.ts'
import { HEADLINES, PUBLISHED, type PublishedRow } from '../../tools/bench/peers/kafka/published.ts'
import { formatNumber, formatSpread, readResults, type ResultSet } from '../../tools/bench/peers/kafka/results.ts'
import { code, table } from './markdown.ts'

const ROUNDS_MIN = IS_SMOKE ? 1 : 3

/** Throws unless the result has enough rounds to be published. */
export function resultOf({ results }: ResultSet, benchmark: string, key: string): BenchmarkResult {
  const found = results.find((result) => result.benchmark === benchmark && result.key === key)
  if (found !== undefined && found.rounds >= ROUNDS_MIN) return found
  throw new Error(
    `kafka.json has ${found?.rounds ?? 0} rounds of ${benchmark} (${key}), but needs ${ROUNDS_MIN}: ` +
      `run make bench-kafka STORE=1 ONLY=${benchmark}`
  )
}

export function isWorse(result: BenchmarkResult): boolean {
  return isHigherBetter(result) ? result.measured.median < 1 : result.measured.median > 1
}

export function headlineTable(): string {
  const set = readResults()
  const rows = HEADLINES.map(({ benchmark, key, label, unit }) => {
    const result = resultOf(set, benchmark, key)
    const values = [result.weir, result.reference].map(({ median }) => `${formatNumber(median)} ${unit}`)
    return [label, ...values, formatRatio(result)]
  })
  return `${table(['Benchmark', 'Weir', 'Kafka', 'Weir ÷ Kafka'], rows)}\n\n${summarize(set)}`
}

export function comparisonTables(set = readResults()): string {
  const rows = PUBLISHED.map(({ benchmark, cpuKey, key, label, unit }) => {
    const result = resultOf(set, benchmark, key)
    const cpu = cpuKey === undefined ? '' : formatRatio(resultOf(set, benchmark, cpuKey))
    const values = [result.weir, result.reference].map(formatSpread)
    return [`${label} (${code(benchmark)}), ${unit}`, ...values, formatRatio(result), cpu]
  })
  const head = ['Benchmark', 'Weir', 'Kafka', 'Weir ÷ Kafka', 'Server CPU per record, Weir ÷ Kafka']
  return [summarize(set), table(head, rows), limitTable(set), describeWarmUps(set)].join('\n\n')
}

function limitTable(set: ResultSet): string {
  const rows = PUBLISHED.flatMap(({ benchmark, key, label, unit }) => {
    const { limit, reference, weir } = resultOf(set, benchmark, key)
    if (limit === undefined) return []
    const shares = [weir, reference].map(({ median }) => `${Math.round((100 * median) / limit.median)} %`)
    return [[label, `${formatSpread(limit)} ${unit}`, ...shares]]
  })
  return table(['Benchmark', 'Raw limit', 'Weir reaches', 'Kafka reaches'], rows)
}

function summarize(set: ResultSet): string {
  const published = ({ benchmark, key }: PublishedRow) => resultOf(set, benchmark, key)
  const { min, max } = spread(PUBLISHED.map((row) => published(row).rounds))
  const losses = PUBLISHED.filter((row) => isWorse(published(row)))
  const names = [...new Set(losses.map(({ benchmark }) => code(benchmark)))].join(', ')
  return (
    `Medians and ranges of ${min === max ? max : `${min} to ${max}`} rounds, at ${set.code}, on ${set.machine}.\n` +
    `Weir is worse in ${losses.length} of all ${PUBLISHED.length} rows${names === '' ? '' : `: ${names}`}.`
  )
}

function describeWarmUps({ traces }: ResultSet): string {
  const published = traces.filter(({ benchmark }) => PUBLISHED.some((row) => row.benchmark === benchmark))
  const unsteady = new Set(
    published.filter(({ isSteady }) => !isSteady).map(({ benchmark, side }) => `${code(benchmark)} on ${side}`)
  )
  return unsteady.size === 0
    ? 'Every warm-up reached a steady state.'
    : `These runs did not reach a steady state: ${[...unsteady].join(', ')}.`
}

function formatRatio(result: BenchmarkResult): string {
  const ratio = formatSpread(result.measured)
  return isWorse(result) ? `**${ratio}, worse**` : ratio
}
