// Keeps a Kafka member of the consumer protocol from committing a position in a topic that a rollback has replaced.
//
// After its session has expired, Java's consumer rejoins in the background and commits old positions with its new epoch.
// It looks like a new member, so every member must fetch the offsets first, which shows that it has polled.

import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { topicByName, type TopicImage } from '../../../src/lib/metadata/image.ts'
import type { ShardContext } from '../../coordinator/shard.ts'
import { ConsumerGroup } from '../consumer/consumer-group.ts'
import type { ConsumerMember } from '../consumer/consumer-state.ts'
import { includedIn } from '../consumer/partition-sets.ts'
import type { ConsumerMemberRecord, GroupRecord } from '../group-records.ts'
import type { GroupRegistry } from '../group-registry.ts'
import type { CommitRequest, FetchedOffset, OffsetFetchRequest } from '../requests.ts'
import type { StaleMembers } from './stale-members.ts'

/** The rule ends, because it delays the commits of members that only seek. */
const GUARD_MS = 86_400_000
/** Later ones are ignored, so that a tool with changing client ids displaces no running consumer. */
const OUTSIDE_FETCHES_MAX = 100
const CLIENT_ID_LENGTH_MAX = 249

/** Not retriable, or the client would repeat the commit until it is accepted. */
const NOT_FETCHED = fault(
  'UNKNOWN_MEMBER_ID',
  'a topic of the group was rolled back',
  'fetch the committed offsets before committing'
)
const NOT_RECORDED = fault('COORDINATOR_NOT_AVAILABLE', 'failed to record that a member has the offsets', 'retry')

export class CommitGuard {
  readonly #context: ShardContext<GroupRecord>
  readonly #groups: GroupRegistry
  readonly #staleMembers: StaleMembers
  /** When a member first tried to commit without a fetch, by topic id. Losing this only prolongs its wait. */
  readonly #rejectedMs = new WeakMap<ConsumerMemberRecord, Map<string, number>>()

  constructor(context: ShardContext<GroupRecord>, groups: GroupRegistry, staleMembers: StaleMembers) {
    this.#context = context
    this.#groups = groups
    this.#staleMembers = staleMembers
  }

