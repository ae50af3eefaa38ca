// Validates the batches received from a leader before a follower writes any of them.

import { err, type Err } from '../../src/lib/base/error-code.ts'
import { baseOffset, batchBytes, checkBatch, lastOffset, offsetWithin } from '../../src/lib/records/batch.ts'
import { RELATIVE_OFFSET_MAX } from '../../src/lib/storage/index-format.ts'

/**
 * Returns an error if the batches are corrupt or cannot be appended at `logEndOffset`. If the log is empty, the first
 * batch may start before that offset.
 */
export function checkReplicated(bytes: Uint8Array, logEndOffset: number, isEmpty: boolean): Err | undefined {
  let next = logEndOffset
  for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
    const wrong = checkBatch(bytes, at, bytes.length)
    if (wrong !== undefined) return err('CORRUPT_MESSAGE', `replicated batch at offset ${next} is corrupt: ${wrong}`)
    const first = at === 0 && isEmpty ? offsetWithin(bytes, at, next) : baseOffset(bytes, at)
    if (first < next || lastOffset(bytes, at) - next > RELATIVE_OFFSET_MAX) {
      return err(
        'OFFSET_OUT_OF_RANGE',
        `replicated batch with offsets ${baseOffset(bytes, at)} to ${lastOffset(bytes, at)} cannot be ` +
          `appended at log end offset ${next}`
      )
    }
    next = lastOffset(bytes, at) + 1
  }
  return undefined
}
