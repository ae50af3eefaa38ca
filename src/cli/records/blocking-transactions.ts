// Finds the open transactions that block read_committed consumers of a topic.

import { WeirError } from '../../lib/base/error-code.ts'
import type { Admin, Weir } from '../../client/types.ts'
import type { RecordSelection } from './record-selection.ts'

export interface BlockingTransaction {
  readonly partition: number
  readonly transactionalId: string
  /** The start time of the transaction, in epoch milliseconds. */
  readonly startTime: number
}

/** Returns a warning for each topic in which an open transaction hides records before the selection's `until`. */
export async function hiddenRecordNotes(
  weir: Weir,
  { consumer: { until }, topics }: RecordSelection,
  partition: number | undefined
): Promise<readonly string[]> {
  if (until === undefined) return []
  // A search that starts beyond the end looks up offsets, but fetches nothing.
  const range = { from: Number.MAX_SAFE_INTEGER, until, ...(partition !== undefined && { partitions: [partition] }) }
  const notes: string[] = []
  for (const topic of topics) {
    const { warnings = [] } = await weir.search({ topic, ...range })
    notes.push(...warnings.map(({ message }) => `warning: ${message}`))
  }
  return notes
}

/** Only this many of the oldest transactions are examined, because each requires a separate request. */
const SHOWN_MAX = 100

/**
 * Returns the open transactions in `topic`, oldest first. Returns an empty list if they cannot be listed, for example
 * because the broker's release does not support transactions.
 */
export async function openTransactions(admin: Admin, topic: string): Promise<readonly BlockingTransaction[]> {
  try {
    const open = (await admin.listTransactions())
      .filter(({ startTime }) => startTime >= 0)
      .sort((a, b) => a.startTime - b.startTime)
      .slice(0, SHOWN_MAX)
    const described = await Promise.all(open.map(({ transactionalId }) => admin.describeTransaction(transactionalId)))
    return described
      .flatMap(({ partitions, startTime, transactionalId }) =>
        partitions
          .filter((one) => one.topic === topic && startTime >= 0)
          .map(({ partition }) => ({ partition, transactionalId, startTime }))
      )
      .sort((a, b) => a.startTime - b.startTime)
  } catch (error) {
    if (error instanceof WeirError) return []
    throw error
  }
}
