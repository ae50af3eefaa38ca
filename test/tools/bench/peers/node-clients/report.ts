// Summarizes the rounds of `make bench-clients` for storage, and as a Markdown table.

import { code, table } from '../../../../system/docs/markdown.ts'
import type { RunResult } from '../../stored-runs.ts'
import { spread, type Spread } from '../kafka/benchmark.ts'
import { formatSpread } from '../kafka/results.ts'
import type { Timing } from './client.ts'

const LOADS = ['produce', 'consume'] as const

export interface ClientRounds {
  readonly client: string
  readonly produce: Timing[]
  readonly consume: Timing[]
}

type LoadSummary = Readonly<Record<keyof Timing, Spread>>

export interface ClientSummary {
  readonly client: string
  /** Undefined for Weir's SDK. */
  readonly version: string | undefined
  readonly produce: LoadSummary
  readonly consume: LoadSummary
}

export function summarize({ client, consume, produce }: ClientRounds, version: string | undefined): ClientSummary {
  return { client, version, produce: summarizeLoad(produce), consume: summarizeLoad(consume) }
}

function summarizeLoad(rounds: readonly Timing[]): LoadSummary {
  return {
    recordsPerSecond: spread(rounds.map(({ recordsPerSecond }) => recordsPerSecond)),
    cpuMicrosPerRecord: spread(rounds.map(({ cpuMicrosPerRecord }) => cpuMicrosPerRecord))
  }
}

export function toRunResult(clients: readonly ClientSummary[], rounds: number): RunResult {
  const versions = clients.flatMap(({ client, version }) => (version === undefined ? [] : `${client} ${version}`))
  const values = clients.flatMap((summary) =>
    LOADS.flatMap((load) => [
      [`${summary.client} ${load} rate`, summary[load].recordsPerSecond] as const,
      [`${summary.client} ${load} cpu`, summary[load].cpuMicrosPerRecord] as const
    ])
  )
  return {
    rounds,
    values: Object.fromEntries(values),
    remark: `Clients: ${versions.join(', ')}.`
  }
}

export function formatTable({ values }: RunResult): string {
  const clients = new Set(Object.keys(values).map((key) => key.split(' ')[0]!))
  const cellsOf = (prefix: string) => {
    const { max, median, min } = values[`${prefix} rate`] as Spread
    return [{ min: min / 1000, median: median / 1000, max: max / 1000 }, values[`${prefix} cpu`] as Spread].map(
      formatSpread
    )
  }
  return table(
    [
      'Client',
      'Produce, 1,000 records/s',
      'Client CPU, µs/record',
      'Consume, 1,000 records/s',
      'Client CPU, µs/record'
    ],
    [...clients].map((client) => [code(client), ...LOADS.flatMap((load) => cellsOf(`${client} ${load}`))])
  )
}
