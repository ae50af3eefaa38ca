// Prints a decoded value unless its text would be out of proportion. Names and defaults come from the schema and are
// repeated for every item, so a payload of a few bytes can print as gigabytes.

import { InvalidValueError } from '../../lib/schema/errors.ts'
import { printJson } from '../../lib/schema/json-text.ts'
import { Decimal, type SchemaValue } from '../../lib/schema/value.ts'

/** By how many characters the names and values may exceed the size of the payload. */
const EXPANSION_MAX = 16 * 1024 * 1024

export function printBoundedJson(root: SchemaValue, payloadBytes: number): string {
  const limit = payloadBytes + EXPANSION_MAX
  if (textLength(root) > limit) throw new InvalidValueError(`its JSON form exceeds the limit of ${limit} characters`)
  return printJson(root)
}

/** Ignores values of a fixed size, because the formats limit the number of values. */
function textLength(value: SchemaValue): number {
  if (typeof value === 'string' || ArrayBuffer.isView(value)) return value.length
  if (typeof value !== 'object' || value === null) return 0
  if (value instanceof Decimal) return value.text.length
  let length = 0
  if (Array.isArray(value)) for (const item of value) length += textLength(item)
  else for (const [name, field] of Object.entries(value)) length += name.length + textLength(field as SchemaValue)
  return length
}
