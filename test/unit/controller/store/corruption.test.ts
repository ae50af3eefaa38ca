// Tests that opening the store detects corruption that LevelDB does not report, as well as missing or misplaced files.

import { expect } from 'chai'

import type { KeyValueStore, KvOp } from '../../../../src/lib/ports.ts'
import {
  STORE_FIXTURES,
  change,
  contentOf,
  entries,
  everything,
  hard,
  memoryStoreFixture,
  rejectionOf,
  reopened,
  snapshot,
  type StoreFixture
} from './store-fixture.ts'

/** Fills the store with entries 4 to 9, a snapshot at index 5, and an older snapshot at index 3. */
async function filled(fixture: StoreFixture): Promise<void> {
  const store = await fixture.open()
  await store.save(change({ hardState: hard(2, 1, 7), entries: [...entries(1, 3, 1), ...entries(4, 9, 2)] }))
  await store.compactTo(snapshot(3, 1), 2)
  await store.compactTo(snapshot(5, 2), 4)
  await store.close()
}

async function expectRejected(fixture: StoreFixture, why: RegExp): Promise<void> {
  const error = await rejectionOf(fixture.open())
  expect(error.name).to.equal('KAFKA_STORAGE_ERROR')
  expect(error.message).to.match(why)
  expect(error.message).to.contain(fixture.dir)
  expect(error.hint)
    .to.match(/cannot start with this state/)
    .and.to.match(/votes again once it has caught up/)
  // A second attempt must fail in the same way. This proves that the first attempt released its locks and did not
  // repair the files.
  expect((await rejectionOf(fixture.open())).message).to.equal(error.message)
}

const put = (kv: KeyValueStore, ops: readonly KvOp[]): Promise<void> => kv.write(ops, 'sync')

