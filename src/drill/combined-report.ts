// Combines the reports of a drill that runs each trial on a cluster of its own.

import type { DrillReport } from './drill-runner.ts'
import { spread } from './statistics.ts'

/** `reports` must not be empty, and each must cover one trial. The result is green only if all of them are. */
export function combineReports(reports: readonly DrillReport[]): DrillReport {
  const first = reports[0]!
  const counts = reports.map(({ acked, failed, ackedLost, duplicated, reordered, corrupt, trials }) => ({
    acked,
    failed,
    ackedLost,
    duplicated,
    reordered,
    corrupt,
    trials
  }))
  const reasons = reports.flatMap(({ reason, seed }) => (reason === undefined ? [] : [`seed ${seed}: ${reason}`]))
  return {
    ...first,
    ...sumFields(counts),
    ...(first.group && { group: sumFields(reports.map(({ group }) => group!)) }),
    ...(first.copy && { copy: sumFields(reports.map(({ copy }) => copy!)) }),
    ...(first.upgrade && { upgrade: sumFields(reports.map(({ upgrade }) => upgrade!)) }),
    unavailableMs: spread(reports.map(({ unavailableMs }) => unavailableMs.max)),
    verdict: reasons.length === 0 ? 'green' : 'red',
    reason: reasons.length === 0 ? undefined : reasons.join('; ')
  }
}

function sumFields<T extends Record<keyof T, number>>(all: readonly T[]): T {
  const names = Object.keys(all[0]!) as (keyof T)[]
  return Object.fromEntries(names.map((name) => [name, all.reduce((sum, one) => sum + one[name], 0)])) as T
}
