// Implements `weir log verify`, a read-only offline check of the checksums, offsets and indexes of partitions. See
// src/lib/storage/batch-format.ts for the offset gaps that are allowed.

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'

import * as batch from '../../lib/records/batch.ts'
import { crc32c } from '../../lib/records/crc32c.ts'
import { decodeAborted, encodeAborted, type AbortedTransaction } from '../../lib/storage/aborted-index.ts'
import { epochFault, offsetFault, offsetInSegment } from '../../lib/storage/batch-format.ts'
import { EPOCH_FILE } from '../../lib/storage/checkpoint-format.ts'
import {
  GAP_INDEX_SUFFIX,
  LOG_SUFFIX,
  originalName,
  parseOffsetFileName,
  parsePartitionDir,
  partitionNameOf,
  REPLICA_STATE_FILES,
  SNAPSHOT_SUFFIX,
  TXN_INDEX_SUFFIX,
  unfinishedReplacements
} from '../../lib/storage/file-names.ts'
import { isScannedDir } from '../../lib/storage/process-dirs.ts'
import { decodeLayout, type LogLayout } from '../../lib/storage/log-layout.ts'
import { decodePartitionMetadata, PARTITION_METADATA_FILE } from '../../lib/storage/properties.ts'
import { parseEntryName } from '../../lib/storage/quarantine-format.ts'
import type { ReplicaRecord } from '../../lib/storage/replica-state.ts'
import {
  batchesOfFile,
  readEpochs,
  readGapIndex,
  readOffsetIndex,
  readProducers,
  readTimeIndex,
  type DecodedEntries,
  type ScannedBatch,
  type IndexedPosition,
  type IndexedTimestamp
} from './log-files.ts'
import { NO_JOURNAL, patchNotice, type JournalView } from './log-journal.ts'
import { findLeftovers } from './log-leftovers.ts'
import { partitionDirFinder, readStoredState, type StoredState } from './log-stored-state.ts'

export interface PartitionVerdict {
  readonly dir: string
  readonly segments: number
  readonly batches: number
  readonly records: number
  readonly bytes: number
  /** The base offset of the first segment. */
  readonly startOffset: number
  /** The offset after the last record. */
  readonly endOffset: number
  /** Descriptions of the corruption that was found. */
  readonly problems: readonly string[]
  /** Inconsistencies caused by a crash, which the broker repairs on its next start. */
  readonly warnings: readonly string[]
}

/**
 * Returns the sorted directories at or below `dir` that contain segments, or should according to the replica state.
 * Deleted and quarantined directories are excluded.
 */
export function partitionDirs(dir: string): readonly string[] {
  const found: string[] = []
  const walk = (at: string) => {
    const entries = readdirSync(at, { withFileTypes: true })
    if (entries.some((entry) => entry.isFile() && isLog(entry.name))) found.push(at)
    if (entries.some(({ name }) => REPLICA_STATE_FILES.includes(name))) {
      const dirOf = partitionDirFinder(at)
      for (const [name, { isBeingRemoved, logStartOffset = 0, recoveryPoint = 0 }] of readStoredState(at).records) {
        if (isBeingRemoved === true) continue
        if (recoveryPoint > logStartOffset && parsePartitionDir(name)?.suffix === undefined) found.push(dirOf(name))
      }
    }
    for (const entry of entries) {
      if (!isScannedDir(entry) || parseEntryName(entry.name) !== undefined) continue
      if (!['delete', 'retained'].includes(parsePartitionDir(entry.name)?.suffix ?? '')) walk(join(at, entry.name))
    }
  }
  walk(dir)
  return [...new Set(found)].sort()
}

function isLog(name: string): boolean {
  return parseOffsetFileName(name)?.suffix === LOG_SUFFIX
}

/** Verifies the partition as it will be after a replay of `journal`. */
export function verifyPartition(
  dir: string,
  journal = NO_JOURNAL,
  state = readStoredState(dirname(dir))
): PartitionVerdict {
  return new PartitionVerifier(dir, journal, state).run()
}

class PartitionVerifier {
  readonly #dir: string
  readonly #journal: JournalView
  readonly #names: readonly string[]
  readonly #stored: Partial<ReplicaRecord>
  readonly #layout: LogLayout | undefined
  readonly #problems: string[] = []
  readonly #warnings: string[] = []
  /** True if the broker shut down cleanly, in which case a crash cannot explain any corruption. */
  readonly #clean: boolean
  /** True if compaction may have removed records, so offset gaps are allowed. */
  readonly #isCompacted: boolean
  /** The checkpointed offset below which all records were flushed to disk, or undefined if there is no checkpoint. */
  readonly #recoveryPoint: number | undefined
  #batches = 0
  #records = 0
  #bytes = 0
  #startOffset = -1
  /** The offset at which the next batch must start. */
  #nextOffset = -1
  /** True if the next batch may start at any offset, as is the case after corrupt data. */
  #gap = true
  #leaderEpoch = -1
  /** The gap index of the current segment, and the offset up to which it is known to be complete. */
  #listedGaps = new Map<number, number>()
  #listedEnd = -1

