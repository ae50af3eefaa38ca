// Fills in the records of redriven jobs that retention or compaction has removed from the log, from their dead letters.
// To the rest of a share partition, such a record looks like a batch of its own at the original offset.

import { ErrorCode, WeirError } from '../../../../src/lib/base/error-code.ts'
import { baseOffset, batchBytes, isControl, lastOffset, recordCount } from '../../../../src/lib/records/batch.ts'
import { batchesIn, RecordWalker, unlessUnreadable } from '../../../../src/lib/records/record.ts'
import type { FetchOutcome } from '../../../replica/fetch/partition-read.ts'
import type { DeadJobs } from './dead-jobs.ts'
import { batchOf, contentOf } from './letter-format.ts'
import { UNAVAILABLE, type LetterTopics } from './letter-topics.ts'

/** `read` is what the log has returned for `offset`. Call this before the log can reuse its buffers. */
export async function fillInRedriven(
  letters: LetterTopics,
  jobs: DeadJobs,
  offset: number,
  read: FetchOutcome
): Promise<FetchOutcome> {
  try {
    if (read.fault?.code === ErrorCode.OFFSET_OUT_OF_RANGE) {
      if (!jobs.redriven.has(offset)) return read
      const copy = await jobs.copyOf(offset)
      if (copy !== undefined) return withBatches(read, [copy])
      jobs.dropMissing(offset)
      return read
    }
    const batches = read.parts.flatMap((part) =>
      [...batchesIn(part)].map((at) => part.subarray(at, at + batchBytes(part, at)))
    )
    if (batches.length === 0) return read
    const records = batches.reduce((sum, batch) => sum + recordCount(batch), 0)
    if (records === read.nextOffset - Math.min(offset, baseOffset(batches[0]!))) return read
    const [next = Infinity] = jobs.redriven.offsetsFrom(offset, 1)
    if (next >= read.nextOffset) return read
    const before = batches.filter((batch) => lastOffset(batch) < next)
    if (before.length > 0) return withBatches(read, before)
    return withBatches(read, [await firstRecord(letters, jobs, offset, Buffer.from(batches[0]!))])
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    return { ...read, fault: UNAVAILABLE, unreadableEnd: offset + 1, parts: [], bytes: 0, nextOffset: offset }
  }
}

/** Returns a batch with the first record from `offset` on, which is in the compacted `batch` or in a dead letter. */
async function firstRecord(letters: LetterTopics, jobs: DeadJobs, offset: number, batch: Uint8Array) {
  const plain = await unlessUnreadable(batch, letters.recompress(batch, 'none'))
  if (plain === undefined) return batch
  const record = new RecordWalker(plain, 0)
  let isFound = false
  while (!isFound && record.next()) isFound = record.offset >= offset
  const end = isFound ? record.offset : lastOffset(batch) + 1
  for (let from = offset; ;) {
    const [next = Infinity] = jobs.redriven.offsetsFrom(from, 1)
    // A batch without a redriven job stays as it is, because it may belong to an aborted transaction.
    if (next > lastOffset(batch) || (next >= end && isControl(batch))) return batch
    if (next >= end) return batchOf([contentOf(record)], record.timestamp, record.offset)
    const copy = await jobs.copyOf(next)
    if (copy !== undefined) return copy
    jobs.dropMissing(next)
    from = next + 1
  }
}

function withBatches(read: FetchOutcome, parts: readonly Uint8Array[]): FetchOutcome {
  const bytes = parts.reduce((sum, { length }) => sum + length, 0)
  return { ...read, fault: undefined, parts, bytes, nextOffset: lastOffset(parts.at(-1)!) + 1 }
}
