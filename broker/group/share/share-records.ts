// The records of share groups in `__consumer_offsets`. Their contents differ from Kafka's, so they have key versions
// that Kafka does not use. Assignments and member epochs are not stored: a new coordinator computes them again.

import { bool, bytes, int32, int64, int8, list, string, uuid } from '../../../src/lib/kafka/schema.ts'
import type { RateRecord } from './rate-window.ts'
import type { PositionRecord } from './redrive-position.ts'

export interface ShareMemberRecord {
  readonly isWorker: boolean
  readonly rackId: string | null
  readonly clientId: string
  readonly clientHost: string
  /** Sorted, without duplicates. */
  readonly subscribedTopicNames: readonly string[]
}

/** The delivery state of one partition, and the identity of the only copy that may overwrite it. */
export interface ShareStateRecord {
  /** The highest leader epoch in which the state has been opened. */
  readonly leaderEpoch: number
  /** The copy that opened the state last, or 0 after a reset. */
  readonly owner: number
  /** The latest owners before `owner`. A delayed request must not open the state for one of them again. */
  readonly formerOwners: readonly number[]
  /** The sequence number of the owner's last update. */
  readonly sequence: number
  /** An encoded `DeliveryState`, or no bytes if the group has no position in the partition. */
  readonly state: Uint8Array
  /** The latest generation of pages that is in effect. It is 0 if absent. */
  readonly generation?: number
  /** True if the state was used or reset here while the topic was mirrored, so the mirror no longer overwrites it. */
  readonly hasMoved?: boolean
  /** With `hasMoved`, the `finishedCountOf` the last copied state. It shows whether the queue has run on at the source. */
  readonly finishedAtMove?: number
  /** True if the queue is meant for workers. `state` cannot say so while it is empty or in format 0. */
  readonly isForWorkers?: boolean
  /** See `areUnclaimed`. It is absent if an earlier release wrote the record. */
  readonly isUnclaimed?: boolean
}

/** One copy of a page of a delivery state. See `StoredPages`. */
export interface SharePageRecord {
  readonly kind: 'sharePage'
  readonly group: string
  readonly topicId: string
  readonly partition: number
  readonly pageKind: number
  readonly page: number
  readonly generation: number
  readonly value: { readonly content: Uint8Array } | null
}

/** See `IdleTime`. */
export interface IdleStart {
  /** The Unix time of the last change of members, reset, redrive or resumption. */
  readonly emptySinceMs?: number | undefined
  /** The cluster's `RestoreImage.epochBase` at that time. */
  readonly restoreEpoch?: number | undefined
  /** The topics that already had no subscriber before that change of members, with the Unix time since when. */
  readonly unsubscribed?: readonly { readonly topicId: string; readonly sinceMs: number }[] | undefined
}

export type ShareRecord =
  /** The group epoch. Its tombstone is the last record of a deleted group. */
  | {
      readonly kind: 'shareGroup'
      readonly group: string
      readonly value: ({ readonly epoch: number } & IdleStart) | null
    }
  | {
      readonly kind: 'shareMember'
      readonly group: string
      readonly memberId: string
      readonly value: ShareMemberRecord | null
    }
  | {
      readonly kind: 'shareState'
      readonly group: string
      readonly topicId: string
      readonly partition: number
      readonly value: ShareStateRecord | null
    }
  | { readonly kind: 'shareRate'; readonly group: string; readonly value: RateRecord | null }
  | PositionRecord
  | SharePageRecord

const VERSIONS = { latest: 0, written: 0, flexibleFrom: 0 }

export const SHARE_RECORD_FORMATS = [
  {
    kind: 'shareGroup',
    keys: [1000],
    key: { group: string },
    ...VERSIONS,
    value: {
      epoch: int32,
      emptySinceMs: int64.tagged(0),
      restoreEpoch: int64.tagged(1),
      unsubscribed: list({ topicId: uuid, sinceMs: int64 }).tagged(2)
    }
  },
  {
    kind: 'shareMember',
    keys: [1001],
    key: { group: string, memberId: string },
    ...VERSIONS,
    value: {
      isWorker: bool,
      rackId: string.nullable(),
      clientId: string,
      clientHost: string,
      subscribedTopicNames: list(string)
    }
  },
  {
    kind: 'shareState',
    keys: [1002],
    key: { group: string, topicId: uuid, partition: int32 },
    ...VERSIONS,
    value: {
      leaderEpoch: int32,
      owner: int64,
      formerOwners: list(int64),
      sequence: int64,
      state: bytes,
      generation: int64.tagged(0),
      hasMoved: bool.tagged(1),
      isForWorkers: bool.tagged(2),
      isUnclaimed: bool.tagged(3),
      finishedAtMove: int64.tagged(4)
    }
  },
  {
    kind: 'shareRedrive',
    keys: [1003],
    key: { group: string, topicId: uuid, partition: int32 },
    ...VERSIONS,
    value: {
      offset: int64,
      handled: list(int64),
      steps: list({
        redriveId: int64,
        step: int32,
        redriven: int32,
        expiredOffsets: int64,
        skipped: list({ offset: int64, reason: string })
      }).tagged(0)
    }
  },
  {
    kind: 'sharePage',
    keys: [1004],
    key: { group: string, topicId: uuid, partition: int32, pageKind: int8, page: int64, generation: int64 },
    ...VERSIONS,
    value: { content: bytes }
  },
  {
    kind: 'shareRate',
    keys: [1005],
    key: { group: string },
    ...VERSIONS,
    value: { counts: list(int64), timesMs: list(int64) }
  }
] as const

const KINDS: ReadonlySet<string> = new Set(SHARE_RECORD_FORMATS.map(({ kind }) => kind))

/** The size up to which records share a batch, and up to which a leader sends a change as one update. */
export const SHARE_BATCH_BYTES = 256 * 1024

/** Returns an upper bound on the size of a record with a delivery state or page of `contentBytes`. */
export function recordBytesOf(groupId: string, contentBytes: number): number {
  return 128 + 3 * groupId.length + contentBytes
}

export function isShareRecord(record: { readonly kind: string }): record is ShareRecord {
  return KINDS.has(record.kind)
}
