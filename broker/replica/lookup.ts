// Looks up the partition that a request refers to. If this broker cannot serve it, the error names the current leader.

import type { ActionName } from '../../src/lib/access/actions.ts'
import type { Access } from '../../src/lib/access/authorizer.ts'
import { hiddenTopicIdFault } from '../../src/lib/access/visible-topics.ts'
import {
  err,
  errFrom,
  ErrorCode,
  errorName,
  fault,
  ok,
  type ErrorName,
  type Fault,
  type LeaderHint,
  type Result
} from '../../src/lib/base/error-code.ts'
import type { Principal } from '../../src/lib/base/principal.ts'
import { quoteValue } from '../../src/lib/base/secrets.ts'
import type { MetadataImage, TopicImage } from '../../src/lib/metadata/image.ts'
import { mirroredTopicFault } from '../../src/lib/metadata/mirror.ts'
import type { Partition } from './partition.ts'
import type { ReplicaManager } from './replica-manager.ts'

export interface LookupDependencies {
  readonly replicas: ReplicaManager
  readonly access: Access
  image(): MetadataImage
}

/**
 * A partition as specified in a request. `leaderEpoch` is the epoch that the client expects, or -1 to skip the check.
 */
export interface RequestedPartition {
  readonly topic: string
  /** If set and not empty, the topic is looked up by this ID, and `topic` is used only in messages. */
  readonly topicId?: string | undefined
  readonly partition: number
  readonly leaderEpoch: number
}

type RequestedTopic = Pick<RequestedPartition, 'topic' | 'topicId'>

/**
 * Selects which replicas may serve a read, and up to which offset:
 * - 'leader': only the leader, up to the high watermark.
 * - 'replica': any replica, up to the high watermark.
 * - 'log end': any replica, up to its log end offset. This includes records that may still be truncated.
 */
export type ReadScope = 'leader' | 'replica' | 'log end'

/** Checks that `principal` may perform `action` on the topic, and returns the partition if this broker leads it. */
export function authorizeAndFindLeader(
  deps: LookupDependencies,
  principal: Principal,
  action: ActionName,
  requested: RequestedPartition
): Result<Partition> {
  return authorizeAndFind(deps, principal, action, requested, findLeader)
}

/** Returns an error if only a mirror may change the partition, which this broker must lead. */
export function checkWritable(deps: LookupDependencies, partition: Partition): Fault | undefined {
  if (partition.leader!.copies?.isMirrored !== true) return undefined
  return (
    mirroredTopicFault(deps.image().topics.get(partition.topicId)) ??
    fault('LEADER_NOT_AVAILABLE', `${partition.topic}-${partition.index} is being promoted`, 'retry')
  )
}

/** Checks that `reader` may fetch from the topic, and returns the local replica if it can serve reads in `scope`. */
export function authorizeAndFindReadable(
  deps: LookupDependencies,
  reader: Principal,
  requested: RequestedPartition,
  scope: ReadScope
): Result<Partition> {
  return authorizeAndFind(deps, reader, 'fetch', requested, scope === 'leader' ? findLeader : findOnlineReplica)
}

/** Checks that `principal` may perform `action` on the topic, and returns the local replica, whatever its role. */
export function authorizeAndFindReplica(
  deps: LookupDependencies,
  principal: Principal,
  action: ActionName,
  requested: Omit<RequestedPartition, 'leaderEpoch'>
): Result<Partition> {
  return authorizeAndFind(deps, principal, action, requested, findReplica)
}

/**
 * Authorizes the request and then looks up its partition. The underlying `find` functions are not exported, so that
 * listeners cannot skip authorization.
 */
function authorizeAndFind<Request extends Omit<RequestedPartition, 'leaderEpoch'>>(
  deps: LookupDependencies,
  principal: Principal,
  action: ActionName,
  requested: Request,
  find: (deps: LookupDependencies, topicId: string, requested: Request) => Result<Partition>
): Result<Partition> {
  const image = deps.image()
  if (image.offset < 0)
    return err('LEADER_NOT_AVAILABLE', 'this broker has not loaded the cluster metadata yet', 'retry')
  const topic = resolveTopic(image, requested)
  const denied = authorizeTopic(deps.access, principal, action, requested, topic)
  if (denied !== undefined) return errFrom(denied)
  if (topic === undefined) return errFrom(unknownTopicFault(requested))
  if (requested.partition < 0 || requested.partition >= topic.partitions.length) {
    return err(
      'UNKNOWN_TOPIC_OR_PARTITION',
      `topic ${topic.name} has partitions 0 to ${topic.partitions.length - 1}, not ${requested.partition}`
    )
  }
  // A request with thousands of partitions is processed in one tick, during which the heartbeat timer cannot fire.
  deps.replicas.sendHeartbeatIfOverdue()
  return find(deps, topic.id, requested)
}

