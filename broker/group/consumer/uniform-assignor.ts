// The uniform assignor. It gives members equal numbers of partitions as far as their subscriptions allow, and moves a
// partition only if the balance requires it. It runs on the broker's event loop, so it uses heaps to pick the member
// and partition for each move; scanning all members or partitions would take quadratic time.

import { byNumber } from '../../../src/lib/base/compare.ts'
import { Heap } from '../../../src/lib/base/heap.ts'
import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { StringMap } from '../../../src/lib/base/string-map.ts'
import { subscriptionsOf, type Assignor, type AssignorMember, type SharedSubscription } from './assignor.ts'

/** The partitions assigned to one member. */
interface Share {
  /** The member's index in the input, which is used to break ties. */
  readonly index: number
  /** The unsorted partitions of each topic, keyed by topic id. */
  readonly topics: Map<string, number[]>
  size: number
}

/** A heap entry for one member. `size` is the member's partition count at the time the entry was pushed. */
interface ShareLoad {
  readonly share: Share
  readonly size: number
}

/** The cost of skipping one subscription in the shared heap, relative to adding one subscription to a new heap. */
const SKIP_COST = 8

type SubscriptionsByTopic = ReadonlyMap<string, readonly SharedSubscription[]>

export const assignUniformly: Assignor = (members, partitionsOf) => {
  const { ofMember, ofTopic } = subscriptionsOf(members)
  const shares = members.map((_, index): Share => ({ index, topics: new Map(), size: 0 }))
  const unassigned = new Map(
    [...ofTopic.keys()].map((topicId) => [
      topicId,
      new Set(Array.from({ length: partitionsOf(topicId) }, (_, partition) => partition))
    ])
  )
  for (const [index, member] of members.entries()) keepPrevious(member, ofMember[index]!, shares[index]!, unassigned)
  assignRemaining(shares, ofTopic, unassigned)
  const subscriptions = [...new Set(ofMember)].filter(({ topicIds }) => topicIds.size > 0)
  // Repeat until no partition moves. A member that gave up partitions in one round may have room for others in the
  // next.
  for (let hasMoved = true; hasMoved;) hasMoved = balance(shares, subscriptions, ofTopic)
  return new StringMap(
    members.map(({ id }, index) => [
      id,
      [...shares[index]!.topics]
        .filter(([, partitions]) => partitions.length > 0)
        .map(([topicId, partitions]) => ({ topicId, partitions: partitions.sort(byNumber) }))
    ])
  )
}

function keepPrevious(
  { previous }: AssignorMember,
  { topicIds }: SharedSubscription,
  share: Share,
  unassigned: ReadonlyMap<string, Set<number>>
): void {
  for (const { partitions, topicId } of previous) {
    if (!topicIds.has(topicId)) continue
    for (const partition of partitions) if (unassigned.get(topicId)!.delete(partition)) add(share, topicId, partition)
  }
}

/** Gives each unassigned partition to the least loaded subscriber of its topic. */
function assignRemaining(
  shares: readonly Share[],
  ofTopic: SubscriptionsByTopic,
  unassigned: ReadonlyMap<string, ReadonlySet<number>>
): void {
  const receivers = new Receivers(shares)
  // Assign topics with few subscribers first, because their partitions have the fewest possible owners.
  const topics = [...ofTopic]
    .filter(([topicId]) => unassigned.get(topicId)!.size > 0)
    .map(([topicId, subscriptions]) => ({
      topicId,
      subscriptions,
      subscribers: subscriptions.reduce((sum, { members }) => sum + members.length, 0)
    }))
    .sort((a, b) => a.subscribers - b.subscribers)
  for (const { subscriptions, topicId } of topics) {
    const candidates = new Candidates(subscriptions, receivers)
    for (const partition of unassigned.get(topicId)!) {
      receivers.give(candidates.best()!.subscription, topicId, partition)
    }
  }
}

/**
 * Runs one round of partition moves and returns true if any partition moved. Each move takes a partition from the most
 * loaded member and gives it to the least loaded eligible member, provided that their loads differ by at least two. The
 * maximum load never increases, so a member that gives up a partition receives none for the rest of the round.
 */
