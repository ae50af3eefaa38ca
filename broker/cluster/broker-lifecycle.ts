// Registers this broker with the active controller, sends heartbeats, receives the metadata feed, and drains the broker
// on shutdown.
//
// States: starting (not registered) -> fenced (registered, catching up) <-> active -> draining -> stopped.

import { deferred, sleep } from '../../src/lib/base/async.ts'
import { ErrorCode, errorName, WeirError, type LeaderHint } from '../../src/lib/base/error-code.ts'
import { LogThrottle } from '../../src/lib/base/log-throttle.ts'
import { REGISTRATION_TOPIC_IDS_MAX } from '../../src/lib/base/size-limits.ts'
import { OWN_RELEASE } from '../../src/lib/metadata/feature-level.ts'
import {
  NetworkError,
  type Clock,
  type Logger,
  type MessageStream,
  type Peer,
  type Timer,
  type Timers
} from '../../src/lib/ports.ts'
import type { RegisterBrokerRequest, WatchRequest, WatchResponse } from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ClusterClock } from '../../src/lib/time/cluster-clock.ts'
import type { ControllerLink } from './controller-link.ts'
import type { MetadataLoader } from './metadata-loader.ts'

const REGISTER_TIMEOUT_MS = 1_000
const RETRY_MS = 30
/**
 * The broker tries another controller after this many unanswered heartbeats. A paused controller keeps its sockets
 * open, so no connection error would occur.
 */
const UNANSWERED_HEARTBEATS_MAX = 4
/** The highest limit for a stream that is still connecting. See `#connectHeartbeats`. */
const CONNECT_HEARTBEATS_MAX = 20
const REJECTION_LOG_MS = 5_000
/** A controller cannot shorten the heartbeat interval below this value. */
const HEARTBEAT_MS_MIN = 10
/** The maximum number of unreachable brokers that are queued for reporting. */
const REPORTS_MAX = 64
const PERMANENT_REJECTIONS: ReadonlySet<number> = new Set([
  ErrorCode.INCONSISTENT_CLUSTER_ID,
  ErrorCode.DUPLICATE_BROKER_REGISTRATION,
  ErrorCode.INVALID_UPDATE_VERSION
])

export type BrokerState = 'starting' | 'fenced' | 'active' | 'draining' | 'stopped'

export interface BrokerLifecycleDependencies {
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly link: ControllerLink
  readonly metadata: MetadataLoader
  /** The configured heartbeat interval (broker.heartbeat.interval.ms). */
  readonly heartbeatMs: number
}

/** Supplies the contents of registrations and heartbeats, and receives lifecycle events. */
export interface BrokerLifecycleHooks {
  /** Returns the registration to send. `previousBrokerEpoch` is known only after a clean shutdown. */
  registration(): Omit<RegisterBrokerRequest, 'hasState' | 'topicIds'>
  /** The contents of the data directory when this process started. */
  readonly stored: { readonly hasReplicas: boolean; readonly topicIds: readonly string[] }
  readonly clock: Pick<ClusterClock, 'follow' | 'reading'>
  /** Returns the state of the data directory, which is sent with each heartbeat. */
  storage(): Pick<
    WatchRequest,
    | 'full'
    | 'diskState'
    | 'replicasMax'
    | 'failedReplicas'
    | 'damaged'
    | 'moves'
    | 'lacksSpaceForMoves'
    | 'directoryEpoch'
  >
  /** Returns the settings of the configuration file, if the metadata does not contain them yet. */
  unpublishedFile(): WatchRequest['file']
  /** Returns the IDs of the brokers that `PeerMonitor` reports as disconnected. */
  disconnectedPeers(): Iterable<number>
  /** See `PeerMonitor.suspected`. */
  suspectedPeers(): Iterable<number>
  onState(state: BrokerState): void
  /** Called for each response in which the controller asks for a load report. */
  onLoadWanted?(): void
  /** Called for each response in which the controller asks for a new directory epoch. */
  onDirectoryEpochWanted?(): void
  /**
   * Called when the controller rejects this broker permanently. This happens if the cluster ID differs, the node.id is
   * in use, the broker's release is too old for the cluster's feature level, or the broker's metadata came from a
   * controller quorum that has since been lost.
   */
  onRejected(reason: string): void
}

