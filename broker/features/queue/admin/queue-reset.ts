// Handles `Queues.ResetQueue` on the group coordinator.

import type { Access } from '../../../../src/lib/access/authorizer.ts'
import { runAuthorized } from '../../../../src/lib/access/batch-authorization.ts'
import { ErrorCode, fault, valueOf, WeirError } from '../../../../src/lib/base/error-code.ts'
import { pacer } from '../../../../src/lib/base/pacer.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { partitionName } from '../../../../src/lib/base/topic-partition.ts'
import { topicByName, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { Timers } from '../../../../src/lib/ports.ts'
import { wireMember } from '../../../../src/lib/rpc/member-codec.ts'
import type { ResetOffsetsRequest, ResetOffsetsResponse } from '../../../../src/lib/rpc/messages.ts'
import { statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import type { BrokerCaller, BrokerCalls } from '../../../cluster/broker-calls.ts'
import { offsetLister } from '../../../cluster/offset-lister.ts'
import type { GroupCoordinator } from '../../../group/group-coordinator.ts'
import { planReset, selectPartitions, type PartitionReset } from '../../../group/offsets/offset-reset.ts'
import { startOffsetOf } from '../../../group/share/delivery-state.ts'
import { countFinished } from './queue-counts.ts'
import { isWorkerQueue, readQueue } from './stored-queue.ts'

const RECREATED = fault('UNKNOWN_TOPIC_ID', 'the topic was deleted during the reset', 'reset the queue again')

export interface QueueResetDependencies {
  readonly access: Access
  readonly timers: Timers
  readonly groups: GroupCoordinator
  readonly brokerCalls: BrokerCalls
  image(): MetadataImage
}

export async function resetQueue(
  deps: QueueResetDependencies,
  request: ResetOffsetsRequest,
  caller: BrokerCaller
): Promise<ResetOffsetsResponse> {
  const { access, groups } = deps
  const { group } = request
  const { principal } = caller
  const found = await readQueue(groups, group, principal)
  if (!found.ok) {
    // Resetting named partitions of a new queue sets the offsets at which its first workers start.
    const isNew = found.fault.code === ErrorCode.GROUP_ID_NOT_FOUND && !groups.describe(group, NODE).ok
    if (!isNew || request.partitions.length === 0) throw new WeirError(found.fault)
  }
  const { members, partitions: stored } = found.ok ? found.value : { members: [], partitions: [] }
  const positions = stored.flatMap(({ partition, state, topic }) =>
    state === undefined ? [] : [{ topic, partition, offset: startOffsetOf(state) }]
  )
  const image = deps.image()
  const selection = selectPartitions(request, positions, (topic) =>
    access.isAuthorized(principal, 'describeTopic', topic) ? (topicByName(image, topic)?.partitions.length ?? 0) : 0
  )
  const targets = await runAuthorized(selection, {
    authorize: ({ topic }) => access.authorize(principal, 'describeTopic', topic),
    denied: (selected, reason): PartitionReset => ({ ...selected, fault: reason, newOffset: -1 }),
    run: (allowed) => planReset(allowed, request, offsetLister(deps.brokerCalls, caller), deps.timers)
  })
  const { topicIdByName } = deps.image()
  const planned = targets.map((one) =>
    one.fault !== undefined || topicIdByName.get(one.topic) === image.topicIdByName.get(one.topic)
      ? one
      : { ...one, fault: RECREATED }
  )
  const isForWorkers = !found.ok || isWorkerQueue(stored) || stored.some((one) => one.isForWorkers)
  const changes = planned.flatMap(({ fault: error, newOffset: offset, partition, topic }) =>
    error === undefined ? [{ topic, partition, offset, ...(isForWorkers && { isForWorkers }) }] : []
  )
  const applied =
    request.execute && changes.length > 0 ? valueOf(await groups.resetShareStates(group, changes, principal)) : []
  const states = new Map(stored.map((one) => [partitionName(one), one.state]))
  let replayed = 0
  for (const [index, change] of changes.entries()) {
    if (applied[index]?.fault === undefined) replayed += countFinished(states.get(partitionName(change)), change.offset)
    // A request may name a partition twice.
    states.delete(partitionName(change))
  }
  let next = 0
  return {
    replayed,
    partitions: await pacer(deps.timers)(planned, ({ fault: error, ...reset }) => ({
      ...reset,
      status: statusOf(error ?? applied[next++]?.fault)
    })),
    members: members.map(wireMember)
  }
}
