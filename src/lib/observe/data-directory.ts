// Monitors the data directory of a running node. Checks every second for missing files and low disk space.

import { BackgroundTask } from '../base/background-task.ts'
import { lowSpaceBytes } from '../base/low-space.ts'
import type { Disk, DiskSpace, Logger, Metrics, Timers } from '../ports.ts'
import { DiskError } from '../ports.ts'

const CHECK_INTERVAL_MS = 1_000
/** The number of checks between repeated warnings while a volume remains nearly full. */
const REMINDER_CHECKS = 600

export interface DataDirectoryDependencies {
  readonly dir: string
  readonly disk: Pick<Disk, 'space'>
  readonly timers: Timers
  readonly logger: Logger
  readonly metrics: Metrics
  /**
   * Returns the path of a file that was removed or replaced by another process, if any. The node also removes files
   * itself, so a file is considered lost only if its path is returned by two consecutive checks.
   */
  lostFile(): Promise<string | undefined>
  /** Called with the result of each check. May reject with DiskError. */
  measured?(space: DiskSpace): Promise<void>
  /** Called at most once, when a file is lost. Monitoring stops afterwards. */
  onLost(path: string): void
}

function isNearlyFull({ totalBytes, usableBytes }: DiskSpace): boolean {
  return totalBytes > 0 && usableBytes < lowSpaceBytes(totalBytes)
}

export class DataDirectoryMonitor {
  readonly #deps: DataDirectoryDependencies
  readonly #task: BackgroundTask
  #space: DiskSpace | undefined
  #suspect: string | undefined
  #nearlyFullChecks = 0
  #closed = false

  constructor(deps: DataDirectoryDependencies) {
    this.#deps = deps
    this.#task = new BackgroundTask(
      deps.timers,
      () => CHECK_INTERVAL_MS,
      () => this.#check()
    )
  }

  /** True if the most recent check found the volume nearly full. */
  get isNearlyFull(): boolean {
    return this.#space !== undefined && isNearlyFull(this.#space)
  }

  /** Resolves after the first check. Checks then repeat until `close` is called. */
  async start(): Promise<void> {
    await this.#check()
    if (!this.#closed) this.#task.start()
  }

  close(): void {
    this.#closed = true
    this.#task.stop()
  }

  async #check(): Promise<void> {
    const { disk, dir } = this.#deps
    const lost = await ignoreDiskError(() => this.#deps.lostFile())
    if (this.#closed) return
    if (lost !== undefined && lost === this.#suspect) {
      this.close()
      this.#deps.onLost(lost)
      return
    }
    this.#suspect = lost
    this.#space = await ignoreDiskError(() => disk.space(dir))
    const space = this.#space
    if (this.#closed || space === undefined) return
    this.#report(space)
    await ignoreDiskError(async () => {
      await this.#deps.measured?.(space)
    })
  }

  #report(space: DiskSpace): void {
    const { dir, logger, metrics } = this.#deps
    metrics.gauge('weir_data_dir_total_bytes', space.totalBytes)
    metrics.gauge('weir_data_dir_usable_bytes', space.usableBytes)
    if (!isNearlyFull(space)) this.#nearlyFullChecks = 0
    else if (this.#nearlyFullChecks++ % REMINDER_CHECKS === 0) {
      logger.warn('data.dir volume is nearly full; free up space or expand the volume', { dir, ...space })
    }
  }
}

/** Returns undefined if a check fails with DiskError. A broken disk is detected separately, when writes fail. */
async function ignoreDiskError<T>(check: () => Promise<T>): Promise<T | undefined> {
  try {
    return await check()
  } catch (error) {
    if (error instanceof DiskError) return undefined
    throw error
  }
}
