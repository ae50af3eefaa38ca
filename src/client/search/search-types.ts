// The public types of the SDK for searching the records of a topic.

import type { ConsumedRecord, Isolation, Position } from '../consumer/consumer-types.ts'
import type { FoundPart, RecordDecoder } from '../schema/decoder-types.ts'

/** Selects records. A record matches if it satisfies every part of the filter. */
export interface RecordFilter {
  /** The exact key. A string is encoded as UTF-8. A null key never matches. */
  readonly key?: string | Uint8Array
  /**
   * Up to 16 texts of at most 200 bytes. Each must occur in the key, the value, or the name or value of a header. The
   * texts are not patterns. They also match if the record spells them with JSON escapes.
   */
  readonly text?: readonly string[]
  /** If true, `text` and `where` are matched regardless of case. Default: false. */
  readonly ignoreCase?: boolean
  /**
   * Up to 16 conditions on the fields of a JSON value, such as `user.id=42` or `items[*].price>=9.99`. Numbers are
   * compared exactly, whatever their size. One string can hold several conditions, separated by `&&`.
   */
  readonly where?: readonly string[]
}

/** Options for `Weir.search`. */
export interface SearchOptions {
  readonly topic: string
  /** The partitions to search. Default: all. */
  readonly partitions?: readonly number[]
  /** The start of the range to search in each partition. Default: `'start'`. */
  readonly from?: Position
  /** The exclusive end of the range to search in each partition. Default: `'end'`. */
  readonly until?: Position
  /**
   * The `cursor` or `tailCursor` of an earlier result. It replaces `from` and `until`. If the topic has been re-created
   * since then, the search rejects with UNKNOWN_TOPIC_ID.
   */
  readonly cursor?: string
  /**
   * With `'oldest'` and `'newest'`, the partitions are merged by timestamp, and the records of each partition stay in
   * ascending or descending offset order. With `'partition'`, one partition is read after another. Default: `'oldest'`.
   */
  readonly order?: 'oldest' | 'newest' | 'partition'
  /** Default: every record matches. */
  readonly filter?: RecordFilter
  /**
   * From `createDecoder` of `weir/schemas`. The filter then tests the JSON form of each key and value that has a schema,
   * and the records have `decodedKey` and `decodedValue`.
   */
  readonly decoder?: RecordDecoder | undefined
  /** Default: `'read_committed'`. */
  readonly isolation?: Isolation
  /** If true and there is no filter, the result includes transaction markers. Default: false. */
  readonly markers?: boolean
  /** The maximum number of records in the result. Range: 1 to 10000. Default: 100. */
  readonly maxRecords?: number
  /** The maximum size of the records in the result. The first record may be larger. Default: 16 MiB. */
  readonly maxResultBytes?: number
  /** Truncates the key, the value and the headers of each returned record to this many bytes each. Default: no limit. */
  readonly truncateBytes?: number
  /** The search stops after the batch with which it has read this many decompressed bytes. Default: 1 GiB. */
  readonly maxBytes?: number
  /** The search stops after the batch with which it has run for this many milliseconds. Default: 10000. */
  readonly maxDurationMs?: number
  /**
   * Limits the load that the search causes. It is called with the duration of each short step, and returns the time to
   * pause before the next one. Both are in milliseconds. By default, the search does not pause.
   */
  readonly pace?: (busyMs: number) => number
  /** Aborting this signal stops the search, which then rejects. */
  readonly signal?: AbortSignal
}

/** A record that a search found. Its key, value and headers may be truncated to `truncateBytes`. */
export interface FoundRecord extends ConsumedRecord {
  /** The size of the whole key in bytes, or -1 if the key is null. */
  readonly keyBytes: number
  /** The size of the whole value in bytes, or -1 if the value is null. */
  readonly valueBytes: number
  /** Present if the search has a `decoder` and the key names a schema. */
  readonly decodedKey?: FoundPart
  /** Present if the search has a `decoder` and the value names a schema. */
  readonly decodedValue?: FoundPart
  /** True if some headers are missing, or the value of the last one is incomplete. */
  readonly headersTruncated: boolean
  /** The number of headers of the whole record. */
  readonly headerCount: number
  /** The id of the producer, or -1 if it is not idempotent. */
  readonly producerId: number
  /**
   * The outcome of the record's transaction. It is `'pending'` if `read_committed` consumers cannot see it yet, because
   * this or an earlier transaction is open. Absent if the record is not part of a transaction.
   */
  readonly transaction?: 'committed' | 'aborted' | 'pending'
  /** Present if this is a transaction marker instead of a record that a producer wrote. */
  readonly marker?: 'commit' | 'abort'
}

/** A reason why a result may lack records that the caller expects. */
export interface SearchWarning {
  readonly code: 'open-transaction' | 'timestamp-order' | 'incomparable-value' | 'literal-filter' | 'undecoded-records'
  readonly message: string
}

/** One page of the results of a search. */
export interface SearchResult {
  readonly topicId: string
  /** The number of partitions that the topic has. */
  readonly partitionCount: number
  readonly records: readonly FoundRecord[]
  /**
   * Why the search stopped: it reached the end of the range, the result is full, it reached `maxBytes` or
   * `maxDurationMs`, or only partitions without a leader remain.
   */
  readonly stoppedBy: 'end' | 'records' | 'bytes' | 'time' | 'unavailable'
  /** Continues the search without skipping or repeating a record. Undefined if the whole range has been searched. */
  readonly cursor: string | undefined
  /**
   * Selects the records that follow the range, up to the end of each partition at the time of that search. Undefined if
   * this search was continued from a `cursor`.
   */
  readonly tailCursor: string | undefined
  /** The number of decompressed bytes that were read. */
  readonly scannedBytes: number
  /** The number of offsets that this search has completed. A compacted topic may have fewer records. */
  readonly scannedOffsets: number
  /** The number of offsets that `cursor` covers. */
  readonly remainingOffsets: number
  /** The partitions that were not searched because they have no leader. */
  readonly unavailablePartitions: readonly number[]
  /** Absent if there are none. Only the first page of a range reports an open transaction. */
  readonly warnings?: readonly SearchWarning[]
}
