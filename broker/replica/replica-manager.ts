// The replicas on this broker: turns each published metadata change into leading, following, stopping or deleting, and
// keeps one `ReplicaFollower` for each broker that leads partitions followed here. A failed log takes only its own
// partition out of service.

import { forEachYielding, SerialQueue } from '../../src/base/async.ts'
import { ErrorCode } from '../../src/base/error-code.ts'
import { topicConfig, type BrokerConfig, type TopicConfig } from '../../src/config/keys.ts'
import type { MetadataDelta } from '../../src/metadata/delta.ts'
import { EMPTY_IMAGE, isActive, NO_CONFIGS, partitionOf, type MetadataImage } from '../../src/metadata/image.ts'
import { localChanges, type LocalChange, type LocalChangeKind } from '../../src/metadata/local-changes.ts'
import { isInternalTopic } from '../../src/metadata/topic-name.ts'
import { DiskError, type Ports, type Timer } from '../../src/ports.ts'
import { LOG_CONCURRENCY } from '../log/hosted-log.ts'
import type { LogConfig } from '../log/log-config.ts'
import type { LogManager } from '../log/log-manager.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import { ExpansionQueue } from './expansion-queue.ts'
import type { FailedReplica, ReplicaName } from './failed-replicas.ts'
import { ReplicaFollower } from './replica-follower.ts'
import { Partition, type PartitionDependencies } from './partition.ts'
import { WaiterLimit } from './purgatory.ts'
import { logConfigOf } from './topic-log-config.ts'

/** Time between two log lines about logs that are being opened, ms. */
const PROGRESS_MS = 1_000
/** More changes of role at once get one log line together, and their own only at level debug. */
const LOGGED_ROLES_MAX = 100

interface Configs {
  readonly topic: TopicConfig
  readonly log: LogConfig
}

export interface ReplicaManagerDependencies {
  readonly brokerId: number
  readonly ports: Ports
  readonly config: BrokerConfig
  readonly logs: LogManager
  /** The newest image; read at the moment of need. */
  image(): MetadataImage
  brokerEpoch(): number
  lastControllerResponseMs: PartitionDependencies['lastControllerResponseMs']
  proposeIsr: PartitionDependencies['proposeIsr']
  readonly recompress: PartitionDependencies['recompress']
  onUnreachable(brokerId: number): void
  /** See `PeerMonitor`. */
  isDisconnected(brokerId: number): boolean
  /** See `BrokerLifecycle.sendHeartbeatIfOverdue`. */
  sendHeartbeatIfOverdue(): void
  /** The log of a replica cannot be used, or takes no records: it leaves the ISR, and is restored by `restore`. */
  onReplicaFailed(replica: FailedReplica): void
}

export class ReplicaManager {
  /** Shared by the producers of all partitions. */
  readonly recompress: PartitionDependencies['recompress']
  readonly expansionQueue: ExpansionQueue
  /** Called when a replica becomes leader in a new epoch. Its `watchers` are notified when it loses leadership. */
  onBecomeLeader: ((partition: Partition) => void) | undefined
  readonly #deps: ReplicaManagerDependencies
  readonly #partitionDeps: PartitionDependencies
  /** By the settings of a topic in the metadata, so that its partitions share them. */
  readonly #configs = new WeakMap<object, Configs>()
  readonly #hosted = new Map<string, Map<number, Partition>>()
  /** The partitions in `#hosted`; undefined after a change, until they are asked for. */
  #hostedList: readonly Partition[] | undefined
  /** By topic id. */
  readonly #ledCounts = new Map<string, number>()
  readonly #followers = new Map<number, ReplicaFollower>()
  /** Changes of metadata and restored replicas, one at a time. */
  readonly #changes = new SerialQueue()
  /** The metadata that the partitions here act on, or are about to. */
  #image: MetadataImage = EMPTY_IMAGE
  #isrTimer: Timer | undefined
  #closed = false
  #hasSwept = false

