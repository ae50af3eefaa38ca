// Opens the files of one partition log. After a clean shutdown the files are trusted. Otherwise recovery scans the
// batches from the recovery point onward and truncates a torn tail. It then rebuilds the indexes, leader epochs and
// producer state. The result is synced before the log is used. Corrupt batches before the recovery point are not
// truncated, so that they can be repaired from another replica.
//
// See src/storage/batch-format.ts for the rules on offset gaps.

import type { Clock, Disk, Logger, Metrics } from '../../src/ports.ts'
import { baseOffset, lastOffset, partitionLeaderEpoch } from '../../src/records/batch.ts'
import { decodeAborted } from '../../src/storage/aborted-index.ts'
import { decodeEpochs, encodeEpochs, EPOCH_FILE, type EpochStart } from '../../src/storage/checkpoint-format.ts'
import {
  INDEX_SUFFIX,
  isLeftover,
  LOG_SUFFIX,
  offsetFileName,
  parseOffsetFileName,
  SNAPSHOT_SUFFIX,
  TIME_INDEX_SUFFIX
} from '../../src/storage/file-names.ts'
import type { LogSummary } from '../../src/storage/log-summaries.ts'
import {
  EMPTY_RECORD,
  UNKNOWN_PURGED_OFFSET,
  type LogDamage,
  type ReplicaRecord
} from '../../src/storage/replica-state.ts'
import { readSmallFile, writeSmallFile } from '../../src/storage/small-file.ts'
import { findClearMarker, finishClear } from './clear-marker.ts'
import { incomplete, worseOf } from './log-integrity.ts'
import type { FilePool } from './segment/file-pool.ts'
import { LeaderEpochs } from './leader-epochs.ts'
import type { LogConfig } from './log-config.ts'
import { recoverProducers, replay } from './producer/producer-recovery.ts'
import { ProducerState } from './producer/producer-state.ts'
import { removeSnapshots } from './producer/producer-snapshots.ts'
import type { Quarantine } from './quarantine/quarantine.ts'
import { finishReplacements } from './segment/segment-replacement.ts'
import { Segment, type SegmentOptions } from './segment/segment.ts'
import { syncInterruptedTruncation } from './truncation-marker.ts'

const UNSYNCED = 'the segment may contain a torn write after an unclean shutdown'

export interface LoadDependencies {
  readonly topic: string
  readonly partition: number
  readonly dir: string
  readonly disk: Disk
  readonly files: FilePool
  readonly quarantine: Pick<Quarantine, 'keep'>
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
}

/** The stored state of a log, and how far it can be trusted. */
export interface LoadHints extends ReplicaRecord {
  /** True if the record has a checksum or is still in memory. No segment after its log start offset was deleted then. */
  readonly isVerified?: boolean
  /** True after a clean shutdown, in which case no scan is needed. */
  readonly clean: boolean
}

export interface LoadedLog {
  /** The segments in offset order. There is at least one, and the last is the active segment. */
  readonly segments: readonly Segment[]
  readonly epochs: LeaderEpochs
  readonly producers: ProducerState
  readonly logStartOffset: number
  readonly highWatermark: number
  /** See `LogCompaction.cleanedOffset`. */
  readonly cleanedOffset: number
  /** See `LogCompaction.purgedOffset`. */
  readonly purgedOffset: number
  /** See `LogCompaction.repairedOffset`. */
  readonly repairedOffset: number
  /** True if the log was loaded from a summary and its files have not been checked yet. */
  readonly isUnconfirmed?: boolean
  readonly damage?: LogDamage | undefined
  readonly wasClosedCleanly?: boolean
}

/** Loads and recovers a log. All loaded batches are durable. Rejects only with DiskError, leaving no file open. */
export async function loadLog(deps: LoadDependencies, config: LogConfig, hints: LoadHints): Promise<LoadedLog> {
  const opened: Segment[] = []
  try {
    const names = await finishReplacements(deps.disk, deps.dir, await deps.disk.list(deps.dir))
    const start = hints.isVerified === true ? hints.clearOffset : findClearMarker(names)
    if (start < 0) return await load(deps, config, hints, names, opened)
    await finishClear(deps, names, start)
    const cleared = {
      ...EMPTY_RECORD,
      clean: false,
      logStartOffset: start,
      recoveryPoint: start,
      cleanedOffset: Math.min(hints.cleanedOffset, 0),
      purgedOffset: hints.purgedOffset,
      damage: hints.damage
    }
    return await load(deps, config, cleared, await deps.disk.list(deps.dir), opened)
  } catch (error) {
    await Promise.allSettled(opened.map((segment) => segment.close()))
    throw error
  }
}

