// Kafka's producer snapshot format, version 1. A snapshot lists the latest batches of every idempotent producer of a
// partition, as of the offset in the file name.
//
// Weir adds notes, which are entries with the epoch -1. Releases before 0.6 skip them. The coordinator epoch of a note
// gives its kind:
//
//   Kind          Producer id  Last sequence  Last offset      Offset delta   Timestamp
//   ACTIVITY      -1           -1             -1               aheadSeconds   lastSeenMs
//   RANGE_START   firstId      -1             lastSeenMs       hasMarkers     firstTimestamp
//   RANGE_END     lastId       sequence       -1               epoch          lastTimestamp
//
// An activity note applies to all entries up to the next one.

import { ByteReader, ByteWriter } from '../base/bytes.ts'
import { crc32c, isSealed, seal } from '../records/crc32c.ts'

const VERSION = 1
/** The size of the version and checksum fields, which the checksum does not cover. */
const PREFIX_BYTES = 6
const CRC_AT = 2
const ENTRY_BYTES = 46
const NOTE_EPOCH = -1
const ACTIVITY = -101
const RANGE_START = -102
const RANGE_END = -103
const NOTE = { producerId: -1, producerEpoch: NOTE_EPOCH, lastSequence: -1, lastOffset: -1, currentTxnFirstOffset: -1 }

/** One batch of a producer. Kafka writes only one entry per producer, and uses the last entry if there are several. */
export interface ProducerEntry {
  readonly producerId: number
  readonly producerEpoch: number
  /** The last sequence number, or -1 if the producer has written no batch in this epoch. */
  readonly lastSequence: number
  readonly lastOffset: number
  /** The number of records minus one. */
  readonly offsetDelta: number
  /** The largest timestamp in the batch, in milliseconds since the Unix epoch. */
  readonly timestamp: number
  /** The coordinator epoch of the producer's last transaction marker, or `NO_COORDINATOR_EPOCH` if there is none. */
  readonly coordinatorEpoch: number
  /** The first offset of the producer's open transaction, or -1 if it has none. */
  readonly currentTxnFirstOffset: number
}

/** See the fields of `TrackedProducer`. */
export interface ProducerActivity {
  readonly lastSeenMs: number
  readonly aheadSeconds: number
}

/** Bounds for the evicted producers whose ids are in [firstId, lastId], and for their batches. */
export interface EvictedRange {
  readonly firstId: number
  readonly lastId: number
  /** The highest epoch, and the highest base sequence in that epoch. */
  readonly epoch: number
  readonly sequence: number
  /** The bounds of the timestamps that the producers gave their batches. */
  readonly firstTimestamp: number
  readonly lastTimestamp: number
  /** The latest time at which one of the producers was seen. */
  readonly lastSeenMs: number
  readonly hasMarkers: boolean
}

export function activityNote({ aheadSeconds, lastSeenMs }: ProducerActivity): ProducerEntry {
  return { ...NOTE, coordinatorEpoch: ACTIVITY, offsetDelta: aheadSeconds, timestamp: lastSeenMs }
}

export function rangeNotes(range: EvictedRange): ProducerEntry[] {
  const { epoch, firstId, firstTimestamp, hasMarkers, lastId, lastTimestamp, sequence } = range
  const start = { producerId: firstId, lastOffset: Math.ceil(range.lastSeenMs), offsetDelta: Number(hasMarkers) }
  const end = { producerId: lastId, lastSequence: sequence, offsetDelta: epoch }
  return [
    { ...NOTE, ...start, coordinatorEpoch: RANGE_START, timestamp: firstTimestamp },
    { ...NOTE, ...end, coordinatorEpoch: RANGE_END, timestamp: lastTimestamp }
  ]
}

export function isNote({ producerEpoch }: ProducerEntry): boolean {
  return producerEpoch === NOTE_EPOCH
}

/** Separates the notes from the entries of producers, whose activity is undefined in the snapshots of earlier releases. */
export function readNotes(
  entries: readonly ProducerEntry[],
  onProducer: (entry: ProducerEntry, activity: ProducerActivity | undefined) => void,
  onRange: (range: EvictedRange) => void
): void {
  let activity: ProducerActivity | undefined
  for (const [index, entry] of entries.entries()) {
    const start = entries[index - 1]
    if (!isNote(entry)) onProducer(entry, activity)
    else if (entry.coordinatorEpoch === ACTIVITY)
      activity = { lastSeenMs: entry.timestamp, aheadSeconds: entry.offsetDelta }
    else if (entry.coordinatorEpoch === RANGE_END && start?.coordinatorEpoch === RANGE_START) {
      onRange({
        firstId: start.producerId,
        lastId: entry.producerId,
        epoch: entry.offsetDelta,
        sequence: entry.lastSequence,
        firstTimestamp: start.timestamp,
        lastTimestamp: entry.timestamp,
        lastSeenMs: start.lastOffset,
        hasMarkers: start.offsetDelta !== 0
      })
    }
  }
}

/** Encodes a producer snapshot. The caller owns the returned bytes. */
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
  return seal(writer.finish(), CRC_AT)
}

/** Returns the checksum that is stored in a snapshot, without verifying it. */
export function snapshotChecksum(bytes: Uint8Array): number {
  return bytes.length < PREFIX_BYTES ? -1 : new ByteReader(bytes, CRC_AT).uint32()
}

/**
 * Decodes a producer snapshot. If it is invalid, `problem` gives the reason and `entries` holds the readable entries.
 */
export function decodeProducers(bytes: Uint8Array): {
  readonly entries: readonly ProducerEntry[]
  readonly problem: string | undefined
} {
  const reader = new ByteReader(bytes)
  const version = reader.int16()
  const crc = reader.uint32()
  const entries: ProducerEntry[] = []
  if (reader.fault !== undefined) return { entries, problem: reader.fault }
  if (version !== VERSION) return { entries, problem: `unsupported version ${version}, expected ${VERSION}` }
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
  if (!isSealed(bytes, CRC_AT)) {
    const computed = crc32c(bytes.subarray(PREFIX_BYTES))
    return { entries, problem: `CRC-32C mismatch: computed ${computed.toString(16)}, stored ${crc.toString(16)}` }
  }
  if (reader.fault === undefined && reader.remaining > 0) reader.fail(`found ${reader.remaining} trailing bytes`)
  return { entries, problem: reader.fault }
}
