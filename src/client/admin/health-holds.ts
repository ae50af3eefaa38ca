// Derives health findings from what the cluster reports about holds and lost jobs. This module performs no I/O.

import { jobLossText } from '../../lib/base/loss-text.ts'
import { groupByKey } from '../../lib/base/maps.ts'
import { bytesText } from '../../lib/base/quantities.ts'
import { command } from '../../lib/base/shell-word.ts'
import type { ClusterDescription, HealthFinding, NodeProbe } from '../types.ts'

export interface HoldWarning {
  readonly code: 'hold-rejects-writes' | 'hold-large' | 'hold-unknown'
  readonly topic: string
  readonly text: string
}

export function heldTopicName(topic: string): string {
  return topic === '' ? 'a topic that this user may not describe' : `topic ${topic}`
}

export function rejectionWarning(topic: string, cause = ''): HoldWarning {
  const text = `${heldTopicName(topic)} rejects writes, because it keeps records for unfinished jobs while a broker is low on disk space${cause}`
  return { code: 'hold-rejects-writes', topic, text }
}

/** Returns the most urgent warning of each topic. */
export function holdWarnings(probes: readonly NodeProbe[]): HoldWarning[] {
  const reports = probes.flatMap(({ id, node }) => (node?.heldTopics ?? []).map((held) => ({ ...held, id })))
  return [...groupByKey(reports, ({ topic }) => topic)].flatMap(([topic, all]): HoldWarning[] => {
    const find = (wanted: string) => all.find(({ warning }) => warning === wanted)
    const unread = all.flatMap(({ holds }) => holds).find(({ unsubscribed }) => unsubscribed)
    const cause = unread === undefined ? '' : ` (the workers of queue ${unread.group} no longer subscribe to it)`
    if (find('rejecting') !== undefined) return [rejectionWarning(topic, cause)]
    const report = find('large') ?? find('unknown')
    if (report === undefined) return []
    const kept = `${heldTopicName(topic)} keeps ${bytesText(report.jobBytes)} on broker ${report.id}`
    return report.warning === 'large'
      ? [
          {
            code: 'hold-large',
            topic,
            text: `${kept} for unfinished jobs, and will reject writes if the disk gets low on space${cause}`
          }
        ]
      : [
          {
            code: 'hold-unknown',
            topic,
            text: `${kept}, because its unfinished jobs have been unknown for at least 15 minutes`
          }
        ]
  })
}

/** Uses an existing code, because programs may rely on `HealthProblemCode` being complete. */
export function holdProblems(probes: readonly NodeProbe[]): HealthFinding<'disk-full'>[] {
  return holdWarnings(probes).flatMap(({ code, ...rest }) =>
    code === 'hold-rejects-writes' ? [{ code: 'disk-full' as const, message: messageOf(rest) }] : []
  )
}

export function holdNotices(probes: readonly NodeProbe[]): HealthFinding<'hold-large' | 'hold-unknown'>[] {
  return holdWarnings(probes).flatMap(({ code, ...rest }) =>
    code === 'hold-rejects-writes' ? [] : [{ code, message: messageOf(rest) }]
  )
}

function messageOf({ text, topic }: Omit<HoldWarning, 'code'>): string {
  return `${text}: run ${command('explain topic', topic || 'TOPIC')}`
}

/** Lost jobs are not a problem, because scripts wait for a healthy cluster after they trim a topic. */
export function jobLossNotices(lost: ClusterDescription['health']['jobLosses']): HealthFinding<'job-loss'>[] {
  if (!lost) return []
  const texts = lost.losses.map(jobLossText)
  if (lost.total > texts.length) texts.push(`the unacknowledged losses of jobs total ${lost.total}`)
  return texts.map((text) => ({ code: 'job-loss', message: `${text}: see \`weir loss list\`` }))
}
