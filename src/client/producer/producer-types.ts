// The public types of the SDK for producers.

export type CodecName = 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd'

export interface ProducerOptions {
  /** 'all' (default): every in-sync replica has it; 1: the leader has it; 0: sent, nothing known. */
  readonly acks?: 'all' | 1 | 0
  /** Retries make no duplicates. Default: true when acks is 'all', which it needs. */
  readonly idempotent?: boolean
  /** How long a record may wait for others to share its batch, ms, 0 to 60000. Default 2. */
  readonly lingerMs?: number
  /** A batch is sent when it has this many bytes, 1 KiB to 16 MiB. Default 64 KiB. A larger record goes alone. */
  readonly batchBytes?: number
  readonly compression?: CodecName
  /** Bytes of records not yet acknowledged; above it `send` waits. Default 32 MiB. */
  readonly maxBufferedBytes?: number
  /** How long `send` waits for room or for a topic's partitions before it rejects, ms. Default 60000. */
  readonly maxBlockMs?: number
  /** From a record's place in a batch to the answer, retries included, ms; then REQUEST_TIMED_OUT. Default 120000. */
  readonly deliveryTimeoutMs?: number
  /** How long the broker may wait for its replicas, ms. Default 30000. */
  readonly requestTimeoutMs?: number
  /** Unanswered batches per partition. Default 5, and at most 5 with idempotence. */
  readonly maxInFlight?: number
  /** Wait before the first retry, ms; doubles up to 1 s. Default 20. A known new leader is not waited for. */
  readonly retryBackoffMs?: number
  /**
   * The producer learns of added partitions within this time, ms, 100 to 86400000. Default 10000. A record that names
   * its `partition` can go to a new one at once.
   */
  readonly metadataMaxAgeMs?: number
  /** Default: Kafka's — murmur2 of the key, and without a key one partition per batch. */
  readonly partitioner?: Partitioner
}

/** Answers a partition in [0, partitionCount). */
export type Partitioner = (record: OutgoingRecord, partitionCount: number) => number

export type HeaderValue = Uint8Array | string | null

export interface OutgoingRecord {
  readonly topic: string
  readonly partition?: number
  readonly key?: Uint8Array | string | null
  readonly value?: Uint8Array | string | null
  readonly headers?:
    | Readonly<Record<string, HeaderValue>>
    | readonly { readonly key: string; readonly value: HeaderValue }[]
  /** Milliseconds since the Unix epoch. Default: now. */
  readonly timestamp?: number
}

export interface Delivery {
  readonly topic: string
  readonly partition: number
  /** -1 with acks 0, and when the broker knew the batch already but not its offset any more. */
  readonly offset: number
  readonly timestamp: number
}

export interface ProducerStats {
  /** Records given to `send`. */
  readonly sent: number
  readonly acknowledged: number
  readonly failed: number
  /** Batches sent again. */
  readonly retries: number
  readonly bufferedBytes: number
}

export interface Producer extends AsyncDisposable {
  /**
   * Resolves when the record is as safe as `acks` says. Rejects with WeirError. Records of one partition are
   * written in the order of the calls. The record's bytes must not change before that.
   */
  send(record: OutgoingRecord): Promise<Delivery>
  /** Resolves when every record given to `send` before has been acknowledged or has failed. */
  flush(): Promise<void>
  /** Flushes, then ends the streams. `send` rejects from the call on. */
  close(): Promise<void>
  readonly stats: ProducerStats
}
