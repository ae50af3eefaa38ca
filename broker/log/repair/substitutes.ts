// Builds the *substitutes* for offsets that no replica can supply: padding, and markers for the transactions that may
// have ended there. They are ordinary batches, so that clients, followers and uploads need no knowledge of the loss.

import { buildControlBatch, type MarkerOptions } from '../../../src/lib/records/builder.ts'
import { PADDING_OFFSETS_MAX, paddingBatch } from '../../../src/lib/records/padding.ts'
import type { LeaderEpochs } from '../leader-epochs.ts'

export interface LostRange {
  readonly fromOffset: number
  /** The offset after the last lost one. */
  readonly toOffset: number
}

export type SubstituteMarker = Pick<MarkerOptions, 'coordinatorEpoch' | 'producerEpoch' | 'producerId' | 'type'>

export interface Substitution extends LostRange {
  /** At most one marker per offset. */
  readonly markers: SubstituteMarker[]
}

/** Every leader epoch starts with a batch of its own, because followers derive the epochs from the batches. */
export function buildSubstitutes(
  { fromOffset, markers, toOffset }: Substitution,
  epochs: Pick<LeaderEpochs, 'entries' | 'epochAt'>
): Uint8Array {
  const batches = markers.map((marker, index) => {
    const baseOffset = fromOffset + index
    return buildControlBatch({ ...marker, baseOffset, leaderEpoch: epochs.epochAt(baseOffset), timestamp: -1 })
  })
  for (let offset = fromOffset + markers.length; offset < toOffset;) {
    const epochEnd = epochs.entries.find(({ startOffset }) => startOffset > offset)?.startOffset ?? Infinity
    const end = Math.min(toOffset, epochEnd, offset + PADDING_OFFSETS_MAX)
    batches.push(paddingBatch(offset, end, epochs.epochAt(offset), true))
    offset = end
  }
  return Buffer.concat(batches)
}
