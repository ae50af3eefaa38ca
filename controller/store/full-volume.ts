// Lets a controller survive a full disk. A failed write is retried until space is available, and nothing is
// acknowledged in the meantime. Before waiting, the controller deletes a reserve file, which frees enough space to
// continue for a while.

import { retry } from '../../src/lib/base/retry.ts'
import { DiskError, type Disk, type DiskSpace, type Logger, type Timer, type Timers } from '../../src/lib/ports.ts'

const RETRY_MS = 500
/**
 * The size of the reserve file. Each time the database is opened, LevelDB needs about 4 MiB to copy its log. The
 * remaining space is enough for thousands of metadata changes.
 */
const RESERVE_BYTES = 8 * 1024 * 1024
/** The reserve file is created only if the free space is at least this many times RESERVE_BYTES. */
const RESERVE_FREE_FACTOR = 8
/** The reserve file is created only after this many free-space measurements, so that it does not delay startup. */
const RESERVE_DELAY_MEASUREMENTS = 10
const CHUNK_BYTES = 1024 * 1024
const DISK_FULL_CODES: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT'])

export function isDiskFullError(error: unknown): error is DiskError {
  return error instanceof DiskError && DISK_FULL_CODES.has(error.code)
}

export interface FullVolumeDependencies {
  readonly disk: Disk
  /** The controller's `data.dir`. */
  readonly dir: string
  readonly timers: Timers
  readonly logger: Logger
}

export class FullVolume {
  readonly #deps: FullVolumeDependencies
  #measured = 0
  #isReserved = false
  /** The wake-up callbacks of the operations that are waiting for disk space. */
  readonly #waiting = new Map<Timer, () => void>()
  #isFull = false
  #closed = false

  constructor(deps: FullVolumeDependencies) {
    this.#deps = deps
  }

  /**
   * Runs `operation`, and retries it for as long as it fails because the disk is full. `renew` runs before each retry
   * and may fail for the same reason. After `close`, failures are no longer retried.
   */
  retry<T>(operation: () => Promise<T>, renew: () => Promise<void> = () => Promise.resolve()): Promise<T> {
    return retry({
      run: async (attempt) => {
        if (attempt > 0) await renew()
        const result = await operation()
        if (attempt > 0) this.#recovered()
        return result
      },
      isRetriable: (error) => isDiskFullError(error) && !this.#closed,
      pause: (_attempt, error) => this.#freeOrAwaitSpace(error as DiskError)
    })
  }

  /** Creates the reserve file if it is missing and there is enough free space. Must be called about once per second. */
  async measured({ usableBytes }: DiskSpace): Promise<void> {
    if (this.#isReserved || this.#isFull || this.#closed || usableBytes < RESERVE_BYTES * RESERVE_FREE_FACTOR) return
    if (++this.#measured < RESERVE_DELAY_MEASUREMENTS) return
    this.#isReserved = true
    const file = await this.#deps.disk.open(this.#path, { create: true })
    try {
      for (let at = file.size(); at < RESERVE_BYTES; at += CHUNK_BYTES) {
        file.writeNow([new Uint8Array(CHUNK_BYTES)], at)
        await file.sync()
      }
    } finally {
      await file.close()
    }
  }

  /** Stops retrying. Operations that are waiting for space get one last attempt. */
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

  /**
   * Deletes the reserve file so that the caller can retry immediately. If there is none, waits for RETRY_MS instead.
   */
  async #freeOrAwaitSpace(error: DiskError): Promise<void> {
    const { disk, logger, timers } = this.#deps
    if (!this.#isFull) {
      this.#isFull = true
      logger.error('the disk that contains data.dir is full; metadata changes are blocked until space is available', {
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
    this.#deps.logger.info('disk space is available again, accepting metadata changes')
  }
}
