// Batches fsyncs of one directory. All callers that arrive during an fsync share the next one.

import { noop } from '../../../src/lib/base/async.ts'
import type { Disk } from '../../../src/lib/ports.ts'

export class DirectorySync {
  readonly #disk: Pick<Disk, 'syncDir'>
  readonly #dir: string
  #running: Promise<void> = Promise.resolve()
  #next: Promise<void> | undefined

  constructor(disk: Pick<Disk, 'syncDir'>, dir: string) {
    this.#disk = disk
    this.#dir = dir
  }

  /** Resolves once all directory entries changed before the call are durable. Rejects with DiskError. */
  sync(): Promise<void> {
    this.#next ??= this.#running.then(() => {
      const syncing = this.#disk.syncDir(this.#dir)
      this.#running = syncing.then(noop, noop)
      this.#next = undefined
      return syncing
    })
    return this.#next
  }
}
