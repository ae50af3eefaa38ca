// Parses a condition on a JSON field, such as `user.id=42` or `items[*].price>=9.99`.

import { weirError, type WeirError } from '../../lib/base/error-code.ts'
import { parseTime, type Time } from '../../lib/schema/times.ts'
import { compareDecimals, parseDecimal, parseNumericText, type Decimal } from './decimal.ts'
import {
  isString,
  parseString,
  stringAt,
  type FieldQuery,
  type JsonText,
  type PathStep,
  type ValueTest
} from './json-fields.ts'
import type { SearchWarning } from './search-types.ts'
import { foldCase, unicodeForms } from './text-forms.ts'

const CONDITION_BYTES_MAX = 1024
const PATH_STEPS_MAX = 32
const SHOWN_CHARACTERS = 80
const EXPONENT_MAX = 1e9
/** Matches `.name`, `[0]`, `[*]` or `["name"]`. */
const STEP = /\.([^.[\]=!<>"]+)|\.?\[(?:(\d{1,9})|(\*)|("(?:[^"\\]|\\.)*"))\]/y
const OPERATOR = /^\s*(!==?|<=|>=|={1,3}|<|>)\s*/
/** Matches `&&`, or a quoted name or value, in which `&&` is ordinary text. */
const SEPARATOR = /[[=]\s*"(?:[^"\\]|\\.)*"|&&/g
/** Matches the syntax of other query languages, which would find nothing if it were compared as text. */
const FOREIGN_SYNTAX = /^'.*'$|(?:\|\||\s(?:and|or)\s)\s*[^\s=<>!]+\s*(?:!=|[=<>])/i
/** Matches the rest of `a=1,b=2`, but not a value such as `CN=alice,O=Acme`. */
const COMMA_LIST = /^[^=]*,\s*[^\s=<>!,]+\s*(?:!=|[=<>])/
/** Matches `=>` and `=<`, but not a value such as `<none>`. */
const REVERSED_OPERATOR = /^\s*=([<>])(?:\s|[-+.\d"])/
/** These match text that can be data, but is more often meant as an operator, a pattern, a list or a quotation. */
const DOUBTFUL_VALUE = /^[=<>!~^%[{(`'“„‘]|[*|]|,\S|[\s,;&][^\s=<>]+\s*[=<>]|\s(?:OR|or)\s|^\/.*\/i?$/
const DOUBTFUL_NAME = /^(?:[('`“„‘]|not\s)|[~^$*:]$/i
/** A string equals a number only in this spelling, because `007` and `1e3` are usually identifiers. */
const PLAIN_NUMBER = /^\s*[-+]?(?:0|[1-9]\d*)(?:\.\d+)?\s*$/
/** Matches a number in a regional or accounting format, such as `1,250.5`, `5 €`, `(7)` or `7-`. */
const FORMATTED_NUMBER = /^(?=.*(?:[,'(−%\p{Sc}]|\d\s\d|-$))[-−(\p{Sc} ]{0,3}\d[\d.,'\s]{0,30}[-)%\p{Sc}]?$/u
const LITERALS = new Set(['true', 'false', 'null'])
const MINUS = 0x2d
const ZERO = 0x30
const NINE = 0x39

const ORDERINGS: Readonly<Record<string, (order: number) => boolean>> = {
  '<': (order) => order < 0,
  '<=': (order) => order <= 0,
  '>': (order) => order > 0,
  '>=': (order) => order >= 0
}

export interface ConditionOptions {
  readonly ignoreCase: boolean
  /** Called at most once for each kind of problem. */
  readonly warn: (warning: SearchWarning) => void
}

export interface FieldCondition extends FieldQuery {
  /** The whole path as one name, if it has dots. A CSV column can have such a name. */
  readonly flatName: JsonText | undefined
  /** A text that every matching document contains, unless the document spells it with escape sequences. */
  readonly requiredText: string
  /** Replaces `test` and `requiredText` for a decoded value, in which the decoder has chosen how times are spelled. */
  readonly decodedTest?: ValueTest | undefined
}

/** Splits `a=1 && b=2` into its conditions. */
export function splitConditions(text: string): string[] {
  const conditions: string[] = []
  let start = 0
  for (const { 0: token, index } of text.matchAll(SEPARATOR)) {
    if (token !== '&&') continue
    conditions.push(text.slice(start, index))
    start = index + token.length
  }
  return [...conditions, text.slice(start)]
}

/** Throws INVALID_REQUEST if the condition is malformed or too long. */
export function parseCondition(condition: string, options: ConditionOptions): FieldCondition {
  const bytes = Buffer.byteLength(condition)
  if (bytes > CONDITION_BYTES_MAX) {
    throw invalid(condition, `it has ${bytes} bytes, and the limit is ${CONDITION_BYTES_MAX}`)
  }
  const { ignoreCase, warn } = options
  const { doubtfulName, path, rest } = parsePath(condition, ignoreCase)
  const [matched, operator] = OPERATOR.exec(rest) ?? []
  if (path.length === 0 || matched === undefined || operator === undefined) {
    throw invalid(condition, 'expected FIELD=VALUE, or a comparison with !=, <, <=, > or >=')
  }
  const operand = rest.slice(matched.length).trimEnd()
  const [, reversed] = REVERSED_OPERATOR.exec(rest) ?? []
  if (reversed !== undefined) throw invalid(condition, `=${reversed} is not an operator; use ${reversed}=`)
  const number = parseDecimal(operand)
  if (number !== undefined && Math.abs(number.exponent) > EXPONENT_MAX) {
    throw invalid(condition, `the exponent is beyond the limit of ±${EXPONENT_MAX}`)
  }
  const isQuoted = operand.startsWith('"')
  if (!isQuoted && (FOREIGN_SYNTAX.test(operand) || COMMA_LIST.test(operand))) {
    throw invalid(condition, 'only && combines conditions, and only double quotes enclose a value')
  }
  const doubtful = !isQuoted && DOUBTFUL_VALUE.test(operand) ? operand : doubtfulName
  if (doubtful !== undefined) {
    const message = `condition ${shown(condition)} treats ${shown(doubtful)} as literal text; if that is intended, quote it as in ["name"]="value"`
    warn({ code: 'literal-filter', message })
  }
  const warnOnce = (code: SearchWarning['code'], verb: string) => {
    let hasWarned = false
    return (what: string) => {
      if (!hasWarned) warn({ code, message: `condition ${shown(condition)} ${verb} ${what}` })
      hasWarned = true
    }
  }
  const cannotCompare = warnOnce('incomparable-value', 'cannot compare')
  const names = path.filter((step) => typeof step === 'object').map((step) => step.text)
  const field = {
    path,
    flatName: names.length > 1 && names.length === path.length ? jsonText(names.join('.'), ignoreCase) : undefined,
    requiredText: ignoreCase ? '' : (names.at(-1) ?? ''),
    onArray: () => {
      if (operand !== 'null') cannotCompare('an array; select its elements with [*]')
    }
  }
  const text = isQuoted ? parseString(operand) : operand
  const time = parseTime(text)
  const ordering = ORDERINGS[operator]
  if (ordering !== undefined) {
    if (number !== undefined) return { ...field, test: orderingTest(number, ordering, cannotCompare) }
    if (time === undefined)
      throw invalid(condition, `${operator} requires a number, or a time such as 2026-01-31T08:00Z`)
    const otherwise = incomparableTest((other) =>
      cannotCompare(`values such as ${shown(other)}, which are not ${time.kind}`)
    )
    return { ...field, test: timeTest(time, ordering, cannotCompare, otherwise) }
  }
  if (text === undefined) throw invalid(condition, 'the quoted value is not a valid JSON string')
  const forms = unicodeForms(text).map((form) => jsonText(form, ignoreCase))
  const literal = ignoreCase ? operand.toLowerCase() : operand
  const isEqual = equalityTest(
    forms,
    number,
    LITERALS.has(literal) ? Buffer.from(literal) : undefined,
    cannotCompare,
    warnOnce('literal-filter', 'treats')
  )
  const isNegated = operator.startsWith('!')
  const test: ValueTest = isNegated ? (json, start, end) => !isEqual(json, start, end) : isEqual
  const mayMeanTime = time !== undefined || (!isQuoted && /^\d/.test(text))
  const decodedTest = mayMeanTime
    ? timeTest(time, (order) => (order === 0) !== isNegated, cannotCompare, test)
    : undefined
  const hasOneSpelling = !isNegated && number === undefined && text !== '' && forms.length === 1 && !ignoreCase
  return { ...field, test, decodedTest, ...(hasOneSpelling && { requiredText: text }) }
}

function parsePath(condition: string, ignoreCase: boolean) {
  // As in jq and JSONPath, the path may start with `.` or `$.`.
  const text = `.${condition.trimStart().replace(/^(?:\$?\.|\$(?=\[))/, '')}`
  const path: PathStep[] = []
  let doubtfulName: string | undefined
  for (let at = 0; ; at = STEP.lastIndex) {
    STEP.lastIndex = at
    const [step, plain, index, any, quoted] = STEP.exec(text) ?? []
    if (step === undefined) return { path, doubtfulName, rest: text.slice(at) }
    if (path.length === PATH_STEPS_MAX) throw invalid(condition, `the path has more than ${PATH_STEPS_MAX} steps`)
    if (index !== undefined) path.push(Number(index))
    else if (any !== undefined) path.push('any')
    else {
      const name = plain?.trim() ?? parseString(quoted!)
      if (name === undefined) throw invalid(condition, 'a quoted name is not a valid JSON string')
      if (plain !== undefined && DOUBTFUL_NAME.test(name)) doubtfulName = name
      path.push(jsonText(name, ignoreCase))
    }
  }
}

function equalityTest(
  forms: readonly JsonText[],
  number: Decimal | undefined,
  literal: Buffer | undefined,
  cannotCompare: (what: string) => void,
  onDoubtfulMatch: (what: string) => void
): ValueTest {
  return (json, start, end) => {
    for (const form of forms) if (isString(json, start, end, form)) return true
    if (number === undefined) return literal?.compare(json, start, end) === 0
    const text = stringAt(json, start, end)
    if (text !== undefined && text.length <= SHOWN_CHARACTERS && FORMATTED_NUMBER.test(text))
      cannotCompare(nonNumbers(text))
    const found = text !== undefined && PLAIN_NUMBER.test(text) ? parseNumericText(text) : numberAt(json, start, end)
    if (found === undefined || compareDecimals(found, number) !== 0) return false
    // 1.1 and 1.10 are the same price, but different versions.
    if (text?.includes('.') === true && forms[0]!.text.includes('.'))
      onDoubtfulMatch(`the string ${shown(text)} as the same number; to compare text, quote the value`)
    return true
  }
}

function orderingTest(
  operand: Decimal,
  accepts: (order: number) => boolean,
  cannotCompare: (what: string) => void
): ValueTest {
  const otherwise = incomparableTest((other) => cannotCompare(nonNumbers(other)))
  return (json, start, end) => {
    const text = stringAt(json, start, end)
    const found = text === undefined ? numberAt(json, start, end) : parseNumericText(text)
    return found === undefined ? otherwise(json, start, end) : accepts(compareDecimals(found, operand))
  }
}

/** Compares the values that are times, and passes the others on. */
function timeTest(
  operand: Time | undefined,
  accepts: (order: number) => boolean,
  cannotCompare: (what: string) => void,
  otherwise: ValueTest
): ValueTest {
  return (json, start, end) => {
    const text = stringAt(json, start, end)
    const found = parseTime(text)
    if (found === undefined) return otherwise(json, start, end)
    if (found.kind === operand?.kind) return accepts(Number(found.nanoseconds - operand.nanoseconds))
    cannotCompare(`${found.kind}, such as ${shown(text!)}; write the value in that form`)
    return false
  }
}

/** Matches nothing, and reports every value that is not empty. */
function incomparableTest(report: (value: string) => void): ValueTest {
  return (json, start, end) => {
    const value =
      stringAt(json, start, end) ?? json.toString('utf8', start, Math.min(end, start + SHOWN_CHARACTERS + 1))
    if (value !== '' && value !== 'null') report(value)
    return false
  }
}

function nonNumbers(example: string): string {
  return `values such as ${shown(example)}, which are not plain numbers`
}

function numberAt(json: Buffer, start: number, end: number): Decimal | undefined {
  const first = json[start]!
  return first === MINUS || (first >= ZERO && first <= NINE)
    ? parseDecimal(json.toString('latin1', start, end))
    : undefined
}

function jsonText(text: string, ignoreCase: boolean): JsonText {
  return { text, bytes: Buffer.from(text), folded: ignoreCase ? foldCase(text) : undefined }
}

function shown(text: string): string {
  return JSON.stringify(text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS)}…` : text)
}

function invalid(condition: string, problem: string): WeirError {
  return weirError(
    'INVALID_REQUEST',
    `invalid condition ${shown(condition)}: ${problem}`,
    'for example, user.id=42, items[*].price>=9.99 or ["name.with.dots"]=text'
  )
}
