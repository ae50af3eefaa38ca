// Tests that the faults of the `disk-fault` drill change data, that its matrix is complete, and that its checks can fail.

import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { changeDisk, readDisk } from '../../../../src/cli/local/node-files.ts'
import { ExpectedLog, type LogRecord } from '../../../../src/drill/disk-fault/expected-log.ts'
import { FaultMatrix, type FaultyReplica, type TopicKind } from '../../../../src/drill/disk-fault/fault-matrix.ts'
import { changeOf, stillFlipped, type DiskChange } from '../../../../src/drill/disk-fault/file-faults.ts'
import { scratch } from '../../../support/scratch.ts'

const imageOf = (files: Record<string, string>) =>
  new Map(Object.entries(files).map(([path, text]) => [path, Buffer.from(text)]))

describe('the faults of the disk-fault drill', () => {
  const makeDir = scratch('drill-faults')

  it('change data, never padding or preallocated space', () => {
    const current = imageOf({ file: 'first'.padEnd(4096, '\0') + 'again'.padEnd(4096, '\0') })
    const random = seededRandom(1)
    for (const fault of ['flip', 'truncate'] as const) {
      for (let run = 0; run < 50; run++) {
        const { writes } = changeOf(fault, 'file', { current, earlier: [] }, random) as DiskChange
        const position = current.get('file')!.findIndex((byte, at) => byte !== writes.get('file')![at])
        expect(position % 4096).to.be.within(0, 4)
      }
    }
  })

  it('are recognized until the file is repaired', () => {
    const current = imageOf({ file: 'text' })
    const flip = changeOf('flip', 'file', { current, earlier: [] }, seededRandom(1)) as DiskChange
    expect(stillFlipped([flip], (path) => flip.writes.get(path))).to.deep.equal(['file'])
    expect(stillFlipped([flip], (path) => current.get(path))).to.deep.equal([])
  })

  it('are not applicable if they would change only zeros', () => {
    const disk = { current: imageOf({ file: 'a', zeros: '\0\0' }), earlier: [imageOf({ file: 'a\0' }), imageOf({})] }
    expect(changeOf('roll back', 'file', disk, seededRandom(1))).to.equal('no earlier version differs')
    expect(changeOf('flip', 'zeros', disk, seededRandom(1))).to.equal('it holds no data')
  })

  it("roll back a whole disk, except the node's configuration", () => {
    const dir = makeDir()
    const node = { dir, configFile: join(dir, 'config.json'), logFile: join(dir, 'log') }
    for (const name of ['config.json', 'new']) writeFileSync(join(dir, name), 'text')
    const old = imageOf({ 't-0/old': 'text' })
    changeDisk(
      node,
      changeOf('roll back', '', { current: readDisk(node), earlier: [old] }, seededRandom(1)) as DiskChange
    )
    expect(readDisk(node)).to.deep.equal(old)
    expect(readdirSync(dir)).to.have.members(['config.json', 't-0'])
  })

  it('cover every listed kind of file once, including unknown kinds, and skip trimmed segments', () => {
    const segment = (offset: number) => `t-0/${String(offset).padStart(20, '0')}.log`
    const paths = [segment(0), segment(10), segment(20), 't-0/novel', 'shared']
    const version = (text: string) => imageOf(Object.fromEntries(paths.map((path) => [path, text])))
    const replicas: FaultyReplica[] = [{ dir: 't-0', topic: 'plain', role: 'leader', logStartOffset: 10 }]
    const outage = { stop: 'kill', replicas, current: version('new'), earlier: [version('old')] } as const
    const matrix = new FaultMatrix()
    const changes = Array.from({ length: 30 }, (_, trial) => matrix.plan({ ...outage, trial }, seededRandom(trial)))
    expect(changes.flat().map(({ path }) => path)).to.have.members(
      ['', 't-0/', ...paths.slice(1)].flatMap((path) => [path, path, path, path])
    )
    expect(matrix.cells.map(({ trial }) => trial))
      .to.have.length(24)
      .and.not.include(undefined)
  })
})

describe('the checks of the disk-fault drill', () => {
  const record = (offset: number, key: string, value: string | null) => ({ offset, key, value, timestamp: 1 })
  const old = record(0, 'a', '1')
  const latest = record(1, 'a', '2')
  const deleted = record(2, 'b', '3')
  const tombstone = record(3, 'b', null)
  const all = [old, latest, deleted, tombstone]
  const cases: readonly (readonly [string, TopicKind, readonly LogRecord[], readonly string[]])[] = [
    ['accept a complete log', 'plain', all, []],
    ['accept a compacted log', 'compacted', [latest], []],
    ["accept a coordinator's new record", 'internal', [latest, record(5, 'c', '4')], []],
    ['find a missing record', 'plain', all.slice(1), ['ackedLost']],
    ['find a moved record', 'plain', [old, latest, deleted, record(259, 'b', null)], ['corrupt', 'ackedLost']],
    ['find a repeated record', 'plain', [old, ...all], ['corrupt']],
    ['find an altered record', 'internal', [record(1, 'a', '9')], ['corrupt']],
    ['find an aborted record', 'transactional', [...all, record(4, 'c', '4')], ['abortedVisible']],
    ['find an outdated value', 'compacted', [old], ['ackedLost']],
    ['find a deleted key that has returned', 'compacted', [latest, deleted], ['ackedLost']]
  ]
  for (const [title, topicKind, found, expected] of cases) {
    it(title, () => {
      const log = new ExpectedLog('t', 0, topicKind)
      for (const one of all) log.commit(one)
      log.abort(4)
      expect(log.compare(found).map(({ kind }) => kind)).to.deep.equal(expected)
    })
  }
})

describe('a flipped entry count in a checkpoint', () => {
  it('is repaired once the file has that many entries', () => {
    const path = 't-0/leader-epoch-checkpoint'
    const flipped = '0\n3\n0 1\n3 35\n'
    const writes = new Map([[path, Buffer.from(flipped)]])
    const changes = [{ fault: 'flip', path, removes: false, writes, description: '' }] as const
    expect(stillFlipped(changes, () => Buffer.from(flipped))).to.deep.equal([path])
    expect(stillFlipped(changes, () => Buffer.from(`${flipped}5 44\n`))).to.deep.equal([])
  })
})
