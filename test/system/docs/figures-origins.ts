// Says where published benchmark results come from: their rounds, commits and machines.

import type { Origin } from '../../tools/bench/peers/kafka/results.ts'
import type { StoredRun } from '../../tools/bench/stored-runs.ts'
import { code } from './markdown.ts'

const distinct = (values: readonly string[]) => [...new Set(values)]
const formatOrigin = (origin: Origin) => `${origin.code}, on ${origin.machine}`

/** Returns the lines below one table. If its benchmarks have different origins, each origin names its benchmarks. */
export function describeOrigins(runs: ReadonlyMap<string, StoredRun>): string {
  const counts = [...runs.values()].map(({ rounds }) => rounds)
  const rounds = distinct([Math.min(...counts), Math.max(...counts)].map(String)).join('–')
  const origins = distinct([...runs.values()].map(formatOrigin))
  if (origins.length === 1) return `Rounds: ${rounds}, at ${origins[0]}.`
  const items = origins.map((origin) => {
    const benchmarks = [...runs].filter(([, run]) => formatOrigin(run) === origin).map(([name]) => code(name))
    return `- ${benchmarks.join(', ')}: ${origin}`
  })
  return `Rounds: ${rounds}.\n\n${items.join('\n')}`
}

/** Returns whether all results on the page can be compared with each other, as a sentence. */
export function describeSpan(origins: readonly Origin[]): string {
  const commits = distinct(origins.map((origin) => origin.code))
  const machines = distinct(origins.map(({ machine }) => machine))
  const differing = [...(commits.length > 1 ? ['commits'] : []), ...(machines.length > 1 ? ['machines'] : [])]
  if (differing.length === 0) return 'All results come from one commit and one machine.'
  return `**These results come from different ${differing.join(' and ')}**, so compare values only within a row.`
}
