// Searches complete batches for the first record with a given timestamp.

import { WeirError } from '../../../src/lib/base/error-code.ts'
import { isError } from '../../../src/lib/base/realms.ts'
import { batchBytes, maxTimestamp } from '../../../src/lib/records/batch.ts'
import { catchUnreadable, RecordWalker } from '../../../src/lib/records/record.ts'
import { UnreadableBatchError } from '../../../src/lib/records/unreadable-batch.ts'
import type { TimestampOffset } from './index-file.ts'

/** The maximum uncompressed size of a batch that is searched on the event loop. */
const INLINE_BYTES_MAX = 2 * 1024 * 1024

export interface TimestampSearch {
  readonly bytes: Uint8Array
  readonly timestamp: number
  readonly fromOffset: number
}

/** Runs `firstRecordSince` in a worker thread. */
export type SearchBatches = (search: TimestampSearch) => Promise<TimestampOffset | undefined>

/** Like `firstRecordSince`, but passes large batches to `inThread`. */
export async function searchTimestamp(
  search: TimestampSearch,
  inThread: SearchBatches | undefined
): Promise<TimestampOffset | undefined> {
  if (inThread === undefined) return firstRecordSince(search)
  try {
    if (search.bytes.length <= INLINE_BYTES_MAX) return firstRecordSince(search, INLINE_BYTES_MAX)
  } catch (error) {
    if (!(error instanceof WeirError && isError(error.cause, RangeError))) throw error
  }
  // A failure of the thread must not be mistaken for a corrupt batch.
  return inThread(search).catch(() => firstRecordSince(search))
}

/** Throws WeirError if a batch is corrupt or expands to more than `maxBytes`. */
export function firstRecordSince(
  { bytes, fromOffset, timestamp }: TimestampSearch,
  maxBytes?: number
): TimestampOffset | undefined {
  for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
    if (maxTimestamp(bytes, at) < timestamp) continue
    const record = catchUnreadable(() => new RecordWalker(bytes, at, maxBytes))
    if (record instanceof UnreadableBatchError) {
      if (record.lastOffset < fromOffset) continue
      // Any of its records may match, and the caller may be able to read them.
      return { offset: Math.max(record.firstOffset, fromOffset), timestamp: maxTimestamp(bytes, at) }
    }
    // As in Kafka, a transaction marker can match. It often has the largest timestamp of its segment.
    while (record.next()) {
      if (record.timestamp >= timestamp && record.offset >= fromOffset) {
        return { offset: record.offset, timestamp: record.timestamp }
      }
    }
  }
  return undefined
}
