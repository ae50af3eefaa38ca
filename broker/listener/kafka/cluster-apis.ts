// Handlers for Metadata, DescribeCluster and DescribeTopicPartitions, which are served from the local metadata image.

import { supports } from '../../../src/lib/base/features.ts'
import { sortedNames } from '../../../src/lib/base/pacer.ts'
import type { Access } from '../../../src/lib/access/authorizer.ts'
import { findTopic, visibleTopics } from '../../../src/lib/access/visible-topics.ts'
import { ErrorCode, fault, weirError, type Fault } from '../../../src/lib/base/error-code.ts'
import { describeCluster, describeTopicPartitions, metadata } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { NO_UUID, type Received, type Sent } from '../../../src/lib/kafka/schema.ts'
import { isInternalTopic } from '../../../src/lib/metadata/coordinator-topic.ts'
import { isActive, type MetadataImage, type PartitionImage, type TopicImage } from '../../../src/lib/metadata/image.ts'
import { isMirrored } from '../../../src/lib/metadata/mirror.ts'
import { INTERNAL_TOPICS, isTopicName } from '../../../src/lib/metadata/topic-name.ts'
import type { AutoCreation } from './auto-creation.ts'
import { handler, type ApiHandler, type ConnectionContext } from './dispatch.ts'
import { brokerEndpoints, lacksListener, type ClientOrigin } from './endpoints.ts'
import { faultResponse } from './error-responses.ts'
import { pacedHandler, type MapPaced } from './paced-handler.ts'

type MetadataRequest = Received<typeof metadata.request>
type TopicLookup = Pick<NonNullable<MetadataRequest['topics']>[number], 'name' | 'topicId'>
type TopicMetadata = Sent<typeof metadata.response>['topics'][number]

export interface ClusterDependencies {
  readonly brokerId: number
  readonly autoCreation: AutoCreation
  readonly access: Access
  image(): MetadataImage
}

/** The value of an authorized operations field when the client did not request it. */
const OPERATIONS_OMITTED = -(2 ** 31)
const BROKER_ENDPOINTS = 1
const CONTROLLER_ENDPOINTS = 2
/** The first Metadata version that supports looking up topics by id. */
const IDS_FROM = 12
/** The first Metadata version whose clients know LISTENER_NOT_FOUND. */
const LISTENER_ERROR_FROM = 6

interface ListenerView {
  readonly client: ClientOrigin
  /** The error code of a partition whose leader lacks the client's listener. */
  readonly missingCode: number
}

export function clusterHandlers(deps: ClusterDependencies): readonly ApiHandler[] {
  return [
    pacedHandler(metadata, async (request, { version, client }, mapPaced) => {
      const topics = await topicsOf(deps, request, version, client, mapPaced)
      const image = deps.image()
      return {
        brokers: brokerEndpoints(image, client),
        clusterId: image.clusterId,
        // Clients send admin requests to the node that is reported as the controller. Report this broker, which is
        // known to be reachable and forwards admin requests to the real controller.
        controllerId: deps.brokerId,
        topics,
        ...(request.withTunnel === true && supports(image, 'tunnel') && { hasTunnel: true }),
        clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
          ? deps.access.authorizedOperations(client.principal, 'CLUSTER')
          : OPERATIONS_OMITTED
      }
    }),
    handler(describeCluster, (request, { client }) => {
      const { endpointType, includeClusterAuthorizedOperations, includeFencedBrokers } = request
      const image = deps.image()
      const invalid = endpointTypeFault(endpointType)
      if (invalid !== undefined) return faultResponse(describeCluster, request, invalid)
      return {
        errorCode: 0,
        clusterId: image.clusterId,
        controllerId: deps.brokerId,
        brokers: brokerEndpoints(image, client, includeFencedBrokers).map(({ nodeId, ...endpoint }) => ({
          brokerId: nodeId,
          ...endpoint
        })),
        clusterAuthorizedOperations: includeClusterAuthorizedOperations
          ? deps.access.authorizedOperations(client.principal, 'CLUSTER')
          : OPERATIONS_OMITTED
      }
    }),
    pacedHandler(describeTopicPartitions, (request, { client }, mapPaced) =>
      topicPartitions(deps, client, request, mapPaced)
    )
  ]
}

