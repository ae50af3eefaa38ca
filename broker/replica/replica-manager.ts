// Manages the replicas on this broker. It applies each metadata change by making replicas leaders or followers, or by
// stopping or deleting them, and keeps one `ReplicaFollower` per broker that it replicates from. A failed log takes
// only its own partition offline.

import { forEachYielding, SerialQueue, sleep } from '../../src/lib/base/async.ts'
import { ErrorCode } from '../../src/lib/base/error-code.ts'
import { supports } from '../../src/lib/base/features.ts'
import { getOrCreate } from '../../src/lib/base/maps.ts'
import type { BrokerConfig } from '../../src/lib/config/keys.ts'
import { isRetainedBy } from '../../src/lib/metadata/deleted-topics.ts'
import type { MetadataChanges } from '../../src/lib/metadata/changes.ts'
import { canJoinIsr, EMPTY_IMAGE, partitionOf, type MetadataImage } from '../../src/lib/metadata/image.ts'
import { localChanges, type LocalChange, type LocalChangeKind } from '../../src/lib/metadata/local-changes.ts'
import { RECOVERY_GAP } from '../../src/lib/metadata/recovered-partition.ts'
import { changedHeads, finalHead } from '../../src/lib/metadata/remote.ts'
import { isReservedName } from '../../src/lib/metadata/topic-name.ts'
import { DiskError, type Ports, type Timer } from '../../src/lib/ports.ts'
import { LOG_CONCURRENCY } from '../log/hosted-log.ts'
import type { LogEnd, MissingRecords } from '../../src/lib/rpc/messages.ts'
import { REPORT_RETRY_MS, type ReportMissingRecords } from '../cluster/missing-records-reporter.ts'
import type { LogManager } from '../log/log-manager.ts'
import type { RemovalOptions } from '../log/log-truncation.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import { keepDeletedReplicas } from './deleted-replicas.ts'
import { appendMissedMarkers } from './produce/marker-append.ts'
import { LeaderPreparations } from './leader-preparations.ts'
import type { ProduceStage } from './produce/produce-stage.ts'
import { ValidationQueue, type ValidateBatch } from './produce/validation-queue.ts'
import type { FailedReplica, ReplicaName } from './recovery/failed-replicas.ts'
import { mayHoldLostRecords } from './replication/divergence.ts'
import { ReplicaFollower } from './replication/replica-follower.ts'
import { ReplicationThrottle } from './replication/replication-throttle.ts'
import { logEndOf, needsFileCheck } from './recovery/log-end.ts'
import { mustDecline, reportOwnLoss } from './recovery/own-loss.ts'
import { Partition, type PartitionDependencies } from './partition.ts'
import { WaiterLimit } from './purgatory.ts'
import { TopicConfigs, type ResolvedConfigs } from './topic-configs.ts'

/** The interval between progress messages while partition logs are being opened. */
const PROGRESS_MS = 1_000
/**
 * If more than this many replicas change their role at once, a single summary is logged. The individual changes are
 * then logged only at debug level.
 */
const LOGGED_ROLES_MAX = 100

export interface ReplicaManagerDependencies {
  readonly brokerId: number
  readonly ports: Ports
  readonly config: BrokerConfig
  readonly logs: LogManager
  /** Returns the latest metadata image. */
  image(): MetadataImage
  brokerEpoch(): number
  lastControllerResponseMs: PartitionDependencies['lastControllerResponseMs']
  proposeIsr: PartitionDependencies['proposeIsr']
  readonly recompress: PartitionDependencies['recompress']
  /** Validates very large batches. Default: validate them on the event loop. */
  readonly validate?: ValidateBatch | undefined
  readonly reportMissingRecords: ReportMissingRecords
  onUnreachable(brokerId: number): void
  /** Returns true if `PeerMonitor` reports the broker as disconnected or suspected. */
  isDisconnected(brokerId: number): boolean
  hasWorseDisk: PartitionDependencies['hasWorseDisk']
  /** See `BrokerLifecycle.sendHeartbeatIfOverdue`. */
  sendHeartbeatIfOverdue(): void
  /**
   * Called when a replica's log has failed or cannot accept records. The replica leaves the ISR until `reopen` brings
   * it back.
   */
  onReplicaFailed(replica: FailedReplica): void
}

