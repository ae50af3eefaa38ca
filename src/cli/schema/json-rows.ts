// Extracts the key and the value from a line of JSON for `weir produce --schema`. A key or value that has a schema is
// passed on as JSON text with exact numbers, for the record encoder.

import type { RecordPart } from '../../client/schema/decoder-types.ts'
import { InvalidValueError } from '../../lib/schema/errors.ts'
import { printJson, readInputJson } from '../../lib/schema/json-text.ts'
import type { SchemaObject } from '../../lib/schema/value.ts'
import { UsageError } from '../parse.ts'
import { keyFromJson, type KeyField } from '../records/key-field.ts'
import {
  bytesFromJson,
  isObject,
  parseRecordLine,
  readRawPart,
  type DecodedAs,
  type RecordLine
} from '../records/record-json.ts'

export type EncodedParts = Readonly<Record<RecordPart, boolean>>

/** The whole text is the value. */
export function parseValueRow(text: string, encoded: EncodedParts, keyField: KeyField | undefined): RecordLine {
  const convert = encoded.key ? (path: readonly string[]) => extractJson(text, path) : undefined
  const key = keyField === undefined ? null : keyFromJson(text, keyField, convert)
  return { key, value: Buffer.from(text), headers: [] }
}

/** The text is a record of `--jsonl`. A value that is a string contains JSON text, unless it has been decoded. */
export function parseRecordRow(text: string, encoded: EncodedParts, onMissingValue: () => void): RecordLine {
  const decodedAs: Partial<Record<RecordPart, DecodedAs>> = {}
  const record = parseRecordLine(text, onMissingValue, (json, name) => {
    if (!encoded[name]) return readRawPart(json, name)
    const part = json[name]
    const schema = json[`${name}Schema`]
    const error = json[`${name}Error`]
    if (isObject(error)) throw new UsageError(`the ${name} could not be decoded: ${JSON.stringify(error['message'])}`)
    if (part === undefined) return null
    if (schema !== undefined) {
      if (isObject(schema) && schema['hasUnknownFields'] === true) {
        throw new UsageError(
          `the ${name} had fields that its schema does not declare, which would be lost`,
          `copy this record without --decode, or remove ${name}Schema.hasUnknownFields to drop them`
        )
      }
      decodedAs[name] =
        isObject(schema) && typeof schema['message'] === 'string' ? { messageName: schema['message'] } : {}
      if (part !== null) return extractJson(text, [name])
      throw new UsageError(
        `the ${name} is an encoded null, which would be sent as no ${name} at all`,
        'copy this record without --decode'
      )
    }
    if (isObject(part) && Object.keys(part).join() === 'base64')
      throw new UsageError(`the ${name} is binary data instead of JSON`, 'add --decode to `weir consume`')
    const isText = name === 'value' && typeof part === 'string'
    return part === null || isText ? bytesFromJson(part, `the ${name}`) : extractJson(text, [name])
  })
  return { ...record, decodedAs }
}

/** The path must exist. */
function extractJson(text: string, path: readonly string[]): Uint8Array {
  try {
    return Buffer.from(printJson(path.reduce((value, name) => (value as SchemaObject)[name]!, readInputJson(text))))
  } catch (error) {
    throw error instanceof InvalidValueError ? new UsageError(error.message) : error
  }
}
