// Subscribes to each of a consumer's active partitions on the partition's leader, using one fetch stream per broker.
// Partitions are resubscribed after errors and leader changes.

import { noop } from '../../lib/base/async.ts'
import { every } from '../../lib/base/background-task.ts'
import { ErrorCode, type WeirError } from '../../lib/base/error-code.ts'
import { backoffMs } from '../../lib/base/retry.ts'
import type { FetchResult, Isolation } from '../../lib/rpc/messages.ts'
import { errorOf } from '../../lib/rpc/status-codec.ts'
import { CreditPool } from './fetch-credit.ts'
import { FetchStream, type CreditGrant } from './fetch-stream.ts'
import type { FetchedPartition } from './fetched-partition.ts'
import { LeaderDiscovery } from '../cluster/leader-discovery.ts'
import type { Lifetime } from '../lifetime.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type { ConsumerSettings } from './consumer-settings.ts'

const TICK_MS = 250
/** If a stream receives nothing for this long, its broker may be down, so the metadata is refreshed more often. */
const SILENT_MS = 500
const SILENT_REFRESH_MS = 1_000
/** The normal metadata refresh interval, which bounds the time to discover added partitions. */
const REFRESH_MS = 5_000
const RETRY_BACKOFF = { firstMs: 10, maxMs: 1_000 }
/** If a partition is reported as unknown for this long, the consumer assumes that it has been deleted. */
const UNKNOWN_GRACE_MS = 10_000

export interface ConsumerFetcherEvents {
  /** Called with the next batches of a partition. Call `release` with their size once they have been consumed. */
  fetched(partition: FetchedPartition, bytes: Uint8Array, nextOffset: number, source: FetchSource): void
  /** Called when fetching stops because of a non-retriable error, such as OFFSET_OUT_OF_RANGE. */
  stopped(partition: FetchedPartition, error: WeirError): void
  /** Called when the partitions or leaders of a topic have changed. */
  topicChanged(topic: string): void
}

/** Identifies the stream that delivered some fetched bytes, and the flow-control credit that those bytes used. */
export interface FetchSource {
  readonly stream: FetchStream
  readonly grant: CreditGrant
}

export class ConsumerFetcher {
  readonly #cluster: ClusterClient
  readonly #lifetime: Lifetime
  readonly #events: ConsumerFetcherEvents
  readonly #pool: CreditPool
  readonly #isolation: Isolation
  readonly #streams = new Map<string, FetchStream>()
  readonly #partitions = new Set<FetchedPartition>()
  readonly #discovery: LeaderDiscovery
  readonly #unwatch: () => void
  #refreshedMs: number

