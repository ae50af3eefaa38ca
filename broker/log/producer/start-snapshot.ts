// Keeps two copies of the producer snapshot at the start of a log's first segment. A replay can rebuild every later
// snapshot, but this one describes deleted batches, whose retries would be appended again without it. If both
// are lost, only another replica can help; see lost-producers.ts.

import { isOutOfSpace } from '../../../src/lib/ports.ts'
import { DUPLICATE_SUFFIX, withDuplicate } from '../../../src/lib/storage/file-names.ts'
import { decodeProducers, snapshotChecksum } from '../../../src/lib/storage/producer-snapshot.ts'
import { writeSmallFile } from '../../../src/lib/storage/small-file.ts'
import { readBytesOrEmpty } from '../../../src/lib/storage/unreadable-file.ts'
import type { LogCore } from '../log-core.ts'
import { isValidSnapshot, snapshotPath } from './producer-snapshots.ts'

/** Loads and saves the producers of an empty log. The caller must hold the log's lock. Rejects with DiskError. */
export async function adoptStartSnapshot(core: LogCore, snapshot: Uint8Array): Promise<void> {
  const { clock, logger, partition, topic } = core.deps
  const reason = core.producers.load(snapshot, core.producers.stampMs(clock))
  if (reason === undefined) await saveStartSnapshot(core, core.logEndOffset, snapshot)
  else logger.error('ignoring an invalid producer snapshot from the leader', { topic, partition, reason })
  core.deps.onChange()
}

export async function saveStartSnapshot(core: LogCore, start: number, snapshot: Uint8Array): Promise<void> {
  await core.durability.saveStartSnapshot(start, snapshot)
  await duplicateStartSnapshot(core, start)
}

/**
 * Writes the missing or corrupt copies of the snapshot at `start`, and deletes other duplicates. On a full disk, the
 * scrubber does so later. The caller must hold the log's lock. Rejects with DiskError.
 */
export async function duplicateStartSnapshot(core: LogCore, start: number): Promise<void> {
  const { dir, disk, epochJournal, logger, partition, topic } = core.deps
  // Below feature level 3, an earlier release could delete the snapshot and leave its duplicate.
  if (start === 0 || !epochJournal.isEnabled) return
  try {
    const kept = await writeSnapshots(core, start)
    for (const name of await disk.list(dir)) {
      if (name.endsWith(DUPLICATE_SUFFIX) && !kept.includes(`${dir}/${name}`)) await disk.remove(`${dir}/${name}`)
    }
  } catch (error) {
    if (!isOutOfSpace(error)) throw error
    logger.warn('not enough disk space to mirror a producer snapshot', { topic, partition, path: error.path })
  }
}

/** Resolves with the paths of the copies. A snapshot without producers needs none. */
async function writeSnapshots(core: LogCore, start: number): Promise<readonly string[]> {
  const { deps, producers } = core
  const paths = withDuplicate(snapshotPath(deps, start))
  const copies: (Uint8Array | undefined)[] = []
  for (const path of paths) copies.push(await readBytesOrEmpty(deps.disk, path))
  const snapshot = copies.find((bytes) => isValidSnapshot(producers, start, bytes)) ?? snapshotFromMemory(core, start)
  if (snapshot === undefined || decodeProducers(snapshot).entries.length === 0) return []
  for (const [index, path] of paths.entries()) {
    const found = copies[index]
    if (found !== undefined && Buffer.compare(found, snapshot) === 0) continue
    if (found !== undefined) deps.logger.warn('rewriting a missing or corrupt file', { path })
    await writeSmallFile(deps.disk, path, snapshot)
    if (start < producers.snapshotOffset) continue
    producers.snapshotOffset = start
    producers.snapshotChecksum = snapshotChecksum(snapshot)
    deps.onChange()
  }
  return paths
}

function snapshotFromMemory({ logEndOffset, producers }: LogCore, start: number): Uint8Array | undefined {
  if (!producers.isComplete) return undefined
  return start === logEndOffset ? producers.snapshot() : producers.snapshotBefore(start)
}
