// Finishes segment replacements that were interrupted by a crash.
//
// A replacement is committed by renaming the new .log file to `FROM-TO.swap`, where FROM and TO delimit the replaced
// offset range. The old files in that range are then deleted, and finally the new file gets its regular name. Recovery
// deletes overlapped segments only if it finds such a file. It cannot rely on the offsets in the batches, because a
// corrupt base offset, which the checksum does not cover, can make one segment appear to overlap another.

import type { Disk } from '../../../src/lib/ports.ts'
import { unfinishedReplacements } from '../../../src/lib/storage/file-names.ts'

/**
 * Finishes any interrupted segment replacements in `dir`. `names` lists the files in that directory, and the promise
 * resolves with the updated list. The indexes of a new segment are built when the segment is opened. Rejects with
 * DiskError on an I/O failure.
 */
export async function finishReplacements(
  disk: Disk,
  dir: string,
  names: readonly string[]
): Promise<readonly string[]> {
  const unfinished = unfinishedReplacements(names)
  for (const { file, target, replaced } of unfinished) {
    for (const name of replaced) await disk.remove(`${dir}/${name}`)
    // Sync the deletions first, or a power loss after the rename could bring back a replaced file.
    await disk.syncDir(dir)
    await disk.rename(`${dir}/${file}`, `${dir}/${target}`)
    await disk.syncDir(dir)
  }
  return unfinished.length === 0 ? names : disk.list(dir)
}
