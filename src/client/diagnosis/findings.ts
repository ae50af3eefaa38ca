// Creates findings, merges those with the same cause, and assembles them into a diagnosis. This module performs no I/O.

import { groupByKey } from '../../lib/base/maps.ts'
import { classify } from '../findings/catalog.ts'
import type { Diagnosis, Finding, PassedCheck, Severity, SkippedCheck } from './diagnosis-types.ts'
import { named } from './wording.ts'

const SEVERITIES: readonly Severity[] = ['error', 'warning', 'info']

/** The outcome of one group of the doctor's checks. */
export interface Assessment {
  readonly findings: readonly Finding[]
  readonly passed: readonly PassedCheck[]
}

export function findingOf(code: Finding['code'], message: string, nextStep?: string): Finding {
  return { ...classify(code), message, ...(nextStep === undefined ? {} : { nextStep }) }
}

/** The verdict if nothing is wrong. It must not suggest that the skipped checks have passed. */
export function noProblemText(skipped: readonly SkippedCheck[]): string {
  return skipped.length === 0 ? 'No problem was found.' : 'No problem was found, but some checks were skipped.'
}

export function conclude(
  subject: string,
  summary: string,
  findings: readonly Finding[],
  skipped: readonly SkippedCheck[]
): Diagnosis {
  return {
    subject,
    healthy: findings.every(({ severity }) => severity === 'info'),
    summary,
    findings: [...findings].sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity)),
    skipped
  }
}

/** Keeps one finding per cause. It retains the sentences of its first partition, and names the other partitions. */
export function mergePartitions(findings: readonly Finding[]): Finding[] {
  const causes = groupBy(findings, ({ broker, code, severity, topic }) => `${code} ${severity} ${broker} ${topic}`)
  return causes.map((same) => {
    const first = same[0]!
    const partitions = [...new Set(same.flatMap((finding) => finding.partitions ?? []))]
    if (partitions.length < 2) return first
    const message = `${first.message} The same cause applies to ${named('partition', partitions.slice(1))}.`
    return { ...first, message, partitions }
  })
}

/** Returns the items that have the same key, in order of first appearance. */
export function groupBy<T>(items: readonly T[], keyOf: (item: T) => string): T[][] {
  return [...groupByKey(items, keyOf).values()]
}
