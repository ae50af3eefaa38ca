// Summarizes the rounds of `make bench-clients` as a Markdown table.

import { spread, type Spread } from '../kafka/benchmark.ts'
import { formatSpread } from '../kafka/results.ts'
import type { Timing } from './client.ts'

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

export function formatTable(clients: readonly ClientSummary[]): string {
  const cellsOf = ({ cpuMicrosPerRecord, recordsPerSecond: { max, median, min } }: LoadSummary) => [
    formatSpread({ min: min / 1000, median: median / 1000, max: max / 1000 }),
    formatSpread(cpuMicrosPerRecord)
  ]
  return [
    [
      'Client',
      'Produce, 1,000 records/s',
      'Client CPU, µs/record',
      'Consume, 1,000 records/s',
      'Client CPU, µs/record'
    ],
    [':--', '--:', '--:', '--:', '--:'],
    ...clients.map(({ client, consume, produce, version }) => [
      version === undefined ? `\`${client}\`` : `\`${client}\` ${version}`,
      ...cellsOf(produce),
      ...cellsOf(consume)
    ])
  ]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n')
}
