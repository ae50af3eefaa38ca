// Replicates the partitions led by one other broker, over a single stream with one subscription per partition. The
// leader pushes records. The follower appends them, truncates its log if it diverges, and acknowledges durable offsets.
//
// See KIP-101, KIP-279 and KIP-320 (truncation by leader epoch, repeated until the logs match).

import { Semaphore } from '../../../src/lib/base/async.ts'
import { ErrorCode, errorName, type Fault } from '../../../src/lib/base/error-code.ts'
import {
  DiskError,
  type Logger,
  type MessageStream,
  type Metrics,
  type Network,
  type NetworkError,
  type Peer,
  type Timers
} from '../../../src/lib/ports.ts'
import { REPORT_RETRY_MS, type ReportMissingRecords } from '../../cluster/missing-records-reporter.ts'
import type { RemovalOptions } from '../../log/log-truncation.ts'
import { committedFrom, truncateDiverged, truncationOffset } from './divergence.ts'
import { restartPointOf } from './follower-restart.ts'
import type {
  Divergence,
  MissingRecords,
  ReplicaPush,
  ReplicaRequest,
  ReplicaResponse
} from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { dialNode, nodeName } from '../../../src/lib/rpc/recipient.ts'
import type { Partition } from '../partition.ts'
import type { ReplicationThrottle, ThrottleShare } from './replication-throttle.ts'

export interface ReplicaFollowerDependencies {
  readonly brokerId: number
  readonly leaderId: number
  readonly clusterId?: string
  readonly timers: Timers
  readonly network: Network
  readonly logger: Logger
  readonly metrics: Metrics
  readonly throttle: ReplicationThrottle
  /** See `FreeSpace.hasSpaceForMoves`. */
  hasSpaceForMoves(): boolean
  readonly backoffMs: number
  /** Returns the leader's address from the latest metadata, or undefined if the leader is not registered. */
  address(): string | undefined
  brokerEpoch(): number
  readonly featureLevel: () => number
  /** See `BrokerLifecycle.sendHeartbeatIfOverdue`. */
  sendHeartbeatIfOverdue(): void
  /** Called when the connection to the leader is refused or reset. */
  onUnreachable(): void
  /** Called when the partition cannot store the leader's records because this broker's disk is full. */
  onNoSpace(partition: Partition): void
  /** Replaces a log that starts too late with an empty one, because a log start offset cannot decrease. */
  recreate(partition: Partition): void
  /** Called before a whole log is discarded. Returns the options that keep the records of a conflict. */
  beginDiscard(partition: Partition): RemovalOptions
  readonly reportMissingRecords: ReportMissingRecords
}

/** How often a replica on a full disk checks for free space. */
const SPACE_CHECK_MS = 500
/**
 * The initial backoff before resubscribing. It is short because the leader learns of a partition at about the same time
 * as the follower.
 */
const FIRST_BACKOFF_MS = 4
/** The maximum number of concurrent truncations. Each one holds a few files open. */
const TRUNCATIONS_MAX = 16
/**
 * After losing the replication stream, the follower at first resubscribes to at most this many partitions. The other
 * partitions wait until the leader responds. This keeps retries cheap while the leader is down.
 */
const PROBES_MAX = 16
/** The maximum length of each list in a request, so that the request fits any max.request.bytes on the leader. */
const REQUEST_ITEMS_MAX = 1_000

interface FollowedPartition {
  readonly partition: Partition
  readonly leaderEpoch: number
  /** The subscription ID on the stream, or 0 if the partition is not subscribed. */
  subscription: number
  ackedOffset: number
  ackedLogStart: number
  /** True if the leader has sent its producer snapshot since the log was last truncated or reset. */
  hasLeaderProducers: boolean
  /** The partition's share of this broker's throttle. */
  readonly share: ThrottleShare
  /** The total size of the batches that were appended in the current subscription. */
  receivedBytes: number
  /** The `sendLimit` that was last sent to the leader. */
  sendLimit: number | undefined
  /** True during a truncation or a backoff, when the partition must not be subscribed. */
  paused: boolean
  /**
   * True while the disk is full. Batches are dropped without acknowledgement, so the leader soon stops sending them.
   * The subscription stays open to receive the leader's log start offset, because deleting old records may free space.
   */
  dropping: boolean
  /** The next backoff before resubscribing. It doubles on each attempt until the leader sends records. */
  backoffMs: number
}

