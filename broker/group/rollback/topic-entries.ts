// Lists what groups store about one topic, in the form in which it passes between brokers during a rollback.

import { splitBySize } from '../../../src/lib/base/split-by-size.ts'
import type { CommittedOffset } from '../group-records.ts'
import type { OffsetRecord } from '../offsets/pending-offsets.ts'
import { recordBytesOf } from '../share/share-records.ts'
import type { SharePage } from '../share/share-requests.ts'
import type { StoredStates } from '../share/stored-states.ts'

/** What one group stores about one partition. It has one of the optional fields, as in replica.proto. */
export interface TopicGroupEntry {
  readonly group: string
  readonly partition: number
  readonly offset?: OffsetEntry | null | undefined
  readonly page?: SharePage | null | undefined
  readonly queue?: QueueEntry | null | undefined
  readonly hasFranzGoMember?: boolean | undefined
}

interface OffsetEntry extends Pick<CommittedOffset, 'offset' | 'leaderEpoch' | 'metadata'> {
  readonly retentionMs: number
  readonly isMemberless?: boolean | undefined
  readonly isStreams?: boolean | undefined
}

interface QueueEntry {
  readonly state: Uint8Array
  readonly pageCount: number
  readonly isForWorkers?: boolean | undefined
  readonly isUnclaimed?: boolean | undefined
}

const MESSAGE_BYTES = 512 * 1024

export function offsetEntry({ group, partition, value }: OffsetRecord): TopicGroupEntry {
  const { commitTimestamp, expireTimestamp, leaderEpoch, metadata, offset } = value!
  const retentionMs = expireTimestamp < 0 ? -1 : expireTimestamp - commitTimestamp
  return { group, partition, offset: { offset, leaderEpoch, metadata, retentionMs } }
}

export function* queueEntries(
  group: string,
  states: StoredStates,
  topicId: string,
  partitionCount: number
): Generator<TopicGroupEntry> {
  if (!states.has(topicId)) return
  for (let partition = 0; partition < partitionCount; partition++) {
    const record = states.get(topicId, partition)
    if (record === undefined) continue
    const pages = states.pages.usedBy(topicId, partition, record)
    for (const page of pages) yield { group, partition, page }
    const { isForWorkers, isUnclaimed, state } = record
    yield { group, partition, queue: { state, pageCount: pages.length, isForWorkers, isUnclaimed } }
  }
}

/** Splits the entries into parts that each fit in one request or response. */
export function splitEntries(entries: readonly TopicGroupEntry[]): readonly (readonly TopicGroupEntry[])[] {
  const sizeOf = ({ group, offset, page, queue }: TopicGroupEntry) =>
    recordBytesOf(group, (page?.content ?? queue?.state)?.length ?? Buffer.byteLength(offset?.metadata ?? ''))
  return splitBySize(entries, sizeOf, MESSAGE_BYTES)
}
