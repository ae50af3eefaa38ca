// The JSON types of /console/api/records.

import type { FoundPart } from '../../../client/schema/decoder-types.ts'
import type { SearchWarning } from '../../../client/types.ts'

export type { SearchWarning }

export type Isolation = 'read_committed' | 'read_uncommitted'

/** Selects records. These are also the query parameters of `GET /records/export`. */
export interface RecordSelection {
  readonly topic: string
  /** Default: all partitions. */
  readonly partition?: number | undefined
  /** The offset or the time at which the selection starts in each partition. Default: the log start offset. */
  readonly offset?: number | undefined
  readonly timestamp?: number | undefined
  readonly key?: string | undefined
  readonly text?: string | undefined
  readonly ignoreCase?: boolean | undefined
  /** Conditions on JSON fields, as in `weir consume --where`. */
  readonly where?: string | undefined
  /** With `read_uncommitted`, a search without a filter also returns transaction markers. */
  readonly isolation?: Isolation | undefined
  /** If true, keys and values that name a schema are decoded, and the filters test their JSON form. */
  readonly decode?: boolean | undefined
}

/** The body of `POST /records/search`. */
export interface SearchRequest extends RecordSelection {
  readonly order?: 'oldest' | 'newest'
  /** The `cursor` or `tailCursor` of an earlier response. */
  readonly cursor?: string | undefined
  readonly limit?: number
}

export interface SearchResponse {
  readonly topicId: string
  readonly partitionCount: number
  readonly records: readonly ListedRecord[]
  readonly stoppedBy: 'end' | 'records' | 'bytes' | 'time' | 'unavailable'
  /** Continues the search. Absent if it is complete. */
  readonly cursor?: string | undefined
  /** Selects the records that are written later. Absent if the request had a `cursor` that was not a `tailCursor`. */
  readonly tailCursor?: string | undefined
  readonly scannedBytes: number
  readonly scannedOffsets: number
  readonly remainingOffsets: number
  readonly unavailablePartitions: readonly number[]
  readonly warnings?: readonly SearchWarning[] | undefined
}

/** A key or value. `base64` holds only the beginning if `size` is larger. */
export interface Bytes {
  readonly base64: string
  readonly size: number
  /** Present if the request has `decode` and the bytes name a schema. The JSON is text, so its numbers stay exact. */
  readonly decoded?: FoundPart | undefined
}

/** A record of a search. `GET /records/record` returns the same with more of its content. */
export interface ListedRecord {
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  readonly key: Bytes | null
  readonly value: Bytes | null
  readonly headers: readonly { readonly key: string; readonly value: Bytes | null }[]
  readonly headerCount: number
  /** True if some headers are missing, or the value of the last one is incomplete. */
  readonly headersTruncated: boolean
  /** True if the key, the value or the headers are incomplete. */
  readonly truncated: boolean
  /** -1 if the producer is not idempotent. */
  readonly producerId: number
  readonly transaction?: 'committed' | 'aborted' | 'pending' | undefined
  readonly marker?: 'commit' | 'abort' | undefined
}

export type RecordContent = Pick<
  ListedRecord,
  'timestamp' | 'key' | 'value' | 'headers' | 'headersTruncated' | 'truncated'
>

/** The body of `POST /records`. A null value is a tombstone. */
export interface ProduceRequest {
  readonly topic: string
  readonly partition?: number | undefined
  readonly key: string | null
  readonly value: string | null
  readonly headers?: readonly { readonly key: string; readonly value: string | null }[]
}

export interface ProduceResponse {
  readonly partition: number
  readonly offset: number
}
