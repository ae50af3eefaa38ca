// The snapshot files of producer state beside the segments of a log: each holds the state before the offset in its
// name.

import type { Clock, Disk, Logger } from '../../../src/ports.ts'
import { offsetFileName, parseOffsetFileName, SNAPSHOT_SUFFIX } from '../../../src/storage/file-names.ts'
import { readSmallBytes, writeSmallFile } from '../../../src/storage/small-file.ts'
import type { ProducerState } from './producer-state.ts'

interface SnapshotPlace {
  readonly disk: Disk
  readonly dir: string
}

export interface SnapshotDependencies extends SnapshotPlace {
  readonly clock: Clock
  readonly logger: Logger
  readonly topic: string
  readonly partition: number
}

function pathOf({ dir }: SnapshotPlace, offset: number): string {
  return `${dir}/${offsetFileName(offset, SNAPSHOT_SUFFIX)}`
}

/**
 * Saves the transactions that were aborted in the segment [base, end), then `snapshot`, the producers at `end`. Durable
 * when it resolves. Rejects with DiskError.
 */
export async function saveProducers(
  place: SnapshotPlace,
  producers: ProducerState,
  { base, end }: { readonly base: number; readonly end: number },
  snapshot: Uint8Array
): Promise<void> {
  await producers.aborted.save(place, base, end)
  await writeSmallFile(place.disk, pathOf(place, end), snapshot)
  producers.snapshotOffset = end
}

/** Offsets of the snapshots among the files `names`, rising. */
function snapshotOffsets(names: readonly string[]): readonly number[] {
  return names
    .map(parseOffsetFileName)
    .filter((file) => file?.suffix === SNAPSHOT_SUFFIX)
    .map((file) => file!.offset)
    .sort((a, b) => a - b)
}

/** Resolves with the offsets of those that stay. `names`: the files of the log, if known. Rejects with DiskError. */
export async function removeSnapshots(
  place: SnapshotPlace,
  goes: (offset: number) => boolean,
  names?: readonly string[]
): Promise<readonly number[]> {
  const offsets = snapshotOffsets(names ?? (await place.disk.list(place.dir)))
  for (const offset of offsets) if (goes(offset)) await place.disk.remove(pathOf(place, offset))
  return offsets.filter((offset) => !goes(offset))
}

/** Removes those before `offset`, but for the newest of them: the state of producers that write no more. */
export async function removeOldSnapshots(place: SnapshotPlace, offset: number): Promise<void> {
  const newest = snapshotOffsets(await place.disk.list(place.dir)).findLast((one) => one < offset)
  if (newest !== undefined) await removeSnapshots(place, (one) => one < newest)
}

/**
 * Replaces `producers` by the newest readable snapshot of `offsets`, or by nothing; unreadable ones are removed.
 * Returns the snapshot's offset, 0 without one. Rejects with DiskError.
 */
export async function loadSnapshot(
  deps: SnapshotDependencies,
  producers: ProducerState,
  offsets: readonly number[]
): Promise<number> {
  producers.clear()
  for (const offset of offsets.toReversed()) {
    const path = pathOf(deps, offset)
    const bytes = await readSmallBytes(deps.disk, path)
    const wrong = bytes === undefined ? 'it is gone' : producers.load(bytes, deps.clock.wallMs())
    if (wrong === undefined) return offset
    deps.logger.warn('producer snapshot cannot be read: an older one is used', {
      topic: deps.topic,
      partition: deps.partition,
      path,
      reason: wrong
    })
    await deps.disk.remove(path)
  }
  return 0
}
