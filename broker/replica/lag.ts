// Computes consumer lag for one partition: the number of unread records and the timestamp of the oldest one.

import { err, ok, WeirError, type Result } from '../../src/base/error-code.ts'
import { walkRecordsIn } from '../../src/records/record.ts'
import type { Partition } from './partition.ts'

export interface PartitionLag {
  readonly logStartOffset: number
  readonly highWatermark: number
  /** The distance from the first unread record to the high watermark. */
  readonly records: number
  /** The timestamp of the first unread record, or -1 if there is none. */
  readonly timestamp: number
}

/**
 * Computes a consumer's lag in a partition that this broker leads. `offset` is the next offset that the consumer will
 * read, or -1 for the log start.
 */
export async function computeLag(partition: Partition, offset: number): Promise<Result<PartitionLag>> {
  const name = `${partition.topic}-${partition.index}`
  if (partition.leader?.knowsCommittedEnd !== true) {
    return err(
      'OFFSET_NOT_AVAILABLE',
      `the high watermark of ${name} has not caught up after a leader election`,
      'retry'
    )
  }
  const { logStartOffset, highWatermark } = partition.log
  try {
    const first = await firstRecord(partition, Math.max(offset, logStartOffset), highWatermark)
    return ok({
      logStartOffset,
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
async function firstRecord({ log }: Partition, from: number, endOffset: number) {
  for (let offset = from; offset < endOffset; ) {
    const { bytes, nextOffset } = await log.read({ offset, endOffset, maxBytes: 1, atLeastOneBatch: true })
    for (const record of walkRecordsIn(bytes)) if (record.offset >= from) return record
    if (nextOffset <= offset) return undefined
    offset = nextOffset
  }
  return undefined
}