export class ReplicaFollower {
  readonly #deps: ReplicaFollowerDependencies
  readonly #byPartition = new Map<Partition, FollowedPartition>()
  readonly #bySubscription = new Map<number, FollowedPartition>()
  readonly #toSubscribe = new Set<FollowedPartition>()
  readonly #toAcknowledge = new Set<FollowedPartition>()
  readonly #toUnsubscribe: number[] = []
  readonly #truncations = new Semaphore(TRUNCATIONS_MAX)
  #lastSubscription = 0
  #peer: Peer | undefined
  #stream: MessageStream<ReplicaRequest, ReplicaResponse> | undefined
  /** The broker epoch in which `#stream` was opened. */
  #brokerEpoch = -1
  #scheduled = false
  #reopening = false
  #probing = false
  #closed = false

  constructor(deps: ReplicaFollowerDependencies) {
    this.#deps = deps
  }

  get size(): number {
    return this.#byPartition.size
  }

  /** Starts replicating the partition in its current leader epoch. */
  add(partition: Partition): void {
    this.remove(partition)
    const followed: FollowedPartition = {
      partition,
      leaderEpoch: partition.leaderEpoch,
      subscription: 0,
      ackedOffset: -1,
      ackedLogStart: -1,
      hasLeaderProducers: false,
      share: this.#deps.throttle.open(partition, this.#deps.brokerId, () => {
        this.#acknowledgeSoon(followed)
      }),
      receivedBytes: 0,
      sendLimit: undefined,
      paused: false,
      dropping: false,
      backoffMs: FIRST_BACKOFF_MS
    }
    this.#byPartition.set(partition, followed)
    partition.onAckable = () => {
      this.#acknowledgeSoon(followed)
    }
    this.#subscribe(followed)
  }

  remove(partition: Partition): void {
    const followed = this.#byPartition.get(partition)
    if (followed === undefined) return
    this.#byPartition.delete(partition)
    partition.onAckable = undefined
    followed.share.close()
    this.#toSubscribe.delete(followed)
    this.#unsubscribe(followed, true)
  }

  /**
   * Reopens the stream if this broker has re-registered. The leader does not add a follower to the ISR if its stream
   * was opened in an older broker epoch.
   */
  checkBrokerEpoch(): void {
    if (this.#brokerEpoch !== this.#deps.brokerEpoch()) this.#stream?.destroy('the follower re-registered')
  }

  close(): void {
    this.#closed = true
    for (const partition of [...this.#byPartition.keys()]) this.remove(partition)
    this.#stream?.destroy('the follower is closing')
    this.#peer?.close()
  }

  // ---- stream ---------------------------------------------------------------------------------------------

  #subscribe(followed: FollowedPartition): void {
    this.#toSubscribe.add(followed)
    this.#schedule()
  }

  #acknowledgeSoon(followed: FollowedPartition): void {
    if (followed.subscription === 0) return
    this.#toAcknowledge.add(followed)
    this.#schedule()
  }

  #unsubscribe(followed: FollowedPartition, notifyLeader: boolean): void {
    if (followed.subscription === 0) return
    this.#bySubscription.delete(followed.subscription)
    this.#toAcknowledge.delete(followed)
    if (notifyLeader && this.#stream !== undefined) {
      this.#toUnsubscribe.push(followed.subscription)
      this.#schedule()
    }
    followed.subscription = 0
  }

  #schedule(): void {
    if (this.#scheduled || this.#closed) return
    this.#scheduled = true
    this.#deps.timers.soon(() => {
      this.#scheduled = false
      if (!this.#closed) this.#flush()
    })
  }

  #flush(): void {
    const opening = this.#stream === undefined
    if (opening && (this.#toSubscribe.size === 0 || this.#reopening || !this.#open())) return
    const subscribe = this.#takeSubscribers().map((followed) => {
      const { partition } = followed
      followed.subscription = ++this.#lastSubscription
      followed.ackedOffset = partition.ackableEnd
      followed.ackedLogStart = partition.log.checkpoint.savedLogStart
      followed.receivedBytes = 0
      followed.sendLimit = sendLimitOf(followed)
      this.#bySubscription.set(followed.subscription, followed)
      return {
        subscription: followed.subscription,
        topicId: partition.topicId,
        partition: partition.index,
        leaderEpoch: followed.leaderEpoch,
        fetchOffset: partition.log.logEndOffset,
        lastFetchedEpoch: partition.log.epochs.latestEpoch,
        ackOffset: followed.ackedOffset,
        logStartOffset: followed.ackedLogStart,
        purgedOffset: partition.log.compaction.purgedOffset,
        confirmedLogStart: partition.confirmedLogStart,
        needsProducers: partition.log.producers.needsSnapshot && !followed.hasLeaderProducers,
        sendLimit: followed.sendLimit,
        ...(partition.log.tier.isOnlyRemote && { isOnlyRemote: true })
      }
    })
    // Computing a limit can wake other partitions, which adds them to the set again.
    const due = [...this.#toAcknowledge]
    this.#toAcknowledge.clear()
    const acks = due.filter(canAcknowledgeMore).map((followed) => {
      const { partition, subscription } = followed
      followed.ackedOffset = partition.ackableEnd
      followed.ackedLogStart = partition.log.checkpoint.savedLogStart
      followed.sendLimit = sendLimitOf(followed)
      const { ackedLogStart: logStartOffset, ackedOffset: ackOffset, sendLimit } = followed
      return { subscription, ackOffset, logStartOffset, sendLimit }
    })
    const unsubscribe = this.#toUnsubscribe.splice(0)
    let open = opening
      ? { replicaId: this.#deps.brokerId, brokerEpoch: this.#brokerEpoch, leaderId: this.#deps.leaderId }
      : null
    while (open !== null || subscribe.length + acks.length + unsubscribe.length > 0) {
      this.#stream!.send({
        open,
        subscribe: subscribe.splice(0, REQUEST_ITEMS_MAX),
        acks: acks.splice(0, REQUEST_ITEMS_MAX),
        unsubscribe: unsubscribe.splice(0, REQUEST_ITEMS_MAX)
      })
      open = null
    }
  }

  #takeSubscribers(): readonly FollowedPartition[] {
    const taken: FollowedPartition[] = []
    for (const followed of this.#toSubscribe) {
      if (this.#probing && this.#bySubscription.size + taken.length >= PROBES_MAX) break
      this.#toSubscribe.delete(followed)
      if (this.#maySubscribe(followed)) taken.push(followed)
    }
    return taken
  }

  #maySubscribe(followed: FollowedPartition): boolean {
    return (
      this.#byPartition.get(followed.partition) === followed &&
      !followed.paused &&
      followed.partition.role === 'follower' &&
      followed.partition.leaderEpoch === followed.leaderEpoch
    )
  }

  #open(): boolean {
    const address = this.#deps.address()
    if (address === undefined) {
      this.#reopenLater()
      return false
    }
    if (this.#peer?.address !== address) {
      this.#peer?.close()
      const { clusterId, leaderId, network } = this.#deps
      this.#peer = dialNode(network, address, { clusterId, node: nodeName('broker', leaderId) })
    }
    const stream = this.#peer.open(methods.replica.fetchStream)
    this.#stream = stream
    this.#brokerEpoch = this.#deps.brokerEpoch()
    stream.handle({
      borrows: true,
      message: (message) => {
        if (this.#probing) this.#schedule()
        this.#probing = false
        for (const push of message.partitions) this.#handlePush(push)
      },
      end: () => {
        stream.end()
      },
      close: (error) => {
        this.#streamLost(stream, error)
      }
    })
    return true
  }

  #streamLost(stream: MessageStream<ReplicaRequest, ReplicaResponse>, error: NetworkError | undefined): void {
    if (this.#stream !== stream) return
    this.#stream = undefined
    this.#probing = true
    this.#toUnsubscribe.length = 0
    for (const followed of [...this.#bySubscription.values()]) {
      this.#unsubscribe(followed, false)
      this.#toSubscribe.add(followed)
    }
    if (this.#closed) return
    this.#deps.logger.info('replication stream lost', {
      leader: this.#deps.leaderId,
      partitions: this.#byPartition.size,
      error: error?.message
    })
    if (error?.code === 'UNAVAILABLE') this.#deps.onUnreachable()
    this.#reopenLater()
  }

  #reopenLater(): void {
    if (this.#reopening) return
    this.#reopening = true
    this.#deps.timers.after(this.#deps.backoffMs, () => {
      this.#reopening = false
      this.#schedule()
    })
  }

  // ---- pushes ---------------------------------------------------------------------------------------------

  #handlePush(push: ReplicaPush): void {
    this.#deps.sendHeartbeatIfOverdue()
    const appends = this.#bySubscription.get(push.subscription)?.partition.log.appends
    if (appends === undefined) return
    // A push without batches must not overtake those that are waiting for the disk.
    if (push.batches.length > 0 ? !appends.mustWait() : !appends.hasWaiters) return this.#applyPush(push)
    const copy = copyOf(push)
    appends.wait(() => this.#applyPush(copy))
  }

  #applyPush(push: ReplicaPush): void {
    const followed = this.#bySubscription.get(push.subscription)
    if (followed === undefined || !this.#isCurrent(followed)) return
    const code = push.status?.code ?? 0
    if (push.diverging !== null && push.diverging !== undefined) {
      void this.#handleDivergence(followed, push.diverging, push.highWatermark)
    } else if (push.mustRecreate === true) this.#recreate(followed.partition)
    else if (push.rebuildPurgedOffset !== undefined) {
      this.#rebuild(followed, push.rebuildPurgedOffset, push.logStartOffset)
    } else if (push.producerSnapshot !== undefined) this.#adoptProducers(followed, push.producerSnapshot)
    else if (push.tierState !== undefined) this.#restart(followed, push.tierState, push.logStartOffset)
    else if (code !== 0) this.#handleError(followed, code, push.logStartOffset)
    else this.#append(followed, push)
  }

  /**
   * Returns false if the replica's role or leader epoch has changed, or if its log is offline. In that case, any
   * further records from the leader must not be written to the log.
   */
  #isCurrent(followed: FollowedPartition): boolean {
    const { partition } = followed
    return partition.role === 'follower' && partition.leaderEpoch === followed.leaderEpoch && !partition.log.offline
  }

  #append(followed: FollowedPartition, push: ReplicaPush): void {
    const { partition } = followed
    if (push.leaderEpoch !== followed.leaderEpoch) return
    partition.conflict = undefined
    if (push.batches.length > 0 && !followed.dropping) this.#checkSpace(followed, push.batches.length)
    if (push.batches.length > 0 && !followed.dropping) {
      const result = partition.log.appendReplicated(push.batches)
      if (!result.ok) return this.#appendFailed(followed, result.fault, push.logStartOffset)
      followed.backoffMs = FIRST_BACKOFF_MS
      followed.receivedBytes += push.batches.length
      followed.share.spend(push.batches.length)
      this.#deps.metrics.count('weir_replicated_bytes_total', push.batches.length)
    }
    partition.followHighWatermark(push.highWatermark)
    partition.followLogStart(push.logStartOffset)
    if (partition.ackableEnd > followed.ackedOffset || sendLimitOf(followed) !== followed.sendLimit)
      this.#acknowledgeSoon(followed)
  }

  #appendFailed(followed: FollowedPartition, { code, message }: Fault, leaderLogStart: number): void {
    const { index, log, topic } = followed.partition
    const details = { topic, partition: index, leader: this.#deps.leaderId, code: errorName(code), reason: message }
    const lastOffset = log.logEndOffset - 1
    if (
      code === ErrorCode.OFFSET_OUT_OF_RANGE &&
      lastOffset < leaderLogStart &&
      lastOffset >= log.localLogStartOffset
    ) {
      // The leader's log starts inside the rejected batch, so the leader cannot detect that the two logs diverge at an
      // earlier offset. Remove the last local batch. The local log then ends before the leader's log start offset,
      // which makes the follower reset its log to that offset.
      this.#deps.logger.info(
        "removing the last local batch, because it overlaps the start of the leader's log",
        details
      )
      this.#rewrite(followed, () => log.truncation.truncateTo(lastOffset))
    } else {
      this.#deps.logger.error('failed to append replicated batches, resubscribing', details)
      this.#subscribeLater(followed)
    }
  }

  #hasSpaceFor({ image, isFullyInSync, log }: Partition, bytes: number): boolean {
    const { brokerId } = this.#deps
    const isBeingCopied = !isFullyInSync && image.adding.includes(brokerId) && !image.isr.includes(brokerId)
    return (!isBeingCopied || this.#deps.hasSpaceForMoves()) && log.health.admitReplicated(bytes)
  }

  /** If `bytes` do not fit on the disk, drops incoming batches until they do, then resubscribes from the log end. */
  #checkSpace(followed: FollowedPartition, bytes: number): void {
    const { partition } = followed
    if (this.#hasSpaceFor(partition, bytes)) return
    followed.dropping = true
    this.#deps.logger.warn('low disk space, pausing replication of partition', {
      topic: partition.topic,
      partition: partition.index,
      leader: this.#deps.leaderId
    })
    this.#deps.onNoSpace(partition)
    const check = () => {
      if (this.#byPartition.get(partition) !== followed) return
      if (!this.#hasSpaceFor(partition, bytes)) {
        this.#deps.timers.after(SPACE_CHECK_MS, check)
        return
      }
      followed.dropping = false
      this.#subscribeLater(followed)
    }
    this.#deps.timers.after(SPACE_CHECK_MS, check)
  }

  #handleError(followed: FollowedPartition, code: number, leaderLogStart: number): void {
    const { partition } = followed
    if (code === ErrorCode.OFFSET_OUT_OF_RANGE && leaderLogStart > partition.log.logEndOffset) {
      this.#deps.logger.warn("replica is behind the leader's log start offset, resetting its log to that offset", {
        topic: partition.topic,
        partition: partition.index,
        logEndOffset: partition.log.logEndOffset,
        leaderLogStart
      })
      this.#rewrite(followed, () =>
        partition.log.truncation.truncateFullyAndStartAt(leaderLogStart, this.#deps.beginDiscard(partition))
      )
      return
    }
    this.#subscribeLater(followed)
  }

  /** Resubscribes from the log end offset after a backoff. */
  #subscribeLater(followed: FollowedPartition, delayMs = Math.min(followed.backoffMs, this.#deps.backoffMs)): void {
    this.#unsubscribe(followed, true)
    followed.paused = true
    followed.backoffMs = delayMs * 2
    this.#deps.timers.after(delayMs, () => {
      followed.paused = false
      this.#subscribe(followed)
    })
  }

  async #handleDivergence(
    followed: FollowedPartition,
    diverging: Divergence,
    leaderHighWatermark: number
  ): Promise<void> {
    const { partition } = followed
    const target = truncationOffset(partition, diverging)
    const committed = committedFrom(partition, target, leaderHighWatermark)
    if (committed !== undefined) {
      this.#unsubscribe(followed, true)
      const isLossRecorded = await this.#deps.reportMissingRecords(committed)
      if (!isLossRecorded) return this.#refuseTruncation(followed, committed)
    }
    this.#rewrite(followed, async () => {
      await truncateDiverged(this.#deps, partition, { target, isLossRecorded: committed !== undefined })
      if (committed !== undefined) partition.conflict = undefined
      if (target < partition.log.localLogStartOffset && !partition.log.offline) this.#recreate(partition)
    })
  }

  #recreate(partition: Partition): void {
    this.remove(partition)
    this.#deps.recreate(partition)
  }

  /** Keeps the log as it is. Each new subscription diverges again, which repeats the report to the controller. */
  #refuseTruncation(followed: FollowedPartition, conflict: MissingRecords): void {
    const { leaderId: leader, logger } = this.#deps
    const {
      index: partition,
      log: { highWatermark },
      topic
    } = followed.partition
    if (followed.partition.conflict === undefined) {
      const fields = { topic, partition, leader, offset: conflict.fromOffset, highWatermark }
      // The controller accepts every possible loss, so such a report has only failed to reach the metadata log.
      if (conflict.toOffset < 0)
        logger.warn('delaying a truncation until the controller records a possible loss', fields)
      else logger.error('refusing to truncate committed records that the leader lacks', fields)
    }
    followed.partition.conflict = conflict
    this.#subscribeLater(followed, REPORT_RETRY_MS)
  }

  /** Clears the log, and then replicates the leader's log from its start. */
  #rebuild(followed: FollowedPartition, purgedOffset: number, leaderLogStart: number): void {
    const { index, log, topic } = followed.partition
    if (leaderLogStart === log.logEndOffset) {
      this.#deps.logger.info(
        'clearing the local log, because all of its records are below the log start offset of the leader',
        {
          topic,
          partition: index,
          leaderLogStart
        }
      )
    } else if (log.localLogStartOffset < log.logEndOffset) {
      this.#deps.logger.warn("replica cannot resume from the leader's compacted log; rebuilding the replica", {
        topic,
        partition: index,
        logEndOffset: log.logEndOffset,
        purgedOffset
      })
    }
    this.#rewrite(followed, () =>
      log.truncation.clearForRebuild(purgedOffset, leaderLogStart, this.#deps.beginDiscard(followed.partition))
    )
  }

  #restart(followed: FollowedPartition, tierState: Uint8Array, leaderLogStart: number): void {
    const { partition } = followed
    const { index, log, topic } = partition
    const point = restartPointOf(partition, tierState, leaderLogStart)
    if (point === undefined) return this.#subscribeLater(followed)
    const fields = { topic, partition: index, logEndOffset: log.logEndOffset, offset: point.offset }
    this.#deps.logger.info("restarting the replica at the leader's local log start", fields)
    this.#rewrite(followed, () => log.truncation.restart({ ...point, ...this.#deps.beginDiscard(partition) }))
  }

  #adoptProducers(followed: FollowedPartition, borrowed: Uint8Array): void {
    const snapshot = new Uint8Array(borrowed)
    this.#rewrite(followed, async () => {
      await followed.partition.log.producers.adopt(snapshot)
      followed.hasLeaderProducers = true
    })
  }

  #rewrite(followed: FollowedPartition, change: () => Promise<void>): void {
    const { partition } = followed
    followed.hasLeaderProducers = false
    this.#unsubscribe(followed, true)
    followed.paused = true
    partition.transitions.start(() =>
      this.#truncations.run(async () => {
        if (!this.#isCurrent(followed)) return
        try {
          await change()
        } catch (error) {
          if (!(error instanceof DiskError)) throw error
          this.#deps.logger.error('failed to truncate partition log', {
            topic: partition.topic,
            partition: partition.index,
            code: error.code,
            path: error.path
          })
          return
        }
        followed.paused = false
        this.#subscribe(followed)
      })
    )
  }
}

/** The bytes of a push are valid only until its message has been handled. */
function copyOf(push: ReplicaPush): ReplicaPush {
  const { batches, producerSnapshot, tierState } = push
  return {
    ...push,
    batches: Buffer.from(batches),
    ...(producerSnapshot !== undefined && { producerSnapshot: Buffer.from(producerSnapshot) }),
    ...(tierState !== undefined && { tierState: Buffer.from(tierState) })
  }
}

function canAcknowledgeMore(followed: FollowedPartition): boolean {
  const { partition, subscription, ackedOffset, ackedLogStart, sendLimit } = followed
  return (
    subscription !== 0 &&
    (partition.ackableEnd > ackedOffset ||
      partition.log.checkpoint.savedLogStart > ackedLogStart ||
      sendLimitOf(followed) !== sendLimit)
  )
}

/** Returns the total number of bytes that the leader may send in the subscription, or undefined if it is unlimited. */
function sendLimitOf({ receivedBytes, share }: FollowedPartition): number | undefined {
  const allowance = share.allowance()
  return allowance === Infinity ? undefined : receivedBytes + allowance
}
