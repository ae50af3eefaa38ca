// Kafka's .txnindex file format. The file has one entry for each transaction abort marker in a segment, in offset
// order.

import { ByteReader, ByteWriter } from '../base/bytes.ts'

const VERSION = 0
export const ABORTED_ENTRY_BYTES = 34

export interface AbortedTransaction {
  readonly producerId: number
  /** The offset of the transaction's first record in the partition. */
  readonly firstOffset: number
  /** The offset of the abort marker. */
  readonly lastOffset: number
  /** The last stable offset after the marker. The transactions of all later entries start at or after this offset. */
  readonly lastStableOffset: number
}

/** Encodes a .txnindex file. The caller owns the returned bytes. */
export function encodeAborted(entries: readonly AbortedTransaction[]): Uint8Array {
  const writer = new ByteWriter(entries.length * ABORTED_ENTRY_BYTES)
  for (const { firstOffset, lastOffset, lastStableOffset, producerId } of entries) {
    writer.int16(VERSION)
    for (const value of [producerId, firstOffset, lastOffset, lastStableOffset]) writer.int64(value)
  }
  return writer.finish()
}

/**
 * Decodes a .txnindex file. If the file is invalid, `problem` gives the reason and `entries` holds the valid prefix.
 */
export function decodeAborted(bytes: Uint8Array): {
  readonly entries: readonly AbortedTransaction[]
  readonly problem: string | undefined
} {
  const reader = new ByteReader(bytes)
  const entries: AbortedTransaction[] = []
  while (reader.remaining > 0 && reader.fault === undefined) {
    const version = reader.int16()
    if (version !== VERSION) reader.fail(`unsupported version ${version}, expected ${VERSION}`)
    const entry = {
      producerId: reader.int64(),
      firstOffset: reader.int64(),
      lastOffset: reader.int64(),
      lastStableOffset: reader.int64()
    }
    if (reader.fault === undefined) entries.push(entry)
  }
  return { entries, problem: reader.fault }
}