  constructor(dir: string, journal: JournalView, state: StoredState) {
    this.#dir = dir
    this.#journal = journal
    const names = existsSync(dir) ? readdirSync(dir).sort() : []
    const leftovers = findLeftovers(dir, names, state, journal)
    for (const name of leftovers)
      this.#warnings.push(`${name}: not part of the log, will be quarantined on the next start`)
    const prefixes = new Set(leftovers.map((name) => name.split('.')[0]))
    this.#names = names.filter((name) => name.endsWith(SNAPSHOT_SUFFIX) || !prefixes.has(name.split('.')[0]))
    this.#clean = state.isClean
    this.#stored = state.records.get(partitionNameOf(basename(dir))) ?? {}
    const { cleanedOffset = -1, damage, layout, recoveryPoint } = this.#stored
    this.#isCompacted = cleanedOffset >= 0
    this.#recoveryPoint = recoveryPoint
    this.#layout = layout && decodeLayout(layout)
    this.#problems.push(...state.problems)
    if (damage !== undefined) this.#warnings.push(`the broker has found this log ${damage.condition}: ${damage.reason}`)
  }

  run(): PartitionVerdict {
    if (this.#journal.problem !== undefined) this.#problems.push(this.#journal.problem)
    const segments = this.#listSegments()
    for (const [index, { name, base }] of segments.entries())
      this.#verifySegment(name, base, index === segments.length - 1)
    this.#verifyBounds()
    this.#verifyTopicId()
    this.#verifyMetadataFiles()
    this.#verifyTransactionIndexes()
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

  /** Returns the segments as the broker will see them after it completes any interrupted segment replacement. */
  #listSegments(): readonly { readonly name: string; readonly base: number }[] {
    const names = this.#names
    const replacements = unfinishedReplacements(names)
    const replaced = new Set(replacements.flatMap((replacement) => replacement.replaced))
    const segments = names
      .filter((name) => isLog(name) && !replaced.has(name))
      .map((name) => ({ name, base: parseOffsetFileName(name)!.offset }))
    for (const { file, target } of replacements) {
      segments.push({ name: file, base: parseOffsetFileName(target)!.offset })
      this.#warnings.push(`${file}: will be renamed to ${target} on the next start`)
    }
    return segments.sort((a, b) => a.base - b.base)
  }

  #verifySegment(name: string, base: number, isLast: boolean): void {
    const path = join(this.#dir, name)
    if (!this.#gap && base !== this.#nextOffset) {
      this.#problems.push(`${name}: starts at offset ${base}, but the previous segment ends at ${this.#nextOffset}`)
    }
    this.#nextOffset = base
    this.#gap = false
    if (this.#startOffset < 0) this.#startOffset = base
    // A .swap file has no indexes yet. The broker builds them on its next start.
    const indexes = isLog(name) ? new IndexCheck(path) : undefined
    this.#loadGapIndex(name)
    const patches = this.#journal.patchesOf(path)
    if (patches.length > 0) this.#warnings.push(`${name}: ${patchNotice(patches)}`)
    const batches = batchesOfFile(path, patches)
    let step = batches.next()
    for (; step.done !== true; step = batches.next()) this.#verifyBatch(name, base, isLast, step.value, indexes)
    const rest = step.value
    if (rest !== undefined) {
      this.#bytes += rest.size
      this.#gap = true
      indexes?.abandon()
      this.#reportCorruption(`${name} at byte ${rest.position}: ${rest.problem}`, isLast, rest.cutShort)
    }
    for (const fault of indexes?.faults() ?? []) {
      // Indexes are not synced with every batch; the broker rebuilds them after a crash.
      // With a journal, an index may also be ahead of a segment that is written behind.
      const isUnsynced = this.#nextOffset > (this.#recoveryPoint ?? 0) || (isLast && this.#journal.exists)
      const rebuilt = !this.#clean && isUnsynced
      ;(rebuilt ? this.#warnings : this.#problems).push(
        rebuilt ? `${fault} (will be rebuilt on the next start)` : fault
      )
    }
  }

  #loadGapIndex(segment: string): void {
    const name = basename(segment, LOG_SUFFIX) + GAP_INDEX_SUFFIX
    const found = this.#names.includes(name) ? readGapIndex(join(this.#dir, name)) : undefined
    if (found?.problem !== undefined) this.#reportMismatch(`${name}: ${found.problem}`)
    this.#listedGaps = new Map(found?.entries.map(({ from, to }) => [from, to]))
    this.#listedEnd = found?.entries.at(-1)?.from ?? -1
  }

  /** Reports a finding that a crash or a running broker can also cause. */
  #reportMismatch(what: string): void {
    ;(this.#clean ? this.#problems : this.#warnings).push(what)
  }

  /** Returns the offset at which the next batch must start, or undefined if it may follow an unlisted gap. */
  #requiredOffset(): number | undefined {
    const next = this.#nextOffset
    if (next <= this.#listedEnd) return Math.max(this.#listedGaps.get(next) ?? next, next)
    return this.#isCompacted ? undefined : next
  }

  #storedEpochFault(epoch: number, lastOffset: number): string | undefined {
    const layout = this.#layout
    if (layout === undefined || lastOffset < layout.startOffset || lastOffset >= (this.#recoveryPoint ?? 0))
      return undefined
    const stored = layout.epochs.findLast(({ startOffset }) => startOffset <= lastOffset)?.epoch ?? epoch
    return stored === epoch ? undefined : `leader epoch is ${epoch}, but the replica state has ${stored}`
  }

  #verifyBatch(
    name: string,
    segmentBase: number,
    isLast: boolean,
    found: ScannedBatch,
    indexes: IndexCheck | undefined
  ): void {
    const { bytes, at, position, size, problem } = found
    this.#bytes += size
    if (problem !== undefined) {
      this.#reportCorruption(`${name} at byte ${position}: ${problem}`, isLast, false)
      this.#gap = true
      indexes?.abandon()
      return
    }
    const where = `${name} at byte ${position}`
    const expected = { nextOffset: this.#nextOffset, segmentBase }
    const first = offsetInSegment(bytes, at, expected)
    const required = this.#requiredOffset() ?? first
    const epoch = batch.partitionLeaderEpoch(bytes, at)
    const storedFault = this.#storedEpochFault(epoch, batch.lastOffset(bytes, at))
    const faults = [
      this.#gap
        ? undefined
        : (offsetFault(bytes, at, expected) ??
          (first === required ? undefined : `base offset is ${first}, expected ${required}`)),
      storedFault ?? epochFault(epoch, this.#leaderEpoch)
    ]
    this.#problems.push(...faults.filter((fault) => fault !== undefined).map((fault) => `${where}: ${fault}`))
    if (storedFault === undefined) this.#leaderEpoch = Math.max(epoch, this.#leaderEpoch)
    this.#gap = false
    this.#batches++
    this.#records += batch.recordCount(bytes, at)
    this.#nextOffset = batch.lastOffset(bytes, at) + 1
    indexes?.batch(bytes, at, position)
  }

  /**
   * Reports corrupt data, which normally makes the verification fail. Corruption in the unflushed tail of the log after
   * a crash causes only a warning.
   */
  #reportCorruption(what: string, isLast: boolean, cutShort: boolean): void {
    const unproven = this.#recoveryPoint !== undefined && this.#nextOffset >= this.#recoveryPoint
    if (isLast && !this.#clean && (cutShort || unproven)) {
      this.#warnings.push(`${what} (not yet durable; will be truncated on the next start)`)
    } else this.#problems.push(what)
  }

  /**
   * Compares the log with its checkpoints to detect missing segments at the start or the end. After a crash the
   * checkpoints may be out of date, so a mismatch is then only a warning.
   */
  #verifyBounds(): void {
    const logStart = this.#stored.logStartOffset
    const found: string[] = []
    if (this.#startOffset < 0) found.push('all segments are missing')
    if (!this.#gap && this.#recoveryPoint !== undefined && this.#nextOffset < this.#recoveryPoint) {
      found.push(`log ends at offset ${this.#nextOffset}, before the recovery point ${this.#recoveryPoint}`)
    }
    if (logStart !== undefined && this.#startOffset > logStart) {
      found.push(`first segment starts at offset ${this.#startOffset}, after the log start offset ${logStart}`)
    }
    for (const what of found) this.#reportMismatch(what)
  }

  #verifyTransactionIndexes(): void {
    const { abortedChecksum = -1, logStartOffset = 0, snapshotOffset = 0 } = this.#stored
    const covered: AbortedTransaction[] = []
    for (const name of this.#names.filter((one) => one.endsWith(TXN_INDEX_SUFFIX))) {
      const { entries, problem } = decodeAborted(readFileSync(join(this.#dir, name)))
      if (problem !== undefined) this.#reportMismatch(`${name}: ${problem}`)
      for (const entry of entries) {
        if (entry.lastOffset >= logStartOffset && entry.lastOffset < snapshotOffset) covered.push(entry)
      }
    }
    if (abortedChecksum >= 0 && crc32c(encodeAborted(covered)) !== abortedChecksum) {
      this.#reportMismatch('the transaction indexes do not match the replica state')
    }
  }

  #verifyTopicId(): void {
    const name = PARTITION_METADATA_FILE
    if (!this.#names.includes(name)) {
      // Segments that were copied out of a data directory need no topic id.
      if (this.#recoveryPoint !== undefined && this.#names.length > 0) this.#reportMismatch(`${name} is missing`)
      return
    }
    const found = decodePartitionMetadata(readFileSync(join(this.#dir, name), 'utf8'))
    const { topicId = '' } = this.#stored
    if (found === undefined) this.#problems.push(`${name} is corrupt`)
    else if (topicId !== '' && found !== topicId) {
      this.#reportMismatch(`${name}: topic id is ${found}, but the replica state has ${topicId}`)
    }
  }

  #verifyMetadataFiles(): void {
    for (const name of this.#names) {
      const path = join(this.#dir, name)
      const problem =
        name === EPOCH_FILE
          ? readEpochs(path).problem
          : parseOffsetFileName(originalName(name))?.suffix === SNAPSHOT_SUFFIX
            ? readProducers(path).problem
            : undefined
      if (problem !== undefined) this.#problems.push(`${name}: ${problem}`)
    }
  }
}

/** Compares both indexes of a segment with its batches, in one pass. */
class IndexCheck {
  readonly #paths: { readonly offset: string; readonly time: string }
  readonly #offsets: DecodedEntries<IndexedPosition>
  readonly #times: DecodedEntries<IndexedTimestamp>
  readonly #faults: string[] = []
  /**
   * True if the segment is empty. An empty segment may have no index files, because they are created only when the
   * first batch is written.
   */
  readonly #isEmpty: boolean
  #offsetAt = 0
  #timeAt = 0
  #largestTimestamp = -1
  #isAbandoned = false

  constructor(logPath: string) {
    this.#isEmpty = statSync(logPath).size === 0
    this.#paths = { offset: logPath.replace(/\.log$/, '.index'), time: logPath.replace(/\.log$/, '.timeindex') }
    this.#offsets = this.#read(this.#paths.offset, readOffsetIndex)
    this.#times = this.#read(this.#paths.time, readTimeIndex)
  }

  #read<T>(path: string, read: (path: string) => DecodedEntries<T>): DecodedEntries<T> {
    if (!existsSync(path)) {
      if (!this.#isEmpty) this.#faults.push(`${basename(path)} is missing`)
      return { entries: [], problem: undefined }
    }
    const found = read(path)
    if (found.problem !== undefined) this.#faults.push(`${basename(path)}: ${found.problem}`)
    return found
  }

  batch(bytes: Uint8Array, at: number, position: number): void {
    if (this.#isAbandoned) return
    const last = batch.lastOffset(bytes, at)
    // Batches that compaction has emptied are not in the time index.
    if (batch.recordCount(bytes, at) > 0) {
      this.#largestTimestamp = Math.max(this.#largestTimestamp, batch.maxTimestamp(bytes, at))
    }
    if (this.#offsets.entries[this.#offsetAt]?.position === position) {
      const { offset } = this.#offsets.entries[this.#offsetAt]!
      if (offset !== last) {
        this.#fault(this.#paths.offset, `entry ${this.#offsetAt} has offset ${offset}, but the batch ends at ${last}`)
      }
      this.#offsetAt++
    }
    if (this.#times.entries[this.#timeAt]?.offset === last) {
      const { timestamp } = this.#times.entries[this.#timeAt]!
      if (timestamp !== this.#largestTimestamp) {
        this.#fault(
          this.#paths.time,
          `entry ${this.#timeAt} has timestamp ${timestamp} for offset ${last}, expected ${this.#largestTimestamp}`
        )
      }
      this.#timeAt++
    }
  }

  #fault(path: string, what: string): void {
    this.#faults.push(`${basename(path)}: ${what}`)
  }

  /** Stops the comparison, because the expected index entries are unknown after a corrupt batch. */
  abandon(): void {
    this.#isAbandoned = true
  }

  /**
   * Returns the problems found in the indexes. Call this after the last batch. If several index entries match no batch,
   * only the first is reported.
   */
  faults(): readonly string[] {
    if (this.#isAbandoned) return this.#faults
    const offset = this.#offsets.entries[this.#offsetAt]
    if (offset !== undefined) {
      this.#fault(
        this.#paths.offset,
        `entry ${this.#offsetAt} points to byte ${offset.position}, which is not the start of a batch`
      )
    }
    const time = this.#times.entries[this.#timeAt]
    if (time !== undefined) {
      this.#fault(
        this.#paths.time,
        `entry ${this.#timeAt} points to offset ${time.offset}, which is not the end of a batch`
      )
    }
    return this.#faults
  }
}
