// Lets a controller outlast a full volume: failed writes are repeated until there is space, and nothing is acknowledged
// meanwhile. A reserve file is deleted first, which gives enough space to go on for a while.

import { DiskError, type Disk, type DiskSpace, type Logger, type Timer, type Timers } from '../../src/ports.ts'

const RETRY_MS = 500
/**
 * Size of the reserve. LevelDB copies its log, of some 4 MiB, whenever it opens; the rest is for thousands of metadata
 * changes.
 */
const RESERVE_BYTES = 8 * 1024 * 1024
/**
 * The reserve is made only if the volume has this many times its size free, and not before the tenth measurement, so
 * that it delays no start.
 */
const RESERVE_PART = 8
const MEASUREMENTS = 10
const PIECE_BYTES = 1024 * 1024
const FULL: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT'])

export function isForLackOfSpace(error: unknown): error is DiskError {
  return error instanceof DiskError && FULL.has(error.code)
}

export interface FullVolumeDependencies {
  readonly disk: Disk
  /** data.dir */
  readonly dir: string
  readonly timers: Timers
  readonly logger: Logger
}

export class FullVolume {
  readonly #deps: FullVolumeDependencies
  #measured = 0
  #isReserved = false
  /** Callbacks of operations that wait for space. */
  readonly #waiting = new Map<Timer, () => void>()
  #isFull = false
  #closed = false

  constructor(deps: FullVolumeDependencies) {
    this.#deps = deps
  }

  /**
   * Repeats `act` until it does not fail for lack of space. `renew` runs before each repetition and may fail for the
   * same reason. After `close` such a failure is final.
   */
  async retry<T>(act: () => Promise<T>, renew: () => Promise<void> = () => Promise.resolve()): Promise<T> {
    for (let mustRenew = false; ; mustRenew = true) {
      try {
        if (mustRenew) await renew()
        const result = await act()
        if (mustRenew) this.#recovered()
        return result
      } catch (error) {
        if (!isForLackOfSpace(error) || this.#closed) throw error
        await this.#makeSpace(error)
      }
    }
  }

  /**
   * Must be called every second or so with the free space. Makes the reserve, and makes it again after it was used up.
   */
  async measured({ usableBytes }: DiskSpace): Promise<void> {
    if (this.#isReserved || this.#isFull || this.#closed || usableBytes < RESERVE_BYTES * RESERVE_PART) return
    if (++this.#measured < MEASUREMENTS) return
    this.#isReserved = true
    const file = await this.#deps.disk.open(this.#path, { create: true })
    try {
      for (let at = file.size(); at < RESERVE_BYTES; at += PIECE_BYTES) {
        file.writeNow([new Uint8Array(PIECE_BYTES)], at)
        await file.sync()
      }
    } finally {
      await file.close()
    }
  }

  /** Operations that wait for space fail now. */
  close(): void {
    this.#closed = true
    for (const [timer, wake] of this.#waiting) {
      this.#deps.timers.cancel(timer)
      wake()
    }
    this.#waiting.clear()
  }

  get #path(): string {
    return `${this.#deps.dir}/reserve`
  }

  /** Deletes the reserve if there is one, so that the caller can try again at once. Otherwise waits for a while. */
  async #makeSpace(error: DiskError): Promise<void> {
    const { disk, logger, timers } = this.#deps
    if (!this.#isFull) {
      this.#isFull = true
      logger.error('the volume of data.dir is full: this controller takes no changes until it has space', {
        code: error.code,
        path: error.path,
        reason: error.message
      })
    }
    this.#isReserved = false
    this.#measured = 0
    if (await disk.exists(this.#path)) {
      await disk.remove(this.#path)
      return
    }
    await new Promise<void>((resolve) => {
      const timer = timers.after(RETRY_MS, () => {
        this.#waiting.delete(timer)
        resolve()
      })
      this.#waiting.set(timer, resolve)
    })
  }

  #recovered(): void {
    if (!this.#isFull) return
    this.#isFull = false
    this.#deps.logger.info('this controller has space again and takes changes')
  }
}
