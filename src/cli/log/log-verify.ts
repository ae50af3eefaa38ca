// `weir log verify`: checks the partitions of a data directory offline: checksums, offsets, and indexes that match the
// batches. It changes nothing. src/storage/batch-format.ts says which offsets may be missing.

import { existsSync, readdirSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'

import * as batch from '../../records/batch.ts'
import { epochFault, offsetFault, offsetInSegment } from '../../storage/batch-format.ts'
import { EPOCH_FILE } from '../../storage/checkpoint-format.ts'
import {
  CLEAN_SHUTDOWN_FILE,
  CLEANED_OFFSETS_FILE,
  LOG_STARTS_FILE,
  LOG_SUFFIX,
  parseOffsetFileName,
  parsePartitionDir,
  partitionDirName,
  RECOVERY_POINTS_FILE,
  SNAPSHOT_SUFFIX,
  unfinishedReplacements
} from '../../storage/file-names.ts'
import {
  batchesOfFile,
  readEpochs,
  readOffsetIndex,
  readOffsets,
  readProducers,
  readTimeIndex,
  type Entries,
  type FoundBatch,
  type IndexedPosition,
  type IndexedTimestamp
} from './log-files.ts'

export interface PartitionVerdict {
  readonly dir: string
  readonly segments: number
  readonly batches: number
  readonly records: number
  readonly bytes: number
  /** Offset of the first record; `endOffset` is the one after the last record. */
  readonly startOffset: number
  readonly endOffset: number
  /** Damage. */
  readonly problems: readonly string[]
  /** Traces of a crash, which the next start of the broker repairs. */
  readonly warnings: readonly string[]
}

/** Directories at or below `dir` that have segments, sorted, without those that wait for deletion. */
export function partitionDirs(dir: string): readonly string[] {
  const found: string[] = []
  const walk = (at: string) => {
    const entries = readdirSync(at, { withFileTypes: true })
    if (entries.some((entry) => entry.isFile() && isLog(entry.name))) found.push(at)
    for (const entry of entries) {
      if (entry.isDirectory() && parsePartitionDir(entry.name)?.suffix !== 'delete') walk(join(at, entry.name))
    }
  }
  walk(dir)
  return found.sort()
}

function isLog(name: string): boolean {
  return parseOffsetFileName(name)?.suffix === LOG_SUFFIX
}

export function verifyPartition(dir: string): PartitionVerdict {
  return new Verification(dir).run()
}

class Verification {
  readonly #dir: string
  readonly #problems: string[] = []
  readonly #warnings: string[] = []
  /** True when the broker stopped cleanly, so that no damage can come from a crash. */
  readonly #clean: boolean
  /** Compaction may have removed records. */
  readonly #isCompacted: boolean
  /** Everything before this offset was durable; undefined without a checkpoint. */
  readonly #recoveryPoint: number | undefined
  #batches = 0
  #records = 0
  #bytes = 0
  #startOffset = -1
  /** Offset at which the next batch must begin. */
  #nextOffset = -1
  /** True after damage: the next batch may begin at any offset. */
  #gap = true
  #leaderEpoch = -1

  constructor(dir: string) {
    this.#dir = dir
    this.#clean = existsSync(join(dirname(dir), CLEAN_SHUTDOWN_FILE))
    this.#isCompacted = checkpointed(dir, CLEANED_OFFSETS_FILE) !== undefined
    this.#recoveryPoint = checkpointed(dir, RECOVERY_POINTS_FILE)
  }

  run(): PartitionVerdict {
    const segments = this.#segments()
    for (const [index, { name, base }] of segments.entries()) this.#segment(name, base, index === segments.length - 1)
    this.#ends()
    this.#smallFiles()
    return {
      dir: this.#dir,
      segments: segments.length,
      batches: this.#batches,
      records: this.#records,
      bytes: this.#bytes,
      startOffset: Math.max(this.#startOffset, 0),
      endOffset: Math.max(this.#nextOffset, 0),
      problems: this.#problems,
      warnings: this.#warnings
    }
  }

  /** Names and base offsets of the .log files, as the next start finds them: it finishes a replacement of segments. */
  #segments(): readonly { readonly name: string; readonly base: number }[] {
    const names = readdirSync(this.#dir)
    const replacements = unfinishedReplacements(names)
    const replaced = new Set(replacements.flatMap((replacement) => replacement.replaced))
    const segments = names
      .filter((name) => isLog(name) && !replaced.has(name))
      .map((name) => ({ name, base: parseOffsetFileName(name)!.offset }))
    for (const { file, target } of replacements) {
      segments.push({ name: file, base: parseOffsetFileName(target)!.offset })
      this.#warnings.push(`${file}: becomes ${target} at the next start`)
    }
    return segments.sort((a, b) => a.base - b.base)
  }

  #segment(name: string, base: number, isLast: boolean): void {
    const path = join(this.#dir, name)
    if (!this.#gap && base !== this.#nextOffset) {
      this.#problems.push(`${name}: begins at offset ${base}, the segment before it ends at ${this.#nextOffset}`)
    }
    this.#nextOffset = base
    this.#gap = false
    if (this.#startOffset < 0) this.#startOffset = base
    // The next start builds the indexes of a segment that replaces others.
    const indexes = isLog(name) ? new IndexCheck(path) : undefined
    const batches = batchesOfFile(path)
    let step = batches.next()
    for (; step.done !== true; step = batches.next()) this.#batch(name, base, isLast, step.value, indexes)
    const rest = step.value
    if (rest !== undefined) {
      this.#bytes += rest.size
      this.#gap = true
      indexes?.giveUp()
      this.#damage(`${name} at byte ${rest.position}: ${rest.problem}`, isLast, rest.cutShort)
    }
    for (const fault of indexes?.faults() ?? []) {
      // Indexes are not synced with every batch; the broker rebuilds them after a crash.
      const rebuilt = !this.#clean && this.#nextOffset > (this.#recoveryPoint ?? 0)
      ;(rebuilt ? this.#warnings : this.#problems).push(rebuilt ? `${fault} (built anew at the next start)` : fault)
    }
  }

  #batch(name: string, segmentBase: number, isLast: boolean, found: FoundBatch, indexes: IndexCheck | undefined): void {
    const { bytes, at, position, size, problem } = found
    this.#bytes += size
    if (problem !== undefined) {
      this.#damage(`${name} at byte ${position}: ${problem}`, isLast, false)
      this.#gap = true
      indexes?.giveUp()
      return
    }
    const where = `${name} at byte ${position}`
    const place = { nextOffset: this.#nextOffset, segmentBase }
    const first = offsetInSegment(bytes, at, place)
    const isGap = !this.#isCompacted && first > this.#nextOffset
    const epoch = batch.partitionLeaderEpoch(bytes, at)
    const faults = [
      this.#gap
        ? undefined
        : isGap
          ? `base offset ${first} where ${this.#nextOffset} must follow`
          : offsetFault(bytes, at, place),
      epochFault(epoch, this.#leaderEpoch)
    ]
    this.#problems.push(...faults.filter((fault) => fault !== undefined).map((fault) => `${where}: ${fault}`))
    this.#leaderEpoch = Math.max(epoch, this.#leaderEpoch)
    this.#gap = false
    this.#batches++
    this.#records += batch.recordCount(bytes, at)
    this.#nextOffset = batch.lastOffset(bytes, at) + 1
    indexes?.batch(bytes, at, position)
  }

  /** Damage is only a warning at the end of the log, in records that were not yet durable when a broker crashed. */
  #damage(what: string, isLast: boolean, cutShort: boolean): void {
    const unproven = this.#recoveryPoint !== undefined && this.#nextOffset >= this.#recoveryPoint
    if (isLast && !this.#clean && (cutShort || unproven)) {
      this.#warnings.push(`${what} (not yet durable; cut off at the next start)`)
    } else this.#problems.push(what)
  }

  /** Checks for missing segments at either end. Checkpoints may lag unless the broker stopped cleanly. */
  #ends(): void {
    const logStart = checkpointed(this.#dir, LOG_STARTS_FILE)
    const found: string[] = []
    if (!this.#gap && this.#recoveryPoint !== undefined && this.#nextOffset < this.#recoveryPoint) {
      found.push(`ends at offset ${this.#nextOffset}, everything before ${this.#recoveryPoint} was durable`)
    }
    if (logStart !== undefined && this.#startOffset > logStart) {
      found.push(`begins at offset ${this.#startOffset}, the log starts at ${logStart}`)
    }
    ;(this.#clean ? this.#problems : this.#warnings).push(...found)
  }

  #smallFiles(): void {
    for (const name of readdirSync(this.#dir)) {
      const path = join(this.#dir, name)
      const problem =
        name === EPOCH_FILE
          ? readEpochs(path).problem
          : parseOffsetFileName(name)?.suffix === SNAPSHOT_SUFFIX
            ? readProducers(path).problem
            : undefined
      if (problem !== undefined) this.#problems.push(`${name}: ${problem}`)
    }
  }
}

/** The offset of the partition in a checkpoint beside its directory. */
function checkpointed(dir: string, name: string): number | undefined {
  const path = join(dirname(dir), name)
  if (!existsSync(path)) return undefined
  const { entries } = readOffsets(path)
  return entries.find(({ topic, partition }) => partitionDirName(topic, partition) === basename(dir))?.offset
}

/** Compares both indexes of a segment with its batches, in one pass. */
class IndexCheck {
  readonly #paths: { readonly offset: string; readonly time: string }
  readonly #offsets: Entries<IndexedPosition>
  readonly #times: Entries<IndexedTimestamp>
  readonly #faults: string[] = []
  /** A log gets its indexes with its first batch. */
  readonly #isEmpty: boolean
  #offsetAt = 0
  #timeAt = 0
  #largestTimestamp = -1
  #givenUp = false

  constructor(logPath: string) {
    this.#isEmpty = statSync(logPath).size === 0
    this.#paths = { offset: logPath.replace(/\.log$/, '.index'), time: logPath.replace(/\.log$/, '.timeindex') }
    this.#offsets = this.#read(this.#paths.offset, readOffsetIndex)
    this.#times = this.#read(this.#paths.time, readTimeIndex)
  }

  #read<T>(path: string, read: (path: string) => Entries<T>): Entries<T> {
    if (!existsSync(path)) {
      if (!this.#isEmpty) this.#faults.push(`${basename(path)} is missing`)
      return { entries: [], problem: undefined }
    }
    const found = read(path)
    if (found.problem !== undefined) this.#faults.push(`${basename(path)}: ${found.problem}`)
    return found
  }

  batch(bytes: Uint8Array, at: number, position: number): void {
    if (this.#givenUp) return
    const last = batch.lastOffset(bytes, at)
    // Batches that have lost all records to compaction are not in the time index.
    if (batch.recordCount(bytes, at) > 0) {
      this.#largestTimestamp = Math.max(this.#largestTimestamp, batch.maxTimestamp(bytes, at))
    }
    if (this.#offsets.entries[this.#offsetAt]?.position === position) {
      const { offset } = this.#offsets.entries[this.#offsetAt]!
      if (offset !== last) {
        this.#fault(this.#paths.offset, `entry ${this.#offsetAt} says offset ${offset}, the batch ends with ${last}`)
      }
      this.#offsetAt++
    }
    if (this.#times.entries[this.#timeAt]?.offset === last) {
      const { timestamp } = this.#times.entries[this.#timeAt]!
      if (timestamp !== this.#largestTimestamp) {
        this.#fault(
          this.#paths.time,
          `entry ${this.#timeAt} says ${timestamp} up to offset ${last}, the batches say ${this.#largestTimestamp}`
        )
      }
      this.#timeAt++
    }
  }

  #fault(path: string, what: string): void {
    this.#faults.push(`${basename(path)}: ${what}`)
  }

  /** Stops comparing: after a damaged batch the expected entries are unknown. */
  giveUp(): void {
    this.#givenUp = true
  }

  /**
   * Call it after the last batch. An entry that matches no batch is reported once, not again for each entry after it.
   */
  faults(): readonly string[] {
    if (this.#givenUp) return this.#faults
    const offset = this.#offsets.entries[this.#offsetAt]
    if (offset !== undefined) {
      this.#fault(
        this.#paths.offset,
        `entry ${this.#offsetAt} points at byte ${offset.position}, where no batch begins`
      )
    }
    const time = this.#times.entries[this.#timeAt]
    if (time !== undefined) {
      this.#fault(this.#paths.time, `entry ${this.#timeAt} points at offset ${time.offset}, where no batch ends`)
    }
    return this.#faults
  }
}
