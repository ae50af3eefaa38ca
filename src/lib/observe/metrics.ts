// Implements the Metrics port with prom-client. Exposes the metrics of both tables and Node.js process metrics.

import { assert } from '../base/assert.ts'
import { printableLines } from '../base/printable.ts'
import type { Metrics, MetricSamples } from '../ports.ts'
import { Histogram } from './histogram.ts'
import { METRICS, type MetricRow } from './metrics-table.ts'
import { SAMPLED_METRICS } from './sampled-metrics-table.ts'
import { Scrape } from './scrape.ts'
import { collectDefaultMetrics, Counter, Gauge, Registry } from './prometheus-package.ts'

/** The sampling interval for event loop delay. It is short enough to detect stalls, but cheap on an idle node. */
const LOOP_SAMPLING_MS = 20

export interface RenderedMetrics extends Metrics {
  /** Returns all metrics in the Prometheus text format. */
  render(): Promise<string>
  readonly contentType: string
}

/** Creates a separate registry on each call, because a process may run several nodes. Only tests pass `rows`. */
export function createMetrics(rows: readonly MetricRow[] = METRICS): RenderedMetrics {
  return new PrometheusMetrics(rows)
}

/** Increments are passed to prom-client only on a scrape, because its `inc` is too slow to call for every batch. */
interface BufferedCounter {
  readonly counter: Counter
  pending: number
}

class PrometheusMetrics implements RenderedMetrics {
  readonly #registry = new Registry()
  readonly #counters = new Map<string, BufferedCounter>()
  readonly #gauges = new Map<string, Gauge>()
  readonly #histograms = new Map<string, Histogram>()
  readonly #scrapedRows = [...SAMPLED_METRICS]
  readonly #samplers: ((samples: MetricSamples) => void)[] = []
  #watchesProcess = false

  constructor(rows: readonly MetricRow[]) {
    const names = new Set<string>()
    for (const row of rows) {
      assert(!names.has(row.name), `metric ${row.name} must be defined only once`)
      names.add(row.name)
      this.#register(row)
    }
  }

  get contentType(): string {
    return this.#registry.contentType
  }

  count(name: string, by = 1): void {
    assert(by >= 0 && by < Infinity, 'a counter increment must be finite and must not be negative')
    find(this.#counters, 'counter', name).pending += by
  }
  gauge(name: string, value: number | undefined, labels: Readonly<Record<string, string>> = {}): void {
    const gauge = find(this.#gauges, 'gauge', name)
    // The Prometheus text format can escape only quotes, backslashes and line feeds.
    const escaped = Object.fromEntries(Object.entries(labels).map(([label, text]) => [label, printableLines(text)]))
    if (value === undefined) gauge.remove(escaped)
    else gauge.set(escaped, value)
  }

  observe(name: string, value: number): void {
    assert(Number.isFinite(value), 'an observed value must be finite')
    find(this.#histograms, 'histogram', name).observe(value)
  }

  onScrape(sample: (samples: MetricSamples) => void): void {
    this.#samplers.push(sample)
  }

  async render(): Promise<string> {
    // Collection of process metrics starts with the first scrape.
    if (!this.#watchesProcess) {
      this.#watchesProcess = true
      collectDefaultMetrics({
        register: this.#registry,
        prefix: 'weir_',
        eventLoopMonitoringPrecision: LOOP_SAMPLING_MS
      })
    }
    for (const buffered of this.#counters.values()) {
      buffered.counter.inc(buffered.pending)
      buffered.pending = 0
    }
    const scrape = new Scrape(this.#scrapedRows)
    for (const [name, { counts, sum }] of this.#histograms) scrape.addHistogram(name, counts, sum, {})
    for (const sample of this.#samplers) sample(scrape)
    return (await this.#registry.metrics()) + scrape.render()
  }

  #register(row: MetricRow): void {
    const settings = { name: row.name, help: row.help, registers: [this.#registry] }
    switch (row.kind) {
      case 'counter':
        this.#counters.set(row.name, { counter: new Counter(settings), pending: 0 })
        break
      case 'gauge':
        this.#gauges.set(row.name, new Gauge({ ...settings, labelNames: row.labels ?? [] }))
        break
      case 'histogram': {
        assert(row.buckets !== undefined, `histogram ${row.name} must define buckets`)
        this.#histograms.set(row.name, new Histogram(row.buckets))
        this.#scrapedRows.push(row)
        break
      }
    }
  }
}

function find<T>(metrics: ReadonlyMap<string, T>, kind: MetricRow['kind'], name: string): T {
  const found = metrics.get(name)
  assert(found !== undefined, () => `unknown ${kind} ${name}: define it in src/lib/observe/metrics-table.ts`)
  return found
}
