// Manages the producer snapshot files next to the segments of a log. Each file holds the producer state as of the
// offset in its name.

import type { Clock, Disk, Logger } from '../../../src/ports.ts'
import { offsetFileName, parseOffsetFileName, SNAPSHOT_SUFFIX } from '../../../src/storage/file-names.ts'
import { snapshotChecksum } from '../../../src/storage/producer-snapshot.ts'
import type { ProducerChecksums } from '../../../src/storage/replica-state.ts'
import { writeSmallFile } from '../../../src/storage/small-file.ts'
import { readBytesOrEmpty } from '../../../src/storage/unreadable-file.ts'
import type { ProducerState } from './producer-state.ts'

interface SnapshotLocation {
  readonly disk: Disk
  readonly dir: string
}

export interface SnapshotDependencies extends SnapshotLocation {
  readonly clock: Clock
  readonly logger: Logger
  readonly topic: string
  readonly partition: number
}

function pathOf({ dir }: SnapshotLocation, offset: number): string {
  return `${dir}/${offsetFileName(offset, SNAPSHOT_SUFFIX)}`
}

/**
 * Durably writes the transaction index of the segment spanning [base, end), followed by `snapshot`, the producer state
 * at `end`. Rejects with DiskError.
 */
export async function saveProducers(
  location: SnapshotLocation,
  producers: ProducerState,
  { base, end }: { readonly base: number; readonly end: number },
  snapshot: Uint8Array
): Promise<void> {
  await producers.aborted.save(location, base, end)
  await saveSnapshot(location, producers, end, snapshot)
}

/** Durably writes `snapshot`, the producer state at `offset`. Rejects with DiskError. */
export async function saveSnapshot(
  location: SnapshotLocation,
  producers: ProducerState,
  offset: number,
  snapshot: Uint8Array
): Promise<void> {
  await writeSmallFile(location.disk, pathOf(location, offset), snapshot)
  producers.snapshotOffset = offset
  producers.snapshotChecksum = snapshotChecksum(snapshot)
}

/** Returns the offsets of the snapshot files in `names`, in ascending order. */
function snapshotOffsets(names: readonly string[]): readonly number[] {
  return names
    .map(parseOffsetFileName)
    .filter((file) => file?.suffix === SNAPSHOT_SUFFIX)
    .map((file) => file!.offset)
    .sort((a, b) => a - b)
}

export async function listSnapshots({ dir, disk }: SnapshotLocation): Promise<readonly number[]> {
  return snapshotOffsets(await disk.list(dir))
}

/**
 * Deletes the snapshots selected by `shouldRemove`, and resolves with the offsets of the remaining ones. `names` is an
 * optional list of the files in the log directory, which avoids listing the directory again. Rejects with DiskError on
 * an I/O failure.
 */
export async function removeSnapshots(
  location: SnapshotLocation,
  shouldRemove: (offset: number) => boolean,
  names?: readonly string[]
): Promise<readonly number[]> {
  const offsets = snapshotOffsets(names ?? (await location.disk.list(location.dir)))
  for (const offset of offsets) if (shouldRemove(offset)) await location.disk.remove(pathOf(location, offset))
  return offsets.filter((offset) => !shouldRemove(offset))
}

/** Deletes the snapshots before `offset` except the newest one, which preserves the state of idle producers. */
export async function removeOldSnapshots(location: SnapshotLocation, offset: number): Promise<void> {
  const newest = (await listSnapshots(location)).findLast((snapshotOffset) => snapshotOffset < offset)
  if (newest !== undefined) await removeSnapshots(location, (snapshotOffset) => snapshotOffset < newest)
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
    const path = pathOf(deps, offset)
    const bytes = (await readBytesOrEmpty(deps.disk, path)) ?? new Uint8Array(0)
    const checksum = snapshotChecksum(bytes)
    const isOther = stored?.snapshotOffset === offset && ![-1, checksum].includes(stored.snapshotChecksum)
    const problem = isOther ? 'the file does not match the replica state' : producers.load(bytes, deps.clock.wallMs())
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
  producers.clear()
  return 0
}
