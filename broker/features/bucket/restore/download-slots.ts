// Limits the concurrent downloads of a restore. A partition keeps its slot until it is complete, which can take hours.

import { Semaphore } from '../../../../src/lib/base/async.ts'

const SMALL_BYTES_MAX = 16 * 1024 * 1024

/** Small downloads may use every slot. Large ones leave a quarter free, so that no small one waits for them. */
export class DownloadSlots {
  readonly #all: Semaphore
  readonly #large: Semaphore

  constructor(count: number) {
    const slots = Math.max(count, 2)
    this.#all = new Semaphore(slots)
    this.#large = new Semaphore(slots - Math.ceil(slots / 4))
  }

  run(bytes: number, download: () => Promise<void>): Promise<void> {
    return bytes <= SMALL_BYTES_MAX ? this.#all.run(download) : this.#large.run(() => this.#all.run(download))
  }
}