function resolveTopic(image: MetadataImage, { topic, topicId = '' }: RequestedTopic): TopicImage | undefined {
  const id = topicId === '' ? image.topicIdByName.get(topic) : topicId
  return id === undefined ? undefined : image.topics.get(id)
}

/**
 * Authorizes the action on the topic. A name is checked even if the topic does not exist, so that the error does not
 * reveal whether it does.
 */
function authorizeTopic(
  access: Access,
  principal: Principal,
  action: ActionName,
  { topic: requestedName, topicId = '' }: RequestedTopic,
  topic: TopicImage | undefined
): Fault | undefined {
  const name = topic?.name ?? (topicId === '' ? requestedName : undefined)
  const denied = name === undefined ? undefined : access.authorize(principal, action, name)
  if (denied === undefined) return undefined
  const mustHideName = topicId !== '' && !access.isAuthorized(principal, 'describeTopic', name)
  return mustHideName ? hiddenTopicIdFault(topicId) : denied
}

function unknownTopicFault({ topic, topicId = '' }: RequestedTopic): Fault {
  if (topicId !== '') {
    return fault(
      'UNKNOWN_TOPIC_ID',
      `unknown topic id ${topicId.slice(0, 100)}`,
      'the topic was deleted or is not known to this broker yet; refresh the metadata and retry'
    )
  }
  return fault(
    'UNKNOWN_TOPIC_OR_PARTITION',
    `topic ${quote(topic)} does not exist`,
    'list topics with `weir topic list`, or create the topic with `weir topic create`'
  )
}

function findLeader(deps: LookupDependencies, topicId: string, requested: RequestedPartition): Result<Partition> {
  const found = findReplica(deps, topicId, requested)
  const code = found.ok ? found.value.checkLeader(requested.leaderEpoch) : 0
  return code === 0 ? found : errFrom(leadershipFault(deps.image(), topicId, requested, code))
}

function findOnlineReplica(
  deps: LookupDependencies,
  topicId: string,
  requested: RequestedPartition
): Result<Partition> {
  const found = findReplica(deps, topicId, requested)
  const code = found.ok ? found.value.checkReplica(requested.leaderEpoch) : 0
  return code === 0 ? found : errFrom(leadershipFault(deps.image(), topicId, requested, code))
}

function findReplica(
  deps: LookupDependencies,
  topicId: string,
  requested: Omit<RequestedPartition, 'leaderEpoch'>
): Result<Partition> {
  const partition = deps.replicas.partition(topicId, requested.partition)
  if (partition !== undefined) return ok(partition)
  const code = ErrorCode.NOT_LEADER_OR_FOLLOWER
  return errFrom(leadershipFault(deps.image(), topicId, { ...requested, leaderEpoch: -1 }, code))
}

/** Builds the error for `code`, with the partition's current leader as a hint. */
export function leadershipFault(
  image: MetadataImage,
  topicId: string,
  requested: RequestedPartition,
  code: number
): Fault {
  const leader = leaderHint(image, topicId, requested.partition)
  const name = errorName(code)
  const hasLeader = leader !== undefined && leader.id >= 0
  if (name === 'NOT_LEADER_OR_FOLLOWER' && !hasLeader) {
    if (!image.topics.has(topicId)) return fault('LEADER_NOT_AVAILABLE', `topic ${requested.topic} was deleted`)
    return fault(
      'LEADER_NOT_AVAILABLE',
      `${requested.topic}-${requested.partition} currently has no leader`,
      'retry; `weir partition list --unhealthy` shows which replicas are missing'
    )
  }
  const hint = hasLeader ? `send the request to broker ${leader.id} at ${leader.address}` : undefined
  return {
    ...fault(name, describeLeadershipError(name, requested, leader), hint),
    ...(leader === undefined ? {} : { leader })
  }
}

export function leaderHint(image: MetadataImage, topicId: string, index: number): LeaderHint | undefined {
  const partition = image.topics.get(topicId)?.partitions[index]
  if (partition === undefined) return undefined
  return {
    id: partition.leader,
    address: image.brokers.get(partition.leader)?.address ?? '',
    leaderEpoch: partition.leaderEpoch
  }
}

function describeLeadershipError(
  name: ErrorName,
  requested: RequestedPartition,
  leader: LeaderHint | undefined
): string {
  const partitionName = `${requested.topic}-${requested.partition}`
  if (name === 'NOT_LEADER_OR_FOLLOWER') return `this broker is not the leader of ${partitionName}`
  if (name === 'FENCED_LEADER_EPOCH') {
    const current = leader?.leaderEpoch ?? 'unknown'
    return `leader epoch ${requested.leaderEpoch} of ${partitionName} is stale; the current epoch is ${current}`
  }
  if (name === 'UNKNOWN_LEADER_EPOCH') {
    return `leader epoch ${requested.leaderEpoch} of ${partitionName} is newer than this broker's metadata`
  }
  return `this broker cannot serve ${partitionName}: ${name}`
}

function quote(text: string): string {
  return quoteValue(text, 249)
}
