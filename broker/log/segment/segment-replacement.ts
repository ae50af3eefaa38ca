// The file that commits the replacement of several segments by one, and what a start does when it finds it.
//
// A replacement renames the new .log file to a name with both ends of the replaced range, `FROM-TO.swap`. From then on
// it counts. The old files in the range go next, and last the new file takes its own name. Only a file of that name
// lets recovery remove segments: a damaged base offset, which no checksum covers, can make a sound segment look as if
// another one covered its offsets.

import type { Disk } from '../../../src/ports.ts'
import { unfinishedReplacements } from '../../../src/storage/file-names.ts'

/**
 * Finishes the replacements in a directory with the files `names`, and resolves with the names that it has then. The
 * new segment has no indexes: they are built when it is opened. Rejects with DiskError.
 */
export async function finishReplacements(
  disk: Disk,
  dir: string,
  names: readonly string[]
): Promise<readonly string[]> {
  const unfinished = unfinishedReplacements(names)
  for (const { file, target, replaced } of unfinished) {
    for (const name of replaced) await disk.remove(`${dir}/${name}`)
    // Or a power loss could bring a replaced file back after the rename.
    await disk.syncDir(dir)
    await disk.rename(`${dir}/${file}`, `${dir}/${target}`)
    await disk.syncDir(dir)
  }
  return unfinished.length === 0 ? names : disk.list(dir)
}
