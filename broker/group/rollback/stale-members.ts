// Tracks the group members that may have a position in a topic that a rollback has replaced.
//
// A Kafka consumer keeps its positions by topic name, for as long as it keeps the partitions. Each member therefore
// revokes them as in any rebalance, and is stale until a request proves that. The rollback waits for it.
//
// Nothing is stored. After a failover, the next coordinator marks all members again.

import { ErrorCode, fault, ok, type Fault, type Result } from '../../../src/lib/base/error-code.ts'
import { StringMap, StringSet } from '../../../src/lib/base/string-map.ts'
import { topicByName, type MetadataImage, type TopicImage } from '../../../src/lib/metadata/image.ts'
import { isRollbackPending } from '../../../src/lib/metadata/rollback.ts'
import { checkPartitionExists } from '../../coordinator/partition-check.ts'
import type { ShardContext } from '../../coordinator/shard.ts'
import { ClassicGroup } from '../classic/classic-group.ts'
import { STATIC_LEAVE_EPOCH } from '../consumer/consumer-checks.ts'
import { ConsumerGroup } from '../consumer/consumer-group.ts'
import type { GroupRecord } from '../group-records.ts'
import type { GroupRegistry } from '../group-registry.ts'
import type { Group } from '../group.ts'
import type { CommittedOffsets } from '../offsets/committed-offsets.ts'
import type { ClassicJoinRequest, ClassicSyncResponse, MemberIdentity } from '../requests.ts'
import { ownedTopics, withoutTopics, withOwned } from './classic-partitions.ts'

const REJOIN = fault('REBALANCE_IN_PROGRESS', 'a topic of the group was rolled back', 'rejoin the group')
const REMOVED = fault('UNKNOWN_MEMBER_ID', 'a topic of the group was rolled back', 'rejoin the group')

const LOG_INTERVAL_MS = 10_000
const LOGGED_GROUPS_MAX = 10

type Member = Pick<MemberIdentity, 'groupId' | 'memberId'>

/** The progress of a member. Only members of the classic protocol use the fields. */
interface Mark {
  readonly rebalanceTimeoutMs: number
  readonly sessionTimeoutMs: number
  /** When the member was told to rejoin, unless it has done so since. */
  askedMs?: number | undefined
  /** Whether it has rejoined, and whether it has then been sent an assignment without the topic. */
  stage?: 'rejoined' | 'withheld'
  /**
   * True if its next join will show whether it has applied that assignment, whose response can be lost. Either it claimed
   * partitions of the topic when it rejoined, or it has sent a heartbeat since the sync.
   */
  canProve?: boolean
  /** A client can keep fetching after its removal, so it counts as stale for as long as a silent one would. */
  removedMs?: number
}

interface MarkedMembers {
  readonly topic: string
  /** Keyed by group and then by member id. */
  readonly groups: StringMap<StringMap<Mark>>
  readonly markedAgain: StringSet
  loggedMs: number
}

export class StaleMembers {
  readonly #context: ShardContext<GroupRecord>
  readonly #groups: GroupRegistry
  readonly #offsets: CommittedOffsets
  /** Keyed by the id of the new topic. */
  readonly #byTopic = new Map<string, MarkedMembers>()

  constructor(context: ShardContext<GroupRecord>, groups: GroupRegistry, offsets: CommittedOffsets) {
    this.#context = context
    this.#groups = groups
    this.#offsets = offsets
  }

