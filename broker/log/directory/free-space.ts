// Monitors the free space on the volume of the data directory. Leaders reject produce requests when less than
// `log.min.free.bytes` is free. Followers reject replicated batches when less than half of that amount is free. The
// remaining space is kept for checkpoints, leader epoch files and other essential writes.
//
// Another program can still fill the volume, so the broker keeps a small reserve file. When the disk is full, the
// broker deletes that file to make room for persisting a record deletion or a new leader epoch.

import { DiskError, type Disk, type Logger, type Metrics } from '../../../src/ports.ts'
import { RESERVE_FILE } from '../../../src/storage/file-names.ts'
import { fault, type Fault } from '../../../src/base/error-code.ts'

const MIB = 1024 * 1024
const AUTO_DIVISOR = 20
const AUTO_BYTES_MAX = 256 * MIB
const RESERVE_BYTES_MAX = MIB

export interface FreeSpaceDependencies {
  readonly disk: Disk
  /** The data directory (data.dir). */
  readonly dir: string
  readonly logger: Logger
  readonly metrics: Metrics
  /** The free space below which produce requests are rejected, or -1 for automatic (log.min.free.bytes). */
  readonly minFreeBytes: number
}

export class FreeSpace {
  readonly #deps: FreeSpaceDependencies
  #freeBytes = Infinity
  #limitBytes = 0
  /** The total bytes written since startup. It is used to account for writes that overlap a measurement. */
  #writtenBytes = 0
  /**
   * True if the reserve file exists, and undefined before the first measurement. The first measurement does not write
   * the file, so that startup is not delayed.
   */
  #isReserved: boolean | undefined
  #isFull = false
  #isSizeKnown = false

  constructor(deps: FreeSpaceDependencies) {
    this.#deps = deps
  }

  /** True while leaders reject produce requests because of low disk space. */
  get isFull(): boolean {
    return this.#freeBytes < this.#limitBytes
  }
  /**
   * True if there is enough free space to append replicated batches. The threshold is lower than for new writes on a
   * leader, because the leader has already accepted these batches and producers are waiting for their replication.
   */
  get acceptsReplicatedBatches(): boolean {
    return this.#freeBytes >= this.reservedBytes
  }
  /**
   * True if there is enough free space to copy the replicas that a reassignment is adding. The threshold is higher than
   * for new writes, so that a move pauses before it affects the partitions that this broker already hosts.
   */
  get hasSpaceForMoves(): boolean {
    return this.#freeBytes >= this.#moveLimitBytes
  }
  get #moveLimitBytes(): number {
    return this.#limitBytes + Math.min(this.#limitBytes, AUTO_BYTES_MAX)
  }
  /** The bytes that can be written before moves to this broker pause, or -1 if the volume's size is unknown. */
  get spareBytes(): number {
    return this.#isSizeKnown ? Math.max(this.#freeBytes - this.#moveLimitBytes, 0) : -1
  }
  /** The number of bytes that are reserved for checkpoints, leader epoch files and other small files. */
  get reservedBytes(): number {
    return this.#limitBytes / 2
  }

  /** Subtracts a write from the free space estimate. Must be called for every append between measurements. */
  recordWrite(bytes: number): void {
    this.#writtenBytes += bytes
    this.#freeBytes -= bytes
  }

  /**
   * Returns the error for a produce request if disk space is low, otherwise undefined. Kafka clients retry this error.
   */
  lowSpaceFault(): Fault | undefined {
    if (!this.isFull) return undefined
    return fault(
      'KAFKA_STORAGE_ERROR',
      `low disk space: the volume of data.dir has ${Math.max(this.#freeBytes, 0)} bytes free, but writes require ` +
        `at least ${this.#limitBytes} bytes (log.min.free.bytes=${this.#deps.minFreeBytes})`,
      'free up disk space, delete or trim topics, or lower their retention.ms or retention.bytes; writes resume ' +
        'automatically'
    )
  }

  /**
   * Measures the free space. Call it about once per second. Disk errors are logged rather than thrown, and a volume of
   * unknown size is treated as having enough space.
   */
  async measure(): Promise<void> {
    const { disk, dir, logger } = this.#deps
    try {
      const before = this.#writtenBytes
      const { totalBytes, usableBytes } = await disk.space(dir)
      this.#isSizeKnown = totalBytes > 0
      this.#limitBytes = totalBytes > 0 ? this.#limitOf(totalBytes) : 0
      this.#freeBytes = usableBytes - (this.#writtenBytes - before)
      await this.#maintainReserve()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      logger.warn('failed to measure free disk space or update the reserve file', {
        code: error.code,
        path: error.path
      })
    }
    this.#report()
  }

  #limitOf(totalBytes: number): number {
    const { minFreeBytes } = this.#deps
    return minFreeBytes >= 0 ? minFreeBytes : Math.min(Math.floor(totalBytes / AUTO_DIVISOR), AUTO_BYTES_MAX)
  }

  async #maintainReserve(): Promise<void> {
    const { disk, dir, logger } = this.#deps
    const path = `${dir}/${RESERVE_FILE}`
    const bytes = Math.min(RESERVE_BYTES_MAX, Math.floor(this.#limitBytes / 4))
    if (bytes === 0) return
    if (this.#freeBytes < bytes) {
      this.#isReserved = false
      if (!(await disk.exists(path))) return
      await disk.remove(path)
      logger.warn('disk is full; deleted the file that reserves emergency disk space', { bytes })
    } else if (this.#isReserved === undefined) {
      this.#isReserved = false
    } else if (!this.#isReserved && !this.isFull) {
      const file = await disk.open(path, { create: true })
      try {
        if (file.size() !== bytes) {
          await file.truncate(0)
          file.writeNow([new Uint8Array(bytes)], 0)
          await file.sync()
        }
        this.#isReserved = true
      } finally {
        await file.close()
      }
    }
  }

  #report(): void {
    const { logger, metrics } = this.#deps
    const fields = { freeBytes: this.#freeBytes, limitBytes: this.#limitBytes }
    metrics.gauge('weir_log_volume_free_bytes', this.#freeBytes)
    metrics.gauge('weir_log_volume_min_free_bytes', this.#limitBytes)
    if (this.isFull === this.#isFull) return
    this.#isFull = this.isFull
    if (this.#isFull) logger.warn('low disk space, rejecting produce requests', fields)
    else logger.info('disk space recovered, accepting produce requests', fields)
  }
}
