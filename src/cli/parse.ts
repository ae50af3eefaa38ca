// Parses what people type: durations, addresses, positions, pairs and numbers. Every error here is a usage error, and
// says what was expected.

import type { Position, ResetTarget } from '../client/types.ts'

/** Wrong usage: exit code 2. */
export class UsageError extends Error {
  readonly hint: string | undefined
  constructor(message: string, hint?: string) {
    super(message)
    this.name = 'UsageError'
    this.hint = hint
  }
}

/** Makes an error of the file system a usage error, since the path was wrong. Any other error is returned as it is. */
export function fileError(path: string, error: unknown): unknown {
  if (!(error instanceof Error && 'syscall' in error)) return error
  return new UsageError(`${path} cannot be used: ${error.message}`)
}

const UNIT_MS: ReadonlyMap<string, number> = new Map([
  ['ms', 1],
  ['s', 1000],
  ['m', 60_000],
  ['h', 3_600_000]
])
const DAY_MS = 24 * 3_600_000
const MAX = Number.MAX_SAFE_INTEGER

/** Whole milliseconds, 1 to one day: `500ms`, `5s`, `1.5m`, `2h`. */
export function parseDuration(text: string): number {
  const match = /^(\d{1,9}(?:\.\d{1,3})?)(ms|s|m|h)$/.exec(text)
  const ms = Math.round(Number(match?.[1]) * (UNIT_MS.get(match?.[2] ?? '') ?? NaN))
  if (ms >= 1 && ms <= DAY_MS) return ms
  throw new UsageError(`${quoted(text)} is no duration`, 'like 500ms, 5s or 2m, up to 24h')
}

/** `host:port,…`; IPv6 hosts in brackets. */
export function parseAddresses(text: string): readonly string[] {
  const addresses = text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '')
  const wrong = addresses.find((address) => {
    const match = /^(?:\[[0-9a-fA-F:.]+\]|[A-Za-z0-9._-]+):(\d{1,5})$/.exec(address)
    return match === null || Number(match[1]) < 1 || Number(match[1]) > 65_535
  })
  if (wrong === undefined && addresses.length > 0) return addresses
  throw new UsageError(`${quoted(wrong ?? text)} is no address`, 'like 127.0.0.1:7201, several separated by commas')
}

export function parseFormat(text: string): 'text' | 'json' {
  return oneOf(['text', 'json'], text)
}

/** The value itself when it is one of `values`. */
export function oneOf<T extends string>(values: readonly T[], text: string): T {
  const value = values.find((one) => one === text)
  if (value !== undefined) return value
  throw new UsageError(`${quoted(text)} is not allowed`, `one of ${values.join(', ')}`)
}

/** An integer in plain digits from `min` to `max`. */
export function parseInteger(text: string, min: number, max: number): number {
  const value = /^-?\d{1,16}$/.test(text) ? Number(text) : NaN
  if (Number.isSafeInteger(value) && value >= min && value <= max) return value
  throw new UsageError(`${quoted(text)} is not allowed`, `an integer from ${min} to ${max}`)
}

/** As `parseInteger`, as a function of the text alone. */
export function integer(min: number, max: number): (text: string) => number {
  return (text) => parseInteger(text, min, max)
}

/** `start`, `end`, OFFSET, `@TIME` (milliseconds since 1970, or ISO 8601), or `-N`: N records before the end. */
export function parsePosition(text: string): Position {
  if (text === 'start' || text === 'end') return text
  if (/^\d{1,16}$/.test(text)) return parseInteger(text, 0, Number.MAX_SAFE_INTEGER)
  if (/^-\d{1,16}$/.test(text)) return { fromEnd: parseInteger(text.slice(1), 0, Number.MAX_SAFE_INTEGER) }
  if (text.startsWith('@')) return { timestamp: parseTime(text.slice(1)) }
  throw new UsageError(`${quoted(text)} is no position`, 'start, end, an offset, @TIME, or -N for N before the end')
}

/** As `parsePosition`, but `+N` and `-N` are so many records on or back from where a group is. */
export function parseResetTarget(text: string): ResetTarget {
  if (/^[+-]\d{1,16}$/.test(text)) return { shift: parseInteger(text.replace('+', ''), -MAX, MAX) }
  const position = parsePosition(text)
  if (typeof position !== 'object' || 'timestamp' in position) return position
  throw new UsageError(`${quoted(text)} is no position`, 'start, end, an offset, @TIME, +N or -N')
}

/** `end`, OFFSET or `@TIME`. */
export function parseEndPosition(text: string): Position {
  const position = parsePosition(text)
  if (position !== 'start' && !(typeof position === 'object' && 'fromEnd' in position)) return position
  throw new UsageError(`${quoted(text)} is no place to stop at`, 'end, an offset, or @TIME')
}

// ---- times --------------------------------------------------------------------------------------------------

const DAY_AND_TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?))? ?(\S+)?$/
const OFFSET = /^(?:Z|[+-]\d\d:\d\d)$/

/**
 * Milliseconds since 1970 from digits or from ISO 8601: `2026-01-31`, `2026-01-31T08:00Z`. The zone may also be `local`
 * or a name like Europe/Berlin. Without a zone: UTC.
 */
