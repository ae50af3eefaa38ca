// Decides whether the code agrees with each number in a statement.

import { alertRules } from '../../deploy/monitoring-files.ts'
import { blank, DAY_MS, quantitiesOf, type Quantity } from './quantities.ts'
import { constant, setting, SETTINGS } from './source-values.ts'

/**
 * Where a number comes from: `'file: CONSTANT, 2 * OTHER'` (see `constant`), a computed value, or a value that the manual
 * rounds.
 */
export type Source = string | number | { readonly about: number }

/** Each key is a regular expression. The numbers of a statement that it matches may have the values of its sources. */
export type Facts = Readonly<Record<string, Source | readonly Source[]>>

export interface Expected {
  readonly subject: RegExp
  readonly name: string
  readonly value: number
  readonly isRounded?: boolean
}

export interface Verdict {
  readonly quantity: Quantity
  /** Absent if nothing agrees with the number. */
  readonly checkedBy?: 'setting' | 'alert' | 'fact'
  readonly candidates: readonly Omit<Expected, 'subject'>[]
  readonly agreeing: readonly Expected[]
}

const ALERTS = new Map(alertRules().map(({ alert, expr }) => [alert, expr]))

export function expectedOf(facts: Facts): readonly Expected[] {
  return Object.entries(facts).flatMap(([pattern, sources]) =>
    [sources].flat().flatMap((source): readonly Expected[] => {
      const subject = new RegExp(pattern, 'i')
      if (typeof source === 'number') return [{ subject, name: `/${pattern}/`, value: source }]
      if (typeof source === 'object') return [{ subject, name: `/${pattern}/`, value: source.about, isRounded: true }]
      const [file, expressions] = source.split(': ')
      return expressions!
        .split(', ')
        .map((text) => ({ subject, name: `${file}: ${text}`, value: constant(file!, text) }))
    })
  )
}

/** Judges the numbers of `statement`, except those inside a match of `exemptions`. */
export function judge(
  statement: string,
  expected: readonly Expected[],
  exemptions: readonly RegExp[] = []
): readonly Verdict[] {
  const quantities = quantitiesOf(statement)
  if (quantities.length === 0) return []
  const relevant = expected.filter(({ subject }) => subject.test(statement))
  const unexempted = blank(statement, exemptions)
  return quantities
    .filter(({ at }) => unexempted[at] === statement[at])
    .map((quantity): Verdict => {
      const agrees = (one: Omit<Expected, 'subject'>) => isEqual(quantity, one)
      const defaults = nearbySettings(statement, quantity)
      const agreeing = isStatedDefault(statement, quantity) ? [] : relevant.filter(agrees)
      const verdict = { quantity, candidates: [...defaults, ...relevant], agreeing }
      if (defaults.some(agrees)) return { ...verdict, checkedBy: 'setting' }
      if (agreeing.length > 0) return { ...verdict, checkedBy: 'fact' }
      return alertThresholds(statement).some(agrees) ? { ...verdict, checkedBy: 'alert' } : verdict
    })
}

/** True for the form "`setting` (5 s)", in which nothing but the setting's default can be meant. */
export function isStatedDefault(statement: string, { at }: Quantity): boolean {
  return SETTINGS.has(
    /`([\w.]+)`(?: \(| defaults to | is by default |,? by default )`?$/.exec(statement.slice(0, at))?.[1] ?? ''
  )
}

/** Returns the default of the setting that is named before the number, or else after it, and its bounds if they fit. */
function nearbySettings(statement: string, { at, kind }: Quantity) {
  const named = [...statement.matchAll(/[a-z]+(?:\.[a-z]+)+/g)].filter(([name]) => SETTINGS.has(name))
  const name = (named.findLast(({ index }) => index < at) ?? named[0])?.[0]
  if (name === undefined || kind === 'level') return []
  const before = statement.slice(0, at)
  const fields = [
    ...(['default', 'workerDefault'] as const),
    ...(/(?:at most|up to|never more than) $/.test(before) ? (['max'] as const) : []),
    ...(before.endsWith('at least ') ? (['min'] as const) : [])
  ]
  return fields
    .map((field) => ({ name: `the ${field} of ${name}`, value: setting(name, field) }))
    .filter(({ value }) => !Number.isNaN(value))
}

/** Returns the numbers in the rule of the alert that a row describes. A duration in a rule has no fixed unit. */
function alertThresholds(statement: string) {
  const name = statement.split(' | ')[0]!
  const rule = ALERTS.get(name) ?? ''
  const values = [...quantitiesOf(rule).map(({ value }) => value), ...(rule.match(/\b0\.\d+/g) ?? []).map(Number)]
  return values.flatMap((value) => [1, 1000, DAY_MS].map((factor) => ({ name, value: value * factor })))
}

function isEqual({ kind, value }: Quantity, { isRounded, name, value: actual }: Omit<Expected, 'subject'>): boolean {
  if ((kind === 'level') !== name.startsWith('features:')) return false
  // Some sizes are a round number plus or minus a header, such as the 1,048,588 bytes of max.message.bytes.
  const tolerance = isRounded === true ? 0.05 : kind === 'bytes' ? 0.001 : 1e-9
  return Math.abs(value - actual) <= tolerance * Math.abs(actual)
}
