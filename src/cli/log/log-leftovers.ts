// Finds the segment files that the broker will quarantine on its next start, so that the offline tools skip them.

import { statSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'

import { lastOffset } from '../../records/batch.ts'
import { LOG_SUFFIX } from '../../storage/file-names.ts'
import { leftoverSegments, pendingReplacements } from '../../storage/leftover-files.ts'
import { decodeSegmentList } from '../../storage/log-layout.ts'
import { batchesOfFile } from './log-files.ts'
import type { StoredState } from './log-stored-state.ts'

/** `names` lists the partition directory `dir`. Errors from node:fs are propagated. */
export function findLeftovers(dir: string, names: readonly string[], state: StoredState): readonly string[] {
  const { layout, logStartOffset = 0, recoveryPoint = 0 } = state.records.get(basename(resolve(dir))) ?? {}
  const segments = decodeSegmentList(layout)
  if (segments === undefined) return []
  const listing = {
    segments,
    completeBefore: state.isClean ? Infinity : recoveryPoint,
    localStartOffset: logStartOffset
  }
  const committed = pendingReplacements(names, listing).filter(({ endOffset, file, sizeBytes }) => {
    const path = join(dir, file)
    return statSync(path).size === sizeBytes && (!file.endsWith(LOG_SUFFIX) || endOffsetOf(path) === endOffset)
  })
  return leftoverSegments(names, listing, committed)
}

function endOffsetOf(path: string): number {
  let end = -1
  for (const { at, bytes } of batchesOfFile(path)) end = lastOffset(bytes, at) + 1
  return end
}
