// Formats a plan of partition moves as text.

import type { BrokerShare, MovePlan } from '../../client/types.ts'
import { countText } from '../../lib/base/quantities.ts'
import { durationText } from './group-text.ts'
import { bytesText } from './progress-bar.ts'
import { table } from './table.ts'

/** Returns each broker before and after the plan, followed by the totals. */
export function planText(plan: MovePlan): string {
  const rows = plan.brokers.map(({ id, rack, host, before, after }) => {
    const change = (field: keyof BrokerShare, text: (amount: number) => string = String) =>
      [...new Set([text(before[field]), text(after[field])])].join(' -> ')
    const traffic = change('leaderBytesPerSecond', (rate) => `${bytesText(rate)}/s`)
    return [id, rack, host, change('replicas'), change('sizeBytes', bytesText), change('leaders'), traffic]
  })
  const eta = plan.durationMs <= 0 ? '' : `, ETA ${durationText(plan.durationMs)}`
  const lines = [
    ...(plan.moveCount === 0
      ? []
      : [`${partitionsText(plan.moveCount)} to change, ${bytesText(plan.copyBytes)} to copy${eta}`]),
    ...(plan.pendingMoves === 0
      ? []
      : [`already being moved, and counted as finished: ${partitionsText(plan.pendingMoves)}`]),
    ...plan.warnings.map((warning) => `warning: ${warning}`)
  ]
  const headings = ['broker', 'rack', 'host', 'replicas', 'size', 'leaders', 'leader traffic']
  return `${table(headings, rows)}\n${lines.map((line) => `${line}\n`).join('')}`
}

export function plannedMovesText({ moves, moveCount }: MovePlan): string {
  if (moveCount === 0) return ''
  const rows = moves.map(({ topic, partition, before, after, sizeBytes }) => [
    topic,
    partition,
    before.join(','),
    after.join(','),
    bytesText(sizeBytes)
  ])
  const more = moveCount > moves.length ? `and ${moveCount - moves.length} more\n` : ''
  return `${table(['topic', 'partition', 'from', 'to', 'size'], rows)}${more}\n`
}

export function partitionsText(count: number): string {
  return countText(count, 'partition')
}
