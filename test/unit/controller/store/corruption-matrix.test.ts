// Corrupts every file in a controller's data directory by truncating it, flipping a bit, removing it, or replacing it
// with an older copy. The next start must either find all the data or fail with instructions. It must never lose an
// entry or a vote. The environment variable PLACES sets the number of positions tried in each file (default 5).

import { expect } from 'chai'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'

import { WeirError } from '../../../../src/lib/base/error-code.ts'
import { table } from '../../../../src/cli/output/table.ts'
import {
  change,
  contentOf,
  entries,
  entry,
  hard,
  levelStoreFixture,
  snapshot,
  type StoreFixture
} from './store-fixture.ts'

const PLACES = Number(process.env['PLACES'] ?? 5)

/** File contents, keyed by path relative to the data directory. */
type Files = ReadonlyMap<string, Uint8Array>
type Outcome = 'whole' | 'rejected' | 'non-voting'
interface Corruption {
  readonly name: string
  readonly files: Files
}

function filesIn(dir: string): Files {
  const names = readdirSync(dir, { recursive: true, withFileTypes: true })
    .filter((found) => found.isFile())
    .map(({ parentPath, name }) => join(parentPath, name).slice(dir.length + 1))
  return new Map(names.sort().map((name) => [name, new Uint8Array(readFileSync(join(dir, name)))]))
}

function restoreFiles(dir: string, files: Files): void {
  rmSync(dir, { recursive: true, force: true })
  mkdirSync(dir, { recursive: true })
  for (const [name, bytes] of files) {
    mkdirSync(dirname(join(dir, name)), { recursive: true })
    writeFileSync(join(dir, name), bytes)
  }
}

/**
 * Fills a store with every kind of state (votes, an overwritten tail, snapshots, compacted entries) across restarts.
 */
async function live(fixture: StoreFixture, checkpoint: () => void): Promise<void> {
  const lives: readonly (() => Promise<void>)[] = [
    async () => {
      const store = await fixture.open()
      await store.save(change({ voterState: { storeId: 1, canVote: true, initialVoters: [{ id: 1, storeId: 1 }] } }))
      await store.save(change({ hardState: hard(2, 1, 5), entries: [...entries(1, 5, 1), ...entries(6, 12, 2)] }))
      await store.compactTo(snapshot(4, 1), 3)
      await store.close()
    },
    async () => {
      const store = await fixture.open()
      await store.save(change({ hardState: hard(3, 2, 8) }))
      await store.save(change({ hardState: hard(4, 0, 8), entries: [entry(10, 3), entry(11, 4)] }))
      await store.compactTo(snapshot(8, 2), 6)
      await store.close()
    },
    async () => {
      const store = await fixture.open()
      await store.joinRecovery(4)
      await store.save(change({ entries: entries(12, 15, 4) }))
      await store.save(change({ hardState: hard(5, 3, 11) }))
      await store.close()
    }
  ]
  for (const one of lives) {
    await one()
    checkpoint()
  }
}

/** Returns positions spread evenly over a file, including both ends. */
function positions(bytes: Uint8Array): readonly number[] {
  const last = bytes.length - 1
  const all = Array.from({ length: PLACES }, (_, at) => Math.round((at * last) / (PLACES - 1)))
  return [...new Set(all)].filter((at) => at >= 0)
}

function* corruptionsOf(
  files: Files,
  name: string,
  earlier: readonly Files[]
): Iterable<readonly [kind: string, corruption: Corruption]> {
  const bytes = files.get(name)!
  const having = (other: Uint8Array) => new Map(files).set(name, other)
  // A file that did not exist in an earlier run is rolled back to the predecessor that had another number.
  const kindOf = (path: string) => path.replaceAll(/\d+/g, '')
  for (const [path, older] of earlier.flatMap((run) => [...run])) {
    if (kindOf(path) === kindOf(name))
      yield ['rolled back', { name: `${name} rolled back to ${path}`, files: having(older) }]
  }
  // Each line of a text file has its own meaning, so try every position.
  for (const at of name === 'meta.properties' ? bytes.keys() : positions(bytes)) {
    yield ['cut', { name: `${name} cut at ${at}`, files: having(bytes.subarray(0, at)) }]
    const flipped = bytes.slice()
    flipped[at]! ^= 1 << (at % 8)
    yield ['bit flipped', { name: `${name} flipped at ${at}`, files: having(flipped) }]
  }
  const without = new Map(files)
  without.delete(name)
  yield ['missing', { name: `${name} missing`, files: without }]
}

