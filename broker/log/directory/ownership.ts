// Holds the lock of a data directory, and tells the loss of the directory from the loss of one of the two files that
// mark it as this broker's. A single file is rewritten.

import { SerialQueue } from '../../../src/lib/base/async.ts'
import { DiskError, type DiskLock } from '../../../src/lib/ports.ts'
import { REPLICA_STATE_FILES } from '../../../src/lib/storage/file-names.ts'
import { IDENTITY_FILE } from '../../../src/lib/storage/properties.ts'
import type { DataDirIdentity } from '../../../src/lib/storage/replica-state.ts'
import { writeSmallFile } from '../../../src/lib/storage/small-file.ts'
import { readTextOrEmpty } from '../../../src/lib/storage/unreadable-file.ts'
import type { Checkpoints, DataDir } from './checkpoints.ts'
import { encodeIdentity, LOCK_FILE } from './identity.ts'

export class Ownership {
  readonly #deps: DataDir
  readonly #identity: DataDirIdentity
  readonly #checkpoints: Checkpoints
  readonly #queue = new SerialQueue()
  /** Undefined once the lock has been released. */
  #lock: DiskLock | undefined
  /** The `identityOf` the lock file. */
  #lockId: string | undefined

  private constructor(deps: DataDir, identity: DataDirIdentity, checkpoints: Checkpoints) {
    this.#deps = deps
    this.#identity = identity
    this.#checkpoints = checkpoints
  }

  static async create(
    deps: DataDir,
    lock: DiskLock,
    identity: DataDirIdentity,
    checkpoints: Checkpoints
  ): Promise<Ownership> {
    const ownership = new Ownership(deps, identity, checkpoints)
    await ownership.#hold(lock)
    return ownership
  }

  async #hold(lock: DiskLock): Promise<void> {
    this.#lock = lock
    this.#lockId = await this.#deps.disk.identityOf(this.#pathOf(LOCK_FILE))
  }

  #pathOf(name: string): string {
    return `${this.#deps.dir}/${name}`
  }

  /**
   * Resolves with the path of a missing or replaced file if the directory was deleted or replaced, and otherwise with
   * undefined. Rejects with DiskError.
   */
  findLostFile(): Promise<string | undefined> {
    return this.#queue.run(async () => {
      const { disk } = this.#deps
      const lock = this.#pathOf(LOCK_FILE)
      const identity = this.#pathOf(IDENTITY_FILE)
      if (this.#lock === undefined) return lock
      const lockId = await disk.identityOf(lock)
      const hasIdentity = await disk.exists(identity)
      if (lockId === undefined) return hasIdentity && (await this.#relock()) ? undefined : lock
      if (lockId !== this.#lockId) return lock
      if (hasIdentity) return undefined
      if (!(await disk.exists(this.#pathOf(REPLICA_STATE_FILES[0]!)))) return identity
      await this.#saveIdentity()
      return undefined
    })
  }

  async #relock(): Promise<boolean> {
    const { disk, logger } = this.#deps
    const path = this.#pathOf(LOCK_FILE)
    await this.#release()
    try {
      await this.#hold(await disk.lock(path))
    } catch (error) {
      if (error instanceof DiskError) return false
      throw error
    }
    logger.warn('rewriting a missing or corrupt file', { path })
    return true
  }

  /** Makes an existing `meta.properties` agree with the replica state. Rejects with DiskError. */
  repairIdentity(): Promise<void> {
    return this.#queue.run(async () => {
      if (this.#lock === undefined || !this.#checkpoints.hasWrittenStateFile) return
      const text = await readTextOrEmpty(this.#deps.disk, this.#pathOf(IDENTITY_FILE))
      if (text !== undefined && text !== encodeIdentity(this.#identity, true)) await this.#saveIdentity()
    })
  }

  #saveIdentity(): Promise<void> {
    const path = this.#pathOf(IDENTITY_FILE)
    this.#deps.logger.info('updating the identity file from the replica state', { path })
    return writeSmallFile(this.#deps.disk, path, encodeIdentity(this.#identity, true))
  }

  release(): Promise<void> {
    return this.#queue.run(() => this.#release())
  }

  async #release(): Promise<void> {
    const lock = this.#lock
    this.#lock = undefined
    await lock?.release()
  }
}
