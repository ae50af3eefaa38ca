// The open transactions that hold back readers of committed records in a topic.

import { WeirError } from '../../base/error-code.ts'
import type { Admin } from '../../client/types.ts'

export interface OpenTransaction {
  readonly partition: number
  readonly transactionalId: string
  /** Ms since the Unix epoch. */
  readonly startTime: number
}

/** Those that are open longest: each is asked for by itself. */
const SHOWN_MAX = 100

/** Longest open first. A broker of an earlier release knows none. */
export async function openTransactions(admin: Admin, topic: string): Promise<readonly OpenTransaction[]> {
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
