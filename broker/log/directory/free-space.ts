// Monitors the free space on the volume of the data directory. space-thresholds.ts says what gives way when.
//
// Another program can still fill the volume, so the broker keeps a small reserve file. When the disk is full, the
// broker deletes that file to make room for persisting a record deletion or a new leader epoch.

import { DiskError, type Disk, type DiskSpace, type Logger, type Metrics } from '../../../src/lib/ports.ts'
import { PREALLOCATION_BYTES_MAX } from '../../../src/lib/records/preallocation.ts'
import { RESERVE_FILE } from '../../../src/lib/storage/file-names.ts'
import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import { spaceThresholds } from './space-thresholds.ts'

const MIB = 1024 * 1024
const AUTO_DIVISOR = 20
const AUTO_BYTES_MAX = 256 * MIB
const RESERVE_BYTES_MAX = MIB
/** An append that did not fit is forgotten after this many measurements, unless it is retried. */
const REJECTION_MEASUREMENTS = 5
/** Holds within this fraction of the remaining space are too small to be worth rejecting writes or losing jobs. */
const HELD_FRACTION_MAX = 0.04

export interface FreeSpaceDependencies {
  readonly disk: Disk
  /** The data directory (data.dir). */
  readonly dir: string
  readonly logger: Logger
  readonly metrics: Metrics
  /** The free space below which produce requests are rejected, or -1 for automatic (log.min.free.bytes). */
  readonly minFreeBytes: number
  /** The number of brokers on the volume. Between two measurements, each may use only its share of the free space. */
  readonly volumeWriters?: number
}

export class FreeSpace {
  readonly #deps: FreeSpaceDependencies
  #measured: DiskSpace = { totalBytes: -1, usableBytes: -1 }
  #freeBytes = Infinity
  #thresholds = spaceThresholds(0, 0)
  #limitsHolds = false
  /** The total bytes written since startup. It is used to account for writes that overlap a measurement. */
  #writtenBytes = 0
  /**
   * True if the reserve file exists, and undefined before the first measurement. The first measurement does not write
   * the file, so that startup is not delayed.
   */
  #isReserved: boolean | undefined
  #isFull = false
  #isSizeKnown = false
  /** The free space that the largest recently rejected append requires. */
  #rejected: { readonly requiredBytes: number; measurementsLeft: number } | undefined

  constructor(deps: FreeSpaceDependencies) {
    this.#deps = deps
  }

  /** The result of the last measurement. Both sizes are -1 if they are unknown. */
  get measured(): DiskSpace {
    return this.#measured
  }

