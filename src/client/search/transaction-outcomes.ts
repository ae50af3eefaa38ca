// Determines whether the transactional records that a `read_uncommitted` search found were committed or aborted.
//
// A fetch response does not say so. The records are therefore fetched again with `read_committed`, which omits the
// aborted batches and stops at the last stable offset.

import { baseOffset, lastOffset } from '../../lib/records/batch.ts'
import { batchesIn } from '../../lib/records/record.ts'
import type { FetchResult } from '../../lib/rpc/messages.ts'
import type { SearchSession } from './search-session.ts'
import type { FoundRecord } from './search-types.ts'

const READ_COMMITTED = 1
const FETCH_BYTES = 64 * 1024

/** Returns the records in the same order, with `'pending'` replaced by the outcome wherever there is one. */
export async function withOutcomes(session: SearchSession, records: readonly FoundRecord[]): Promise<FoundRecord[]> {
  const outcomes = new Map<FoundRecord, 'committed' | 'aborted'>()
  const pending = records
    .filter(({ transaction }) => transaction === 'pending')
    .sort((a, b) => a.partition - b.partition || a.offset - b.offset)
  let fetched: FetchResult | undefined
  let blockedPartition = -1
  for (const record of pending) {
    const { offset, partition } = record
    if (partition === blockedPartition) continue
    if (fetched?.partition !== partition || offset >= fetched.nextOffset) {
      await session.pause()
      fetched = (await session.fetch([{ partition, fetchOffset: offset, fetchBytes: FETCH_BYTES }], READ_COMMITTED))[0]
    }
    if (fetched === undefined || offset >= fetched.nextOffset) blockedPartition = partition
    else outcomes.set(record, hasOffset(fetched.batches, offset) ? 'committed' : 'aborted')
  }
  return records.map((record) => {
    const transaction = outcomes.get(record)
    return transaction === undefined ? record : { ...record, transaction }
  })
}

function hasOffset(bytes: Uint8Array, offset: number): boolean {
  for (const at of batchesIn(bytes)) if (lastOffset(bytes, at) >= offset) return baseOffset(bytes, at) <= offset
  return false
}
