// Converts the producer snapshot of another cluster, whose producer ids mean nothing in this one.

import { COPIED_COORDINATOR_EPOCH } from '../../../src/lib/records/record.ts'
import { decodeProducers, encodeProducers } from '../../../src/lib/storage/producer-snapshot.ts'

const COPIED = { lastSequence: -1, lastOffset: -1, offsetDelta: 0, coordinatorEpoch: COPIED_COORDINATOR_EPOCH }

/** Keeps only the open transactions, as `ProducerState` does for copied batches. */
export function toCopiedSnapshot(snapshot: Uint8Array): Uint8Array {
  const { entries, problem } = decodeProducers(snapshot)
  if (problem !== undefined) return snapshot
  const open = entries.filter(({ currentTxnFirstOffset }) => currentTxnFirstOffset >= 0)
  return encodeProducers([...new Map(open.map((entry) => [entry.producerId, { ...entry, ...COPIED }])).values()])
}
