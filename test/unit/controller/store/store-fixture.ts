// Test fixtures for the Raft store. They create a store in memory or on real files, and provide helpers to corrupt it.

import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import type { LogEntry, HardState, Snapshot } from '../../../../controller/raft/types.ts'
import { RaftStore, type StoreUpdate } from '../../../../controller/store/raft-store.ts'
import type { RaftStoreOptions } from '../../../../controller/store/open-store.ts'
import { WeirError } from '../../../../src/lib/base/error-code.ts'
import { levelStore } from '../../../../src/lib/os/level-kv.ts'
import { nodeDisk } from '../../../../src/lib/os/node-disk.ts'
import { systemTimers } from '../../../../src/lib/os/system.ts'
import type { KeyValueStore, KvEntry, Logger } from '../../../../src/lib/ports.ts'
import { MemoryDisk } from '../../../../src/testing/memory-disk.ts'
import { memoryStores } from '../../../../src/testing/memory-kv.ts'
import { makeTempDir } from '../../../support/paths.ts'

/**
 * The directory of one store, with direct access to its files for simulating operator mistakes and disk corruption. The
 * files may be accessed only while the store is closed.
 */
export interface StoreFixture {
  readonly dir: string
  open(other?: Partial<RaftStoreOptions>): Promise<RaftStore>
  /** Opens the underlying LevelDB directly, runs `task` on it, and closes it. */
  tamper(task: (kv: KeyValueStore) => Promise<void>): Promise<void>
  /** Copies the LevelDB database, and returns a function that restores the copy. */
  copyOfLevel(): Promise<() => Promise<void>>
  /** Reads a file. `name` is a path relative to the store's directory. */
  readFile(name: string): Uint8Array
  writeFile(name: string, bytes: Uint8Array): void
  removeFile(name: string): Promise<void>
  dispose(): void
}

export const silent: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  with: () => silent
}

export function optionsIn(dir: string, ports: Pick<RaftStoreOptions, 'disk' | 'openKeyValueStore'>): RaftStoreOptions {
  return {
    ...ports,
    dir,
    nodeId: 1,
    clusterId: 'c-1',
    votersHash: 'abc',
    logger: silent,
    timers: systemTimers(),
    random: { id: () => '0123456789abcdef0123456789abcdef' }
  }
}

const FROM = new Uint8Array(0)
const TO = new Uint8Array([0xff, 0xff])

export function everything(kv: KeyValueStore): Promise<readonly KvEntry[]> {
  return kv.range(FROM, TO, 10_000)
}

export interface MemoryStoreFixture extends StoreFixture {
  readonly disk: MemoryDisk
  readonly stores: ReturnType<typeof memoryStores>
  losePower(): void
}

export function memoryStoreFixture(): MemoryStoreFixture {
  const disk = new MemoryDisk()
  const stores = memoryStores()
  const dir = '/data/controller-1'
  const meta = `${dir}/meta`
  const tamper = async (task: (kv: KeyValueStore) => Promise<void>): Promise<void> => {
    const kv = await stores.open(meta)
    await task(kv)
    await kv.close()
  }
  return {
    dir,
    disk,
    stores,
    tamper,
    open: (other) => RaftStore.open({ ...optionsIn(dir, { disk, openKeyValueStore: stores.open }), ...other }),
    copyOfLevel: async () => {
      let copy: readonly KvEntry[] = []
      await tamper(async (kv) => {
        copy = await everything(kv)
      })
      return async () => {
        stores.wipe(meta)
        await tamper((kv) =>
          kv.write(
            copy.map((one) => ({ kind: 'put', ...one })),
            'sync'
          )
        )
      }
    },
    readFile: (name) => disk.copyOf(`${dir}/${name}`),
    writeFile: (name, bytes) => {
      disk.put(`${dir}/${name}`, bytes)
    },
    removeFile: (name) => disk.remove(`${dir}/${name}`),
    losePower: () => {
      disk.losePower()
      stores.losePower(meta)
    },
    dispose: () => undefined
  }
}

export function levelStoreFixture(): StoreFixture {
  const temporary = makeTempDir('raft-store')
  const dir = join(temporary.path, 'new', 'controller-1')
  const disk = nodeDisk()
  const meta = join(dir, 'meta')
  return {
    dir,
    open: (other) => RaftStore.open({ ...optionsIn(dir, { disk, openKeyValueStore: levelStore }), ...other }),
    tamper: async (task) => {
      const kv = await levelStore(meta)
      await task(kv)
      await kv.close()
    },
    copyOfLevel: () => {
      const copy = join(temporary.path, 'copy')
      rmSync(copy, { recursive: true, force: true })
      cpSync(meta, copy, { recursive: true })
      return Promise.resolve(() => {
        rmSync(meta, { recursive: true })
        cpSync(copy, meta, { recursive: true })
        return Promise.resolve()
      })
    },
    readFile: (name) => new Uint8Array(readFileSync(join(dir, name))),
    writeFile: (name, bytes) => {
      writeFileSync(join(dir, name), bytes)
    },
    removeFile: (name) => disk.remove(join(dir, name)),
    dispose: () => {
      temporary.remove()
    }
  }
}

export const STORE_FIXTURES: readonly (readonly [string, () => StoreFixture])[] = [
  ['in memory', memoryStoreFixture],
  ['on LevelDB and files', levelStoreFixture]
]

// ---- changes ------------------------------------------------------------------------------------------------

export function entry(index: number, term: number, text = `entry ${index} of ${term}`): LogEntry {
  return { index, term, data: new TextEncoder().encode(text) }
}

/** Returns the entries in the inclusive range [from, to], all with the same term. */
export function entries(from: number, to: number, term: number): LogEntry[] {
  return Array.from({ length: to - from + 1 }, (_, at) => entry(from + at, term))
}

export function snapshot(index: number, term: number): Snapshot {
  return { index, term, data: new TextEncoder().encode(`image at ${index}`) }
}

export function change(part: Partial<StoreUpdate>): StoreUpdate {
  return { hardState: undefined, entries: [], snapshot: undefined, ...part }
}

export function hard(term: number, vote: number, commit: number): HardState {
  return { term, vote, commit }
}

// ---- results ------------------------------------------------------------------------------------------------

export interface StoreContents {
  readonly hardState: HardState
  readonly snapshot: string
  readonly entries: readonly string[]
}

/** Returns the contents of a store at the time it was opened, in a form that is easy to compare. */
export function contentOf({ loaded }: RaftStore): StoreContents {
  const text = (data: Uint8Array): string => new TextDecoder().decode(data)
  return {
    hardState: loaded.hardState,
    snapshot:
      loaded.snapshot === undefined
        ? 'none'
        : `${loaded.snapshot.index}-${loaded.snapshot.term} ${text(loaded.snapshot.data)}`,
    entries: loaded.entries.map(({ index, term, data }) => `${index}-${term} ${text(data)}`)
  }
}

export async function reopened(fixture: StoreFixture): Promise<StoreContents> {
  const store = await fixture.open()
  const content = contentOf(store)
  await store.close()
  return content
}

/** Returns the WeirError that `run` rejects with. */
export async function rejectionOf(run: Promise<unknown>): Promise<WeirError> {
  try {
    await run
  } catch (error) {
    if (error instanceof WeirError) return error
    throw error
  }
  throw new Error('expected the promise to reject')
}
