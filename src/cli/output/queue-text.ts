// Formats the text output of `weir queue`.

import { bytesText, durationText } from '../../lib/base/quantities.ts'
import type { QueueCounts, QueueDescription, QueuePartition, QueueSummary, RedriveResult } from '../../client/types.ts'
import { keyValueTable, table, type Cell } from './table.ts'

const COUNT_HEADERS = ['ready', 'in flight', 'waiting', 'dead', 'oldest', 'scheduled', 'blocked']
/** Text output shows only this many skipped dead letters. */
const SKIPPED_SHOWN = 20

function countCells({ blocked, dead, inFlight, oldestMs, ready, scheduled, waiting }: QueueCounts): Cell[] {
  return [ready, inFlight, waiting, dead, oldestMs > 0 ? durationText(oldestMs) : undefined, scheduled, blocked]
}

function countNotes({ deadPending, expiring }: QueueCounts): string[] {
  return [
    ...(deadPending > 0 ? [`dead letters pending: ${deadPending}`] : []),
    ...(expiring > 0 ? [`close to retention: ${expiring}`] : [])
  ]
}

export function queueListText(queues: readonly QueueSummary[]): string {
  return table(
    ['queue', 'workers', ...COUNT_HEADERS, 'notes'],
    queues.map((one) => {
      const unavailable = one.unavailablePartitions > 0 ? [`partitions unavailable: ${one.unavailablePartitions}`] : []
      return [
        one.group,
        one.workerCount,
        ...countCells(one),
        [...(one.paused ? ['paused'] : []), ...unavailable, ...countNotes(one)].join('; ')
      ]
    })
  )
}

export function queueText(queue: QueueDescription): string {
  const { deadLetterTopic, partitions, workers } = queue
  const totals = countCells(queue)
  const fate = queue.keepsDeadJobs === true ? 'kept internally' : 'discarded'
  const blocked = new Set(partitions.flatMap(({ deadLetterError }) => deadLetterError?.message ?? []))
  return [
    keyValueTable([
      ['queue', queue.group],
      ['coordinator', `broker ${queue.coordinator}`],
      ['workers', queue.workerCount],
      ...(queue.paused ? [['paused', 'yes'] as const] : []),
      ...COUNT_HEADERS.map((header, index) => [header, totals[index]] as const),
      ['dead-letter topic', deadLetterTopic === '' ? `none (failed records are ${fate})` : deadLetterTopic],
      ...[...blocked].map((message) => ['dead letters blocked', message] as const)
    ]),
    table(
      ['topic', 'partition', 'start', 'end', ...COUNT_HEADERS, 'notes'],
      partitions.map((one) => [
        one.topic,
        one.partition,
        one.startOffset < 0 ? undefined : one.startOffset,
        one.endOffset < 0 ? undefined : one.endOffset,
        ...countCells(one),
        partitionNotes(one)
      ])
    ),
    table(
      ['worker', 'client', 'host', 'partitions'],
      workers.map((one) => [one.memberId, one.clientId, one.host, one.partitions.length])
    )
  ].join('\n')
}

function partitionNotes(partition: QueuePartition): string {
  const { atLimit, behindTransaction = 0, error, heldBytes = 0 } = partition
  const notes = [
    ...(atLimit ? ['at the limit of unfinished records'] : []),
    ...(behindTransaction > 0 ? [`behind an open transaction: ${behindTransaction}`] : []),
    ...(heldBytes > 0 ? [`holds ${bytesText(heldBytes)}`] : []),
    ...countNotes(partition)
  ]
  return (error === undefined ? notes : [error.name, ...notes]).join('; ')
}

export function redriveText(queue: string, result: RedriveResult): string {
  const { deadLetterTopic, expiredOffsets, redriven, remainingOffsets, skipped, skippedLetters } = result
  const summary = keyValueTable([
    ['queue', queue],
    ['dead-letter topic', deadLetterTopic || 'none'],
    ['sent back', redriven],
    ['skipped', skipped],
    ...(expiredOffsets > 0 ? [['deleted from the dead-letter topic unread', expiredOffsets] as const] : []),
    ...(remainingOffsets > 0 ? [['left to read', `${remainingOffsets} (redrive again to continue)`] as const] : [])
  ])
  if (skipped === 0) return summary
  const shown = skippedLetters.slice(0, SKIPPED_SHOWN)
  const rows = table(
    ['skipped in partition', 'offset', 'reason'],
    shown.map(({ offset, partition, reason }) => [partition, offset, reason])
  )
  return `${summary}\n${rows}${skipped > shown.length ? `and ${skipped - shown.length} more\n` : ''}`
}
