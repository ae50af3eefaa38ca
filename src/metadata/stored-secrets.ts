// Finds the secrets of mirrors in encoded metadata, without decoding the other records.

import { ByteReader } from '../base/bytes.ts'
import { decodeRecord, kindNumber, MetadataCodecError } from './codec.ts'
import { hasSecrets } from './mirror.ts'
import type { MirrorRecord } from './records.ts'
import { SNAPSHOT_HEADER_BYTES } from './snapshot.ts'

/** `data` is that of a Raft entry or snapshot. A mirror that cannot be decoded counts as having a secret. */
export function hasSecret(data: Uint8Array, kind: 'entry' | 'snapshot'): boolean {
  const from = new ByteReader(kind === 'entry' ? data : data.subarray(SNAPSHOT_HEADER_BYTES))
  const mirror = kindNumber('mirror')
  try {
    while (from.fault === undefined && from.remaining > 0) {
      const record = from.bytes(from.uvarint())
      if (record[0] === mirror && hasSecrets(decodeRecord(record) as MirrorRecord)) return true
    }
    return false
  } catch (error) {
    if (!(error instanceof MetadataCodecError)) throw error
    return true
  }
}
