// Implements the KeyValueStore port with LevelDB. Keys and values are byte arrays.

import type { Level } from 'level'
import { readdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'

import { assert } from '../base/assert.ts'
import { isError } from '../base/realms.ts'
import type { DiskError, KeyValueStore, OpenKeyValueStore } from '../ports.ts'
import { diskError, errnoOf } from './disk-error.ts'
import { identityOf, nodeDisk } from './node-disk.ts'

/** The typings of `level` omit the methods that are unavailable in browsers. */
type Database = Level<Uint8Array, Uint8Array> & {
  getProperty(name: 'leveldb.sstables'): string
  compactRange(from: Uint8Array, to: Uint8Array): Promise<void>
}

/** Opens a store. Rejects with DiskError, whose code is EBUSY if any process already has the store open. */
export const levelStore: OpenKeyValueStore = async (path) => {
  // The add-on is loaded here, because a cluster in memory must start without it.
  const level = await import('level').catch((cause: unknown) => {
    const problem = `cannot load LevelDB, which is required to store data on disk: ${String(cause).split('\n')[0]}`
    throw new Error(`${problem}; run \`npm rebuild classic-level\` on this machine`, { cause })
  })
  // Compression is disabled, so that table files can be verified without a decompressor.
  const database = new level.Level<Uint8Array, Uint8Array>(path, {
    keyEncoding: 'view',
    valueEncoding: 'view',
    compression: false
  }) as Database
  try {
    await database.open()
  } catch (error) {
    throw levelError(error, path, 'open the store')
  }
  // The last step of opening a LevelDB store is to rename a file to CURRENT, but LevelDB does not sync the directory
  // afterwards. Without these syncs, a power loss could leave the store unusable.
  await nodeDisk().syncDir(path)
  await nodeDisk().syncDir(dirname(path))
  const store = new LevelStore(database, path)
  await store.lostFile()
  return store
}

class LevelStore implements KeyValueStore {
  readonly #database: Database
  readonly #path: string
  readonly #disk = nodeDisk()
  /** The files that LevelDB had open at the previous check, keyed by the kind of file (manifest or log). */
  readonly #open = new Map<string, { readonly name: string; readonly identity: string }>()

  constructor(database: Database, path: string) {
    this.#database = database
    this.#path = path
  }

  get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return this.#attempt('read a key', () => this.#database.get(key))
  }

  async write(batch: Parameters<KeyValueStore['write']>[0], durability: 'sync' | 'lazy'): Promise<void> {
    const operations = batch.map((op) =>
      op.kind === 'put' ? { type: 'put' as const, key: op.key, value: op.value } : { type: 'del' as const, key: op.key }
    )
    await this.#attempt(`write ${batch.length} entries`, () =>
      this.#database.batch(operations, { sync: durability === 'sync' })
    )
    // LevelDB calls fsync, which on macOS leaves the data in the drive's cache. Node's fsync uses F_FULLFSYNC there,
    // which flushes that whole cache. The directory is the only file that is safe to open: LevelDB replaces its logs,
    // and closing a descriptor of LOCK would release the lock.
    if (durability === 'sync' && process.platform === 'darwin') await this.#disk.syncDir(this.#path)
  }

  async range(from: Uint8Array, to: Uint8Array, limit: number): ReturnType<KeyValueStore['range']> {
    assert(limit >= 0, () => `limit must not be negative, got ${limit}`)
    const entries = await this.#attempt('read a range', () =>
      this.#database.iterator({ gte: from, lt: to, limit }).all()
    )
    return entries.map(([key, value]) => ({ key, value }))
  }

  async erase(from: Uint8Array, to: Uint8Array): Promise<void> {
    // LevelDB does not rewrite its lowest level, where the first pass can leave a value beside its deletion. Two more
    // deletions span the range, so that the second pass must merge them with it. They also report a failed pass.
    for (let pass = 0; pass < 2; pass++) {
      await this.#attempt('compact the store', () => this.#database.compactRange(from, to))
      await this.write(
        [from, to].map((key) => ({ kind: 'delete', key })),
        'sync'
      )
    }
  }

  lostFile(): Promise<string | undefined> {
    return this.#attempt('check the files', () => this.#lostFile())
  }

  async #lostFile(): Promise<string | undefined> {
    const tables = [...this.#database.getProperty('leveldb.sstables').matchAll(/^ (\d+):/gm)].map(
      ([, number]) => `${number!.padStart(6, '0')}.ldb`
    )
    const names = await listFiles(this.#path)
    const missing = ['CURRENT', ...tables].find((name) => !names.includes(name))
    if (missing !== undefined) return join(this.#path, missing)
    // LevelDB keeps the manifest and the newest log open.
    for (const kind of [/^MANIFEST-/, /^\d+\.log$/]) {
      const name = names
        .filter((one) => kind.test(one))
        .sort()
        .at(-1)
      if (name === undefined) return this.#path
      const identity = identityOf(join(this.#path, name))
      const known = this.#open.get(kind.source)
      if (identity === undefined || (known?.name === name && known.identity !== identity)) return join(this.#path, name)
      if (known !== undefined && name < known.name) return join(this.#path, known.name)
      this.#open.set(kind.source, { name, identity })
    }
    return undefined
  }

  async close(): Promise<void> {
    await this.#attempt('close the store', () => this.#database.close())
  }

  async #attempt<T>(operation: string, call: () => Promise<T>): Promise<T> {
    try {
      return await call()
    } catch (error) {
      throw levelError(error, this.#path, operation)
    }
  }
}

async function listFiles(dir: string): Promise<readonly string[]> {
  try {
    return await readdir(dir)
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return []
    throw error
  }
}

const CODES: Readonly<Record<string, string>> = {
  LEVEL_LOCKED: 'EBUSY',
  LEVEL_IO_ERROR: 'EIO',
  LEVEL_CORRUPTION: 'EBADMSG',
  LEVEL_DATABASE_NOT_OPEN: 'EBADF',
  LEVEL_ITERATOR_NOT_OPEN: 'EBADF'
}
/** LevelDB reports the errno only as text. */
const TEXTS: readonly (readonly [RegExp, string])[] = [
  [/No space left on device/, 'ENOSPC'],
  [/Disk quota exceeded/, 'EDQUOT'],
  [/Permission denied/, 'EACCES'],
  [/Read-only file system/, 'EROFS'],
  [/Too many open files/, 'EMFILE'],
  // One of the store's files is missing or truncated.
  [/No such file or directory|Invalid argument/, 'EBADMSG']
]

function levelError(error: unknown, path: string, operation: string): DiskError {
  // A failed open is reported as "not open", with the actual error as its cause.
  const reason = isError(error) && codeOf(error.cause) !== undefined ? error.cause : error
  const code = codeOf(reason)
  if (!isError(reason) || code === undefined) throw error
  const byText = TEXTS.find(([text]) => text.test(reason.message))?.[1]
  return diskError(byText ?? CODES[code] ?? (code.startsWith('LEVEL_') ? 'EIO' : code), path, operation, reason)
}

function codeOf(error: unknown): string | undefined {
  return isError(error) && 'code' in error && typeof error.code === 'string' ? error.code : undefined
}
