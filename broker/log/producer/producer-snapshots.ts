// Manages the producer snapshot files next to the segments of a log. Each file holds the producer state as of the
// offset in its name. A snapshot may have a duplicate (see start-snapshot.ts), and exists for as long as either file
// does.

import type { NodeClock, Logger } from '../../../src/lib/ports.ts'
import {
  DUPLICATE_SUFFIX,
  offsetFileName,
  offsetsOfFiles,
  originalName,
  SNAPSHOT_SUFFIX,
  withDuplicate
} from '../../../src/lib/storage/file-names.ts'
import { decodeProducers, snapshotChecksum } from '../../../src/lib/storage/producer-snapshot.ts'
import type { ProducerChecksums } from '../../../src/lib/storage/replica-state.ts'
import { writeSmallFile } from '../../../src/lib/storage/small-file.ts'
import { readBytesOrEmpty } from '../../../src/lib/storage/unreadable-file.ts'
import type { LogLocation } from '../clear-marker.ts'
import type { ProducerState } from './producer-state.ts'

export interface SnapshotDependencies extends LogLocation {
  readonly clock: NodeClock
  /** The journal is enabled from feature level 3 on. */
  readonly epochJournal: { readonly isEnabled: boolean }
  readonly logger: Logger
  readonly topic: string
  readonly partition: number
}

export function snapshotPath({ dir }: LogLocation, offset: number): string {
  return `${dir}/${offsetFileName(offset, SNAPSHOT_SUFFIX)}`
}

/**
 * Durably writes the transaction index of the segment spanning [base, end), followed by `snapshot`, the producer state
 * at `end`. Rejects with DiskError.
 */
export async function saveProducers(
  location: LogLocation,
  producers: ProducerState,
  { base, end }: { readonly base: number; readonly end: number },
  snapshot: Uint8Array
): Promise<void> {
  await producers.aborted.save(location, base, end)
  await saveSnapshot(location, producers, end, snapshot)
}

/** Durably writes `snapshot`, the producer state at `offset`. Rejects with DiskError. */
export async function saveSnapshot(
  location: LogLocation,
  producers: ProducerState,
  offset: number,
  snapshot: Uint8Array
): Promise<void> {
  await writeSmallFile(location.disk, snapshotPath(location, offset), snapshot)
  producers.snapshotOffset = offset
  producers.snapshotChecksum = snapshotChecksum(snapshot)
}

/** Returns true if `bytes` can be the snapshot at `offset` of an open log. */
export function isValidSnapshot(producers: ProducerState, offset: number, bytes: Uint8Array | undefined): boolean {
  if (bytes === undefined || decodeProducers(bytes).problem !== undefined) return false
  return offset !== producers.snapshotOffset || [-1, snapshotChecksum(bytes)].includes(producers.snapshotChecksum)
}

/** Returns the offsets of the snapshot files in `names`, in ascending order. */
export function snapshotOffsets(names: readonly string[]): readonly number[] {
  return [...new Set(offsetsOfFiles(names.map(originalName), SNAPSHOT_SUFFIX))]
}

export async function listSnapshots({ dir, disk }: LogLocation): Promise<readonly number[]> {
  return snapshotOffsets(await disk.list(dir))
}

/**
 * Deletes the snapshots selected by `shouldRemove`, and resolves with the offsets of the remaining ones. `names` is an
 * optional list of the files in the log directory, which avoids listing the directory again. Rejects with DiskError on
 * an I/O failure.
 */
export async function removeSnapshots(
  location: LogLocation,
  shouldRemove: (offset: number) => boolean,
  names?: readonly string[]
): Promise<readonly number[]> {
  const { dir, disk } = location
  const present = names ?? (await disk.list(dir))
  const offsets = snapshotOffsets(present)
  for (const offset of offsets.filter(shouldRemove)) {
    for (const name of withDuplicate(offsetFileName(offset, SNAPSHOT_SUFFIX))) {
      if (present.includes(name)) await disk.remove(`${dir}/${name}`)
    }
  }
  return offsets.filter((offset) => !shouldRemove(offset))
}

/** Deletes the snapshots before `offset` except the newest one and the one at `start`, which preserve idle producers. */
export async function removeOldSnapshots(location: LogLocation, offset: number, start = offset): Promise<void> {
  const newest = (await listSnapshots(location)).findLast((snapshotOffset) => snapshotOffset < offset)
  if (newest !== undefined) await removeSnapshots(location, (at) => at < newest && at !== start)
}

/**
 * Loads the newest readable snapshot among `offsets` into `producers`, deleting unreadable snapshots along the way.
 * Returns the offset of the loaded snapshot. If there is none, clears `producers` and returns 0. Rejects with
 * DiskError.
 */
export async function loadSnapshot(
  deps: SnapshotDependencies,
  producers: ProducerState,
  offsets: readonly number[],
  stored?: ProducerChecksums
): Promise<number> {
  for (const offset of offsets.toReversed()) {
    for (const path of withDuplicate(snapshotPath(deps, offset))) {
      const bytes = await readBytesOrEmpty(deps.disk, path)
      if (bytes === undefined) continue
      const checksum = snapshotChecksum(bytes)
      // A duplicate describes only committed batches, so no version of it is obsolete.
      const isOther =
        !path.endsWith(DUPLICATE_SUFFIX) &&
        stored?.snapshotOffset === offset &&
        ![-1, checksum].includes(stored.snapshotChecksum)
      const problem = isOther
        ? 'the file does not match the replica state'
        : producers.load(bytes, producers.stampMs(deps.clock))
      if (problem === undefined) {
        producers.snapshotOffset = offset
        producers.snapshotChecksum = checksum
        return offset
      }
      deps.logger.warn('failed to read producer snapshot, falling back to an older one', {
        topic: deps.topic,
        partition: deps.partition,
        path,
        reason: problem
      })
      await deps.disk.remove(path)
    }
  }
  producers.clear()
  return 0
}
