// Groups.ResetOffsets: moves what a group has committed, or says where to it would be moved.

import type { Access } from '../../../src/access/authorizer.ts'
import { forAllowed } from '../../../src/access/for-allowed.ts'
import { fault, valueOf, weirError, type Fault, type WeirError } from '../../../src/base/error-code.ts'
import { topicByName, type MetadataImage } from '../../../src/metadata/image.ts'
import type { ResetOffsetsRequest, ResetOffsetsResponse, ResetPartition } from '../../../src/rpc/messages.ts'
import { methods } from '../../../src/rpc/protos.ts'
import { faultOf, okStatus, statusOf } from '../../../src/rpc/status-codec.ts'
import type { CallFor } from '../../cluster/broker-calls.ts'
import type { FetchedOffset, MemberDescription } from '../../group/requests.ts'
import { NOT_A_MEMBER, wireMember, type GroupDescriptionDependencies } from './group-description.ts'

/** Members named in an error. */
const NAMED_MAX = 5
/** As in ListOffsetsPartition. */
const END = -1
const START = -2
/** Each partition of the topic. */
const ALL = -1

export interface GroupResetDependencies extends GroupDescriptionDependencies {
  readonly access: Access
  image(): MetadataImage
}

interface Place {
  readonly topic: string
  readonly partition: number
  readonly oldOffset: number
}

/** To be called on the coordinator. Throws WeirError when the group as a whole cannot be changed. */
export async function resetOffsets(
  deps: GroupResetDependencies,
  request: ResetOffsetsRequest,
  callFor: CallFor
): Promise<ResetOffsetsResponse> {
  const { execute, group: groupId } = request
  const found = deps.groups.describe(groupId, callFor.principal)
  // A group may begin with a reset: then its first members start there.
  const members = found.ok ? found.value.members : []
  if (execute && members.length > 0) {
    const error = nonEmpty(groupId, members)
    deps.access.audit(callFor.principal, {
      method: 'ResetOffsets',
      resource: `GROUP:${groupId}`,
      request,
      fault: error.fault()
    })
    throw error
  }
  const committed = valueOf(
    await deps.groups.fetchOffsets({ groupId, ...NOT_A_MEMBER, partitions: null }, callFor.principal)
  )
  const image = deps.image()
  const { access } = deps
  const places = selected(request, committed, (topic) =>
    access.may(callFor.principal, 'describeTopic', topic) ? (topicByName(image, topic)?.partitions.length ?? 0) : 0
  )
  const planned = await forAllowed(places, {
    faultOf: ({ topic }) => access.fault(callFor.principal, 'describeTopic', topic),
    refused: (place, why): ResetPartition => ({ ...place, status: statusOf(why), newOffset: -1 }),
    run: (allowed) => plan(deps, allowed, request, callFor)
  })
  const partitions = execute ? await carryOut(deps, { groupId, image }, planned, callFor) : planned
  return { partitions, members: members.map(wireMember) }
}

function nonEmpty(groupId: string, members: readonly MemberDescription[]): WeirError {
  const names = members
    .slice(0, NAMED_MAX)
    .map(({ clientHost, clientId, memberId }) => `${clientId === '' ? memberId : clientId} at ${clientHost}`)
  const more = members.length > NAMED_MAX ? ` and ${members.length - NAMED_MAX} more` : ''
  return weirError(
    'NON_EMPTY_GROUP',
    `group ${groupId} has ${members.length} members, which would go on from where ` +
      `they are: ${names.join(', ')}${more}`,
    'stop them first'
  )
}

