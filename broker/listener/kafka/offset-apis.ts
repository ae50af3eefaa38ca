// The APIs of committed offsets.

import type { Access } from '../../../src/access/authorizer.ts'
import { nextTurn } from '../../../src/base/async.ts'
import { ErrorCode } from '../../../src/base/error-code.ts'
import { getOrCreate } from '../../../src/base/maps.ts'
import { StringMap } from '../../../src/base/string-map.ts'
import { offsetCommit, offsetDelete, offsetFetch } from '../../../src/kafka/messages/group-messages.ts'
import { NO_UUID, type Received } from '../../../src/kafka/schema.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import type { GroupCoordinator } from '../../group/group-coordinator.ts'
import type { FetchedOffset } from '../../group/requests.ts'
import { commitErrors } from './commit-errors.ts'
import { handler, type Call, type Handler } from './dispatch.ts'
import { OffsetResets } from './offset-resets.ts'
import { pacedHandler, type MapPaced } from './pacer.ts'

export interface OffsetNeeds {
  readonly access: Access
  readonly groups: GroupCoordinator
  image(): MetadataImage
}

/** First version of OffsetCommit and OffsetFetch that names topics by their ids only. */
const TOPIC_IDS_FROM = 10
/** First version of OffsetCommit that members of the new group protocol may use. */
const MEMBER_EPOCHS_FROM = 9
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
    pacedHandler(offsetCommit, async (request, { client, isLarge, timers, version }, mapPaced) => {
      const topics = isLarge ? await mapPaced(request.topics, (topic) => withName(needs.image(), topic, version))
        : request.topics.map((topic) => withName(needs.image(), topic, version))
      const commit = {
        ...request, isClassicOnly: version < MEMBER_EPOCHS_FROM,
        offsets: topics.flatMap(({ known, partitions, topicId }) => (known === undefined ? []
          : partitions.map((one) => ({
            topic: known, topicId: version < TOPIC_IDS_FROM ? undefined : topicId,
            partition: one.partitionIndex, offset: one.committedOffset,
            leaderEpoch: one.committedLeaderEpoch, metadata: one.committedMetadata ?? '' }))))
      }
      if (isLarge) await nextTurn(timers)
      const committed = await resets.commit(client, commit)
      if (isLarge) await nextTurn(timers)
      const denied = committed.ok || needs.access.may(client.principal, 'commitOffsets', request.groupId) ? undefined
        : committed.fault.code
      const codes = commitErrors(needs, client.principal, commit.offsets, committed)
      let next = 0
      return {
        topics: topics.map(({ known, name, partitions, topicId }) => ({
          name, topicId, partitions: partitions.map(({ partitionIndex }) => (
            { partitionIndex, errorCode: denied ?? (known === undefined ? ErrorCode.UNKNOWN_TOPIC_ID : codes[next++]!) }
          )) }))
      }
    }),
    pacedHandler(offsetFetch, async (request, call, mapPaced) => {
      const fetchGroup = (group: RequestedGroup) => fetchOffsets(needs, call, group, request.requireStable, mapPaced)
      if (call.version >= MANY_GROUPS_FROM) {
        return { groups: await mapPaced(await mergeGroups(request.groups, mapPaced), fetchGroup) }
      }
      const { groupId, topics } = request
      const group = {
        groupId, memberId: null, memberEpoch: -1, topics: topics?.map((one) => ({ ...one, topicId: NO_UUID })) ?? null }
      return fetchGroup(group)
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
function withName<T extends RequestedTopic>(image: MetadataImage, topic: T, version: number
): T & { readonly known: string | undefined } {
  return { known: version < TOPIC_IDS_FROM ? topic.name : image.topics.get(topic.topicId)?.name, ...topic }
}

type RequestedGroup = Received<typeof offsetFetch.request>['groups'][number]

/** One entry for each group, with the topics of all its entries. Null stands for all committed offsets. */
async function mergeGroups(entries: readonly RequestedGroup[], mapPaced: MapPaced): Promise<RequestedGroup[]> {
  const byId = new StringMap<RequestedGroup[]>()
  await mapPaced(entries, (entry) => getOrCreate(byId, entry.groupId, () => []).push(entry))
  return mapPaced(byId.values(), (same) => (same.length === 1 ? same[0]! : {
    ...same[0]!, topics: same.some(({ topics }) => topics === null) ? null : same.flatMap(({ topics }) => topics!) }))
}

async function fetchOffsets(
  needs: OffsetNeeds, { client, version }: Call, { topics, ...group }: RequestedGroup, requireStable: boolean,
  mapPaced: MapPaced) {
  const { groupId } = group
  const requested = topics === null ? null : await mapPaced(topics, (topic) => withName(needs.image(), topic, version))
  const named = requested?.flatMap(({ known, partitionIndexes }) => (
    known === undefined ? [] : partitionIndexes.map((partition) => ({ topic: known, partition }))))
  const partitions = named === undefined ? null : await limitPartitionRepeats(needs.image(), named, mapPaced)
  const found = await needs.groups.fetchOffsets({ ...group, requireStable, partitions }, client.principal)
  if (!found.ok) {
    const errorCode = found.fault.code
    // Without an error on each partition, a client of version 1 would conclude that nothing is committed.
    const failed = version >= GROUP_ERROR_FROM ? [] : topics ?? []
    return { groupId, errorCode, topics: failed.map((topic) => failedTopic(topic, errorCode)) }
  }
  // A topic may have been deleted, or replaced by another one of its name, while the request waited.
  const image = needs.image()
  const current = await mapPaced(topics ?? [], (topic) => withName(image, topic, version))
  const isAnswered = (index: number) => requested![index]!.known !== undefined && current[index]!.known !== undefined
  const missing = current.filter((_, index) => !isAnswered(index))
  const answered = new Set(current.filter((_, index) => isAnswered(index)).map(({ known }) => known))
  return {
    groupId, errorCode: 0, topics: [
      ...byTopic(found.value, fetchedPartition).filter(({ name }) => topics === null || answered.has(name))
        .map(({ name, partitions: fetched }) => (
          { name, partitions: fetched, topicId: image.topicIdByName.get(name) ?? NO_UUID }))
        .filter(({ topicId }) => version < TOPIC_IDS_FROM || topicId !== NO_UUID),
      ...await mapPaced(missing, (topic) => failedTopic(topic, ErrorCode.UNKNOWN_TOPIC_ID))]
  }
}

/** Partitions of unknown topics are all kept: their answers are short. */
async function limitPartitionRepeats<T extends { readonly topic: string; readonly partition: number }>(
  { topicIdByName }: MetadataImage, partitions: readonly T[], mapPaced: MapPaced): Promise<T[]> {
  const counts = new Map<string, Map<number, number>>()
  const isKept = await mapPaced(partitions, ({ partition, topic }) => {
    if (!topicIdByName.has(topic)) return true
    const ofTopic = getOrCreate(counts, topic, () => new Map<number, number>())
    const count = (ofTopic.get(partition) ?? 0) + 1
    ofTopic.set(partition, count)
    return count <= PARTITION_REPEATS_MAX
  })
  return partitions.filter((_partition, index) => isKept[index]!)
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
