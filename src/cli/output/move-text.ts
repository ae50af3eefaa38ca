// Summarizes partition reassignments, and formats them as text.

import { summarizeMoves, type MovesSummary } from '../../client/admin/move-summary.ts'
import type { MoveProgress, PartitionMove } from '../../client/types.ts'
import { durationText } from './group-text.ts'
import { bytesText } from './progress-bar.ts'
import { table } from './table.ts'

/** Returns text such as `1.5 GiB left at 50.0 MiB/s, ETA 31 s`. */
export function moveProgressText({ remainingBytes, bytesPerSecond, etaMs }: MoveProgress): string {
  const eta = etaMs === undefined ? '' : `, ETA ${durationText(etaMs)}`
  return `${bytesText(remainingBytes)} left at ${bytesText(bytesPerSecond)}/s${eta}`
}

export function movesSummaryText(summary: MovesSummary): string {
  const { running, queued, stalled, totalBytes } = summary
  const counts = `${running} running, ${queued} queued${stalled > 0 ? `, ${stalled} stalled` : ''}`
  return totalBytes === 0 ? counts : `${counts}; ${moveProgressText(summary)}`
}

/** Returns one line for each reason for which moves are stalled, keyed by that reason. */
export function stallLines(moves: readonly PartitionMove[]): ReadonlyMap<string, string> {
  const lines = new Map<string, string>()
  for (const { topic, partition, stall } of moves) {
    if (stall === undefined || lines.has(stall.reason)) continue
    lines.set(stall.reason, `${topic}:${partition} is stalled: ${stall.message}`)
  }
  return lines
}

export function movesText(moves: readonly PartitionMove[]): string {
  if (moves.length === 0) return 'no reassignments in progress\n'
  const rows = moves.map(({ topic, partition, replicas, adding, removing, isr, queued, progress, stall }) => [
    topic,
    partition,
    ...[replicas, adding, removing, isr].map((ids) => ids.join(',')),
    stall?.reason ?? (queued === true ? 'queued' : 'running'),
    progress === undefined
      ? ''
      : `${bytesText(progress.totalBytes - progress.remainingBytes)} of ${bytesText(progress.totalBytes)}`,
    progress === undefined || queued === true ? '' : `${bytesText(progress.bytesPerSecond)}/s`,
    progress?.etaMs === undefined ? '' : durationText(progress.etaMs)
  ])
  const notes = [movesSummaryText(summarizeMoves(moves)), ...stallLines(moves).values()]
  const headings = ['topic', 'partition', 'replicas', 'adding', 'removing', 'in sync', 'state', 'copied', 'rate', 'eta']
  return `${table(headings, rows)}\n${notes.join('\n')}\n`
}
