// Assigns the replicas of new partitions to brokers. Each broker gets a similar share of a topic's leaders and a
// similar total number of replicas. The replicas of a partition are spread across hosts and racks. Partitions with
// the same leader get different second replicas, so that several brokers share the leaderships if that leader fails. The
// same random seed and metadata image always produce the same placement.

import { assert } from '../../src/lib/base/assert.ts'
import { supports } from '../../src/lib/base/features.ts'
import { countHosts, declaredHost, hostOfBroker } from '../../src/lib/metadata/broker-host.ts'
import type { BrokerImage, MetadataImage } from '../../src/lib/metadata/image.ts'
import { keptIntent } from './drain.ts'
import { countsOf, countsOfCluster, type ReplicaCounts } from './replica-counts.ts'

/** The maximum number of replicas that an error message lists. */
const SHOWN_REPLICAS_MAX = 20

interface BrokerLoad {
  readonly id: number
  readonly rack: string
  readonly host: string
  readonly declaredHost: string | number
  /** False if the broker is fenced or draining. It then gets replicas only if there are too few other hosts. */
  readonly active: boolean
  /** True if the broker may be being decommissioned. It then gets replicas only if there are too few other brokers. */
  readonly isLeaving: boolean
  /**
   * 0 for a healthy broker, 1 if its disk is full, 2 if it is inactive. Brokers with a lower value are chosen first.
   */
  readonly penalty: 0 | 1 | 2
  topicLeaders: number
  topicReplicas: number
  clusterLeaders: number
  clusterReplicas: number
}

export class Placement {
  readonly #loads: readonly BrokerLoad[]
  /**
   * Counts how often each pair of brokers holds the first and second replica of a partition in the current topic. The
   * key is the two broker ids, such as `1 2`.
   */
  readonly #successions = new Map<string, number>()
  #seed: number

  /** `seed` can be any integer. `full` lists the brokers whose disks are full. */
  constructor(image: MetadataImage, seed: number, full: readonly number[] = []) {
    this.#seed = seed | 0
    const counts = countsOfCluster(image)
    this.#loads = [...image.brokers.values()]
      .map((broker) => loadOf(image, broker, full, counts))
      .sort((a, b) => a.id - b.id)
  }

  get brokers(): number {
    return this.#loads.length
  }
  get activeBrokers(): number {
    return this.#loads.filter(({ active }) => active).length
  }

  /** Starts placing partitions for a topic. `assignments` holds the replicas of the topic's existing partitions. */
  startTopic(assignments: readonly (readonly number[])[]): void {
    const counts = countsOf(assignments)
    for (const broker of this.#loads) {
      broker.topicLeaders = counts.get(broker.id)?.leaders ?? 0
      broker.topicReplicas = counts.get(broker.id)?.replicas ?? 0
    }
    this.#successions.clear()
    for (const replicas of assignments) this.#countSuccession(replicas)
  }

  /**
   * Returns the replicas for the next partition, preferred leader first. Requires 1 <= replicationFactor <= brokers.
   */
  next(replicationFactor: number): number[] {
    assert(
      replicationFactor >= 1 && replicationFactor <= this.brokers,
      'the replication factor must be between 1 and the number of brokers'
    )
    const order = this.#shuffled()
    const leader = leastBy(order, (broker) => [
      broker.penalty,
      broker.topicLeaders,
      broker.clusterLeaders,
      broker.topicReplicas
    ])
    const chosen = [leader]
    while (chosen.length < replicationFactor) {
      chosen.push(
        chooseFollower(
          chosen,
          order.filter((broker) => !chosen.includes(broker))
        )
      )
    }
    for (const [position, broker] of chosen.entries()) {
      broker.topicReplicas++
      broker.clusterReplicas++
      if (position === 0) {
        broker.topicLeaders++
        broker.clusterLeaders++
      }
    }
    return this.#withSuccessor(chosen)
  }

