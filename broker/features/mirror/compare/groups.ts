// Compares the committed offsets of consumer groups. The copier keeps a group equal until it is used in this cluster or
// deleted at the source, so these are the cases that can differ.

import { ErrorCode, throwIf, valueOf, weirError } from '../../../../src/lib/base/error-code.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { StringMap, StringSet } from '../../../../src/lib/base/string-map.ts'
import { describeGroups } from '../../../../src/lib/kafka/messages/group-messages.ts'
import { coordinatorTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import { matchesFilter } from '../../../../src/lib/metadata/mirror-filter.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type { MirroredGroupTopic } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import { GROUPS_PER_REQUEST, listSourceGroups } from '../groups/source-groups.ts'
import { readSourceOffsets, type SourceOffset } from '../groups/source-offsets.ts'
import { mayRead } from '../groups/source-subscriptions.ts'
import { difference, type Difference, type Sides } from './difference.ts'

const COORDINATOR_CALL = { principal: NODE, timeoutMs: 5_000 }

export async function compareGroups(sides: Sides): Promise<readonly Difference[]> {
  if (sides.isPlanned) return []
  const listed = await listLocal(sides)
  if (listed === undefined) {
    return [difference('unknown', 'group', 'groups cannot be compared until every broker here runs release 0.5')]
  }
  const copies = new Map(
    sides.topics.flatMap((topic) => (topic.copy && topic.original ? [[topic.copy.id, topic]] : []))
  )
  const local = listed.filter(
    (one) => copies.has(one.topicId) && matchesFilter(sides.mirror.settings.groups, one.group)
  )
  if (local.length === 0) return []
  const { atSource, located } = await readSource(sides, new StringSet(local.map(({ group }) => group)))
  const hidden = await findHidden(
    sides,
    [...new StringSet(local.map(({ group }) => group))].filter((group) => !atSource.has(group))
  )
  const active = new StringSet(sides.groups.flatMap(({ group, isActive }) => (isActive ? group : [])))
  // The members of a moved group at the source may read only its other topics.
  const unread = new Set<MirroredGroupTopic>()
  for (const here of local.filter(({ group, hasMoved }) => hasMoved && active.has(group))) {
    const group = located.get(here.group)
    if (group && !(await mayRead(sides.source, group, [copies.get(here.topicId)!.name]))) unread.add(here)
  }
  return local.flatMap((here) => {
    const { ends, name } = copies.get(here.topicId)!
    if (hidden.has(here.group)) {
      const text = `the mirror may not describe group ${here.group} at the source; grant DESCRIBE, or exclude the group`
      return difference('unknown', `group:${here.group}`, text, { topic: name, group: here.group })
    }
    const there = (atSource.get(here.group)?.get(name) ?? []).map((one) => ({
      ...one,
      // No record will ever be read for an offset beyond the end.
      offset: Math.min(one.offset, ends?.[one.partition] ?? Infinity)
    }))
    return compareGroup(name, here, there, active.has(here.group) && !unread.has(here)) ?? []
  })
}

/** Returns the most harmful difference of a group in one topic. */
function compareGroup(
  topic: string,
  { group, hasMoved, offsets }: MirroredGroupTopic,
  there: readonly SourceOffset[],
  isActive: boolean
): Difference | undefined {
  const found = (effect: Difference['effect'], text: string) => {
    const remedy = "to continue from the source's state, delete the group here"
    return difference(effect, `group:${group}`, `group ${group} ${text}; ${remedy}`, { topic, group })
  }
  if (there.length === 0) {
    const text = 'no longer has offsets at the source, but would skip the records before those that were copied'
    return hasMoved ? undefined : found('lose', text)
  }
  if (!hasMoved) return undefined
  const own = new Map(offsets.map((one) => [one.partition, one]))
  const pairs = there.flatMap(({ errorCode, offset, partition }) =>
    errorCode === 0 ? { partition, source: offset, here: own.get(partition) } : []
  )
  const positions = ({ here, partition, source }: (typeof pairs)[number]) =>
    `partition ${partition} is at ${here?.offset ?? 'no offset'} here and at ${source} at the source`
  // A group that has moved early is ahead too, but then its offset at the source is still the one that was copied.
  const ahead = pairs.filter(({ here, source }) => here !== undefined && here.offset > source)
  const forked = ahead.find(({ here, source }) => (here!.lastCopiedOffset ?? source) !== source)
  if (forked) return found('lose', `has committed in both clusters, and would skip records: ${positions(forked)}`)
  const behind = pairs.find(({ here, source }) => here === undefined || here.offset < source)
  if (behind) return found('repeat', `has been used here, and would receive records again: ${positions(behind)}`)
  if (isActive || pairs.length < there.length)
    return found('repeat', 'has been used here, and still runs at the source')
  const unknown = ahead.find(({ here }) => typeof here!.lastCopiedOffset !== 'number')
  return unknown && found('unknown', `may have committed in both clusters: ${positions(unknown)}`)
}

/** Resolves with undefined if a coordinator runs an earlier release. */
async function listLocal({ deps, mirror }: Sides): Promise<readonly MirroredGroupTopic[] | undefined> {
  const shards = coordinatorTopic(deps.image(), OFFSETS_TOPIC)?.partitions ?? []
  const byLeader = groupByKey([...shards.keys()], (index) => shards[index]!.leader)
  if (byLeader.has(-1)) throw weirError('COORDINATOR_NOT_AVAILABLE', 'a group coordinator of this cluster is offline')
  const responses = await Promise.all(
    Array.from(byLeader, ([leader, offsetsPartitions]) => {
      const request = { mirror: mirror.name, offsetsPartitions }
      return resultOf(deps.brokerCalls.call(leader, methods.replica.listMirroredOffsets, request, COORDINATOR_CALL))
    })
  )
  if (responses.some((one) => !one.ok && one.fault.code === ErrorCode.UNSUPPORTED_VERSION)) return undefined
  return responses.flatMap((one) => valueOf(one).groups)
}

/** `atSource` has the offsets by group and topic. */
async function readSource({ mirror, source }: Sides, names: StringSet) {
  const listed = await listSourceGroups(source, mirror.settings.groups)
  throwIf(listed.fault)
  const offsets = new StringMap<ReadonlyMap<string, readonly SourceOffset[]>>()
  const wanted = listed.groups.filter(({ group, isQueue }) => !isQueue && names.has(group))
  await Promise.all(
    Array.from(groupByKey(wanted, ({ brokerId }) => brokerId).values(), async (all) => {
      for (let at = 0; at < all.length; at += GROUPS_PER_REQUEST) {
        const groups = all.slice(at, at + GROUPS_PER_REQUEST)
        for (const [index, read] of (await readSourceOffsets(source, groups)).entries()) {
          offsets.set(
            groups[index]!.group,
            groupByKey(valueOf(read), ({ topic }) => topic)
          )
        }
      }
    })
  )
  return { atSource: offsets, located: new StringMap(wanted.map((one) => [one.group, one])) }
}

/** The source omits the groups that the mirror may not describe from its lists. Any of its brokers denies them by name. */
async function findHidden({ source }: Sides, unlisted: readonly string[]): Promise<StringSet> {
  const hidden = new StringSet()
  for (let at = 0; at < unlisted.length; at += GROUPS_PER_REQUEST) {
    const request = { groups: unlisted.slice(at, at + GROUPS_PER_REQUEST), includeAuthorizedOperations: false }
    for (const { errorCode, groupId } of (await source.send('any', describeGroups, request)).groups) {
      if (errorCode === ErrorCode.GROUP_AUTHORIZATION_FAILED) hidden.add(groupId)
    }
  }
  return hidden
}
