// Decodes one partition of a Fetch response in the same way as Kafka's Java consumer. It uses only the information in
// the response: the list of aborted transactions and the transaction markers.

import {
  BATCH_HEADER_BYTES,
  batchBytes,
  checkBatch,
  isControl,
  isTransactional,
  lastOffset,
  partitionLeaderEpoch,
  producerId,
  recordCount
} from '../../../../src/lib/records/batch.ts'
import { markerAt, recordsOf, type StoredRecord } from '../../../../src/lib/records/record.ts'

export interface AbortedEntry {
  readonly producerId: number
  readonly firstOffset: number
}

/** Pass undefined as `aborted` for a `read_uncommitted` consumer. Throws in the same cases as the Java consumer. */
export function applyFetchRules(
  bytes: Uint8Array,
  fetchOffset: number,
  aborted: readonly AbortedEntry[] | undefined
): { readonly records: readonly StoredRecord[]; readonly nextOffset: number; readonly lastEpoch: number } {
  const upcoming = (aborted ?? []).toSorted((one, other) => one.firstOffset - other.firstOffset)
  const abortedProducers = new Set<number>()
  const records: StoredRecord[] = []
  let nextOffset = fetchOffset
  let lastEpoch = -1
  // A response may end with a partial batch.
  const isWhole = (at: number) => at + BATCH_HEADER_BYTES <= bytes.length && at + batchBytes(bytes, at) <= bytes.length
  if (bytes.length > 0 && !isWhole(0)) throw new Error('a fetch response has bytes, but no complete batch')
  for (let at = 0; isWhole(at); at += batchBytes(bytes, at)) {
    const corruption = checkBatch(bytes, at, bytes.length)
    if (corruption !== undefined) throw new Error(`a fetched batch is corrupt: ${corruption}`)
    const producer = producerId(bytes, at)
    const last = lastOffset(bytes, at)
    while ((upcoming[0]?.firstOffset ?? Infinity) <= last) abortedProducers.add(upcoming.shift()!.producerId)
    if (isControl(bytes, at)) {
      if (recordCount(bytes, at) > 0 && markerAt(bytes, at)?.type === 'ABORT') abortedProducers.delete(producer)
    } else if (!isTransactional(bytes, at) || !abortedProducers.has(producer)) {
      for (const record of recordsOf(bytes, at)) {
        if (record.offset > (records.at(-1)?.offset ?? fetchOffset - 1)) records.push(record)
      }
    }
    // As in the Java consumer, a response that ends before the fetch offset moves the position backward.
    nextOffset = last + 1
    lastEpoch = partitionLeaderEpoch(bytes, at)
  }
  return { records, nextOffset, lastEpoch }
}
