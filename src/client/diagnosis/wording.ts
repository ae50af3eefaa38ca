// Formats the numbers, lists and command arguments in the sentences of findings.

import { durationText as positiveDurationText, plural } from '../../lib/base/quantities.ts'

export { bytesText, groupedCountText as count } from '../../lib/base/quantities.ts'
export { command } from '../../lib/base/shell-word.ts'

const LISTED_MAX = 5
/** The latest time that JavaScript can format. */
const TIME_MS_MAX = 8.64e15
let timeFormat: Intl.DateTimeFormat | undefined

/** Returns, for example, `1, 2 and 3`. A long list ends with the number of omitted items. */
export function list(items: readonly (string | number)[]): string {
  const shown = items.length > LISTED_MAX ? [...items.slice(0, LISTED_MAX), `${items.length - LISTED_MAX} more`] : items
  return shown.length < 2 ? shown.join('') : `${shown.slice(0, -1).join(', ')} and ${shown.at(-1)}`
}

/** Returns, for example, `broker 2` or `brokers 2 and 3`. Numbers are listed in ascending order. */
export function named(noun: string, items: readonly (string | number)[]): string {
  const sorted = items.every((item) => typeof item === 'number') ? items.toSorted((a, b) => a - b) : items
  return `${plural(items.length, noun)} ${list(sorted)}`
}

/** Turns the text of an error or a health problem into a sentence. */
export function sentence(text: string): string {
  const capitalized = text.replace(/^[a-z](?=[a-z]*[ ,:])/, (letter) => letter.toUpperCase())
  return capitalized.endsWith('.') ? capitalized : `${capitalized}.`
}

/** The difference between times from two machines can be negative, which is shown as 0. */
export function durationText(ms: number): string {
  return positiveDurationText(Math.max(ms, 0))
}

/** Returns, for example, `2026-03-02 03:12:44 UTC`. The Swedish locale formats dates in ISO 8601 order. */
export function timeText(ms: number): string {
  if (!(Math.abs(ms) <= TIME_MS_MAX)) return `${ms} ms after 1970`
  timeFormat ??= new Intl.DateTimeFormat('sv-SE', { dateStyle: 'short', timeStyle: 'medium', timeZone: 'UTC' })
  return `${timeFormat.format(ms)} UTC`
}
