// The `mirror` drill: fails over from one cluster to a standby in each trial, and adds up the results.

import { seededRandom } from '../../lib/base/seeded-random.ts'
import type { DrillScript } from '../scripts.ts'
import { spread, type Spread } from '../statistics.ts'
import { MirrorTrial, type MirrorTrialOptions, type MirrorTrialResult } from './mirror-trial.ts'

export interface MirrorDrillOptions extends MirrorTrialOptions {
  readonly script: DrillScript
  readonly trials: number
  readonly seed: number
  onTrial(trial: number, unavailableMs: number): void
}

/** The counts that must be 0, and their descriptions. */
export const MIRROR_VIOLATIONS = [
  ['lost', 'lost after the mirror had caught up'],
  ['different', 'different from the source'],
  ['skipped', 'skipped by the group'],
  ['repeated', 'redelivered after a copied commit'],
  ['wrongWrites', 'new writes lost, duplicated or rejected'],
  ['wrongTransactions', 'trials with a wrong transaction outcome']
] as const

export interface MirrorDrillReport extends Omit<MirrorTrialResult, 'unavailableMs'> {
  readonly drill: string
  readonly trials: number
  readonly seed: number
  readonly unavailableMs: Spread
  readonly verdict: 'green' | 'red'
  /** Why the verdict is red. */
  readonly reason: string
}

export async function runMirrorTrials(options: MirrorDrillOptions): Promise<MirrorDrillReport> {
  const random = seededRandom(options.seed)
  const results: MirrorTrialResult[] = []
  for (let trial = 1; trial <= options.trials; trial++) {
    const result = await new MirrorTrial(options, `drill-${trial}`).run((count) => random.below(count))
    results.push(result)
    options.onTrial(trial, result.unavailableMs)
  }
  return mirrorReport(options, results)
}

export function mirrorReport(
  { script, seed }: Pick<MirrorDrillOptions, 'script' | 'seed'>,
  results: readonly MirrorTrialResult[]
): MirrorDrillReport {
  const sum = (key: keyof MirrorTrialResult) => results.reduce((total, result) => total + result[key], 0)
  const keys = ['copied', 'notCopied', ...MIRROR_VIOLATIONS.map(([key]) => key)] as const
  const totals = Object.fromEntries(keys.map((key) => [key, sum(key)])) as Record<(typeof keys)[number], number>
  const unavailableMs = spread(results.map((result) => result.unavailableMs))
  const reasons = MIRROR_VIOLATIONS.flatMap(([key, text]) => (totals[key] > 0 ? [`${totals[key]} ${text}`] : []))
  if (unavailableMs.p99 > script.limitMs) {
    reasons.push(`the failover took ${unavailableMs.p99} ms at p99, the limit is ${script.limitMs} ms`)
  }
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
