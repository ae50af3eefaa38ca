// Hides the records of aborted transactions from `read_committed` consumers. For gRPC clients, the broker removes the
// records. Kafka clients get a list of aborted transactions and remove the records themselves.

import { baseOffset, batchBytes, recordCount } from '../../../src/lib/records/batch.ts'
import { batchesIn } from '../../../src/lib/records/record.ts'
import type { AbortedTransaction } from '../../../src/lib/storage/aborted-index.ts'
import { AbortedBatches } from '../../log/compaction/aborted-batches.ts'

/** Returns views of `parts` that leave out the aborted batches. Each part must consist of whole batches, in order. */
export function withoutAborted(
  parts: readonly Uint8Array[],
  aborted: readonly AbortedTransaction[]
): readonly Uint8Array[] {
  if (aborted.length === 0) return parts
  const batches = new AbortedBatches(aborted)
  const kept: Uint8Array[] = []
  for (const part of parts) {
    /** The start of the current run of retained batches, which has not been added to `kept` yet. */
    let from = 0
    for (const at of batchesIn(part)) {
      if (!batches.has(part, at)) continue
      if (at > from) kept.push(part.subarray(from, at))
      from = at + batchBytes(part, at)
    }
    if (from < part.length) kept.push(part.subarray(from))
  }
  return kept
}

/**
 * Returns the aborted transactions that have a record or a marker in `parts`, in order of appearance.
 *
 * A Kafka client drops the records of a listed producer up to that producer's next abort marker. The list must
 * therefore omit a transaction if compaction has removed its marker. The transaction index of a log in format v2 may
 * still contain such transactions. The kafkajs client depends on the order of the list, and `@platformatic/kafka`
 * throws on an abort marker whose producer is not listed.
 */
export function abortedIn(
  parts: readonly Uint8Array[],
  aborted: readonly AbortedTransaction[]
): readonly AbortedTransaction[] {
  if (aborted.length === 0) return aborted
  const batches = new AbortedBatches(aborted)
  const byMarker = new Map(aborted.map((transaction) => [transaction.lastOffset, transaction]))
  const found = new Set<AbortedTransaction>()
  for (const part of parts) {
    for (const at of batchesIn(part)) {
      const transaction = batches.find(part, at) ?? byMarker.get(baseOffset(part, at))
      if (transaction !== undefined && recordCount(part, at) > 0) found.add(transaction)
    }
  }
  return [...found]
}
