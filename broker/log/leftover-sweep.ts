// Removes the files that a log had deleted, but that are in its directory again (see src/lib/storage/leftover-files.ts).
// Segments go to the quarantine. The other files are derived from batches. Functions reject with DiskError.

import { assert } from '../../src/lib/base/assert.ts'
import { noop } from '../../src/lib/base/async.ts'
import { baseOffset } from '../../src/lib/records/batch.ts'
import {
  CLEANED_SUFFIX,
  DELETED_SUFFIX,
  GAP_INDEX_SUFFIX,
  INDEX_SUFFIX,
  LOG_SUFFIX,
  LOST_PRODUCERS_FILE,
  offsetFileName,
  offsetsOfFiles,
  originalName,
  parseOffsetFileName,
  parseStartMarkerName,
  SNAPSHOT_SUFFIX,
  TIME_INDEX_SUFFIX,
  TXN_INDEX_SUFFIX
} from '../../src/lib/storage/file-names.ts'
import {
  leftoverSegments,
  pendingReplacements,
  type PendingReplacement,
  type SegmentListing
} from '../../src/lib/storage/leftover-files.ts'
import { GAP_ENTRY_BYTES, readGapEntry } from '../../src/lib/storage/log-layout.ts'
import type { ReplicaRecord } from '../../src/lib/storage/replica-state.ts'
import { readBytesOrEmpty } from '../../src/lib/storage/unreadable-file.ts'
import { fileBytes } from './quarantine/file-copy.ts'
import { scanBatches } from './segment/batch-scan.ts'
import type { FilePool } from './segment/file-pool.ts'
import type { LogScanDependencies } from './segment/log-scan.ts'
import { SalvagingReader } from './segment/salvaging-reader.ts'

type SweepDependencies = LogScanDependencies & { readonly files: FilePool }
type KnownLog = SegmentListing & Pick<ReplicaRecord, 'cleanedOffset' | 'purgedOffset' | 'snapshotOffset'>

/** Sweeps a log that is about to be loaded. `names` lists its directory, and the result lists what remains. */
export async function sweepClosedLog(
  deps: SweepDependencies,
  names: readonly string[],
  log: KnownLog
): Promise<readonly string[]> {
  const committed: PendingReplacement[] = []
  for (const pending of pendingReplacements(names, log)) if (await isCommitted(deps, pending)) committed.push(pending)
  const segments = leftoverSegments(names, log, committed)
  const derived = leftoverDerivedFiles(names, log, segments)
  for (const { baseOffset: base } of committed) {
    const indexes = ([INDEX_SUFFIX, TIME_INDEX_SUFFIX, GAP_INDEX_SUFFIX] as const).map((one) =>
      offsetFileName(base, one)
    )
    derived.push(...indexes.filter((name) => names.includes(name) && names.includes(name + CLEANED_SUFFIX)))
  }
  for (const base of unexpectedGapIndexes(names, log)) {
    const file = offsetFileName(base, LOG_SUFFIX)
    if (names.includes(file) && !segments.includes(file) && (await hasNoGaps(deps, base, log)))
      derived.push(offsetFileName(base, GAP_INDEX_SUFFIX))
  }
  return remove(deps, names, log, segments, derived)
}

/** Sweeps a log that was loaded from its summary, and has at most been appended to since. */
export async function sweepOpenLog(deps: SweepDependencies, names: readonly string[], log: KnownLog): Promise<void> {
  const segments = leftoverSegments(names, log, [])
  await remove(deps, names, log, segments, [
    ...leftoverDerivedFiles(names, log, segments),
    ...unexpectedGapIndexes(names, log).map((base) => offsetFileName(base, GAP_INDEX_SUFFIX)),
    // A log that has lost producers has no summary.
    ...names.filter(
      (name) => name.endsWith(CLEANED_SUFFIX) || name.endsWith(DELETED_SUFFIX) || name === LOST_PRODUCERS_FILE
    )
  ])
}

/**
 * Removes the indexes of a log without batches that is about to be loaded from its summary. Such a log may not have
 * created its own yet, and its first append can come before `sweepOpenLog`.
 */
export async function sweepEmptyLog({ dir, disk }: SweepDependencies): Promise<void> {
  for (const suffix of [INDEX_SUFFIX, TIME_INDEX_SUFFIX] as const)
    await disk.remove(`${dir}/${offsetFileName(0, suffix)}`)
}

async function remove(
  { dir, disk, partition, quarantine, topic }: SweepDependencies,
  names: readonly string[],
  log: KnownLog,
  segments: readonly string[],
  derived: readonly string[]
): Promise<readonly string[]> {
  if (segments.length + derived.length === 0) return names
  assert(!derived.some((name) => name.endsWith(LOG_SUFFIX)), 'a segment must be quarantined before it is deleted')
  await quarantine.keep({
    kind: hasAllSegments(new Set(names), log) ? 'replaced' : 'committed',
    reason: 'the log had already removed these segments',
    topic,
    partition,
    files: segments.map((name) => `${dir}/${name}`)
  })
  const removed = new Set([...derived, ...segments])
  for (const name of removed) await disk.remove(`${dir}/${name}`)
  await disk.syncDir(dir)
  return names.filter((name) => !removed.has(name))
}

