// Builds the error that a consumer receives when it reads corrupt or unavailable records.

import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import { CorruptRangeError } from '../../log/segment/corruption.ts'
import { RemoteReadError, UnreadableObjectError } from '../../log/tier/remote-records.ts'
import type { Partition } from '../partition.ts'

/** Returns the error for a rejected read of a log, or undefined if the rejection is unexpected. */
export function readFault(topic: string, partition: number, error: unknown): Fault | undefined {
  if (error instanceof RemoteReadError) return bucketFault(error.message)
  return error instanceof CorruptRangeError ? corruptionFault(topic, partition, error) : undefined
}

export function bucketFault(message: string): Fault {
  return fault('KAFKA_STORAGE_ERROR', message, 'retry; `weir cluster health` shows the state of the bucket')
}

/**
 * Returns a retriable storage error while a repair is still possible. If no replica has an intact copy, returns
 * CORRUPT_MESSAGE, which clients pass on to the application.
 */
function corruptionFault(topic: string, partition: number, { range, message }: CorruptRangeError): Fault {
  const prefix = `${topic}-${partition}: ${message}`
  return range.hasNoIntactReplica === true
    ? fault(
        'CORRUPT_MESSAGE',
        `${prefix}, and no replica has an intact copy`,
        `to skip the corrupt records, read from offset ${range.to.offset}; ` +
          `to give them up, run \`weir loss accept ${topic}:${partition} --offset ${range.from.offset}\``
      )
    : fault('KAFKA_STORAGE_ERROR', `${prefix}; they are being restored from another replica`, 'retry')
}

/**
 * Returns an error if corrupt batches or a running truncation hide the outcome of transactions. The last stable offset
 * has then moved back, and a read_committed consumer must not take it for the end of the partition.
 */
export function unknownOutcomesFault({ index, log, topic }: Partition): Fault | undefined {
  if (log.producers.isReloading) return fault('OFFSET_NOT_AVAILABLE', `${topic}-${index} is being truncated`, 'retry')
  if (log.producers.isComplete || log.lastStableOffset >= log.highWatermark) return undefined
  return fault(
    'KAFKA_STORAGE_ERROR',
    `${topic}-${index}: corrupt records hide the outcome of transactions from offset ${log.lastStableOffset} on`,
    'retry after they have been repaired; see `weir cluster health`'
  )
}

/** See `FetchOutcome.unreadableEnd`. */
export function unreadableEndOf(error: unknown): number | 'tier' | undefined {
  if (error instanceof CorruptRangeError) return error.range.to.offset
  if (!(error instanceof RemoteReadError)) return undefined
  return (error.cause instanceof UnreadableObjectError ? error.cause.endOffset : undefined) ?? 'tier'
}

/** Returns the offset at which reading can resume, if `error` reports corrupt records of which no replica has a copy. */
export function offsetAfterUnrepairable(error: unknown): number | undefined {
  return error instanceof CorruptRangeError && error.range.hasNoIntactReplica === true
    ? error.range.to.offset
    : undefined
}
