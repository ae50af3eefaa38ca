// Stores one record for each log of a data directory. From feature level 3 on, the records are in the replica state
// file, and the offset files are derived from them. Until then, only the offset files are stored.
//
// A stored recovery point must never exceed the durable part of the log, and a stored high watermark must never cover
// uncommitted records. This module therefore tracks an upper bound for both, and a truncation waits until they are low
// enough.

import { forEachYielding } from '../../../src/lib/base/async.ts'
import type { Disk, Logger, Timers } from '../../../src/lib/ports.ts'
import { crc32c } from '../../../src/lib/records/crc32c.ts'
import { REPLICA_STATE_FILES, retainedTopicId } from '../../../src/lib/storage/file-names.ts'
import {
  EMPTY_RECORD,
  RECORD_NUMBERS,
  ReplicaStateEncoder,
  type LogDamage,
  type ReplicaRecord,
  type ReplicaState
} from '../../../src/lib/storage/replica-state.ts'
import { writeSmallFile } from '../../../src/lib/storage/small-file.ts'
import { readBytesOrEmpty } from '../../../src/lib/storage/unreadable-file.ts'
import { worseOf } from '../log-integrity.ts'
import { writeDuplicated } from './duplicated-file.ts'
import { encodeOffsetFile, OFFSET_FILES } from './offset-files.ts'

export interface DataDir {
  readonly disk: Disk
  readonly dir: string
  readonly logger: Logger
}

interface CheckpointsDependencies extends DataDir {
  readonly timers: Timers
}

/** A lower bound for the log start offset and the tier on disk, and upper bounds for the other offsets. */
type StoredBounds = Pick<
  ReplicaRecord,
  'recoveryPoint' | 'highWatermark' | 'clearOffset' | 'logStartOffset' | 'topicId' | 'tier'
>

export class Checkpoints {
  readonly #deps: CheckpointsDependencies
  #header: Omit<ReplicaState, 'records'>
  /** The records that the next `write` saves, keyed by partition directory name. */
  readonly #records: Map<string, ReplicaRecord>
  readonly #bounds: Map<string, StoredBounds>
  /** The records and the files that have changed since they were last written. */
  readonly #changed = new Set<string>()
  readonly #staleFiles = new Set<string>([...REPLICA_STATE_FILES, ...OFFSET_FILES.map(([, file]) => file)])
  /** The checksum of each file that this process has written. */
  readonly #checksums = new Map<string, number>()
  #usesStateFile: boolean
  #writtenEpoch: number | undefined

  constructor(deps: CheckpointsDependencies, { records, ...header }: ReplicaState, usesStateFile: boolean) {
    this.#deps = deps
    this.#header = { ...header, cleanEpoch: -1, verifiedLogs: [] }
    this.#records = new Map(records)
    this.#bounds = new Map(records)
    this.#usesStateFile = usesStateFile
  }

  get usesStateFile(): boolean {
    return this.#usesStateFile
  }
  /** The directory epoch in the last state file that this process has written durably. */
  get writtenEpoch(): number | undefined {
    return this.#writtenEpoch
  }
  /** True once this process has written the state file. */
  get hasWrittenStateFile(): boolean {
    return this.#checksums.has(REPLICA_STATE_FILES[0]!)
  }

