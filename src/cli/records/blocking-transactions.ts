// Finds the open transactions that block read_committed consumers of a topic.

import { WeirError } from '../../base/error-code.ts'
import type { Admin } from '../../client/types.ts'

export interface BlockingTransaction {
  readonly partition: number
  readonly transactionalId: string
  /** The start time of the transaction, in epoch milliseconds. */
  readonly startTime: number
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
