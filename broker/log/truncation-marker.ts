// Makes a truncation durable before new batches reuse its offsets. Otherwise a power loss could bring back the removed
// batches below a newer high watermark, or mix them with the new ones.
//
// Recovery does not sync a log that ends at its recovery point, which a truncated log does. A marker file therefore
// exists until the truncation is synced. It only has to survive a process crash, and a stale marker is harmless.

import { LOG_SUFFIX, parseOffsetFileName, TRUNCATION_MARKER_FILE } from '../../src/lib/storage/file-names.ts'
import type { LogLocation } from './clear-marker.ts'
import type { SegmentList } from './segment/segment-list.ts'

/** Like `SegmentList.truncateTo`, but resolves only once the change is durable. Rejects with DiskError. */
export async function truncateDurably({ disk, dir }: LogLocation, segments: SegmentList, end: number): Promise<void> {
  const marker = `${dir}/${TRUNCATION_MARKER_FILE}`
  await (await disk.open(marker, { create: true })).close()
  await segments.truncateTo(end)
  await disk.syncDir(dir)
  await segments.active.sync()
  await disk.remove(marker)
}

/**
 * Syncs an interrupted truncation if `names`, the files in the log's directory, include the marker. The caller then
 * deletes the marker together with the other temporary files. Rejects with DiskError.
 */
export async function syncInterruptedTruncation({ disk, dir }: LogLocation, names: readonly string[]): Promise<void> {
  if (!names.includes(TRUNCATION_MARKER_FILE)) return
  await disk.syncDir(dir)
  const last = names.toSorted().findLast((name) => parseOffsetFileName(name)?.suffix === LOG_SUFFIX)
  if (last === undefined) return
  const file = await disk.open(`${dir}/${last}`, { create: false })
  try {
    // If the truncation's own fsync failed, the file counts as clean, and another fsync would not write its size.
    const size = file.size()
    await file.truncate(size + 1)
    await file.truncate(size)
    await file.sync()
  } finally {
    await file.close()
  }
}
