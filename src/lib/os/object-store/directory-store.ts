// Stores objects as the files under a directory. Its calls block, so it runs in a thread of its own.

import { randomUUID } from 'node:crypto'
import {
  closeSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync
} from 'node:fs'
import { dirname, join } from 'node:path'

import { noop } from '../../base/async.ts'
import { free } from '../../base/free.ts'
import { ObjectStoreError, type ObjectListRequest, type ObjectPage } from '../../ports.ts'
import { retryWhileInUseSync, syncDirectorySync, canSyncDirectories } from '../directory-entries.ts'
import { errnoOf, tryRead, unlessMissing } from '../disk-error.ts'
import { directoryOfUrl } from '../file-url.ts'
import { checkedKey, checkedSize, type GetRequest, type PutRequest, type StoreCalls } from './store-calls.ts'
import { writeDurably } from './write-file.ts'

/** Holds the files that are being written. No key starts with a dot. */
const UPLOADS = '.uploads'
const ABANDONED_AFTER_MS = 3_600_000
/** A backup contains every record and the users' credentials. */
const DIRECTORY_MODE = 0o770
const CHUNK_BYTES = 1024 * 1024
const DENIED = new Set(['EACCES', 'EPERM', 'EROFS'])

export class DirectoryStore implements StoreCalls {
  readonly #root: string
  readonly #pageKeys: number
  #cleanedMs = 0

  constructor(url: string, pageKeys = 5_000) {
    this.#root = directoryOfUrl(url)
    this.#pageKeys = pageKeys
  }

  put({ key, bytes }: PutRequest, _signal?: AbortSignal, onProgress = noop): void {
    checkedSize(bytes.length)
    const path = this.#pathOf(key)
    const upload = join(this.#root, UPLOADS, randomUUID())
    withStoreErrors(() => {
      const created = mkdirSync(dirname(upload), { recursive: true, mode: DIRECTORY_MODE })
      this.#removeAbandoned(dirname(upload))
      try {
        writeDurably(upload, bytes, onProgress)
        mkdirSync(dirname(path), { recursive: true, mode: DIRECTORY_MODE })
        retryWhileInUseSync(() => renameSync(upload, path))
      } finally {
        free(bytes)
        rmSync(upload, { force: true })
      }
      if (!canSyncDirectories()) return
      // Another broker may have created a parent, and not synced it yet.
      for (let dir = path; dir !== (created === undefined ? this.#root : dirname(created));) {
        dir = dirname(dir)
        syncDirectorySync(dir)
      }
    })
  }

  get({ key, range }: GetRequest, _signal?: AbortSignal, onProgress = noop): Uint8Array {
    const read = (fd: number) => {
      const bytes = Buffer.allocUnsafeSlow(checkedSize(range?.length ?? fstatSync(fd).size))
      let at = 0
      for (let got = -1; got !== 0 && at < bytes.length; at += got) {
        got = readSync(fd, bytes, at, Math.min(bytes.length - at, CHUNK_BYTES), (range?.position ?? 0) + at)
        onProgress()
      }
      return bytes.subarray(0, at)
    }
    const bytes = withStoreErrors(() => unlessMissing(() => withFile(this.#pathOf(key), read)))
    if (bytes === undefined) throw new ObjectStoreError('missing', 'the object does not exist')
    return bytes
  }

  /** The token is the last key of the previous page. */
  list({ isShallow, prefix, token }: ObjectListRequest, _signal?: AbortSignal, onProgress = noop): ObjectPage {
    return withStoreErrors(() => {
      const keys: string[] = []
      const sizes: number[] = []
      for (const key of this.#keysAfter(token ?? '', prefix, isShallow)) {
        const size = isShallow ? 0 : unlessMissing(() => statSync(join(this.#root, key)).size)
        if (size === undefined) continue
        sizes.push(size)
        onProgress()
        if (keys.push(key) === this.#pageKeys) return { keys, sizes, nextToken: key }
      }
      return { keys, sizes, nextToken: undefined }
    })
  }

  delete(keys: readonly string[], _signal?: AbortSignal, onProgress = noop): void {
    withStoreErrors(() => {
      const paths = keys.map((key) => this.#pathOf(key))
      for (const path of paths) {
        retryWhileInUseSync(() => rmSync(path, { force: true }))
        onProgress()
      }
      for (const dir of new Set(paths.map((path) => dirname(path)))) {
        unlessMissing(() => syncDirectorySync(dir))
        tryRead(() => this.#removeEmpty(dir))
      }
      // An idle cluster uploads nothing more, but its points still expire.
      tryRead(() => this.#removeAbandoned(join(this.#root, UPLOADS)))
    })
  }

  #pathOf(key: string): string {
    return join(this.#root, checkedKey(key))
  }

  *#keysAfter(after: string, prefix: string, isShallow: boolean): Generator<string> {
    const entries = unlessMissing(() => readdirSync(this.#pathOf(prefix), { withFileTypes: true })) ?? []
    const keys = entries
      .filter(({ name }) => !name.startsWith('.'))
      .map((entry) => `${prefix}${entry.name}${entry.isDirectory() ? '/' : ''}`)
    for (const key of keys.sort()) {
      if (isShallow || !key.endsWith('/')) {
        if (key > after) yield key
      } else if (key > after || after.startsWith(key)) yield* this.#keysAfter(after, key, false)
    }
  }

  /** Throws at the first directory that is not empty. A concurrent `put` may lose its directory, and is retried. */
  #removeEmpty(deepest: string): void {
    for (let dir = deepest; dir.length > this.#root.length; dir = dirname(dir)) rmdirSync(dir)
  }

  #removeAbandoned(dir: string): void {
    const beforeMs = Date.now() - ABANDONED_AFTER_MS
    if (this.#cleanedMs > beforeMs) return
    this.#cleanedMs = Date.now()
    for (const path of readdirSync(dir).map((name) => join(dir, name)))
      if ((unlessMissing(() => statSync(path).mtimeMs) ?? Infinity) < beforeMs) rmSync(path, { force: true })
  }
}

function withFile<T>(path: string, use: (fd: number) => T): T {
  const fd = openSync(path, 'r')
  try {
    return use(fd)
  } finally {
    closeSync(fd)
  }
}

function withStoreErrors<T>(action: () => T): T {
  try {
    return action()
  } catch (error) {
    const errno = errnoOf(error)
    if (errno === undefined) throw error
    throw new ObjectStoreError(DENIED.has(errno) ? 'denied' : 'unavailable', (error as Error).message)
  }
}
