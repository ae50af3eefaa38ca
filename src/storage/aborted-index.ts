// Kafka's .txnindex: the aborted transactions whose markers are in a segment, in the order of the markers.

import { ByteReader, ByteWriter } from '../base/bytes.ts'

const VERSION = 0
const ENTRY_BYTES = 34

export interface AbortedTransaction {
  readonly producerId: number
  /** Of its first record in the partition. */
  readonly firstOffset: number
  /** Of its marker. */
  readonly lastOffset: number
  /** End of what readers of committed records get once the marker is replicated: later entries begin there or later. */
  readonly lastStableOffset: number
}

/** The caller owns the bytes. */
export function encodeAborted(entries: readonly AbortedTransaction[]): Uint8Array {
  const writer = new ByteWriter(entries.length * ENTRY_BYTES)
  for (const { firstOffset, lastOffset, lastStableOffset, producerId } of entries) {
    writer.int16(VERSION)
    for (const value of [producerId, firstOffset, lastOffset, lastStableOffset]) writer.int64(value)
  }
  return writer.finish()
}

/** `problem` says what is wrong with the file. The entries are then those before it. */
export function decodeAborted(bytes: Uint8Array): {
  readonly entries: readonly AbortedTransaction[]
  readonly problem: string | undefined
} {
  const reader = new ByteReader(bytes)
  const entries: AbortedTransaction[] = []
  while (reader.remaining > 0 && reader.fault === undefined) {
    const version = reader.int16()
    if (version !== VERSION) reader.fail(`version ${version}, only ${VERSION} is supported`)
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