function endpointTypeFault(endpointType: number): Fault | undefined {
  if (endpointType === BROKER_ENDPOINTS) return undefined
  return endpointType === CONTROLLER_ENDPOINTS
    ? fault(
        'MISMATCHED_ENDPOINT_TYPE',
        'controllers do not serve the Kafka protocol',
        'use endpoint type 1 (broker) instead'
      )
    : fault('UNSUPPORTED_ENDPOINT_TYPE', `unsupported endpoint type ${endpointType}: expected 1 (broker)`)
}

// ---- Metadata ---------------------------------------------------------------------------------------------

async function topicsOf(
  deps: ClusterDependencies,
  request: MetadataRequest,
  version: number,
  client: ConnectionContext,
  mapPaced: MapPaced
): Promise<TopicMetadata[]> {
  const { access, autoCreation } = deps
  const { principal } = client
  const missingCode = version >= LISTENER_ERROR_FROM ? ErrorCode.LISTENER_NOT_FOUND : ErrorCode.LEADER_NOT_AVAILABLE
  const view = { client, missingCode }
  const requested = request.topics === null ? null : await distinctLookups(request.topics, version, mapPaced)
  const operationsOn = (name: string) =>
    request.includeTopicAuthorizedOperations
      ? access.authorizedOperations(principal, 'TOPIC', name)
      : OPERATIONS_OMITTED
  if (requested === null || (version === 0 && requested.length === 0)) {
    const image = deps.image()
    // Some clients match subscription patterns such as `.*jobs` against this list, including its internal topics.
    return visibleTopics(access, principal, image)
      .filter(({ name }) => INTERNAL_TOPICS.get(name)?.isUnlisted !== true || !isInternalTopic(image, name))
      .map((topic) => {
        const described = topicMetadata(image, view, topic, operationsOn(topic.name))
        return request.withMirrored === true && isMirrored(topic) ? { ...described, isMirrored: true } : described
      })
  }
  if (request.allowAutoTopicCreation) {
    await autoCreation.createMissing(
      requested.map(({ name }) => name).filter((name) => name !== null),
      principal,
      mapPaced
    )
  }
  const image = deps.image()
  return mapPaced(requested, ({ name, topicId }) => {
    const nameOfId = image.topics.get(topicId)?.name
    const found = findTopic(access, principal, image, name ?? nameOfId ?? '')
    if (found.ok) return topicMetadata(image, view, found.value, operationsOn(found.value.name))
    // Use the same error for unknown and unauthorized topic ids, so as not to reveal whether the topic exists.
    if (name === null) return { name, topicId, partitions: [], errorCode: ErrorCode.UNKNOWN_TOPIC_ID }
    const hidden = isTopicName(name) ? found.fault : access.authorize(principal, 'describeTopic', name)
    if (hidden?.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED) {
      return { name, topicId, partitions: [], errorCode: hidden.code }
    }
    const notCreated = request.allowAutoTopicCreation ? autoCreation.authorizeCreation(name, principal) : undefined
    return {
      name,
      topicId,
      partitions: [],
      topicAuthorizedOperations: operationsOn(name),
      errorCode: isTopicName(name) ? (notCreated ?? found.fault).code : ErrorCode.INVALID_TOPIC_EXCEPTION
    }
  })
}

async function distinctLookups(
  topics: readonly TopicLookup[],
  version: number,
  mapPaced: MapPaced
): Promise<TopicLookup[]> {
  const lookups = await mapPaced(topics, (one) => toLookup(one, version))
  const names = new Set<string>()
  const ids = new Set<string>()
  const distinct: TopicLookup[] = []
  let next = 0
  await mapPaced(
    lookups.map(({ name, topicId }) => name ?? topicId),
    (key) => {
      const lookup = lookups[next++]!
      const seen = lookup.name === null ? ids : names
      if (!seen.has(key)) distinct.push(lookup)
      seen.add(key)
    }
  )
  return distinct
}

/** Looks up a topic by id if the request has one, and otherwise by name. Like Kafka, ignores the id before v12. */
function toLookup({ name, topicId }: TopicLookup, version: number): TopicLookup {
  return version >= IDS_FROM && topicId !== NO_UUID ? { name: null, topicId } : { name: name ?? '', topicId: NO_UUID }
}

function topicMetadata(
  image: MetadataImage,
  view: ListenerView,
  { id, name, partitions }: TopicImage,
  operations: number
): TopicMetadata {
  return {
    errorCode: 0,
    name,
    topicId: id,
    isInternal: isInternalTopic(image, name),
    topicAuthorizedOperations: operations,
    partitions: partitions.map((partition, index) => partitionMetadata(image, view, partition, index))
  }
}

