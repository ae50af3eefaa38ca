// Validates the batches that a mirror has fetched from another cluster, before a leader writes any of them.

import { err, WeirError, type Err } from '../../src/lib/base/error-code.ts'
import { STORED_BATCH_BYTES_MAX } from '../../src/lib/base/size-limits.ts'
import {
  baseOffset,
  batchBytes,
  checkBatch,
  codecOf,
  isControl,
  lastOffset,
  offsetWithin
} from '../../src/lib/records/batch.ts'
import { markerAt } from '../../src/lib/records/record.ts'

/** A gap needs a segment for every 2^31 offsets, and the checksum does not protect a base offset. */
const GAP_MAX = 2 ** 40

/** Like `checkReplicated`, but for batches that no broker of this cluster has accepted yet. */
export function checkCopied(bytes: Uint8Array, logEndOffset: number, isEmpty: boolean): Err | undefined {
  let next = logEndOffset
  for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
    const wrong = checkBatch(bytes, at, bytes.length) ?? markerFault(bytes, at)
    if (wrong !== undefined) return err('CORRUPT_MESSAGE', `the source's batch at offset ${next} is corrupt: ${wrong}`)
    if (batchBytes(bytes, at) > STORED_BATCH_BYTES_MAX) {
      return err(
        'MESSAGE_TOO_LARGE',
        `the source's batch at offset ${next} has ${batchBytes(bytes, at)} bytes; the limit is ${STORED_BATCH_BYTES_MAX}`
      )
    }
    const misplaced = checkGap(next, at === 0 && isEmpty ? offsetWithin(bytes, at, next) : baseOffset(bytes, at))
    if (misplaced !== undefined) return misplaced
    next = lastOffset(bytes, at) + 1
  }
  return undefined
}

/** Returns an error unless a copy that ends at `end` can continue at `offset`. */
function checkGap(end: number, offset: number): Err | undefined {
  if (offset >= end && offset - end <= GAP_MAX) return undefined
  const relation = offset < end ? 'before' : `more than ${GAP_MAX} offsets after`
  return err('OFFSET_OUT_OF_RANGE', `the source continues at offset ${offset}, ${relation} the end of the copy, ${end}`)
}

/** Every replica and every recovery decodes the markers, so an invalid or expensive one must never be stored. */
function markerFault(bytes: Uint8Array, at: number): string | undefined {
  if (!isControl(bytes, at)) return undefined
  if (codecOf(bytes, at) !== 0) return 'a control batch must not be compressed'
  try {
    markerAt(bytes, at)
    return undefined
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    return error.message
  }
}
