// Decides which replication traffic is throttled, and at which rate. A broker has one throttle for the data that it
// sends as a leader, and one for the data that it receives as a follower.
//
// A replica that a reassignment is adding is always throttled. Kafka's rate setting for the direction replaces the
// default rate, and extends the throttle to the replicas in Kafka's topic setting. An in-sync replica is never
// throttled, and its traffic does not count toward the rate.

import type { BrokerConfig } from '../../src/config/keys.ts'
import { NO_CONFIGS, type ConfigEntries, type MetadataImage } from '../../src/metadata/image.ts'
import type { Clock, Metrics, Timers } from '../../src/ports.ts'
import type { Partition } from './partition.ts'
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

export class ReplicationThrottle {
  readonly #deps: ReplicationThrottleDependencies
  readonly #direction: (typeof DIRECTIONS)[keyof typeof DIRECTIONS]
  readonly #rate: SharedRate
  /** The parsed list of throttled replicas, keyed by a topic's settings in the metadata. */
  readonly #lists = new WeakMap<ConfigEntries, ReadonlySet<string>>()

  constructor(deps: ReplicationThrottleDependencies, direction: keyof typeof DIRECTIONS) {
    this.#deps = deps
    this.#direction = DIRECTIONS[direction]
    this.#rate = new SharedRate(deps.ports, () => throttleRate(deps.config, direction))
  }

  /** Returns the share for the traffic of `partition` to the follower `followerId`. `wake` must not throw. */
  open(partition: Partition, followerId: number, wake: () => void): ThrottleShare {
    const { metric, turnsAhead } = this.#direction
    const rate = this.#rate
    const flow: Flow = { balance: 0, turnsAhead, wake, isLimited: () => this.#isThrottled(partition, followerId) }
    return {
      allowance: () => {
        if (!flow.isLimited()) {
          if (flow.balance !== 0) rate.release(flow)
          return Infinity
        }
        rate.request(flow)
        return Math.max(flow.balance, 0)
      },
      spend: (bytes) => {
        if (!flow.isLimited()) return
        rate.spend(flow, bytes)
        this.#deps.ports.metrics.count(metric, bytes)
      },
      close: () => {
        rate.release(flow)
      }
    }
  }

  #isThrottled(partition: Partition, followerId: number): boolean {
    if (partition.isInSync(followerId)) return false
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
