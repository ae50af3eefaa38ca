// Cuts the power or kills the process before and after each disk operation. The next start must succeed and find every
// acknowledged write. A write that was in progress must be either complete or absent.

import { expect } from 'chai'

import { recoverQuorum } from '../../../../controller/quorum/quorum-recovery.ts'
import type { RaftStore } from '../../../../controller/store/raft-store.ts'
import { encodeRecord, joinRecords } from '../../../../src/lib/metadata/codec.ts'
import { decodeSnapshot } from '../../../../src/lib/metadata/snapshot.ts'
import { DiskError, type Disk, type DiskFile, type DiskLock, type KeyValueStore } from '../../../../src/lib/ports.ts'
import {
  change,
  contentOf,
  entries,
  entry,
  hard,
  memoryStoreFixture,
  optionsIn,
  rejectionOf,
  reopened,
  snapshot,
  type StoreContents,
  type MemoryStoreFixture
} from './store-fixture.ts'

/** Each step is acknowledged before the next one begins. */
const STEPS: readonly ((store: RaftStore) => Promise<unknown>)[] = [
  (store) => store.save(change({ hardState: hard(1, 1, 0), entries: entries(1, 4, 1) })),
  (store) => store.save(change({ hardState: hard(3, 2, 3) })),
  (store) => store.save(change({ entries: entries(5, 8, 3) })),
  // Replace the tail with fewer entries of a lower term.
  (store) => store.save(change({ hardState: hard(4, 0, 3), entries: [entry(5, 2)] })),
  (store) => store.compactTo(snapshot(2, 1), 2),
  (store) => store.save(change({ hardState: hard(4, 0, 6), entries: entries(6, 9, 4) })),
  (store) => store.compactTo(snapshot(6, 4), 5),
  (store) => store.save(change({ hardState: hard(4, 0, 8), snapshot: snapshot(8, 4) })),
  (store) => store.save(change({ hardState: hard(6, 3, 20), snapshot: snapshot(20, 5) })),
  (store) => store.save(change({ hardState: hard(6, 3, 20), entries: entries(21, 24, 5) })),
  (store) => store.save(change({ hardState: hard(7, 0, 22), snapshot: snapshot(22, 6), entries: entries(23, 24, 7) }))
]

interface Crash {
  readonly at: number
  readonly when: 'before' | 'after'
}

/** Counts disk operations and simulates a crash at the chosen one. Every operation after the crash fails. */
class DiskOperations {
  readonly #crash: Crash
  count = 0
  dead = false
  /** The file locks that must be released when the simulated process dies. */
  readonly locks: DiskLock[] = []

  constructor(crash: Crash) {
    this.#crash = crash
  }

  #dies(when: Crash['when']): void {
    if (this.dead || (this.count === this.#crash.at && when === this.#crash.when)) {
      this.dead = true
      throw new DiskError('EIO', '', 'the node is dead')
    }
  }

  now<T>(effect: () => T): T {
    this.count++
    this.#dies('before')
    const result = effect()
    this.#dies('after')
    return result
  }

