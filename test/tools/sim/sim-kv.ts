// The simulated key-value stores of one machine. As in LevelDB, batches are logged in order, a process kill preserves
// all written batches, and a power loss drops a suffix of the unsynced batches.

import {
  DiskError,
  type KeyValueStore,
  type KvOp,
  type OpenKeyValueStore,
  type Random
} from '../../../src/lib/ports.ts'
import { power, unit } from './links.ts'
import type { ProcessLifetime } from './process-lifetime.ts'
import { copyOf } from './slab.ts'
import type { World } from './world.ts'

/** The ways in which a damaged LevelDB file shows, if LevelDB does not detect the damage itself. */
export const STORE_FAULTS = [
  'flipValue',
  'truncateValue',
  'deleteKey',
  'rollBackKey',
  'deleteStore',
  'rollBackStore'
] as const
export type StoreSnapshot = ReadonlyMap<string, Uint8Array>

interface UndoRecord {
  readonly key: string
  readonly old: Uint8Array | undefined
}

/** A put, or a delete if `value` is undefined. The store owns the value's buffer. */
interface KeyEdit {
  readonly key: string
  readonly value: Uint8Array | undefined
}

/** An open store. */
interface StoreHandle {
  readonly lifetime: ProcessLifetime
  readonly path: string
  readonly content: StoreContent
}

/** The content of one store. Keys are latin1 strings, which sort in the same order as their bytes. */
class StoreContent {
  readonly values = new Map<string, Uint8Array>()
  /** The keys in ascending order, or undefined if they must be sorted again. */
  sorted: string[] | undefined = []
  handle: StoreHandle | undefined
  /** The undo records of the batches that a power loss may drop, oldest first. */
  unsynced: UndoRecord[][] = []

  apply(batch: readonly KeyEdit[]): UndoRecord[] {
    const undo = batch.map(({ key }) => ({ key, old: this.values.get(key) }))
    for (const { key, value } of batch) this.set(key, value)
    this.unsynced.push(undo)
    return undo
  }

  endSync(upTo: UndoRecord[]): void {
    const index = this.unsynced.indexOf(upTo)
    if (index >= 0) this.unsynced.splice(0, index + 1)
  }

  losePower(random: Random): void {
    this.handle = undefined
    const kept = random.below(2) === 0 ? 0 : random.below(this.unsynced.length + 1)
    for (const undo of this.unsynced.slice(kept).toReversed()) {
      for (const { key, old } of undo.toReversed()) this.set(key, old)
    }
    this.unsynced = []
  }

  set(key: string, value: Uint8Array | undefined): void {
    if (value === undefined) {
      if (this.values.delete(key)) this.sorted = undefined
      return
    }
    const isNew = !this.values.has(key)
    this.values.set(key, value)
    if (!isNew || this.sorted === undefined) return
    const last = this.sorted.at(-1)
    if (last === undefined || last < key) this.sorted.push(key)
    else this.sorted = undefined
  }

  keys(): readonly string[] {
    this.sorted ??= [...this.values.keys()].sort()
    return this.sorted
  }
}

export class SimStores {
  readonly #world: World
  readonly #random: Random
  readonly #contents = new Map<string, StoreContent>()
  #stalledUntilMs = 0
  #failing: string | undefined
  #isFull = false
  syncMs: number
  isFaulty = false

