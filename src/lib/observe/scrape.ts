// Collects the samples of one scrape, and renders them in the Prometheus text format. prom-client is not used for these
// metrics, because it retains every series that was ever set and cannot adopt the buckets of an existing histogram.

import { assert } from '../base/assert.ts'
import { printable } from '../base/printable.ts'
import type { MetricLabels, MetricSamples } from '../ports.ts'
import type { MetricRow } from './metrics-table.ts'

export class Scrape implements MetricSamples {
  readonly #families: ReadonlyMap<string, { readonly row: MetricRow; readonly lines: string[] }>

  constructor(rows: readonly MetricRow[]) {
    this.#families = new Map(rows.map((row) => [row.name, { row, lines: [] }]))
  }

  add(name: string, value: number, labels: MetricLabels = {}): void {
    const { row, lines } = this.#family(name)
    assert(row.kind !== 'histogram', () => `${name} is a histogram`)
    lines.push(line(name, pairsOf(row, labels), value))
  }

  addHistogram(name: string, counts: readonly number[], sum: number, labels: MetricLabels): void {
    const { row, lines } = this.#family(name)
    const bounds = [...(row.buckets ?? []), '+Inf']
    assert(counts.length === bounds.length, () => `${name} must have ${bounds.length} buckets`)
    const pairs = pairsOf(row, labels)
    let total = 0
    for (const [index, bound] of bounds.entries()) {
      total += counts[index]!
      lines.push(line(`${name}_bucket`, [...pairs, `le="${bound}"`], total))
    }
    lines.push(line(`${name}_sum`, pairs, sum), line(`${name}_count`, pairs, total))
  }

  /** Returns the metrics that have at least one sample. */
  render(): string {
    return [...this.#families.values()]
      .filter(({ lines }) => lines.length > 0)
      .map(
        ({ row: { name, help, kind }, lines }) => `\n# HELP ${name} ${help}\n# TYPE ${name} ${kind}\n${lines.join('')}`
      )
      .join('')
  }

  #family(name: string) {
    const family = this.#families.get(name)
    assert(family !== undefined, () => `unknown metric ${name}: define it in src/lib/observe/sampled-metrics-table.ts`)
    return family
  }
}

function pairsOf(row: MetricRow, labels: MetricLabels): string[] {
  return (row.labels ?? []).map((label) => {
    const text = labels[label]
    assert(text !== undefined, () => `${row.name} needs the label ${label}`)
    return `${label}="${printable(text).replaceAll(/["\\]/g, String.raw`\$&`)}"`
  })
}

function line(name: string, pairs: readonly string[], value: number): string {
  return `${name}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`} ${value}\n`
}
