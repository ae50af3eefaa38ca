// Kafka's producer snapshot, version 1: the last batches of every idempotent producer of a partition, before the offset
// in the file's name.

import { ByteReader, ByteWriter } from '../base/bytes.ts'
import { crc32c } from '../records/crc32c.ts'

const VERSION = 1
/** Version and checksum, which the checksum does not cover. */
const PREFIX_BYTES = 6
const ENTRY_BYTES = 46

/** One batch of a producer. Kafka writes only the last one of each, and reads the last one of several. */
export interface ProducerEntry {
  readonly producerId: number
  readonly producerEpoch: number
  /** -1 = no batch in this epoch. */
  readonly lastSequence: number
  readonly lastOffset: number
  /** Number of records minus one. */
  readonly offsetDelta: number
  /** Largest timestamp of the batch, ms since the Unix epoch. */
  readonly timestamp: number
  /** That of the coordinator which ended the last transaction; `NO_COORDINATOR_EPOCH` = none did. */
  readonly coordinatorEpoch: number
  /** -1 = no open transaction. */
  readonly currentTxnFirstOffset: number
}

export const NO_COORDINATOR_EPOCH = -1

/** The caller owns the bytes. */
export function encodeProducers(entries: readonly ProducerEntry[]): Uint8Array {
  const writer = new ByteWriter(PREFIX_BYTES + 4 + entries.length * ENTRY_BYTES)
  writer.int16(VERSION)
  writer.int32(0)
  writer.int32(entries.length)
  for (const entry of entries) {
    writer.int64(entry.producerId)
    writer.int16(entry.producerEpoch)
    writer.int32(entry.lastSequence)
    writer.int64(entry.lastOffset)
    writer.int32(entry.offsetDelta)
    writer.int64(entry.timestamp)
    writer.int32(entry.coordinatorEpoch)
    writer.int64(entry.currentTxnFirstOffset)
  }
  const bytes = writer.finish()
  writer.patchInt32(2, crc32c(bytes.subarray(PREFIX_BYTES)))
  return bytes
}

/** `problem` says what is wrong with the file. The entries are then those that could be read. */
export function decodeProducers(bytes: Uint8Array): {
  readonly entries: readonly ProducerEntry[]
  readonly problem: string | undefined
} {
  const reader = new ByteReader(bytes)
  const version = reader.int16()
  const crc = reader.uint32()
  const entries: ProducerEntry[] = []
  if (reader.fault !== undefined) return { entries, problem: reader.fault }
  if (version !== VERSION) return { entries, problem: `version ${version}, only ${VERSION} is supported` }
  const count = reader.count(reader.int32(), ENTRY_BYTES)
  while (entries.length < count) {
    const entry = {
      producerId: reader.int64(),
      producerEpoch: reader.int16(),
      lastSequence: reader.int32(),
      lastOffset: reader.int64(),
      offsetDelta: reader.int32(),
      timestamp: reader.int64(),
      coordinatorEpoch: reader.int32(),
      currentTxnFirstOffset: reader.int64()
    }
    if (reader.fault !== undefined) break
    entries.push(entry)
  }
  const computed = crc32c(bytes.subarray(PREFIX_BYTES))
  if (crc !== computed) {
    return { entries, problem: `CRC-32C is ${computed.toString(16)}, the header says ${crc.toString(16)}` }
  }
  if (reader.fault === undefined && reader.remaining > 0) reader.fail(`${reader.remaining} bytes too many`)
  return { entries, problem: reader.fault }
}