  constructor(
    cluster: ClusterClient,
    lifetime: Lifetime,
    { isolation, maxBufferedBytes }: Pick<ConsumerSettings, 'isolation' | 'maxBufferedBytes'>,
    events: ConsumerFetcherEvents
  ) {
    this.#isolation = isolation
    this.#cluster = cluster
    this.#lifetime = lifetime
    this.#events = events
    this.#pool = new CreditPool(maxBufferedBytes, () => cluster.brokerCount)
    this.#discovery = new LeaderDiscovery(cluster, lifetime, {
      isNeeded: () => [...this.#partitions].some(({ active, subscription }) => active && subscription === undefined),
      authenticationFailed: (error) => {
        for (const partition of this.#partitions) {
          if (partition.active && partition.subscription === undefined) events.stopped(partition, error)
        }
      },
      refreshed: () => {
        for (const partition of this.#partitions) this.update(partition)
      }
    })
    this.#unwatch = cluster.watch((topic) => {
      this.#onTopicChanged(topic)
    })
    this.#refreshedMs = cluster.nowMs
    every(this.#lifetime, TICK_MS, () => this.#tick())
  }

  add(partition: FetchedPartition): void {
    this.#partitions.add(partition)
    this.update(partition)
  }

  remove(partition: FetchedPartition): void {
    this.#partitions.delete(partition)
    this.unsubscribe(partition)
  }

  /** Subscribes or unsubscribes a partition according to its current state and leader. */
  update(partition: FetchedPartition): void {
    // A retry timer may fire after the partition has been reassigned to another member.
    if (this.#lifetime.endError !== undefined || !this.#partitions.has(partition)) return
    // Use the metadata only if its topic id matches this partition's. The ids differ after a topic was re-created, until
    // the metadata is refreshed or the consumer replaces the partition.
    const topic = this.#cluster.topic(partition.topic)
    const view = topic?.topicId === partition.topicId ? topic.partitions[partition.partition] : undefined
    const { subscription } = partition
    if (subscription !== undefined) {
      // Keep the subscription unless a different leader is known. The stream itself detects a dead leader.
      const isCurrent =
        partition.active &&
        (view === undefined ||
          view.address === '' ||
          (view.address === subscription.address && view.leaderEpoch === partition.leaderEpoch))
      if (isCurrent) return
      this.unsubscribe(partition)
    }
    if (!partition.active) return
    if (view === undefined || view.address === '') return this.#discovery.start()
    if (this.#cluster.nowMs < partition.notBeforeMs) return
    partition.leaderEpoch = view.leaderEpoch
    const stream = this.#streamTo(view.address)
    const id = stream.subscribe(partition)
    partition.subscription = {
      address: stream.address,
      unsubscribe: () => {
        stream.unsubscribe(id)
      }
    }
  }

  unsubscribe(partition: FetchedPartition): void {
    const { subscription } = partition
    partition.subscription = undefined
    subscription?.unsubscribe()
  }

  release(source: FetchSource, bytes: number): void {
    source.stream.release(source.grant, bytes)
  }

  close(): void {
    this.#unwatch()
    for (const partition of this.#partitions) partition.subscription = undefined
    for (const stream of this.#streams.values()) stream.close()
    this.#streams.clear()
  }

  #streamTo(address: string): FetchStream {
    let stream = this.#streams.get(address)
    if (stream === undefined) {
      const { clock } = this.#cluster.ports
      const created: FetchStream = new FetchStream(
        { address, isolation: this.#isolation },
        this.#cluster,
        clock,
        this.#pool,
        {
          fetched: (partition, result, grant) => {
            this.#onFetched(partition, result, { stream: created, grant })
          },
          ended: (partition, error) => {
            this.#cluster.markSuspect(address)
            this.#onSubscriptionEnded(partition, error)
          }
        }
      )
      stream = created
      this.#streams.set(address, stream)
    }
    return stream
  }

  #onFetched(partition: FetchedPartition, result: FetchResult, source: FetchSource): void {
    const error = errorOf(result.status)
    if (error !== undefined) {
      source.stream.removeSubscription(result.subscription)
      this.#onSubscriptionEnded(partition, error)
      return
    }
    partition.failures = 0
    partition.unknownSinceMs = undefined
    if (result.highWatermark >= 0) partition.highWatermark = result.highWatermark
    // A result without batches can still advance the offset, if the broker skipped records of aborted transactions.
    if (result.batches.length === 0 && result.nextOffset <= partition.fetchOffset) return
    partition.fetchOffset = result.nextOffset
    this.#events.fetched(partition, result.batches, result.nextOffset, source)
    if (!partition.active) this.unsubscribe(partition)
  }

  #onSubscriptionEnded(partition: FetchedPartition, error: WeirError): void {
    partition.subscription = undefined
    if (error.leader !== undefined) this.#cluster.applyLeaderHint(partition.topic, partition.partition, error.leader)
    if (partition.subscription !== undefined) return
    if (error.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
      partition.unknownSinceMs ??= this.#cluster.nowMs
      if (this.#cluster.nowMs - partition.unknownSinceMs >= UNKNOWN_GRACE_MS) {
        return this.#events.stopped(partition, error)
      }
    } else if (!error.retriable || error.code === ErrorCode.CORRUPT_MESSAGE) {
      // CORRUPT_MESSAGE is retriable for producers, but fetching a corrupt stored batch again does not help.
      return this.#events.stopped(partition, error)
    }
    const waitMs = backoffMs(RETRY_BACKOFF, partition.failures, this.#cluster.ports.random)
    partition.failures++
    partition.notBeforeMs = this.#cluster.nowMs + waitMs
    this.#lifetime.after(waitMs, () => {
      this.update(partition)
    })
    this.#discovery.start()
  }

  #onTopicChanged(topic: string): void {
    for (const partition of this.#partitions) {
      if (partition.topic !== topic) continue
      const view = this.#cluster.partition(topic, partition.partition)
      if (view !== undefined && view.leaderEpoch > partition.leaderEpoch) partition.notBeforeMs = 0
      this.update(partition)
    }
    this.#events.topicChanged(topic)
  }

  #tick(): void {
    for (const stream of this.#streams.values()) stream.adjustCredit()
    const nowMs = this.#cluster.nowMs
    const silent = [...this.#streams.values()].filter(({ silentMs }) => silentMs >= SILENT_MS)
    for (const { address } of silent) this.#cluster.markSuspect(address)
    if (nowMs - this.#refreshedMs < (silent.length > 0 ? SILENT_REFRESH_MS : REFRESH_MS)) return
    if (![...this.#partitions].some(({ active }) => active)) return
    this.#refreshedMs = nowMs
    // Ignore failures, because a later tick refreshes again.
    this.#cluster.refresh().catch(noop)
  }
}
