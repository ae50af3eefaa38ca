// Decides which replication traffic is throttled, and at which rate. A broker has one throttle for the data that it
// sends as a leader, and one for the data that it receives as a follower.
//
// A replica that a reassignment is adding is always throttled. Kafka's rate setting for the direction replaces the
// default rate, and extends the throttle to the replicas in Kafka's topic setting. An in-sync replica is never
// throttled, and its traffic does not count toward the rate.

import type { BrokerConfig } from '../../../src/lib/config/keys.ts'
import { NO_CONFIGS, type ConfigEntries, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { Clock, Metrics, Timers } from '../../../src/lib/ports.ts'
import type { Partition } from '../partition.ts'
import { SharedRate, type Flow } from './shared-rate.ts'

/** The value of a Kafka rate setting that is not set. */
const NOT_SET = Number.MAX_SAFE_INTEGER

const DIRECTIONS = {
  leader: {
    rate: 'leader.replication.throttled.rate',
    replicas: 'leader.replication.throttled.replicas',
    metric: 'weir_throttled_replication_sent_bytes_total',
    turnsAhead: 0
  },
  follower: {
    rate: 'follower.replication.throttled.rate',
    replicas: 'follower.replication.throttled.replicas',
    metric: 'weir_throttled_replication_received_bytes_total',
    turnsAhead: 7
  }
} as const

/** Returns the bytes per second that this broker may send as a leader, or receive as a follower. */
export function throttleRate(config: BrokerConfig, direction: keyof typeof DIRECTIONS): number {
  const kafkaRate = config[DIRECTIONS[direction].rate]
  return kafkaRate === NOT_SET ? config['move.max.bytes.per.second'] : kafkaRate
}

export interface ReplicationThrottleDependencies {
  readonly brokerId: number
  readonly ports: { readonly clock: Clock; readonly timers: Timers; readonly metrics: Metrics }
  readonly config: BrokerConfig
  image(): MetadataImage
}

/** One subscription's share of a throttle. */
export interface ThrottleShare {
  /**
   * Returns the number of bytes that may be transferred now, or Infinity if the replica is not throttled. If it returns
   * 0, the share's `wake` is called once that changes.
   */
  allowance(): number
  spend(bytes: number): void
  close(): void
}

/** The parts of a throttle that all of its shares use. */
interface SharedThrottle {
  readonly rate: SharedRate
  readonly turnsAhead: number
  isThrottled(partition: Partition, followerId: number): boolean
  onSpent(bytes: number): void
}

class Share implements ThrottleShare, Flow {
  balance = 0
  readonly wake: () => void
  readonly #throttle: SharedThrottle
  readonly #partition: Partition
  readonly #followerId: number

  constructor(throttle: SharedThrottle, partition: Partition, followerId: number, wake: () => void) {
    this.#throttle = throttle
    this.#partition = partition
    this.#followerId = followerId
    this.wake = wake
  }

  get turnsAhead(): number {
    return this.#throttle.turnsAhead
  }

  isLimited(): boolean {
    return this.#throttle.isThrottled(this.#partition, this.#followerId)
  }

  allowance(): number {
    if (!this.isLimited()) {
      if (this.balance !== 0) this.#throttle.rate.release(this)
      return Infinity
    }
    this.#throttle.rate.request(this)
    return Math.max(this.balance, 0)
  }

  spend(bytes: number): void {
    if (!this.isLimited()) return
    this.#throttle.rate.spend(this, bytes)
    this.#throttle.onSpent(bytes)
  }

  close(): void {
    this.#throttle.rate.release(this)
  }
}

export class ReplicationThrottle {
  readonly #deps: ReplicationThrottleDependencies
  readonly #direction: (typeof DIRECTIONS)[keyof typeof DIRECTIONS]
  readonly #shared: SharedThrottle
  /** The parsed list of throttled replicas, keyed by a topic's settings in the metadata. */
  readonly #lists = new WeakMap<ConfigEntries, ReadonlySet<string>>()

  constructor(deps: ReplicationThrottleDependencies, direction: keyof typeof DIRECTIONS) {
    this.#deps = deps
    this.#direction = DIRECTIONS[direction]
    this.#shared = {
      rate: new SharedRate(deps.ports, () => throttleRate(deps.config, direction)),
      turnsAhead: this.#direction.turnsAhead,
      isThrottled: (partition, followerId) => this.#isThrottled(partition, followerId),
      onSpent: (bytes) => {
        deps.ports.metrics.count(this.#direction.metric, bytes)
      }
    }
  }

  /** Returns the share for the traffic of `partition` to the follower `followerId`. `wake` must not throw. */
  open(partition: Partition, followerId: number, wake: () => void): ThrottleShare {
    return new Share(this.#shared, partition, followerId, wake)
  }

  #isThrottled(partition: Partition, followerId: number): boolean {
    if (partition.isFullyInSync || partition.isInSync(followerId)) return false
    if (partition.image.adding.includes(followerId)) return true
    return this.#deps.config[this.#direction.rate] !== NOT_SET && this.#isListed(partition)
  }

  /** Both of Kafka's lists name this broker's own replica, so the leader's list does not name the follower. */
  #isListed({ topicId, index }: Partition): boolean {
    const entries = this.#deps.image().configs.topics.get(topicId) ?? NO_CONFIGS
    let list = this.#lists.get(entries)
    if (list === undefined) {
      list = new Set((entries.get(this.#direction.replicas) ?? '').split(',').map((item) => item.trim()))
      this.#lists.set(entries, list)
    }
    return list.has('*') || list.has(`${index}:${this.#deps.brokerId}`)
  }
}