function hasAllSegments(names: ReadonlySet<string>, { segments }: KnownLog): boolean {
  const bases = segments.length === 0 ? [0] : segments.map((segment) => segment.baseOffset)
  return bases.every((base) => names.has(offsetFileName(base, LOG_SUFFIX)))
}

function leftoverDerivedFiles(names: readonly string[], log: KnownLog, leftovers: readonly string[]): string[] {
  const { cleanedOffset, completeBefore, purgedOffset, segments, snapshotOffset } = log
  const present = new Set(names)
  const listed = new Set(segments.map((segment) => segment.baseOffset))
  const removed = new Set(offsetsOfFiles(leftovers, LOG_SUFFIX))
  const hasSnapshot = (offset: number) => offset === 0 || present.has(offsetFileName(offset, SNAPSHOT_SUFFIX))
  return names.filter((name) => {
    // A log without deleted batches cannot lack their producers. Any other merely asks its replicas again.
    if (name === LOST_PRODUCERS_FILE) return log.localStartOffset === 0 && hasAllSegments(present, log)
    const file = parseOffsetFileName(originalName(name))
    // A start marker only serves to explain missing files, and may belong to an earlier log with the same name.
    if (file === undefined)
      return parseStartMarkerName(name) !== undefined && hasAllSegments(present, log) && hasSnapshot(snapshotOffset)
    const { offset, suffix } = file
    const isUnlisted = offset < completeBefore && !listed.has(offset)
    if (suffix === LOG_SUFFIX) return false
    // Compaction merges the transaction indexes only after the segments.
    if (suffix === TXN_INDEX_SUFFIX) return isUnlisted && (removed.has(offset) || completeBefore === Infinity)
    if (suffix !== SNAPSHOT_SUFFIX)
      return removed.has(offset) || (isUnlisted && !present.has(offsetFileName(offset, LOG_SUFFIX)))
    // A snapshot within a segment may predate a truncation. It is not needed if the segment can be replayed.
    if (!isUnlisted || offset === snapshotOffset || offset <= Math.max(cleanedOffset, purgedOffset)) return false
    const segment = segments.findLast((one) => one.baseOffset < offset)
    return (
      segment !== undefined &&
      hasSnapshot(segment.baseOffset) &&
      present.has(offsetFileName(segment.baseOffset, LOG_SUFFIX))
    )
  })
}

function unexpectedGapIndexes(names: readonly string[], { segments }: KnownLog): number[] {
  const expected = new Set(segments.filter(({ mayHaveGaps }) => mayHaveGaps).map((segment) => segment.baseOffset))
  return offsetsOfFiles(names, GAP_INDEX_SUFFIX).filter((base) => !expected.has(base))
}

async function isCommitted(deps: SweepDependencies, pending: PendingReplacement): Promise<boolean> {
  if ((await fileBytes(deps.disk, `${deps.dir}/${pending.file}`)) !== pending.sizeBytes) return false
  return !pending.file.endsWith(LOG_SUFFIX) || (await scan(deps, pending.baseOffset)).endOffset === pending.endOffset
}

/** Resolves with true if the batches of a segment refute its gap index. */
async function hasNoGaps(deps: SweepDependencies, base: number, { completeBefore }: KnownLog): Promise<boolean> {
  const { endOffset, hasGap, isValid, lastBase } = await scan(deps, base)
  if (hasGap || (!isValid && endOffset < completeBefore)) return false
  // A flipped bit could have closed a new gap before the last batch.
  const index = await readBytesOrEmpty(deps.disk, `${deps.dir}/${offsetFileName(base, GAP_INDEX_SUFFIX)}`)
  return (
    lastBase < completeBefore || index?.length !== GAP_ENTRY_BYTES || readGapEntry(index, 0)?.[0] !== lastBase - base
  )
}

async function scan({ dir, files }: SweepDependencies, base: number) {
  const file = await files.openAsync(`${dir}/${offsetFileName(base, LOG_SUFFIX)}`)
  const found = { hasGap: false, lastBase: -1 }
  try {
    const { end, reason } = await scanBatches(new SalvagingReader(file), base, {
      from: { position: 0, offset: base },
      fault: (bytes, at, before) => {
        found.lastBase = baseOffset(bytes, at)
        found.hasGap ||= found.lastBase !== before.offset
        return undefined
      },
      batch: noop
    })
    return { ...found, endOffset: end.offset, isValid: reason === undefined }
  } finally {
    await file.close()
  }
}
