// Formats numbers, sizes, durations and times. Times are shown in the browser's time zone.

import { BYTE_UNITS, plural, TIME_UNITS } from '../../../lib/base/quantities.ts'

/** Shown in place of a value that is unknown or does not apply. */
export const NO_VALUE = '–'

const EXACT = new Intl.NumberFormat('en-US', { maximumFractionDigits: 1 })
const COMPACT = new Intl.NumberFormat('en-US', { notation: 'compact', maximumSignificantDigits: 3 })
const SIZE_UNITS = [...BYTE_UNITS, 'PiB', 'EiB']

/** Formats a number with thousands separators: "1,234,567". */
export function formatNumber(value: number | undefined): string {
  return value === undefined ? NO_VALUE : EXACT.format(value)
}

/** Formats a number with three significant digits: "1.23M". */
export function formatCompact(value: number | undefined): string {
  if (value === undefined) return NO_VALUE
  return Math.abs(value) < 100 ? EXACT.format(value) : COMPACT.format(value)
}

/** Formats a count with its noun: "1 topic", "2 topics". */
export function formatCount(count: number, noun: string, many?: string): string {
  return `${formatNumber(count)} ${plural(count, noun, many)}`
}

/** Formats a size in binary units: "1.5 MiB". */
export function formatBytes(bytes: number | undefined): string {
  if (bytes === undefined) return NO_VALUE
  const power = Math.min(Math.floor(Math.log2(Math.max(1, bytes)) / 10), SIZE_UNITS.length - 1)
  const value = bytes / 1024 ** power
  return `${EXACT.format(power === 0 || value >= 100 ? Math.round(value) : value)} ${SIZE_UNITS[power]}`
}

/** Formats a duration with at most two units: "250 ms", "12 s", "3 h 20 min". */
export function formatDuration(ms: number | undefined): string {
  if (ms === undefined) return NO_VALUE
  const index = TIME_UNITS.findIndex(([, size]) => ms >= size)
  const first = TIME_UNITS[index]
  const second = TIME_UNITS[index + 1]
  if (first === undefined) return `${Math.round(ms)} ms`
  const whole = `${formatNumber(Math.floor(ms / first[1]))} ${first[0]}`
  const rest = second === undefined ? 0 : Math.floor((ms % first[1]) / second[1])
  return rest === 0 ? whole : `${whole} ${rest} ${second?.[0]}`
}

/** Formats the time since `timeMs` with one unit: "just now", "5 min ago". */
export function formatAgo(timeMs: number, nowMs = Date.now()): string {
  const elapsed = nowMs - timeMs
  const unit = TIME_UNITS.find(([, size]) => elapsed >= size)
  return unit === undefined || elapsed < 5000 ? 'just now' : `${Math.floor(elapsed / unit[1])} ${unit[0]} ago`
}

/** Formats a time as "2026-12-27 11:05:09", or with milliseconds. An invalid time is shown as its number. */
export function formatTime(timeMs: number, { millis = false } = {}): string {
  const local = new Date(timeMs - new Date(timeMs).getTimezoneOffset() * 60_000)
  if (Number.isNaN(local.getTime())) return String(timeMs)
  return local
    .toISOString()
    .replace('T', ' ')
    .slice(0, millis ? -1 : -5)
}

/** Capitalizes a message of the cluster and ends it with a period, unless it starts with a name such as a setting. */
export function formatSentence(text: string): string {
  const capitalized = /^[a-z]+[ ,:]/.test(text) ? text.charAt(0).toUpperCase() + text.slice(1) : text
  return /[.?!]$/.test(capitalized) ? capitalized : `${capitalized}.`
}
