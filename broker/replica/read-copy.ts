// Serves another replica that repairs its damaged records. Followers do so as well as leaders, in sync or not.

import { weirError } from '../../src/base/error-code.ts'
import type { ReadCopyResponse } from '../../src/rpc/messages.ts'
import { CorruptRangeError } from '../log/segment/corruption.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { CopyRequest } from '../log/repair/segment-repair.ts'

const COPY_BYTES = 512 * 1024
const NO_COPY: ReadCopyResponse = { found: false, batches: new Uint8Array(0) }

/** Rejects with WeirError while the log cannot be used. */
export async function readCopy(log: PartitionLog | undefined, request: CopyRequest): Promise<ReadCopyResponse> {
  if (!hasRange(log, request)) return NO_COPY
  const { cleanedOffset, purgedOffset } = log.compaction
  if (Math.max(cleanedOffset, purgedOffset, 0) < request.minCleanedOffset) return NO_COPY
  try {
    const { endOffset, offset } = request
    const { bytes } = await log.read({ offset, endOffset, maxBytes: COPY_BYTES, atLeastOneBatch: true })
    // No bytes say that compaction has removed the records, so nothing else may have done so during the read.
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
