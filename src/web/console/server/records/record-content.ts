// Converts the key, the value and the headers of a record or a job to their JSON form.

import type { FoundPart } from '../../../../client/schema/decoder-types.ts'
import type { FoundRecord, JobContent } from '../../../../client/types.ts'
import type { Bytes, RecordContent } from '../../api/records.ts'

/** The size to which each part is truncated in a list, and in the view of one record. */
export const LISTED_BYTES = 2 * 1024
export const DETAIL_BYTES = 128 * 1024

export function contentOf(record: JobContent & Pick<FoundRecord, 'decodedKey' | 'decodedValue'>): RecordContent {
  const { decodedKey, decodedValue, headers, headersTruncated, key, keyBytes, timestamp, value, valueBytes } = record
  return {
    timestamp,
    key: bytesOf(key, keyBytes, decodedKey),
    value: bytesOf(value, valueBytes, decodedValue),
    headers: headers.map((header) => ({ key: header.key, value: bytesOf(header.value, header.value?.length ?? 0) })),
    headersTruncated,
    truncated:
      headersTruncated || isTruncated(key, keyBytes, decodedKey) || isTruncated(value, valueBytes, decodedValue)
  }
}

function bytesOf(bytes: Uint8Array | null, size: number, decoded?: FoundPart): Bytes | null {
  return bytes === null ? null : { base64: Buffer.from(bytes).toString('base64'), size, decoded }
}

function isTruncated(bytes: Uint8Array | null, size: number, decoded: FoundPart | undefined): boolean {
  return (
    size > (bytes?.length ?? 0) ||
    (decoded?.status === 'decoded' && decoded.jsonBytes > Buffer.byteLength(decoded.json))
  )
}
