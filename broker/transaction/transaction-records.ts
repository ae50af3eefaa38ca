// What the coordinator of transactions keeps in `__transaction_state`, decoded: Kafka's own records.

/** By Kafka's number. `Dead` and what follows it is never written. */
export const STATUSES = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort'
] as const
export type TransactionStatus = (typeof STATUSES)[number]

/** Partitions by topic. */
export type TransactionPartitions = ReadonlyMap<string, ReadonlySet<number>>

/** Times are ms since the epoch, ids and times -1 when there is none. */
export interface TransactionState {
  readonly producerId: number
  readonly producerEpoch: number
  /** Before `producerId` its epochs were used up. */
  readonly previousProducerId: number
  /** What `producerId` will be once the transaction is over. */
  readonly nextProducerId: number
  readonly timeoutMs: number
  readonly status: TransactionStatus
  readonly partitions: TransactionPartitions
  /** The epoch was raised when the transaction ended: its markers are the first with that epoch. */
  readonly bumpsEpoch: boolean
  readonly lastUpdateMs: number
  readonly startMs: number
}

export interface TransactionRecord {
  readonly transactionalId: string
  /** Null: nobody has used the id for long. */
  readonly value: TransactionState | null
}
