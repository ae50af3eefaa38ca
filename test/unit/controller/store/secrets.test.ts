// Tests that the secrets in a controller's files reach neither other users of the host nor `weir log dump`.

import { expect } from 'chai'
import { chmodSync, mkdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { SnapshotFiles } from '../../../../controller/store/snapshot-files.ts'
import { dumpFile } from '../../../../src/cli/log/log-dump.ts'
import { encodeSnapshot } from '../../../../src/metadata/snapshot.ts'
import { levelStore } from '../../../../src/os/level-kv.ts'
import { nodeDisk } from '../../../../src/os/node-disk.ts'
import { encodeSnapshotFile } from '../../../../src/storage/metadata-snapshot.ts'
import { makeTempDir } from '../../../support/paths.ts'
import { EACH_KIND, replayed } from '../../src/metadata/samples.ts'

describe("the secrets in a controller's files", () => {
  let temp: ReturnType<typeof makeTempDir>
  beforeEach(() => {
    temp = makeTempDir('secrets')
  })
  afterEach(() => temp.remove())

  it('are hidden from other users, also in the directories of an earlier release', async () => {
    const dirs = [join(temp.path, 'log'), join(temp.path, 'snapshots')] as const
    for (const dir of dirs) {
      mkdirSync(dir)
      chmodSync(dir, 0o775)
    }
    await (await levelStore(dirs[0])).close()
    await SnapshotFiles.open(nodeDisk(), dirs[1])
    expect(dirs.map((dir) => statSync(dir).mode & 0o777)).to.deep.equal([0o770, 0o770])
  })

  it('are omitted from a dump', () => {
    const path = join(temp.path, 'snapshot')
    const data = encodeSnapshot(replayed(EACH_KIND))
    writeFileSync(path, Buffer.concat(encodeSnapshotFile({ index: 1, term: 1, data })))
    expect(JSON.stringify([...dumpFile(path, 'metadata', true)]))
      .to.include('kafka:9092')
      .and.not.include('hunter2')
  })
})
