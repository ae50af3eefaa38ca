// Computes consumer lag for one partition: the number of unread records and the timestamp of the oldest one.

import { yieldToEventLoop } from '../../../src/lib/base/async.ts'
import { err, ok, WeirError, type Result } from '../../../src/lib/base/error-code.ts'
import type { Timers } from '../../../src/lib/ports.ts'
import { walkOffsetsIn } from '../../../src/lib/records/record.ts'
import type { Partition } from '../partition.ts'
import { checkNotAborted } from '../fetch/read-pacer.ts'
import { unlessBucketFails } from './optional-read.ts'

/** The read size for skipping control batches. One read covers about 200 transaction markers. */
const SKIP_BYTES = 16 * 1024

export interface PartitionLag {
  readonly logStartOffset: number
  readonly highWatermark: number
  /** The distance from the first unread record to the high watermark. */
  readonly records: number
  /** The timestamp of the first unread record, or -1 if there is none or the bucket does not deliver it. */
  readonly timestamp: number
}

/**
 * Computes a consumer's lag in a partition that this broker leads. `offset` is the next offset that the consumer will
 * read, or -1 for the log start.
 */
export async function computeLag(
  timers: Timers,
  partition: Partition,
  offset: number,
  signal: AbortSignal,
  bucketWaitMs?: number
): Promise<Result<PartitionLag>> {
  const name = `${partition.topic}-${partition.index}`
  const { leader } = partition
  if (leader?.knowsCommittedEnd !== true) {
    return err(
      'OFFSET_NOT_AVAILABLE',
      `the high watermark of ${name} has not caught up after a leader election`,
      'retry'
    )
  }
  const { highWatermark } = partition.log
  try {
    const first = await firstRecord(timers, partition, offset, highWatermark, { signal, bucketWaitMs })
    // A log that was closed or truncated during the search reads as empty, which would be reported as no lag.
    if (partition.leader !== leader)
      return err('NOT_LEADER_OR_FOLLOWER', `this broker no longer leads ${name}`, 'retry')
    return ok({
      logStartOffset: Math.min(partition.log.logStartOffset, highWatermark),
      highWatermark,
      records: first === undefined ? 0 : highWatermark - first.offset,
      timestamp: first?.timestamp ?? -1
    })
  } catch (error) {
    if (error instanceof WeirError) return { ok: false, fault: error.fault() }
    return err(
      'KAFKA_STORAGE_ERROR',
      `failed to read the log of ${name}: ${(error as Error).message}`,
      "check the broker's log output"
    )
  }
}

/**
 * Returns the first data record in the range. Control batches are skipped, so a consumer has no lag if only control
 * batches are left to read.
 */
async function firstRecord(
  timers: Timers,
  { log }: Partition,
  from: number,
  endOffset: number,
  { bucketWaitMs, signal }: { readonly signal: AbortSignal; readonly bucketWaitMs: number | undefined }
) {
  for (let next = from, reads = 0; next < endOffset; reads++) {
    // The record is usually in the first batch or follows a single marker, but any number of markers may precede it.
    if (reads > 1) await yieldToEventLoop(timers)
    checkNotAborted(signal)
    const offset = Math.max(next, log.logStartOffset)
    const maxBytes = reads === 0 ? 1 : SKIP_BYTES
    const readNext = () => log.read({ offset, endOffset, maxBytes, atLeastOneBatch: true })
    const read = await (offset < log.localLogStartOffset
      ? unlessBucketFails(timers, readNext, bucketWaitMs)
      : readNext())
    if (read === undefined) return { offset, timestamp: -1 }
    const { bytes, nextOffset } = read
    for (const record of walkOffsetsIn(bytes)) if (record.offset >= offset) return record
    if (nextOffset <= offset) return undefined
    next = nextOffset
  }
  return undefined
}
