// Serves records to another replica that is repairing corruption. Any replica can do this, even one that is not in
// sync. Records that have left its disk are read from the bucket.

import { weirError } from '../../../src/lib/base/error-code.ts'
import { baseOffset, batchBytes, lastOffset, recordCount } from '../../../src/lib/records/batch.ts'
import type { ReadCopyResponse } from '../../../src/lib/rpc/messages.ts'
import { CorruptRangeError } from '../../log/segment/corruption.ts'
import type { PartitionLog } from '../../log/partition-log.ts'
import type { ReplicaReadRequest } from '../../log/repair/segment-repair.ts'
import { RemoteReadError } from '../../log/tier/remote-records.ts'

const READ_BYTES = 512 * 1024
const NOT_FOUND: ReadCopyResponse = { found: false, batches: new Uint8Array(0), compactionChecked: true }

/** Reads the requested range if this replica has it intact. Rejects with a WeirError if the log is not open. */
export async function readReplica(
  log: PartitionLog | undefined,
  request: ReplicaReadRequest
): Promise<ReadCopyResponse> {
  const logEndOffset = log?.logEndOffset
  if (!hasRange(log, request)) return { ...NOT_FOUND, logEndOffset }
  // A replica that is being rebuilt has inherited its leader's offset, which proves nothing until it has copied that far.
  if (Math.min(log.compaction.appliedOffset, log.logEndOffset) < request.minCleanedOffset) return NOT_FOUND
  try {
    const { endOffset, offset } = request
    // The caller may give up its own batches, so these must be intact on disk.
    const read = () => log.read({ offset, endOffset, maxBytes: READ_BYTES, atLeastOneBatch: true, skipsCache: true })
    const first = await read()
    // Confirm an empty result, because a read also returns nothing if compaction deletes its file in the meantime.
    const { bytes } = first.bytes.length > 0 ? first : await read()
    // Check this after the read, because a compaction pass may have finished in the meantime.
    const mayLackTombstones = log.compaction.purgedOffset > (request.maxPurgedOffset ?? Infinity)
    if (mayLackTombstones && !hasEveryRecord(bytes, offset)) return NOT_FOUND
    // Check the range again, in case it was deleted or truncated during the read. The caller would take an empty result
    // to mean that compaction had removed the records.
    return hasRange(log, request) ? { found: true, batches: bytes, compactionChecked: true } : NOT_FOUND
  } catch (error) {
    if (error instanceof CorruptRangeError) return { ...NOT_FOUND, corruptEndOffset: error.range.to.offset }
    throw error instanceof RemoteReadError ? weirError('KAFKA_STORAGE_ERROR', error.message, 'retry') : error
  }
}

/** Returns true if there is at least one batch, and no record is missing between `offset` and the last batch's end. */
function hasEveryRecord(bytes: Uint8Array, offset: number): boolean {
  let nextOffset = offset
  for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
    const endOffset = lastOffset(bytes, at) + 1
    if (recordCount(bytes, at) < endOffset - Math.min(nextOffset, baseOffset(bytes, at))) return false
    nextOffset = endOffset
  }
  return bytes.length > 0
}

function hasRange(
  log: PartitionLog | undefined,
  { endOffset, leaderEpoch, offset }: ReplicaReadRequest
): log is PartitionLog {
  if (log?.isOpen !== true) throw weirError('REPLICA_NOT_AVAILABLE', 'the log of this replica is not open', 'retry')
  return (
    log.logStartOffset <= offset && endOffset <= log.logEndOffset && log.epochs.epochAt(endOffset - 1) === leaderEpoch
  )
}