for (const [backend, make] of STORE_FIXTURES) {
  describe(`corruption, ${backend}`, () => {
    let fixture: StoreFixture
    beforeEach(async () => {
      fixture = make()
      await filled(fixture)
    })
    afterEach(() => {
      fixture.dispose()
    })

    it('detects each missing key', async () => {
      const keys = 1 + 6
      for (let at = 0; at < keys; at++) {
        const restore = await fixture.copyOfLevel()
        await fixture.tamper(async (kv) => {
          const all = await everything(kv)
          expect(all).to.have.length(keys)
          await put(kv, [{ kind: 'delete', key: all[at]!.key }])
        })
        await expectRejected(fixture, at === 0 ? /writes were lost/ : new RegExp(`entry ${3 + at} is missing`))
        await restore()
      }
      expect((await reopened(fixture)).entries).to.have.length(6)
    })

    it('detects a flipped byte in each value @slow', async () => {
      const original = await contentsOf(fixture)
      for (const { key, value } of original) {
        const flipped = Uint8Array.from(value)
        flipped[Math.floor(flipped.length / 2)]! ^= 0x10
        await fixture.tamper((kv) => put(kv, [{ kind: 'put', key, value: flipped }]))
        await expectRejected(fixture, /has CRC-32C/)
        await fixture.tamper((kv) => put(kv, [{ kind: 'put', key, value }]))
      }
      expect((await reopened(fixture)).entries).to.have.length(6)
    })

    it('detects two values with swapped keys', async () => {
      await fixture.tamper(async (kv) => {
        const [, , one, other] = await everything(kv)
        await put(kv, [
          { kind: 'put', key: one!.key, value: other!.value },
          { kind: 'put', key: other!.key, value: one!.value }
        ])
      })
      await expectRejected(fixture, /the entry stored under index 5 has the wrong index 6/)
    })

    it('detects a LevelDB that was rolled back', async () => {
      const restore = await fixture.copyOfLevel()
      const store = await fixture.open()
      await store.save(change({ entries: entries(10, 12, 2) }))
      await store.close()
      await restore()
      await expectRejected(
        fixture,
        /writes were lost: .* last entry 9 of term 2.* witness file has .* last entry 12 of term 2/
      )
    })

    it('detects a vote that was rolled back', async () => {
      const restore = await fixture.copyOfLevel()
      const store = await fixture.open()
      await store.save(change({ hardState: hard(3, 2, 7) }))
      await store.close()
      await restore()
      await expectRejected(fixture, /term 2, vote 1.*term 3, vote 2/)
    })

    it('detects a stale entry with a valid checksum, in the middle and at the end of the log', async () => {
      const first = await contentsOf(fixture)
      const store = await fixture.open()
      await store.save(change({ hardState: hard(3, 0, 7), entries: entries(8, 9, 3) }))
      await store.save(change({ hardState: hard(4, 0, 7), entries: entries(10, 10, 4) }))
      await store.save(change({ hardState: hard(5, 0, 7), entries: entries(10, 10, 5) }))
      await store.close()
      const last = await contentsOf(fixture)
      for (const [at, why] of [
        [5, /entry 9 expects a previous entry of term 3, but .* has term 2/],
        [6, /entry 9 expects a previous entry of term 2, but .* has term 3/]
      ] as const) {
        await fixture.tamper((kv) => put(kv, [{ kind: 'put', ...first[at]! }]))
        await expectRejected(fixture, why)
        await fixture.tamper((kv) => put(kv, [{ kind: 'put', ...last[at]! }]))
      }
      expect((await reopened(fixture)).entries).to.have.length(7)
    })

    it('detects a stale last entry', async () => {
      const first = await contentsOf(fixture)
      const store = await fixture.open()
      await store.save(change({ hardState: hard(3, 0, 7), entries: entries(9, 9, 3) }))
      await store.close()
      await fixture.tamper((kv) => put(kv, [{ kind: 'put', ...first.at(-1)! }]))
      await expectRejected(fixture, /the last entry, 9, has term 2, expected 3/)
    })

    it('detects an empty LevelDB', async () => {
      await fixture.tamper(async (kv) => {
        await put(
          kv,
          (await everything(kv)).map(({ key }) => ({ kind: 'delete', key }))
        )
      })
      await expectRejected(fixture, /writes were lost: .* write 0 /)
    })

    it('detects a LevelDB and a rollback guard from different stores', async () => {
      const other = make()
      const store = await other.open()
      await store.save(change({ hardState: hard(2, 1, 7), entries: entries(1, 9, 1) }))
      await store.save(change({ hardState: hard(2, 1, 8) }))
      await store.save(change({ hardState: hard(2, 1, 9) }))
      await store.close()
      fixture.writeFile('witness', other.readFile('witness'))
      other.dispose()
      await expectRejected(fixture, /belongs to another LevelDB/)
    })

    it('detects an entry that should have been deleted', async () => {
      await fixture.tamper(async (kv) => {
        const last = (await everything(kv)).at(-1)!
        const key = Uint8Array.from(last.key)
        key[8]!++
        await put(kv, [{ kind: 'put', key, value: last.value }])
      })
      await expectRejected(fixture, /entry 10 is beyond the last index 9/)
    })

    it('deletes compacted entries that a crash left behind', async () => {
      await fixture.tamper(async (kv) => {
        const first = (await everything(kv))[1]!
        const key = Uint8Array.from(first.key)
        key[8]!--
        await put(kv, [{ kind: 'put', key, value: first.value }])
      })
      expect((await reopened(fixture)).entries).to.have.length(6)
      expect(await contentsOf(fixture)).to.have.length(1 + 6)
    })

    it('falls back from a corrupt snapshot to the previous one if the log reaches back to it', async () => {
      const corrupt = fixture.readFile('snapshots/5-2.snapshot')
      corrupt[corrupt.length - 1]! ^= 1
      fixture.writeFile('snapshots/5-2.snapshot', corrupt)
      const { snapshot: used, entries: log } = await reopened(fixture)
      expect(used).to.equal('3-1 image at 3')
      expect(log[0]).to.equal('4-2 entry 4 of 2')
    })

    it('rejects a missing or corrupt snapshot when there is no fallback', async () => {
      await fixture.removeFile('snapshots/3-1.snapshot')
      const good = fixture.readFile('snapshots/5-2.snapshot')
      for (let at = 0; at < good.length; at++) {
        const flipped = good.slice()
        flipped[at]! ^= 0x40
        fixture.writeFile('snapshots/5-2.snapshot', flipped)
        await expectRejected(fixture, /snapshot .*5-2\.snapshot has a? ?corrupt/)
        if (backend !== 'in memory') break
      }
      fixture.writeFile('snapshots/5-2.snapshot', good.subarray(0, good.length - 1))
      await expectRejected(fixture, /snapshot .*5-2\.snapshot has 9 data bytes, expected 10/)
      fixture.writeFile('snapshots/5-2.snapshot', good.subarray(0, 20))
      await expectRejected(fixture, /snapshot .*5-2\.snapshot has 20 bytes, which is too short for the header/)
      await fixture.removeFile('snapshots/5-2.snapshot')
      await expectRejected(fixture, /snapshot .*5-2\.snapshot is missing/)
    })

    it('rejects an intact snapshot with the wrong file name', async () => {
      await fixture.removeFile('snapshots/3-1.snapshot')
      const store = await fixture.open()
      await store.compactTo(snapshot(7, 2), 8)
      await store.close()
      fixture.writeFile('snapshots/7-2.snapshot', fixture.readFile('snapshots/5-2.snapshot'))
      await expectRejected(fixture, /7-2\.snapshot contains snapshot 5-2/)
    })

    it('removes snapshots that a crash left behind', async () => {
      fixture.writeFile('snapshots/8-2.snapshot', fixture.readFile('snapshots/5-2.snapshot'))
      fixture.writeFile('snapshots/9-2.snapshot.tmp', new Uint8Array(3))
      expect((await reopened(fixture)).snapshot).to.equal('5-2 image at 5')
      expect(() => fixture.readFile('snapshots/8-2.snapshot')).to.throw('ENOENT')
      expect(() => fixture.readFile('snapshots/9-2.snapshot.tmp')).to.throw('ENOENT')
    })

    it('opens when the rollback guard is behind, and updates it', async () => {
      const old = fixture.readFile('witness')
      const restoreOld = await fixture.copyOfLevel()
      const store = await fixture.open()
      await store.save(change({ entries: entries(10, 12, 2) }))
      await store.close()
      fixture.writeFile('witness', old)
      expect((await reopened(fixture)).entries).to.have.length(9)
      await restoreOld()
      await expectRejected(fixture, /writes were lost/)
    })

    it('rejects a rollback guard file that is missing or has two corrupt slots', async () => {
      const good = fixture.readFile('witness')
      fixture.writeFile('witness', new Uint8Array(good.length).fill(0xa5))
      await expectRejected(fixture, /both slots of .*witness are corrupt/)
      fixture.writeFile('witness', new Uint8Array(0))
      await expectRejected(fixture, /both slots of .*witness are corrupt/)
      await fixture.removeFile('witness')
      await expectRejected(fixture, /file named "witness" is missing/)
      fixture.writeFile('witness', good)
      expect((await reopened(fixture)).entries).to.have.length(6)
    })

    it('rejects a non-empty directory without meta.properties', async () => {
      await fixture.removeFile('meta.properties')
      await expectRejected(fixture, /meta\.properties is missing/)
    })
  })
}

describe('corruption of every byte', () => {
  it('detects any flipped bit pattern in any byte of any value', async () => {
    const fixture = memoryStoreFixture()
    await filled(fixture)
    for (const { key, value } of await contentsOf(fixture)) {
      for (let at = 0; at < value.length; at++) {
        const flipped = Uint8Array.from(value)
        flipped[at]! ^= 1 << (at % 8)
        await fixture.tamper((kv) => put(kv, [{ kind: 'put', key, value: flipped }]))
        expect((await rejectionOf(fixture.open())).message, `byte ${at}`).to.match(/has CRC-32C/)
      }
      await fixture.tamper((kv) => put(kv, [{ kind: 'put', key, value: value.subarray(0, 4) }]))
      expect((await rejectionOf(fixture.open())).message).to.match(/has 4 bytes, expected at least/)
      await fixture.tamper((kv) => put(kv, [{ kind: 'put', key, value }]))
    }
    const store = await fixture.open()
    expect(contentOf(store).entries).to.have.length(6)
    await store.close()
  })
})

async function contentsOf(fixture: StoreFixture) {
  let found: Awaited<ReturnType<typeof everything>> = []
  await fixture.tamper(async (kv) => {
    found = await everything(kv)
  })
  return found
}
