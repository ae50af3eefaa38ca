// The decoded form of the records that the transaction coordinator stores in `__transaction_state`, as in Kafka.

/** The transaction states, indexed by their code in Kafka's records. `Dead` and later codes are never written. */
export const STATUSES = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort'
] as const
export type TransactionStatus = (typeof STATUSES)[number]

/** The partitions of a transaction: a set of partition indexes for each topic name. */
export type TransactionPartitions = ReadonlyMap<string, ReadonlySet<number>>

export const NO_PARTITIONS: TransactionPartitions = new Map()

/** The joined epochs (see joined-epochs.ts) by topic name and partition. A missing one is 0. */
export type JoinedEpochs = ReadonlyMap<string, ReadonlyMap<number, number>>

/** The state of a transactional id. Timestamps are Unix time in ms. An unset id or timestamp is -1. */
export interface TransactionState {
  readonly producerId: number
  readonly producerEpoch: number
  /** The epoch before the last bump, with which the producer may still initialize again. A new instance unsets it. */
  readonly previousEpoch?: number | undefined
  /** The previous producer id, which was replaced by `producerId`. */
  readonly previousProducerId: number
  /** The producer id that will replace `producerId` when the transaction completes. */
  readonly nextProducerId: number
  readonly timeoutMs: number
  readonly status: TransactionStatus
  readonly partitions: TransactionPartitions
  readonly joinedEpochs?: JoinedEpochs
  /** True if ending the transaction bumped the epoch, so that its markers are the first batches with the new epoch. */
  readonly bumpsEpoch: boolean
  readonly lastUpdateMs: number
  readonly startMs: number
  /** The time at which the id was registered, if it was provisional then (see id-limit.ts). */
  readonly provisionalSinceMs?: number | undefined
  /** The shard's last loss epoch when the latest producer id was assigned. Undefined if there was none. */
  readonly lossEpoch?: number | undefined
}

export interface TransactionRecord {
  readonly transactionalId: string
  /** Null is a tombstone, written when the transactional id expires. */
  readonly value: TransactionState | null
}
