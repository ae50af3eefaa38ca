// Parses a condition on a JSON field, such as `user.id=42` or `items[*].price>=9.99`.

import { weirError, type WeirError } from '../../base/error-code.ts'
import { compareDecimals, parseDecimal, type Decimal } from './decimal.ts'
import { isString, parseString, type JsonText, type PathStep, type ValueTest } from './json-fields.ts'

const CONDITION_BYTES_MAX = 1024
const PATH_STEPS_MAX = 32
const EXPONENT_MAX = 1e9
/** Matches `.name`, `[0]`, `[*]` or `["name"]`. */
const STEP = /\.([^.[\]=!<>"]+)|\.?\[(?:(\d{1,9})|(\*)|("(?:[^"\\]|\\.)*"))\]/y
const OPERATOR = /^\s*(!=|<=|>=|==?|<|>)\s*/
/** Matches `&&`, or a quoted name or value, in which `&&` is ordinary text. */
const SEPARATOR = /[[=]\s*"(?:[^"\\]|\\.)*"|&&/g
/** Matches the syntax of other query languages, which would find nothing if it were compared as text. */
const FOREIGN_SYNTAX = /^'.*'$|(?:\|\||\s(?:and|or)\s)\s*[^\s=<>!]+\s*(?:!=|[=<>])/i
const LITERALS = new Set(['true', 'false', 'null'])
const [MINUS, ZERO, NINE] = [0x2d, 0x30, 0x39]

const ORDERINGS: Readonly<Record<string, (order: number) => boolean>> = {
  '<': (order) => order < 0,
  '<=': (order) => order <= 0,
  '>': (order) => order > 0,
  '>=': (order) => order >= 0
}

export interface FieldCondition {
  readonly path: readonly PathStep[]
  readonly test: ValueTest
  /** A text that every matching document contains, unless the document spells it with escape sequences. */
  readonly requiredText: string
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
export function parseCondition(condition: string): FieldCondition {
  const bytes = Buffer.byteLength(condition)
  if (bytes > CONDITION_BYTES_MAX) {
    throw invalid(condition, `it has ${bytes} bytes, and the limit is ${CONDITION_BYTES_MAX}`)
  }
  const { path, rest } = parsePath(condition)
  const [matched, operator] = OPERATOR.exec(rest) ?? []
  if (path.length === 0 || matched === undefined || operator === undefined) {
    throw invalid(condition, 'expected FIELD=VALUE, or a comparison with !=, <, <=, > or >=')
  }
  const operand = rest.slice(matched.length).trimEnd()
  const number = parseDecimal(operand)
  if (number !== undefined && Math.abs(number.exponent) > EXPONENT_MAX) {
    throw invalid(condition, `the exponent is beyond the limit of ±${EXPONENT_MAX}`)
  }
  const lastName = path.findLast((step) => typeof step === 'object')?.text ?? ''
  const ordering = ORDERINGS[operator]
  if (ordering !== undefined) {
    if (number === undefined) throw invalid(condition, `${operator} requires a number`)
    return { path, test: numberTest(number, ordering), requiredText: lastName }
  }
  if (!operand.startsWith('"') && FOREIGN_SYNTAX.test(operand)) {
    throw invalid(condition, 'only && combines conditions, and only double quotes enclose a value')
  }
  const text = operand.startsWith('"') ? parseString(operand) : operand
  if (text === undefined) throw invalid(condition, 'the quoted value is not a valid JSON string')
  const isEqual = equalityTest(jsonText(text), number, LITERALS.has(operand))
  if (operator === '!=') return { path, test: (json, start, end) => !isEqual(json, start, end), requiredText: lastName }
  // A number has many spellings, so its text need not occur in the document.
  return { path, test: isEqual, requiredText: number === undefined && text !== '' ? text : lastName }
}

function parsePath(condition: string): { readonly path: readonly PathStep[]; readonly rest: string } {
  // As in jq and JSONPath, the path may start with `.` or `$.`.
  const text = `.${condition.trimStart().replace(/^(?:\$?\.|\$(?=\[))/, '')}`
  const path: PathStep[] = []
  for (let at = 0; ; at = STEP.lastIndex) {
    STEP.lastIndex = at
    const [step, plain, index, any, quoted] = STEP.exec(text) ?? []
    if (step === undefined) return { path, rest: text.slice(at) }
    if (path.length === PATH_STEPS_MAX) throw invalid(condition, `the path has more than ${PATH_STEPS_MAX} steps`)
    if (index !== undefined) path.push(Number(index))
    else if (any !== undefined) path.push('any')
    else {
      const name = plain?.trim() ?? parseString(quoted!)
      if (name === undefined) throw invalid(condition, 'a quoted name is not a valid JSON string')
      path.push(jsonText(name))
    }
  }
}

function equalityTest(expected: JsonText, number: Decimal | undefined, isLiteral: boolean): ValueTest {
  const isNumber = number === undefined ? undefined : numberTest(number, (order) => order === 0)
  return (json, start, end) =>
    isString(json, start, end, expected) ||
    isNumber?.(json, start, end) === true ||
    (isLiteral && json.compare(expected.bytes, 0, expected.bytes.length, start, end) === 0)
}

function numberTest(operand: Decimal, accepts: (order: number) => boolean): ValueTest {
  return (json, start, end) => {
    const first = json[start]!
    if (first !== MINUS && (first < ZERO || first > NINE)) return false
    const found = parseDecimal(json.toString('latin1', start, end))
    return found !== undefined && accepts(compareDecimals(found, operand))
  }
}

function jsonText(text: string): JsonText {
  return { text, bytes: Buffer.from(text) }
}

function invalid(condition: string, problem: string): WeirError {
  return weirError(
    'INVALID_REQUEST',
    `invalid condition ${JSON.stringify(condition.length > 80 ? `${condition.slice(0, 80)}…` : condition)}: ${problem}`,
    'for example, user.id=42, items[*].price>=9.99 or ["name.with.dots"]=text'
  )
}
