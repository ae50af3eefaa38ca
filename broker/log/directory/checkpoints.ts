// Reads and writes the checkpoint files of a data directory. There is one file each for the recovery points, log start
// offsets, high watermarks, and the cleaned, purged and repaired offsets of all logs.
//
// A recovery point on disk must never exceed the durable part of the log, or recovery would trust unsynced data. This
// module therefore tracks an upper bound for each recovery point on disk, and a truncation waits until that bound has
// been lowered.

import type { Disk, Logger } from '../../../src/ports.ts'
import { decodeOffsets, encodeOffsets, type CheckpointEntry } from '../../../src/storage/checkpoint-format.ts'
import {
  CLEANED_OFFSETS_FILE,
  HIGH_WATERMARKS_FILE,
  LOG_STARTS_FILE,
  partitionDirName,
  PURGED_OFFSETS_FILE,
  RECOVERY_POINTS_FILE,
  REPAIRED_OFFSETS_FILE
} from '../../../src/storage/file-names.ts'
import { readSmallFile, writeSmallFile } from '../../../src/storage/small-file.ts'

export interface LogOffsets {
  readonly recoveryPoint: number
  readonly logStartOffset: number
  readonly highWatermark: number
  /** See `LogCompaction.cleanedOffset`. -1 means that the log was never compacted and has no offset gaps. */
  readonly cleanedOffset: number
  /** See `LogCompaction.purgedOffset`. */
  readonly purgedOffset: number
  /** See `LogCompaction.repairedOffset`. */
  readonly repairedOffset: number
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
  purgedOffset: -1,
  repairedOffset: -1
}

/** The checkpoint files, in the order in which they are written. */
const FILES = [
  ['logStartOffset', LOG_STARTS_FILE],
  ['recoveryPoint', RECOVERY_POINTS_FILE],
  ['highWatermark', HIGH_WATERMARKS_FILE],
  ['purgedOffset', PURGED_OFFSETS_FILE],
  ['repairedOffset', REPAIRED_OFFSETS_FILE],
  ['cleanedOffset', CLEANED_OFFSETS_FILE]
] as const

export class Checkpoints {
  readonly #disk: Disk
  readonly #dir: string
  /** The offsets that the next `write` saves, keyed by partition directory name. */
  readonly #offsets: Map<string, PartitionOffsets>
  /**
   * What is known about the offsets currently stored in the checkpoint files. Every partition that might appear in the
   * files has an entry. The recovery point on disk is at most `recoveryPoint`. The log start offset on disk is at least
   * `logStartOffset`.
   */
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

  /**
   * Loads the checkpoint files. If a file is corrupt, it is ignored, and recovery then scans the logs from the start.
   * Rejects with DiskError on an I/O failure.
   */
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
    // Format version 2 has no purged offsets, so assume that the whole compacted range may have been purged.
    for (const entry of offsets.values()) if (entry.purgedOffset < 0) entry.purgedOffset = entry.cleanedOffset
    return new Checkpoints(disk, dir, offsets)
  }

  /**
   * Returns the most recent offsets of a partition, which were either loaded from disk or passed to `set`. For an
   * unknown partition, returns the offsets of an empty log.
   */
  get(name: string): LogOffsets {
    return this.#offsets.get(name) ?? NO_OFFSETS
  }

  /**
   * Sets the offsets that the next `write` saves for a partition. Passing undefined removes the partition from the
   * files. A new log is not listed until one of its offsets changes.
   */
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

  /**
   * Discards the stored purged offsets where they may be outdated. Release 0.2 compacts and deletes logs without
   * updating them, so any compacted range may have been purged, and the offset of an uncompacted log is left over.
   */
  distrustPurgedOffsets(): void {
    for (const [name, offsets] of this.#offsets) {
      const { cleanedOffset, purgedOffset } = offsets
      if (cleanedOffset < 0) this.set(name, { ...offsets, purgedOffset: -1, repairedOffset: -1 })
      else this.set(name, { ...offsets, purgedOffset: Math.max(purgedOffset, cleanedOffset) })
    }
  }

  /** Removes the offsets of every partition for which `shouldKeep` returns false. */
  retainOnly(shouldKeep: (topic: string, partition: number) => boolean): void {
    for (const [name, { topic, partition }] of this.#offsets) {
      if (!shouldKeep(topic, partition)) this.set(name, undefined)
    }
  }

  /** Returns true if a checkpoint file on disk may list the partition. */
  isOnDisk(name: string): boolean {
    return this.#onDisk.has(name)
  }

  /** Returns an upper bound for the partition's recovery point on disk. */
  recoveryPointMax(name: string): number {
    return this.#onDisk.get(name)?.recoveryPoint ?? 0
  }

  /** Returns the partition's log start offset as stored on disk. */
  logStartOffset(name: string): number {
    return this.#onDisk.get(name)?.logStartOffset ?? 0
  }

  /**
   * Writes the changed files and resolves once they are durable. Rejects with DiskError on an I/O failure. Calls must
   * not overlap.
   */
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

function* entriesOf(all: readonly PartitionOffsets[], key: keyof LogOffsets): Iterable<CheckpointEntry> {
  for (const { partition, topic, [key]: offset } of all) if (offset >= 0) yield { topic, partition, offset }
}

async function readOffsets(disk: Disk, dir: string, file: string, logger: Logger): Promise<readonly CheckpointEntry[]> {
  const text = await readSmallFile(disk, `${dir}/${file}`)
  if (text === undefined) return []
  const decoded = decodeOffsets(text)
  if (decoded.ok) return decoded.value
  logger.error('ignoring corrupt checkpoint file, logs will be scanned from the start', {
    file,
    reason: decoded.fault.message
  })
  return []
}
