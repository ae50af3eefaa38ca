// Finds the numbers in a statement. Sizes become bytes, durations milliseconds, and percentages fractions.

import { APIS } from '../../../unit/src/lib/kafka/apis.ts'

export interface Quantity {
  /** The number and its unit, as written. */
  readonly text: string
  readonly value: number
  readonly kind: 'bytes' | 'ms' | 'fraction' | 'count' | 'level'
  /** The position of the number in the statement. */
  readonly at: number
}

export const DAY_MS = 86_400_000

const UNITS: readonly (readonly [pattern: string, kind: Quantity['kind'], factor: number])[] = [
  ['ms|milliseconds?', 'ms', 1],
  ['s|(?:idle )?seconds?', 'ms', 1000],
  ['m|min|minutes?', 'ms', 60_000],
  ['h|hours?', 'ms', 3_600_000],
  ['d|days?', 'ms', DAY_MS],
  ['weeks?', 'ms', 7 * DAY_MS],
  ['years?', 'ms', 365 * DAY_MS],
  ['bytes?', 'bytes', 1],
  ...['K', 'M', 'G', 'T'].flatMap((prefix, index) => [
    [`${prefix}iB?`, 'bytes', 1024 ** (index + 1)] as const,
    [`${prefix}B|${prefix.toLowerCase()}B`, 'bytes', 1000 ** (index + 1)] as const
  ]),
  ['%', 'fraction', 0.01],
  ['/32', 'fraction', 1 / 32],
  ['/8', 'fraction', 1 / 8],
  ['million', 'count', 1e6]
]
export const WORDS = 'one two three four five six seven eight nine ten eleven twelve'.split(' ')

const UNIT = String.raw`(?:${UNITS.map(([pattern]) => pattern).join('|')})(?!\w)`
/** Not a part of a name such as SHA-256, of a power, or of an address. */
const DIGITS = String.raw`(?<![\w.,/^−-])(?:\d{1,3}(?:,\d{3})+|\d+(?:\.\d+)?)(?![.,]?\d|\^)`
/** A number in words counts only as a duration. "A second" does only where it cannot be an ordinal. */
const ARTICLE = String.raw`(?<=\b(?:after|for|within|to|about|than|least|most) )an?(?! second \w)`
const WORD = String.raw`\b(?:${WORDS.join('|')}|${ARTICLE})(?=[ -](?:second|minute|hour|day|week|year))`
/** In "10 to 20 s", the first number has the unit of the second. */
const ENDING = String.raw`[ -]?(?<unit>${UNIT})|(?= to [\d.,]+ (?<rangeUnit>${UNIT}))|(?!\w)`
const QUANTITY = new RegExp(`(?<level>[Ll]evel )?(?<number>${DIGITS}|${WORD})(?:${ENDING})`, 'g')

const NUMBER_IN_CODE = new RegExp(`^.${DIGITS} ?(?:${UNIT})?.$`)

const LIST = String.raw`\d[\d.]*(?:(?:,| or| and| to) (?!\d{4})\d[\d.]*)*`
const NOT_QUANTITIES = [
  /\b(?:[Ss]uch as|[Ff]or example),? `?\d\S*(?: (?!or\b)\w+)?(?:(?:,| or) `?\d\S*)*/g,
  // Numbers that are names.
  new RegExp(
    String.raw`\b(?:RFC|HTTP|TLS|MirrorMaker|[Ss]teps?|[Bb]rokers?|[Cc]ontroller|[Nn]ode|draft|[Ss]tatus) ${LIST}(?![,.]?\d| ?${UNIT})`,
    'g'
  ),
  /\b\d+-bit\b/g,
  // The numbers that versions.test.ts and values.test.ts check.
  new RegExp(String.raw`\b(?:Kafka|Java|Node\.js(?: before)?|[Rr]eleases?|Weir|[Vv]ersions?) ${LIST}`, 'g'),
  new RegExp(String.raw`(?<![\d.,])0\.\d(?![\d.]\d|\d| ?${UNIT}| to [\d.]+ ${UNIT})`, 'g'),
  /\b(?:40|42|50)\d{3}\b/g,
  /^\d+(?= \| \0+ \|)/g,
  new RegExp(String.raw`\b(?:${APIS.map(({ name }) => name).join('|')}) ${LIST}(?= \|)`, 'g')
]

/** Replaces the matches of the patterns, so that the rest of `text` keeps its positions. */
export function blank(text: string, patterns: readonly RegExp[]): string {
  return patterns.reduce(
    (rest, pattern) =>
      rest.replaceAll(pattern.global ? pattern : new RegExp(pattern, 'g'), (match) => '\0'.repeat(match.length)),
    text
  )
}

/** Ignores a plain 0 or 1, which is nearly always an offset, an id or a special value. */
export function quantitiesOf(statement: string): readonly Quantity[] {
  // Inline code is a name or an example, unless it is only a number.
  const prose = statement.replaceAll(/`[^`]*`/g, (span) => (NUMBER_IN_CODE.test(span) ? span : blank(span, [/.+/])))
  return [...blank(prose, NOT_QUANTITIES).matchAll(QUANTITY)]
    .map((match): Quantity => {
      const { level, number, rangeUnit, unit = rangeUnit ?? '' } = match.groups!
      const amount = /\d/.test(number!) ? Number(number!.replaceAll(',', '')) : Math.max(1, WORDS.indexOf(number!) + 1)
      const [, kind = 'count', factor = 1] = UNITS.find(([name]) => new RegExp(`^(?:${name})$`).test(unit)) ?? []
      return { text: match[0], value: amount * factor, kind: level === undefined ? kind : 'level', at: match.index }
    })
    .filter(({ kind, value }) => kind !== 'count' || (value !== 0 && value !== 1))
}
