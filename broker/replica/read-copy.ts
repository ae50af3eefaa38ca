// Serves records to another replica that is repairing corruption. Any replica can do this, even one that is not in
// sync.

import { weirError } from '../../src/base/error-code.ts'
import type { ReadCopyResponse } from '../../src/rpc/messages.ts'
import { CorruptRangeError } from '../log/segment/corruption.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { CopyRequest } from '../log/repair/segment-repair.ts'

const COPY_BYTES = 512 * 1024
const NO_COPY: ReadCopyResponse = { found: false, batches: new Uint8Array(0) }

/** Reads the requested range if this replica has an intact copy. Rejects with a WeirError if the log is not open. */
export async function readCopy(log: PartitionLog | undefined, request: CopyRequest): Promise<ReadCopyResponse> {
  if (!hasRange(log, request)) return NO_COPY
  const { cleanedOffset, purgedOffset } = log.compaction
  if (Math.max(cleanedOffset, purgedOffset, 0) < request.minCleanedOffset) return NO_COPY
  try {
    const { endOffset, offset } = request
    const { bytes } = await log.read({ offset, endOffset, maxBytes: COPY_BYTES, atLeastOneBatch: true })
    // Check this after the read, because a compaction pass may have finished in the meantime.
    if (log.compaction.purgedOffset > (request.maxPurgedOffset ?? Infinity)) return NO_COPY
    // Check the range again, in case it was deleted or truncated during the read. The caller would take an empty result
    // to mean that compaction had removed the records.
    return hasRange(log, request) ? { found: true, batches: bytes } : NO_COPY
  } catch (error) {
    if (error instanceof CorruptRangeError) return NO_COPY
    throw error
  }
}

function hasRange(log: PartitionLog | undefined, { endOffset, leaderEpoch, offset }: CopyRequest): log is PartitionLog {
  if (log?.isOpen !== true) throw weirError('REPLICA_NOT_AVAILABLE', 'the log of this replica is not open', 'retry')
  return log.logStartOffset <= offset && endOffset <= log.logEndOffset && log.epochAt(endOffset - 1) === leaderEpoch
}