  constructor(deps: ReplicaManagerDependencies) {
    this.#deps = deps
    this.expansionQueue = new ExpansionQueue(deps.ports.timers)
    const {
      brokerId,
      config,
      ports: { clock, logger, metrics },
      recompress
    } = deps
    this.recompress = recompress
    this.#partitionDeps = {
      brokerId,
      recompress,
      clock,
      logger,
      unsettled: new Set(),
      waiterLimit: new WaiterLimit(config['max.parked.requests']),
      parkedMax: config['max.parked.requests'],
      lagMaxMs: config['replica.lag.time.max.ms'],
      lastControllerResponseMs: deps.lastControllerResponseMs,
      eligibleBrokerEpoch: (id) => {
        const broker = deps.image().brokers.get(id)
        return isActive(broker) && !deps.isDisconnected(id) ? broker.epoch : undefined
      },
      proposeIsr: (of, isr) => {
        metrics.count('weir_isr_changes_total')
        deps.proposeIsr(of, isr)
      },
      onOffline: ({ index, log, topic, topicId }) => {
        deps.onReplicaFailed({ topicId, topic, partition: index, lost: log.isLost })
      }
    }
  }

  get waiterLimit(): WaiterLimit {
    return this.#partitionDeps.waiterLimit
  }

  /** For each partition of a request: one with thousands of them is worked off in one turn, to keep their order. */
  sendHeartbeatIfOverdue(): void {
    this.#deps.sendHeartbeatIfOverdue()
  }

  start(): void {
    this.#scheduleIsrCheck()
  }

  partition(topicId: string, index: number): Partition | undefined {
    return this.#hosted.get(topicId)?.get(index)
  }

  /** The partitions hosted now. Later changes do not affect the returned array. */
  partitions(): readonly Partition[] {
    return (this.#hostedList ??= [...this.#hosted.values()].flatMap((byIndex) => [...byIndex.values()]))
  }

  /** Metadata subscriber. Deletes before it leads and follows, so that freed space can be used. */
  apply(delta: MetadataDelta, previous: MetadataImage, next: MetadataImage): Promise<void> {
    return this.#changes.run(() => {
      this.#image = next
      return this.#apply(delta, previous, next)
    })
  }

  async #apply(delta: MetadataDelta, previous: MetadataImage, next: MetadataImage): Promise<void> {
    for (const follower of this.#followers.values()) follower.checkBrokerEpoch()
    const changes = localChanges(this.#deps.brokerId, delta, previous, next)
    const { timers } = this.#deps.ports
    const of = (wanted: LocalChangeKind) => changes.filter(({ kind }) => kind === wanted)
    await forEachYielding(timers, of('delete'), LOG_CONCURRENCY, (change) => this.#remove(change, next))
    // The most wanted first: all groups and transactions wait for internal topics, and followers for leaders.
    const roles = [...of('lead'), ...of('follow'), ...of('stop')].sort(
      (a, b) => Number(isInternalTopic(b.topic)) - Number(isInternalTopic(a.topic))
    )
    await this.#takeRoles(roles, next)
    await forEachYielding(timers, of('update'), 1, (change) => {
      const partition = this.partition(change.topicId, change.partition)
      if (partition?.leaderEpoch === change.image.leaderEpoch) partition.update(change.image)
    })
    this.#reconfigure(delta, next)
    if (changes.length > 0 || !this.#hasSwept) this.#showCounts(changes)
    // A broker that was unfenced may join ISRs at once, even where no writes would trigger a check.
    if ([...delta.changedBrokers].length > 0) await this.checkIsrs()
    if (!this.#hasSwept) await this.#sweep(next)
  }

  async #takeRoles(changes: readonly LocalChange[], image: MetadataImage): Promise<void> {
    const { clock, logger, timers } = this.#deps.ports
    const areMany = changes.length > LOGGED_ROLES_MAX
    let opened = 0
    let toldMs = clock.monotonicMs()
    await forEachYielding(timers, changes, LOG_CONCURRENCY, async (change) => {
      if (this.#closed) return
      await this.#act(change, image, areMany ? 'debug' : 'info')
      opened++
      if (clock.monotonicMs() - toldMs < PROGRESS_MS) return
      toldMs = clock.monotonicMs()
      logger.info('opening partition logs', { opened, total: changes.length })
    })
    if (!areMany) return
    logger.info('partitions have new roles', {
      total: changes.length,
      led: changes.filter(({ kind }) => kind === 'lead').length,
      metadataOffset: image.offset
    })
  }

  /** After the first image: sets aside the directories of deleted topics and of replicas that moved away. */
  async #sweep(image: MetadataImage): Promise<void> {
    this.#hasSwept = true
    try {
      await this.#deps.logs.setAsideStrays((topic, partition) => {
        const topicId = image.topicIdByName.get(topic)
        return (
          topicId !== undefined &&
          partitionOf(image, topicId, partition)?.replicas.includes(this.#deps.brokerId) === true
        )
      })
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#deps.ports.logger.error('stray directories could not be set aside', {
        code: error.code,
        path: error.path,
        reason: error.message
      })
    }
  }

  async close(): Promise<void> {
    this.#closed = true
    if (this.#isrTimer !== undefined) this.#deps.ports.timers.cancel(this.#isrTimer)
    for (const follower of this.#followers.values()) follower.close()
    this.#followers.clear()
    for (const partition of this.partitions()) partition.retire(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    await this.#changes.idle()
    await Promise.all(this.partitions().map((partition) => partition.transitions.idle()))
  }

  /**
   * Opens the log of a failed replica again, and gives it the role that the metadata names, in `leaderEpoch` or later.
   * Resolves with why the log cannot be opened, if it cannot.
   */
  async restore(replica: ReplicaName, leaderEpoch: number): Promise<DiskError | undefined> {
    const before = this.#roleOfFailed(replica)
    if (before === undefined) return undefined
    try {
      // Runs outside `#changes`: a long recovery would delay the changes of other partitions.
      await this.#openLog(before, this.#image)
    } catch (error) {
      if (error instanceof DiskError) return error
      throw error
    }
    await this.#changes.run(async () => {
      const change = this.#roleOfFailed(replica)
      if (change === undefined) return
      const failed = this.partition(change.topicId, change.partition)
      if (failed !== undefined) {
        this.#unfollow(failed)
        this.#hosted.get(change.topicId)?.delete(change.partition)
        this.#hostedList = undefined
      }
      // The replica must not act in an older epoch. The change to the newer epoch will give it its role.
      if (change.image.leaderEpoch >= leaderEpoch) await this.#act(change, this.#image, 'info')
      this.#showCounts([change])
    })
    return undefined
  }

  /** Undefined when the replica is no longer assigned to this broker, or serves already. */
  #roleOfFailed({ topicId, partition }: ReplicaName): LocalChange | undefined {
    const topic = this.#image.topics.get(topicId)
    const image = topic?.partitions[partition]
    const { brokerId } = this.#deps
    if (this.#closed || topic === undefined || image?.replicas.includes(brokerId) !== true) return undefined
    if (this.partition(topicId, partition)?.log.offline === false) return undefined
    const kind = image.leader === -1 ? 'stop' : image.leader === brokerId ? 'lead' : 'follow'
    return { kind, topicId, topic: topic.name, partition, image }
  }

  /** Counts only the partitions of the topics that have changed. */
  #showCounts(changed: readonly ReplicaName[]): void {
    for (const topicId of new Set(changed.map((replica) => replica.topicId))) {
      const led = [...(this.#hosted.get(topicId)?.values() ?? [])].filter(({ role }) => role === 'leader').length
      if (led === 0) this.#ledCounts.delete(topicId)
      else this.#ledCounts.set(topicId, led)
    }
    const { metrics } = this.#deps.ports
    metrics.gauge(
      'weir_partitions_hosted',
      [...this.#hosted.values()].reduce((sum, { size }) => sum + size, 0)
    )
    metrics.gauge(
      'weir_partitions_led',
      [...this.#ledCounts.values()].reduce((sum, led) => sum + led, 0)
    )
  }

  // ---- changes --------------------------------------------------------------------------------------------

  #act(change: LocalChange, image: MetadataImage, logLevel: 'info' | 'debug'): Promise<void> {
    if (change.kind === 'lead') return this.#lead(change, image, logLevel)
    return change.kind === 'follow' ? this.#follow(change, image) : this.#stop(change, image)
  }

  async #lead(change: LocalChange, image: MetadataImage, logLevel: 'info' | 'debug'): Promise<void> {
    const partition = await this.#host(change, image)
    if (partition === undefined) return
    this.#unfollow(partition)
    await this.#guard(change, () => partition.lead(change.image, logLevel))
    if (partition.leader !== undefined) this.onBecomeLeader?.(partition)
  }

  async #follow(change: LocalChange, image: MetadataImage): Promise<void> {
    const partition = await this.#host(change, image)
    if (partition === undefined) return
    this.#unfollow(partition)
    await this.#guard(change, () => partition.follow(change.image))
    const leader = change.image.leader
    if (this.#closed || leader < 0 || leader === this.#deps.brokerId || partition.image !== change.image) return
    this.#followerOf(leader).add(partition)
  }

  /** The partition has no leader now: fails the requests that wait, and keeps the replica ready. */
  async #stop(change: LocalChange, image: MetadataImage): Promise<void> {
    const partition = await this.#host(change, image)
    if (partition === undefined) return
    this.#unfollow(partition)
    await this.#guard(change, () => partition.follow(change.image))
  }

  /** The partition, with its log created when it is new here. Undefined when its log cannot be used. */
  async #host(change: LocalChange, image: MetadataImage): Promise<Partition | undefined> {
    const known = this.partition(change.topicId, change.partition)
    if (known !== undefined) return known
    const log = await this.#guard(change, () => this.#openLog(change, image))
    if (log === undefined) return undefined
    const { topic, topicId, partition: index } = change
    const configs = this.#configsOf(topicId, image)
    // The configuration may have changed since a failed log was opened again.
    log.setConfig(configs.log)
    const partition = new Partition({
      topicId,
      topic,
      index,
      log,
      config: configs.topic,
      image: change.image,
      deps: this.#partitionDeps
    })
    let byIndex = this.#hosted.get(change.topicId)
    if (byIndex === undefined) this.#hosted.set(change.topicId, (byIndex = new Map<number, Partition>()))
    byIndex.set(change.partition, partition)
    this.#hostedList = undefined
    // A check of its files may have come first.
    if (log.offline) this.#partitionDeps.onOffline(partition)
    return partition
  }

  #openLog(change: LocalChange, image: MetadataImage): Promise<PartitionLog> {
    const { topic, topicId, partition } = change
    return this.#deps.logs.open({ topic, partition, topicId, config: this.#configsOf(topicId, image).log })
  }

  #configsOf(topicId: string, image: MetadataImage): Configs {
    const settings = image.configs.topics.get(topicId) ?? NO_CONFIGS
    const known = this.#configs.get(settings)
    if (known !== undefined) return known
    const topic = topicConfig(settings)
    const configs = { topic, log: logConfigOf(topic, this.#deps.config) }
    this.#configs.set(settings, configs)
    return configs
  }

  async #remove(change: LocalChange, image: MetadataImage): Promise<void> {
    const partition = this.partition(change.topicId, change.partition)
    if (partition !== undefined) {
      this.#unfollow(partition)
      const moved = image.topics.has(change.topicId)
      partition.retire(moved ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
      await partition.transitions.idle()
      const byIndex = this.#hosted.get(change.topicId)
      byIndex?.delete(change.partition)
      this.#hostedList = undefined
      if (byIndex?.size === 0) this.#hosted.delete(change.topicId)
    }
    // Clients cannot delete internal topics: this one made way for that of a coordinator, and had records of a client.
    const mayHoldRecords = isInternalTopic(change.topic) && !image.topics.has(change.topicId)
    await this.#guard(change, () => this.#deps.logs.delete(change, mayHoldRecords))
  }

  #reconfigure(delta: MetadataDelta, next: MetadataImage): void {
    for (const topicId of delta.changedTopicConfigs) {
      const configs = this.#configsOf(topicId, next)
      for (const partition of this.#hosted.get(topicId)?.values() ?? []) {
        partition.setConfig(configs.topic)
        partition.log.setConfig(configs.log)
      }
    }
  }

  /** After a storage fault only this replica is unusable; the broker goes on. */
  async #guard<T>(change: LocalChange, act: () => Promise<T>): Promise<T | undefined> {
    try {
      return await act()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#deps.ports.logger.error('partition cannot be used', {
        topic: change.topic,
        partition: change.partition,
        change: change.kind,
        code: error.code,
        path: error.path,
        reason: error.message
      })
      this.#deps.onReplicaFailed(change)
      return undefined
    }
  }

  // ---- following ------------------------------------------------------------------------------------------

  #followerOf(leaderId: number): ReplicaFollower {
    const known = this.#followers.get(leaderId)
    if (known !== undefined) return known
    const { ports, config } = this.#deps
    const follower = new ReplicaFollower({
      brokerId: this.#deps.brokerId,
      leaderId,
      timers: ports.timers,
      network: ports.network,
      logger: ports.logger,
      metrics: ports.metrics,
      sendHeartbeatIfOverdue: () => {
        this.sendHeartbeatIfOverdue()
      },
      backoffMs: config['replica.fetch.backoff.ms'],
      address: () => this.#deps.image().brokers.get(leaderId)?.address,
      brokerEpoch: () => this.#deps.brokerEpoch(),
      onUnreachable: () => {
        this.#deps.onUnreachable(leaderId)
      },
      onNoSpace: ({ topicId, topic, index, image }) => {
        // Otherwise producers would wait for it for replica.lag.time.max.ms.
        if (image.isr.includes(this.#deps.brokerId)) this.#deps.onReplicaFailed({ topicId, topic, partition: index })
      },
      onTruncatedBelowHighWatermark: (partition, offset) => {
        ports.metrics.count('weir_truncated_below_high_watermark_total')
        ports.logger.error('committed records are cut from this replica', {
          topic: partition.topic,
          partition: partition.index,
          leader: leaderId,
          offset,
          highWatermark: partition.log.highWatermark
        })
      }
    })
    this.#followers.set(leaderId, follower)
    return follower
  }

  #unfollow(partition: Partition): void {
    for (const [leaderId, follower] of this.#followers) {
      follower.remove(partition)
      if (follower.size > 0) continue
      follower.close()
      this.#followers.delete(leaderId)
    }
  }

  // ---- leading --------------------------------------------------------------------------------------------

  #scheduleIsrCheck(): void {
    this.#isrTimer = this.#deps.ports.timers.after(this.#deps.config['replica.lag.time.max.ms'] / 4, () => {
      void this.checkIsrs()
      this.#scheduleIsrCheck()
    })
  }

  /** Also call it when `isDisconnected` has changed. */
  checkIsrs(): Promise<void> {
    const { unsettled } = this.#partitionDeps
    return forEachYielding(this.#deps.ports.timers, [...unsettled], 1, (leader) => {
      if (unsettled.has(leader)) leader.checkIsr()
    })
  }
}