export class ReplicaManager {
  /** The recompression function, which all partitions share. */
  readonly recompress: PartitionDependencies['recompress']
  readonly validationQueue: ValidationQueue
  readonly preparations: LeaderPreparations
  /** The throttle for the data that this broker sends to followers. */
  readonly leaderThrottle: ReplicationThrottle
  /** Called when a replica becomes leader in a new epoch. Its `watchers` are notified when it loses leadership. */
  onBecomeLeader: ((partition: Partition) => void) | undefined
  /** See `Feature.produceStage`. */
  produceStage: ProduceStage | undefined
  readonly #deps: ReplicaManagerDependencies
  readonly #followerThrottle: ReplicationThrottle
  readonly #partitionDeps: PartitionDependencies
  readonly #configs: TopicConfigs
  readonly #hosted = new Map<string, Map<number, Partition>>()
  /** A cached list of the partitions in `#hosted`. It is cleared on every change and rebuilt on demand. */
  #hostedList: readonly Partition[] | undefined
  /** The number of partitions that this broker leads, keyed by topic ID. */
  readonly #ledCounts = new Map<string, number>()
  readonly #followers = new Map<number, ReplicaFollower>()
  /** Serializes metadata changes and the reopening of failed logs. */
  readonly #changes = new SerialQueue()
  /** The metadata image that has been applied to the partitions, or is being applied. */
  #image: MetadataImage = EMPTY_IMAGE
  #isrTimer: Timer | undefined
  #closed = false
  #hasCheckedStrays = false

