// Tests the `weir group` commands: lag reporting, offset reset and deletion.

import { expect } from 'chai'

import { weirError } from '../../../../src/lib/base/error-code.ts'
import { addGroup } from '../../../../src/cli/commands/group.ts'
import { durationText } from '../../../../src/cli/output/group-text.ts'
import type { GroupDescription, GroupLag, GroupMember } from '../../../../src/client/types.ts'
import { FakeWeir, run } from './fake-process.ts'

const LISTING = { group: 'report', state: 'Stable', type: 'consumer', protocolType: 'consumer', coordinator: 2 }
const MEMBER: GroupMember = {
  memberId: 'm-1',
  instanceId: '',
  clientId: 'reporter',
  host: '10.0.0.3',
  topics: ['t'],
  partitions: []
}
const LAG: GroupLag = {
  topic: 't',
  partition: 0,
  offset: 50,
  logStartOffset: 10,
  highWatermark: 60,
  records: 10,
  behindMs: 90_000,
  memberId: 'm-1',
  error: undefined
}

function described(partitions: readonly Partial<GroupLag>[]): GroupDescription {
  return {
    ...LISTING,
    assignor: 'uniform',
    members: [MEMBER],
    partitions: partitions.map((one, partition) => ({ ...LAG, partition, ...one })),
    rebalances: [{ started: 0, durationMs: 42, cause: 'joined', memberId: 'm-1', members: 1 }]
  }
}

describe('weir group', () => {
  it('describe explains the lag state of each partition and never prints negative numbers', async () => {
    const group = described([
      {},
      { offset: 60, records: 0, behindMs: 0 },
      { offset: -1, records: 50 },
      { offset: 3, records: 50 },
      { offset: 70, records: 0, behindMs: 0 },
      {
        error: weirError('LEADER_NOT_AVAILABLE', 'no leader'),
        logStartOffset: -1,
        highWatermark: -1,
        records: -1,
        behindMs: -1
      }
    ])
    const weir = new FakeWeir({ describeGroup: () => Promise.resolve(group) })
    const { code, out } = await run([addGroup], ['group', 'describe', 'report'], { weir })
    expect(code).to.equal(0)
    const rows = out
      .split('\n')
      .filter((line) => line.startsWith('t '))
      .map((line) => line.split(/ {2,}/).slice(2))
    expect(rows).to.deep.equal([
      ['50', '60', '10', '90 s', 'behind', 'reporter', '10.0.0.3'],
      ['60', '60', '0', '-', 'idle', 'reporter', '10.0.0.3'],
      ['-', '60', '-', '-', 'no commit', 'reporter', '10.0.0.3'],
      ['3', '60', '50', '90 s', 'committed offset is below the log start offset by 7', 'reporter', '10.0.0.3'],
      ['70', '60', '0', '-', 'committed offset is above the high watermark by 10', 'reporter', '10.0.0.3'],
      ['50', '-', '-', '-', 'LEADER_NOT_AVAILABLE', 'reporter', '10.0.0.3']
    ])
    expect(out).to.match(/1970-01-01 00:00:00 +joined +42 ms/)
    const json = await run([addGroup], ['group', 'describe', 'report', '--format', 'json'], { weir })
    expect(json.json()).to.have.nested.property('partitions[3].state', 'before log start: 7 records gone')
    expect(json.json()).to.have.nested.property('partitions[5].error.code', 'LEADER_NOT_AVAILABLE')
  })

  it('reset shows the old and new offsets, and applies them only with --execute', async () => {
    const requests: unknown[] = []
    const weir = new FakeWeir({
      resetGroup: (...args) => {
        requests.push(args)
        const partitions = [{ topic: 't', partition: 0, oldOffset: 50, newOffset: 40, error: undefined }]
        return Promise.resolve({ partitions, members: [MEMBER] })
      }
    })
    const shown = await run([addGroup], ['group', 'reset', 'report', '--to', '-10', '--topic', 't:0'], { weir })
    expect(shown.out).to.match(/t +0 +50 +40/)
    expect(shown.err).to.contain('--execute').and.to.contain('reporter at 10.0.0.3')
    const done = await run([addGroup], ['group', 'reset', 'report', '--to', '@5', '--execute', '--format', 'json'], {
      weir
    })
    expect(done.json()).to.deep.include({ group: 'report', execute: true })
    expect(done.err).to.equal('')
    expect(requests).to.deep.equal([
      ['report', { shift: -10 }, { execute: false, partitions: [{ topic: 't', partition: 0 }] }],
      ['report', { timestamp: 5 }, { execute: false }],
      ['report', { timestamp: 5 }, { execute: true }]
    ])
    for (const wrong of ['later', '1.5', '--']) {
      expect((await run([addGroup], ['group', 'reset', 'report', `--to=${wrong}`], { weir })).code, wrong).to.equal(2)
    }
  })

  it('delete requires confirmation', async () => {
    const deleted: string[] = []
    const weir = new FakeWeir({
      describeGroup: () => Promise.resolve(described([{}, { offset: -1 }])),
      deleteGroup: (group) => {
        deleted.push(group)
        return Promise.resolve()
      }
    })
    const rejected = await run([addGroup], ['group', 'delete', 'report'], { weir })
    expect(rejected.code).to.equal(2)
    expect(rejected.err).to.contain('offsets of 1 partition').and.to.contain('--yes')
    expect(deleted).to.deep.equal([])
    expect((await run([addGroup], ['group', 'delete', 'report', '-y'], { weir })).code).to.equal(0)
    expect(deleted).to.deep.equal(['report'])
  })

  it('formats a duration in the largest unit with a value of at least 2', () => {
    expect([0, 1_999, 2_000, 119_999, 120_000, 7_200_000, 172_800_000].map(durationText)).to.deep.equal([
      '0 ms',
      '1999 ms',
      '2 s',
      '120 s',
      '2 min',
      '2 h',
      '2 d'
    ])
  })
})
