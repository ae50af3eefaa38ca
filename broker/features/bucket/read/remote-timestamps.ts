// Searches a remote tier by timestamp. The manifest and the indexes narrow a search down to about one block.

import { segmentsOf } from '../../../../src/lib/archive/manifest.ts'
import type { ManifestEntry } from '../../../../src/lib/archive/manifest-node.ts'
import type { ObjectRef } from '../../../../src/lib/archive/object-ref.ts'
import { largestTimestampIn } from '../../../log/log-reader.ts'
import type { TimestampOffset } from '../../../log/segment/index-file.ts'
import { searchTimestamp, type SearchBatches } from '../../../log/segment/timestamp-search.ts'
import type { MetadataCache } from './metadata-cache.ts'

export interface TimeSearch {
  readonly metadata: MetadataCache
  readonly inThread: SearchBatches | undefined
  readonly root: ObjectRef
  readonly fromOffset: number
  /** Exclusive, and a batch boundary. */
  readonly endOffset: number
  /** Reads batches within one block. */
  read(offset: number, endOffset: number): Promise<Uint8Array>
}

/** A manifest node, a segment or a block. */
type Span = Pick<ManifestEntry, 'startOffset' | 'endOffset' | 'maxTimestamp'>

export async function offsetForTimestamp(search: TimeSearch, timestamp: number): Promise<TimestampOffset | undefined> {
  const { fromOffset, inThread } = search
  for await (const bytes of readBlocks(search, (span) => span.maxTimestamp >= timestamp)) {
    const found = await searchTimestamp({ bytes, timestamp, fromOffset }, inThread)
    if (found !== undefined) return found
  }
  return undefined
}

export async function largestTimestamp(search: TimeSearch): Promise<number> {
  let largest = -1
  // Only a span at an edge of the range has to be opened.
  const needsReading = ({ endOffset, maxTimestamp, startOffset }: Span) => {
    if (startOffset >= search.fromOffset && endOffset <= search.endOffset) largest = Math.max(largest, maxTimestamp)
    return maxTimestamp > largest
  }
  for await (const bytes of readBlocks(search, needsReading)) {
    largest = Math.max(largest, largestTimestampIn(bytes, search.fromOffset))
  }
  return largest
}

async function* readBlocks(search: TimeSearch, matches: (span: Span) => boolean): AsyncGenerator<Uint8Array> {
  const { endOffset, fromOffset, metadata, root } = search
  const isWanted = (span: Span) => span.endOffset > fromOffset && span.startOffset < endOffset && matches(span)
  for await (const segment of segmentsOf(metadata.loadNode, root, isWanted)) {
    let { startOffset } = segment
    for (const block of (await metadata.loadIndex(segment.ref)).blocks) {
      if (block.endOffset <= segment.startOffset || block.endOffset > segment.endOffset) continue
      if (isWanted({ startOffset, endOffset: block.endOffset, maxTimestamp: block.maxTimestamp })) {
        yield await search.read(Math.max(startOffset, fromOffset), Math.min(block.endOffset, endOffset))
      }
      startOffset = block.endOffset
    }
  }
}
