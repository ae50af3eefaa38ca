// Tests the path from a benchmark's measurements through the stored results to the tables of the manual.

import { expect } from 'chai'
import { join } from 'node:path'

import { scratch } from '../../support/scratch.ts'
import { readResults } from '../../tools/bench/peers/kafka/results.ts'
import { readRuns, saveRun, toRunResult } from '../../tools/bench/stored-runs.ts'
import { comparisonTables } from './figures.ts'
import { describeSpan } from './figures-origins.ts'
import { figuresTable, readAllRuns } from './figures-tables.ts'

const ORIGIN = { code: 'commit abc1234', machine: '4 × Example, Node.js v22.0.0' }

describe('published figures', () => {
  const newDir = scratch('figures')

  it('show a stored measurement with its own origin, and keep the other benchmarks', () => {
    const file = join(newDir(), 'results/weir.json')
    const before = readAllRuns()
    for (const [benchmark, run] of Object.entries(before)) saveRun(file, benchmark, run)
    const measured = toRunResult([
      { figure: 'p50', key: 'unavailable p50', value: 12.3456, unit: 'ms', rounds: 77 },
      { figure: 'p99', key: 'unavailable p99', value: 4_567, unit: 'ms', remark: 'The drill failed.' },
      { figure: 'not published', value: 1, unit: 'ms' }
    ])
    saveRun(file, 'pause-leader', { ...ORIGIN, ...measured })
    expect(readRuns(file)).to.have.all.keys(Object.keys(before))
    expect(figuresTable('failover', readRuns(file)))
      .to.contain('| Leader paused | 77 | 12.3 | 4,570 |')
      .and.contain('- `pause-leader`: commit abc1234, on 4 × Example, Node.js v22.0.0')
      .and.contain('The drill failed.')
  })

  it('reject a run that lacks a value, rather than publish a gap', () => {
    const measured = toRunResult([{ figure: 'RSS', key: 'rss', value: NaN, unit: 'MiB' }])
    const runs = { ...readAllRuns(), groups: { ...ORIGIN, ...measured } }
    expect(() => figuresTable('memory', runs)).to.throw('groups have no value "rss"')
  })

  it('never lose a row of the comparison with Kafka', () => {
    const set = readResults()
    const results = set.results.filter(({ benchmark }) => benchmark !== 'rf3-default')
    expect(() => comparisonTables({ ...set, results })).to.throw('0 rounds of rf3-default')
  })

  it('mark exactly the losses', () => {
    const runs = readAllRuns()
    const rates = {
      'BullMQ, concurrency 1': 100,
      'Weir, 1 broker, concurrency 1': 200,
      'Weir, 3 replicas, concurrency 1': 50
    }
    const bullmq = { ...runs['bullmq']!, values: { ...runs['bullmq']!.values, ...rates } }
    expect(figuresTable('workers', { bullmq })).to.contain('| 100 | 200 (2) | 50 (**0.5**) |')
  })

  it('show the cost of record ids', () => {
    const rates = { 'with ids / without': 0.8, callers: 20_000, 'callers / BullMQ': 1.5 }
    const sizes = { ids: 10_000_000, 'table bytes': 50, 'rss bytes': 45, serves: 1.2, 'accepts ids': 8 }
    expect(figuresTable('record-ids', { 'record-ids': { ...ORIGIN, rounds: 11, values: { ...rates, ...sizes } } }))
      .to.contain('keeps **0.8** of its rate')
      .and.contain('With 10,000,000 ids, a killed broker serves after 1.2 s, and accepts ids after 8 s.')
      .and.contain('Rounds: 11, at commit abc1234')
  })

  it('say whether they come from different commits or machines', () => {
    expect(describeSpan([ORIGIN, ORIGIN])).to.contain('one commit and one machine')
    expect(describeSpan([ORIGIN, { ...ORIGIN, code: 'other' }])).to.contain('different commits**')
    expect(describeSpan([ORIGIN, { code: 'other', machine: 'other' }])).to.contain('different commits and machines')
  })
})
