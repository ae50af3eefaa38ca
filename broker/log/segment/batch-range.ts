// Finds batches that can be sent straight from the page cache. Only the headers around both ends are read.

import type { FilePosition, FileRange } from '../../../src/lib/base/file-range.ts'
import { DiskError, type Metrics, type Timers } from '../../../src/lib/ports.ts'
import { ifCached, ignoreDiskError, whenCached } from './cold-reads.ts'
import { CorruptRangeError, type LogExpectations } from './corruption.ts'
import type { SegmentContent } from './segment-content.ts'
import { SegmentReader, WALK_BYTES, type SegmentReadRequest } from './segment-reader.ts'

export interface RangeRequest extends Pick<SegmentReadRequest, 'offset' | 'endOffset' | 'maxBytes'> {
  /** Fewer bytes are cheaper to copy. At least 1. */
  readonly minBytes: number
}

export interface RangeDependencies {
  readonly metrics: Metrics
  readonly timers: Timers
}

/** Complete batches, the first of which may start before the requested offset. */
export interface BatchRange extends FileRange {
  readonly nextOffset: number
  /** True if the next batch does not fit in `maxBytes`. */
  readonly isFull: boolean
}

/** The segments for which a lookup is waiting for the disk. */
const loading = new WeakSet<SegmentContent>()

/** Returns undefined if the batches have to be read instead. That read also reports any error. */
export function findBatchRange(
  deps: RangeDependencies,
  content: SegmentContent,
  log: LogExpectations,
  request: RangeRequest
): BatchRange | undefined {
  const { baseOffset, corruptRanges, generation, isClosed, nextOffset, sizeBytes } = content
  if (isClosed || corruptRanges.length > 0 || request.offset >= nextOffset || sizeBytes === 0) return undefined
  const records = Math.min(request.endOffset, nextOffset) - request.offset
  const estimatedBytes = (records * sizeBytes) / (nextOffset - baseOffset)
  if (Math.min(estimatedBytes, request.maxBytes) < request.minBytes) return undefined
  try {
    const lookUp = () =>
      content.generation === generation
        ? find(deps, content, new SegmentReader(content, log, deps.timers), request)
        : undefined
    const range = loading.has(content) ? ifCached(lookUp) : whenCached(lookUp)
    if (!(range instanceof Promise)) return range
    // The load benefits the next fetch. A read that the tail cache serves would never load the indexes.
    loading.add(content)
    void range.finally(() => loading.delete(content)).catch(ignoreDiskError)
    return undefined
  } catch (error) {
    if (error instanceof DiskError) return undefined
    throw error
  }
}

function find(
  { metrics }: RangeDependencies,
  content: SegmentContent,
  reader: SegmentReader,
  { endOffset, maxBytes, minBytes, offset }: RangeRequest
): BatchRange | undefined {
  const { file, generation, sharedChanges } = content
  const trusted = file.prepareToSend()
  if (trusted === undefined) return undefined
  const first = reader.find(offset)
  const { position } = first
  const limit = Math.min(position + maxBytes, content.sizeBytes, file.sendableEnd(position))
  if (limit - position < minBytes || !trusted.isCached(position, limit + WALK_BYTES)) return undefined
  const end = reader.findFirstBeyond(first, { position: limit, offset: endOffset })
  const length = end.position - position
  if (length < minBytes) return undefined
  file.writeOutBefore(end.position)
  content.wasSentFromCache = true
  content.sharedEnd = Math.max(content.sharedEnd, end.position)
  return {
    length,
    nextOffset: end.offset,
    isFull: length + end.bytes > maxBytes,
    locate: (from, bytes): FilePosition | undefined =>
      content.generation === generation ? file.locate(position + from, bytes) : undefined,
    read: async () => {
      try {
        const { bytes } = await reader.read({ offset, endOffset: end.offset, maxBytes: length, atLeastOneBatch: false })
        return content.sharedChanges === sharedChanges && bytes.length === length ? bytes : undefined
      } catch (error) {
        if (error instanceof DiskError || error instanceof CorruptRangeError) return undefined
        throw error
      }
    },
    countSent: (bytes) => metrics.count('weir_fetched_zero_copy_bytes_total', bytes)
  }
}