/** Durably creates an empty log in the new directory `deps.dir`. Rejects with DiskError on an I/O failure. */
export async function createLog(deps: LoadDependencies, config: LogConfig): Promise<LoadedLog> {
  const segment = Segment.createFirst(segmentOptions(deps, config, 0))
  try {
    await deps.disk.syncDir(deps.dir)
  } catch (error) {
    await segment.close()
    throw error
  }
  return {
    segments: [segment],
    epochs: new LeaderEpochs(),
    producers: new ProducerState(),
    logStartOffset: 0,
    highWatermark: 0,
    cleanedOffset: -1,
    purgedOffset: -1,
    repairedOffset: -1
  }
}

/**
 * Builds a log from its clean-shutdown summary without any I/O. Returns undefined if the summary is inconsistent with
 * the checkpoints.
 */
export function loadLogFromSummary(
  deps: LoadDependencies,
  config: LogConfig,
  offsets: ReplicaRecord,
  summary: LogSummary
): LoadedLog | undefined {
  const { cleanedOffset, highWatermark, logStartOffset, purgedOffset, recoveryPoint: end, repairedOffset } = offsets
  const producers = new ProducerState()
  if (
    summary.segments.at(-1)?.nextOffset !== end ||
    logStartOffset < summary.segments[0]!.baseOffset ||
    logStartOffset > end ||
    producers.load(summary.producers, deps.clock.wallMs()) !== undefined
  )
    return undefined
  // Only a replay can find the transactions whose markers are beyond the high watermark (see `reloadProducers`).
  if (highWatermark < end && producers.hasMarkers) return undefined
  producers.snapshotOffset = end
  if (offsets.snapshotOffset === end) producers.snapshotChecksum = offsets.snapshotChecksum
  for (const aborted of decodeAborted(summary.aborted).entries) producers.aborted.add(aborted)
  const epochs = new LeaderEpochs(summary.epochs)
  epochs.truncateFromEnd(end)
  const segments = summary.segments.map((segment) =>
    Segment.fromSummary(segmentOptions(deps, config, segment.baseOffset), segment)
  )
  return {
    segments,
    epochs,
    producers,
    logStartOffset,
    highWatermark,
    cleanedOffset,
    purgedOffset,
    repairedOffset,
    isUnconfirmed: true,
    damage: offsets.damage,
    wasClosedCleanly: true
  }
}

export function segmentOptions({ files, dir }: LoadDependencies, config: LogConfig, offset: number): SegmentOptions {
  return {
    files,
    dir,
    baseOffset: offset,
    indexIntervalBytes: config.indexIntervalBytes,
    preallocates: config.flushMode === 'sync'
  }
}

