// The APIs of committed offsets.

import { ErrorCode } from '../../../src/base/error-code.ts'
import type { Principal } from '../../../src/base/principal.ts'
import { offsetCommit, offsetDelete, offsetFetch } from '../../../src/kafka/messages/group-messages.ts'
import { NO_UUID, type Received } from '../../../src/kafka/schema.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import type { Timers } from '../../../src/ports.ts'
import type { GroupCoordinator } from '../../group/group-coordinator.ts'
import type { FetchedOffset } from '../../group/requests.ts'
import { handler, type Handler } from './dispatch.ts'
import { limitRepeats } from './distinct.ts'
import { OffsetResets } from './offset-resets.ts'
import { pacedHandler } from './pacer.ts'

export interface OffsetNeeds {
  readonly groups: GroupCoordinator
  readonly timers: Timers
  image(): MetadataImage
}

/** First version of OffsetCommit and OffsetFetch that names topics by their ids only. */
const TOPIC_IDS_FROM = 10
/** First version of OffsetFetch that asks for several groups at once. */
const MANY_GROUPS_FROM = 8
/** First version of OffsetFetch whose response has an error code for the whole group. */
const GROUP_ERROR_FROM = 2
/** Kafka answers as often as OffsetFetch names a partition, each time with up to 4 KiB of metadata. */
const PARTITION_REPEATS_MAX = 2

export function offsetHandlers(needs: OffsetNeeds): readonly Handler[] {
  const { groups } = needs
  const resets = new OffsetResets(groups)
  return [
    handler(offsetCommit, async (request, { client, version }) => {
      const topics = withNames(needs.image(), request.topics, version)
      const commit = {
        ...request, offsets: topics.flatMap(({ known, partitions, topicId }) => (known === undefined ? []
          : partitions.map((one) => ({
            topic: known, topicId: version < TOPIC_IDS_FROM ? undefined : topicId,
            partition: one.partitionIndex, offset: one.committedOffset,
            leaderEpoch: one.committedLeaderEpoch, metadata: one.committedMetadata ?? '' }))))
      }
      const committed = await resets.commit(client, commit)
      let next = 0
      const nextCode = () => (committed.ok ? committed.value[next++]!.fault?.code ?? 0 : committed.fault.code)
      return {
        topics: topics.map(({ known, name, partitions, topicId }) => ({
          name, topicId, partitions: partitions.map(({ partitionIndex }) => (
            { partitionIndex, errorCode: known === undefined ? ErrorCode.UNKNOWN_TOPIC_ID : nextCode() })) }))
      }
    }),
    pacedHandler(needs.timers, offsetFetch, async (request, { client: { principal }, version }, mapPaced) => {
      if (version >= MANY_GROUPS_FROM) {
        return { groups: await mapPaced(mergeGroups(request.groups),
          (group) => fetchOffsets(needs, principal, group, version, request.requireStable)) }
      }
      const { groupId, topics } = request
      const group = {
        groupId, memberId: null, memberEpoch: -1, topics: topics?.map((one) => ({ ...one, topicId: NO_UUID })) ?? null }
      return fetchOffsets(needs, principal, group, version, request.requireStable)
    }),
    handler(offsetDelete, async ({ groupId, topics }, { client }) => {
      const deleted = await groups.deleteOffsets(groupId, topics.flatMap(({ name, partitions }) => (
        partitions.map(({ partitionIndex }) => ({ topic: name, partition: partitionIndex })))), client.principal)
      if (!deleted.ok) return { errorCode: deleted.fault.code, topics: [] }
      return {
        errorCode: 0,
        topics: byTopic(deleted.value, ({ fault: refused, partition }) => (
          { partitionIndex: partition, errorCode: refused?.code ?? 0 }))
      }
    })
  ]
}

interface RequestedTopic { readonly name: string; readonly topicId: string }

/** `known` is undefined when there is no topic with the id. */
function withNames<T extends RequestedTopic>(image: MetadataImage, topics: readonly T[], version: number
): readonly (T & { readonly known: string | undefined })[] {
  return topics.map((topic) => (
    { ...topic, known: version < TOPIC_IDS_FROM ? topic.name : image.topics.get(topic.topicId)?.name }))
}

