// Compares JSON numbers exactly. Converting them to floating point would make 9007199254740993 equal to its neighbor.

const NUMBER = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/
/** Also matches the spellings of spreadsheets, such as `+5`, `007` and `.5`. */
const NUMERIC_TEXT = /^(?:\+|(-))?(?=\.?\d)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d+))?$/

/** The number `sign × 0.digits × 10^exponent`. `digits` has no leading or trailing zeros. */
export interface Decimal {
  readonly sign: -1 | 0 | 1
  readonly digits: string
  readonly exponent: number
}

/** Returns undefined if `text` is not a JSON number. */
export function parseDecimal(text: string): Decimal | undefined {
  return decimalOf(NUMBER.exec(text))
}

/** Parses a number that is stored as a string. Returns undefined for anything ambiguous, such as `1,250`. */
export function parseNumericText(text: string): Decimal | undefined {
  return decimalOf(NUMERIC_TEXT.exec(text.trim()))
}

function decimalOf(match: RegExpExecArray | null): Decimal | undefined {
  const [, minus = '', whole, fraction = '', exponent = '0'] = match ?? []
  if (whole === undefined) return undefined
  const digits = whole + fraction
  let start = 0
  let end = digits.length
  while (start < end && digits[start] === '0') start++
  while (start < end && digits[end - 1] === '0') end--
  if (start === end) return { sign: 0, digits: '', exponent: 0 }
  return {
    sign: minus === '' ? 1 : -1,
    digits: digits.slice(start, end),
    exponent: Number(exponent) + whole.length - start
  }
}

/** Returns -1, 0 or 1. The result is exact if at least one of the exponents is far below 2^53. */
export function compareDecimals(a: Decimal, b: Decimal): number {
  if (a.sign !== b.sign) return a.sign < b.sign ? -1 : 1
  if (a.exponent === b.exponent && a.digits === b.digits) return 0
  const isSmaller = a.exponent === b.exponent ? a.digits < b.digits : a.exponent < b.exponent
  return isSmaller ? -a.sign : a.sign
}
