// In-memory key-value stores. A store keeps its entries when it is closed and reopened. A simulated power loss discards
// the writes that were not synced.

import { assert } from '../lib/base/assert.ts'
import { getOrCreate } from '../lib/base/maps.ts'
import type { KeyValueStore, KvEntry, KvOp, OpenKeyValueStore } from '../lib/ports.ts'
import { diskError } from './memory-disk.ts'
import { promised } from './promised.ts'

export interface MemoryStores {
  /** Opens a store. Rejects with EBUSY if the path is already open. */
  readonly open: OpenKeyValueStore
  /** Discards every batch written after the last completed 'sync' batch. An open handle then fails with EBADF. */
  losePower(path: string): void
  /** Deletes the store. An open handle then fails with EBADF. */
  wipe(path: string): void
  /** Simulates killing the process. An open handle then fails with EBADF, and all written data is preserved. */
  kill(path: string): void
  /** Returns the value that the key would have after an immediate power loss. */
  durable(path: string, key: Uint8Array): Uint8Array | undefined
  /** Takes a snapshot of the store. The returned function replaces the store's content with the snapshot, durably. */
  copy(path: string): () => void
  /** Makes the next `write` to `path` reject with `code` without storing any part of the batch. */
  failNextWrite(path: string, code: string): void
  /**
   * Simulates a full disk, on which `write` and `open` reject with ENOSPC. As in LevelDB, a store with a failed write
   * rejects all writes until it is reopened.
   */
  setFull(path: string, isFull: boolean): void
}

export interface MemoryStoresOptions {
  /** Schedules the completion of a sync. Callbacks must run in the order they were scheduled. Default: setImmediate. */
  readonly defer?: (done: () => void) => void
}

export function memoryStores({ defer = setImmediate }: MemoryStoresOptions = {}): MemoryStores {
  const stores = new Map<string, StoreContent>()
  return {
    open: (path) =>
      promised(() => {
        const content = getOrCreate(stores, path, () => new StoreContent())
        if (content.handle !== undefined) throw diskError('EBUSY', path, 'open a store that is already open')
        if (content.isFull) throw diskError('ENOSPC', path, 'open the store')
        return new MemoryStore(content, path, defer)
      }),
    losePower: (path) => {
      stores.get(path)?.losePower()
    },
    wipe: (path) => {
      const content = stores.get(path)
      if (content !== undefined) content.handle = undefined
      stores.delete(path)
    },
    kill: (path) => {
      const content = stores.get(path)
      if (content !== undefined) content.handle = undefined
    },
    durable: (path, key) => stores.get(path)?.durable(key),
    copy: (path) => {
      const entries = stores.get(path)?.copy() ?? []
      return () => {
        stores.set(path, new StoreContent(entries))
      }
    },
    failNextWrite: (path, code) => {
      const content = getOrCreate(stores, path, () => new StoreContent())
      content.fault = code
    },
    setFull: (path, isFull) => {
      const content = getOrCreate(stores, path, () => new StoreContent())
      content.isFull = isFull
    }
  }
}

interface KvUndoEntry {
  readonly key: Uint8Array
  readonly old: Uint8Array | undefined
}

/** The content of one store: its entries sorted by key, and an undo log of the changes that are not durable yet. */
class StoreContent {
  handle: MemoryStore | undefined
  fault: string | undefined
  isFull = false
  readonly #entries: KvEntry[]
  #undo: KvUndoEntry[] = []
  /** The number of changes that have become durable. */
  #durableChanges = 0

  constructor(entries: readonly KvEntry[] = []) {
    this.#entries = [...entries]
  }