  /** Marks the members for each rollback that is new in `image`, and forgets those that are no longer pending. */
  update({ topics }: MetadataImage, changedTopicIds: Iterable<string> = topics.keys()): void {
    for (const id of this.#byTopic.keys()) if (!isRollbackPending(topics.get(id))) this.#forget(id)
    for (const id of changedTopicIds) {
      const topic = topics.get(id)
      if (isRollbackPending(topic) && !this.#byTopic.has(id)) this.#byTopic.set(id, this.#markMembers(topic!))
    }
  }

  /** If the rollback was canceled, an eager member would never ask for the partitions that were withheld from it. */
  #forget(topicId: string): void {
    const { groups } = this.#byTopic.get(topicId)!
    this.#byTopic.delete(topicId)
    for (const [id, marks] of groups) {
      const group = this.#groups.get(id)
      if (
        group instanceof ClassicGroup &&
        group.members.all.some((member) => marks.get(member.id)?.stage === 'withheld')
      )
        group.requestRebalance('topics changed')
    }
  }

  #markMembers({ name }: TopicImage): MarkedMembers {
    const hasOffsets = ({ id }: Group) => [...this.#offsets.topicsOf(id)].some((key) => key.split(':')[0] === name)
    const readers = [...this.#groups.all].filter((group) => group.subscribedTopics()?.has(name) ?? hasOffsets(group))
    return {
      topic: name,
      groups: new StringMap(readers.map((group) => [group.id, newMarks(group)])),
      markedAgain: new StringSet(),
      loggedMs: -Infinity
    }
  }

  #marksOf({ groupId, memberId }: Member): readonly { readonly topic: string; readonly mark: Mark }[] {
    return [...this.#byTopic.values()].flatMap(({ groups, topic }) => {
      const mark = groups.get(groupId)?.get(memberId)
      return mark === undefined ? [] : [{ topic, mark }]
    })
  }

