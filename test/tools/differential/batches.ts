// Decodes and rewrites the record batches in requests and responses, so that they can be compared and printed.

import * as batch from '../../../src/lib/records/batch.ts'
import { codecById } from '../../../src/lib/records/compression.ts'
import { recordsOf } from '../../../src/lib/records/record.ts'
import type { Struct } from './script.ts'

/** Decodes every complete batch. A fetch response may end with a partial batch, which clients ignore. */
export function decodeBatches(bytes: Uint8Array): Struct[] {
  return wholeBatches(bytes).map((at) => {
    const { baseOffset, lastOffsetDelta, leaderEpoch, producerId, producerEpoch, baseSequence, maxTimestamp } =
      batch.headerOf(bytes, at)
    const isControl = batch.isControl(bytes, at)
    return {
      baseOffset,
      lastOffsetDelta,
      leaderEpoch,
      producerId,
      producerEpoch,
      baseSequence,
      maxTimestamp,
      isControl,
      isTransactional: batch.isTransactional(bytes, at),
      timestampType: batch.timestampType(bytes, at),
      codec: codecById(batch.codecOf(bytes, at))?.name,
      defect: batch.checkBatch(bytes, at, bytes.length),
      // Ignore the value of a transaction marker. It holds the coordinator's epoch, which no client reads.
      contents: contentsOf(bytes, at).map((record) => (isControl ? { ...record, value: null } : record))
    }
  })
}

/** Returns a copy of the batches with their producer ids replaced. An invalid checksum stays invalid. */
export function withProducerIds(bytes: Uint8Array, replace: (producerId: number) => number): Uint8Array {
  const copy = Uint8Array.from(bytes)
  for (const at of wholeBatches(bytes)) {
    const header = batch.headerOf(bytes, at)
    const producerId = replace(header.producerId)
    if (producerId === header.producerId || batch.magic(bytes, at) !== batch.BATCH_MAGIC) continue
    batch.seal(copy, at)
    const isSealed = batch.crcOf(copy, at) === batch.crcOf(bytes, at)
    batch.writeBatchHeader(copy, at, { ...header, producerId })
    if (!isSealed) copy.set(bytes.subarray(at, at + CRC_END), at)
  }
  return copy
}

/** The size of the batch header up to the end of the checksum, in bytes. */
const CRC_END = 21

function wholeBatches(bytes: Uint8Array): number[] {
  const positions: number[] = []
  for (let at = 0; at + batch.BATCH_HEADER_BYTES <= bytes.length; at += batch.batchBytes(bytes, at)) {
    const size = batch.batchBytes(bytes, at)
    if (size < batch.BATCH_HEADER_BYTES || at + size > bytes.length) break
    positions.push(at)
  }
  return positions
}

function contentsOf(bytes: Uint8Array, at: number): Struct[] {
  try {
    return [...recordsOf(bytes, at)].map((record) => ({ ...record }))
  } catch (error) {
    return [{ defect: (error as Error).message }]
  }
}
