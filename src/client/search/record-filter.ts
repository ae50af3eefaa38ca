// Compiles a `RecordFilter` to tests on the bytes of records. `weir consume` and `Weir.search` both use it.
//
// A filter is data. It contains no code and no regular expression, and each of its tests takes linear time.

import { isUtf8 } from 'node:buffer'

import { bufferOf } from '../../lib/base/bytes.ts'
import { weirError } from '../../lib/base/error-code.ts'
import { printable } from '../../lib/base/printable.ts'
import type { DecodedRecord, EncodedRecord, RecordPart } from '../schema/decoder-types.ts'
import { readIdPrefix } from '../schema/framing.ts'
import { filteredForm, hasByteField, type FilteredRecord } from './decoded-forms.ts'
import { parseCondition, splitConditions, type ConditionOptions } from './field-condition.ts'
import { hasField, type ValueTest } from './json-fields.ts'
import type { RecordFilter, SearchWarning } from './search-types.ts'
import { decodeEscapes, escapePrefix, foldCase, unicodeForms } from './text-forms.ts'

const TERMS_MAX = 16
/** The substring search of Node.js can take quadratic time if the substring is longer than 250 bytes. */
const TEXT_BYTES_MAX = 200
/** A JSON document is often embedded in a string of another one, which escapes it twice. */
const ESCAPE_LEVELS_MAX = 2

export type RecordTest = (record: FilteredRecord) => boolean
type BytesTest = (bytes: Buffer) => boolean

export interface CompiledFilter {
  /** A record matches if it passes all these tests. Each test makes a few passes over the record at most. */
  readonly tests: readonly RecordTest[]
  /** The reasons why the matches may not be what the user expects. Testing records can add to this list. */
  readonly warnings: readonly SearchWarning[]
  /** With `decoded`, the filter tests the JSON form of the key and the value. */
  matches(this: void, record: EncodedRecord, decoded?: DecodedRecord): boolean
  /** Returns false only if none of the uncompressed records in `bytes` can match without a decoder. */
  mayMatch(bytes: Uint8Array): boolean
}

interface FilterTerm {
  /** The parts of a record whose decoding affects the test. */
  readonly parts: readonly RecordPart[]
  readonly needsJson?: true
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
  const warnings: SearchWarning[] = []
  const warn = (warning: SearchWarning) => void warnings.push(warning)
  if (ignoreCase && typeof key === 'string' && key.toLowerCase() !== key.toUpperCase()) {
    warn({
      code: 'literal-filter',
      message: 'the key must match exactly; case is ignored only in text and JSON fields'
    })
  }
  const terms = [
    ...(key === undefined ? [] : [keyTerm(Buffer.from(key))]),
    ...text.map((one) => textTerm(one, ignoreCase)),
    ...where.map((one) => fieldTerm(one, { ignoreCase, warn }))
  ]
  if (terms.length === 0) return undefined
  const explainMismatch = undecodedWarner(warn)
  const tests = terms.map(
    (term): RecordTest =>
      (record) => {
        if (term.test(record)) return true
        explainMismatch(term, record)
        return false
      }
  )
  return {
    tests,
    warnings,
    matches: (record, decoded) => {
      const form = decoded === undefined ? record : filteredForm(record, decoded)
      return tests.every((test) => test(form))
    },
    mayMatch: (bytes) => terms.every(({ mayMatch }) => mayMatch(bufferOf(bytes)))
  }
}

/** Warns, once for each kind of problem, that a record might have passed a test if it had been decoded. */
function undecodedWarner(warn: ConditionOptions['warn']): (term: FilterTerm, record: FilteredRecord) => void {
  const reported = new Set<string>()
  const warnOnce = (kind: string, message: string) => {
    if (!reported.has(kind)) warn({ code: 'undecoded-records', message: printable(message) })
    reported.add(kind)
  }
  return ({ needsJson, parts }, record) => {
    if (record.decoded !== undefined) {
      for (const part of parts) {
        const result = record.decoded[part]
        if (result.status !== 'failed') continue
        warnOnce(
          `${part} ${result.problem}`,
          `some ${part}s could not be decoded, so matches may be missing: ${result.reason}`
        )
      }
    } else if (needsJson && reported.size === 0 && record.value !== null && readIdPrefix(record.value)?.schemaKey) {
      warnOnce('no decoder', 'some values start with a schema id, and conditions match them only if they are decoded')
    }
  }
}

/** A decoded key matches in its stored form and as JSON. A JSON string also matches without its quotes. */
function keyTerm(expected: Buffer): FilterTerm {
  const prefix = expected.subarray(0, TEXT_BYTES_MAX)
  const quoted = isUtf8(expected) ? JSON.stringify(expected.toString()) : undefined
  const isExpected = (key: Uint8Array | null | undefined) => key?.length === expected.length && expected.equals(key)
  return {
    parts: ['key'],
    test: ({ decoded, key, storedKey }) =>
      isExpected(key) || (decoded?.key.status === 'decoded' && (decoded.key.json === quoted || isExpected(storedKey))),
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
  const forms = unicodeForms(text).filter((form) => Buffer.byteLength(form) <= TEXT_BYTES_MAX)
  const texts = ignoreCase ? forms.map(foldCase) : forms
  const encodings = forms.map((form) => Buffer.from(form))
  const escape = escapePrefix(text)
  const isInText = (other: string) => {
    const searched = ignoreCase ? foldCase(other) : other
    return texts.some((one) => searched.includes(one))
  }
  const isInBytes: BytesTest = (bytes) =>
    ignoreCase ? isInText(bytes.toString()) : encodings.some((one) => bytes.includes(one))
  const isIn = (stored: Uint8Array | null) => {
    if (stored === null) return false
    for (let bytes = bufferOf(stored), level = 0; !isInBytes(bytes); bytes = decodeEscapes(bytes), level++) {
      if (level === ESCAPE_LEVELS_MAX || !bytes.includes(escape)) return false
    }
    return true
  }
  return {
    parts: ['key', 'value'],
    // The headers come last, because reading them decodes them.
    test: (record) =>
      isIn(record.value) ||
      isIn(record.key) ||
      hasByteField(record.decoded?.value, isIn) ||
      hasByteField(record.decoded?.key, isIn) ||
      record.headers.some(({ key, value }) => isInText(key) || isIn(value)),
    mayMatch: (bytes) => ignoreCase || isInBytes(bytes) || bytes.includes(escape)
  }
}

function fieldTerm(condition: string, options: ConditionOptions): FilterTerm {
  const { decodedTest, flatName, requiredText, ...query } = parseCondition(condition, options)
  const finderOf = (test: ValueTest): BytesTest => {
    const nested = { ...query, test }
    const flat = flatName && { ...nested, path: [flatName] }
    return (json) => hasField(json, nested) || (flat !== undefined && hasField(json, flat))
  }
  const isIn = finderOf(query.test)
  const isInDecoded = decodedTest && finderOf(decodedTest)
  const required = Buffer.from(requiredText).subarray(0, TEXT_BYTES_MAX)
  const escape = escapePrefix(requiredText)
  const mayMatch: BytesTest = (bytes) => bytes.includes(required) || bytes.includes(escape)
  return {
    parts: ['value'],
    needsJson: true,
    test: ({ decoded, value }) => {
      if (value === null) return false
      const json = bufferOf(value)
      return isInDecoded && decoded?.value.status === 'decoded' ? isInDecoded(json) : mayMatch(json) && isIn(json)
    },
    mayMatch
  }
}
