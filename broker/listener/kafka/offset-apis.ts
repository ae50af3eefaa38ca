// Handlers for OffsetCommit, OffsetFetch and OffsetDelete.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import { ErrorCode, fault } from '../../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { weightOf } from '../../../src/lib/base/pacer.ts'
import { StringMap } from '../../../src/lib/base/string-map.ts'
import type { TopicPartition } from '../../../src/lib/base/topic-partition.ts'
import { offsetCommit, offsetDelete, offsetFetch } from '../../../src/lib/kafka/messages/group-messages.ts'
import { NO_UUID, type Received } from '../../../src/lib/kafka/schema.ts'
import { topicByName, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { GroupCoordinator } from '../../group/group-coordinator.ts'
import type { FetchedOffset } from '../../group/requests.ts'
import { commitErrors, partitionError } from './commit-errors.ts'
import type { RequestContext, ApiHandler } from './dispatch.ts'
import { OffsetResets } from './offset-resets.ts'
import { groupByTopic, mapPartitions } from './paced-lists.ts'
import { pacedHandler, type MapPaced } from './paced-handler.ts'
import { reducePartitions } from './reduced-partitions.ts'

export interface OffsetDependencies {
  readonly access: Access
  readonly groups: GroupCoordinator
  image(): MetadataImage
}

/** The first version of OffsetCommit and OffsetFetch that identifies topics by id. */
const TOPIC_IDS_FROM = 10
/** The first OffsetCommit version that consumer protocol (KIP-848) members can use. */
const MEMBER_EPOCHS_FROM = 9
/** The first OffsetFetch version that supports multiple groups. */
const MANY_GROUPS_FROM = 8
/** The first OffsetFetch version with a group-level error code. */
const GROUP_ERROR_FROM = 2
/**
 * The maximum number of times that one partition appears in an OffsetFetch response. This limit keeps the response size
 * bounded, because each entry can carry 4 KiB of metadata. Kafka has no such limit.
 */
const PARTITION_REPEATS_MAX = 2
/**
 * The cost of processing one group in OffsetFetch, relative to one partition. It determines how often the handler
 * yields to the event loop.
 */
const GROUP_WEIGHT = 5
const DENIED = fault('TOPIC_AUTHORIZATION_FAILED', 'not authorized to describe the topic')

export function offsetHandlers(deps: OffsetDependencies): readonly ApiHandler[] {
  const { groups } = deps
  const resets = new OffsetResets(groups)
  return [
    pacedHandler(offsetCommit, async (request, { client, version }, mapPaced) => {
      const topics = await mapPaced(request.topics, (topic) => withCommitName(deps.image(), topic, version))
      const offsets = await mapPartitions(
        topics,
        ({ resolvedName, partitions }) => (resolvedName === undefined ? [] : partitions),
        (one, { resolvedName, topicId }) => ({
          topic: resolvedName!,
          topicId: version < TOPIC_IDS_FROM ? undefined : topicId,
          partition: one.partitionIndex,
          offset: one.committedOffset,
          leaderEpoch: one.committedLeaderEpoch,
          metadata: one.committedMetadata ?? ''
        }),
        mapPaced
      )
      const reduced = await reducePartitions(offsets, (one) => partitionError(deps, client.principal, one), mapPaced)
      const committed = await resets.commit(client, {
        ...request,
        clientId: client.clientId,
        isClassicOnly: version < MEMBER_EPOCHS_FROM,
        offsets: reduced.partitions
      })
      const denied =
        committed.ok || deps.access.isAuthorized(client.principal, 'commitOffsets', request.groupId)
          ? undefined
          : committed.fault.code
      const codes = commitErrors(deps, client.principal, reduced.partitions, committed)
      let next = 0
      return {
        topics: await mapPaced(topics, ({ resolvedName, name, partitions, topicId }) => ({
          name,
          topicId,
          partitions: partitions.map(({ partitionIndex }) => ({
            partitionIndex,
            errorCode:
              denied ?? (resolvedName === undefined ? ErrorCode.UNKNOWN_TOPIC_ID : codes[reduced.indexOf(next++)]!)
          }))
        }))
      }
    }),
    pacedHandler(offsetFetch, async (request, call, mapPaced) => {
      const fetchGroup = (group: RequestedGroup) => fetchOffsets(deps, call, group, request.requireStable, mapPaced)
      if (call.version >= MANY_GROUPS_FROM) {
        return { groups: await mapPaced(await mergeGroups(request.groups, mapPaced), fetchGroup, groupWeight) }
      }
      const { groupId, topics } = request
      return fetchGroup({
        groupId,
        memberId: null,
        memberEpoch: -1,
        topics:
          topics &&
          (await mapPaced(topics, ({ name, partitionIndexes }) => ({ name, partitionIndexes, topicId: NO_UUID })))
      })
    }),
    pacedHandler(offsetDelete, async ({ groupId, topics }, { client: { principal } }, mapPaced) => {
      const named = await mapPartitions(
        topics,
        ({ partitions }) => partitions,
        ({ partitionIndex }, { name }) => ({ topic: name, partition: partitionIndex }),
        mapPaced
      )
      const reduced = await reducePartitions(named, (one) => partitionError(deps, principal, one), mapPaced)
      const deleted = await groups.deleteOffsets(groupId, reduced.partitions, principal)
      if (!deleted.ok) return { errorCode: deleted.fault.code, topics: [] }
      const results = await groupByTopic(
        named,
        ({ partition }, index) => ({
          partitionIndex: partition,
          errorCode: deleted.value[reduced.indexOf(index)]!.fault?.code ?? 0
        }),
        mapPaced
      )
      return { errorCode: 0, topics: await mapPaced(results, ([name, partitions]) => ({ name, partitions })) }
    })
  ]
}

interface OffsetRequestTopic {
  readonly name: string
  readonly topicId: string
}

/** Adds `resolvedName` to a requested topic. The name is undefined if the request has an unknown topic id. */
function withName<T extends OffsetRequestTopic>(
  image: MetadataImage,
  topic: T,
  version: number
): T & { readonly resolvedName: string | undefined } {
  return { resolvedName: nameOf(image, topic, version), ...topic }
}

/** Also resolves the id of a topic that a rollback has replaced. Java would retry UNKNOWN_TOPIC_ID for a minute. */
function withCommitName<T extends OffsetRequestTopic>(
  image: MetadataImage,
  topic: T,
  version: number
): T & { readonly resolvedName: string | undefined } {
  const name = version < TOPIC_IDS_FROM ? undefined : image.deletedTopics.get(topic.topicId)?.topic.name
  const isReplaced = name !== undefined && topicByName(image, name)?.rollback?.replacedTopicId === topic.topicId
  return isReplaced ? { resolvedName: name, ...topic } : withName(image, topic, version)
}

function nameOf(image: MetadataImage, { name, topicId }: OffsetRequestTopic, version: number): string | undefined {
  return version < TOPIC_IDS_FROM ? name : image.topics.get(topicId)?.name
}

type RequestedGroup = Received<typeof offsetFetch.request>['groups'][number]

function groupWeight({ groupId }: RequestedGroup): number {
  return GROUP_WEIGHT + weightOf(groupId)
}

/**
 * Merges duplicate entries for the same group by combining their topic lists. A null list requests all committed
 * offsets, so the merged list is null if any of the lists is null.
 */
async function mergeGroups(entries: readonly RequestedGroup[], mapPaced: MapPaced): Promise<RequestedGroup[]> {
  const byId = new StringMap<RequestedGroup[]>()
  await mapPaced(entries, (entry) => getOrCreate(byId, entry.groupId, () => []).push(entry), groupWeight)
  return mapPaced(byId.values(), (same) =>
    same.length === 1
      ? same[0]!
      : {
          ...same[0]!,
          topics: same.some(({ topics }) => topics === null) ? null : same.flatMap(({ topics }) => topics!)
        }
  )
}

async function fetchOffsets(
  deps: OffsetDependencies,
  { client: { clientId, principal }, version }: RequestContext,
  { topics, ...group }: RequestedGroup,
  requireStable: boolean,
  mapPaced: MapPaced
) {
  const { groupId } = group
  const requested = await mapPaced(topics ?? [], (topic) => withName(deps.image(), topic, version))
  const named = await namedPartitions(deps, requested, mapPaced)
  const reduced = await reducePartitions(
    named,
    (one) => partitionError(deps, principal, one, 'describeTopic'),
    mapPaced
  )
  // Use `mapPaced` so that the handler can yield between groups. A request can have many groups, and a long group id is
  // slow to look up.
  const found = (
    await mapPaced([groupId], () =>
      deps.groups.fetchOffsets(
        { ...group, clientId, requireStable, partitions: topics && reduced.partitions },
        principal
      )
    )
  )[0]!
  if (!found.ok) {
    const errorCode = found.fault.code
    // Version 1 has no group-level error code, so set the error on each partition. Otherwise the client would conclude
    // that no offsets are committed.
    const failed = version >= GROUP_ERROR_FROM ? [] : requested
    return { groupId, errorCode, topics: await mapPaced(failed, (topic) => failedTopic(topic, errorCode)) }
  }
  // A topic may have been deleted or re-created while this request was yielding.
  const image = deps.image()
  const missing: (typeof requested)[number][] = []
  const resolvedNames = new Set<string>()
  await mapPaced(requested, (topic) => {
    if (topic.resolvedName === undefined || nameOf(image, topic, version) === undefined) missing.push(topic)
    else resolvedNames.add(topic.resolvedName)
  })
  // A partition that failed authorization keeps its error, even if permission has since been granted. The coordinator
  // looked up a placeholder instead of that partition, so its result would wrongly say that no offset is committed.
  const offsets = found.value.map((one, index) =>
    reduced.errors?.get(index) === DENIED.code ? { ...one, fault: DENIED } : one
  )
  const fetched = await groupByTopic<TopicPartition, OffsetFetchPartition>(
    topics === null ? offsets : named,
    ({ partition }, index) => fetchedPartition(partition, offsets[reduced.indexOf(index)]!),
    mapPaced
  )
  const results = await mapPaced(fetched, ([name, partitions]) => {
    const topicId = image.topicIdByName.get(name) ?? NO_UUID
    const isShown = (topics === null || resolvedNames.has(name)) && (version < TOPIC_IDS_FROM || topicId !== NO_UUID)
    return isShown ? { name, partitions, topicId } : undefined
  })
  const failed = await mapPaced(missing, (topic) => failedTopic(topic, ErrorCode.UNKNOWN_TOPIC_ID))
  return { groupId, errorCode: 0, topics: [...results.filter((topic) => topic !== undefined), ...failed] }
}

/**
 * Lists the requested partitions. Each partition is listed at most `PARTITION_REPEATS_MAX` times. The limit does not
 * apply to partitions of unknown topics, because their response entries are small.
 */
async function namedPartitions(
  deps: OffsetDependencies,
  topics: readonly { readonly resolvedName: string | undefined; readonly partitionIndexes: readonly number[] }[],
  mapPaced: MapPaced
): Promise<TopicPartition[]> {
  const counts = new Map<string, Map<number, number>>()
  const named = await mapPartitions(
    topics,
    (topic) => (topic.resolvedName === undefined ? [] : topic.partitionIndexes),
    (partition, { resolvedName }) => {
      const topic = resolvedName!
      if (!deps.image().topicIdByName.has(topic)) return { topic, partition }
      const ofTopic = getOrCreate(counts, topic, () => new Map<number, number>())
      const count = (ofTopic.get(partition) ?? 0) + 1
      ofTopic.set(partition, count)
      return count <= PARTITION_REPEATS_MAX ? { topic, partition } : undefined
    },
    mapPaced
  )
  return named.filter((one) => one !== undefined)
}

function failedTopic(
  { name, partitionIndexes, topicId }: NonNullable<RequestedGroup['topics']>[number],
  errorCode: number
) {
  return {
    name,
    topicId,
    partitions: partitionIndexes.map((partitionIndex) => ({
      partitionIndex,
      committedOffset: -1,
      metadata: '',
      errorCode
    }))
  }
}

type OffsetFetchPartition = ReturnType<typeof fetchedPartition>

function fetchedPartition(partitionIndex: number, { fault: failed, leaderEpoch, metadata, offset }: FetchedOffset) {
  return {
    partitionIndex,
    committedOffset: offset,
    committedLeaderEpoch: leaderEpoch,
    metadata,
    errorCode: failed?.code ?? 0
  }
}
