// The checkpoint files of a data directory: the recovery point, log start offset and high watermark of every log, and
// how far it is compacted and purged. Each has a file of its own; this module reads and writes them together.
//
// A recovery point on disk must never be above what is durable, or recovery would trust unsynced segments. So this
// module knows an upper bound of the recovery points on disk, and a log that is truncated waits until they are lower.

import type { Disk, Logger } from '../../../src/ports.ts'
import { decodeOffsets, encodeOffsets, type OffsetEntry } from '../../../src/storage/checkpoint-format.ts'
import {
  CLEANED_OFFSETS_FILE,
  HIGH_WATERMARKS_FILE,
  LOG_STARTS_FILE,
  partitionDirName,
  PURGED_OFFSETS_FILE,
  RECOVERY_POINTS_FILE
} from '../../../src/storage/file-names.ts'
import { readSmallFile, writeSmallFile } from '../../../src/storage/small-file.ts'

export interface LogOffsets {
  readonly recoveryPoint: number
  readonly logStartOffset: number
  readonly highWatermark: number
  /** -1 = the topic was never compacted: no offsets are missing within the log. */
  readonly cleanedOffset: number
  /** See `LogCompaction.purgedOffset`. */
  readonly purgedOffset: number
}

export interface PartitionOffsets extends LogOffsets {
  readonly topic: string
  readonly partition: number
}

const NO_OFFSETS: LogOffsets = {
  recoveryPoint: 0,
  logStartOffset: 0,
  highWatermark: 0,
  cleanedOffset: -1,
  purgedOffset: -1
}

/** In the order in which they are written. */
const FILES = [
  ['logStartOffset', LOG_STARTS_FILE],
  ['recoveryPoint', RECOVERY_POINTS_FILE],
  ['highWatermark', HIGH_WATERMARKS_FILE],
  ['purgedOffset', PURGED_OFFSETS_FILE],
  ['cleanedOffset', CLEANED_OFFSETS_FILE]
] as const

export class Checkpoints {
  readonly #disk: Disk
  readonly #dir: string
  /** By directory name: what the next `write` saves. */
  readonly #offsets: Map<string, PartitionOffsets>
  /** Every partition that a file on disk may name: the upper bound of its recovery point there, and its log start. */
  readonly #onDisk: Map<string, Pick<LogOffsets, 'recoveryPoint' | 'logStartOffset'>>
  /** The partitions and the files that have changed since the last `write`. */
  readonly #changed = new Set<string>()
  readonly #staleFiles = new Set<string>(FILES.map(([, file]) => file))

  private constructor(disk: Disk, dir: string, offsets: Map<string, PartitionOffsets>) {
    this.#disk = disk
    this.#dir = dir
    this.#offsets = offsets
    this.#onDisk = new Map(offsets)
  }

  /** Ignores a damaged file: logs are then scanned from their start. Rejects with DiskError. */
  static async load(disk: Disk, dir: string, logger: Logger): Promise<Checkpoints> {
    const offsets = new Map<string, { -readonly [Key in keyof PartitionOffsets]: PartitionOffsets[Key] }>()
    for (const [key, file] of FILES) {
      for (const { topic, partition, offset } of await readOffsets(disk, dir, file, logger)) {
        const name = partitionDirName(topic, partition)
        const entry = offsets.get(name) ?? { topic, partition, ...NO_OFFSETS }
        entry[key] = offset
        offsets.set(name, entry)
      }
    }
    // Format v2 (commit 4932578) has no purged offsets. Anything that was compacted may have been purged.
    for (const entry of offsets.values()) if (entry.purgedOffset < 0) entry.purgedOffset = entry.cleanedOffset
    return new Checkpoints(disk, dir, offsets)
  }

  /** The offsets of a partition as they were loaded or set; zeros when it has none. */
  get(name: string): LogOffsets {
    return this.#offsets.get(name) ?? NO_OFFSETS
  }

  /** With undefined the next `write` omits the partition. So it does with a new log, until its offsets move. */
  set(name: string, offsets: PartitionOffsets | undefined): void {
    const before = this.#offsets.get(name)
    if (before === undefined && offsets === undefined) return
    const stale = FILES.filter(([key]) => (before ?? NO_OFFSETS)[key] !== offsets?.[key])
    if (stale.length === 0) return
    for (const [, file] of stale) this.#staleFiles.add(file)
    this.#changed.add(name)
    if (offsets === undefined) this.#offsets.delete(name)
    else this.#offsets.set(name, offsets)
  }

  /** Drops the offsets of every partition that is not `wanted`. */
  retainOnly(wanted: (topic: string, partition: number) => boolean): void {
    for (const [name, { topic, partition }] of this.#offsets) {
      if (!wanted(topic, partition)) this.set(name, undefined)
    }
  }

  /** False when no file on disk names the partition. */
  isOnDisk(name: string): boolean {
    return this.#onDisk.has(name)
  }

  /** Upper bound of the recovery point of the partition that may be on disk. */
  recoveryPointMax(name: string): number {
    return this.#onDisk.get(name)?.recoveryPoint ?? 0
  }

  /** Start of the partition's log as the file on disk has it. */
  logStartOffset(name: string): number {
    return this.#onDisk.get(name)?.logStartOffset ?? 0
  }

  /** Writes the files that have changed. Resolves when all is durable. One call at a time. Rejects with DiskError. */
  async write(): Promise<void> {
    const files = FILES.filter(([, file]) => this.#staleFiles.delete(file))
    if (files.length === 0) return
    const entries = [...this.#offsets.values()]
    const changed = Array.from(this.#changed, (name) => ({ name, offsets: this.#offsets.get(name) }))
    for (const { name, offsets = NO_OFFSETS } of changed) {
      this.#onDisk.set(name, {
        recoveryPoint: Math.max(this.recoveryPointMax(name), offsets.recoveryPoint),
        logStartOffset: Math.min(this.logStartOffset(name), offsets.logStartOffset)
      })
    }
    try {
      for (const [key, file] of files) {
        await writeSmallFile(this.#disk, `${this.#dir}/${file}`, encodeOffsets(entriesOf(entries, key)))
      }
    } catch (error) {
      for (const [, file] of files) this.#staleFiles.add(file)
      throw error
    }
    for (const { name, offsets } of changed) {
      if (offsets === undefined) this.#onDisk.delete(name)
      else this.#onDisk.set(name, offsets)
      if (offsets === this.#offsets.get(name)) this.#changed.delete(name)
    }
  }
}

function* entriesOf(all: readonly PartitionOffsets[], key: keyof LogOffsets): Iterable<OffsetEntry> {
  for (const { partition, topic, [key]: offset } of all) if (offset >= 0) yield { topic, partition, offset }
}

async function readOffsets(disk: Disk, dir: string, file: string, logger: Logger): Promise<readonly OffsetEntry[]> {
  const text = await readSmallFile(disk, `${dir}/${file}`)
  if (text === undefined) return []
  const decoded = decodeOffsets(text)
  if (decoded.ok) return decoded.value
  logger.error('garbled checkpoint file ignored: logs are scanned from the start', {
    file,
    reason: decoded.fault.message
  })
  return []
}
