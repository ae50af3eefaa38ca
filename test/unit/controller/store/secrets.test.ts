// Tests that the secrets in a controller's files reach neither other users of the host nor `weir log dump`.

import { expect } from 'chai'
import { appendFileSync, chmodSync, mkdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { openMemberStore } from '../../../../controller/quorum/quorum-members.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { dumpFile } from '../../../../src/cli/log/log-dump.ts'
import type { ControllerConfig } from '../../../../src/lib/config/keys.ts'
import { encodeRecords, joinRecords } from '../../../../src/lib/metadata/codec.ts'
import { withoutMirrorSecrets } from '../../../../src/lib/metadata/mirror-records.ts'
import type { MetadataRecord } from '../../../../src/lib/metadata/records.ts'
import { encodeSnapshot } from '../../../../src/lib/metadata/snapshot.ts'
import { levelStore } from '../../../../src/lib/os/level-kv.ts'
import { nodeDisk } from '../../../../src/lib/os/node-disk.ts'
import type { Ports } from '../../../../src/lib/ports.ts'
import { encodeSnapshotFile } from '../../../../src/lib/storage/metadata-snapshot.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { makeTempDir } from '../../../support/paths.ts'
import { filesWith } from '../../../support/search-files.ts'
import { EACH_KIND, replayed } from '../../src/lib/metadata/samples.ts'

describe("the secrets in a controller's files", () => {
  let temp: ReturnType<typeof makeTempDir>
  beforeEach(() => {
    temp = makeTempDir('secrets')
  })
  afterEach(() => temp.remove())

  function open(openKeyValueStore = levelStore) {
    const config = { 'node.id': 1, 'cluster.id': 'c', 'data.dir': temp.path, controllers: [{ id: 1 }] }
    const ports = { disk: nodeDisk(), openKeyValueStore, timers: new FakeTime(), random: seededRandom(1) }
    return openMemberStore(config as unknown as ControllerConfig, ports as unknown as Ports)
  }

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

  for (const place of ['the log', 'an older snapshot', 'deleted entries']) {
    it(`are erased from ${place} after a restart`, async () => {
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

  for (const failingWrite of [1, 2, 3, 4]) {
    it(`are erased without loss if write ${failingWrite} of the first attempt fails`, async () => {
      let writesLeft = Infinity
      const before = await open(async (path) => {
        const kv = await levelStore(path)
        const write = kv.write.bind(kv)
        kv.write = (...args) => (--writesLeft === 0 ? Promise.reject(new Error('crash')) : write(...args))
        return kv
      })
      await before.save({ hardState: { term: 1, vote: 0, commit: 2 }, entries, snapshot: undefined })
      await before.compactTo(snapshot(2, cleaned), 1)
      writesLeft = failingWrite
      expect(await before.eraseUpTo(2).catch(String)).to.include('crash')
      await before.close()
      const store = await open()
      if (store.hasUnusedSecrets(2, () => [])) await store.eraseUpTo(2)
      await store.close()
      expect([store.loaded.snapshot?.index, store.loaded.entries.at(-1)?.index]).to.deep.equal([2, 3])
      expect(filesWith(temp.path, 'hunter2')).to.deep.equal([])
    })
  }

  it('are erased from a damaged older snapshot', async () => {
    const before = await open()
    await before.save({ hardState: { term: 1, vote: 0, commit: 2 }, entries, snapshot: undefined })
    await before.compactTo(snapshot(1, EACH_KIND), 2)
    await before.compactTo(snapshot(2, cleaned), 3)
    await before.close()
    appendFileSync(join(temp.path, 'snapshots', '1-1.snapshot'), 'damage')
    await (await open()).close()
    expect(filesWith(temp.path, 'hunter2')).to.deep.equal([])
  })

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
