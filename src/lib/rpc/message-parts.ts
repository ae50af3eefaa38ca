// Encodes messages without copying their large `bytes` fields. Each such field is returned as a separate buffer.

import protobuf from 'protobufjs'

import { codecOf, type Codec } from './codec.ts'
import type { WithEncodedRecords } from './record-encoder.ts'

const LENGTH_DELIMITED = 2
const EMPTY = new Uint8Array(0)

type MessageFields = Readonly<Record<string, unknown>> & WithEncodedRecords

/**
 * A message with less record data than this is encoded by the general-purpose encoder, which is faster at that size.
 */
export const BULK_BYTES = 16 * 1024

/**
 * Wraps `codec`, the general-purpose codec of `type`, so that large byte fields are copied once instead of three times.
 * `items` names a repeated field, and `bulk` names the large byte field in each of its elements.
 */
export function bulkCodecOf(codec: Codec, type: protobuf.Type, items: string, bulk: string): Codec {
  const parts = partsEncoder(type, items, bulk)
  return {
    ...codec,
    encode: (message) => {
      const fields = message as MessageFields
      const bytes = (fields[items] as readonly MessageFields[]).reduce(
        (sum, one) => sum + ((one[bulk] as Uint8Array | undefined)?.length ?? 0) + (one.encodedRecords?.length ?? 0),
        0
      )
      return bytes < BULK_BYTES ? codec.encode(message) : Buffer.concat(parts(fields))
    }
  }
}

/**
 * Returns an encoder for messages of `type` that does not copy their bulk data. The `items` argument is the name of a
 * repeated field. The `bulk` argument is the name of the field that holds the data in each item. The concatenated parts
 * equal the output of `codecOf`, except for field order. An item's `encodedRecords` are not copied either.
 */
export function partsEncoder(
  type: protobuf.Type,
  items: string,
  bulk: string
): (message: MessageFields) => Uint8Array[] {
  const itemsField = type.fields[items]!.resolve()
  const itemType = itemsField.resolvedType as protobuf.Type
  const bulkField = itemType.fields[bulk]!
  const whole = codecOf(type)
  const item = codecOf(itemType)
  const head = (field: protobuf.Field, length: number) =>
    protobuf.Writer.create()
      .uint32((field.id << 3) | LENGTH_DELIMITED)
      .uint32(length)
      .finish()
  return (message) => {
    const parts = [whole.encode({ ...message, [items]: [] })]
    for (const one of message[items] as readonly MessageFields[]) {
      const data = (one[bulk] as Uint8Array | undefined) ?? EMPTY
      const hasData = data.length > 0
      const records = one.encodedRecords ?? EMPTY
      const withoutData = hasData ? { ...one, [bulk]: EMPTY } : one
      const rest = item.encode(records.length > 0 ? { ...withoutData, encodedRecords: EMPTY } : withoutData)
      const dataHead = hasData ? head(bulkField, data.length) : EMPTY
      const length = rest.length + dataHead.length + data.length + records.length
      parts.push(Buffer.concat([head(itemsField, length), rest, dataHead]), data, records)
    }
    return parts.filter((part) => part.length > 0)
  }
}
