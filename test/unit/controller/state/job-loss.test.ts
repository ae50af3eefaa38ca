// Tests how losses of jobs are stored, merged, limited and acknowledged.

import { expect } from 'chai'

import { dataLosses } from '../../../../src/lib/metadata/data-loss.ts'
import { jobLosses, type JobLossReport } from '../../../../src/lib/metadata/job-loss.ts'
import { decodeSnapshot, encodeSnapshot } from '../../../../src/lib/metadata/snapshot.ts'
import { StateCluster } from './cluster.ts'

const LOSS = { partition: 0, group: 'a:b c', fromOffset: 10, toOffset: 20, cause: 'deleted' } as const

describe('job loss records', () => {
  let cluster: StateCluster
  beforeEach(() => {
    cluster = new StateCluster().brokers(1).topic([1])
  })

  function report(loss: Partial<JobLossReport> = {}): void {
    const broker = { brokerId: 1, brokerEpoch: cluster.image.brokers.get(1)!.epoch }
    cluster.run({ kind: 'recordJobLoss', ...broker, topicId: cluster.topicId(), ...LOSS, ...loss })
  }
  const acknowledge = (group?: string) => cluster.run({ kind: 'acknowledgeJobLosses', group }).acknowledged
  const stored = () => jobLosses(decodeSnapshot(encodeSnapshot(cluster.image), 9))
  const open = () => stored().flatMap((loss) => (loss.acknowledged ? [] : [[loss.fromOffset, loss.toOffset]]))

  it('survives a snapshot, and permits no truncation', () => {
    report()
    expect(stored()).to.deep.equal([{ ...LOSS, topic: 't', topicId: cluster.topicId(), acknowledged: false }])
    expect(dataLosses(cluster.image)).to.deep.equal([])
  })

  it('widens an open loss, and does not hide a new one inside an acknowledged range', () => {
    report()
    report({ fromOffset: 30, toOffset: 40 })
    expect(open()).to.deep.equal([[10, 40]])
    expect([acknowledge('other'), acknowledge(LOSS.group)]).to.deep.equal([0, 1])
    report({ fromOffset: 25, toOffset: 26 })
    expect(open()).to.deep.equal([[25, 26]])
  })

  it('does not report abandoned jobs again when their queue misses them', () => {
    report({ cause: 'abandoned' })
    acknowledge()
    report()
    expect(open()).to.deep.equal([])
  })

  it('summarizes the losses beyond its limit, and evicts only acknowledged ones', () => {
    const reportLong = (index: number) => report({ group: String(index).padEnd(32_767, 'g') })
    for (let index = 0; index < 60; index++) reportLong(index)
    expect(stored().map(({ topic }) => topic)).to.deep.equal(['*', ...Array<string>(51).fill('t')])
    acknowledge()
    reportLong(60)
    expect(stored().map(({ topic }) => topic)).to.deep.equal(['t'])
  })
})
