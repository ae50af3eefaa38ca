// Records the log start offset on a disk that is too full for the replica state. Retention must still delete segments
// then, and recovery would otherwise report them as lost. Only the marker's name counts, so it needs no data block.
//
// A log never starts before its first segment, so an outdated marker is harmless and stays until the next one.

import { LOG_SUFFIX, offsetFileName, parseStartMarkerName, startMarkerName } from '../../src/lib/storage/file-names.ts'
import { PARTITION_METADATA_FILE } from '../../src/lib/storage/properties.ts'
import type { LogLocation } from './clear-marker.ts'

/** Durably records that the segments before `start`, a segment's base offset, are deleted. Rejects with DiskError. */
export async function markStart({ disk, dir }: LogLocation, start: number): Promise<void> {
  const path = `${dir}/${startMarkerName(start)}`
  const old = (await disk.list(dir)).find((name) => parseStartMarkerName(name) !== undefined)
  await (old === undefined ? createMarker({ disk, dir }, path) : disk.rename(`${dir}/${old}`, path))
  await disk.syncDir(dir)
}

/** Falls back to a hard link, which needs no inode either. Like the renames of retention, it only adds a name. */
async function createMarker({ disk, dir }: LogLocation, path: string): Promise<void> {
  try {
    await disk.createNow(path).close()
  } catch (error) {
    if (disk.link === undefined) throw error
    await disk.link(`${dir}/${PARTITION_METADATA_FILE}`, path).catch(() => {
      throw error
    })
  }
}

/** Returns the offset of the marker among `names`, or -1 if there is none or no segment starts there. */
export function findStartMarker(names: readonly string[]): number {
  const start = names.reduce((highest, name) => Math.max(highest, parseStartMarkerName(name) ?? -1), -1)
  return start >= 0 && names.includes(offsetFileName(start, LOG_SUFFIX)) ? start : -1
}
