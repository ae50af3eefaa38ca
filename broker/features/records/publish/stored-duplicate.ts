// Confirms that a published batch whose sequence numbers are already in the log has the same records as the stored one.
// The sequence numbers hold only a 31-bit checksum of the request, so two requests can share them.

import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { baseOffset, codecOf, recordCount } from '../../../../src/lib/records/batch.ts'
import { RecordWalker } from '../../../../src/lib/records/record.ts'
import { readPartition, type ReadDependencies, type ReadPosition } from '../../../replica/fetch/partition-read.ts'
import { compressionFault } from '../../../replica/produce/batch-recompression.ts'
import { staleToken } from './producer-token.ts'

/**
 * `at` is the position of the stored batch, which must be committed. Records that compaction or retention has removed
 * cannot be compared. Nor can timestamps, because each attempt assigns its own. The checksum covers both.
 */
export async function checkSameAsStored(
  deps: ReadDependencies,
  at: ReadPosition,
  batch: Uint8Array
): Promise<Fault | undefined> {
  const logStart = deps.replicas.partition(at.topicId ?? '', at.partition)?.log.logStartOffset ?? 0
  const offset = Math.max(at.offset, logStart)
  if (offset >= at.offset + recordCount(batch)) return undefined
  const read = await readPartition(
    deps,
    { ...at, offset },
    { reader: NODE, scope: 'leader', isolation: 'uncommitted', maxBytes: 0, atLeastOneBatch: true, borrows: false }
  )
  let [stored] = read.parts
  if (stored === undefined) {
    const reason = read.fault?.message ?? 'they are not readable yet'
    return fault('KAFKA_STORAGE_ERROR', `failed to compare a repeated request with its stored records: ${reason}`)
  }
  if (baseOffset(stored) !== at.offset || recordCount(stored) === 0) return undefined
  try {
    if (codecOf(stored) !== 0) stored = await deps.replicas.recompress(stored, 'none')
  } catch (error) {
    return compressionFault(error)
  }
  return containsRecords(batch, stored) ? undefined : staleToken(at.topic, at.partition)
}

/** Returns true if each record of `stored` is at the same position in `sent`. */
function containsRecords(sent: Uint8Array, stored: Uint8Array): boolean {
  const ours = new RecordWalker(sent, 0)
  const theirs = new RecordWalker(stored, 0)
  const shift = baseOffset(stored) - baseOffset(sent)
  while (theirs.next()) {
    do {
      if (!ours.next()) return false
    } while (ours.offset + shift < theirs.offset)
    if (Buffer.compare(ours.content, theirs.content) !== 0) return false
  }
  return true
}
