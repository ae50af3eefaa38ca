// Tests the metric definitions, the Prometheus output, and the rejection of unknown names.

import { expect } from 'chai'
import { readFileSync } from 'node:fs'

import { createMetrics } from '../../../../../src/lib/observe/metrics.ts'
import { METRICS, type MetricRow } from '../../../../../src/lib/observe/metrics-table.ts'
import { SAMPLED_METRICS } from '../../../../../src/lib/observe/sampled-metrics-table.ts'
import { repoPath, sourceFiles } from '../../../../support/paths.ts'

const ROWS: readonly MetricRow[] = [
  { name: 'weir_things_total', kind: 'counter', help: 'Things.' },
  { name: 'weir_level', kind: 'gauge', help: 'Level.' },
  { name: 'weir_wait_ms', kind: 'histogram', help: 'Wait.', buckets: [1, 10] }
]

describe('createMetrics', () => {
  it('renders counters, gauges and histograms', async () => {
    const metrics = createMetrics(ROWS)
    metrics.count('weir_things_total')
    metrics.count('weir_things_total', 4)
    metrics.gauge('weir_level', 9)
    metrics.gauge('weir_level', -2.5)
    metrics.observe('weir_wait_ms', 0.5)
    metrics.observe('weir_wait_ms', 5)
    metrics.observe('weir_wait_ms', 50)
    const lines = (await metrics.render()).split('\n')
    expect(lines).to.include.members([
      '# HELP weir_things_total Things.',
      '# TYPE weir_things_total counter',
      'weir_things_total 5',
      'weir_level -2.5',
      'weir_wait_ms_bucket{le="1"} 1',
      'weir_wait_ms_bucket{le="10"} 2',
      'weir_wait_ms_bucket{le="+Inf"} 3',
      'weir_wait_ms_sum 55.5',
      'weir_wait_ms_count 3'
    ])
    expect(metrics.contentType).to.match(/^text\/plain/)
  })

  it('includes the CPU, memory and event loop delay of the process', async () => {
    const metrics = createMetrics()
    await metrics.render()
    const text = await metrics.render()
    for (const name of [
      'weir_process_cpu_seconds_total',
      'weir_process_resident_memory_bytes',
      'weir_nodejs_eventloop_lag_p99_seconds'
    ]) {
      expect(text).to.match(new RegExp(`^${name} \\S+$`, 'm'))
    }
  })

  it('includes the number of open files and its limit on Linux', async function () {
    if (process.platform !== 'linux') this.skip()
    const text = await createMetrics().render()
    for (const name of ['weir_process_open_fds', 'weir_process_max_fds']) {
      expect(text).to.match(new RegExp(`^${name} [1-9]`, 'm'))
    }
  })

  it('initializes every metric to zero, so that alerts detect the first increment', async () => {
    const text = await createMetrics().render()
    for (const { name, kind, labels } of METRICS) {
      if (labels !== undefined) continue
      expect(text, name).to.match(new RegExp(`^${name}${kind === 'histogram' ? '_count' : ''} 0$`, 'm'))
    }
  })

  it('rejects an unknown name, or a name of the wrong kind', () => {
    const metrics = createMetrics(ROWS)
    expect(() => {
      metrics.count('weir_unknown_total')
    }).to.throw('unknown counter weir_unknown_total')
    expect(() => {
      metrics.count('weir_level')
    }).to.throw('unknown counter weir_level')
    expect(() => {
      metrics.gauge('weir_things_total', 1)
    }).to.throw('unknown gauge weir_things_total')
    expect(() => {
      metrics.observe('weir_level', 1)
    }).to.throw('unknown histogram weir_level')
    expect(() => createMetrics([...ROWS, ...ROWS])).to.throw('defined only once')
  })

  it('keeps the metrics of two nodes in one process separate', async () => {
    const one = createMetrics(ROWS)
    const other = createMetrics(ROWS)
    one.count('weir_things_total')
    expect(await other.render()).to.include('weir_things_total 0')
  })
})

describe('the metrics table', () => {
  it('follows the naming conventions', () => {
    for (const row of [...METRICS, ...SAMPLED_METRICS]) {
      expect(row.name).to.match(/^weir_[a-z0-9]+(_[a-z0-9]+)*$/)
      expect(row.name.endsWith('_total'), row.name).to.equal(row.kind === 'counter')
      expect(row.help, row.name).to.match(/^[A-Z].*[.]$/)
      expect(row.buckets !== undefined, row.name).to.equal(row.kind === 'histogram')
    }
    for (const row of METRICS) expect(row.labels === undefined || row.kind === 'gauge', row.name).to.equal(true)
    for (const { buckets = [] } of METRICS) {
      expect(buckets).to.deep.equal([...new Set(buckets)].sort((a, b) => a - b))
    }
  })

  it('defines exactly the metrics that the servers use', () => {
    const used = new Set<string>()
    for (const file of sourceFiles().filter((name) => /^(src|broker|controller)\//.test(name))) {
      // Skip the files that define the metrics. Also skip the benchmarks, which read prom-client's metrics from other
      // processes.
      if (file.endsWith('metrics-table.ts') || file.startsWith('src/cli/bench/')) continue
      for (const [name] of readFileSync(repoPath(file), 'utf8').matchAll(/(?<=')weir_[a-z0-9_]+[a-z0-9](?=')/g)) {
        used.add(name)
      }
    }
    expect([...used].sort()).to.deep.equal([...METRICS, ...SAMPLED_METRICS].map((row) => row.name).sort())
  })
})
