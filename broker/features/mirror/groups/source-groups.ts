// Lists the groups of a mirror's source, and finds their coordinators.

import { ErrorCode, errorName, fault, throwIf, type Fault } from '../../../../src/lib/base/error-code.ts'
import { StringMap } from '../../../../src/lib/base/string-map.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { describeGroups, findCoordinator, listGroups } from '../../../../src/lib/kafka/messages/group-messages.ts'
import { matchesFilter } from '../../../../src/lib/metadata/mirror-filter.ts'
import type { NameFilter } from '../../../../src/lib/metadata/mirror.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'

export interface SourceGroup {
  readonly group: string
  readonly isQueue: boolean
  /** The listed type in lower case, such as `classic`, `consumer` or `streams`. It is empty before Kafka 3.8. */
  readonly type?: string
  /** True unless the group is known to have no members. */
  readonly isActive: boolean
  /** The id of the coordinator at the source. */
  readonly brokerId: number
}

export interface SourceGroups {
  readonly groups: readonly SourceGroup[]
  /** Set if groups may be missing. */
  readonly fault: Fault | undefined
}

export const GROUPS_PER_REQUEST = 100
const IDLE_STATES = new Set(['Empty', 'Dead'])
const MOVING = fault('COORDINATOR_NOT_AVAILABLE', 'a group coordinator of the source is offline or moving', 'retry')

export async function listSourceGroups(source: KafkaSource, filter: NameFilter): Promise<SourceGroups> {
  if (filter.exclude.includes('*')) return { groups: [], fault: undefined }
  const before = await resultOf(readCoordinators(source))
  if (!before.ok) return { groups: [], fault: before.fault }
  const { brokerIds, leaders } = before.value
  const lists = await Promise.all(brokerIds.map((id) => resultOf(listAt(source, id, filter))))
  // Each broker lists only its own groups, so those that have no coordinator are omitted without an error.
  const after = await resultOf(readCoordinators(source))
  const isSteady =
    after.ok && after.value.leaders.join() === leaders.join() && leaders.every((id) => brokerIds.includes(id))
  const groups = new StringMap<SourceGroup>()
  let error = after.ok ? undefined : after.fault
  for (const list of lists) {
    if (!list.ok) error ??= list.fault
    for (const one of list.ok ? list.value : []) {
      if (groups.has(one.group)) error ??= MOVING
      groups.set(one.group, one)
    }
  }
  return { groups: [...groups.values()], fault: error ?? (isSteady ? undefined : MOVING) }
}

/** `leaders` is empty if the mirror may not describe the offsets topic. */
async function readCoordinators(source: KafkaSource) {
  const { brokers, topics } = await source.metadata([OFFSETS_TOPIC])
  const leaders = topics.get(OFFSETS_TOPIC)?.partitions.map(({ leaderId }) => leaderId) ?? []
  return { brokerIds: [...brokers.keys()], leaders }
}

async function listAt(source: KafkaSource, brokerId: number, filter: NameFilter): Promise<readonly SourceGroup[]> {
  const listed = await source.send(brokerId, listGroups, { statesFilter: [], typesFilter: [] })
  throwIf(sourceFault(listed.errorCode, `list the groups of broker ${brokerId}`))
  const selected = listed.groups.filter(({ groupId }) => matchesFilter(filter, groupId))
  // Before Kafka 2.6, the list has no states.
  const stateless = selected.filter(({ groupState }) => groupState === '').map(({ groupId }) => groupId)
  const states = new StringMap<string>()
  for (let at = 0; at < stateless.length; at += GROUPS_PER_REQUEST) {
    const request = { groups: stateless.slice(at, at + GROUPS_PER_REQUEST), includeAuthorizedOperations: false }
    const { groups } = await source.send(brokerId, describeGroups, request)
    for (const one of groups) if (one.errorCode === 0) states.set(one.groupId, one.groupState)
  }
  return selected.map(({ groupId, groupState, groupType }) => ({
    group: groupId,
    isQueue: groupType.toLowerCase() === 'share',
    type: groupType.toLowerCase(),
    isActive: !IDLE_STATES.has(states.get(groupId) ?? groupState),
    brokerId
  }))
}

/** Rejects with a WeirError. */
export async function findSourceCoordinator(source: KafkaSource, group: string): Promise<number> {
  const found = await source.send('any', findCoordinator, { key: group, keyType: 0 }, { maxVersion: 3 })
  throwIf(sourceFault(found.errorCode, "find the group's coordinator"))
  return found.nodeId
}

/** Returns the error for a code in a response of the source, or undefined for success. */
export function sourceFault(code: number, action: string): Fault | undefined {
  if (code === ErrorCode.NONE) return undefined
  return fault(errorName(code), `failed to ${action} at the source: ${errorName(code)}`)
}
