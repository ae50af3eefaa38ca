// How far a reader is behind: what it has not read, and since when that has been there.

import { ok, refuse, WeirError, type Result } from '../../src/base/error-code.ts'
import { walkRecordsIn } from '../../src/records/record.ts'
import type { Partition } from './partition.ts'

export interface Lag {
  readonly logStartOffset: number
  readonly highWatermark: number
  /** From the first unread record to the high watermark. */
  readonly records: number
  /** Of the first unread record; -1 when there is none. */
  readonly timestamp: number
}

/** To be called on a leader. `offset` is that of the next record to read; -1 = from the start. */
export async function lagAt(partition: Partition, offset: number): Promise<Result<Lag>> {
  const name = `${partition.topic}-${partition.index}`
  if (partition.leader?.knowsCommittedEnd !== true) {
    return refuse('OFFSET_NOT_AVAILABLE', `the new leader of ${name} does not know the committed end yet`, 'retry')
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
    return refuse(
      'KAFKA_STORAGE_ERROR',
      `the log of ${name} cannot be read: ${(error as Error).message}`,
      'see the log of this broker'
    )
  }
}

/** Control batches are no records: a reader that has only these before it is not behind. */
async function firstRecord({ log }: Partition, from: number, endOffset: number) {
  for (let offset = from; offset < endOffset; ) {
    const { bytes, nextOffset } = await log.read({ offset, endOffset, maxBytes: 1, atLeastOneBatch: true })
    for (const record of walkRecordsIn(bytes)) if (record.offset >= from) return record
    if (nextOffset <= offset) return undefined
    offset = nextOffset
  }
  return undefined
}