export class BrokerLifecycle {
  readonly #deps: BrokerLifecycleDependencies
  /** Set by `start`. */
  #hooks!: BrokerLifecycleHooks
  readonly #stopped = deferred<void>()
  #state: BrokerState = 'starting'
  #brokerEpoch = -1
  #stream: MessageStream<WatchRequest, WatchResponse> | undefined
  /** The heartbeat interval in use: the configured one, or the active controller's limit if that is lower. */
  #heartbeatMs: number
  #heartbeatTimer: Timer | undefined
  #unansweredHeartbeats = 0
  /**
   * The limit on unanswered heartbeats until a stream's first response, which also takes a DNS lookup and the TCP and
   * TLS handshakes. It grows with each attempt that times out, and otherwise is twice what the last attempt needed.
   */
  #connectHeartbeats = UNANSWERED_HEARTBEATS_MAX
  #isConnecting = false
  readonly #rejectionLog = new LogThrottle<number>(REJECTION_LOG_MS)
  /** The metadata offset that was sent in the last heartbeat. */
  #sentOffset = -1
  #sentMs = 0
  #lastResponseMs = -Infinity
  /** The controller's clock in the last response on the current stream. */
  #controllerClockMs: number | undefined
  #suspectDisks: readonly number[] = []
  #suspectedBy: readonly number[] = []
  #wantShutdown = false
  #wantFence = false
  #mayStop = deferred<void>()
  readonly #unreachable = new Set<number>()
  /**
   * The brokers reported as unreachable since the controller's last response. If the stream closes, these reports are
   * sent again to the next controller.
   */
  readonly #reported = new Set<number>()
  /** The controllers that did not respond on the last stream that this broker opened to them. */
  readonly #unresponsive = new WeakSet<Peer>()

  constructor(deps: BrokerLifecycleDependencies) {
    this.#deps = deps
    this.#heartbeatMs = deps.heartbeatMs
  }

  get state(): BrokerState {
    return this.#state
  }
  /** The epoch of this process's registration, or -1 if it is not registered. */
  get brokerEpoch(): number {
    return this.#brokerEpoch
  }
  /** True if a controller has responded on the current stream. */
  get isConnected(): boolean {
    return this.#stream !== undefined && !this.#isConnecting
  }
  /** The time of the last message from the active controller, on the monotonic clock. */
  get lastResponseMs(): number {
    return this.#lastResponseMs
  }
  /** The brokers whose disk is hung or recovering, according to the active controller. */
  get suspectDisks(): readonly number[] {
    return this.#suspectDisks
  }
  /** The brokers whose last round of pings this broker has missed, according to the active controller. */
  get suspectedBy(): readonly number[] {
    return this.#suspectedBy
  }

  /** Registers this broker in the background, and then sends heartbeats until `close` is called. */
  start(hooks: BrokerLifecycleHooks): void {
    this.#hooks = hooks
    void this.#run()
  }

