// Reports the bytes that clients write to and read from each topic. It sums the counters of the partitions at each
// scrape, so it adds no work to produce and fetch requests.

import type { MetricSamples } from '../../../src/lib/ports.ts'
import type { Partition } from '../partition.ts'

/** The maximum number of topics that have series of their own. */
export const TOPICS_MAX = 1_000
/** The label under which all further topics are summed. It is not a valid topic name. */
const OTHER_TOPICS = '(other)'

export interface Traffic {
  producedBytes: number
  fetchedBytes: number
}
type Replica = Pick<Partition, 'topic' | 'producedBytes' | 'fetchedBytes'>

export class TopicTraffic {
  /** A topic is added when it first has traffic, and stays until this broker has no replica of it. */
  readonly #topics = new Map<string, Traffic>()
  #other: Traffic | undefined
  /** The counters of each replica at the last scrape. Adding differences keeps a total from falling after a move. */
  readonly #counted = new WeakMap<Replica, Traffic>()

  report(samples: MetricSamples, replicas: readonly Replica[]): void {
    const hosted = new Set(replicas.map(({ topic }) => topic))
    for (const topic of this.#topics.keys()) if (!hosted.has(topic)) this.#topics.delete(topic)
    for (const replica of replicas) this.#count(replica)
    const add = (topic: string, { producedBytes, fetchedBytes }: Traffic) => {
      samples.add('weir_topic_produced_bytes_total', producedBytes, { topic })
      samples.add('weir_topic_fetched_bytes_total', fetchedBytes, { topic })
    }
    for (const [topic, traffic] of this.#topics) add(topic, traffic)
    if (this.#other !== undefined) add(OTHER_TOPICS, this.#other)
  }

  #count(replica: Replica): void {
    const { producedBytes, fetchedBytes } = replica
    const before = this.#counted.get(replica)
    const produced = producedBytes - (before?.producedBytes ?? 0)
    const fetched = fetchedBytes - (before?.fetchedBytes ?? 0)
    if (produced + fetched === 0) return
    this.#counted.set(replica, { producedBytes, fetchedBytes })
    const total = this.#totalOf(replica.topic)
    total.producedBytes += produced
    total.fetchedBytes += fetched
  }

  #totalOf(topic: string): Traffic {
    const known = this.#topics.get(topic)
    if (known !== undefined) return known
    const total = { producedBytes: 0, fetchedBytes: 0 }
    if (this.#topics.size >= TOPICS_MAX) return (this.#other ??= total)
    this.#topics.set(topic, total)
    return total
  }
}
