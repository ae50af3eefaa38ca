// Makes it atomic to empty a log. Segments are deleted one at a time, and a part of a compacted log is not a valid log:
// it lacks the records that the deleted part had superseded. A marker file therefore exists while the log is being
// cleared, and recovery finishes the job if it finds one. From feature level 3 on, recovery believes the replica state
// instead, because a faulty disk can lose a marker or bring it back.

import type { Disk } from '../../src/lib/ports.ts'
import { EPOCH_FILE } from '../../src/lib/storage/checkpoint-format.ts'
import {
  clearMarkerName,
  LOG_SUFFIX,
  offsetFileName,
  parseClearMarkerName,
  parseOffsetFileName
} from '../../src/lib/storage/file-names.ts'

export interface LogLocation {
  readonly disk: Disk
  readonly dir: string
}

/**
 * Records that the log is being emptied and will restart at `start`. The marker is created synchronously, and is
 * durable when the promise resolves. Like the other functions in this module, rejects with DiskError.
 */
export async function beginClear({ disk, dir }: LogLocation, start: number): Promise<void> {
  await disk.createNow(`${dir}/${clearMarkerName(start)}`).close()
  await disk.syncDir(dir)
}

/** Removes the marker. Call it once the empty log is durable, and do not append until it resolves. */
export async function endClear({ disk, dir }: LogLocation, start: number): Promise<void> {
  await disk.remove(`${dir}/${clearMarkerName(start)}`)
  await disk.syncDir(dir)
}

/** Returns the offset of the marker among `names`, or -1 if there is none. */
export function findClearMarker(names: readonly string[]): number {
  return names.map(parseClearMarkerName).find((offset) => offset !== undefined) ?? -1
}

/** Empties the log, whose directory has the files `names`, and restarts it at `start`. */
export async function finishClear(location: LogLocation, names: readonly string[], start: number): Promise<void> {
  const { disk, dir } = location
  for (const name of names) {
    if (name === EPOCH_FILE || parseOffsetFileName(name) !== undefined) await disk.remove(`${dir}/${name}`)
  }
  await disk.createNow(`${dir}/${offsetFileName(start, LOG_SUFFIX)}`).close()
  await disk.syncDir(dir)
  await endClear(location, start)
}