  /** Switches to the state file. `names` are the partition directories, which the offset files may not all list. */
  enableStateFile(names: Iterable<string>): void {
    this.#usesStateFile = true
    for (const [, file] of OFFSET_FILES) this.#staleFiles.add(file)
    for (const name of names) if (!this.#records.has(name)) this.#records.set(name, EMPTY_RECORD)
  }

  setHeader(fields: Partial<Omit<ReplicaState, 'identity' | 'records' | 'sequence'>>): void {
    this.#header = { ...this.#header, ...fields }
    this.#staleFiles.add(REPLICA_STATE_FILES[0]!)
  }

  get names(): Iterable<string> {
    return this.#records.keys()
  }

  /** Returns the most recent record of a log. A new log has none until it differs from an empty one. */
  get(name: string): ReplicaRecord | undefined {
    return this.#records.get(name)
  }

  /**
   * Sets the record that the next `write` saves. Passing undefined removes it. The bounds include the record at once,
   * because a checkpoint that is still collecting records would save it without reading the log again.
   */
  set(name: string, record: ReplicaRecord | undefined): void {
    const before = this.#records.get(name)
    // A retained log needs a record even if it was empty at its last checkpoint.
    const isRequired = before === undefined && retainedTopicId(name) !== undefined
    if (record === undefined ? before === undefined : !isRequired && isUnchanged(before, record)) return
    this.#staleFiles.add(REPLICA_STATE_FILES[0]!)
    for (const [key, file] of OFFSET_FILES) {
      if ((before ?? EMPTY_RECORD)[key] !== record?.[key]) this.#staleFiles.add(file)
    }
    this.#changed.add(name)
    this.#widenBounds(name, record)
    if (record === undefined) this.#records.delete(name)
    else this.#records.set(name, record)
  }

  /** Adds `damage` to the record of a log that is not open. */
  addDamage(name: string, damage: LogDamage): void {
    const record = this.get(name) ?? { ...EMPTY_RECORD, abortedChecksum: this.#usesStateFile ? 0 : -1 }
    this.set(name, { ...record, damage: worseOf(record.damage, damage) })
  }

  /**
   * Discards the stored purged offsets where they may be outdated. Release 0.2 compacts and deletes logs without
   * updating them, so any compacted range may have been purged, and the offset of an uncompacted log is left over.
   */
  distrustPurgedOffsets(): void {
    for (const [name, offsets] of this.#records) {
      const { cleanedOffset, purgedOffset } = offsets
      if (cleanedOffset < 0) this.set(name, { ...offsets, purgedOffset: -1 })
      else this.set(name, { ...offsets, purgedOffset: Math.max(purgedOffset, cleanedOffset) })
    }
  }

  retainOnly(shouldKeep: (name: string) => boolean): void {
    for (const name of this.#records.keys()) if (!shouldKeep(name)) this.set(name, undefined)
  }

  /** Returns true if the last `set` of a log is durable. */
  isSaved(name: string): boolean {
    return !this.#changed.has(name)
  }

  boundsOf(name: string): StoredBounds {
    return this.#bounds.get(name) ?? EMPTY_RECORD
  }

  /** Makes all changes durable. Like the following methods, it rejects with DiskError, and calls must not overlap. */
  async write(): Promise<void> {
    const changed = Array.from(this.#changed, (name) => ({ name, record: this.#records.get(name) }))
    await (this.#usesStateFile ? this.#writeStateFile() : this.writeOffsetFiles())
    for (const { name, record } of changed) {
      if (record === undefined) this.#bounds.delete(name)
      else this.#bounds.set(name, record)
      const latest = this.#records.get(name)
      if (record === latest) this.#changed.delete(name)
      else this.#widenBounds(name, latest)
    }
  }

  /** Makes the bounds hold whether or not `record` reaches the disk. */
  #widenBounds(name: string, record = EMPTY_RECORD): void {
    const bounds = this.boundsOf(name)
    this.#bounds.set(name, {
      ...bounds,
      recoveryPoint: Math.max(bounds.recoveryPoint, record.recoveryPoint),
      highWatermark: Math.max(bounds.highWatermark, record.highWatermark),
      clearOffset: Math.max(bounds.clearOffset, record.clearOffset),
      logStartOffset: Math.min(bounds.logStartOffset, record.logStartOffset)
    })
  }

  #writeStateFile(): Promise<void> {
    return this.#writeStale(REPLICA_STATE_FILES, async () => {
      this.#header = { ...this.#header, sequence: this.#header.sequence + 1 }
      const { directoryEpoch } = this.#header
      const encoder = new ReplicaStateEncoder(this.#header)
      await forEachYielding(this.#deps.timers, [...this.#records], 1, ([name, record]) => encoder.add(name, record))
      const bytes = encoder.finish()
      await writeDuplicated(this.#deps, REPLICA_STATE_FILES, bytes)
      this.#writtenEpoch = directoryEpoch
      for (const file of REPLICA_STATE_FILES) this.#checksums.set(file, crc32c(bytes))
    })
  }

  writeOffsetFiles(): Promise<void> {
    const { dir, disk, timers } = this.#deps
    const stale = OFFSET_FILES.filter(([, file]) => this.#staleFiles.has(file))
    const files = stale.map(([, file]) => file)
    return this.#writeStale(files, async () => {
      const records = [...this.#records]
      for (const [key, file] of stale) {
        const bytes = Buffer.from(await encodeOffsetFile(timers, records, key, !this.#usesStateFile))
        await writeSmallFile(disk, `${dir}/${file}`, bytes)
        this.#checksums.set(file, crc32c(bytes))
      }
    })
  }

  /** Calls `write` if any of `files` is stale. They stay stale if it fails. */
  async #writeStale(files: readonly string[], write: () => Promise<void>): Promise<void> {
    const stale = files.filter((file) => this.#staleFiles.delete(file))
    try {
      if (stale.length > 0) await write()
    } catch (error) {
      for (const file of stale) this.#staleFiles.add(file)
      throw error
    }
  }

  /** Reads the files back, and marks those that have changed on disk as stale. */
  async verify(): Promise<void> {
    const { dir, disk, logger } = this.#deps
    for (const [file, checksum] of this.#checksums) {
      if (this.#staleFiles.has(file)) continue
      const bytes = await readBytesOrEmpty(disk, `${dir}/${file}`)
      if (bytes !== undefined && crc32c(bytes) === checksum) continue
      logger.warn('rewriting a missing or corrupt file', { path: `${dir}/${file}` })
      this.#staleFiles.add(file)
    }
  }
}

function isUnchanged(before: ReplicaRecord | undefined, record: ReplicaRecord): boolean {
  if (before?.damage !== record.damage || before?.firstLocalEpoch !== record.firstLocalEpoch) return false
  if (before?.isBeingRemoved !== record.isBeingRemoved) return false
  const old = before?.tier
  const { tier } = record
  if (old?.head !== tier?.head || old?.localStartOffset !== tier?.localStartOffset) return false
  if (before === undefined)
    return record.clearOffset < 0 && OFFSET_FILES.every(([key]) => record[key] === EMPTY_RECORD[key])
  return (
    before.topicId === record.topicId &&
    before.layout === record.layout &&
    before.idsStartOffset === record.idsStartOffset &&
    RECORD_NUMBERS.every((field) => before[field] === record[field])
  )
}