  /** Removes the member's marks, except for the `kept` topics. */
  unmark({ groupId, memberId }: Member, kept: ReadonlySet<string> = new Set()): void {
    for (const { groups, topic } of this.#byTopic.values()) if (!kept.has(topic)) groups.get(groupId)?.delete(memberId)
  }

  /** Each member is marked again only once, so that one that seeks to its own positions cannot block the rollback. */
  markAgain({ groupId, memberId }: Member, topicId: string): void {
    const marked = this.#byTopic.get(topicId)
    const marks = marked?.groups.get(groupId)
    if (marks === undefined || marked!.markedAgain.has(memberId)) return
    const mark = newMarks(this.#groups.get(groupId)).get(memberId)
    if (mark === undefined) return
    marked!.markedAgain.add(memberId)
    marks.set(memberId, mark)
  }

  /** Returns true if the member's position in the topic with this name is one in the replaced topic. */
  isStale({ groupId, memberId }: Member, topic: string): boolean {
    const image = this.#context.image()
    const liveId = topicByName(image, topic)?.id ?? ''
    // A request can see the image before the shard is told of the change.
    this.update(image, [liveId])
    const marks = this.#byTopic.get(liveId)?.groups.get(groupId)
    if (marks?.has(memberId) !== true) return false
    const group = this.#groups.get(groupId)
    const member = group instanceof ConsumerGroup ? group.members.get(memberId) : undefined
    if (member?.metadata.classicMemberMetadata !== null) return true
    if (member.current.memberEpoch === STATIC_LEAVE_EPOCH) return false
    // The consumer protocol revokes the old topic id before it assigns the new one.
    return member.held.some(({ partitions }) => partitions.some(({ topicId }) => !image.topics.has(topicId)))
  }

  /** Counts the stale members, except those that have left or timed out. Returns undefined before `update` has seen the rollback. */
  count(topicId: string): number | undefined {
    const marked = this.#byTopic.get(topicId)
    if (marked === undefined) return undefined
    const nowMs = this.#context.clock.monotonicMs()
    let count = 0
    const sample: string[] = []
    for (const [groupId, marks] of marked.groups) {
      const before = count
      for (const { removedMs = -Infinity, sessionTimeoutMs } of marks.values())
        if (nowMs - removedMs < sessionTimeoutMs) count++
      for (const memberId of newMarks(this.#groups.get(groupId)).keys())
        if (this.isStale({ groupId, memberId }, marked.topic)) count++
      if (count > before && sample.length < LOGGED_GROUPS_MAX) sample.push(groupId.slice(0, 249))
    }
    // The status of a rollback cannot name the groups, because its reader may not be allowed to describe them.
    if (count > 0 && nowMs - marked.loggedMs >= LOG_INTERVAL_MS) {
      marked.loggedMs = nowMs
      const fields = { topic: marked.topic, members: count, groups: sample.join(', ') }
      this.#context.logger.info('rollback is waiting for group members', fields)
    }
    return count
  }

  // ---- classic protocol -------------------------------------------------------------------------------------

  /** Returns the error for a heartbeat, given that of the group. It is repeated, because clients can drop one. */
  afterHeartbeat(member: Member, error: Fault | undefined): Fault | undefined {
    const marks = this.#marksOf(member)
    // The first member that rejoins starts a rebalance, which must not keep the others from their proof.
    if (error === undefined || error.code === ErrorCode.REBALANCE_IN_PROGRESS)
      for (const { mark } of marks) if (mark.stage === 'withheld') mark.canProve = true
    if (error !== undefined || marks.length === 0) return error
    const nowMs = this.#context.clock.monotonicMs()
    const isOverdue = marks.some(({ mark }) => nowMs - (mark.askedMs ??= nowMs) > mark.rebalanceTimeoutMs)
    return isOverdue ? this.#remove(member) : REJOIN
  }

  /** A join that lists no partition proves nothing before it has received a sync without them: kafka-python keeps its positions. */
  beforeJoin(request: ClassicJoinRequest): Fault | undefined {
    if (this.#marksOf(request).every(({ mark }) => mark.removedMs !== undefined)) return undefined
    const unproven = this.#marksOf(request).filter(({ mark }) => mark.stage !== 'withheld' || mark.canProve !== true)
    const owned = ownedTopics(request)
    this.unmark(request, new Set([...owned, ...unproven.map(({ topic }) => topic)]))
    const marks = this.#marksOf(request)
    if (marks.some(({ mark, topic }) => mark.stage === 'withheld' && owned.has(topic))) return this.#remove(request)
    for (const { mark, topic } of marks)
      Object.assign(mark, { askedMs: undefined, stage: 'rejoined', canProve: owned.has(topic) })
    return undefined
  }

  /** Drops a stale member's claims to partitions that the point lacks, on which Java's sticky assignor would throw. */
  withoutMissingPartitions(request: ClassicJoinRequest): ClassicJoinRequest {
    if (this.#marksOf(request).length === 0) return request
    const image = this.#context.image()
    const exists = (topic: string, partition: number) => checkPartitionExists(image, { topic, partition }) === undefined
    const protocols = request.protocols.map((one) => ({ ...one, metadata: withOwned(one.metadata, exists) }))
    return { ...request, protocols }
  }

  /** Withholds the partitions from a member that has rejoined, so that it discards its positions in them. */
  afterSync(member: Member, synced: Result<ClassicSyncResponse>): Result<ClassicSyncResponse> {
    const marks = this.#marksOf(member).filter(({ mark }) => mark.stage !== undefined)
    if (!synced.ok || marks.length === 0) return synced
    for (const { mark } of marks) mark.stage = 'withheld'
    const topics = marks.map(({ topic }) => topic)
    return ok(withoutTopics(synced.value, topics))
  }

  /** The last resort for a member that does not revoke. It loses all of its partitions. */
  #remove({ groupId, memberId }: Member): Fault {
    for (const { mark } of this.#marksOf({ groupId, memberId })) mark.removedMs ??= this.#context.clock.monotonicMs()
    this.#groups.leave(groupId, [{ memberId, groupInstanceId: null, reason: null }])
    return REMOVED
  }
}

function newMarks(group: Group | undefined): StringMap<Mark> {
  const marks = new StringMap<Mark>()
  if (group instanceof ClassicGroup)
    for (const { id, rebalanceTimeoutMs, sessionTimeoutMs } of group.members.all)
      marks.set(id, { rebalanceTimeoutMs, sessionTimeoutMs })
  if (group instanceof ConsumerGroup)
    for (const [id, { metadata }] of group.members) {
      const sessionTimeoutMs = metadata.classicMemberMetadata?.sessionTimeoutMs ?? 0
      marks.set(id, { rebalanceTimeoutMs: metadata.rebalanceTimeoutMs, sessionTimeoutMs })
    }
  return marks
}
