// Watches the free space on the volume of the data directory. Below `log.min.free.bytes` leaders refuse records, and
// below half of it followers do: the rest is for checkpoints, epochs and everything else that must still be written.
//
// Another program may fill the volume all the same. For that case a small file reserves space: it is removed when
// nothing else is left, so that a record deletion or a new leader epoch can be saved.

import { DiskError, type Disk, type Logger, type Metrics } from '../../../src/ports.ts'
import { RESERVE_FILE } from '../../../src/storage/file-names.ts'
import { fault, type Fault } from '../../../src/base/error-code.ts'

const MIB = 1024 * 1024
const AUTO_PART = 20
const AUTO_BYTES_MAX = 256 * MIB
const RESERVE_BYTES_MAX = MIB

export interface FreeSpaceDependencies {
  readonly disk: Disk
  /** data.dir */
  readonly dir: string
  readonly logger: Logger
  readonly metrics: Metrics
  /** log.min.free.bytes */
  readonly minFreeBytes: number
}

export class FreeSpace {
  readonly #deps: FreeSpaceDependencies
  #freeBytes = Infinity
  #limitBytes = 0
  /** Bytes that this broker has written since its start, also during a measurement. */
  #writtenBytes = 0
  /** Undefined before the first measurement, which does not write the reserve so that the start need not wait. */
  #isReserved: boolean | undefined
  #isFull = false

  constructor(deps: FreeSpaceDependencies) {
    this.#deps = deps
  }

  /** True while leaders refuse records. */
  get isFull(): boolean {
    return this.#freeBytes < this.#limitBytes
  }
  /** True while followers accept batches. They do so for longer than leaders, whose producers wait for them. */
  get takesReplicas(): boolean {
    return this.#freeBytes >= this.reservedBytes
  }
  /** Space that only checkpoints, epochs and other small files may use. */
  get reservedBytes(): number {
    return this.#limitBytes / 2
  }

  /** Call it for every write between two measurements. */
  written(bytes: number): void {
    this.#writtenBytes += bytes
    this.#freeBytes -= bytes
  }

  /** Why records are refused now, undefined when they are not. Kafka clients retry on this code. */
  refusal(): Fault | undefined {
    if (!this.isFull) return undefined
    return fault(
      'KAFKA_STORAGE_ERROR',
      `the volume of data.dir has ${Math.max(this.#freeBytes, 0)} bytes free, records are taken from ` +
        `${this.#limitBytes} bytes on (log.min.free.bytes=${this.#deps.minFreeBytes})`,
      'free space there, delete or trim topics, or lower their retention.ms or retention.bytes: writes go on by ' +
        'themselves then'
    )
  }

  /** Call it about every second. Never rejects: a volume whose size is unknown counts as one with free space. */
  async measure(): Promise<void> {
    const { disk, dir, logger } = this.#deps
    try {
      const before = this.#writtenBytes
      const { totalBytes, usableBytes } = await disk.space(dir)
      this.#limitBytes = totalBytes > 0 ? this.#limitOf(totalBytes) : 0
      this.#freeBytes = usableBytes - (this.#writtenBytes - before)
      await this.#keepReserve()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      logger.warn('free space cannot be measured or kept', { code: error.code, path: error.path })
    }
    this.#tell()
  }

  #limitOf(totalBytes: number): number {
    const { minFreeBytes } = this.#deps
    return minFreeBytes >= 0 ? minFreeBytes : Math.min(Math.floor(totalBytes / AUTO_PART), AUTO_BYTES_MAX)
  }

  async #keepReserve(): Promise<void> {
    const { disk, dir, logger } = this.#deps
    const path = `${dir}/${RESERVE_FILE}`
    const bytes = Math.min(RESERVE_BYTES_MAX, Math.floor(this.#limitBytes / 4))
    if (bytes === 0) return
    if (this.#freeBytes < bytes) {
      this.#isReserved = false
      if (!(await disk.exists(path))) return
      await disk.remove(path)
      logger.warn('the volume of data.dir is full to the last: its reserve is given back', { bytes })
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

  #tell(): void {
    const { logger, metrics } = this.#deps
    const fields = { freeBytes: this.#freeBytes, limitBytes: this.#limitBytes }
    metrics.gauge('weir_log_volume_free_bytes', this.#freeBytes)
    metrics.gauge('weir_log_volume_min_free_bytes', this.#limitBytes)
    if (this.isFull === this.#isFull) return
    this.#isFull = this.isFull
    if (this.#isFull) logger.warn('the volume of data.dir is nearly full: no records are taken', fields)
    else logger.info('the volume of data.dir has room again: records are taken', fields)
  }
}
