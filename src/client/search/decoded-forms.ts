// Converts a decoder's results to the forms that filters test and that searches return.

import type { DecodedRecord, DecodeResult, EncodedRecord, FoundPart } from '../schema/decoder-types.ts'
import type { FoundRecord } from './search-types.ts'

/** A record whose key and value are JSON text if they were decoded. */
export interface FilteredRecord extends EncodedRecord {
  readonly decoded?: DecodedRecord
  readonly storedKey?: Uint8Array | null
}

export function filteredForm(record: EncodedRecord, decoded: DecodedRecord): FilteredRecord {
  const { key, value } = decoded
  return {
    key: key.status === 'decoded' ? Buffer.from(key.json) : record.key,
    value: value.status === 'decoded' ? Buffer.from(value.json) : record.value,
    headers: record.headers,
    decoded,
    storedKey: record.key
  }
}

export function foundParts(
  { key, value }: DecodedRecord,
  maxBytes: number
): Pick<FoundRecord, 'decodedKey' | 'decodedValue'> {
  return {
    ...(key.status !== 'plain' && { decodedKey: foundPart(key, maxBytes) }),
    ...(value.status !== 'plain' && { decodedValue: foundPart(value, maxBytes) })
  }
}

function foundPart(part: Exclude<DecodeResult, { status: 'plain' }>, maxBytes: number): FoundPart {
  if (part.status === 'failed') return part
  const { json, value: _value, ...schema } = part
  const jsonBytes = Buffer.byteLength(json)
  return {
    ...schema,
    json: jsonBytes <= maxBytes ? json : truncate(json, maxBytes),
    jsonBytes
  }
}

/** Keeps whole characters. Unlike a slice, the result does not keep the whole text in memory. */
function truncate(text: string, maxBytes: number): string {
  const bytes = Buffer.allocUnsafe(maxBytes)
  return bytes.toString('utf8', 0, bytes.write(text))
}

/** Tests the byte fields of a decoded key or value, which its JSON form has only as base64. */
export function hasByteField(part: DecodeResult | undefined, test: (bytes: Uint8Array) => boolean): boolean {
  const visit = (value: unknown): boolean => {
    if (ArrayBuffer.isView(value)) return test(value as Uint8Array)
    return typeof value === 'object' && value !== null && Object.values(value).some(visit)
  }
  return part?.status === 'decoded' && visit(part.value)
}
