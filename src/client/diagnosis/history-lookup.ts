// Looks up the entries of the metadata history that an explanation quotes.

import type { Admin, HistoryQuery } from '../types.ts'
import type { OptionalChecks } from './optional-checks.ts'

export interface PastChange {
  readonly timeMs: number
  /** A sentence that says what changed and why. */
  readonly text: string
}

/** Ignores the leader changes of a deleted topic that had the same name. */
export async function lastLeaderChange(
  checks: OptionalChecks,
  admin: Admin,
  topic: string,
  partition: number | undefined
): Promise<PastChange | undefined> {
  const query = { topic, partition, types: ['leader-changed', 'topic-created'] } as const
  const entry = await latest(checks, admin, 'the last leader change', query)
  return entry?.type === 'leader-changed' ? entry : undefined
}

export async function lastDeletion(
  checks: OptionalChecks,
  admin: Admin,
  topic: string
): Promise<PastChange | undefined> {
  const query = { topic, types: ['topic-deleted', 'topic-created'] } as const
  const entry = await latest(checks, admin, 'the history of the topic', query)
  return entry?.type === 'topic-deleted' ? entry : undefined
}

export function lastBrokerChange(
  checks: OptionalChecks,
  admin: Admin,
  broker: number
): Promise<PastChange | undefined> {
  return latest(checks, admin, 'the history of the broker', {
    broker,
    types: [
      'broker-registered',
      'broker-fenced',
      'broker-unfenced',
      'broker-draining',
      'broker-resumed',
      'broker-unregistered'
    ]
  })
}

async function latest(checks: OptionalChecks, admin: Admin, check: string, query: HistoryQuery) {
  const page = await checks.askController(check, () => admin.listHistory({ ...query, limit: 1 }))
  const entry = page?.entries[0]
  return entry && { type: entry.type, timeMs: entry.timeMs, text: entry.message }
}
