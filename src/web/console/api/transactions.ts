// The JSON types of the routes for transactions.

import type { TopicPartition, TransactionDescription, TransactionListing } from '../../../client/types.ts'
import type { Page } from './responses.ts'

export type { TopicPartition } from '../../../client/types.ts'

interface Age {
  /** The time for which the transaction has been open, by the cluster's clock. Absent if none is open. */
  readonly openMs?: number | undefined
}

export interface TransactionRow extends TransactionListing, Age {}

/** `GET /transactions?open=` */
export interface TransactionList extends Page<TransactionRow> {
  /** The numbers of transactional ids and of open transactions, before filtering. */
  readonly ids: number
  readonly open: number
}

/** `GET /transaction?id=`. The items are the partitions of the open transaction. */
export interface TransactionDetail extends Page<TopicPartition>, Omit<TransactionDescription, 'partitions'>, Age {
  readonly partitions: number
}

/** The body of `POST /transaction/abort`. */
export interface AbortRequest {
  readonly id: string
  /** Identifies the transaction that the user saw. The request fails if another one is open by now. */
  readonly startTime: number
}
