// The file that `weir quorum backup` writes: a header, followed by the metadata records that rebuild the cluster's
// metadata. The header has one checksum for itself and one for the records. The magic number and the version keep their
// positions in every version, so that a release can tell a newer format from a corrupt file.

import { err, ok, type Result } from '../base/error-code.ts'
import { readInt32, readInt64, writeInt32, writeInt64 } from '../base/int64.ts'
import { isSealed, seal } from '../records/crc32c.ts'

/** "WBAK" in ASCII. */
const MAGIC = 0x5742414b
const VERSION = 1
const HEADER_BYTES = 52
const HEADER_CRC_AT = HEADER_BYTES - 4
const USE_ANOTHER = 'use another copy of the file, or an older backup'

export interface BackupFile {
  readonly featureLevel: number
  /** The metadata offset of the last change that the backup includes. */
  readonly offset: number
  /** The Raft term in which the backup was taken. */
  readonly term: number
  /** The time of the backup on the active controller's clock, in milliseconds since the Unix epoch. */
  readonly createdMs: number
  /** The metadata records, as packed by `joinRecords`. */
  readonly records: Uint8Array
}

export function encodeBackupFile({ createdMs, featureLevel, offset, records, term }: BackupFile): Uint8Array {
  const bytes = new Uint8Array(HEADER_BYTES + records.length)
  writeInt32(bytes, MAGIC, 0)
  writeInt32(bytes, VERSION, 4)
  writeInt32(bytes, featureLevel, 8)
  writeInt64(bytes, offset, 12)
  writeInt64(bytes, term, 20)
  writeInt64(bytes, createdMs, 28)
  writeInt64(bytes, records.length, 36)
  seal(bytes, 44, records)
  seal(bytes, HEADER_CRC_AT, bytes.subarray(0, HEADER_CRC_AT))
  bytes.set(records, HEADER_BYTES)
  return bytes
}

/** Verifies and decodes a backup file. `records` is a view of `bytes`. Errors refer to the file as `name`. */
export function decodeBackupFile(bytes: Uint8Array, name: string): Result<BackupFile> {
  const corrupt = (problem: string) => err('CORRUPT_MESSAGE', `${name} is ${problem}`, USE_ANOTHER)
  if (bytes.length >= 4 && readInt32(bytes, 0) !== MAGIC) {
    const isGzip = bytes[0] === 0x1f && bytes[1] === 0x8b
    const hint = isGzip
      ? 'it is compressed: pipe it through gunzip, and pass `--from -`'
      : 'specify a file written by `weir quorum backup`'
    return err('INVALID_REQUEST', `${name} is not a quorum backup`, hint)
  }
  if (bytes.length >= 8 && readInt32(bytes, 4) !== VERSION) {
    return err(
      'UNSUPPORTED_VERSION',
      `${name} has format version ${readInt32(bytes, 4)}, but this release supports only version ${VERSION}`,
      'use the release that wrote the backup, or a later one'
    )
  }
  if (bytes.length < HEADER_BYTES) {
    return corrupt(`truncated: it has ${bytes.length} bytes, but its header alone needs ${HEADER_BYTES}`)
  }
  if (!isSealed(bytes, HEADER_CRC_AT, bytes.subarray(0, HEADER_CRC_AT))) {
    return corrupt('corrupt: the checksum of its header does not match')
  }
  const size = HEADER_BYTES + readInt64(bytes, 36)
  if (bytes.length !== size) {
    return corrupt(`${bytes.length < size ? 'truncated' : 'corrupt'}: it has ${bytes.length} bytes, expected ${size}`)
  }
  const records = bytes.subarray(HEADER_BYTES)
  if (!isSealed(bytes, 44, records)) return corrupt('corrupt: the checksum of its records does not match')
  return ok({
    featureLevel: readInt32(bytes, 8),
    offset: readInt64(bytes, 12),
    term: readInt64(bytes, 20),
    createdMs: readInt64(bytes, 28),
    records
  })
}
