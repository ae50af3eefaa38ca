// A LevelDB wrapper that survives a full disk. A failed write can leave a partial record in LevelDB's log. LevelDB then
// either rejects all further writes or loses them. The wrapper therefore closes the store, reopens it once there is
// space, verifies that no durable write was lost, and retries the batch.

import { DiskError, type KeyValueStore, type KvEntry, type KvOp } from '../../src/lib/ports.ts'
import type { FullVolume } from './full-volume.ts'

export interface ReopeningStoreDependencies {
  readonly volume: FullVolume
  /** Opens the store again after it was closed. */
  open(): Promise<KeyValueStore>
  /** Rejects if the reopened store has lost a durable write. */
  check(kv: KeyValueStore): Promise<void>
}

/** The caller must not start a write until the previous write has finished. */
export class ReopeningStore implements KeyValueStore {
  readonly #deps: ReopeningStoreDependencies
  #kv: KeyValueStore

  private constructor(deps: ReopeningStoreDependencies, kv: KeyValueStore) {
    this.#deps = deps
    this.#kv = kv
  }

  /** Opens the store. If the disk is full, waits until space is available. */
  static async open(deps: ReopeningStoreDependencies): Promise<ReopeningStore> {
    return new ReopeningStore(deps, await deps.volume.retry(() => deps.open()))
  }

  get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return this.#kv.get(key)
  }

  range(from: Uint8Array, to: Uint8Array, limit: number): Promise<readonly KvEntry[]> {
    return this.#kv.range(from, to, limit)
  }

  /** A retry may apply the batch twice. That is safe, because puts and deletes are idempotent. */
  write(batch: readonly KvOp[], durability: 'sync' | 'lazy'): Promise<void> {
    return this.#deps.volume.retry(
      () => this.#kv.write(batch, durability),
      () => this.#reopen()
    )
  }

  erase(from: Uint8Array, to: Uint8Array): Promise<void> {
    return this.#deps.volume.retry(
      () => this.#kv.erase?.(from, to) ?? Promise.resolve(),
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
      // A disk error on close is harmless: the failed writes are either retried or were never acknowledged.
      if (!(error instanceof DiskError)) throw error
    }
    this.#kv = await this.#deps.open()
    await this.#deps.check(this.#kv)
  }
}
