// One page of the comparison of a mirrored partition with its source.

import type { TopicPartition } from '../../../../src/lib/base/topic-partition.ts'

export interface VerifyRequest extends TopicPartition {
  /** 0 for the first page, then the `nextOffset` of the previous page. */
  readonly offset: number
  /** -1 for the first page, then the `endOffset` of the previous page. */
  readonly endOffset: number
  /** Advances the check that compaction explains the `compacted` records, instead of comparing a page. */
  readonly checkKeys: boolean
}

export interface VerifiedPage {
  /** The comparison is complete when this reaches `endOffset`, or when there is a difference. */
  readonly nextOffset: number
  /** The end of the copied records when the first page was requested. */
  readonly endOffset: number
  /** The number of records in this page that are equal on both sides. */
  readonly records: number
  readonly bytes: number
  /** The number of records and markers in this page that only one side of a compacted topic has. */
  readonly compacted: number
  /** The first offset in this page for which the source returns no batch, although its topic is not compacted. */
  readonly holeOffset?: number
  /** The first difference. The reason contains no keys or values. */
  readonly difference: { readonly offset: number; readonly reason: string } | undefined
}
