// Handlers that describe, set and delete the positions of share groups.

import { yieldToEventLoop } from '../../../src/lib/base/async.ts'
import { errFrom, ErrorCode, fault, type Fault } from '../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import {
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
  describeShareGroupOffsets
} from '../../../src/lib/kafka/messages/share-group-messages.ts'
import { NO_UUID } from '../../../src/lib/kafka/schema.ts'
import type { BrokerCalls } from '../../cluster/broker-calls.ts'
import { fetchHighWatermarks } from '../../cluster/high-watermarks.ts'
import { lagOf, startOffsetOf } from '../../group/share/delivery-state.ts'
import { checkShareGroupsEnabled } from '../../group/share/share-checks.ts'
import type { SharePartitionState } from '../../group/share/share-requests.ts'
import { errorFields } from './admin-requests.ts'
import { handler, type ApiHandler } from './dispatch.ts'
import { faultResponse } from './error-responses.ts'
import { pacedHandler, type MapPaced } from './paced-handler.ts'
import { groupByTopic } from './paced-lists.ts'
import type { ShareGroupApiDependencies } from './share-group-apis.ts'

export interface ShareOffsetDependencies extends ShareGroupApiDependencies {
  readonly brokerCalls: Pick<BrokerCalls, 'callLeaders'>
}

interface RequestedGroup {
  readonly groupId: string
  readonly topics: readonly { readonly topicName: string; readonly partitions: readonly number[] }[] | null
}

const RESPONSE_PARTITIONS_MAX = 100_000
const RESPONSE_FULL = fault(
  'INVALID_REQUEST',
  `the preceding groups of the request have at least ${RESPONSE_PARTITIONS_MAX} partitions`,
  'split the request'
)
const NO_POSITION = { startOffset: -1, leaderEpoch: 0, lag: -1 }

export function shareOffsetHandlers(deps: ShareOffsetDependencies): readonly ApiHandler[] {
  const { groups } = deps
  return [
    pacedHandler(describeShareGroupOffsets, async (request, { client, timers, version }, mapPaced) => {
      const described = []
      const fields = { withLag: version >= 1, withDeadJobs: request.withDeadJobs === true }
      let count = 0
      // One group at a time, because each may have many states and need a call to every broker.
      for (const group of request.groups) {
        if (described.length > 0) await yieldToEventLoop(timers)
        const one =
          count < RESPONSE_PARTITIONS_MAX
            ? await describeOffsets(deps, group, client.principal, fields, mapPaced)
            : { groupId: group.groupId, topics: [], ...errorFields(RESPONSE_FULL) }
        for (const { partitions } of one.topics) count += partitions.length
        described.push(one)
      }
      return { groups: described }
    }),
    handler(alterShareGroupOffsets, async (request, { client: { principal } }) => {
      const positions = request.topics.flatMap(({ partitions, topicName: topic }) =>
        partitions.map(({ partitionIndex, startOffset }) => ({ topic, partition: partitionIndex, offset: startOffset }))
      )
      const disabled = checkShareGroupsEnabled(deps.image())
      const reset = disabled ? errFrom(disabled) : await groups.resetShareStates(request.groupId, positions, principal)
      if (!reset.ok) return faultResponse(alterShareGroupOffsets, request, reset.fault)
      let at = 0
      const responses = request.topics.map(({ partitions, topicName }) => ({
        topicName,
        topicId: visibleTopicId(deps, principal, topicName),
        partitions: partitions.map(({ partitionIndex }) => ({
          partitionIndex,
          ...errorFields(reset.value[at++]!.fault)
        }))
      }))
      return { ...errorFields(undefined), responses }
    }),
    handler(deleteShareGroupOffsets, async (request, { client: { principal } }) => {
      const topics = request.topics.map(({ topicName }) => topicName)
      const disabled = checkShareGroupsEnabled(deps.image())
      const deleted = disabled ? errFrom(disabled) : await groups.deleteShareStates(request.groupId, topics, principal)
      if (!deleted.ok) return faultResponse(deleteShareGroupOffsets, request, deleted.fault)
      const responses = deleted.value.map(({ fault: error, topic }) => ({
        topicName: topic,
        topicId: error === undefined ? visibleTopicId(deps, principal, topic) : NO_UUID,
        ...errorFields(error)
      }))
      return { ...errorFields(undefined), responses }
    })
  ]
}

function visibleTopicId(deps: ShareOffsetDependencies, principal: Principal, topic: string): string {
  const topicId = deps.image().topicIdByName.get(topic)
  return topicId !== undefined && deps.access.isAuthorized(principal, 'describeTopic', topic) ? topicId : NO_UUID
}

async function describeOffsets(
  deps: ShareOffsetDependencies,
  { groupId, topics }: RequestedGroup,
  principal: Principal,
  { withDeadJobs, withLag }: { readonly withLag: boolean; readonly withDeadJobs: boolean },
  mapPaced: MapPaced
) {
  const disabled = checkShareGroupsEnabled(deps.image())
  const read = disabled ? errFrom(disabled) : await deps.groups.readShareStates(groupId, principal)
  // As in Kafka, an unknown group is described as one that has no positions.
  if (!read.ok && read.fault.code !== ErrorCode.GROUP_ID_NOT_FOUND) {
    return { groupId, topics: [], ...errorFields(read.fault) }
  }
  // The states of a topic are complete and in partition order.
  const states = await groupByTopic(read.ok ? read.value : [], (state) => state, mapPaced)
  const requested = topics ?? Array.from(states, ([topicName, all]) => ({ topicName, partitions: [...all.keys()] }))
  const found = requested.flatMap(({ partitions, topicName }) => {
    const ofTopic = states.get(topicName)
    return partitions.flatMap((index) => (ofTopic?.[index]?.state === undefined ? [] : [ofTopic[index]]))
  })
  const ends = await fetchHighWatermarks(deps.brokerCalls, withLag ? found : [])
  const describe = (stored: SharePartitionState | undefined, denied: Fault | undefined) => {
    if (stored?.state === undefined) return { ...NO_POSITION, ...errorFields(denied) }
    const end = ends.get(stored)
    const lag = end === undefined ? -1 : lagOf(stored.state, end)
    return {
      startOffset: startOffsetOf(stored.state),
      leaderEpoch: stored.leaderEpoch,
      lag,
      deadJobs: withDeadJobs ? stored.state.deadLetters : undefined,
      ...errorFields(undefined)
    }
  }
  return {
    groupId,
    topics: await mapPaced(requested, ({ partitions, topicName }) => {
      const denied = deps.access.authorize(principal, 'describeTopic', topicName)
      const ofTopic = states.get(topicName)
      return {
        topicName,
        topicId: visibleTopicId(deps, principal, topicName),
        partitions: partitions.map((index) => ({ partitionIndex: index, ...describe(ofTopic?.[index], denied) }))
      }
    }),
    ...errorFields(undefined)
  }
}
