// Finds the secrets of mirrors in encoded metadata, without decoding the other records.

import { ByteReader } from '../base/bytes.ts'
import { decodeRecord, kindNumber, MetadataCodecError } from './codec.ts'
import type { MirrorDefinition } from './mirror.ts'
import type { MirrorRecord } from './records.ts'
import { SNAPSHOT_HEADER_BYTES } from './snapshot.ts'

export function secretsOf({ registry, secrets }: MirrorDefinition): string[] {
  return [secrets, registry?.secrets ?? {}]
    .flatMap((all) => Object.values<string | readonly string[]>({ ...all }).flat())
    .filter(Boolean)
}

/** `data` is that of a Raft entry or snapshot. A mirror that cannot be decoded counts as having a secret. */
export function secretsIn(data: Uint8Array, kind: 'entry' | 'snapshot'): string[] {
  const found: string[] = []
  const from = new ByteReader(kind === 'entry' ? data : data.subarray(SNAPSHOT_HEADER_BYTES))
  const mirror = kindNumber('mirror')
  try {
    while (from.fault === undefined && from.remaining > 0) {
      const record = from.bytes(from.uvarint())
      if (record[0] !== mirror) continue
      const decoded = decodeRecord(record) as MirrorRecord
      found.push(...secretsOf(decoded))
      if (decoded.saslExtensions !== undefined) found.push(decoded.saslExtensions)
    }
    return found
  } catch (error) {
    if (!(error instanceof MetadataCodecError)) throw error
    return [...found, 'unreadable']
  }
}
