// Compiles a `RecordFilter` to tests on the bytes of records. `weir consume` and `Weir.search` both use it.
//
// A filter is data. It contains no code and no regular expression, and each of its tests takes linear time.

import { weirError } from '../../base/error-code.ts'
import type { ConsumedRecord } from '../consumer/consumer-types.ts'
import { parseCondition, splitConditions } from './field-condition.ts'
import { hasField } from './json-fields.ts'
import type { RecordFilter } from './search-types.ts'

const TERMS_MAX = 16
/** The substring search of Node.js can take quadratic time if the substring is longer than 250 bytes. */
const TEXT_BYTES_MAX = 200
/** Matches the characters that JSON can escape without `\u`. */
const HAS_SHORT_ESCAPE = /["\\/\p{Cc}]/u

export type FilteredRecord = Pick<ConsumedRecord, 'key' | 'value' | 'headers'>
export type RecordTest = (record: FilteredRecord) => boolean
type BytesTest = (bytes: Buffer) => boolean

export interface CompiledFilter {
  /** A record matches if it passes all these tests. Each test makes a few passes over the record at most. */
  readonly tests: readonly RecordTest[]
  matches(this: void, record: FilteredRecord): boolean
  /** Returns false only if none of the uncompressed records in `bytes` can match. It decodes nothing. */
  mayMatch(bytes: Uint8Array): boolean
}

interface FilterTerm {
  readonly test: RecordTest
  readonly mayMatch: BytesTest
}

/** Returns undefined if the filter selects every record. Throws INVALID_REQUEST if it is invalid. */
export function compileFilter(filter: RecordFilter): CompiledFilter | undefined {
  const { ignoreCase = false, key, text = [] } = filter
  const where = (filter.where ?? []).flatMap(splitConditions)
  for (const [what, { length }] of [
    ['texts', text],
    ['conditions', where]
  ] as const) {
    if (length > TERMS_MAX) {
      throw weirError('INVALID_REQUEST', `the filter has ${length} ${what}, and the limit is ${TERMS_MAX}`)
    }
  }
  const terms = [
    ...(key === undefined ? [] : [keyTerm(Buffer.from(key))]),
    ...text.map((one) => textTerm(one, ignoreCase)),
    ...where.map(fieldTerm)
  ]
  if (terms.length === 0) return undefined
  const tests = terms.map(({ test }) => test)
  return {
    tests,
    matches: (record) => tests.every((test) => test(record)),
    mayMatch: (bytes) => terms.every(({ mayMatch }) => mayMatch(bufferOf(bytes)))
  }
}

function keyTerm(expected: Buffer): FilterTerm {
  const prefix = expected.subarray(0, TEXT_BYTES_MAX)
  return {
    test: ({ key }) => key !== null && key.length === expected.length && expected.equals(key),
    mayMatch: (bytes) => bytes.includes(prefix)
  }
}

function textTerm(text: string, ignoreCase: boolean): FilterTerm {
  const encoded = Buffer.from(text)
  if (encoded.length === 0 || encoded.length > TEXT_BYTES_MAX) {
    throw weirError(
      'INVALID_REQUEST',
      `the text to search for has ${encoded.length} bytes: expected 1 to ${TEXT_BYTES_MAX}`
    )
  }
  // Upper case is used because the lower case of a Greek sigma depends on its position in the word.
  const upper = text.toUpperCase()
  const isInText = (other: string) => (ignoreCase ? other.toUpperCase().includes(upper) : other.includes(text))
  const isIn = (bytes: Uint8Array | null) =>
    bytes !== null && (ignoreCase ? isInText(bufferOf(bytes).toString()) : bufferOf(bytes).includes(encoded))
  return {
    // The headers come last, because reading them decodes them.
    test: (record) =>
      isIn(record.value) || isIn(record.key) || record.headers.some(({ key, value }) => isInText(key) || isIn(value)),
    mayMatch: (bytes) => ignoreCase || bytes.includes(encoded)
  }
}

function fieldTerm(condition: string): FilterTerm {
  const { path, requiredText, test } = parseCondition(condition)
  const required = Buffer.from(requiredText).subarray(0, TEXT_BYTES_MAX)
  const escape = Buffer.from(HAS_SHORT_ESCAPE.test(requiredText) ? '\\' : '\\u')
  const mayMatch: BytesTest = (bytes) => bytes.includes(required) || bytes.includes(escape)
  return {
    test: ({ value }) => {
      if (value === null) return false
      const json = bufferOf(value)
      return mayMatch(json) && hasField(json, path, test)
    },
    mayMatch
  }
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