  copy(): readonly KvEntry[] {
    return [...this.#entries]
  }

  durable(key: Uint8Array): Uint8Array | undefined {
    const changed = this.#undo.find((undo) => Buffer.compare(undo.key, key) === 0)
    return changed === undefined ? this.get(key) : changed.old
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const at = this.#lowerBound(key)
    const entry = this.#entries[at]
    return entry !== undefined && Buffer.compare(entry.key, key) === 0 ? entry.value : undefined
  }

  apply(batch: readonly KvOp[]): void {
    for (const op of batch) {
      this.#undo.push({ key: op.key.slice(), old: this.get(op.key) })
      this.#set(op.key.slice(), op.kind === 'put' ? op.value.slice() : undefined)
    }
  }

  range(from: Uint8Array, to: Uint8Array, limit: number): readonly KvEntry[] {
    const first = this.#lowerBound(from)
    return this.#entries.slice(first, Math.min(this.#lowerBound(to), first + limit))
  }

  mark(): number {
    return this.#durableChanges + this.#undo.length
  }

  markDurable(mark: number): void {
    if (mark <= this.#durableChanges) return
    this.#undo.splice(0, mark - this.#durableChanges)
    this.#durableChanges = mark
  }

  losePower(): void {
    this.handle = undefined
    for (const { key, old } of this.#undo.toReversed()) this.#set(key, old)
    this.#undo = []
  }

  #set(key: Uint8Array, value: Uint8Array | undefined): void {
    const at = this.#lowerBound(key)
    const found = this.#entries[at]
    const replaced = found !== undefined && Buffer.compare(found.key, key) === 0 ? 1 : 0
    if (value === undefined) this.#entries.splice(at, replaced)
    else if (replaced === 1) this.#entries[at] = { key, value }
    else this.#entries.splice(at, 0, { key, value })
  }

  #lowerBound(key: Uint8Array): number {
    let low = 0
    let high = this.#entries.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (Buffer.compare(this.#entries[middle]!.key, key) < 0) low = middle + 1
      else high = middle
    }
    return low
  }
}

class MemoryStore implements KeyValueStore {
  readonly #content: StoreContent
  readonly #path: string
  readonly #defer: (done: () => void) => void
  /** True once a write has failed because the disk was full. */
  #isStuck = false

  constructor(content: StoreContent, path: string, defer: (done: () => void) => void) {
    this.#content = content
    this.#path = path
    this.#defer = defer
    content.handle = this
  }

  get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return promised(() => {
      this.#checkOpen('read')
      return this.#content.get(key)?.slice()
    })
  }

  async write(batch: readonly KvOp[], durability: 'sync' | 'lazy'): Promise<void> {
    this.#checkOpen('write')
    const content = this.#content
    this.#isStuck ||= content.isFull
    const code = this.#isStuck ? 'ENOSPC' : content.fault
    if (code !== undefined) {
      content.fault = undefined
      throw diskError(code, this.#path, 'write (injected error)')
    }
    content.apply(batch)
    if (durability === 'lazy') return
    const mark = content.mark()
    await new Promise<void>((resolve) => {
      this.#defer(resolve)
    })
    // The batch must not become durable if a kill or a power loss occurred during the sync.
    if (content.handle === this) content.markDurable(mark)
  }

  range(from: Uint8Array, to: Uint8Array, limit: number): Promise<readonly KvEntry[]> {
    return promised(() => {
      this.#checkOpen('read')
      assert(limit >= 0, () => `limit ${limit} >= 0`)
      return this.#content.range(from, to, limit).map(({ key, value }) => ({ key: key.slice(), value: value.slice() }))
    })
  }

  /**
   * Always resolves with undefined, because an in-memory store has no files. Use `wipe` to simulate the loss of a
   * store.
   */
  lostFile(): Promise<undefined> {
    return Promise.resolve(undefined)
  }

  close(): Promise<void> {
    if (this.#content.handle === this) this.#content.handle = undefined
    return Promise.resolve()
  }

  #checkOpen(operation: string): void {
    if (this.#content.handle !== this) throw diskError('EBADF', this.#path, `${operation}: the store is closed`)
  }
}
