// Keeps the responses of Data.Fetch and Data.FetchStream within the message size that gRPC libraries accept by default.

import { splitBySize } from '../../../src/lib/base/split-by-size.ts'
import type { Fault } from '../../../src/lib/base/error-code.ts'
import { baseOffset, batchBytes } from '../../../src/lib/records/batch.ts'
import { batchesIn } from '../../../src/lib/records/record.ts'
import type { FetchResult } from '../../../src/lib/rpc/messages.ts'
import type { WithEncodedRecords } from '../../../src/lib/rpc/record-encoder.ts'
import { faultOf } from '../../../src/lib/rpc/status-codec.ts'

/** The default limit of gRPC libraries for a received message. */
export const RESPONSE_BYTES_DEFAULT = 4 * 1024 * 1024
/** An upper bound for the numbers, tags and lengths in a FetchResult, and a status without an error. */
const RESULT_BYTES = 88
/** An upper bound for the name, numbers, tags and lengths of an error. */
const ERROR_BYTES = 96
/** The space to leave for an error that is found only when the records are decoded. */
export const DECODING_ERROR_BYTES = 256

/** Returns an upper bound for the encoded size of a FetchResult without its records or batches. */
export function overheadBytes(topic: string, error: Fault | undefined): number {
  const bytes = RESULT_BYTES + Buffer.byteLength(topic)
  if (error === undefined) return bytes
  return bytes + ERROR_BYTES + Buffer.byteLength(error.message + (error.hint ?? '') + (error.leader?.address ?? ''))
}

/** Drops the batches that exceed `maxBytes`, but keeps one if `keepsFirst` is set. `from` is the requested offset. */
export function limitBatches(result: FetchResult, from: number, maxBytes: number, keepsFirst: boolean): FetchResult {
  const { batches } = result
  if (batches.length <= maxBytes) return result
  for (const at of batchesIn(batches)) {
    if (at + batchBytes(batches, at) <= maxBytes || (at === 0 && keepsFirst)) continue
    return { ...result, batches: batches.subarray(0, at), nextOffset: Math.max(from, baseOffset(batches, at)) }
  }
  return result
}

/** Groups results, in order, into stream messages. Only a message with a single result can exceed the default limit. */
export function splitIntoMessages(results: readonly (FetchResult & WithEncodedRecords)[]): FetchResult[][] {
  return splitBySize(
    results,
    ({ batches, encodedRecords, status, topic }) =>
      overheadBytes(topic, faultOf(status)) + batches.length + (encodedRecords?.length ?? 0),
    RESPONSE_BYTES_DEFAULT
  )
}
