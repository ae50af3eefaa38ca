// Computes the counts of a share partition from its stored state and its leader's report. This module performs no I/O.

import type { QueueCounts, ShareInspection } from '../../../../src/lib/rpc/messages.ts'
import { PageKind, totalsOf, type DeliveryState } from '../../../group/share/delivery-state.ts'

const NO_COUNTS: QueueCounts = {
  ready: 0,
  inFlight: 0,
  waiting: 0,
  deadPending: 0,
  dead: 0,
  expiring: 0,
  oldestMs: 0,
  scheduled: 0,
  blocked: 0
}

/** `state` is undefined if the group has no position yet, and `inspection` if the leader is unavailable. */
export function countsOf(
  state: DeliveryState | undefined,
  inspection: ShareInspection | undefined,
  nowMs: number
): QueueCounts {
  const stored = state === undefined ? NO_COUNTS : storedCounts(state, inspection, nowMs)
  if (inspection === undefined) return stored
  const { loaded, oldestTimestamp } = inspection
  const { blocked, deadPending, inFlight, ready, scheduled, waiting } = loaded ?? stored
  const counts = { inFlight, scheduled, waiting, blocked, deadPending, dead: loaded?.deadLetters ?? stored.dead }
  if (typeof loaded?.oldestMs === 'number' && (loaded.oldestMs !== 0 || typeof oldestTimestamp === 'number'))
    return { ...counts, ready, expiring: loaded.expiring ?? 0, oldestMs: loaded.oldestMs }
  // Without an oldest record, the remaining offsets are transaction markers or were removed by compaction.
  if (typeof oldestTimestamp !== 'number')
    return { ...NO_COUNTS, ...counts, ready: Math.min(ready, countRedriven(state)) }
  // The oldest record may be one that is not due. A producer's clock may be ahead of this broker's.
  const oldestMs = oldestTimestamp < 0 || scheduled > 0 ? -1 : Math.max(nowMs - oldestTimestamp, 0)
  return { ...counts, ready, expiring: stored.expiring, oldestMs }
}

/** Returns an upper bound for the number of jobs that are delivered from their dead letters instead of the log. */
export function countRedriven(state: DeliveryState | undefined): number {
  return (state && totalsOf(state, PageKind.redriven)?.counts[0]) ?? 0
}

function storedCounts(state: DeliveryState, inspection: ShareInspection | undefined, nowMs: number): QueueCounts {
  const { expiringOffset = -1, highWatermark = state.endOffset, logStartOffset = 0 } = inspection ?? {}
  const sizeOf = (first: number, end: number) => Math.max(end - Math.max(first, logStartOffset), 0)
  const parked = parkedCounts(state)
  const counts = {
    ...NO_COUNTS,
    ...parked,
    ready: parked.ready + sizeOf(state.endOffset, highWatermark),
    dead: state.deadLetters,
    expiring: countListed(state, logStartOffset, expiringOffset)
  }
  for (const { first, isDead, isScheduled, last, lock, notBeforeMs } of state.unfinished) {
    const unlocked = notBeforeMs <= nowMs ? 'ready' : isScheduled === true ? 'scheduled' : 'waiting'
    counts[isDead ? 'deadPending' : lock === undefined ? unlocked : 'inFlight'] +=
      isDead || countRedriven(state) > 0 ? last + 1 - first : sizeOf(first, last + 1)
  }
  return counts
}

/** Counts the unfinished records from `start` up to `end`, except those in pages. */
export function countListed({ endOffset, unfinished }: DeliveryState, start: number, end: number): number {
  const sizeOf = (first: number, last: number) => Math.max(Math.min(last + 1, end) - Math.max(first, start), 0)
  return unfinished.reduce((sum, { first, last }) => sum + sizeOf(first, last), sizeOf(endOffset, Infinity))
}

/** Only the leader knows which of these records have become due since they were stored. */
export function parkedCounts(state: DeliveryState | undefined) {
  const totals = state && totalsOf(state, PageKind.parked)
  const [scheduled = 0, waiting = 0, blocked = 0] = totals?.counts ?? []
  return { scheduled, waiting, blocked, ready: (totals?.unfinished ?? 0) - scheduled - waiting - blocked }
}

/**
 * Returns an upper bound for the finished and dead jobs from offset `from` on. The state does not tell them from skipped
 * records or from offsets without a record, nor where the unfinished jobs in its pages are.
 */
export function countFinished(state: DeliveryState | undefined, from: number): number {
  if (state === undefined) return 0
  let count = state.endOffset - from
  for (const { first, isDead, last } of state.unfinished) {
    if (!isDead) count -= Math.max(last + 1 - Math.max(first, from), 0)
  }
  const parked = totalsOf(state, PageKind.parked)
  if (parked !== undefined) count -= Math.max(parked.unfinished - Math.max(from - parked.firstOffset, 0), 0)
  return Math.max(count, 0)
}

/** Adds up the counts, and keeps the largest age. */
export function totalOf(all: readonly QueueCounts[]): QueueCounts {
  const total = { ...NO_COUNTS }
  for (const counts of all) {
    for (const name of [
      'ready',
      'inFlight',
      'scheduled',
      'waiting',
      'blocked',
      'deadPending',
      'dead',
      'expiring'
    ] as const) {
      total[name] += counts[name]
    }
    total.oldestMs = Math.max(total.oldestMs, counts.oldestMs)
  }
  if (total.oldestMs === 0 && all.some(({ oldestMs }) => oldestMs < 0)) total.oldestMs = -1
  return total
}