  async later<T>(effect: () => Promise<T>, half?: () => Promise<void>): Promise<T> {
    this.count++
    if (!this.dead && this.count === this.#crash.at && this.#crash.when === 'before') await half?.()
    this.#dies('before')
    const result = await effect()
    this.#dies('after')
    return result
  }
}

function crashingDisk(disk: Disk, effects: DiskOperations): Disk {
  return {
    open: async (path, options) => crashingFile(await effects.later(() => disk.open(path, options)), effects),
    openNow: (path) =>
      crashingFile(
        effects.now(() => disk.openNow(path)),
        effects
      ),
    createNow: (path) =>
      crashingFile(
        effects.now(() => disk.createNow(path)),
        effects
      ),
    list: (dir) => effects.later(() => disk.list(dir)),
    exists: (path) => effects.later(() => disk.exists(path)),
    namingRules: (path) => disk.namingRules(path),
    identityOf: (path) => disk.identityOf(path),
    makeDir: (dir) => effects.later(() => disk.makeDir(dir)),
    rename: (from, to) => effects.later(() => disk.rename(from, to)),
    remove: (path) => effects.later(() => disk.remove(path)),
    syncDir: (dir) => effects.later(() => disk.syncDir(dir)),
    space: (dir) => disk.space(dir),
    openFilesMax: () => disk.openFilesMax(),
    lock: (path) =>
      effects.later(async () => {
        const lock = await disk.lock(path)
        effects.locks.push(lock)
        return lock
      })
  }
}

function crashingFile(file: DiskFile, effects: DiskOperations): DiskFile {
  return {
    size: () => file.size(),
    read: (into, position) => effects.later(() => file.read(into, position)),
    readNow: (into, position) => effects.now(() => file.readNow(into, position)),
    writeNow: (pieces, position) => {
      effects.now(() => {
        file.writeNow(pieces, position)
      })
    },
    sync: () => effects.later(() => file.sync()),
    truncate: (size) => effects.later(() => file.truncate(size)),
    close: () => file.close()
  }
}

function crashingStore(kv: KeyValueStore, effects: DiskOperations): KeyValueStore {
  return {
    get: (key) => effects.later(() => kv.get(key)),
    range: (from, to, limit) => effects.later(() => kv.range(from, to, limit)),
    lostFile: () => kv.lostFile(),
    // If the process dies before a sync, the data remains in the page cache. The next start sees that data, but a power
    // loss would discard it.
    write: (batch, durability) =>
      effects.later(
        () => kv.write(batch, durability),
        () => kv.write(batch, 'lazy')
      ),
    close: () => kv.close()
  }
}

interface StoreRun {
  readonly fixture: MemoryStoreFixture
  readonly effects: DiskOperations
  /** The number of acknowledged steps, or −1 if opening the store did not complete. */
  readonly acknowledged: number
}

async function live(crash: Crash, steps = STEPS.length): Promise<StoreRun> {
  const fixture = memoryStoreFixture()
  const effects = new DiskOperations(crash)
  let acknowledged = -1
  let store: RaftStore | undefined
  try {
    store = await fixture.open({
      disk: crashingDisk(fixture.disk, effects),
      openKeyValueStore: async (path) => crashingStore(await fixture.stores.open(path), effects)
    })
    acknowledged = 0
    for (const step of STEPS.slice(0, steps)) {
      await step(store)
      acknowledged++
    }
  } catch (error) {
    if (!(error instanceof DiskError) || !effects.dead) throw error
  } finally {
    await store?.close()
    for (const lock of effects.locks) await lock.release()
  }
  return { fixture, effects, acknowledged }
}

const NEVER: Crash = { at: -1, when: 'before' }

describe('RaftStore and crashes', () => {
  /** The expected contents of the reopened store, indexed by the number of completed steps. */
  const after: StoreContents[] = []
  let effects = 0
  before(async () => {
    for (let steps = 0; steps <= STEPS.length; steps++) after.push(await reopened((await live(NEVER, steps)).fixture))
    effects = (await live(NEVER)).effects.count
  })

  it('produces different contents after each step', () => {
    expect(new Set(after.map((content) => JSON.stringify(content))).size).to.equal(after.length)
    expect(effects).to.be.above(100)
  })

  for (const when of ['before', 'after'] as const) {
    for (const death of ['kill', 'power loss', 'kill and a power loss after the next start'] as const) {
      it(`survives a ${death} ${when} each disk operation @slow`, async () => {
        for (let at = 1; at <= effects; at++) {
          const why = `effect ${at} of ${effects}`
          const { fixture, acknowledged } = await live({ at, when })
          if (death === 'power loss') fixture.losePower()
          const expected = after.slice(Math.max(acknowledged, 0), acknowledged + 2)
          const found = await reopened(fixture)
          expect(expected, why).to.deep.include(found)
          // Data that the store has loaded at startup must be durable, even if the previous process died without a
          // sync.
          if (death !== 'kill') fixture.losePower()
          const store = await fixture.open()
          expect(contentOf(store), why).to.deep.equal(found)
          // The store must accept writes again, and the rollback guard must record them.
          const next = (store.loaded.entries.at(-1)?.index ?? store.loaded.snapshot?.index ?? 0) + 1
          await store.save(change({ hardState: hard(9, 1, found.hardState.commit), entries: [entry(next, 9)] }))
          await store.close()
          fixture.losePower()
          const { entries: log, hardState } = await reopened(fixture)
          expect(log.at(-1), why).to.equal(`${next}-9 entry ${next} of 9`)
          expect(hardState, why).to.deep.equal(hard(9, 1, found.hardState.commit))
        }
      })
    }
  }

  it('rejects all writes after a failed write', async () => {
    const failures: readonly (readonly [string, (fixture: MemoryStoreFixture) => void])[] = [
      [
        'LevelDB',
        (fixture) => {
          fixture.stores.failNextWrite(`${fixture.dir}/meta`, 'EIO')
        }
      ],
      [
        'witness write',
        (fixture) => {
          fixture.disk.failNext('write', /witness$/, 'ENOSPC')
        }
      ],
      [
        'witness sync',
        (fixture) => {
          fixture.disk.failNext('sync', /witness$/, 'EIO')
        }
      ]
    ]
    for (const [what, plant] of failures) {
      const fixture = memoryStoreFixture()
      const store = await fixture.open()
      await store.save(change({ hardState: hard(1, 1, 0) }))
      plant(fixture)
      let error: unknown
      await store.save(change({ hardState: hard(2, 1, 0) })).catch((rejected: unknown) => {
        error = rejected
      })
      expect(error, what).to.be.instanceOf(DiskError)
      const later = await rejectionOf(store.save(change({ hardState: hard(3, 1, 0) })))
      expect([later.name, later.cause], what).to.deep.equal(['KAFKA_STORAGE_ERROR', error])
      expect(later.message).to.match(/an earlier write .* failed/)
      await store.close()
      fixture.losePower()
      expect([1, 2], what).to.include((await reopened(fixture)).hardState.term)
    }
  })

  it('detects a write that LevelDB acknowledged but lost in a power loss', async () => {
    const fixture = memoryStoreFixture()
    const store = await fixture.open({
      openKeyValueStore: async (path) => {
        const kv = await fixture.stores.open(path)
        return {
          get: (key) => kv.get(key),
          range: (from, to, limit) => kv.range(from, to, limit),
          close: () => kv.close(),
          lostFile: () => kv.lostFile(),
          write: (batch) => kv.write(batch, 'lazy')
        }
      }
    })
    await store.save(change({ hardState: hard(1, 1, 0) }))
    await store.close()
    fixture.losePower()
    expect((await rejectionOf(fixture.open())).message).to.match(/writes were lost/)
  })
})

describe('quorum recovery and crashes', () => {
  const yes = () => Promise.resolve(true)

  /** Returns a description of the state that the next start finds after the crash. */
  async function crashed(crash: Crash, losesPower: boolean): Promise<string> {
    const fixture = memoryStoreFixture()
    const { dir, disk, stores } = fixture
    const old = await fixture.open()
    await old.save(
      change({
        hardState: hard(1, 1, 0),
        voterState: { storeId: 1, canVote: true, initialVoters: [] },
        entries: [{ index: 1, term: 1, data: joinRecords([encodeRecord({ kind: 'clusterId', clusterId: 'c-1' })]) }]
      })
    )
    await old.close()
    const effects = new DiskOperations(crash)
    await recoverQuorum(
      optionsIn(dir, {
        disk: crashingDisk(disk, effects),
        openKeyValueStore: async (path) => crashingStore(await stores.open(path), effects)
      }),
      0,
      yes
    ).catch((error: unknown) => {
      if (!effects.dead) throw error
    })
    for (const lock of effects.locks) await lock.release()
    if (losesPower) fixture.losePower()
    let found = effects.dead ? 'recovered' : 'no crash'
    const store = await fixture.open().catch(async (error: unknown) => {
      expect(error).to.have.property('message').contain('was interrupted')
      found = 'interrupted'
      await recoverQuorum(optionsIn(dir, { disk, openKeyValueStore: stores.open }), 0, yes)
      return fixture.open()
    })
    await store.close()
    const { loaded, recoveryEpoch } = store
    if (recoveryEpoch === 0) {
      expect([loaded.entries.length, loaded.voterState.canVote, effects.dead]).to.deep.equal([1, true, true])
      return 'as before'
    }
    expect([loaded.snapshot!.term, loaded.voterState.canVote]).to.deep.equal([recoveryEpoch, false])
    expect(decodeSnapshot(loaded.snapshot!.data, recoveryEpoch).clusterId).to.equal('c-1')
    return found
  }

  it('chooses an epoch 10 million above an earlier recovery, or the clock in seconds if that is higher', async () => {
    const fixture = memoryStoreFixture()
    const old = await fixture.open()
    await old.save(
      change({
        hardState: hard(1, 1, 0),
        voterState: { storeId: 1, canVote: true, initialVoters: [] },
        entries: [{ index: 1, term: 1, data: joinRecords([encodeRecord({ kind: 'clusterId', clusterId: 'c-1' })]) }]
      })
    )
    await old.close()
    const epochAt = async (wallMs: number) =>
      (
        await recoverQuorum(
          optionsIn(fixture.dir, { disk: fixture.disk, openKeyValueStore: fixture.stores.open }),
          wallMs,
          yes
        )
      ).recoveryEpoch
    expect([await epochAt(0), await epochAt(0)]).to.deep.equal([10_000_001, 20_000_001])
    expect(await epochAt(Date.UTC(2026, 0, 1))).to.equal(365 * 86_400)
  })

  it('leaves the old store, the recovered store, or a store that requires the recovery to be repeated', async () => {
    const seen = new Set<string>()
    for (let at = 1; !seen.has('no crash'); at++) {
      for (const when of ['before', 'after'] as const) {
        for (const losesPower of [false, true]) seen.add(await crashed({ at, when }, losesPower))
      }
    }
    expect([...seen]).to.deep.equal(['as before', 'interrupted', 'recovered', 'no crash'])
  })
})
