// Explains why a page lacks records: they follow an open transaction, their timestamps are out of order, a batch is
// unreadable, or a limit stopped the search before it read their partition.

import { countText } from '../../lib/base/quantities.ts'
import { resolvePositions } from '../consumer/offset-lookup.ts'
import { isRetriableError } from '../errors.ts'
import type { OffsetRange } from './search-cursor.ts'
import type { SearchSession } from './search-session.ts'
import type { SearchWarning } from './search-types.ts'

const PARTITIONS_SHOWN = 5
/** Concurrent producers routinely write timestamps that are out of order by less than this. */
const DISORDER_MS = 1_000
const LOOKUP_MS = 2_000

/** Each of `hidden` starts at the last stable offset of its partition. */
export function transactionWarnings(topic: string, hidden: readonly OffsetRange[]): SearchWarning[] {
  if (hidden.length === 0) return []
  const offsets = hidden.reduce((sum, { end, start }) => sum + end - start, 0)
  const message =
    `an open transaction hides up to ${countText(offsets, 'record')} from ${positionsText(topic, hidden)}; ` +
    'see `weir transaction list`, or use the isolation level read_uncommitted'
  return [{ code: 'open-transaction', message }]
}

/** `unread` holds the partitions that the search did not get to. */
export function unmergedWarnings(topic: string, unread: readonly OffsetRange[]): SearchWarning[] {
  if (unread.length === 0) return []
  const message =
    `the search reached its time or size limit before it read ${countText(unread.length, 'partition')} of ${topic}, ` +
    'so their records may be listed out of timestamp order'
  return [{ code: 'timestamp-order', message }]
}

/** `first` describes the first of the `count` batches that the search has skipped. */
export function unreadableWarnings(
  skipped: { readonly first: string; readonly count: number } | undefined
): SearchWarning[] {
  if (skipped === undefined) return []
  const more = skipped.count > 1 ? `, and other such batches (${skipped.count} in all)` : ''
  return [{ code: 'undecoded-records', message: skipped.first + more }]
}

/** Asks the leaders whether the ranges that a newest-first page left out have records after its end, `pageEndMs`. */
export async function orderWarnings(
  session: SearchSession,
  remaining: readonly OffsetRange[],
  pageEndMs: number
): Promise<SearchWarning[]> {
  const { cluster, topic } = session
  const position = { timestamp: Math.max(pageEndMs, 0) + DISORDER_MS }
  if (!Number.isSafeInteger(position.timestamp)) return []
  const ranges = remaining.filter(({ partition }) => session.leaderOf(partition) !== '')
  const queries = ranges.map(({ partition }) => ({ topic, partition, position }))
  try {
    const found = await session.wait(resolvePositions(cluster, queries, cluster.nowMs + LOOKUP_MS))
    const newer = ranges.flatMap((range, index) => {
      const { offset } = found[index]!
      return offset >= range.start && offset < range.end ? [{ ...range, start: offset }] : []
    })
    if (newer.length === 0) return []
    const message = `timestamps are out of order, so newer records are listed after older ones: see ${positionsText(topic, newer)}`
    return [{ code: 'timestamp-order', message }]
  } catch (error) {
    if (!isRetriableError(error)) throw error
    return [{ code: 'timestamp-order', message: 'a leader did not report whether later pages have newer records' }]
  }
}

function positionsText(topic: string, ranges: readonly OffsetRange[]): string {
  const shown = ranges
    .slice(0, PARTITIONS_SHOWN)
    .map(({ partition, start }) => `offset ${start} of ${topic}-${partition}`)
  return shown.join(', ') + (ranges.length > shown.length ? ` and ${ranges.length - shown.length} more` : '')
}
