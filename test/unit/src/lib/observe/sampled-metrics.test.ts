// Tests the metrics that are read at each scrape: their text format, and the bookkeeping behind them.

import { expect } from 'chai'

import { BlockingTransactions } from '../../../../../broker/replica/status/blocking-transactions.ts'
import { TOPICS_MAX, TopicTraffic } from '../../../../../broker/replica/status/topic-traffic.ts'
import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { createMetrics } from '../../../../../src/lib/observe/metrics.ts'
import { RequestMetrics } from '../../../../../src/lib/observe/request-metrics.ts'
import { SAMPLED_METRICS } from '../../../../../src/lib/observe/sampled-metrics-table.ts'
import { Scrape } from '../../../../../src/lib/observe/scrape.ts'

describe('a scrape', () => {
  it('escapes label values, and omits metrics without samples', () => {
    const scrape = new Scrape([
      { name: 'weir_level', kind: 'gauge', help: 'Level.', labels: ['of'] },
      { name: 'weir_absent', kind: 'gauge', help: 'Absent.' }
    ])
    scrape.add('weir_level', 2, { of: 'a"} 1\nb\\' })
    expect(scrape.render().trim().split('\n')).to.deep.equal([
      '# HELP weir_level Level.',
      '# TYPE weir_level gauge',
      String.raw`weir_level{of="a\"} 1\\nb\\"} 2`
    ])
    expect(() => scrape.add('weir_unknown', 1)).to.throw('unknown metric weir_unknown')
    expect(() => scrape.add('weir_level', 1)).to.throw('needs the label of')
  })

  it('renders requests, errors and cumulative latency buckets', async () => {
    const metrics = createMetrics()
    const produce = new RequestMetrics(metrics, 'kafka').of('Produce')
    produce.record(0, 1)
    produce.record(0, 1.5)
    produce.record(ErrorCode.REQUEST_TIMED_OUT, 60_000)
    const labels = 'protocol="kafka",api="Produce"'
    expect((await metrics.render()).split('\n')).to.include.members([
      `weir_requests_total{${labels}} 3`,
      `weir_request_errors_total{${labels},error="REQUEST_TIMED_OUT"} 1`,
      `weir_request_ms_bucket{${labels},le="0.5"} 0`,
      `weir_request_ms_bucket{${labels},le="1"} 1`,
      `weir_request_ms_bucket{${labels},le="30000"} 2`,
      `weir_request_ms_bucket{${labels},le="+Inf"} 3`,
      `weir_request_ms_sum{${labels}} 60002.5`,
      `weir_request_ms_count{${labels}} 3`
    ])
  })
})

describe('bytes by topic', () => {
  const replica = (topic: string, producedBytes: number) => ({ topic, producedBytes, fetchedBytes: 0 })
  function produced(traffic: TopicTraffic, replicas: readonly ReturnType<typeof replica>[]): Record<string, number> {
    const scrape = new Scrape(SAMPLED_METRICS)
    traffic.report(scrape, replicas)
    const series = scrape.render().matchAll(/^weir_topic_produced_bytes_total\{topic="(.*)"\} (\d+)$/gm)
    return Object.fromEntries([...series].map(([, topic, bytes]) => [topic!, Number(bytes)]))
  }

  it('do not fall when a partition moves away, and disappear with the last one', () => {
    const traffic = new TopicTraffic()
    const staying = replica('a', 10)
    const leaving = replica('a', 5)
    expect(produced(traffic, [staying, leaving, replica('idle', 0)])).to.deep.equal({ a: 15 })
    staying.producedBytes++
    expect(produced(traffic, [staying])).to.deep.equal({ a: 16 })
    expect(produced(traffic, [])).to.deep.equal({})
    expect(produced(traffic, [replica('a', 2)])).to.deep.equal({ a: 2 })
  })

  it('sum the topics beyond the limit, until a series becomes free', () => {
    const traffic = new TopicTraffic()
    const replicas = Array.from({ length: TOPICS_MAX + 2 }, (_, index) => replica(`t${index}`, 1))
    const first = produced(traffic, replicas)
    expect(Object.keys(first)).to.have.length(TOPICS_MAX + 1)
    expect(first['(other)']).to.equal(2)
    replicas.at(-1)!.producedBytes += 7
    expect(produced(traffic, replicas.slice(1))).to.include({ '(other)': 2, [`t${TOPICS_MAX + 1}`]: 7 })
  })
})

describe('blocking transactions', () => {
  it('are timed while a leader has the same last stable offset below its high watermark', () => {
    const blocking = new BlockingTransactions()
    const replica = { role: 'leader' as 'leader' | 'follower', log: { highWatermark: 9, lastStableOffset: 9 } }
    const at = (...times: number[]) => times.map((nowMs) => blocking.longestMs([replica], nowMs))
    expect(at(0, 100)).to.deep.equal([0, 0])
    replica.log.highWatermark = 20
    expect(at(200, 500)).to.deep.equal([0, 300])
    replica.log.lastStableOffset = 15
    expect(at(600, 650)).to.deep.equal([0, 50])
    replica.role = 'follower'
    expect(at(700)).to.deep.equal([0])
  })
})
