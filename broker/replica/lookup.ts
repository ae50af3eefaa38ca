// Finds the partition that a request names, or says why this broker cannot serve it, and which broker leads it.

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
import type { MetadataImage } from '../../src/metadata/image.ts'
import type { Partition } from './partition.ts'
import type { ReplicaManager } from './replica-manager.ts'

export interface LookupDependencies {
  readonly replicas: ReplicaManager
  readonly access: Access
  image(): MetadataImage
}

/** A partition as a client names it, with the leader epoch that the client knows; -1 = unchecked. */
export interface Wanted {
  readonly topic: string
  /** Unless absent or empty, the topic is looked up by it, and `topic` is only shown in messages. */
  readonly topicId?: string | undefined
  readonly partition: number
  readonly leaderEpoch: number
}

/** Nobody gets a partition without saying who wants it, and for what: `who` must be allowed to do `action`. */
export function findLeader(
  deps: LookupDependencies,
  who: Principal,
  action: ActionName,
  wanted: Wanted
): Result<Partition> {
  const found = findReplica(deps, who, action, wanted)
  const code = found.ok ? found.value.checkLeader(wanted.leaderEpoch) : 0
  if (!found.ok || code === 0) return found
  return refuseWith(leadershipFault(deps.image(), found.value.topicId, wanted, code))
}

/**
 * Which replica may serve a reader, and how far: only the leader or any replica up to the high watermark, or any
 * replica up to its log end, where records may still be truncated.
 */
export type ReadScope = 'leader' | 'replica' | 'log end'

export function findReadable(
  deps: LookupDependencies,
  reader: Principal,
  wanted: Wanted,
  scope: ReadScope
): Result<Partition> {
  if (scope === 'leader') return findLeader(deps, reader, 'fetch', wanted)
  const found = findReplica(deps, reader, 'fetch', wanted)
  const code = found.ok ? found.value.checkReplica(wanted.leaderEpoch) : 0
  if (!found.ok || code === 0) return found
  return refuseWith(leadershipFault(deps.image(), found.value.topicId, wanted, code))
}

/** Any replica on this broker. */
export function findReplica(
  deps: LookupDependencies,
  who: Principal,
  action: ActionName,
  wanted: Omit<Wanted, 'leaderEpoch'>
): Result<Partition> {
  const image = deps.image()
  if (image.offset < 0) {
    return refuse('LEADER_NOT_AVAILABLE', 'this broker has no metadata yet', 'retry')
  }
  const { topicId: requestedId = '' } = wanted
  const topicId = requestedId === '' ? image.topicIdByName.get(wanted.topic) : requestedId
  const topic = topicId === undefined ? undefined : image.topics.get(topicId)
  const name = topic?.name ?? (requestedId === '' ? wanted.topic : undefined)
  const refused = name === undefined ? undefined : deps.access.fault(who, action, name)
  if (refused !== undefined) {
    const hidesName = requestedId !== '' && !deps.access.may(who, 'describeTopic', name)
    return refuseWith(hidesName ? hiddenTopicIdFault(requestedId) : refused)
  }
  if (topic === undefined && requestedId !== '') {
    return refuse(
      'UNKNOWN_TOPIC_ID',
      `there is no topic with id ${requestedId.slice(0, 100)}`,
      'it was deleted, or is not known here yet: look for its name again'
    )
  }
  if (topic === undefined) {
    return refuse(
      'UNKNOWN_TOPIC_OR_PARTITION',
      `there is no topic ${quote(wanted.topic)}`,
      '`weir topic list` shows all; `weir topic create` makes one'
    )
  }
  if (wanted.partition < 0 || wanted.partition >= topic.partitions.length) {
    return refuse(
      'UNKNOWN_TOPIC_OR_PARTITION',
      `topic ${topic.name} has partitions 0 to ${topic.partitions.length - 1}, not ${wanted.partition}`
    )
  }
  deps.replicas.keepAlive()
  const partition = deps.replicas.partition(topic.id, wanted.partition)
  if (partition !== undefined) return ok(partition)
  return refuseWith(leadershipFault(image, topic.id, { ...wanted, leaderEpoch: -1 }, ErrorCode.NOT_LEADER_OR_FOLLOWER))
}

/** The fault for `code`, with the partition's leader as a hint. */
export function leadershipFault(image: MetadataImage, topicId: string, wanted: Wanted, code: number): Fault {
  const leader = leaderHint(image, topicId, wanted.partition)
  const name = errorName(code)
  const known = leader !== undefined && leader.id >= 0
  if (name === 'NOT_LEADER_OR_FOLLOWER' && !known) {
    return fault(
      'LEADER_NOT_AVAILABLE',
      `${wanted.topic}-${wanted.partition} has no leader now`,
      'retry; `weir partition list --unhealthy` shows which replicas are missing'
    )
  }
  const hint = known ? `ask broker ${leader.id} at ${leader.address}` : undefined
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
  if (name === 'NOT_LEADER_OR_FOLLOWER') return `this broker does not lead ${where}`
  if (name === 'FENCED_LEADER_EPOCH') {
    return `leader epoch ${wanted.leaderEpoch} of ${where} is over; it is ${leader?.leaderEpoch ?? 'unknown'} now`
  }
  if (name === 'UNKNOWN_LEADER_EPOCH') {
    return `leader epoch ${wanted.leaderEpoch} of ${where} has not reached this broker yet`
  }
  return `${where} cannot be served by this broker: ${name}`
}

function quote(text: string): string {
  return JSON.stringify(text.length > 249 ? `${text.slice(0, 249)}…` : text)
}
