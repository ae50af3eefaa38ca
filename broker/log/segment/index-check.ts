// Compares the indexes of a segment with batches that have been validated.

import { baseOffset, batchBytes, lastOffset, maxTimestamp } from '../../../src/lib/records/batch.ts'
import type { BatchBoundary } from './batch-scan.ts'
import type { SegmentContent } from './segment-content.ts'

/**
 * Returns an error message if an index entry contradicts the batches in `bytes`, which start at `from`. Also adds their
 * unlisted gaps to the gap index. Throws DiskError.
 */
export function checkIndexes(content: SegmentContent, from: BatchBoundary, bytes: Uint8Array): string | undefined {
  const indexes = [
    { entries: content.offsetIndex.entries, key: 0, valueAt: (at: number) => from.position + at },
    { entries: content.timeIndex.entries, key: 1, valueAt: (at: number) => maxTimestamp(bytes, at) }
  ]
  for (const { entries, key, valueAt } of indexes) {
    let next = entries.countWhile((entry) => content.baseOffset + entry[key]! < from.offset)
    let entry = entries.at(next)
    for (let at = 0; at < bytes.length && entry !== undefined; at += batchBytes(bytes, at)) {
      const offset = content.baseOffset + entry[key]!
      if (offset > lastOffset(bytes, at) && offset < content.nextOffset) continue
      if (offset !== lastOffset(bytes, at) || entry[1 - key] !== valueAt(at)) {
        return `entry ${next} of ${entries.file.path} does not match its batch`
      }
      entry = entries.at(++next)
    }
  }
  for (let at = 0, { offset } = from; at < bytes.length; at += batchBytes(bytes, at)) {
    content.gaps.add(offset, baseOffset(bytes, at))
    offset = lastOffset(bytes, at) + 1
  }
  return undefined
}
