// Sends copied offsets to the group coordinators of this cluster.

import { sleep } from '../../../../src/lib/base/async.ts'
import { err, errFrom, ErrorCode, ok, type Result } from '../../../../src/lib/base/error-code.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { splitBySize } from '../../../../src/lib/base/split-by-size.ts'
import { coordinatorTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { partitionOfId } from '../../../../src/lib/metadata/partition-of-id.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type { Timers } from '../../../../src/lib/ports.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { faultOf } from '../../../../src/lib/rpc/status-codec.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import type { BrokerCalls } from '../../../cluster/broker-calls.ts'
import type { InternalTopics } from '../../../cluster/internal-topic-creator.ts'
import type { CopyOutcome, CopyRound } from '../../../group/offsets/copy-requests.ts'
import type { PlannedOffset } from './group-plan.ts'

export interface GroupStoreDependencies {
  readonly timers: Timers
  readonly brokerCalls: Pick<BrokerCalls, 'call' | 'callLeaders'>
  readonly internalTopics: Pick<InternalTopics, 'ensure'>
  image(): MetadataImage
}

export interface GroupToStore {
  readonly group: string
  readonly isQueue: boolean
  readonly isKafkaGroup: boolean
  readonly keepsStates: boolean
  readonly offsets: readonly PlannedOffset[]
}

/** The offsets of a group that fit into one record batch. */
interface GroupPart extends GroupToStore {
  result: Result<CopyOutcome>
}

const CALLER = { principal: NODE, timeoutMs: 5_000 }
const PART_BYTES = 256 * 1024
const REQUEST_BYTES = 1024 * 1024
/** The size of an offset record without its group id and metadata, if the topic has the longest possible name. */
const RECORD_BYTES = 350
const RETRY_DELAYS_MS = [0, 50, 200, 500]
const RETRIED = new Set<number>([ErrorCode.NOT_COORDINATOR, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS])
const NO_COORDINATOR = err('NOT_COORDINATOR', 'the group has no coordinator in this cluster', 'retry')

/** Resolves with the outcome for each group, once its offsets are replicated. */
export async function storeGroups(
  deps: GroupStoreDependencies,
  round: CopyRound,
  groups: readonly GroupToStore[]
): Promise<readonly Result<CopyOutcome>[]> {
  const parts = groups.map(({ group, isKafkaGroup, isQueue, keepsStates, offsets: all }) =>
    splitBySize(all, (one) => bytesOf(group, [one]), PART_BYTES).map(
      (offsets): GroupPart => ({ group, isKafkaGroup, isQueue, keepsStates, offsets, result: NO_COORDINATOR })
    )
  )
  for (const delayMs of RETRY_DELAYS_MS) {
    const open = parts.flat().filter(({ result }) => !result.ok && RETRIED.has(result.fault.code))
    if (open.length === 0) break
    await (delayMs === 0 ? deps.internalTopics.ensure(OFFSETS_TOPIC) : sleep(deps.timers, delayMs))
    await send(deps, round, open)
  }
  return parts.map((all) => {
    const outcomes = all.flatMap(({ result }) => (result.ok ? [result.value] : []))
    const movedTopicIds = outcomes.flatMap((one) => one.movedTopicIds)
    const isInUse = outcomes.some((one) => one.isInUse)
    return all.find(({ result }) => !result.ok)?.result ?? ok({ movedTopicIds, isInUse })
  })
}

/** Tells the coordinators that the source has no other groups. A failure only postpones the expiration of offsets. */
export async function completeRound(deps: GroupStoreDependencies, round: CopyRound): Promise<void> {
  const leaders = new Set(coordinatorTopic(deps.image(), OFFSETS_TOPIC)?.partitions.map(({ leader }) => leader))
  const request = { ...round, groups: [], isComplete: true }
  await Promise.all(
    Array.from(leaders, (id) => resultOf(deps.brokerCalls.call(id, methods.replica.copyGroups, request, CALLER)))
  )
}

async function send(deps: GroupStoreDependencies, round: CopyRound, parts: readonly GroupPart[]): Promise<void> {
  const shards = coordinatorTopic(deps.image(), OFFSETS_TOPIC)?.partitions
  if (shards === undefined) return
  const shardOf = (group: string) => shards[partitionOfId(group, shards.length)]!
  const toWire = ({ group, isKafkaGroup, isQueue, keepsStates, offsets: all }: GroupPart) => ({
    group,
    isKafkaGroup,
    isQueue,
    keepsStates,
    coordinatorEpoch: shardOf(group).leaderEpoch,
    topics: Array.from(
      groupByKey(all, ({ topicId }) => topicId),
      ([topicId, offsets]) => ({
        topicId,
        offsets: offsets.map(({ metadata, offset, partition }) => ({ partition, offset, metadata }))
      })
    )
  })
  const sendTo = async ([leader, all]: [number, GroupPart[]]) => {
    if (leader < 0) return
    for (const sent of splitBySize(all, ({ group, offsets }) => bytesOf(group, offsets), REQUEST_BYTES)) {
      const request = { ...round, groups: sent.map(toWire), isComplete: false }
      const response = await resultOf(deps.brokerCalls.call(leader, methods.replica.copyGroups, request, CALLER))
      if (!response.ok) {
        for (const part of all) if (!part.result.ok) part.result = response
        return
      }
      for (const [at, { status, ...outcome }] of response.value.groups.entries()) {
        const error = faultOf(status)
        sent[at]!.result = error === undefined ? ok(outcome) : errFrom(error)
      }
    }
  }
  await Promise.all(
    Array.from(
      groupByKey(parts, ({ group }) => shardOf(group).leader),
      sendTo
    )
  )
}

function bytesOf(group: string, offsets: readonly PlannedOffset[]): number {
  return offsets.reduce((sum, { metadata }) => sum + RECORD_BYTES + 3 * (group.length + metadata.length), 0)
}
