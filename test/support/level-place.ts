// LevelDB on real files, and what a kill or a power loss leaves of them.
//
// LevelDB appends batches to a log file, in order; what it syncs besides is durable at once. So a power loss leaves any
// length of that log which is not below the one at the last sync.

import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { seededRandom } from '../../src/base/seeded-random.ts'
import { levelStore } from '../../src/os/level-kv.ts'
import type { KeyValueStore, OpenKeyValueStore } from '../../src/ports.ts'
import type { KvPlace } from './kv-place.ts'

interface Opened {
  readonly store: KeyValueStore
  /** Length of each file, by name, at the last sync. */
  durable: ReadonlyMap<string, number>
}

export class LevelPlace implements KvPlace {
  readonly #newDir: () => string
  readonly #random = seededRandom(1)
  readonly #opened = new Map<string, Opened>()

  constructor(newDir: () => string) {
    this.#newDir = newDir
  }

  readonly newPath = (): string => `${this.#newDir()}/not/there/yet`

  readonly open: OpenKeyValueStore = async (path) => {
    const store = await levelStore(path)
    const opened: Opened = { store, durable: lengths(path) }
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

  /** Puts back the files as they were before an orderly end, each up to the length that `left` says. */
  async #crash(path: string, left: (name: string, bytes: Uint8Array) => number): Promise<void> {
    const files = readdirSync(path).map((name) => ({ name, bytes: readFileSync(join(path, name)) }))
    await this.#opened.get(path)!.store.close()
    rmSync(path, { recursive: true })
    mkdirSync(path)
    for (const { name, bytes } of files) writeFileSync(join(path, name), bytes.subarray(0, left(name, bytes)))
  }
}

/** LevelDB may remove files meanwhile. */
function lengths(path: string): ReadonlyMap<string, number> {
  return new Map(
    readdirSync(path).map((name) => [name, statSync(join(path, name), { throwIfNoEntry: false })?.size ?? 0])
  )
}