function selected(
  { partitions }: ResetOffsetsRequest,
  committed: readonly FetchedOffset[],
  partitionCount: (topic: string) => number
): readonly Place[] {
  if (partitions.length === 0) {
    return committed.map(({ offset, partition, topic }) => ({ topic, partition, oldOffset: offset }))
  }
  const offsets = new Map(committed.map(({ offset, partition, topic }) => [`${topic}-${partition}`, offset]))
  return partitions.flatMap(({ partition, topic }) => {
    const length = partitionCount(topic)
    const indices = partition !== ALL || length === 0 ? [partition] : Array.from({ length }, (_, index) => index)
    return indices.map((index) => ({ topic, partition: index, oldOffset: offsets.get(`${topic}-${index}`) ?? -1 }))
  })
}

async function plan(
  deps: GroupResetDependencies,
  places: readonly Place[],
  request: ResetOffsetsRequest,
  callFor: CallFor
): Promise<readonly ResetPartition[]> {
  const asked = (timestamp: number) =>
    deps.brokerCalls.askLeaders(
      methods.data.listOffsets,
      places.map(({ partition, topic }) => ({ topic, partition, timestamp })),
      callFor
    )
  const { timestamp } = request
  const [starts, ends, found] = await Promise.all([
    asked(START),
    asked(END),
    typeof timestamp === 'number' && timestamp >= 0 ? asked(timestamp) : undefined
  ])
  return places.map((place, index) => {
    const start = offsetIn(starts[index]!)
    const end = offsetIn(ends[index]!)
    const at = found === undefined ? -1 : offsetIn(found[index]!)
    const refused = [start, end, at].find((one) => typeof one === 'object')
    if (refused !== undefined) return { ...place, status: statusOf(refused), newOffset: -1 }
    const wanted = target(request, place, { start: start as number, end: end as number, found: at as number })
    if (typeof wanted === 'object') return { ...place, status: statusOf(wanted), newOffset: -1 }
    return { ...place, status: okStatus, newOffset: Math.min(Math.max(wanted, start as number), end as number) }
  })
}

type Listed = { readonly offset: number; readonly status: Parameters<typeof faultOf>[0] } | Fault

function offsetIn(listed: Listed): number | Fault {
  return 'status' in listed ? (faultOf(listed.status) ?? listed.offset) : listed
}

function target(
  { offset, shift, timestamp }: ResetOffsetsRequest,
  { oldOffset, partition, topic }: Place,
  { end, found, start }: { readonly start: number; readonly end: number; readonly found: number }
): number | Fault {
  if (typeof offset === 'number') return offset
  if (typeof shift === 'number') {
    return oldOffset >= 0
      ? oldOffset + shift
      : fault('INVALID_REQUEST', `${topic}-${partition} has no committed offset to count from`, 'name a position')
  }
  if (timestamp === START) return start
  if (timestamp === END) return end
  if (typeof timestamp === 'number' && timestamp >= 0) return found < 0 ? end : found
  return fault('INVALID_REQUEST', 'the request does not say where to', 'set timestamp, offset or shift')
}

/** `image` is the one that the plan was based on: a topic that was re-created since then gets no offsets. */
async function carryOut(
  deps: GroupResetDependencies,
  { groupId, image }: { readonly groupId: string; readonly image: MetadataImage },
  planned: readonly ResetPartition[],
  { principal }: CallFor
): Promise<readonly ResetPartition[]> {
  const ready = planned.filter(({ status }) => status?.code === 0)
  if (ready.length === 0) return planned
  const committed = valueOf(
    await deps.groups.reset(
      {
        groupId,
        memberId: '',
        groupInstanceId: null,
        generationIdOrMemberEpoch: -1,
        retentionTimeMs: -1,
        offsets: ready.map(({ newOffset, partition, topic }) => ({
          topic,
          topicId: image.topicIdByName.get(topic),
          partition,
          offset: newOffset,
          leaderEpoch: -1,
          metadata: ''
        }))
      },
      principal
    )
  )
  let next = 0
  return planned.map((one) => {
    const refused = one.status?.code === 0 ? committed[next++]!.fault : undefined
    return refused === undefined ? one : { ...one, status: statusOf(refused) }
  })
}
