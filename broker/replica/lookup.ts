// Looks up the partition that a request refers to. If this broker cannot serve it, the error names the current leader.

import type { ActionName } from '../../src/access/actions.ts'
import type { Access } from '../../src/access/authorizer.ts'
import { hiddenTopicIdFault } from '../../src/access/visible-topics.ts'
import {
  ErrorCode,
  errorName,
  fault,
  ok,
  refuse,
  refuseWith,
  type ErrorName,
  type Fault,
  type LeaderHint,
  type Result
} from '../../src/base/error-code.ts'
import type { Principal } from '../../src/base/principal.ts'
import type { MetadataImage, TopicImage } from '../../src/metadata/image.ts'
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
export interface Wanted {
  readonly topic: string
  /** If set and not empty, the topic is looked up by this ID, and `topic` is used only in messages. */
  readonly topicId?: string | undefined
  readonly partition: number
  readonly leaderEpoch: number
}

type RequestedTopic = Pick<Wanted, 'topic' | 'topicId'>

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
  wanted: Wanted
): Result<Partition> {
  return authorizeAndFind(deps, principal, action, wanted, findLeader)
}

/** Checks that `reader` may fetch from the topic, and returns the local replica if it can serve reads in `scope`. */
export function authorizeAndFindReadable(
  deps: LookupDependencies,
  reader: Principal,
  wanted: Wanted,
  scope: ReadScope
): Result<Partition> {
  return authorizeAndFind(deps, reader, 'fetch', wanted, scope === 'leader' ? findLeader : findOnlineReplica)
}

/** Checks that `principal` may perform `action` on the topic, and returns the local replica, whatever its role. */
export function authorizeAndFindReplica(
  deps: LookupDependencies,
  principal: Principal,
  action: ActionName,
  wanted: Omit<Wanted, 'leaderEpoch'>
): Result<Partition> {
  return authorizeAndFind(deps, principal, action, wanted, findReplica)
}

/** The `find` functions are not exported, so a listener cannot obtain a partition here without authorization. */
function authorizeAndFind<Request extends Omit<Wanted, 'leaderEpoch'>>(
  deps: LookupDependencies,
  principal: Principal,
  action: ActionName,
  wanted: Request,
  find: (deps: LookupDependencies, topicId: string, wanted: Request) => Result<Partition>
): Result<Partition> {
  const image = deps.image()
  if (image.offset < 0)
    return refuse('LEADER_NOT_AVAILABLE', 'this broker has not loaded the cluster metadata yet', 'retry')
  const topic = resolveTopic(image, wanted)
  const denied = authorizeTopic(deps.access, principal, action, wanted, topic)
  if (denied !== undefined) return refuseWith(denied)
  if (topic === undefined) return refuseWith(unknownTopicFault(wanted))
  if (wanted.partition < 0 || wanted.partition >= topic.partitions.length) {
    return refuse(
      'UNKNOWN_TOPIC_OR_PARTITION',
      `topic ${topic.name} has partitions 0 to ${topic.partitions.length - 1}, not ${wanted.partition}`
    )
  }
  // A request with thousands of partitions is processed in one tick, during which the heartbeat timer cannot fire.
  deps.replicas.sendHeartbeatIfOverdue()
  return find(deps, topic.id, wanted)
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
    'list topics with `weir topic list`, or create it with `weir topic create`'
  )
}

function findLeader(deps: LookupDependencies, topicId: string, wanted: Wanted): Result<Partition> {
  const found = findReplica(deps, topicId, wanted)
  const code = found.ok ? found.value.checkLeader(wanted.leaderEpoch) : 0
  return code === 0 ? found : refuseWith(leadershipFault(deps.image(), topicId, wanted, code))
}

function findOnlineReplica(deps: LookupDependencies, topicId: string, wanted: Wanted): Result<Partition> {
  const found = findReplica(deps, topicId, wanted)
  const code = found.ok ? found.value.checkReplica(wanted.leaderEpoch) : 0
  return code === 0 ? found : refuseWith(leadershipFault(deps.image(), topicId, wanted, code))
}

function findReplica(
  deps: LookupDependencies,
  topicId: string,
  wanted: Omit<Wanted, 'leaderEpoch'>
): Result<Partition> {
  const partition = deps.replicas.partition(topicId, wanted.partition)
  if (partition !== undefined) return ok(partition)
  const code = ErrorCode.NOT_LEADER_OR_FOLLOWER
  return refuseWith(leadershipFault(deps.image(), topicId, { ...wanted, leaderEpoch: -1 }, code))
}

/** Builds the error for `code`, with the partition's current leader as a hint. */
export function leadershipFault(image: MetadataImage, topicId: string, wanted: Wanted, code: number): Fault {
  const leader = leaderHint(image, topicId, wanted.partition)
  const name = errorName(code)
  const known = leader !== undefined && leader.id >= 0
  if (name === 'NOT_LEADER_OR_FOLLOWER' && !known) {
    return fault(
      'LEADER_NOT_AVAILABLE',
      `${wanted.topic}-${wanted.partition} currently has no leader`,
      'retry; `weir partition list --unhealthy` shows which replicas are missing'
    )
  }
  const hint = known ? `send the request to broker ${leader.id} at ${leader.address}` : undefined
  return { ...fault(name, explain(name, wanted, leader), hint), ...(leader === undefined ? {} : { leader }) }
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

function explain(name: ErrorName, wanted: Wanted, leader: LeaderHint | undefined): string {
  const where = `${wanted.topic}-${wanted.partition}`
  if (name === 'NOT_LEADER_OR_FOLLOWER') return `this broker is not the leader of ${where}`
  if (name === 'FENCED_LEADER_EPOCH') {
    const current = leader?.leaderEpoch ?? 'unknown'
    return `leader epoch ${wanted.leaderEpoch} of ${where} is stale; the current epoch is ${current}`
  }
  if (name === 'UNKNOWN_LEADER_EPOCH') {
    return `leader epoch ${wanted.leaderEpoch} of ${where} is newer than this broker's metadata`
  }
  return `this broker cannot serve ${where}: ${name}`
}

function quote(text: string): string {
  return JSON.stringify(text.length > 249 ? `${text.slice(0, 249)}…` : text)
}
