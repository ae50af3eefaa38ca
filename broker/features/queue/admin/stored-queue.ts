// Reads the members and the delivery states of share groups from the coordinator on this broker.

import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { ok, type Fault, type Result } from '../../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../../src/lib/base/principal.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { mirroredTopicFault } from '../../../../src/lib/metadata/mirror.ts'
import type { Timers } from '../../../../src/lib/ports.ts'
import type { GroupCoordinator } from '../../../group/group-coordinator.ts'
import { stateStartingAt } from '../../../group/share/delivery-state.ts'
import type { ShareGroupDescription, SharePartitionState } from '../../../group/share/share-requests.ts'

export const QUEUES_PER_TURN = 20

export type ShareGroupReader = Pick<GroupCoordinator, 'listShareGroups' | 'describeShareGroup' | 'readShareStates'>

export interface StoredQueue extends ShareGroupDescription {
  /** Sorted by topic and partition. */
  readonly partitions: readonly SharePartitionState[]
}

/** Omits the topics that `principal` may not describe. */
export async function readQueue(
  groups: ShareGroupReader,
  groupId: string,
  principal: Principal
): Promise<Result<StoredQueue>> {
  const group = groups.describeShareGroup(groupId, principal)
  if (!group.ok) return group
  const states = await groups.readShareStates(groupId, principal)
  if (!states.ok) return states
  const partitions = states.value
    .map((one) => (one.isAdded === true ? { ...one, state: stateStartingAt(0) } : one))
    .sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1))
  return ok({ ...group.value, partitions })
}

export async function readQueues(
  { groups, timers }: { readonly groups: ShareGroupReader; readonly timers: Timers },
  groupIds: readonly string[],
  principal: Principal
): Promise<readonly Result<StoredQueue>[]> {
  const queues: Result<StoredQueue>[] = []
  for (let start = 0; start < groupIds.length; start += QUEUES_PER_TURN) {
    if (start > 0) await yieldToEventLoop(timers)
    const part = groupIds.slice(start, start + QUEUES_PER_TURN)
    queues.push(...(await Promise.all(part.map((groupId) => readQueue(groups, groupId, principal)))))
  }
  return queues
}

/** Returns the error for a change to jobs that a mirror would overwrite, or undefined if they belong to this cluster. */
export function copiedJobsFault(image: MetadataImage, group: string, one: SharePartitionState): Fault | undefined {
  const error = one.isCopy === true ? mirroredTopicFault(image.topics.get(one.topicId)) : undefined
  return error && { ...error, message: `cannot change the jobs of queue ${group}: ${error.message}` }
}

export function isWorkerQueue(partitions: readonly SharePartitionState[]): boolean {
  return partitions.some(({ state }) => state?.isWorkerQueue === true)
}
