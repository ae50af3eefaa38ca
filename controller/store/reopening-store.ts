// A LevelDB store that outlasts a full volume. After a failed write LevelDB accepts no further one, or loses later ones
// behind half a record. So the store is closed, opened again once there is space, checked for all durable writes, and
// given the same batch again.

import { DiskError, type KeyValueStore, type KvEntry, type KvOp } from '../../src/ports.ts'
import type { FullVolume } from './full-volume.ts'

export interface ReopeningStoreDependencies {
  readonly volume: FullVolume
  /** Opens the store again after it was closed. */
  open(): Promise<KeyValueStore>
  /** Rejects when the store lacks a durable write. */
  check(kv: KeyValueStore): Promise<void>
}

/** The caller must not start a write before the last one has ended. */
export class ReopeningStore implements KeyValueStore {
  readonly #deps: ReopeningStoreDependencies
  #kv: KeyValueStore

  private constructor(deps: ReopeningStoreDependencies, kv: KeyValueStore) {
    this.#deps = deps
    this.#kv = kv
  }

  /** Waits while the volume is full. */
  static async open(deps: ReopeningStoreDependencies): Promise<ReopeningStore> {
    return new ReopeningStore(deps, await deps.volume.retry(() => deps.open()))
  }

  get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return this.#kv.get(key)
  }

  range(from: Uint8Array, to: Uint8Array, limit: number): Promise<readonly KvEntry[]> {
    return this.#kv.range(from, to, limit)
  }

  /** A batch may be written twice, which does no harm, as it only says which keys to put and delete. */
  write(batch: readonly KvOp[], durability: 'sync' | 'lazy'): Promise<void> {
    return this.#deps.volume.retry(
      () => this.#kv.write(batch, durability),
      () => this.#reopen()
    )
  }

  lostFile(): Promise<string | undefined> {
    return this.#kv.lostFile()
  }
  close(): Promise<void> {
    return this.#kv.close()
  }

  async #reopen(): Promise<void> {
    try {
      await this.#kv.close()
    } catch (error) {
      // Writes that failed are repeated, or were never acknowledged.
      if (!(error instanceof DiskError)) throw error
    }
    this.#kv = await this.#deps.open()
    await this.#deps.check(this.#kv)
  }
}
