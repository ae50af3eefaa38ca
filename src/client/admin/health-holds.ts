// Derives health findings from what the cluster reports about holds. This module performs no I/O.

import { groupByKey } from '../../lib/base/maps.ts'
import type { Description } from '../findings/entry.ts'
import { condition, type Condition } from '../findings/health-condition.ts'
import type { NodeProbe } from '../types.ts'

export interface HoldWarning extends Description {
  readonly code: 'hold-rejects-writes' | 'hold-large' | 'hold-unknown'
  readonly topic: string
}

export function rejectionWarning(topic: string, unsubscribedQueue?: string): HoldWarning {
  return { ...condition('disk-full', { topic, unsubscribedQueue }), code: 'hold-rejects-writes', topic }
}

/** Returns the most urgent warning of each topic. */
export function holdWarnings(probes: readonly NodeProbe[]): HoldWarning[] {
  const reports = probes.flatMap(({ id, node }) => (node?.heldTopics ?? []).map((held) => ({ ...held, id })))
  return [...groupByKey(reports, ({ topic }) => topic)].flatMap(([topic, all]): HoldWarning[] => {
    const find = (wanted: string) => all.find(({ warning }) => warning === wanted)
    const unsubscribedQueue = all.flatMap(({ holds }) => holds).find(({ unsubscribed }) => unsubscribed)?.group
    if (find('rejecting') !== undefined) return [rejectionWarning(topic, unsubscribedQueue)]
    const report = find('large') ?? find('unknown')
    if (report === undefined) return []
    const found =
      report.warning === 'large'
        ? condition('hold-large', { topic, unsubscribedQueue }, report.id, report.jobBytes)
        : condition('hold-unknown', topic, report.id, report.jobBytes)
    return [{ ...found, topic }]
  })
}

/** Uses an existing code, because programs may rely on `HealthProblemCode` being complete. */
export function holdProblems(probes: readonly NodeProbe[]): Condition[] {
  return holdWarnings(probes)
    .filter(({ code }) => code === 'hold-rejects-writes')
    .map((warning) => ({ ...warning, code: 'disk-full' }))
}

export function holdNotices(probes: readonly NodeProbe[]): Condition[] {
  return holdWarnings(probes).flatMap(({ code, ...rest }) =>
    code === 'hold-rejects-writes' ? [] : [{ code, ...rest }]
  )
}