  constructor(deps: ReplicaManagerDependencies) {
    this.#deps = deps
    this.#configs = new TopicConfigs(deps.brokerId, deps.config)
    this.validationQueue = new ValidationQueue(deps.ports.timers, deps.validate)
    this.preparations = new LeaderPreparations(deps.ports)
    this.leaderThrottle = new ReplicationThrottle(deps, 'leader')
    this.#followerThrottle = new ReplicationThrottle(deps, 'follower')
    const {
      brokerId,
      config,
      ports: { clock, logger, metrics, timers },
      recompress
    } = deps
    this.recompress = recompress
    this.#partitionDeps = {
      brokerId,
      recompress,
      clock,
      timers,
      logger,
      unsettled: new Set(),
      waiterLimit: new WaiterLimit(() => config['max.parked.requests']),
      get parkedMax() {
        return config['max.parked.requests']
      },
      get lagMaxMs() {
        return config['replica.lag.time.max.ms']
      },
      lastControllerResponseMs: deps.lastControllerResponseMs,
      isDisconnected: (id) => deps.isDisconnected(id),
      hasWorseDisk: deps.hasWorseDisk,
      eligibleBrokerEpoch: (id) => {
        const broker = deps.image().brokers.get(id)
        const isUsable = broker !== undefined && canJoinIsr(broker) && !deps.isDisconnected(id)
        return isUsable ? broker.epoch : undefined
      },
      proposeIsr: (of, isr) => {
        metrics.count('weir_isr_changes_total')
        deps.proposeIsr(of, isr)
      },
      stepDown: ({ index, topic, topicId }) => {
        deps.onReplicaFailed({ topicId, topic, partition: index })
      },
      onOffline: ({ index, log, topic, topicId }) => {
        deps.onReplicaFailed({ topicId, topic, partition: index, lost: log.isLost })
      }
    }
  }

  get waiterLimit(): WaiterLimit {
    return this.#partitionDeps.waiterLimit
  }

  /** See `BrokerLifecycle.sendHeartbeatIfOverdue`. */
  sendHeartbeatIfOverdue(): void {
    this.#deps.sendHeartbeatIfOverdue()
  }

  start(): void {
    this.scheduleIsrCheck()
  }

  /** Resolves the configuration of any topic, even if this broker has no replica of it. */
  configsOf(topicId: string, image: MetadataImage): ResolvedConfigs {
    return this.#configs.of(topicId, image)
  }

  partition(topicId: string, index: number): Partition | undefined {
    return this.#hosted.get(topicId)?.get(index)
  }

  /** See `logEndOf`. */
  logEnd(topicId: string, index: number): LogEnd | undefined {
    const partition = this.partition(topicId, index)
    return partition && logEndOf(partition, this.#image, this.#deps.brokerId)
  }

  /** Returns a snapshot of the hosted partitions. Later changes do not affect the returned array. */
  partitions(): readonly Partition[] {
    return (this.#hostedList ??= [...this.#hosted.values()].flatMap((byIndex) => [...byIndex.values()]))
  }

  /** Applies a metadata change. Deletions go first, so that the freed disk space is available to new replicas. */
  apply(delta: MetadataChanges, previous: MetadataImage, next: MetadataImage): Promise<void> {
    return this.#changes.run(() => {
      this.#image = next
      return this.#apply(delta, previous, next)
    })
  }

  async #apply(delta: MetadataChanges, previous: MetadataImage, next: MetadataImage): Promise<void> {
    for (const follower of this.#followers.values()) follower.checkBrokerEpoch()
    const haveDefaultsChanged = this.#configs.updateDefaults(next)
    const changes = localChanges(this.#deps.brokerId, delta, previous, next)
    const { timers } = this.#deps.ports
    const of = (selected: LocalChangeKind) => changes.filter(({ kind }) => kind === selected)
    await forEachYielding(timers, of('delete'), LOG_CONCURRENCY, (change) =>
      this.#remove(change, next, mayHoldLostRecords(this.#deps.brokerId, change, previous, next))
    )
    const { retained } = this.#deps.logs
    const mayAffectRetained =
      next.deletedTopics !== previous.deletedTopics || of('delete').length > 0 || !this.#hasCheckedStrays
    if (mayAffectRetained) keepDeletedReplicas(retained, this.#deps.brokerId, () => this.#image)
    // A new leader must know the last head of its predecessor.
    for (const { head, partition, topicId } of changedHeads(previous.remote, next.remote)) {
      this.partition(topicId, partition)?.log.tier.setHead(finalHead(head))
    }
    // Start with internal topics, which all groups and transactions depend on, and handle leaders before followers.
    const roles = [...of('lead'), ...of('follow'), ...of('stop')].sort(
      (a, b) => Number(isReservedName(b.topic)) - Number(isReservedName(a.topic))
    )
    await this.#takeRoles(roles, next)
    await forEachYielding(timers, of('update'), 1, (change) => {
      const partition = this.partition(change.topicId, change.partition)
      if (partition?.leaderEpoch === change.image.leaderEpoch) partition.update(change.image)
    })
    await this.#reconfigure(haveDefaultsChanged ? this.#hosted.keys() : delta.changedTopicConfigs, next)
    if (changes.length > 0 || !this.#hasCheckedStrays) this.#updateGauges(changes)
    // An unfenced broker can rejoin ISRs right away, even for idle partitions where no write would trigger a check.
    if ([...delta.changedBrokers].length > 0) await this.checkIsrs()
    if (mayAffectRetained) await retained.moveAll()
    if (!this.#hasCheckedStrays) await this.#moveStraysAside(next)
    if (mayAffectRetained) retained.maintain()
  }

  async #takeRoles(changes: readonly LocalChange[], image: MetadataImage): Promise<void> {
    const { clock, logger, timers } = this.#deps.ports
    const areMany = changes.length > LOGGED_ROLES_MAX
    let opened = 0
    let loggedMs = clock.monotonicMs()
    await forEachYielding(timers, changes, LOG_CONCURRENCY, async (change) => {
      if (this.#closed) return
      await this.#applyRole(change, image, areMany ? 'debug' : 'info')
      opened++
      if (clock.monotonicMs() - loggedMs < PROGRESS_MS) return
      loggedMs = clock.monotonicMs()
      logger.info('opening partition logs', { opened, total: changes.length })
    })
    if (!areMany) return
    logger.info('applied partition role changes', {
      total: changes.length,
      led: changes.filter(({ kind }) => kind === 'lead').length,
      metadataOffset: image.offset
    })
  }

  /** Runs once, after the first image. Moves aside the directories of deleted topics and of reassigned replicas. */
  async #moveStraysAside(image: MetadataImage): Promise<void> {
    this.#hasCheckedStrays = true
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
      this.#deps.ports.logger.error('failed to move stray partition directories aside', {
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

  isOffline(replica: ReplicaName): boolean {
    return this.#roleOfFailed(replica) !== undefined
  }

  /**
   * Reopens the log of a failed replica. The replica resumes its role as leader or follower once the partition's leader
   * epoch is at least `leaderEpoch`. Resolves with the error if the log cannot be opened.
   */
  async reopen(replica: ReplicaName, leaderEpoch: number): Promise<DiskError | undefined> {
    const before = this.#roleOfFailed(replica)
    if (before === undefined) return undefined
    try {
      // Open the log outside `#changes`, so that a long recovery does not delay changes to other partitions.
      const log = await this.#openLog(before, this.#image)
      log.health.markWritableAgain()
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
      // The replica must not act in an older epoch. It gets its role when the metadata with the newer epoch arrives.
      if (change.image.leaderEpoch >= leaderEpoch) await this.#applyRole(change, this.#image, 'info')
      this.#updateGauges([change])
    })
    return undefined
  }

  /**
   * Returns the role that a failed replica should take, or undefined if it is already online or is no longer assigned
   * to this broker.
   */
  #roleOfFailed({ topicId, partition }: ReplicaName): LocalChange | undefined {
    const topic = this.#image.topics.get(topicId)
    const image = topic?.partitions[partition]
    const { brokerId } = this.#deps
    if (this.#closed || topic === undefined || image?.replicas.includes(brokerId) !== true) return undefined
    if (this.partition(topicId, partition)?.log.offline === false) return undefined
    const kind = image.leader === -1 ? 'stop' : image.leader === brokerId ? 'lead' : 'follow'
    return { kind, topicId, topic: topic.name, partition, image }
  }

  /** Updates the partition gauges. Leaders are recounted only for the topics that changed. */
  #updateGauges(changed: readonly ReplicaName[]): void {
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

  #applyRole(change: LocalChange, image: MetadataImage, logLevel: 'info' | 'debug'): Promise<void> {
    if (change.kind === 'lead') return this.#lead(change, image, logLevel)
    return change.kind === 'follow' ? this.#follow(change, image) : this.#stop(change, image)
  }

  async #lead(change: LocalChange, image: MetadataImage, logLevel: 'info' | 'debug'): Promise<void> {
    const partition = await this.#host(change, image)
    if (partition === undefined) return
    if (mustDecline(partition, change.image, image)) {
      this.#deps.onReplicaFailed({ ...change, lost: true })
      return this.#stop(change, image)
    }
    this.#unfollow(partition)
    if (partition.log.tier.endOffset >= 0 && partition.role === 'follower') {
      // A running truncation decides whether the log contains the tier.
      partition.retire(ErrorCode.NOT_LEADER_OR_FOLLOWER)
      await partition.transitions.idle()
    }
    if (partition.log.offline || !this.preparations.isNeeded(partition)) return this.#serve(partition, change, logLevel)
    if (!this.#closed) void this.#prepareAndServe(partition, change, logLevel)
  }

  async #prepareAndServe(partition: Partition, change: LocalChange, logLevel: 'info' | 'debug'): Promise<void> {
    const signal = partition.beginPreparation(change.image)
    await this.preparations.run(partition, signal)
    await this.#changes.run(async () => {
      if (signal.aborted) return
      await this.#serve(partition, { ...change, image: partition.image }, logLevel)
      this.#updateGauges([change])
    })
  }

  async #serve(partition: Partition, change: LocalChange, logLevel: 'info' | 'debug'): Promise<void> {
    const mayLackMarkers = change.image.leaderEpoch >= RECOVERY_GAP && !partition.log.offline
    const copied = mayLackMarkers
      ? await this.#guard(change, () => this.#deps.logs.retained.missedMarkersOf(change))
      : []
    if (copied === undefined) return this.#stop(change, this.#image)
    const { log } = partition
    const hasMissed = copied.length + (this.#image.topics.get(change.topicId)?.missedMarkers?.length ?? 0) > 0
    // A new leader completes such transactions at once.
    if ((hasMissed || log.copy !== undefined) && log.producers.transactions.firstOffset < Infinity)
      await log.appends.whenReady()
    await this.#guard(change, () => partition.lead(change.image, logLevel))
    if (partition.leader === undefined) return
    const missed = [...copied, ...(this.#image.topics.get(change.topicId)?.missedMarkers ?? [])]
    if (!appendMissedMarkers(this.#deps.ports.clock, partition, missed)) {
      // The replica must not serve, because the producer's next marker would decide the open transaction.
      this.#deps.onReplicaFailed(change)
      return this.#stop(change, this.#image)
    }
    if (partition.log.integrity.storedDamage !== undefined) void reportOwnLoss(this.#deps, partition)
    this.onBecomeLeader?.(partition)
  }

  async #follow(change: LocalChange, image: MetadataImage): Promise<void> {
    const partition = await this.#host(change, image)
    if (partition === undefined) return
    this.#unfollow(partition)
    await this.#guard(change, () => partition.follow(change.image, image.topics.get(change.topicId)?.gaps))
    const leader = change.image.leader
    if (this.#closed || leader < 0 || leader === this.#deps.brokerId || partition.image !== change.image) return
    this.#followerOf(leader).add(partition)
  }

  /** Handles a partition that has no leader: fails its waiting requests and keeps the replica open. */
  async #stop(change: LocalChange, image: MetadataImage): Promise<void> {
    const partition = await this.#host(change, image)
    if (partition === undefined) return
    this.#unfollow(partition)
    if (needsFileCheck(partition, change.image)) await partition.log.confirmFiles()
    await this.#guard(change, () => partition.follow(change.image, image.topics.get(change.topicId)?.gaps))
  }

  /**
   * Returns the hosted partition, first opening or creating its log if necessary. Returns undefined if the log cannot
   * be opened.
   */
  async #host(change: LocalChange, image: MetadataImage): Promise<Partition | undefined> {
    const known = this.partition(change.topicId, change.partition)
    // A promotion or an accepted gap starts a leader epoch, and must be in effect before its first batch.
    if (image.topics.get(change.topicId)?.mirror !== undefined) {
      known?.log.setConfig(this.#configs.logOf(change.topicId, change.partition, image))
    }
    if (known !== undefined) return known
    const log = await this.#guard(change, () => this.#openLog(change, image))
    if (log === undefined) return undefined
    const { topic, topicId, partition: index } = change
    const configs = this.#configs.of(topicId, image)
    // The configuration may have changed since `reopen` opened a failed log.
    log.setConfig(this.#configs.logOf(topicId, index, image))
    const partition = new Partition({
      topicId,
      topic,
      index,
      log,
      config: configs.topic,
      image: change.image,
      deps: this.#partitionDeps
    })
    partition.needsKeys = configs.needsKeys
    if (supports(image, 'leaderRetention')) partition.confirmedLogStart = log.logStartOffset
    const byIndex = getOrCreate(this.#hosted, change.topicId, () => new Map<number, Partition>())
    byIndex.set(change.partition, partition)
    this.#hostedList = undefined
    // A background check of the files may already have taken the log offline.
    if (log.offline) this.#partitionDeps.onOffline(partition)
    return partition
  }

  #openLog(change: LocalChange, image: MetadataImage): Promise<PartitionLog> {
    const { topic, topicId, partition } = change
    return this.#deps.logs.open({ topic, partition, topicId, config: this.#configs.logOf(topicId, partition, image) })
  }

  async #remove(change: LocalChange, image: MetadataImage, keepsFiles = false): Promise<void> {
    const partition = this.partition(change.topicId, change.partition)
    let hasConflict = false
    if (partition !== undefined) {
      this.#unfollow(partition)
      const moved = image.topics.has(change.topicId)
      partition.retire(moved ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
      await partition.transitions.idle()
      hasConflict = moved && partition.conflict !== undefined
      // If a disk error prevents the quarantine, the directory is set aside below.
      if (hasConflict) await partition.log.truncation.clearForRebuild(0, -1, this.#beginDiscard(partition))
      const byIndex = this.#hosted.get(change.topicId)
      byIndex?.delete(change.partition)
      this.#hostedList = undefined
      if (byIndex?.size === 0) this.#hosted.delete(change.topicId)
    }
    if (isRetainedBy(image.deletedTopics.get(change.topicId), change.partition, this.#deps.brokerId)) {
      return this.#guard(change, () => this.#deps.logs.closeDeleted(change))
    }
    // Internal topics are never deleted. If the deleted topic has the name of an internal topic, a client must have
    // created it, and the controller has now replaced it with the internal topic. Keep the records that the client
    // wrote.
    const isTopicDeleted = !image.topics.has(change.topicId)
    const keepsRecords = (isTopicDeleted && isReservedName(change.topic)) || hasConflict || keepsFiles
    await this.#guard(change, () => this.#deps.logs.delete({ isTopicDeleted, ...change }, keepsRecords))
  }

  /** Call it before discarding a whole log. Reports the loss of its conflict, if any, and returns the removal options. */
  #beginDiscard(partition: Partition): RemovalOptions {
    const { conflict } = partition
    if (conflict === undefined) return {}
    partition.conflict = undefined
    // The report of the conflict may not have reached a controller.
    void this.#reportUntilRecorded({ ...conflict, discarded: true })
    return { quarantine: 'the log was discarded during a conflict with the leader' }
  }

  async #reportUntilRecorded(report: MissingRecords): Promise<void> {
    const { ports, reportMissingRecords } = this.#deps
    while (!this.#closed && !(await reportMissingRecords(report))) await sleep(ports.timers, REPORT_RETRY_MS)
  }

  #reconfigure(topicIds: Iterable<string>, next: MetadataImage): Promise<void> {
    const partitions = [...topicIds].flatMap((topicId) => [...(this.#hosted.get(topicId)?.values() ?? [])])
    return forEachYielding(this.#deps.ports.timers, partitions, 1, (partition) => {
      const configs = this.#configs.of(partition.topicId, next)
      partition.needsKeys = configs.needsKeys
      partition.setConfig(configs.topic)
      partition.log.setConfig(this.#configs.logOf(partition.topicId, partition.index, next))
    })
  }

  /** Runs `act`. If `act` throws a disk error, the replica is reported as failed. Other replicas are not affected. */
  async #guard<T>(change: LocalChange, act: () => Promise<T>): Promise<T | undefined> {
    try {
      return await act()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#deps.ports.logger.error('partition is offline after a disk error', {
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
      throttle: this.#followerThrottle,
      hasSpaceForMoves: () => this.#deps.logs.hasSpaceForMoves,
      network: ports.network,
      logger: ports.logger,
      metrics: ports.metrics,
      sendHeartbeatIfOverdue: () => {
        this.sendHeartbeatIfOverdue()
      },
      get backoffMs() {
        return config['replica.fetch.backoff.ms']
      },
      clusterId: config['cluster.id'],
      address: () => this.#deps.image().brokers.get(leaderId)?.address,
      brokerEpoch: () => this.#deps.brokerEpoch(),
      onUnreachable: () => {
        this.#deps.onUnreachable(leaderId)
      },
      onNoSpace: ({ topicId, topic, index, image }) => {
        // Leave the ISR now. Otherwise this replica would block producers until replica.lag.time.max.ms has passed.
        if (image.isr.includes(this.#deps.brokerId)) this.#deps.onReplicaFailed({ topicId, topic, partition: index })
      },
      featureLevel: () => this.#deps.image().featureLevel,
      beginDiscard: (partition) => this.#beginDiscard(partition),
      recreate: (partition) => void this.#recreate(partition),
      reportMissingRecords: this.#deps.reportMissingRecords
    })
    this.#followers.set(leaderId, follower)
    return follower
  }

  /** Deletes a follower's log and follows with a new one, unless the replica has been given another role meanwhile. */
  #recreate(partition: Partition): Promise<void> {
    const { index, leaderEpoch, topic, topicId } = partition
    return this.#changes.run(async () => {
      if (this.#closed || this.partition(topicId, index) !== partition || partition.leaderEpoch !== leaderEpoch) return
      const change = { kind: 'follow', topicId, topic, partition: index, image: partition.image } as const
      await this.#remove(change, this.#image)
      await this.#follow(change, this.#image)
    })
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

  /** Returns the brokers that have lagged for more than `lagMs` in an ISR of a partition that this broker leads. */
  findLaggingFollowers(lagMs: number): ReadonlySet<number> {
    const sinceMs = this.#deps.ports.clock.monotonicMs() - lagMs
    const lagging = new Set<number>()
    for (const leader of this.#partitionDeps.unsettled) leader.collectLagging(sinceMs, lagging)
    return lagging
  }

  /** Schedules the next periodic ISR check. Call it again when replica.lag.time.max.ms has changed. */
  scheduleIsrCheck(): void {
    if (this.#closed) return
    if (this.#isrTimer !== undefined) this.#deps.ports.timers.cancel(this.#isrTimer)
    this.#isrTimer = this.#deps.ports.timers.after(this.#deps.config['replica.lag.time.max.ms'] / 4, () => {
      void this.checkIsrs()
      this.scheduleIsrCheck()
    })
  }

  /**
   * Checks all ISRs that may need to change. Runs periodically, and must also be called when `isDisconnected` changes.
   */
  checkIsrs(): Promise<void> {
    const { unsettled } = this.#partitionDeps
    return forEachYielding(this.#deps.ports.timers, [...unsettled], 1, (leader) => {
      if (unsettled.has(leader)) leader.checkIsr()
    })
  }
}