function partitionMetadata(
  image: MetadataImage,
  view: ListenerView,
  partition: PartitionImage,
  partitionIndex: number
) {
  const { replicas, isr, leader, leaderEpoch } = partition
  const isAvailable = (id: number) => isActive(image.brokers.get(id)) && !lacksListener(image, id, view.client)
  const hasLeader = leader >= 0 && image.brokers.has(leader)
  const isMissing = lacksListener(image, leader, view.client)
  return {
    errorCode: isMissing ? view.missingCode : hasLeader ? 0 : ErrorCode.LEADER_NOT_AVAILABLE,
    partitionIndex,
    leaderId: hasLeader && !isMissing ? leader : -1,
    leaderEpoch,
    replicaNodes: replicas,
    isrNodes: isr,
    offlineReplicas: replicas.filter((id) => !isAvailable(id))
  }
}

// ---- DescribeTopicPartitions ------------------------------------------------------------------------------

type TopicPartitionsPage = Sent<typeof describeTopicPartitions.response>

const PARTITIONS_MAX = 2_000

/**
 * Returns the fields of KIP-966, which clients require to be non-null. `lastKnownElr` names the replica that Kafka falls
 * back on once none is eligible. Weir has no such fallback, because a crash does not end a replica's eligibility.
 */
function eligibleLeaders({ eligible = [] }: PartitionImage) {
  return { eligibleLeaderReplicas: eligible, lastKnownElr: [] }
}

/** Returns one page of topics, sorted by name, starting at the cursor and limited by the number of partitions. */
async function topicPartitions(
  deps: ClusterDependencies,
  client: ConnectionContext,
  request: Received<typeof describeTopicPartitions.request>,
  mapPaced: MapPaced
): Promise<TopicPartitionsPage> {
  const { access } = deps
  const { principal } = client
  // As in Kafka, this API reports such a partition as leaderless, without an error.
  const view = { client, missingCode: 0 }
  const image = deps.image()
  const { cursor } = request
  const names = (request.topics.length > 0 ? request.topics : visibleTopics(access, principal, image)).map(
    ({ name }) => name
  )
  const requested = await sortedNames(
    names.filter((name) => cursor === null || name >= cursor.topicName),
    mapPaced
  )
  if (
    cursor !== null &&
    (cursor.partitionIndex < 0 || (request.topics.length > 0 && !names.includes(cursor.topicName)))
  ) {
    throw weirError(
      'INVALID_REQUEST',
      `invalid cursor ${cursor.topicName}-${cursor.partitionIndex}: expected a requested topic and a partition >= 0`
    )
  }
  let remaining = Math.min(Math.max(request.responsePartitionLimit, 1), PARTITIONS_MAX)
  const topics: TopicPartitionsPage['topics'][number][] = []
  const visible: string[] = []
  // Unauthorized topics do not count toward the page limit. Each page reports an error for all such topics from the
  // cursor onward.
  await mapPaced(requested, (name) => {
    const denied = access.authorize(principal, 'describeTopic', name)
    if (denied === undefined) visible.push(name)
    else topics.push({ errorCode: denied.code, name, topicId: NO_UUID, partitions: [] })
  })
  let nextCursor: TopicPartitionsPage['nextCursor'] = null
  await mapPaced(visible, (name) => {
    if (remaining === 0) nextCursor ??= { topicName: name, partitionIndex: 0 }
    if (nextCursor !== null) return
    const found = findTopic(access, principal, image, name)
    const topicAuthorizedOperations = access.authorizedOperations(principal, 'TOPIC', name)
    if (!found.ok) {
      const errorCode = isTopicName(name) ? found.fault.code : ErrorCode.INVALID_TOPIC_EXCEPTION
      topics.push({ errorCode, name, topicId: NO_UUID, partitions: [], topicAuthorizedOperations })
      return
    }
    const topic = found.value
    const from = cursor?.topicName === name ? cursor.partitionIndex : 0
    const partitions = topic.partitions.slice(from, from + remaining).map((partition, index) => ({
      ...partitionMetadata(image, view, partition, from + index),
      ...eligibleLeaders(partition)
    }))
    remaining -= partitions.length
    topics.push({
      errorCode: 0,
      name,
      topicId: topic.id,
      isInternal: isInternalTopic(image, name),
      partitions,
      topicAuthorizedOperations
    })
    const next = from + partitions.length
    if (next < topic.partitions.length) nextCursor = { topicName: name, partitionIndex: next }
  })
  return { topics, nextCursor }
}
