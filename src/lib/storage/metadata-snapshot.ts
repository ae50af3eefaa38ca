// A controller's snapshot file consists of a header followed by the encoded cluster metadata (the image). The header
// identifies the last log entry that the image includes. It also holds one checksum for the header and one for the
// image.
//
// A version 2 file also stores the quorum's membership. It follows the header, prefixed with its length, and is covered
// by the length and the checksum of the image. Version 1 is written until the membership has changed.

import { readInt32, readInt64, writeInt32, writeInt64 } from '../base/int64.ts'
import { isSealed, seal } from '../records/crc32c.ts'
import { decodeMembership, encodeMembership, type StoredMembership } from './quorum-membership.ts'

const MAGIC = 0x57534e50
const VERSION = 1
const MEMBERSHIP_VERSION = 2
const LENGTH_BYTES = 4
export const SNAPSHOT_HEADER_BYTES = 40
const HEADER_CRC_AT = SNAPSHOT_HEADER_BYTES - 4

export interface MetadataSnapshot {
  /** The index and term of the last log entry included in the image. */
  readonly index: number
  readonly term: number
  /** The encoded image. */
  readonly data: Uint8Array
  readonly membership?: StoredMembership
}

/** Returns the parts of a snapshot file, in order. */
export function encodeSnapshotFile(snapshot: MetadataSnapshot): readonly Uint8Array[] {
  const { data, membership } = snapshot
  if (membership === undefined) return [encodeHeader(snapshot, VERSION), data]
  const encoded = encodeMembership(membership)
  const body = new Uint8Array(LENGTH_BYTES + encoded.length + data.length)
  writeInt32(body, encoded.length, 0)
  body.set(encoded, LENGTH_BYTES)
  body.set(data, LENGTH_BYTES + encoded.length)
  return [encodeHeader({ ...snapshot, data: body }, MEMBERSHIP_VERSION), body]
}

function encodeHeader({ index, term, data }: MetadataSnapshot, version: number): Uint8Array {
  const header = new Uint8Array(SNAPSHOT_HEADER_BYTES)
  writeInt32(header, MAGIC, 0)
  writeInt32(header, version, 4)
  writeInt64(header, index, 8)
  writeInt64(header, term, 16)
  writeInt64(header, data.length, 24)
  seal(header, 32, data)
  seal(header, HEADER_CRC_AT, header.subarray(0, HEADER_CRC_AT))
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
  if (!isSealed(bytes, HEADER_CRC_AT, bytes.subarray(0, HEADER_CRC_AT))) {
    return invalidHeader('has a corrupt header')
  }
  const version = readInt32(bytes, 4)
  if (readInt32(bytes, 0) !== MAGIC || (version !== VERSION && version !== MEMBERSHIP_VERSION))
    return invalidHeader(`is not a version ${VERSION} or ${MEMBERSHIP_VERSION} snapshot`)
  const dataBytes = readInt64(bytes, 24)
  const problem =
    data.length !== dataBytes
      ? `has ${data.length} data bytes, expected ${dataBytes}`
      : isSealed(bytes, 32, data)
        ? undefined
        : 'has corrupt data'
  const snapshot = { index: readInt64(bytes, 8), term: readInt64(bytes, 16), data, problem }
  if (version === VERSION || problem !== undefined) return snapshot
  const imageAt = LENGTH_BYTES + readInt32(data, 0)
  return {
    ...snapshot,
    data: data.subarray(imageAt),
    membership: decodeMembership(data.subarray(LENGTH_BYTES, imageAt))
  }
}
