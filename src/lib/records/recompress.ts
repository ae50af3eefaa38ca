// Recompresses the records of a batch, for topics whose compression.type differs from the producer's codec.

import { attributes, BATCH_HEADER_BYTES, CODEC_MASK, headerOf, writeBatchHeader } from './batch.ts'
import { compressRecords } from './builder.ts'
import type { CompressionCodec } from './compression.ts'
import { cursorOver } from './record.ts'

/** Returns the batch in `bytes` with its records compressed by `codec`. Throws WeirError if decompression fails. */
export function recompressBatch(bytes: Uint8Array, codec: CompressionCodec, level?: number): Uint8Array {
  const cursor = cursorOver(bytes, 0)
  const records = cursor.bytes.subarray(cursor.at, cursor.end)
  const plain = Buffer.allocUnsafe(BATCH_HEADER_BYTES + records.length)
  plain.set(records, BATCH_HEADER_BYTES)
  const batch = compressRecords(plain, codec, level)
  writeBatchHeader(batch, 0, {
    ...headerOf(bytes, 0),
    batchBytes: batch.length,
    attributes: (attributes(bytes) & ~CODEC_MASK) | codec.id
  })
  return batch
}