describe("corruption of any file in a controller's data directory", function () {
  this.timeout(1_000 * 60 * PLACES)
  const fixture = levelStoreFixture()
  const states: Files[] = []
  let expected: unknown
  const found = async () => {
    // With `join`, the store does not compare the voters with the configuration, and relies on its checksums alone.
    const store = await fixture.open({ join: true })
    const { directoryId, recoveryEpoch, votersHash } = store
    const content = { ...contentOf(store), directoryId, recoveryEpoch, votersHash, voterState: store.loaded.voterState }
    await store.close()
    return content
  }
  before(async () => {
    await live(fixture, () => {
      states.push(filesIn(fixture.dir))
    })
    expected = await found()
    restoreFiles(fixture.dir, states.at(-1)!)
  })
  after(() => {
    fixture.dispose()
  })

  /** Starts a store on `files`. Fails if the store opens with contents that differ from the original. */
  async function startOn({ name, files }: Corruption): Promise<Outcome> {
    restoreFiles(fixture.dir, files)
    let content: Awaited<ReturnType<typeof found>>
    try {
      content = await found()
    } catch (error) {
      expect(error, name).to.be.instanceOf(WeirError)
      const { message, hint } = error as WeirError
      expect(message, name).to.contain(fixture.dir)
      expect(hint, name).to.match(/move .* aside|restore/)
      return 'rejected'
    }
    if (!content.voterState.canVote) return 'non-voting'
    expect(content, name).to.deep.equal(expected)
    expect(isDeepStrictEqual(await found(), expected), `${name}, second start`).to.equal(true)
    return 'whole'
  }

  it('is harmless, or fails the start with an error that says what to do @slow', async () => {
    const files = states.at(-1)!
    const kinds = ['cut', 'bit flipped', 'missing', 'rolled back']
    const rows: string[][] = []
    for (const name of files.keys()) {
      const outcomes = new Map(kinds.map((kind) => [kind, new Map<Outcome, number>()]))
      for (const [kind, corruption] of corruptionsOf(files, name, states.slice(0, -1))) {
        const counts = outcomes.get(kind)!
        const outcome = await startOn(corruption)
        expect(outcome, corruption.name).not.to.equal('non-voting')
        counts.set(outcome, (counts.get(outcome) ?? 0) + 1)
      }
      rows.push([
        name,
        ...kinds.map((kind) => [...outcomes.get(kind)!].map(([outcome, count]) => `${count} ${outcome}`).join(', '))
      ])
    }
    console.log(table(['file', ...kinds], rows).replaceAll(/^/gm, '      '))
  })

  it('an older copy of LevelDB or of the rollback guard is either detected or harmless', async () => {
    const last = states.at(-1)!
    const outcomes: Outcome[] = []
    for (const [age, older] of states.slice(0, -1).entries()) {
      const isLevel = (name: string) => name.startsWith('meta/')
      const mixed = new Map([...last].filter(([name]) => !isLevel(name)))
      for (const [name, bytes] of older) if (isLevel(name)) mixed.set(name, bytes)
      outcomes.push(await startOn({ name: `LevelDB as of run ${age + 1}`, files: mixed }))
      outcomes.push(
        await startOn({
          name: `witness as of run ${age + 1}`,
          files: new Map(last).set('witness', older.get('witness')!)
        })
      )
    }
    expect(outcomes).to.deep.equal(['rejected', 'whole', 'rejected', 'whole'])
  })

  it('a first start recovers from a power loss while LevelDB was creating its files', async () => {
    // LevelDB writes the name of its first MANIFEST to CURRENT before either file is durable, and does not sync the
    // directory after its last rename. A power loss during the very first start can leave files that LevelDB cannot
    // open.
    const level = { 'meta/CURRENT': 'MANIFEST-000001\n', 'meta/MANIFEST-000001': '' }
    const begun = new Map<string, Uint8Array>()
    for (const [name, text] of Object.entries(level)) begun.set(name, new TextEncoder().encode(text))
    expect(await startOn({ name: 'half a LevelDB', files: begun })).to.equal('non-voting')
    // Add a rollback guard file, which shows that the store has been written to. The incomplete LevelDB files must now
    // be rejected as corrupt.
    begun.set('witness', states[0]!.get('witness')!)
    expect(await startOn({ name: 'half a LevelDB, and a witness', files: begun })).to.equal('rejected')
  })

  it('a table that was partially written before a crash is harmless', async () => {
    const last = states.at(-1)!
    const whole = last.get([...last.keys()].find((name) => name.endsWith('.ldb'))!)!
    for (const bytes of [0, 50, whole.length - 1]) {
      const files = new Map(last).set('meta/000099.ldb', whole.subarray(0, bytes))
      expect(await startOn({ name: `${bytes} bytes of a table`, files })).to.equal('whole')
    }
  })

  it('a controller that has lost all its files is non-voting', async () => {
    expect(await startOn({ name: 'nothing left', files: new Map() })).to.equal('non-voting')
  })
})
