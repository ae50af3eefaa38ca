// Places the replicas of new partitions. Spreads the leaders of each topic and all replicas evenly over the brokers,
// the replicas of each partition over racks, and what a broker leads over those that would lead it next. The same seed
// and image give the same placement.

import { assert } from '../../src/base/assert.ts'
import type { BrokerImage, MetadataImage } from '../../src/metadata/image.ts'
import { countsOf, countsOfCluster, type ReplicaCounts } from './replica-counts.ts'

/** Longest list of replicas that an error message repeats. */
const SHOWN_REPLICAS_MAX = 20

interface BrokerLoad {
  readonly id: number
  readonly rack: string
  /** A broker that cannot serve now takes replicas only when there are too few others. */
  readonly active: boolean
  /** The least is chosen first: 1 takes no records for lack of space, 2 cannot serve now. */
  readonly reluctance: 0 | 1 | 2
  topicLeaders: number
  topicReplicas: number
  clusterLeaders: number
  clusterReplicas: number
}

export class Placement {
  readonly #loads: readonly BrokerLoad[]
  /** Partitions of the topic by preferred leader and successor, the second replica, as `1 2`. */
  readonly #successions = new Map<string, number>()
  #seed: number

  /** `seed`: any integer; `full`: brokers that take no records for lack of space. */
  constructor(image: MetadataImage, seed: number, full: readonly number[] = []) {
    this.#seed = seed | 0
    const counts = countsOfCluster(image)
    this.#loads = [...image.brokers.values()].map((broker) => loadOf(broker, full, counts)).sort((a, b) => a.id - b.id)
  }

  get brokers(): number {
    return this.#loads.length
  }
  get activeBrokers(): number {
    return this.#loads.filter(({ active }) => active).length
  }

  /** Begins with a topic. `assignments` are the replicas of the partitions that it has already. */
  beginTopic(assignments: readonly (readonly number[])[]): void {
    const counts = countsOf(assignments)
    for (const broker of this.#loads) {
      broker.topicLeaders = counts.get(broker.id)?.leaders ?? 0
      broker.topicReplicas = counts.get(broker.id)?.replicas ?? 0
    }
    this.#successions.clear()
    for (const replicas of assignments) this.#countSuccession(replicas)
  }

  /** Chooses the replicas of one more partition, preferred leader first. Needs 1 <= replicationFactor <= brokers. */
  next(replicationFactor: number): number[] {
    assert(replicationFactor >= 1 && replicationFactor <= this.brokers, 'replication factor fits the brokers')
    const order = this.#shuffled()
    const leader = leastBy(order, (broker) => [
      broker.reluctance,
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

  /** The ids of `chosen`. Of the followers, the successor of fewest partitions with this leader comes first. */
  #withSuccessor([leader, ...followers]: readonly BrokerLoad[]): number[] {
    const ids = [leader!.id]
    if (followers.length > 0) {
      const successor = leastBy(followers, ({ id, reluctance }) => [
        reluctance,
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

  /** `replicas` with another active broker in the place of `goneId`; undefined when there is none. */
  replace(replicas: readonly number[], goneId: number): number[] | undefined {
    const free = this.#shuffled().filter(({ id, active }) => active && id !== goneId && !replicas.includes(id))
    if (free.length === 0) return undefined
    const replacement = chooseFollower(
      this.#loads.filter(({ id }) => id !== goneId && replicas.includes(id)),
      free
    )
    replacement.topicReplicas++
    replacement.clusterReplicas++
    return replicas.map((id) => (id === goneId ? replacement.id : id))
  }

  /**
   * `replicas` with other active brokers added up to `replicationFactor`, as far as there are any. If so, the least
   * loaded of them all becomes the preferred leader.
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
    const leader = leastBy(chosen, (broker) => [broker.reluctance, broker.topicLeaders, broker.clusterLeaders])
    if (before !== undefined) {
      before.topicLeaders--
      before.clusterLeaders--
    }
    leader.topicLeaders++
    leader.clusterLeaders++
    return this.#withSuccessor([leader, ...chosen.filter((broker) => broker !== leader)])
  }

  /** A new random order for each partition, so that partitions with the same leader have different followers. */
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

  /** Uniform integer in [0, bound), by mulberry32, which is good enough to break ties. */
  #below(bound: number): number {
    this.#seed = (this.#seed + 0x6d2b79f5) | 0
    let mixed = Math.imul(this.#seed ^ (this.#seed >>> 15), this.#seed | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return Math.floor((((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32) * bound)
  }
}

/** Says why a partition cannot have these replicas; undefined when it can. */
export function replicasFault(image: MetadataImage, replicas: readonly number[]): string | undefined {
  if (replicas.length === 0) return 'has no replicas'
  if (replicas.length > Math.max(image.brokers.size, SHOWN_REPLICAS_MAX)) {
    return `has ${replicas.length} replicas, but only ${image.brokers.size} brokers are registered`
  }
  if (new Set(replicas).size !== replicas.length) return `names a broker twice in [${replicas.join(', ')}]`
  const unknown = replicas.find((id) => !image.brokers.has(id))
  return unknown === undefined ? undefined : `names broker ${unknown}, which is not registered`
}

function loadOf(broker: BrokerImage, full: readonly number[], cluster: ReplicaCounts): BrokerLoad {
  const count = cluster.get(broker.id)
  const active = !broker.fenced && !broker.draining
  return {
    id: broker.id,
    rack: broker.rack === '' ? `broker ${broker.id}` : broker.rack,
    active,
    reluctance: !active ? 2 : full.includes(broker.id) ? 1 : 0,
    topicLeaders: 0,
    topicReplicas: 0,
    clusterLeaders: count?.leaders ?? 0,
    clusterReplicas: count?.replicas ?? 0
  }
}

/** The best of `free` for one more replica beside `chosen`: in another rack if possible, then the least loaded. */
function chooseFollower(chosen: readonly BrokerLoad[], free: readonly BrokerLoad[]): BrokerLoad {
  return leastBy(free, (broker) => [
    broker.reluctance,
    chosen.filter(({ rack }) => rack === broker.rack).length,
    broker.topicReplicas,
    broker.clusterReplicas
  ])
}

/** The first broker with the smallest key, compared element by element. */
function leastBy(loads: readonly BrokerLoad[], key: (broker: BrokerLoad) => readonly number[]): BrokerLoad {
  let best: { broker: BrokerLoad; key: readonly number[] } | undefined
  for (const broker of loads) {
    const candidate = { broker, key: key(broker) }
    if (best === undefined || isLess(candidate.key, best.key)) best = candidate
  }
  assert(best !== undefined, 'a broker to choose')
  return best.broker
}

function isLess(a: readonly number[], b: readonly number[]): boolean {
  for (const [position, value] of a.entries()) {
    if (value !== b[position]) return value < b[position]!
  }
  return false
}