async function load(
  deps: LoadDependencies,
  config: LogConfig,
  hints: LoadHints,
  names: readonly string[],
  opened: Segment[]
): Promise<LoadedLog> {
  await syncInterruptedTruncation(deps, names)
  const bases = await removeLeftoverFiles(deps, names)
  const optionsAt = (offset: number) => segmentOptions(deps, config, offset)
  const { epochs, onDisk } = await loadEpochs(deps)
  for (const [index, base] of bases.entries()) {
    const isTail = !hints.clean && (bases[index + 1] ?? Infinity) >= hints.recoveryPoint
    opened.push(await Segment.open(optionsAt(base), isTail ? UNSYNCED : undefined))
  }
  let segments = await recoverSegments(deps, opened, epochs, hints)
  const end = segments.at(-1)?.nextOffset ?? 0
  // Snapshots after the log end describe batches that never reached the disk.
  let snapshots = await removeSnapshots(deps, (offset) => offset > end, names)
  const hasRemovedFiles = segments.length < opened.length || snapshots.length < names.filter(isSnapshot).length
  // After a crash, sync even if the log looks intact. An interrupted recovery may have deleted segments or snapshots,
  // which a power loss would otherwise restore next to new batches.
  if (!hints.clean || hasRemovedFiles) await deps.disk.syncDir(deps.dir)
  if (segments.length === 0 || end < hints.logStartOffset) {
    for (const segment of segments) await segment.remove()
    snapshots = await removeSnapshots(deps, () => true)
    segments = [Segment.createNow(optionsAt(hints.logStartOffset))]
    opened.push(...segments)
    epochs.clear()
    await deps.disk.syncDir(deps.dir)
  }
  const logEndOffset = segments.at(-1)!.nextOffset
  const logStartOffset = Math.max(hints.logStartOffset, segments[0]!.baseOffset)
  epochs.truncateFromEnd(logEndOffset)
  epochs.truncateFromStart(logStartOffset)
  const epochText = encodeEpochs(epochs.entries)
  if (onDisk === undefined ? epochs.entries.length > 0 : onDisk !== epochText) {
    await writeSmallFile(deps.disk, `${deps.dir}/${EPOCH_FILE}`, epochText)
  }
  let { purgedOffset } = hints
  if (purgedOffset === UNKNOWN_PURGED_OFFSET)
    purgedOffset = config.compaction === undefined ? -1 : segments.at(-1)!.baseOffset
  const loss =
    logEndOffset < hints.recoveryPoint
      ? incomplete(`the log ends at offset ${logEndOffset}, before its recovery point ${hints.recoveryPoint}`, hints)
      : undefined
  const producers = await recoverProducers(
    deps,
    { segments, snapshots, logStartOffset, highWatermark: hints.highWatermark, purgedOffset },
    names,
    hints
  )
  // After a truncation, only the recovery point is checkpointed immediately, so the stored cleaned offset may be too
  // high. Records appended after the truncation have not been compacted.
  const cleanedOffset = Math.min(hints.cleanedOffset, hints.recoveryPoint, logEndOffset)
  return {
    segments,
    epochs,
    producers,
    logStartOffset,
    highWatermark: hints.highWatermark,
    cleanedOffset,
    damage: worseOf(hints.damage, loss),
    wasClosedCleanly: hints.clean,
    purgedOffset,
    repairedOffset: hints.repairedOffset
  }
}

function isSnapshot(name: string): boolean {
  return name.endsWith(SNAPSHOT_SUFFIX)
}

/** Deletes the incomplete files and orphaned indexes left by a crash. Resolves with the segments' base offsets. */
async function removeLeftoverFiles(deps: LoadDependencies, names: readonly string[]): Promise<readonly number[]> {
  const files = names.map(parseOffsetFileName).filter((file) => file !== undefined)
  const bases = new Set(files.filter(({ suffix }) => suffix === LOG_SUFFIX).map(({ offset }) => offset))
  for (const name of names) {
    if (isLeftover(name)) await deps.disk.remove(`${deps.dir}/${name}`)
  }
  for (const { offset, suffix } of files) {
    if ((suffix === INDEX_SUFFIX || suffix === TIME_INDEX_SUFFIX) && !bases.has(offset)) {
      await deps.disk.remove(`${deps.dir}/${offsetFileName(offset, suffix)}`)
    }
  }
  return [...bases].sort((a, b) => a - b)
}

async function loadEpochs(
  deps: LoadDependencies
): Promise<{ readonly epochs: LeaderEpochs; readonly onDisk: string | undefined }> {
  const onDisk = await readSmallFile(deps.disk, `${deps.dir}/${EPOCH_FILE}`)
  if (onDisk === undefined) return { epochs: new LeaderEpochs(), onDisk }
  const entries = decodeEpochs(onDisk)
  if (entries.ok) return { epochs: new LeaderEpochs(entries.value), onDisk }
  deps.logger.error('corrupt leader epoch checkpoint, rebuilding it from the log', {
    topic: deps.topic,
    partition: deps.partition,
    reason: entries.fault.message
  })
  return { epochs: new LeaderEpochs(), onDisk }
}

interface TailTruncation {
  readonly truncatedBytes: number
  readonly reason: string
}

