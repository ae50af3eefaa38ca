// A key-value store fixture that runs LevelDB on real files and simulates kills and power losses.
//
// LevelDB appends batches to a log file in order, and syncs its other files as it writes them. The fixture therefore
// simulates a power loss by truncating the log file at a random position in its unsynced tail.

import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { seededRandom } from '../../src/lib/base/seeded-random.ts'
import { levelStore } from '../../src/lib/os/level-kv.ts'
import type { KeyValueStore, OpenKeyValueStore } from '../../src/lib/ports.ts'
import type { KvFixture } from './kv-fixture.ts'

interface OpenStore {
  readonly store: KeyValueStore
  /** The length of each file at the last sync, keyed by file name. */
  durable: ReadonlyMap<string, number>
}

export class LevelFixture implements KvFixture {
  readonly #newDir: () => string
  readonly #random = seededRandom(1)
  readonly #opened = new Map<string, OpenStore>()

  constructor(newDir: () => string) {
    this.#newDir = newDir
  }

  readonly newPath = (): string => `${this.#newDir()}/not/there/yet`

  readonly open: OpenKeyValueStore = async (path) => {
    const store = await levelStore(path)
    const opened: OpenStore = { store, durable: lengths(path) }
    this.#opened.set(path, opened)
    return {
      get: (key) => store.get(key),
      range: (from, to, limit) => store.range(from, to, limit),
      lostFile: () => store.lostFile(),
      close: () => store.close(),
      write: async (batch, durability) => {
        await store.write(batch, durability)
        if (durability === 'sync') opened.durable = lengths(path)
      }
    }
  }

  kill(path: string): Promise<void> {
    return this.#crash(path, (_name, bytes) => bytes.length)
  }

  losePower(path: string): Promise<void> {
    const { durable } = this.#opened.get(path)!
    return this.#crash(path, (name, bytes) => {
      const least = durable.get(name) ?? 0
      return name.endsWith('.log') ? least + this.#random.below(bytes.length - least + 1) : bytes.length
    })
  }

  /**
   * Simulates a crash. Closes the store, undoes any writes caused by closing it, and truncates each file to the length
   * that `left` returns.
   */
  async #crash(path: string, left: (name: string, bytes: Uint8Array) => number): Promise<void> {
    const files = readdirSync(path).map((name) => ({ name, bytes: readFileSync(join(path, name)) }))
    await this.#opened.get(path)!.store.close()
    rmSync(path, { recursive: true })
    mkdirSync(path)
    for (const { name, bytes } of files) writeFileSync(join(path, name), bytes.subarray(0, left(name, bytes)))
  }
}

/** Returns the length of each file. A file that LevelDB deletes during the scan has length 0. */
function lengths(path: string): ReadonlyMap<string, number> {
  return new Map(
    readdirSync(path).map((name) => [name, statSync(join(path, name), { throwIfNoEntry: false })?.size ?? 0])
  )
}
