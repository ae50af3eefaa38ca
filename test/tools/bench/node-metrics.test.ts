// Tests the parsing of a node's /metrics output, including real output of the metrics registry.

import { expect } from 'chai'

import { parseNodeMetrics } from '../../../src/cli/bench/node-metrics.ts'
import { createMetrics } from '../../../src/lib/observe/metrics.ts'

describe('parseNodeMetrics', () => {
  it('reads the CPU time and memory from real metrics output', async () => {
    const figures = parseNodeMetrics('broker 1', await createMetrics().render())
    expect(figures.node).to.equal('broker 1')
    expect(figures.cpuSeconds).to.be.at.least(0)
    expect(figures.rssBytes).to.be.above(1_000_000)
  })

  it('subtracts the sampling interval from the event loop delay, and accepts labels', () => {
    const text =
      'weir_process_cpu_seconds_total{a="b c"} 1.5\nweir_process_resident_memory_bytes 10\n' +
      'weir_nodejs_eventloop_lag_p99_seconds 0.0305\n'
    expect(parseNodeMetrics('x', text)).to.deep.equal({
      node: 'x',
      cpuSeconds: 1.5,
      rssBytes: 10,
      loopDelayP99Ms: 10.5
    })
    expect(parseNodeMetrics('x', text.replace('0.0305', '0.0199')).loopDelayP99Ms).to.equal(0)
  })

  it('returns NaN for a missing metric', () => {
    expect(Number.isNaN(parseNodeMetrics('x', '').cpuSeconds)).to.equal(true)
  })
})
