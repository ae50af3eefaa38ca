// Checks the data directory of a running node every second: whether files are missing, and how full the volume is.

import type { Disk, DiskSpace, Logger, Metrics, Timer, Timers } from '../ports.ts'
import { DiskError } from '../ports.ts'

const CHECK_INTERVAL_MS = 1_000
/** A volume is nearly full with less than this share of it left, but never with so many bytes left. */
const LOW_SHARE = 0.1
const AMPLE_BYTES = 10 * 1024 ** 3
/** Number of checks between two log lines about a volume that stays nearly full. */
const REMINDER_CHECKS = 600

export interface DataDirectoryDependencies {
  readonly dir: string
  readonly disk: Pick<Disk, 'space'>
  readonly timers: Timers
  readonly logger: Logger
  readonly metrics: Metrics
  /**
   * Path of a file of this node that was removed or replaced from outside; undefined when there is none. The node
   * removes files itself, too, so only a path that is returned twice in a row is really lost.
   */
  lostFile(): Promise<string | undefined>
  /** Called after each check; may reject with DiskError. */
  measured?(space: DiskSpace): Promise<void>
  /** Called once. */
  onLost(path: string): void
}

function isNearlyFull({ totalBytes, usableBytes }: DiskSpace): boolean {
  return totalBytes > 0 && usableBytes < Math.min(totalBytes * LOW_SHARE, AMPLE_BYTES)
}

export class DataDirectory {
  readonly #deps: DataDirectoryDependencies
  #timer: Timer | undefined
  #space: DiskSpace | undefined
  #suspect: string | undefined
  #nearlyFullChecks = 0
  #closed = false

  constructor(deps: DataDirectoryDependencies) {
    this.#deps = deps
  }

  /** Result of the last check. */
  get isNearlyFull(): boolean {
    return this.#space !== undefined && isNearlyFull(this.#space)
  }

  /** Resolves after the first check; further ones follow until `close`. */
  async start(): Promise<void> {
    await this.#check()
    if (this.#closed) return
    this.#timer = this.#deps.timers.after(CHECK_INTERVAL_MS, () => {
      void this.start()
    })
  }

  close(): void {
    this.#closed = true
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
  }

  async #check(): Promise<void> {
    const { disk, dir } = this.#deps
    const lost = await unlessItFails(() => this.#deps.lostFile())
    if (this.#closed) return
    if (lost !== undefined && lost === this.#suspect) {
      this.close()
      this.#deps.onLost(lost)
      return
    }
    this.#suspect = lost
    this.#space = await unlessItFails(() => disk.space(dir))
    const space = this.#space
    if (this.#closed || space === undefined) return
    this.#report(space)
    await unlessItFails(async () => {
      await this.#deps.measured?.(space)
    })
  }

  #report(space: DiskSpace): void {
    const { dir, logger, metrics } = this.#deps
    metrics.gauge('weir_data_dir_total_bytes', space.totalBytes)
    metrics.gauge('weir_data_dir_usable_bytes', space.usableBytes)
    if (!isNearlyFull(space)) this.#nearlyFullChecks = 0
    else if (this.#nearlyFullChecks++ % REMINDER_CHECKS === 0) {
      logger.warn('the volume of data.dir is nearly full: free space, or give it more', { dir, ...space })
    }
  }
}

/** Ignores a failed check, which proves nothing: a broken disk will make writes fail. */
async function unlessItFails<T>(look: () => Promise<T>): Promise<T | undefined> {
  try {
    return await look()
  } catch (error) {
    if (error instanceof DiskError) return undefined
    throw error
  }
}