function balance(
  shares: readonly Share[],
  subscriptions: readonly SharedSubscription[],
  ofTopic: SubscriptionsByTopic
): boolean {
  const smallest = shares.reduce((min, { size }) => Math.min(min, size), Infinity)
  const receivers = new Receivers(shares)
  const everyone = new Candidates(subscriptions, receivers)
  const donors = new Map<Share, Donor>()
  const loads = new Heap(shares.map(loadOf), (a, b) => b.size - a.size || a.share.index - b.share.index)
  let hasMoved = false
  for (let load = loads.pop(); load !== undefined && load.size > smallest + 1; load = loads.pop()) {
    const { share, size } = load
    if (size !== share.size) continue
    const donor = getOrCreate(donors, share, () => new Donor(share, ofTopic, receivers, everyone))
    const receiver = donor.moveOne()
    if (receiver === undefined) continue
    loads.push(loadOf(share))
    loads.push(loadOf(receiver))
    hasMoved = true
  }
  return hasMoved
}

/** Finds the least loaded member of each subscription. The heaps are not updated when a member loses a partition. */
class Receivers {
  readonly #shares: readonly Share[]
  readonly #heaps = new Map<SharedSubscription, Heap<ShareLoad>>()

  constructor(shares: readonly Share[]) {
    this.#shares = shares
  }

  leastLoaded(subscription: SharedSubscription): ShareLoad {
    return this.#heapOf(subscription).top!
  }

  /** Assigns the partition to the least loaded member with this subscription. Returns that member's assignment. */
  give(subscription: SharedSubscription, topicId: string, partition: number): Share {
    const heap = this.#heapOf(subscription)
    const { share } = heap.pop()!
    add(share, topicId, partition)
    heap.push(loadOf(share))
    return share
  }

  #heapOf(subscription: SharedSubscription): Heap<ShareLoad> {
    return getOrCreate(
      this.#heaps,
      subscription,
      () =>
        new Heap(
          subscription.members.map((index) => loadOf(this.#shares[index]!)),
          compareLoads
        )
    )
  }
}

interface ReceiverCandidate {
  readonly subscription: SharedSubscription
  readonly load: ShareLoad
}

/** A heap of subscriptions, ordered by the load of each subscription's least loaded member. */
class Candidates {
  readonly #receivers: Receivers
  readonly #heap: Heap<ReceiverCandidate>

  constructor(subscriptions: readonly SharedSubscription[], receivers: Receivers) {
    this.#receivers = receivers
    this.#heap = new Heap(
      subscriptions.map((one) => this.#candidateOf(one)),
      (a, b) => compareLoads(a.load, b.load)
    )
  }

  /**
   * Returns the least loaded candidate. A candidate's load never decreases, so a stale entry does not need to be
   * refreshed until it reaches the top of the heap.
   */
  best(): ReceiverCandidate | undefined {
    for (let { top } = this.#heap; top !== undefined; { top } = this.#heap) {
      if (top.load === this.#receivers.leastLoaded(top.subscription)) return top
      this.#heap.pop()
      this.add(top.subscription)
    }
    return undefined
  }

  add(subscription: SharedSubscription): void {
    this.#heap.push(this.#candidateOf(subscription))
  }
  removeBest(): void {
    this.#heap.pop()
  }

  #candidateOf(subscription: SharedSubscription): ReceiverCandidate {
    return { subscription, load: this.#receivers.leastLoaded(subscription) }
  }
}

/**
 * A heap entry for one member's partitions of one topic. `count` is how many partitions the member had in that topic
 * when the entry was pushed.
 */
interface HeldTopic {
  readonly topicId: string
  readonly partitions: number[]
  readonly count: number
}

/**
 * Moves partitions away from one overloaded member. The member must not receive partitions while its `Donor` is in use.
 *
 * Building a heap of eligible receivers for every donor would cost O(donors × subscriptions). When subscriptions
 * overlap widely, a donor rarely needs its own heap, because one of the least loaded members is usually eligible. A
 * donor therefore starts by searching the shared heap of all subscriptions. It builds its own heap only once skipping
 * ineligible entries has cost more than building that heap would. Both heaps yield the same receiver.
 */
class Donor {
  readonly #share: Share
  readonly #ofTopic: SubscriptionsByTopic
  readonly #receivers: Receivers
  /** The heap of all subscriptions, shared by all donors of a round. */
  readonly #everyone: Candidates
  /** The subscriptions whose members may still be eligible to take a partition from the overloaded member. */
  #takers: Candidates | undefined
  #skipsLeft = 0
  readonly #topicsByTaker = new Map<SharedSubscription, Heap<HeldTopic>>()