  /** True while leaders reject produce requests because of low disk space. */
  get isFull(): boolean {
    return this.#freeBytes < this.#requiredBytes
  }
  get #requiredBytes(): number {
    return Math.max(this.#thresholds.writes, this.#rejected?.requiredBytes ?? 0)
  }
  /**
   * True if there is enough free space to copy the replicas that a reassignment is adding. The threshold is higher than
   * for new writes, so that a move pauses before it affects the partitions that this broker already hosts.
   */
  get hasSpaceForMoves(): boolean {
    return this.#freeBytes >= this.#thresholds.moves
  }
  /** True while deleted topics and expired records are erased without delay. */
  get isLow(): boolean {
    return this.isFull || this.#freeBytes < this.#thresholds.deletedFiles
  }
  /** The bytes that each leader's queues may hold here beyond the cleanup policy. Undefined if there is no limit. */
  get heldBytesMax(): number | undefined {
    if (!this.#limitsHolds) return undefined
    return Math.floor(Math.max(this.#freeBytes - this.#thresholds.writes, 0) * HELD_FRACTION_MAX)
  }
  /** The bytes that can be written before moves to this broker pause, or -1 if the volume's size is unknown. */
  get spareBytes(): number {
    return this.#isSizeKnown ? Math.max(this.#freeBytes - this.#thresholds.moves, 0) : -1
  }
  /** The number of bytes that are reserved for checkpoints, leader epoch files and other small files. */
  get reservedBytes(): number {
    return this.#thresholds.appends
  }

  /**
   * Returns true if an append of `bytes` leaves the reserved space untouched. This is the only condition for replicated
   * batches, because the leader has already accepted them and producers are waiting for their replication.
   *
   * On a small volume, an append can be rejected while more than log.min.free.bytes is free. The disk then counts as
   * full until that append fits, so that leadership moves and deleted records are removed without delay.
   */
  admitAppend(bytes: number): boolean {
    const requiredBytes = this.#thresholds.writes === 0 ? 0 : this.reservedBytes + bytes + PREALLOCATION_BYTES_MAX
    if (this.#freeBytes >= requiredBytes) return true
    if (requiredBytes >= (this.#rejected?.requiredBytes ?? 0)) {
      this.#rejected = { requiredBytes, measurementsLeft: REJECTION_MEASUREMENTS }
    }
    return false
  }

  /** Subtracts a write from the free space estimate. Must be called for every append between measurements. */
  recordWrite(bytes: number): void {
    const volumeBytes = bytes * (this.#deps.volumeWriters ?? 1)
    this.#writtenBytes += volumeBytes
    this.#freeBytes -= volumeBytes
  }

  /**
   * Returns the error for producing a batch of `bytes` if disk space is low, otherwise undefined. Kafka clients retry
   * this error.
   */
  lowSpaceFault(bytes: number, isCoordinator = false): Fault | undefined {
    const hasSpace = isCoordinator ? this.#freeBytes >= this.#thresholds.coordinatorWrites : !this.isFull
    if (this.admitAppend(bytes) && hasSpace) return undefined
    return fault(
      'KAFKA_STORAGE_ERROR',
      `low disk space: the volume of data.dir has ${Math.max(this.#freeBytes, 0)} bytes free, but writes require ` +
        `at least ${this.#requiredBytes} bytes (log.min.free.bytes=${this.#deps.minFreeBytes})`,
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
    if (this.#rejected !== undefined && --this.#rejected.measurementsLeft === 0) this.#rejected = undefined
    try {
      const before = this.#writtenBytes
      const { totalBytes, usableBytes } = await disk.space(dir)
      this.#isSizeKnown = totalBytes > 0
      if (this.#isSizeKnown) this.#measured = { totalBytes, usableBytes }
      this.#thresholds = spaceThresholds(totalBytes, totalBytes > 0 ? this.#limitOf(totalBytes) : 0)
      this.#freeBytes = this.#isSizeKnown ? usableBytes - (this.#writtenBytes - before) : Infinity
      this.#limitsHolds = this.#freeBytes < this.#thresholds[this.#limitsHolds ? 'queueHoldsEnd' : 'queueHolds']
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
    const bytes = Math.min(RESERVE_BYTES_MAX, Math.floor(this.#thresholds.writes / 4))
    if (bytes === 0) return
    if (this.#freeBytes < bytes) {
      this.#isReserved = false
      if (!(await disk.exists(path))) return
      await disk.remove(path)
      logger.warn('disk is full; deleted the file that reserves emergency disk space', { bytes })
    } else if (this.#isReserved === undefined) {
      this.#isReserved = false
    } else if (this.#isReserved) {
      this.#isReserved = await disk.exists(path)
    } else if (!this.isFull) {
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
    const fields = { freeBytes: this.#freeBytes, limitBytes: this.#requiredBytes }
    metrics.gauge('weir_log_volume_free_bytes', this.#freeBytes)
    metrics.gauge('weir_log_volume_min_free_bytes', this.#requiredBytes)
    if (this.isFull === this.#isFull) return
    this.#isFull = this.isFull
    if (this.#isFull) logger.warn('low disk space, rejecting produce requests', fields)
    else logger.info('disk space recovered, accepting produce requests', fields)
  }
}
