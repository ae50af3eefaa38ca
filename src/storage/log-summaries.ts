// The file in which a clean shutdown sums up all logs of a data directory, so that the next start reads none of their
// directories. It holds nothing that the files of the logs do not: without it a start only takes longer.
//
//   CRC-32C of the rest, version (int16), broker epoch (int64), then the logs up to the end of the file

import { ByteReader, ByteWriter } from '../base/bytes.ts'
import { crc32c } from '../records/crc32c.ts'
import type { EpochStart } from './checkpoint-format.ts'

const VERSION = 1
const CRC_BYTES = 4
const SEGMENT_FIELDS = [
  'baseOffset',
  'nextOffset',
  'sizeBytes',
  'indexBytes',
  'timeIndexBytes',
  'bytesSinceIndexEntry',
  'firstTimestamp',
  'largestTimestamp',
  'offsetOfLargestTimestamp',
  'emptiedTimestamp'
] as const

export type SegmentSummary = Readonly<Record<(typeof SEGMENT_FIELDS)[number], number>>

export interface LogSummary {
  readonly topicId: string
  readonly segments: readonly SegmentSummary[]
  readonly epochs: readonly EpochStart[]
  /** As in a producer snapshot at the log end. */
  readonly producers: Uint8Array
  /** As in the .txnindex files, one after the other. */
  readonly aborted: Uint8Array
}

/** `logs`: by the name of their directories. */
export function encodeSummaries(brokerEpoch: number, logs: Iterable<readonly [string, LogSummary]>): Uint8Array {
  const writer = new ByteWriter()
  writer.int32(0)
  writer.int16(VERSION)
  writer.int64(brokerEpoch)
  for (const [name, { aborted, epochs, producers, segments, topicId }] of logs) {
    writer.string(name)
    writer.string(topicId)
    writer.int32(segments.length)
    for (const segment of segments) for (const field of SEGMENT_FIELDS) writer.int64(segment[field])
    writer.int32(epochs.length)
    for (const { epoch, startOffset } of epochs) {
      writer.int32(epoch)
      writer.int64(startOffset)
    }
    for (const bytes of [producers, aborted]) {
      writer.int32(bytes.length)
      writer.bytes(bytes)
    }
  }
  const bytes = writer.finish()
  writer.patchInt32(0, crc32c(bytes.subarray(CRC_BYTES)))
  return bytes
}

/** The logs by the name of their directories, or why this is not what the process of `brokerEpoch` wrote. */
export function decodeSummaries(bytes: Uint8Array, brokerEpoch: number): Map<string, LogSummary> | string {
  const reader = new ByteReader(bytes)
  if (reader.uint32() !== crc32c(bytes.subarray(CRC_BYTES))) return 'its checksum is wrong'
  const version = reader.int16()
  if (version !== VERSION) return `version ${version}, only ${VERSION} is supported`
  const writtenIn = reader.int64()
  if (writtenIn !== brokerEpoch) return `it is of broker epoch ${writtenIn}, the last one was ${brokerEpoch}`
  const list = <T>(read: () => T) => Array.from({ length: reader.count(reader.int32(), 1) }, read)
  const logs = new Map<string, LogSummary>()
  while (reader.remaining > 0 && reader.fault === undefined) {
    logs.set(reader.string(), {
      topicId: reader.string(),
      segments: list(() => Object.fromEntries(SEGMENT_FIELDS.map((key) => [key, reader.int64()])) as SegmentSummary),
      epochs: list(() => ({ epoch: reader.int32(), startOffset: reader.int64() })),
      producers: reader.bytes(reader.int32()),
      aborted: reader.bytes(reader.int32())
    })
  }
  return reader.fault ?? logs
}
