// The client's copy of the cluster metadata: brokers, topics and partition leaders. Stale responses never overwrite
// newer ones.

import { ErrorCode, type LeaderHint, type WeirError } from '../../base/error-code.ts'
import type { BrokerAddress, GetMetadataResponse, TopicMetadata } from '../../rpc/messages.ts'
import { errorOf } from '../../rpc/status-codec.ts'

export interface PartitionView {
  readonly partition: number
  /** The broker id of the leader, or -1 if there is none. */
  readonly leader: number
  /** The leader's host:port, or an empty string if there is no leader or its address is unknown. */
  readonly address: string
  readonly leaderEpoch: number
}

export interface TopicView {
  readonly name: string
  readonly topicId: string
  /** The partitions, indexed by partition number. */
  readonly partitions: readonly PartitionView[]
}

export class ClusterView {
  readonly #brokers = new Map<number, BrokerAddress>()
  readonly #topics = new Map<string, TopicView>()
  /**
   * The metadata offset of the latest response about each topic. An entry outlives its topic, so that a stale response
   * cannot restore a deleted topic.
   */
  readonly #topicOffsets = new Map<string, number>()
  readonly #authorizationErrors = new Map<string, WeirError>()
  /** The leader hint with the highest epoch, by partition. An entry outlives its topic. */
  readonly #hints = new Map<string, LeaderHint>()
  #brokersOffset = -1
  #clusterId = ''

  get clusterId(): string {
    return this.#clusterId
  }

  /** The highest metadata offset of any response. */
  get metadataOffset(): number {
    return this.#brokersOffset
  }

  /** Returns true if `clusterId` matches the cluster of this view. The first call determines the expected id. */
  matchesCluster(clusterId: string): boolean {
    if (this.#clusterId === '') this.#clusterId = clusterId
    return clusterId === this.#clusterId
  }

  topic(name: string): TopicView | undefined {
    return this.#topics.get(name)
  }

  /** Returns the authorization error from the latest metadata for the topic, if there was one. */
  authorizationError(name: string): WeirError | undefined {
    return this.#authorizationErrors.get(name)
  }

  /** Returns the addresses of all brokers, with fenced brokers last. */
  brokerAddresses(): readonly string[] {
    const all = [...this.#brokers.values()].filter(({ address }) => address !== '')
    return [...all.filter(({ fenced }) => !fenced), ...all.filter(({ fenced }) => fenced)].map(({ address }) => address)
  }

  get brokers(): readonly BrokerAddress[] {
    return [...this.#brokers.values()]
  }

  get brokerCount(): number {
    return this.#brokers.size
  }

  /**
   * Applies a metadata response and returns the names of the changed topics. Returns undefined if the response is from
   * another cluster.
   */
  update(response: GetMetadataResponse): readonly string[] | undefined {
    if (!this.matchesCluster(response.clusterId)) return undefined
    this.updateBrokers(response.metadataOffset, response.brokers)
    return response.topics.filter((topic) => this.#updateTopic(response.metadataOffset, topic)).map(({ name }) => name)
  }

  updateBrokers(metadataOffset: number, brokers: readonly BrokerAddress[]): void {
    if (metadataOffset < this.#brokersOffset) return
    this.#brokersOffset = metadataOffset
    this.#brokers.clear()
    for (const broker of brokers) this.#brokers.set(broker.id, broker)
  }

  /** Applies the leader hint from an error response. Returns true if the view changed. */
  applyLeaderHint(topic: string, partition: number, leader: LeaderHint): boolean {
    const view = this.#topics.get(topic)
    const known = view?.partitions[partition]
    if (view === undefined || known === undefined || leader.leaderEpoch < known.leaderEpoch) return false
    const address = leader.address === '' ? this.#addressOf(leader.id) : leader.address
    if (leader.leaderEpoch === known.leaderEpoch && (known.address !== '' || address === '')) return false
    const key = `${topic}-${partition}`
    if (leader.leaderEpoch >= (this.#hints.get(key)?.leaderEpoch ?? -1)) this.#hints.set(key, { ...leader, address })
    const partitions = [...view.partitions]
    partitions[partition] = { partition, leader: leader.id, address, leaderEpoch: leader.leaderEpoch }
    this.#topics.set(topic, { ...view, partitions })
    return true
  }

  /**
   * Returns an earlier hint whose leader epoch is higher than the cached one. Hints carry no topic id, so metadata of a
   * re-created topic replaces them. Either the hint was about the deleted topic, or that metadata is stale.
   */
  conflictingHint(topic: string, partition: number): LeaderHint | undefined {
    const hint = this.#hints.get(`${topic}-${partition}`)
    const cachedEpoch = this.#topics.get(topic)?.partitions[partition]?.leaderEpoch ?? Infinity
    return hint !== undefined && hint.leaderEpoch > cachedEpoch ? hint : undefined
  }

  /** Forgets `hint` if it still conflicts with the cache. Call this after the cached leader has been verified. */
  forgetObsoleteHint(topic: string, partition: number, hint: LeaderHint): void {
    if (this.conflictingHint(topic, partition) === hint) this.#hints.delete(`${topic}-${partition}`)
  }

  #addressOf(broker: number): string {
    return this.#brokers.get(broker)?.address ?? ''
  }

  #updateTopic(metadataOffset: number, topic: TopicMetadata): boolean {
    if (metadataOffset < (this.#topicOffsets.get(topic.name) ?? -1)) return false
    this.#topicOffsets.set(topic.name, metadataOffset)
    const error = errorOf(topic.status)
    if (error?.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED) this.#authorizationErrors.set(topic.name, error)
    else this.#authorizationErrors.delete(topic.name)
    if (error !== undefined) return this.#topics.delete(topic.name)
    const known = this.#topics.get(topic.name)
    const before = known?.topicId === topic.topicId ? known.partitions : []
    const partitions = topic.partitions.map(({ partition, leader, leaderEpoch }): PartitionView => {
      const old = before[partition]
      if (old !== undefined && leaderEpoch < old.leaderEpoch) return old
      return { partition, leader, address: this.#addressOf(leader), leaderEpoch }
    })
    this.#topics.set(topic.name, { name: topic.name, topicId: topic.topicId, partitions })
    return before.length !== partitions.length || partitions.some((view, index) => differs(view, before[index]!))
  }
}

function differs(a: PartitionView, b: PartitionView): boolean {
  return a.leader !== b.leader || a.leaderEpoch !== b.leaderEpoch || a.address !== b.address
}
