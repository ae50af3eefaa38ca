// Sample batches and segments shared by the log tests.

import { FilePool } from '../../../../broker/log/segment/file-pool.ts'
import { Segment, type SegmentOptions } from '../../../../broker/log/segment/segment.ts'
import { buildBatch, type BatchOptions } from '../../../../src/lib/records/builder.ts'
import { emptiedBatch } from '../../../../src/lib/records/filter-batch.ts'
import { MemoryDisk } from '../../../../src/testing/memory-disk.ts'

export const DIR = '/data/orders-0'

export interface BatchShape extends BatchOptions {
  /** The number of records. Defaults to 1. */
  readonly records?: number
  /** The timestamp of the first record. Each further record is 1 ms later. Defaults to 1000. */
  readonly timestamp?: number
  /** The size of each value. Defaults to 10. */
  readonly valueBytes?: number
}

export function batch(baseOffset: number, shape: BatchShape = {}): Uint8Array {
  const { records = 1, timestamp = 1000, valueBytes = 10, ...options } = shape
  const value = new Uint8Array(valueBytes).fill(0x61)
  return buildBatch(
    Array.from({ length: records }, (_, index) => ({
      key: null,
      value,
      headers: [],
      timestamp: timestamp < 0 ? -1 : timestamp + index
    })),
    { leaderEpoch: 0, ...options, baseOffset }
  )
}

/** Returns a batch whose records were all removed by compaction. */
export function emptyBatch(first: number, last: number): Uint8Array {
  return emptiedBatch(batch(first, { records: last - first + 1 }), 0)
}

export function concat(...parts: readonly Uint8Array[]): Uint8Array {
  return Uint8Array.from(Buffer.concat(parts))
}

export async function diskWithDir(): Promise<MemoryDisk> {
  const disk = new MemoryDisk()
  await disk.makeDir(DIR)
  return disk
}

export function segmentOptions(disk: MemoryDisk, more: Partial<SegmentOptions> = {}): SegmentOptions {
  return { files: new FilePool(disk), dir: DIR, baseOffset: 100, indexIntervalBytes: 0, preallocates: false, ...more }
}

/** Creates a segment with the given batches, and returns it with the file position of each batch. */
export async function segmentOf(
  disk: MemoryDisk,
  batches: readonly Uint8Array[],
  more: Partial<SegmentOptions> = {}
): Promise<{ readonly segment: Segment; readonly positions: readonly number[] }> {
  const segment = Segment.createNow(segmentOptions(disk, more))
  await disk.syncDir(DIR)
  const positions = batches.map((bytes) => {
    const position = segment.sizeBytes
    segment.append(bytes, 0, bytes.length)
    return position
  })
  return { segment, positions }
}

/** Marks `old` as compaction does before it replaces them with `cleaned`, and returns them. */
export function announced(old: readonly Segment[], cleaned: Segment): readonly Segment[] {
  for (const segment of old) segment.mayBeReplaced = true
  old[0]!.replacement = { endOffset: cleaned.nextOffset, sizeBytes: cleaned.sizeBytes }
  return old
}