  /** Immediately reports to the controller that a replication connection to `brokerId` was refused or reset. */
  reportUnreachable(brokerId: number): void {
    if (this.#unreachable.size >= REPORTS_MAX) return
    this.#unreachable.add(brokerId)
    this.#heartbeat()
  }

  /** Sends what the hooks supply now instead of with the next heartbeat. */
  reportNow(): void {
    this.#heartbeat()
  }

  /** Call this during long synchronous work, which blocks the heartbeat timer, so that a busy broker is not fenced. */
  sendHeartbeatIfOverdue(): void {
    const { clock } = this.#deps
    if (this.#stream !== undefined && clock.monotonicMs() - this.#sentMs > 2 * this.#heartbeatMs) this.#heartbeat()
  }

  /**
   * Asks the controller to fence this broker, so that leadership moves elsewhere. Used when the data directory has
   * failed.
   */
  fence(): void {
    if (this.#wantFence) return
    this.#wantFence = true
    this.#heartbeat()
  }

  /**
   * Requests a controlled shutdown. Resolves with true once this broker leads no partitions and all brokers know that,
   * or with false after `timeoutMs`.
   */
  async drain(timeoutMs: number): Promise<boolean> {
    if (this.#brokerEpoch < 0) return true
    this.#wantShutdown = true
    this.#setState('draining')
    this.#heartbeat()
    let timedOut = false
    const timer = this.#deps.timers.after(timeoutMs, () => {
      timedOut = true
      this.#mayStop.resolve()
    })
    await this.#mayStop.promise
    this.#deps.timers.cancel(timer)
    return !timedOut
  }

  close(): void {
    this.#setState('stopped')
    this.#stopHeartbeats()
    this.#stream?.destroy('the broker is shutting down')
    this.#stopped.resolve()
  }

  async #run(): Promise<void> {
    while (this.#state !== 'stopped') {
      if (this.#brokerEpoch < 0 && !(await this.#register())) {
        await sleep(this.#deps.timers, RETRY_MS)
        continue
      }
      if ((await this.#watch()) === 'later') await sleep(this.#deps.timers, RETRY_MS)
    }
  }

  async #register(): Promise<boolean> {
    try {
      const response = await this.#deps.link.call(
        methods.brokerLink.register,
        { ...this.#hooks.registration(), ...this.#heldState(), ...OWN_RELEASE },
        REGISTER_TIMEOUT_MS,
        { skipsOtherClusters: true }
      )
      const code = response.status?.code ?? 0
      if (code !== 0) {
        this.#onRegistrationRejected(code, response.status?.message ?? '')
        return false
      }
      this.#brokerEpoch = response.brokerEpoch
      this.#deps.logger.info('registered with the controller', { brokerEpoch: response.brokerEpoch })
      if (this.#state === 'starting') this.#setState('fenced')
      return true
    } catch (error) {
      if (error instanceof WeirError) this.#onRegistrationRejected(error.code, error.message)
      else if (!(error instanceof NetworkError)) throw error
      return false
    }
  }

  /**
   * Returns a summary of this broker's state. The controller uses the summary to check that it has the same metadata
   * history as this broker.
   */
  #heldState(): Pick<RegisterBrokerRequest, 'hasState' | 'topicIds'> {
    const { metadata } = this.#deps
    const { stored } = this.#hooks
    if (metadata.image.offset < 0) return { hasState: stored.hasReplicas, topicIds: stored.topicIds }
    return { hasState: true, topicIds: [...metadata.image.topics.keys()].slice(0, REGISTRATION_TOPIC_IDS_MAX) }
  }

  #onRegistrationRejected(code: number, message: string): void {
    if (this.#rejectionLog.allows(code, this.#deps.clock.monotonicMs())) {
      this.#deps.logger.warn('controller rejected broker registration', { code: errorName(code), message })
    }
    if (PERMANENT_REJECTIONS.has(code)) this.#hooks.onRejected(message)
  }

  /**
   * Runs one metadata stream until it closes. Resolves with 'now' if the broker should reconnect immediately, either
   * because the active controller is known or because a working stream was interrupted. A broker that reconnects within
   * broker.connection.loss.grace.ms is not fenced.
   */
  #watch(): Promise<'now' | 'later'> {
    const { link, metadata } = this.#deps
    const peer = link.current()
    const stream = peer.open(methods.brokerLink.watch)
    this.#stream = stream
    this.#unansweredHeartbeats = 0
    this.#isConnecting = true
    this.#controllerClockMs = undefined
    let hint: LeaderHint | undefined
    let isInactive = false
    let worked = false
    return new Promise((resolve) => {
      stream.handle({
        message: (message) => {
          const isFirst = this.#isConnecting
          this.#isConnecting = false
          if (isFirst) this.#setConnectHeartbeats(2 * this.#unansweredHeartbeats)
          this.#unansweredHeartbeats = 0
          const code = message.status?.code ?? 0
          if (code === ErrorCode.STALE_BROKER_EPOCH) this.#brokerEpoch = -1
          if (code === ErrorCode.INCONSISTENT_CLUSTER_ID) this.#hooks.onRejected(message.status?.message ?? '')
          isInactive = code === ErrorCode.NOT_CONTROLLER
          if (isInactive && message.status?.leader?.address) hint = message.status.leader
          // The metadata may start replicas and coordinators, which read the time.
          if (code === 0) this.#hooks.clock.follow(message.time ?? undefined)
          worked = code === 0 && metadata.accept(message)
          if (worked) {
            if (isFirst || message.voters) link.learnVoters(peer, message.voters?.endpoints ?? [])
            this.#handleResponse(message)
            void this.#reportPublished()
          } else stream.destroy(code === 0 ? 'the metadata feed is stale or has a gap' : errorName(code))
        },
        end: () => {
          stream.end()
        },
        close: (error) => {
          this.#stopHeartbeats()
          this.#stream = undefined
          this.#suspectedBy = []
          for (const id of this.#reported) this.#unreachable.add(id)
          this.#reported.clear()
          const responded = !this.#isConnecting
          if (responded) this.#unresponsive.delete(peer)
          else this.#unresponsive.add(peer)
          const interrupted = worked && this.#unansweredHeartbeats <= UNANSWERED_HEARTBEATS_MAX
          if (error !== undefined && !responded && this.#state !== 'stopped') link.logUnreachable(peer, error)
          if (this.#brokerEpoch >= 0 && !interrupted) {
            if (isInactive) link.redirect(peer, hint)
            else link.switchController(peer)
          }
          resolve(interrupted || hint !== undefined ? 'now' : 'later')
        }
      })
      const { clusterId, hostId } = this.#hooks.registration()
      this.#heartbeat({
        ...OWN_RELEASE,
        clusterId,
        ...(hostId !== undefined && { hostId }),
        previousStreamUnanswered: this.#unresponsive.has(peer),
        controllerEpoch: metadata.controllerEpoch
      })
      this.#scheduleHeartbeat()
    })
  }

  /**
   * Sends a heartbeat as soon as new metadata has been applied. Admin requests wait until every broker has reported
   * that it applied the metadata.
   */
  async #reportPublished(): Promise<void> {
    const { metadata } = this.#deps
    if (metadata.receivedOffset <= this.#sentOffset) return
    await metadata.idle()
    if (metadata.publishedOffset > this.#sentOffset) this.#heartbeat()
  }

  #handleResponse(message: WatchResponse): void {
    this.#lastResponseMs = this.#deps.clock.monotonicMs()
    this.#controllerClockMs = message.clockMs
    this.#reported.clear()
    this.#suspectDisks = message.suspectDisks?.brokers ?? []
    this.#suspectedBy = message.suspectedBy?.brokers ?? []
    this.#limitHeartbeatInterval(message.maxHeartbeatIntervalMs ?? Infinity)
    if (this.#state === 'fenced' && !message.fenced) this.#setState('active')
    else if (this.#state === 'active' && message.fenced) this.#setState('fenced')
    if (message.shouldShutdown) this.#mayStop.resolve()
    if (message.wantsLoad === true) this.#hooks.onLoadWanted?.()
    if (message.wantsDirectoryEpoch === true) this.#hooks.onDirectoryEpochWanted?.()
  }

  #limitHeartbeatInterval(maxMs: number): void {
    const { heartbeatMs, logger } = this.#deps
    const intervalMs = Math.min(heartbeatMs, Math.max(maxMs, HEARTBEAT_MS_MIN))
    if (intervalMs === this.#heartbeatMs) return
    this.#heartbeatMs = intervalMs
    logger.info('adjusted the heartbeat interval to broker.session.timeout.ms', {
      intervalMs,
      configuredMs: heartbeatMs
    })
    this.#stopHeartbeats()
    this.#heartbeat()
    this.#scheduleHeartbeat()
  }

  #scheduleHeartbeat(): void {
    this.#heartbeatTimer = this.#deps.timers.after(this.#heartbeatMs, () => {
      this.#unansweredHeartbeats++
      if (this.#unansweredHeartbeats > (this.#isConnecting ? this.#connectHeartbeats : UNANSWERED_HEARTBEATS_MAX)) {
        if (this.#isConnecting) this.#setConnectHeartbeats(this.#unansweredHeartbeats)
        this.#deps.logger.warn('controller is not responding to heartbeats, trying another', {
          heartbeats: this.#unansweredHeartbeats
        })
        this.#stream?.destroy('heartbeat timeout')
        return
      }
      this.#heartbeat()
      this.#scheduleHeartbeat()
    })
  }

  #setConnectHeartbeats(count: number): void {
    this.#connectHeartbeats = Math.min(Math.max(count, UNANSWERED_HEARTBEATS_MAX), CONNECT_HEARTBEATS_MAX)
  }

  #stopHeartbeats(): void {
    if (this.#heartbeatTimer !== undefined) this.#deps.timers.cancel(this.#heartbeatTimer)
    this.#heartbeatTimer = undefined
  }

  /**
   * Sends a heartbeat. The first heartbeat on a stream carries the last metadata offset that this broker has received,
   * so that the feed resumes there, and the fields in `opening`. Later heartbeats carry the last offset that it has fully
   * applied.
   */
  #heartbeat(
    opening?: Pick<
      WatchRequest,
      'version' | 'featureLevel' | 'previousStreamUnanswered' | 'controllerEpoch' | 'clusterId' | 'hostId'
    >
  ): void {
    if (this.#stream === undefined) return
    const unreachable = [...this.#unreachable]
    const suspected = [...this.#hooks.suspectedPeers()]
    const { receivedOffset, publishedOffset } = this.#deps.metadata
    const metadataOffset = opening === undefined ? publishedOffset : receivedOffset
    const { brokerId, incarnationId } = this.#hooks.registration()
    const nowMs = this.#deps.clock.monotonicMs()
    this.#stream.send({
      brokerId,
      incarnationId,
      brokerEpoch: this.#brokerEpoch,
      metadataOffset,
      wantShutdown: this.#wantShutdown,
      wantFence: this.#wantFence,
      acceptsParts: true,
      clock: this.#hooks.clock.reading,
      missesResponses: nowMs - this.#lastResponseMs > 2 * this.#heartbeatMs,
      unreachable,
      disconnected: [...this.#hooks.disconnectedPeers()],
      ...(suspected.length > 0 && { suspected: { brokers: suspected } }),
      file: this.#hooks.unpublishedFile(),
      ...(this.#controllerClockMs !== undefined && {
        echoedClockMs: Math.ceil(this.#controllerClockMs + nowMs - this.#lastResponseMs)
      }),
      ...opening,
      ...this.#hooks.storage()
    })
    this.#sentOffset = metadataOffset
    this.#sentMs = nowMs
    for (const id of unreachable) this.#reported.add(id)
    this.#unreachable.clear()
  }

  #setState(state: BrokerState): void {
    if (this.#state === state || this.#state === 'stopped') return
    if (this.#state === 'draining' && state !== 'stopped') return
    this.#state = state
    this.#deps.logger.info('broker state changed', { state })
    this.#hooks.onState(state)
  }
}
