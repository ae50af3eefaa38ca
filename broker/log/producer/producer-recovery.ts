// Rebuilds the producer and transaction state of a log from its snapshots, transaction indexes and batches. Functions
// reject with DiskError.

import { batchBytes } from '../../../src/lib/records/batch.ts'
import { LOST_PRODUCERS_FILE } from '../../../src/lib/storage/file-names.ts'
import type { ProducerChecksums, ReplicaRecord } from '../../../src/lib/storage/replica-state.ts'
import { CorruptRangeError, type CorruptRange } from '../segment/corruption.ts'
import { markProducersLost } from './lost-producers.ts'
import { loadSnapshot, removeSnapshots, saveProducers, type SnapshotDependencies } from './producer-snapshots.ts'
import { ProducerState, type ProducerStateOptions } from './producer-state.ts'
import type { Segment } from '../segment/segment.ts'

const REPLAY_BYTES = 1024 * 1024

interface ReplayedLog {
  readonly segments: readonly Segment[]
  /** The offsets of the snapshot files. None may be after the log end offset. */
  readonly snapshots: readonly number[]
  readonly logStartOffset: number
  readonly highWatermark: number
  /** See `LogCompaction.purgedOffset`. */
  readonly purgedOffset: number
  readonly stored?: ProducerChecksums
}

/**
 * Rebuilds the producer state while a log is being opened. The log's batches must already be durable. The `names`
 * parameter lists the files in the log's directory.
 */
export async function recoverProducers(
  deps: SnapshotDependencies & ProducerStateOptions,
  log: ReplayedLog & Pick<ProducerState, 'firstLocalEpoch'>,
  names: readonly string[],
  stored: ReplicaRecord
): Promise<ProducerState> {
  const producers = new ProducerState(deps)
  producers.firstLocalEpoch = log.firstLocalEpoch
  producers.lacksDeletedBatches = names.includes(LOST_PRODUCERS_FILE)
  const active = log.segments.at(-1)!
  try {
    const snapshots = await loadAborted(deps, producers, log, names, stored)
    // A crash right after a segment roll can leave the sealed segment without its snapshot and transaction index. No
    // later flush would write them, so write them now.
    await reloadProducers(deps, { stored, ...log, snapshots }, producers, async (segment) => {
      if (segment === active || segment.nextOffset <= producers.snapshotOffset || !producers.isComplete) return
      await saveProducers(deps, producers, { base: segment.baseOffset, end: segment.nextOffset }, producers.snapshot())
    })
  } catch (error) {
    producers.release()
    throw error
  }
  return producers
}

/**
 * Loads the transaction indexes. A snapshot implies that all earlier entries are correct, so this deletes the snapshots
 * for which `stored` cannot confirm that, and resolves with the offsets of the others.
 */
async function loadAborted(
  deps: SnapshotDependencies,
  { aborted }: ProducerState,
  log: ReplayedLog,
  names: readonly string[],
  stored: ReplicaRecord
): Promise<readonly number[]> {
  const { dir, disk, logger, partition, topic } = deps
  const hasChecksum = stored.abortedChecksum >= 0
  let trustedEnd = hasChecksum ? stored.snapshotOffset : Infinity
  let [corrupt] = await aborted.load(deps, log.logStartOffset, log.segments.at(-1)!.nextOffset, names)
  if (hasChecksum && aborted.checksum(stored.logStartOffset, trustedEnd) !== stored.abortedChecksum) {
    corrupt ??= { path: dir, reason: 'the entries do not match the replica state' }
  }
  if (corrupt !== undefined) {
    logger.error('corrupt transaction index, rebuilding it from the log', { topic, partition, ...corrupt })
    trustedEnd = 0
  }
  // No replay can replace a snapshot of deleted segments.
  trustedEnd = Math.max(trustedEnd, log.segments[0]!.baseOffset)
  if (corrupt === undefined && log.snapshots.every((offset) => offset <= trustedEnd)) return log.snapshots
  const snapshots = await removeSnapshots(deps, (offset) => offset > trustedEnd)
  await disk.syncDir(dir)
  if (corrupt !== undefined) await aborted.clear(deps)
  return snapshots
}

/**
 * Rebuilds the producer state at the log end from the newest readable snapshot and the batches after it. The current
 * time is used as the last activity in those batches, because batch timestamps come from clients and can be arbitrary.
 */
export async function reloadProducers(
  deps: SnapshotDependencies,
  log: ReplayedLog,
  producers: ProducerState,
  onReplayed?: (segment: Segment) => Promise<void>
): Promise<void> {
  const newest = await loadSnapshot(deps, producers, log.snapshots, log.stored)
  const { snapshotChecksum } = producers
  // Transactions whose markers are above the high watermark still hold back the last stable offset, but a snapshot does
  // not list them. Replay from an earlier snapshot to find them.
  const start = log.segments[0]!.baseOffset
  const earlier = log.snapshots.filter((offset) => offset >= start && offset <= log.highWatermark)
  const goesBack = newest > log.highWatermark && producers.hasMarkers && (earlier.length > 0 || start === 0)
  let from = goesBack ? await loadSnapshot(deps, producers, earlier) : newest
  if (from < start && deps.epochJournal.isEnabled) await markProducersLost(deps, producers)
  // The batches between the snapshot and the first segment were deleted, and may have included transaction markers.
  // Therefore forget all open transactions. Replaying the remaining batches finds those that are still open.
  // Compaction may likewise have purged the markers that follow an old snapshot.
  const mayLackMarkers = from < Math.min(log.purgedOffset, log.segments.at(-1)!.baseOffset)
  if (from < start || (mayLackMarkers && producers.transactions.firstOffset < from)) {
    from = 0
    producers.transactions.clear()
  }
  producers.snapshotOffset = newest
  producers.snapshotChecksum = snapshotChecksum
  producers.aborted.forgetFrom(newest)
  const nowMs = producers.stampMs(deps.clock)
  for (const segment of log.segments) {
    if (segment.nextOffset <= from) continue
    await replay(
      segment,
      Math.max(from, segment.baseOffset),
      (bytes, at) => {
        producers.update(bytes, at, nowMs)
      },
      (range) => {
        if (range.to.offset > log.logStartOffset) producers.markIncomplete(range.from.offset)
      }
    )
    await onReplayed?.(segment)
  }
}

/** Replays a segment from the offset `from`, calling `each` for every valid batch and `skipped` for corrupt ranges. */
export async function replay(
  segment: Segment,
  from: number,
  each: (bytes: Uint8Array, at: number) => void,
  skipped?: (range: CorruptRange) => void
): Promise<void> {
  const endOffset = segment.nextOffset
  for (let offset = from; offset < endOffset;) {
    try {
      const { bytes, nextOffset } = await segment.read({
        offset,
        endOffset,
        maxBytes: REPLAY_BYTES,
        atLeastOneBatch: true
      })
      if (bytes.length === 0) return
      for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) each(bytes, at)
      offset = nextOffset
    } catch (error) {
      if (!(error instanceof CorruptRangeError)) throw error
      skipped?.(error.range)
      offset = error.range.to.offset
    }
  }
}
