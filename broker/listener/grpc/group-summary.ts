// Summarizes the groups of this coordinator for `Groups.ListGroups`: their members, topics and total lag. Unlike a
// description, a summary looks up each partition once for all groups, and reads almost nothing from the logs.

import { yieldToEventLoop } from '../../../src/lib/base/async.ts'
import type { Access } from '../../../src/lib/access/authorizer.ts'
import { lacksCommit } from '../../../src/lib/base/consumer-lag.ts'
import { ErrorCode, valueOf } from '../../../src/lib/base/error-code.ts'
import { pacer } from '../../../src/lib/base/pacer.ts'
import { StringSet } from '../../../src/lib/base/string-map.ts'
import type { Timers } from '../../../src/lib/ports.ts'
import type { GroupSelection, GroupSummary, LagPartition, PartitionLag } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { faultOf } from '../../../src/lib/rpc/status-codec.ts'
import type { BrokerCaller } from '../../cluster/broker-calls.ts'
import { NOT_A_MEMBER, type GroupListing } from '../../group/requests.ts'
import { progressOf, wireListing, type GroupDescriptionDependencies } from './group-description.ts'

const GROUPS_PER_TURN = 100
/** An offset beyond the end of every log. The leader then returns the log's offsets without reading a record. */
const BEYOND_END = Number.MAX_SAFE_INTEGER
/** A lag of up to this many offsets may consist only of transaction markers, so the leader checks the log. */
const MARKERS_MAX = 4

export interface GroupSummaryDependencies extends GroupDescriptionDependencies {
  readonly access: Access
  readonly timers: Timers
}

interface GroupProgress {
  readonly listing: GroupListing
  readonly members: number
  readonly topics: readonly string[]
  readonly partitions: readonly LagPartition[]
}

/** Omits the groups and topics that the caller may not describe. Throws a WeirError if the coordinator has moved. */
export async function summarizeGroups(
  deps: GroupSummaryDependencies,
  listed: readonly GroupListing[],
  { groups: names, topic }: GroupSelection,
  caller: BrokerCaller
): Promise<readonly GroupSummary[]> {
  const named = new StringSet(names)
  const selected = listed.filter(
    ({ groupId }) =>
      (named.size === 0 || named.has(groupId)) && deps.access.isAuthorized(caller.principal, 'describeGroup', groupId)
  )
  const groups: GroupProgress[] = []
  for (let start = 0; start < selected.length; start += GROUPS_PER_TURN) {
    if (start > 0) await yieldToEventLoop(deps.timers)
    const part = selected.slice(start, start + GROUPS_PER_TURN)
    groups.push(...(await Promise.all(part.map(({ groupId }) => readProgress(deps, groupId, topic, caller)))).flat())
  }
  const lagOf = await lookUpLags(
    deps,
    groups.flatMap(({ partitions }) => partitions),
    caller
  )
  return pacer(deps.timers)(
    groups,
    ({ listing, members, partitions, topics }) => {
      const lags = partitions.flatMap((one) => {
        const records = lagOf(one)
        return records === undefined ? [] : { offset: one.offset, records }
      })
      const counted = lags.filter((one) => !lacksCommit(one))
      return {
        listing: wireListing(listing, deps.brokerId),
        members,
        topics,
        partitions: partitions.length,
        lag: counted.reduce((sum, { records }) => sum + records, 0),
        uncommittedPartitions: lags.length - counted.length,
        unavailablePartitions: partitions.length - lags.length
      }
    },
    ({ partitions }) => 1 + partitions.length
  )
}

/** Resolves with an empty list if the group does not read `topic`, or has been deleted since it was listed. */
async function readProgress(
  { groups }: GroupSummaryDependencies,
  groupId: string,
  topic: string,
  { principal }: BrokerCaller
): Promise<readonly GroupProgress[]> {
  const found = groups.describe(groupId, principal)
  if (!found.ok && found.fault.code === ErrorCode.GROUP_ID_NOT_FOUND) return []
  const listing = valueOf(found)
  const committed = valueOf(await groups.fetchOffsets({ groupId, ...NOT_A_MEMBER, partitions: null }, principal))
  const all = progressOf(committed, listing.members)
  const topics = new StringSet([
    ...all.map((one) => one.topic),
    ...listing.members.flatMap((one) => one.subscribedTopicNames)
  ])
  if (topic !== '' && !topics.has(topic)) return []
  const partitions = topic === '' ? all : all.filter((one) => one.topic === topic)
  return [{ listing, members: listing.members.length, topics: [...topics].sort(), partitions }]
}

/** Resolves with a function that returns the lag of one of `positions`, or undefined if its leader is unavailable. */
async function lookUpLags(
  deps: GroupSummaryDependencies,
  positions: readonly LagPartition[],
  caller: BrokerCaller
): Promise<(position: LagPartition) => number | undefined> {
  const atEnd = ({ partition, topic }: LagPartition) => ({ topic, partition, offset: BEYOND_END })
  const mapPaced = pacer(deps.timers)
  const ends = await describeLags(deps, await mapPaced(positions, atEnd), caller)
  const distanceOf = (position: LagPartition) => {
    const log = ends.get(keyOf(atEnd(position)))
    return log && Math.max(log.highWatermark - Math.max(position.offset, log.logStartOffset), 0)
  }
  const nearEnd: LagPartition[] = []
  await mapPaced(positions, (position) => {
    const distance = distanceOf(position) ?? 0
    if (distance > 0 && distance <= MARKERS_MAX) nearEnd.push(position)
  })
  const exact = await describeLags(deps, nearEnd, caller)
  return (position) => exact.get(keyOf(position))?.records ?? distanceOf(position)
}

/** Asks the leaders about each distinct position. The result omits the positions that failed. */
async function describeLags(
  { brokerCalls, timers }: GroupSummaryDependencies,
  positions: readonly LagPartition[],
  { principal, timeoutMs }: BrokerCaller
): Promise<ReadonlyMap<string, PartitionLag>> {
  const mapPaced = pacer(timers)
  const byKey = new Map<string, LagPartition>()
  await mapPaced(positions, (position) => byKey.set(keyOf(position), position))
  const distinct = [...byKey.values()]
  const lags = new Map<string, PartitionLag>()
  // `lookUpLags` makes two rounds, and an unresponsive leader must leave time for the response.
  const caller = { principal, timeoutMs: Math.ceil(timeoutMs / 3) }
  const results = await brokerCalls.callLeaders(methods.data.describeLag, distinct, caller)
  await mapPaced(results.entries(), ([index, lag]) => {
    if ('status' in lag && faultOf(lag.status) === undefined) lags.set(keyOf(distinct[index]!), lag)
  })
  return lags
}

function keyOf({ offset, partition, topic }: LagPartition): string {
  return `${partition} ${offset} ${topic}`
}