type RequestedGroup = Received<typeof offsetFetch.request>['groups'][number]

/** One entry for each group, with the topics of all its entries. Null stands for all committed offsets. */
function mergeGroups(entries: readonly RequestedGroup[]): readonly RequestedGroup[] {
  const byId = new Map<string, RequestedGroup[]>()
  for (const entry of entries) {
    const same = byId.get(entry.groupId)
    if (same === undefined) byId.set(entry.groupId, [entry])
    else same.push(entry)
  }
  return Array.from(byId.values(), (same) => (same.length === 1 ? same[0]! : {
    ...same[0]!, topics: same.some(({ topics }) => topics === null) ? null : same.flatMap(({ topics }) => topics!) }))
}

async function fetchOffsets(
  needs: OffsetNeeds, who: Principal, { topics, ...group }: RequestedGroup, version: number, requireStable: boolean) {
  const { groupId } = group
  const requested = topics === null ? null : withNames(needs.image(), topics, version)
  const named = requested?.flatMap(({ known, partitionIndexes }) => (
    known === undefined ? [] : partitionIndexes.map((partition) => ({ topic: known, partition }))))
  // Topic ids keep the keys short, however long the names in the request are.
  const partitions = named === undefined ? null : limitRepeats(named, ({ partition, topic }, index) => {
    const topicId = needs.image().topicIdByName.get(topic)
    return topicId === undefined ? String(index) : `${topicId}-${partition}`
  }, PARTITION_REPEATS_MAX)
  const found = await needs.groups.fetchOffsets({ ...group, requireStable, partitions }, who)
  if (!found.ok) {
    const errorCode = found.fault.code
    // Without an error on each partition, a client of version 1 would conclude that nothing is committed.
    const failed = version >= GROUP_ERROR_FROM ? [] : topics ?? []
    return { groupId, errorCode, topics: failed.map((topic) => failedTopic(topic, errorCode)) }
  }
  // A topic may have been deleted, or replaced by another one of its name, while the request waited.
  const image = needs.image()
  const current = topics === null ? [] : withNames(image, topics, version)
  const isAnswered = (index: number) => requested![index]!.known !== undefined && current[index]!.known !== undefined
  const missing = current.filter((_, index) => !isAnswered(index))
  const answered = new Set(current.filter((_, index) => isAnswered(index)).map(({ known }) => known))
  return {
    groupId, errorCode: 0, topics: [
      ...byTopic(found.value, fetchedPartition).filter(({ name }) => topics === null || answered.has(name))
        .map((one) => ({ ...one, topicId: image.topicIdByName.get(one.name) ?? NO_UUID }))
        .filter(({ topicId }) => version < TOPIC_IDS_FROM || topicId !== NO_UUID),
      ...missing.map((topic) => failedTopic(topic, ErrorCode.UNKNOWN_TOPIC_ID))]
  }
}

function failedTopic({ name, partitionIndexes, topicId }: NonNullable<RequestedGroup['topics']>[number],
  errorCode: number) {
  return { name, topicId, partitions: partitionIndexes.map((partitionIndex) => (
    { partitionIndex, committedOffset: -1, metadata: '', errorCode })) }
}

function fetchedPartition({ fault, leaderEpoch, metadata, offset, partition }: FetchedOffset) {
  return {
    partitionIndex: partition, committedOffset: offset, committedLeaderEpoch: leaderEpoch, metadata,
    errorCode: fault?.code ?? 0 }
}

function byTopic<T extends { readonly topic: string }, P>(
  items: readonly T[], show: (item: T) => P): { readonly name: string; readonly partitions: readonly P[] }[] {
  const topics = new Map<string, P[]>()
  for (const item of items) {
    const partitions = topics.get(item.topic)
    if (partitions === undefined) topics.set(item.topic, [show(item)])
    else partitions.push(show(item))
  }
  return [...topics].map(([name, partitions]) => ({ name, partitions }))
}