export function parseTime(text: string): number {
  if (/^\d{1,16}$/.test(text)) return parseInteger(text, 0, Number.MAX_SAFE_INTEGER)
  const [, day = '', time = '00:00', zone = 'Z'] = DAY_AND_TIME.exec(text) ?? []
  const ms = isDay(day) ? msOf(`${day}T${time}`, zone) : NaN
  if (ms >= 0) return ms
  throw new UsageError(
    `${quoted(text)} is no time`,
    'milliseconds since 1970, or like 2026-01-31T08:00:00Z, with a zone like +01:00, local or Europe/Berlin'
  )
}

/** `Date` takes 30 February for 2 March. */
function isDay(day: string): boolean {
  const ms = Date.parse(`${day}T00:00Z`)
  return !Number.isNaN(ms) && new Date(ms).toISOString().startsWith(day)
}

function msOf(wallTime: string, zone: string): number {
  if (zone === 'local') return Date.parse(wallTime)
  if (OFFSET.test(zone)) return Date.parse(`${wallTime}${zone}`)
  const asUtc = Date.parse(`${wallTime}Z`)
  // The offset at the time itself, which is up to a day away from the first guess.
  return asUtc - zoneOffsetMs(zone, asUtc - zoneOffsetMs(zone, asUtc))
}

/** How far the clocks of a zone are ahead of UTC; NaN for an unknown zone. */
function zoneOffsetMs(zone: string, atMs: number): number {
  if (Number.isNaN(atMs)) return NaN
  try {
    // The Swedish form is that of ISO 8601.
    const wallTime = new Date(atMs).toLocaleString('sv-SE', { timeZone: zone })
    return Date.parse(`${wallTime.replace(' ', 'T')}Z`) - Math.floor(atMs / 1000) * 1000
  } catch (error) {
    if (error instanceof RangeError) return NaN
    throw error
  }
}

/** A time in UTC and, where that differs, as the clocks here show it. */
export function timeText(ms: number): string {
  const date = new Date(ms)
  if (Number.isNaN(date.getTime())) return `${ms} ms after 1970`
  const utc = date.toISOString()
  return date.getTimezoneOffset() === 0 ? utc : `${utc}, local time ${date.toLocaleString('sv-SE')}`
}

// ---- pairs and lists ----------------------------------------------------------------------------------------

/** Splits at the first `=`; the value may be empty. */
export function parsePair(text: string): readonly [string, string] {
  const at = text.indexOf('=')
  if (at > 0) return [text.slice(0, at), text.slice(at + 1)]
  throw new UsageError(`${quoted(text)} is no K=V`, 'like retention.ms=86400000')
}

/** For an option given several times: K=V pairs into a map. A key given twice with two values is refused. */
export function collectPair(text: string, before: Readonly<Record<string, string>> = {}): Record<string, string> {
  const [key, value] = parsePair(text)
  if (Object.hasOwn(before, key) && before[key] !== value) {
    throw new UsageError(`${key} is given twice, as ${quoted(before[key] ?? '')} and as ${quoted(value)}`)
  }
  // Not a literal: `__proto__=1` must arrive at the server, which refuses it by name.
  return Object.fromEntries([...Object.entries(before), [key, value]])
}

export type HeaderText = readonly [key: string, value: string]

/** For headers, of which several may have the same key. */
export function collectHeader(text: string, before: readonly HeaderText[] = []): HeaderText[] {
  return [...before, parsePair(text)]
}

/** For an option given several times: its values in order. */
export function collectText(text: string, before: readonly string[] = []): string[] {
  return [...before, text]
}

/** A directory to write to. Shells leave the `~` of `--data=~/weir` as it is, and a directory `~` invites accidents. */
export function parseDirectory(text: string): string {
  if (text !== '' && !text.startsWith('~')) return text
  throw new UsageError(`${quoted(text)} is no directory`, 'write the path out: only shells know ~, and not behind a =')
}

/** `TOPIC:P`, what names one partition. */
export function parseTopicPartition(text: string): { readonly topic: string; readonly partition: number } {
  const match = /^([^:]+):(\d{1,10})$/.exec(text)
  if (match !== null) return { topic: match[1]!, partition: parseInteger(match[2]!, 0, 2 ** 31 - 1) }
  throw new UsageError(`${quoted(text)} names no partition`, 'TOPIC:P, like flights:3')
}

/** Node ids, each once: `1,2,3`. */
export function parseIds(text: string): readonly number[] {
  const ids = text.split(',').map((part) => parseInteger(part.trim(), 0, 2 ** 31 - 1))
  if (new Set(ids).size === ids.length) return ids
  throw new UsageError(`${quoted(text)} names a node twice`)
}

/** Replaces `\n`, `\t`, `\r`, `\0` and `\\`: which are hard to type in a shell. */
export function unescaped(text: string): string {
  const plain: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', 0: '\0', '\\': '\\' }
  return text.replaceAll(/\\(.)/gs, (whole, letter: string) => plain[letter] ?? whole)
}

export function quoted(text: string): string {
  return JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}…` : text)
}
