// Compares the jobs of queues. A Weir source shows the state of every job. Kafka and earlier releases show only the
// first unfinished offset, and how many records are unfinished.

import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { ErrorCode, throwIf, valueOf, weirError, type Result } from '../../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS, supports } from '../../../../src/lib/base/features.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { StringMap, StringSet } from '../../../../src/lib/base/string-map.ts'
import { coordinatorTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import { matchesFilter } from '../../../../src/lib/metadata/mirror-filter.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import { fetchHighWatermarks } from '../../../cluster/high-watermarks.ts'
import {
  findSourceCoordinator,
  GROUPS_PER_REQUEST,
  listSourceGroups,
  sourceFault,
  type SourceGroup
} from '../groups/source-groups.ts'
import { readSourceOffsets, type SourceOffset } from '../groups/source-offsets.ts'
import { mayRead } from '../groups/source-subscriptions.ts'
import { readOffsets } from '../manager/source-offsets.ts'
import { canCopyJobs } from '../queues/job-copier.ts'
import {
  COORDINATOR_CALLER,
  isComplete,
  NO_SNAPSHOT,
  readLocalSnapshots,
  readSourceSnapshots,
  type Snapshot
} from '../queues/snapshots.ts'
import { difference, type Difference, type Sides } from './difference.ts'
import { compareQueueTopic, isMoved, type PartitionPair } from './queue-differences.ts'

/** A queue's use of one topic. */
interface Use {
  readonly group: string
  readonly topic: string
  /** By partition. Empty if the queue does not use the topic at the source. */
  readonly offsets: ReadonlyMap<number, SourceOffset>
  readonly isHere: boolean
  /** As the round of groups saw it. A promotion waits only for the workers that this round has seen. */
  readonly isActive: boolean
  readonly atSource: SourceGroup | undefined
}

export async function compareQueues(sides: Sides): Promise<readonly Difference[]> {
  const { deps, isPlanned } = sides
  const names = new Set(
    sides.topics.flatMap(({ copy, name, original }) => (original && (isPlanned || copy) ? name : []))
  )
  const atSource = sides.groups.filter(({ isQueue }) => isQueue).map(({ group }) => group)
  if (!isPlanned && !supports(deps.image(), 'queueHolds'))
    return atSource.map((group) => unknown(group, `this cluster needs feature level ${FEATURE_LEVELS.queueHolds}`))
  const here = isPlanned ? new StringMap<readonly string[]>() : await listLocal(sides, names)
  const queues = [...new Set([...atSource, ...here.keys()])]
  if (queues.length === 0) return []
  const active = new StringSet(sides.groups.filter(({ isActive }) => isActive).map(({ group }) => group))
  const unreadable: Difference[] = []
  const uses = (await readPositions(sides, queues)).flatMap(({ group, located, read }): readonly Use[] => {
    if (!read.ok && read.fault.code === ErrorCode.GROUP_AUTHORIZATION_FAILED) {
      unreadable.push(unknown(group, read.fault.message))
      return []
    }
    const byTopic = groupByKey(
      valueOf(read).filter(({ topic }) => names.has(topic)),
      ({ topic }) => topic
    )
    return [...new Set([...byTopic.keys(), ...(here.get(group) ?? [])])].map((topic) => ({
      group,
      topic,
      offsets: new Map(byTopic.get(topic)?.map((one) => [one.partition, one])),
      isHere: here.get(group)?.includes(topic) === true,
      isActive: active.has(group),
      atSource: located
    }))
  })
  if (uses.length === 0) return unreadable
  const [ends, isExact] = await Promise.all([readEnds(sides, uses), canCopyJobs(deps.image(), sides.source)])
  const differences: Difference[] = []
  for (const some of groupByKey(uses, ({ atSource: located }) => located?.brokerId).values()) {
    for (let at = 0; at < some.length; at += GROUPS_PER_REQUEST)
      differences.push(...(await compareUses(sides, some.slice(at, at + GROUPS_PER_REQUEST), ends, isExact)))
  }
  return [...unreadable, ...differences]
}

/** The queues have the same coordinator at the source. */
async function compareUses(
  { deadlineMs, deps, isPlanned, source }: Sides,
  uses: readonly Use[],
  ends: ReadonlyMap<string, readonly number[]>,
  isExact: boolean
): Promise<readonly Difference[]> {
  const hasTime = () => deps.clock.monotonicMs() < deadlineMs
  const all = uses.flatMap((use) =>
    ends.get(use.topic)!.map((end, partition) => ({ ...use, use, partition, end, known: NO_SNAPSHOT }))
  )
  const stored = all.filter(({ isHere }) => isHere)
  const locals = byQuery(stored, await readLocalSnapshots(deps, stored, hasTime))
  // Only the pages that differ from those here are transferred.
  const exported = all.filter(({ offsets }) => isExact && offsets.size > 0)
  const seeded = exported.map((one) => ({ ...one, known: complete(locals.get(one)) }))
  const sources = byQuery(
    exported,
    await readSourceSnapshots(source, uses[0]!.atSource?.brokerId ?? -1, seeded, hasTime)
  )
  const differences: Difference[] = []
  for (const [use, partitions] of groupByKey(all, (one) => one.use)) {
    const { atSource, group, offsets, topic } = use
    const denied = partitions.map((one) => sources.get(one)).find(isDenied)
    if (denied?.ok === false) {
      differences.push(unknown(group, denied.fault.message, topic))
      continue
    }
    const pairs = partitions.map((one): PartitionPair => {
      const position = offsets.get(one.partition)
      throwIf(position && sourceFault(position.errorCode, `read the position of queue ${group}`))
      return {
        end: one.end,
        position,
        local: complete(locals.get(one)),
        source: isExact ? complete(sources.get(one)) : undefined
      }
    })
    // The queue's workers at the source may read only its other topics.
    const isActive = use.isActive && (!isMoved(pairs) || !atSource || (await mayRead(source, atSource, [topic])))
    differences.push(...compareQueueTopic({ group, topic, isPlanned, isActive }, pairs))
    await yieldToEventLoop(deps.timers)
  }
  return differences
}

function byQuery<T>(queries: readonly T[], results: readonly Result<Snapshot>[]): ReadonlyMap<T, Result<Snapshot>> {
  return new Map(queries.map((query, at) => [query, results[at]!]))
}

function complete(read: Result<Snapshot> | undefined): Snapshot {
  if (read === undefined) return NO_SNAPSHOT
  if (isComplete(valueOf(read))) return valueOf(read)
  throw weirError('REQUEST_TIMED_OUT', 'the job states could not be read in time')
}

function isDenied(read: Result<Snapshot> | undefined): boolean {
  return read?.ok === false && read.fault.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED
}

/** Resolves with the compared topics of each selected queue of this cluster. */
async function listLocal({ deps, mirror }: Sides, names: ReadonlySet<string>): Promise<StringMap<readonly string[]>> {
  const leaders = new Set(coordinatorTopic(deps.image(), OFFSETS_TOPIC)?.partitions.map(({ leader }) => leader))
  if (leaders.has(-1)) throw weirError('COORDINATOR_NOT_AVAILABLE', 'a group coordinator of this cluster is offline')
  const lists = await Promise.all(
    Array.from(leaders, (id) => deps.brokerCalls.call(id, methods.queues.listQueues, {}, COORDINATOR_CALLER))
  )
  const found = new StringMap<readonly string[]>()
  for (const { group, topics } of lists.flatMap(({ queues }) => queues)) {
    const compared = topics.filter((topic) => names.has(topic))
    if (compared.length > 0 && matchesFilter(mirror.settings.groups, group)) found.set(group, compared)
  }
  return found
}

/** A queue that the source does not list is looked up, because an ACL can hide it. */
async function readPositions({ mirror, source }: Sides, queues: readonly string[]) {
  const listing = await listSourceGroups(source, mirror.settings.groups)
  throwIf(listing.fault)
  const listed = new StringMap<SourceGroup>()
  for (const one of listing.groups) listed.set(one.group, one)
  const results: { group: string; located?: SourceGroup; read: Result<readonly SourceOffset[]> }[] = []
  const readable: SourceGroup[] = []
  for (const group of queues) {
    const known = listed.get(group)
    if (known?.isQueue === true) {
      readable.push(known)
      continue
    }
    const found = await resultOf(findSourceCoordinator(source, group))
    results.push({ group, read: found.ok ? { ok: true, value: [] } : found })
  }
  for (const all of groupByKey(readable, ({ brokerId }) => brokerId).values()) {
    for (let at = 0; at < all.length; at += GROUPS_PER_REQUEST) {
      const groups = all.slice(at, at + GROUPS_PER_REQUEST)
      for (const [index, read] of (await readSourceOffsets(source, groups)).entries())
        results.push({ group: groups[index]!.group, located: groups[index]!, read })
    }
  }
  return results
}

/** Resolves with the ends of the copies, or of the originals if the mirror is only planned. */
async function readEnds(
  { deps, isPlanned, source, topics }: Sides,
  uses: readonly Use[]
): Promise<ReadonlyMap<string, readonly number[]>> {
  const names = new Set(uses.map(({ topic }) => topic))
  const used = topics.filter(({ name }) => names.has(name))
  if (isPlanned) {
    const ends = await readOffsets(
      source,
      used.map(({ original }) => original!),
      'end'
    )
    return new Map(Array.from(ends, ([name, offsets]) => [name, valueOf(offsets)]))
  }
  const partitions = used.flatMap(({ copy, name: topic }) =>
    copy!.partitions.map((_, partition) => ({ topic, topicId: copy!.id, partition }))
  )
  const ends = await fetchHighWatermarks(deps.brokerCalls, partitions)
  if (ends.size < partitions.length) throw weirError('LEADER_NOT_AVAILABLE', "a copy of a queue's topic is unavailable")
  const byTopic = groupByKey(partitions, ({ topic }) => topic)
  return new Map(Array.from(byTopic, ([name, all]) => [name, all.map((one) => ends.get(one)!)]))
}

function unknown(group: string, reason: string, topic?: string): Difference {
  const details = { group, ...(topic !== undefined && { topic }) }
  return difference('unknown', `queue:${group}`, `queue ${group} could not be compared: ${reason}`, details)
}
