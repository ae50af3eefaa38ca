// Tracks the `-stray` directories of a data directory for health reports. An operator can delete them at any time.

import { DiskError, type Disk, type Timers } from '../../../src/lib/ports.ts'
import { parsePartitionDir, partitionNameOf } from '../../../src/lib/storage/file-names.ts'

/** A health check must get its response even if the disk hangs. */
const LISTING_WAIT_MS = 250

export class StrayDirs {
  readonly #disk: Pick<Disk, 'list'>
  readonly #dir: string
  readonly #names: Set<string>
  #isListing = false

  /** `names` are the entries of `dir` at startup. */
  constructor(disk: Pick<Disk, 'list'>, dir: string, names: Iterable<string>) {
    this.#disk = disk
    this.#dir = dir
    this.#names = new Set([...names].filter((name) => name.endsWith('-stray') && parsePartitionDir(name) !== undefined))
  }

  add(name: string): void {
    this.#names.add(name)
  }

  /** Returns the number that still exist, or the last known number if the disk is slow or fails. */
  async count(timers: Timers): Promise<number> {
    if (this.#names.size === 0 || this.#isListing) return this.#names.size
    await new Promise<void>((resolve, reject) => {
      const timer = timers.after(LISTING_WAIT_MS, resolve)
      this.#forgetDeleted()
        .finally(() => timers.cancel(timer))
        .then(resolve, reject)
    })
    return this.#names.size
  }

  async #forgetDeleted(): Promise<void> {
    const known = [...this.#names]
    this.#isListing = true
    try {
      const found = new Set((await this.#disk.list(this.#dir)).map(partitionNameOf))
      for (const name of known) if (!found.has(name)) this.#names.delete(name)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
    } finally {
      this.#isListing = false
    }
  }
}
