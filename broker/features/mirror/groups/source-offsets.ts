// Reads the committed offsets of consumer groups and the positions of queues from one coordinator of the source.

import { err, errFrom, ErrorCode, ok, type Result } from '../../../../src/lib/base/error-code.ts'
import type { TopicPartition } from '../../../../src/lib/base/topic-partition.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { offsetFetch } from '../../../../src/lib/kafka/messages/group-messages.ts'
import { describeShareGroupOffsets } from '../../../../src/lib/kafka/messages/share-group-messages.ts'
import { sourceFault, type SourceGroup } from './source-groups.ts'

export interface SourceOffset extends TopicPartition {
  /** For a queue, the first record that is not finished, or -1 without a position. Not valid if there is an error. */
  readonly offset: number
  readonly metadata: string
  /** The number of unfinished records of a queue, or -1. */
  readonly lag: number
  /** Set for a queue of a Weir source. */
  readonly deadJobs?: number | undefined
  readonly errorCode: number
}

interface GroupOffsets {
  readonly groupId: string
  readonly errorCode: number
  readonly offsets: readonly SourceOffset[]
}

/** The first version of OffsetFetch that takes several groups. */
const BATCHED_VERSION = 8

/** All groups must have the same coordinator and kind. Rejects with a WeirError. */
export async function readSourceOffsets(
  source: KafkaSource,
  groups: readonly SourceGroup[],
  { requireStable = true } = {}
): Promise<readonly Result<readonly SourceOffset[]>[]> {
  const { brokerId, isQueue } = groups[0]!
  const ids = groups.map(({ group }) => group)
  const read = await (isQueue
    ? readPositions(source, brokerId, ids)
    : readCommits(source, brokerId, ids, requireStable))
  return ids.map((id) => {
    const found = read.find(({ groupId }) => groupId === id)
    if (found === undefined) return err('UNKNOWN_SERVER_ERROR', 'the source omitted the group from its response')
    if (found.errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return ok([])
    const error = sourceFault(found.errorCode, 'read the offsets')
    return error ? errFrom(error) : ok(isQueue ? ofQueue(found.offsets) : found.offsets.filter(mayHaveOffset))
  })
}

export function mayHaveOffset({ errorCode, offset }: SourceOffset): boolean {
  return errorCode !== 0 || offset >= 0
}

/**
 * A queue holds a topic in which it has no position. If it has one, the other partitions are omitted, because the source
 * also reports -1 for an added partition, which must start at 0.
 */
function ofQueue(offsets: readonly SourceOffset[]): readonly SourceOffset[] {
  const started = new Set(offsets.filter(mayHaveOffset).map(({ topic }) => topic))
  return offsets.filter((one) => mayHaveOffset(one) || !started.has(one.topic))
}

async function readCommits(
  source: KafkaSource,
  brokerId: number,
  ids: readonly string[],
  requireStable: boolean
): Promise<GroupOffsets[]> {
  const versions = { minVersion: 2, maxVersion: BATCHED_VERSION }
  const isBatched = (await source.broker(brokerId)).versionOf(offsetFetch, versions) === BATCHED_VERSION
  const read: GroupOffsets[] = []
  for (const part of isBatched ? [ids] : ids.map((id) => [id])) {
    const groups = part.map((groupId) => ({ groupId, topics: null }))
    const response = await source.send(brokerId, offsetFetch, { ...groups[0]!, groups, requireStable }, versions)
    // The response shows which version was used. It may differ after a reconnect.
    const results = isBatched || response.groups.length > 0 ? response.groups : [{ ...response, groupId: part[0]! }]
    for (const { errorCode, groupId, topics } of results) {
      const offsets = topics.flatMap(({ name, partitions }) =>
        partitions.map((one) => ({
          topic: name,
          partition: one.partitionIndex,
          offset: one.committedOffset,
          metadata: one.metadata ?? '',
          lag: -1,
          errorCode: one.errorCode
        }))
      )
      read.push({ groupId, errorCode, offsets })
    }
  }
  return read
}

async function readPositions(source: KafkaSource, brokerId: number, ids: readonly string[]): Promise<GroupOffsets[]> {
  const request = { groups: ids.map((groupId) => ({ groupId, topics: null })), withDeadJobs: true }
  const { groups } = await source.send(brokerId, describeShareGroupOffsets, request)
  return groups.map(({ errorCode, groupId, topics }) => ({
    groupId,
    errorCode,
    offsets: topics.flatMap(({ partitions, topicName }) =>
      partitions.map((one) => ({
        topic: topicName,
        partition: one.partitionIndex,
        offset: one.startOffset,
        metadata: '',
        lag: one.lag,
        deadJobs: one.deadJobs,
        errorCode: one.errorCode
      }))
    )
  }))
}