  constructor(world: World, name: string) {
    this.#world = world
    this.#random = world.random.fork(`stores ${name}`)
    this.syncMs = 0.2 + 4 * power(unit(this.#random), 3)
  }

  port(lifetime: ProcessLifetime): OpenKeyValueStore {
    return (path) =>
      this.#later(lifetime, 'open', 0.5, () => {
        const content = this.#contents.get(path) ?? new StoreContent()
        this.#contents.set(path, content)
        if (content.handle?.lifetime.alive === true) throw failure('EBUSY', path, 'open the store: it is already open')
        if (this.#isFull) throw failure('ENOSPC', path, 'open the store')
        content.handle = { lifetime, path, content }
        return this.#store(content.handle)
      })
  }

  snapshot(path: string): StoreSnapshot {
    return new Map(this.#contents.get(path)?.values)
  }

  /** Durably damages a store, or a random key in it. The machine must be powered off. */
  damage(path: string, fault: (typeof STORE_FAULTS)[number], snapshot: StoreSnapshot, random: Random): void {
    const content = this.#contents.get(path)
    if (content === undefined) return
    const keys = [...content.keys()]
    if (fault === 'deleteStore' || fault === 'rollBackStore') {
      for (const key of keys) content.set(key, undefined)
      if (fault === 'rollBackStore') for (const [key, value] of snapshot) content.set(key, value)
      return
    }
    if (keys.length === 0) return
    // Favor the first and the last key, which hold the state record and the latest entry.
    const key = keys.at([0, -1, random.below(keys.length)][random.below(3)]!)!
    const value = Uint8Array.from(content.values.get(key)!)
    const at = random.below(value.length)
    value[at]! ^= 1 << random.below(8)
    const damaged = {
      flipValue: value,
      truncateValue: value.subarray(0, at),
      deleteKey: undefined,
      rollBackKey: snapshot.get(key)
    }
    content.set(key, damaged[fault])
  }

  /** Deletes all stores. No process may be using them. */
  wipe(): void {
    this.#contents.clear()
  }

  losePower(): void {
    for (const content of this.#contents.values()) content.losePower(this.#random)
  }

  stall(ms: number): void {
    this.#stalledUntilMs = Math.max(this.#stalledUntilMs, this.#world.nowMs + ms)
  }

  /** Makes writes and opens fail with ENOSPC until `heal` is called. A failed write may still take effect. */
  fill(): void {
    this.#isFull = true
  }

  /** Makes the next write fail with `code`. The failed write may still take effect. */
  failNextWrite(code: string): void {
    this.isFaulty = true
    this.#failing = code
  }

  heal(): void {
    this.#stalledUntilMs = 0
    this.#failing = undefined
    this.#isFull = false
    this.isFaulty = false
  }

  /** Returns the current value of a key, including unsynced writes, for use by checkers. */
  peek(path: string, key: Uint8Array): Uint8Array | undefined {
    return this.#contents.get(path)?.values.get(text(key))
  }

  /** Returns the value of a key, ignoring unsynced writes. */
  peekDurable(path: string, key: Uint8Array): Uint8Array | undefined {
    const content = this.#contents.get(path)
    const name = text(key)
    for (const batch of content?.unsynced ?? []) {
      const undo = batch.find((one) => one.key === name)
      if (undo !== undefined) return undo.old
    }
    return content?.values.get(name)
  }

  #store(handle: StoreHandle): KeyValueStore {
    const { lifetime, content } = handle
    return {
      get: (key) =>
        this.#later(lifetime, 'get', 0.02, () => {
          enter(handle, 'read')
          return content.values.get(text(key))?.slice()
        }),
      write: (batch, durability) => this.#write(handle, batch, durability),
      range: (from, to, limit) =>
        this.#later(lifetime, 'range', 0.1, () => {
          enter(handle, 'read')
          const low = text(from)
          const high = text(to)
          const keys = content
            .keys()
            .filter((key) => key >= low && key < high)
            .slice(0, limit)
          return keys.map((key) => ({ key: Buffer.from(key, 'latin1'), value: content.values.get(key)!.slice() }))
        }),
      lostFile: () => Promise.resolve(undefined),
      close: () =>
        this.#later(lifetime, 'close', 0.1, () => {
          if (content.handle === handle) content.handle = undefined
        })
    }
  }

  async #write(handle: StoreHandle, batch: readonly KvOp[], durability: 'sync' | 'lazy'): Promise<void> {
    const { lifetime, path, content } = handle
    const copied = batch.map((op) => ({ key: text(op.key), value: op.kind === 'put' ? copyOf(op.value) : undefined }))
    const undo = await this.#later(lifetime, 'put', 0.02, () => {
      enter(handle, 'write')
      const code = this.#isFull ? 'ENOSPC' : this.#failing
      this.#failing = undefined
      if (code === undefined) return content.apply(copied)
      if (this.#random.below(2) === 0) content.apply(copied)
      throw failure(code, path, 'write: injected fault')
    })
    if (durability === 'sync') {
      await this.#later(lifetime, 'sync', this.syncMs, () => {
        content.endSync(undo)
      })
    }
  }

  #later<T>(lifetime: ProcessLifetime, kind: string, ms: number, effect: () => T): Promise<T> {
    return new Promise((resolve, reject) => {
      const tail = this.#random.below(300) === 0 ? 40 * unit(this.#random) : 0
      const waitMs = Math.max(ms * (0.5 + unit(this.#random)) + tail, this.#stalledUntilMs - this.#world.nowMs)
      this.#world.after(waitMs, lifetime, `kv ${kind}`, () => {
        try {
          resolve(effect())
        } catch (error) {
          reject(error)
        }
      })
    })
  }
}

function enter(handle: StoreHandle, tried: string): void {
  if (handle.content.handle !== handle) throw failure('EBADF', handle.path, `${tried}: the store is closed`)
}

function text(key: Uint8Array): string {
  return Reflect.apply(String.fromCharCode, undefined, key) as string
}

function failure(code: string, path: string, tried: string): DiskError {
  return new DiskError(code, path, `${path}: cannot ${tried}: ${code}`)
}