  /**
   * Returns the broker ids, leader first. The second broker is the preferred next leader. To spread the load after a
   * failover, this method picks the follower that has least often been placed second after this leader.
   */
  #withSuccessor([leader, ...followers]: readonly BrokerLoad[]): number[] {
    const ids = [leader!.id]
    if (followers.length > 0) {
      const successor = leastBy(followers, ({ host, id, penalty }) => [
        penalty,
        Number(host === leader!.host),
        this.#successions.get(`${leader!.id} ${id}`) ?? 0
      ])
      ids.push(successor.id, ...followers.filter((broker) => broker !== successor).map(({ id }) => id))
    }
    this.#countSuccession(ids)
    return ids
  }

  #countSuccession([leader, successor]: readonly number[]): void {
    if (successor === undefined) return
    const succession = `${leader} ${successor}`
    this.#successions.set(succession, (this.#successions.get(succession) ?? 0) + 1)
  }

  /**
   * Adds active brokers to `replicas` until the list has `replicationFactor` entries or no more brokers are available.
   * If the list grows, the least loaded replica becomes the preferred leader.
   */
  extend(replicas: readonly number[], replicationFactor: number): readonly number[] {
    const chosen = this.#loads.filter(({ id }) => replicas.includes(id))
    const added: number[] = []
    while (replicas.length + added.length < replicationFactor) {
      const free = this.#shuffled().filter(({ id, active }) => active && !replicas.includes(id) && !added.includes(id))
      if (free.length === 0) break
      const next = chooseFollower(chosen, free)
      next.topicReplicas++
      next.clusterReplicas++
      chosen.push(next)
      added.push(next.id)
    }
    if (added.length === 0) return replicas
    const before = chosen.find(({ id }) => id === replicas[0])
    const leader = leastBy(chosen, (broker) => [broker.penalty, broker.topicLeaders, broker.clusterLeaders])
    if (before !== undefined) {
      before.topicLeaders--
      before.clusterLeaders--
    }
    leader.topicLeaders++
    leader.clusterLeaders++
    return this.#withSuccessor([leader, ...chosen.filter((broker) => broker !== leader)])
  }

  /** Returns the brokers in a new random order, so that partitions with the same leader get different followers. */
  #shuffled(): BrokerLoad[] {
    const order = [...this.#loads]
    for (let last = order.length - 1; last > 0; last--) {
      const other = this.#below(last + 1)
      const held = order[last]!
      order[last] = order[other]!
      order[other] = held
    }
    return order
  }

  /** Returns a uniformly distributed integer in [0, bound). It uses mulberry32, which is good enough to break ties. */
  #below(bound: number): number {
    this.#seed = (this.#seed + 0x6d2b79f5) | 0
    let mixed = Math.imul(this.#seed ^ (this.#seed >>> 15), this.#seed | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return Math.floor((((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32) * bound)
  }
}

/**
 * Returns the limit of the default replication factor. Brokers with the same host id count once, so that running more
 * processes on a machine does not multiply the copies on its disk.
 */
export function defaultReplicasMax(image: MetadataImage): number {
  return countHosts(image, [...image.brokers.keys()])
}

/** Returns the reason why `replicas` is not a valid assignment, or undefined if it is valid. */
export function replicasFault(image: MetadataImage, replicas: readonly number[]): string | undefined {
  if (replicas.length === 0) return 'has no replicas'
  if (replicas.length > Math.max(image.brokers.size, SHOWN_REPLICAS_MAX)) {
    return `has ${replicas.length} replicas, but only ${image.brokers.size} brokers are registered`
  }
  if (new Set(replicas).size !== replicas.length) return `has a duplicate broker in [${replicas.join(', ')}]`
  const unknown = replicas.find((id) => !image.brokers.has(id))
  return unknown === undefined ? undefined : `includes broker ${unknown}, which is not registered`
}

function loadOf(
  image: MetadataImage,
  broker: BrokerImage,
  full: readonly number[],
  cluster: ReplicaCounts
): BrokerLoad {
  const count = cluster.get(broker.id)
  const host = hostOfBroker(broker)
  const active = !broker.fenced && !broker.draining
  return {
    id: broker.id,
    rack: broker.rack === '' ? `host ${host}` : broker.rack,
    host,
    declaredHost: declaredHost(image, broker.id),
    active,
    isLeaving: !supports(image, 'drainIntents') ? broker.draining : keptIntent(image, broker).intent === 'decommission',
    penalty: !active ? 2 : full.includes(broker.id) ? 1 : 0,
    topicLeaders: 0,
    topicReplicas: 0,
    clusterLeaders: count?.leaders ?? 0,
    clusterReplicas: count?.replicas ?? 0
  }
}

/**
 * Chooses the next replica from `free`. A host that is down is preferred to one that `chosen` uses, because the outage
 * is temporary and the placement is not. A host that is only inferred from the address counts for less than a rack.
 */
function chooseFollower(chosen: readonly BrokerLoad[], free: readonly BrokerLoad[]): BrokerLoad {
  return leastBy(free, (broker) => [
    Number(broker.isLeaving),
    chosen.filter((one) => one.declaredHost === broker.declaredHost).length,
    broker.penalty,
    chosen.filter(({ rack }) => rack === broker.rack).length,
    chosen.filter(({ host }) => host === broker.host).length,
    broker.topicReplicas,
    broker.clusterReplicas
  ])
}

/** Returns the first broker with the smallest key. Keys are compared element by element. */
function leastBy(loads: readonly BrokerLoad[], key: (broker: BrokerLoad) => readonly number[]): BrokerLoad {
  let best: { broker: BrokerLoad; key: readonly number[] } | undefined
  for (const broker of loads) {
    const candidate = { broker, key: key(broker) }
    if (best === undefined || isLess(candidate.key, best.key)) best = candidate
  }
  assert(best !== undefined, 'there must be at least one broker to choose from')
  return best.broker
}

function isLess(a: readonly number[], b: readonly number[]): boolean {
  for (const [position, value] of a.entries()) {
    if (value !== b[position]) return value < b[position]!
  }
  return false
}
