// Tests how `weir partition list --compaction` reports the compaction progress of each leader.

import { expect } from 'chai'

import { WeirError, fault } from '../../../../src/lib/base/error-code.ts'
import { addPartition } from '../../../../src/cli/commands/partition.ts'
import type { CompactionProgress, LogDirDescription } from '../../../../src/client/types.ts'
import { FakeWeir, run } from './fake-process.ts'

const PROGRESS: CompactionProgress = { compactedOffset: 70, dirtyBytes: 2048, running: false, failure: '' }

function listing(topic: string, partition: number, leader: number) {
  return { topic, partition, leader, leaderEpoch: 1, partitionEpoch: 1, replicas: [1, 2, 3], isr: [1, 2, 3] }
}

function logDir(...compactions: readonly (CompactionProgress | null)[]): LogDirDescription {
  return {
    path: '/data',
    totalBytes: -1,
    usableBytes: -1,
    replicas: compactions.map((compaction, partition) => ({
      topic: 'a',
      partition,
      sizeBytes: 5000,
      offsetLag: 0,
      compaction
    }))
  }
}

describe('weir partition list --compaction', () => {
  it('shows the progress reported by each leader and skips leaders that do not respond', async () => {
    const weir = new FakeWeir({
      listPartitions: () =>
        Promise.resolve([
          listing('a', 0, 1),
          listing('a', 1, 2),
          listing('a', 2, 3),
          listing('a', 3, -1),
          listing('a', 4, 1)
        ]),
      describeLogDir: (id) => {
        if (id === 3) return Promise.reject(new WeirError(fault('REQUEST_TIMED_OUT', 'no response')))
        return Promise.resolve(logDir({ ...PROGRESS, running: id === 1 }, { ...PROGRESS, failure: 'disk full' }, null))
      }
    })
    const ran = await run([addPartition], ['partition', 'list', '--compaction'], { weir })
    expect(ran.err).to.equal('failed to get compaction progress from broker 3: no response\n')
    expect(ran.out.split('\n').map((line) => line.replaceAll(/ +/g, ' '))).to.deep.equal([
      'TOPIC PARTITION LEADER COMPACTED TO TO COMPACT STATE',
      'a 0 1 70 2.0 KiB compacting',
      'a 1 2 70 2.0 KiB failed: disk full',
      ''
    ])
    const machine = await run([addPartition], ['partition', 'list', '--compaction', '--format', 'json'], { weir })
    expect(machine.json()).to.deep.equal({
      partitions: [
        { topic: 'a', partition: 0, leader: 1, ...PROGRESS, running: true },
        { topic: 'a', partition: 1, leader: 2, ...PROGRESS, failure: 'disk full' }
      ]
    })
  })
})