  /** Returns the error for the request's offsets in `topic`. */
  checkCommit(
    { clientId, groupId, hasPositionsByTopicId, memberId }: CommitRequest,
    topic: TopicImage | undefined
  ): Fault | undefined {
    if (!this.#isGuarded(topic) || memberId === '' || hasPositionsByTopicId === true) return undefined
    const group = this.#groups.get(groupId)
    if (!(group instanceof ConsumerGroup)) return undefined
    const member = group.members.get(memberId)
    // An empty group accepts commits without an epoch, which Java's consumer sends while it is outside the group.
    // So does librdkafka with `assign`, but it has fetched the offsets from outside the group too.
    if (member === undefined) return hasFetchedOutside(group, clientId, topic!.id) ? undefined : NOT_FETCHED
    const unfetched = unfetchedIds(member, [topic!.id])
    if (unfetched.length === 0) return undefined
    return this.#mustHavePolled(member, topic!.id) ? this.#record(groupId, member, unfetched) : NOT_FETCHED
  }

  /** Records who has fetched the offsets. The response must wait until that is replicated. */
  recordFetch(request: OffsetFetchRequest, offsets: readonly FetchedOffset[]): Fault | undefined {
    const group = this.#groups.get(request.groupId)
    // Monitoring tools fetch all offsets of a group.
    if (!(group instanceof ConsumerGroup) || request.partitions === null) return undefined
    const found = offsets.filter((one) => one.fault === undefined && this.#isGuarded(this.#topicOf(one)))
    if (found.length === 0) return undefined
    if (group.members.size === 0) return this.#recordOutside(group, request, found)
    for (const member of this.#sendersOf(group, request, found)) {
      const sender = { groupId: group.id, memberId: member.id }
      const current = found.filter(({ topic }) => !this.#staleMembers.isStale(sender, topic))
      const unfetched = unfetchedIds(member, [...new Set(current.map((one) => this.#topicOf(one)!.id))])
      const error = unfetched.length > 0 ? this.#record(group.id, member, unfetched) : undefined
      if (error !== undefined) return error
    }
    return undefined
  }

  #recordOutside(
    group: ConsumerGroup,
    { clientId }: OffsetFetchRequest,
    offsets: readonly FetchedOffset[]
  ): Fault | undefined {
    if (clientId === undefined) return undefined
    const { topics } = this.#context.image()
    const kept = group.outsideFetches.filter(({ topicId }) => this.#isGuarded(topics.get(topicId)))
    const added = [...new Set(offsets.map((one) => this.#topicOf(one)!.id))]
      .filter((topicId) => !hasFetchedOutside(group, clientId, topicId))
      .slice(0, OUTSIDE_FETCHES_MAX - kept.length)
      .map((topicId) => ({ clientId: clientId.slice(0, CLIENT_ID_LENGTH_MAX), topicId }))
    return added.length === 0 ? undefined : this.#write(group.outsideFetchesRecord([...kept, ...added]))
  }

  /** A fetch without a member id counts for the partitions' owners that have its client id. */
  #sendersOf(
    { members }: ConsumerGroup,
    { clientId, memberId }: OffsetFetchRequest,
    offsets: readonly FetchedOffset[]
  ): readonly ConsumerMember[] {
    if (memberId !== null) return [members.get(memberId)!]
    return [...members.values()].filter(({ current, metadata }) => {
      if (metadata.clientId !== clientId) return false
      const isOwned = includedIn(current.assignedPartitions)
      return offsets.some((one) => isOwned(this.#topicOf(one)!.id, one.partition))
    })
  }

  /** The rebalance timeout is max.poll.interval.ms. A consumer that has not polled for that long leaves its group. */
  #mustHavePolled({ metadata }: ConsumerMember, topicId: string): boolean {
    const nowMs = this.#context.clock.monotonicMs()
    const byTopic = getOrCreate(this.#rejectedMs, metadata, () => new Map<string, number>())
    return nowMs - getOrCreate(byTopic, topicId, () => nowMs) >= metadata.rebalanceTimeoutMs
  }

  #record(group: string, { id, metadata }: ConsumerMember, topicIds: readonly string[]): Fault | undefined {
    const { topics } = this.#context.image()
    const kept = metadata.fetchedTopicIds?.filter((topicId) => this.#isGuarded(topics.get(topicId))) ?? []
    const value = { ...metadata, fetchedTopicIds: [...kept, ...topicIds] }
    return this.#write({ kind: 'member', group, memberId: id, value })
  }

  #write(record: GroupRecord): Fault | undefined {
    const { isAppended, replication } = this.#context.write([record])
    this.#context.spawn(replication)
    return isAppended ? undefined : NOT_RECORDED
  }

  #topicOf({ topic }: { readonly topic: string }): TopicImage | undefined {
    return topicByName(this.#context.image(), topic)
  }

  #isGuarded(topic: TopicImage | undefined): boolean {
    if (topic?.rollback === undefined) return false
    const nowMs = this.#context.clock.agreedMs()
    return topic.source?.isDone === false || nowMs === undefined || nowMs < topic.rollback.startedAtMs + GUARD_MS
  }
}

function hasFetchedOutside({ outsideFetches }: ConsumerGroup, clientId: string | undefined, topicId: string): boolean {
  const stored = clientId?.slice(0, CLIENT_ID_LENGTH_MAX)
  return outsideFetches.some((one) => one.clientId === stored && one.topicId === topicId)
}

/** Java's classic consumer rejoins only while it polls, so it needs no fetch. */
function unfetchedIds({ metadata }: ConsumerMember, topicIds: readonly string[]): readonly string[] {
  if (metadata.classicMemberMetadata !== null) return []
  return topicIds.filter((id) => metadata.fetchedTopicIds?.includes(id) !== true)
}
