// Tests that the secrets in a controller's files reach neither other users of the host nor `weir log dump`.

import { expect } from 'chai'
import { chmodSync, mkdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { openMemberStore } from '../../../../controller/quorum/quorum-members.ts'
import { seededRandom } from '../../../../src/base/seeded-random.ts'
import { dumpFile } from '../../../../src/cli/log/log-dump.ts'
import type { ControllerConfig } from '../../../../src/config/keys.ts'
import { encodeRecords, joinRecords } from '../../../../src/metadata/codec.ts'
import { withoutMirrorSecrets } from '../../../../src/metadata/mirror-records.ts'
import type { MetadataRecord } from '../../../../src/metadata/records.ts'
import { encodeSnapshot } from '../../../../src/metadata/snapshot.ts'
import { levelStore } from '../../../../src/os/level-kv.ts'
import { nodeDisk } from '../../../../src/os/node-disk.ts'
import type { Ports } from '../../../../src/ports.ts'
import { encodeSnapshotFile } from '../../../../src/storage/metadata-snapshot.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { makeTempDir } from '../../../support/paths.ts'
import { filesWith } from '../../../support/search-files.ts'
import { EACH_KIND, replayed } from '../../src/metadata/samples.ts'

describe("the secrets in a controller's files", () => {
  let temp: ReturnType<typeof makeTempDir>
  beforeEach(() => {
    temp = makeTempDir('secrets')
  })
  afterEach(() => temp.remove())

  function open() {
    const config = { 'node.id': 1, 'cluster.id': 'c', 'data.dir': temp.path, controllers: [{ id: 1 }] }
    const ports = { disk: nodeDisk(), openKeyValueStore: levelStore, timers: new FakeTime(), random: seededRandom(1) }
    return openMemberStore(config as unknown as ControllerConfig, ports as unknown as Ports)
  }

  for (const place of ['the log', 'an older snapshot', 'deleted entries']) {
    it(`are erased from ${place} after a restart`, async () => {
      const cleaned = EACH_KIND.map(withoutMirrorSecrets)
      const snapshot = (index: number, records: readonly MetadataRecord[]) => ({
        index,
        term: 1,
        data: encodeSnapshot(replayed(records))
      })
      const entries = [EACH_KIND, cleaned, cleaned].map((records, at) => ({
        index: at + 1,
        term: 1,
        data: joinRecords(encodeRecords(records))
      }))
      const before = await open()
      await before.save({ hardState: { term: 1, vote: 0, commit: 2 }, entries, snapshot: undefined })
      if (place === 'an older snapshot') await before.compactTo(snapshot(1, EACH_KIND), 2)
      await before.compactTo(snapshot(2, cleaned), place === 'the log' ? 1 : 3)
      await before.close()
      expect(filesWith(temp.path, 'hunter2')).to.not.deep.equal([])
      const store = await open()
      if (store.hasUnusedSecrets(2, () => [])) await store.eraseUpTo(2)
      await store.close()
      expect([store.hasUnusedSecrets(2, () => []), filesWith(temp.path, 'hunter2')]).to.deep.equal([false, []])
      const after = await open()
      await after.close()
      expect(after.loaded.entries.map(({ index }) => index)).to.deep.equal([3])
    })
  }

  for (const kind of ['entry', 'snapshot'] as const) {
    it(`are hidden from other users from the first ${kind} that has one`, async () => {
      const dirs = [join(temp.path, 'meta'), join(temp.path, 'snapshots')]
      const modes = () => dirs.map((dir) => statSync(dir).mode & 0o777)
      const openShared = () => {
        for (const dir of dirs) {
          mkdirSync(dir, { recursive: true })
          chmodSync(dir, 0o775)
        }
        return open()
      }
      const store = await openShared()
      const save = (index: number, records: readonly MetadataRecord[]) =>
        store.save({
          hardState: { term: 1, vote: 0, commit: index },
          entries: kind === 'entry' ? [{ index, term: 1, data: joinRecords(encodeRecords(records)) }] : [],
          snapshot: kind === 'snapshot' ? { index, term: 1, data: encodeSnapshot(replayed(records)) } : undefined
        })
      try {
        await save(1, EACH_KIND.map(withoutMirrorSecrets))
        expect(modes()).to.deep.equal([0o775, 0o775])
        await save(2, EACH_KIND)
        expect(modes()).to.deep.equal([0o770, 0o770])
      } finally {
        await store.close()
      }
      await (await openShared()).close()
      expect(modes()).to.deep.equal([0o770, 0o770])
    })
  }

  it('are omitted from a dump', () => {
    const path = join(temp.path, 'snapshot')
    const data = encodeSnapshot(replayed(EACH_KIND))
    writeFileSync(path, Buffer.concat(encodeSnapshotFile({ index: 1, term: 1, data })))
    expect(JSON.stringify([...dumpFile(path, 'metadata', true)]))
      .to.include('kafka:9092')
      .and.not.include('hunter2')
  })
})
