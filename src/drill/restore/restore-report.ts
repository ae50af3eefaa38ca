// Adds up the trials of the `restore` drill, and decides the verdict.

import type { DrillScript } from '../scripts.ts'
import { spread, type Spread } from '../statistics.ts'

export const RESTORE_COUNTS = [
  ['restored', 'transactions restored'],
  ['afterPoint', 'transactions after the restore point'],
  ['coldOffsets', 'offsets served from the bucket']
] as const

/** The counts that must be 0. */
export const RESTORE_VIOLATIONS = [
  ['lost', 'transactions lost'],
  ['split', 'transactions restored in part'],
  ['aborted', 'aborted transactions visible'],
  ['misplaced', 'records moved, duplicated or corrupt'],
  ['wrongKeys', 'compacted keys with a wrong value'],
  ['lostRecords', 'records lost outside transactions'],
  ['groupsAhead', 'group offsets beyond the log'],
  ['wrongCopies', 'records not copied exactly once'],
  ['wrongWrites', 'new writes lost or duplicated'],
  ['changedObjects', 'objects of the old cluster changed']
] as const

type Counts = Readonly<Record<(typeof RESTORE_COUNTS | typeof RESTORE_VIOLATIONS)[number][0], number>>

export interface RestoreTrialResult extends Counts {
  /** The duration of the restore, including the restart of a killed node. */
  readonly unavailableMs: number
}

export interface RestoreDrillReport extends Counts {
  readonly drill: string
  readonly trials: number
  readonly seed: number
  readonly unavailableMs: Spread
  readonly verdict: 'green' | 'red'
  /** Why the verdict is red. */
  readonly reason: string
}

export function restoreReport(
  script: DrillScript,
  seed: number,
  results: readonly RestoreTrialResult[]
): RestoreDrillReport {
  const sum = (key: keyof Counts) => results.reduce((total, result) => total + result[key], 0)
  const totals = Object.fromEntries(
    [...RESTORE_COUNTS, ...RESTORE_VIOLATIONS].map(([key]) => [key, sum(key)])
  ) as Counts
  const unavailableMs = spread(results.map((result) => result.unavailableMs))
  const reasons = RESTORE_VIOLATIONS.flatMap(([key, text]) => (totals[key] > 0 ? [`${totals[key]} ${text}`] : []))
  if (results.some(({ restored }) => restored === 0)) reasons.push('a trial restored no transaction')
  if (results.some(({ coldOffsets }) => coldOffsets === 0)) reasons.push('a trial served nothing from the bucket')
  if (unavailableMs.p99 > script.limitMs)
    reasons.push(`the restore took ${unavailableMs.p99} ms at p99, the limit is ${script.limitMs} ms`)
  const verdict = reasons.length === 0 ? 'green' : 'red'
  return {
    drill: script.name,
    trials: results.length,
    seed,
    ...totals,
    unavailableMs,
    verdict,
    reason: reasons.join('; ')
  }
}