  constructor(share: Share, ofTopic: SubscriptionsByTopic, receivers: Receivers, everyone: Candidates) {
    this.#share = share
    this.#ofTopic = ofTopic
    this.#receivers = receivers
    this.#everyone = everyone
    for (const [topicId, partitions] of share.topics) {
      partitions.sort(byNumber)
      this.#skipsLeft += ofTopic.get(topicId)!.length / SKIP_COST
    }
  }

  /**
   * Moves one partition if that improves the balance. Returns the `Share` of the member that received the partition.
   */
  moveOne(): Share | undefined {
    const skipped: SharedSubscription[] = []
    const taker = this.#findTaker(skipped)
    for (const subscription of skipped) this.#everyone.add(subscription)
    if (taker === undefined) return undefined
    const { partitions, topicId } = this.#largestTopicFor(taker)!
    this.#share.size--
    return this.#receivers.give(taker, topicId, partitions.pop()!)
  }

  /**
   * Finds the least loaded member that can take a partition, and returns that member's subscription. Entries that are
   * popped from the shared heap are added to `skipped`.
   */
  #findTaker(skipped: SharedSubscription[]): SharedSubscription | undefined {
    for (;;) {
      const candidates = this.#skipsLeft > 0 ? this.#everyone : (this.#takers ??= this.#collectTakers())
      const best = candidates.best()
      if (best === undefined || best.load.size > this.#share.size - 2) return undefined
      if (this.#largestTopicFor(best.subscription) !== undefined) return best.subscription
      candidates.removeBest()
      if (candidates === this.#everyone) skipped.push(best.subscription)
      this.#skipsLeft--
    }
  }

  #collectTakers(): Candidates {
    const takers = new Set<SharedSubscription>()
    for (const topicId of this.#share.topics.keys()) {
      for (const subscription of this.#ofTopic.get(topicId)!) takers.add(subscription)
    }
    return new Candidates([...takers], this.#receivers)
  }

  /**
   * Returns the topic in which the overloaded member has the most partitions. Only topics in the `taker` subscription
   * are considered. Moving a partition of the returned topic keeps each topic evenly spread across the members.
   */
  #largestTopicFor(taker: SharedSubscription): HeldTopic | undefined {
    const topics = getOrCreate(
      this.#topicsByTaker,
      taker,
      () => new Heap(this.#commonTopics(taker), (a, b) => b.count - a.count)
    )
    while (topics.top !== undefined && topics.top.count !== topics.top.partitions.length) {
      const outdated = topics.pop()!
      topics.push({ ...outdated, count: outdated.partitions.length })
    }
    return topics.top?.count === 0 ? undefined : topics.top
  }

  /**
   * Returns the topics that are both in the subscription and in the overloaded member's assignment. The loop iterates
   * over the smaller of the two sets.
   */
  #commonTopics({ topicIds }: SharedSubscription): HeldTopic[] {
    const held = this.#share.topics
    const common: HeldTopic[] = []
    for (const topicId of topicIds.size < held.size ? topicIds : held.keys()) {
      const partitions = topicIds.has(topicId) ? held.get(topicId) : undefined
      if (partitions !== undefined) common.push({ topicId, partitions, count: partitions.length })
    }
    return common
  }
}

function add(share: Share, topicId: string, partition: number): void {
  getOrCreate(share.topics, topicId, () => []).push(partition)
  share.size++
}

function loadOf(share: Share): ShareLoad {
  return { share, size: share.size }
}
function compareLoads(a: ShareLoad, b: ShareLoad): number {
  return a.size - b.size || a.share.index - b.share.index
}
