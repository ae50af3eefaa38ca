// A controller's snapshot file consists of a header followed by the encoded cluster metadata (the image). The header
// identifies the last log entry that the image includes. It also holds one checksum for the header and one for the
// image.

import { readInt32, readInt64, readUint32, writeInt32, writeInt64 } from '../base/int64.ts'
import { crc32c } from '../records/crc32c.ts'

const MAGIC = 0x57534e50
const VERSION = 1
export const SNAPSHOT_HEADER_BYTES = 40
const HEADER_CRC_AT = SNAPSHOT_HEADER_BYTES - 4

export interface MetadataSnapshot {
  /** The index and term of the last log entry included in the image. */
  readonly index: number
  readonly term: number
  /** The encoded image. */
  readonly data: Uint8Array
}

export function encodeSnapshotHeader({ index, term, data }: MetadataSnapshot): Uint8Array {
  const header = new Uint8Array(SNAPSHOT_HEADER_BYTES)
  writeInt32(header, MAGIC, 0)
  writeInt32(header, VERSION, 4)
  writeInt64(header, index, 8)
  writeInt64(header, term, 16)
  writeInt64(header, data.length, 24)
  writeInt32(header, crc32c(data), 32)
  writeInt32(header, crc32c(header.subarray(0, HEADER_CRC_AT)), HEADER_CRC_AT)
  return header
}

/**
 * Decodes a snapshot file. `data` is a view of `bytes`. If the file is invalid, `problem` is a phrase that completes
 * the sentence "the file …". The index and term are -1 if the header is corrupt.
 */
export function decodeSnapshot(bytes: Uint8Array): MetadataSnapshot & { readonly problem: string | undefined } {
  const data = bytes.subarray(SNAPSHOT_HEADER_BYTES)
  const invalidHeader = (problem: string) => ({ index: -1, term: -1, data, problem })
  if (bytes.length < SNAPSHOT_HEADER_BYTES)
    return invalidHeader(`has ${bytes.length} bytes, which is too short for the header`)
  if (readUint32(bytes, HEADER_CRC_AT) !== crc32c(bytes.subarray(0, HEADER_CRC_AT))) {
    return invalidHeader('has a corrupt header')
  }
  if (readInt32(bytes, 0) !== MAGIC || readInt32(bytes, 4) !== VERSION)
    return invalidHeader(`is not a version ${VERSION} snapshot`)
  const dataBytes = readInt64(bytes, 24)
  const problem =
    data.length !== dataBytes
      ? `has ${data.length} data bytes, expected ${dataBytes}`
      : readUint32(bytes, 32) === crc32c(data)
        ? undefined
        : 'has corrupt data'
  return { index: readInt64(bytes, 8), term: readInt64(bytes, 16), data, problem }
}