/** Scans the segments that need recovery, and truncates the log at the first torn batch or gap between segments. */
async function recoverSegments(
  deps: LoadDependencies,
  segments: readonly Segment[],
  epochs: LeaderEpochs,
  hints: LoadHints
): Promise<Segment[]> {
  const valid: Segment[] = []
  // The epoch file may have been trimmed to a log start offset that was never checkpointed.
  const start = Math.max(hints.logStartOffset, segments[0]?.baseOffset ?? 0)
  const epochsStart = epochs.entries[0]?.startOffset ?? Infinity
  // A replica that has copied a compacted log may have no batches before its first epoch.
  const readsEpochs = epochsStart > start && epochsStart !== segments[0]?.readFirstBatchOffset()
  // Epochs at or after this offset are rebuilt from the batches.
  const epochsEnd = readsEpochs ? 0 : hints.clean ? Infinity : hints.recoveryPoint
  const stored = [...epochs.entries]
  epochs.truncateFromEnd(epochsEnd)
  const assign = (bytes: Uint8Array, at: number) => {
    if (lastOffset(bytes, at) >= epochsEnd) epochs.assign(partitionLeaderEpoch(bytes, at), baseOffset(bytes, at))
  }
  let truncation: TailTruncation | undefined
  for (const [index, segment] of segments.entries()) {
    const previousEnd = valid.at(-1)?.nextOffset ?? segment.baseOffset
    if (segment.baseOffset !== previousEnd) {
      truncation = {
        truncatedBytes: 0,
        reason:
          segment.baseOffset > previousEnd
            ? `offsets ${previousEnd} to ${segment.baseOffset - 1} are missing`
            : `segment ${segment.baseOffset} overlaps the previous segment, which ends at offset ${previousEnd}`
      }
      break
    }
    valid.push(segment)
    const nextSegment = segments[index + 1]?.baseOffset
    if (segment.needsRecovery === undefined && segment.nextOffset === (nextSegment ?? hints.recoveryPoint)) {
      if (readsEpochs) await replay(segment, segment.baseOffset, assign)
      continue
    }
    const { truncatedBytes, reason } = await segment.recover({
      recoveryPoint: hints.recoveryPoint,
      nextSegment,
      onBatch: assign,
      epochs: readsEpochs ? undefined : epochs,
      logStartOffset: start,
      skipsDurable: segment.needsRecovery === UNSYNCED && !readsEpochs
    })
    if (reason === undefined) continue
    truncation = { truncatedBytes, reason }
    // If no offset is missing, the later segments are still valid. A power loss can bring back the end of a sealed
    // segment whose truncation was followed by a failed fsync.
    if (segment.nextOffset !== nextSegment) break
  }
  if (readsEpochs) restoreEpochsOfCorruptRanges(epochs, stored, valid)
  const dropped = segments.slice(valid.length)
  // Delete the last segment first, so that a crash leaves a prefix of the log.
  for (const later of dropped.toReversed()) await later.remove()
  report(deps, hints, { end: valid.at(-1)?.nextOffset, truncation, dropped: dropped.length })
  return valid
}

/**
 * Adds the `stored` epochs that start in a corrupt range to the `epochs` that were rebuilt from the valid batches. No
 * replica provides a copy of a range whose epoch differs from its own.
 */
function restoreEpochsOfCorruptRanges(
  epochs: LeaderEpochs,
  stored: readonly EpochStart[],
  segments: readonly Segment[]
): void {
  const ranges = segments.flatMap(({ corruptRanges }) => corruptRanges)
  const skipped = stored.filter(({ startOffset }) =>
    ranges.some(({ from, to }) => from.offset <= startOffset && startOffset < to.offset)
  )
  const merged = [...epochs.entries, ...skipped].sort((a, b) => a.startOffset - b.startOffset)
  epochs.clear()
  for (const { epoch, startOffset } of merged) epochs.assign(epoch, startOffset)
}

function report(
  deps: LoadDependencies,
  hints: LoadHints,
  found: {
    readonly end: number | undefined
    readonly truncation: TailTruncation | undefined
    readonly dropped: number
  }
): void {
  // Records before the log start offset have been deleted, so their absence does not count as data loss.
  const end = Math.max(found.end ?? 0, hints.logStartOffset)
  const isLoss = end < hints.recoveryPoint
  if (found.truncation === undefined && !isLoss) return
  const fields = {
    topic: deps.topic,
    partition: deps.partition,
    logEndOffset: end,
    recoveryPoint: hints.recoveryPoint,
    reason: found.truncation?.reason ?? 'the log ends before the recovery point',
    truncatedBytes: found.truncation?.truncatedBytes ?? 0,
    segmentsDropped: found.dropped
  }
  if (!isLoss) {
    deps.logger.warn('truncated torn log tail during recovery', fields)
    return
  }
  // The missing records had been synced, so the disk lost them. A crash alone cannot cause this.
  deps.metrics.count('weir_log_lost_durable_total')
  deps.logger.error('data loss detected: flushed records are missing from this disk', fields)
}
