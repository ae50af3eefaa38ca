// Registers this broker with the active controller, sends heartbeats, receives the metadata feed, and drains.
//
// starting (no registration) -> fenced (registered, catching up) -> active <-> fenced; draining at the end.

import { deferred, sleep } from '../../src/base/async.ts'
import { ErrorCode, errorName, WeirError } from '../../src/base/error-code.ts'
import { REGISTRATION_TOPIC_IDS_MAX } from '../../src/base/size-limits.ts'
import { NetworkError, type Clock, type Logger, type MessageStream, type Timer, type Timers } from '../../src/ports.ts'
import type { RegisterBrokerRequest, WatchRequest, WatchResponse } from '../../src/rpc/messages.ts'
import { methods } from '../../src/rpc/protos.ts'
import type { ControllerLink } from './controller-link.ts'
import type { MetadataLoader } from './metadata-loader.ts'

const REGISTER_TIMEOUT_MS = 1_000
const RETRY_MS = 30
/** Most heartbeats without a response before another controller is tried: a paused one keeps its sockets open. */
const UNANSWERED_HEARTBEATS_MAX = 4
/** Reports of unreachable brokers kept until they are sent. */
const REPORTS_MAX = 64

export type BrokerState = 'starting' | 'fenced' | 'active' | 'draining' | 'stopped'

export interface BrokerLifecycleDependencies {
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly link: ControllerLink
  readonly metadata: MetadataLoader
  readonly heartbeatMs: number
}

/** Supplies the contents of registrations and heartbeats, and receives lifecycle events. */
export interface BrokerLifecycleHooks {
  /** The registration to send; `previousBrokerEpoch` is known only after a clean stop. */
  registration(): Omit<RegisterBrokerRequest, 'hasState' | 'topicIds'>
  /** What the data directory held when this process started. */
  readonly stored: { readonly hasReplicas: boolean; readonly topicIds: readonly string[] }
  /** State of the data directory, for each heartbeat. */
  storage(): Pick<WatchRequest, 'full' | 'replicasMax' | 'failedReplicas' | 'damaged'>
  /** See `PeerMonitor`. */
  disconnectedPeers(): Iterable<number>
  onState(state: BrokerState): void
  /** A refusal that no retry can change: another cluster's id, a node.id in use, metadata of a lost quorum. */
  onRefused(reason: string): void
}

export class BrokerLifecycle {
  readonly #deps: BrokerLifecycleDependencies
  /** Set by `start`. */
  #hooks!: BrokerLifecycleHooks
  readonly #stopped = deferred<void>()
  #state: BrokerState = 'starting'
  #brokerEpoch = -1
  #stream: MessageStream<WatchRequest, WatchResponse> | undefined
  #heartbeatTimer: Timer | undefined
  #unansweredHeartbeats = 0
  /** Metadata offset in the last heartbeat. */
  #sentOffset = -1
  #sentMs = 0
  #lastResponseMs = -Infinity
  #wantShutdown = false
  #wantFence = false
  #mayStop = deferred<void>()
  readonly #unreachable = new Set<number>()
  /** Sent on this stream without a response since. The next controller gets these reports again. */
  readonly #reported = new Set<number>()

  constructor(deps: BrokerLifecycleDependencies) {
    this.#deps = deps
  }

  get state(): BrokerState {
    return this.#state
  }
  /** This process's registration; -1 before the first answer. */
  get brokerEpoch(): number {
    return this.#brokerEpoch
  }
  /** When the active controller last sent a message, on the monotonic clock. */
  get lastResponseMs(): number {
    return this.#lastResponseMs
  }

  /** Runs until `close`. */
  start(hooks: BrokerLifecycleHooks): void {
    this.#hooks = hooks
    void this.#run()
  }

  /** A replication connection to `brokerId` was refused or reset: tells the controller now. */
  reportUnreachable(brokerId: number): void {
    if (this.#unreachable.size >= REPORTS_MAX) return
    this.#unreachable.add(brokerId)
    this.#heartbeat()
  }

  /** Sends `disconnectedPeers` now instead of with the next heartbeat. */
  reportDisconnectedPeers(): void {
    this.#heartbeat()
  }

  /** Call it within long work: sends the heartbeat whose timer cannot fire, so that a busy broker is not fenced. */
  sendHeartbeatIfOverdue(): void {
    const { clock, heartbeatMs } = this.#deps
    if (this.#stream !== undefined && clock.monotonicMs() - this.#sentMs > 2 * heartbeatMs) this.#heartbeat()
  }

  /** Asks to be fenced, so that other brokers lead: the data directory failed. */
  fence(): void {
    if (this.#wantFence) return
    this.#wantFence = true
    this.#heartbeat()
  }

  /** Asks for other leaders. True once this broker leads nothing and all brokers know it, false after `timeoutMs`. */
  async drain(timeoutMs: number): Promise<boolean> {
    if (this.#brokerEpoch < 0) return true
    this.#wantShutdown = true
    this.#setState('draining')
    this.#heartbeat()
    let late = false
    const timer = this.#deps.timers.after(timeoutMs, () => {
      late = true
      this.#mayStop.resolve()
    })
    await this.#mayStop.promise
    this.#deps.timers.cancel(timer)
    return !late
  }

  close(): void {
    this.#setState('stopped')
    this.#stopHeartbeats()
    this.#stream?.destroy('broker stops')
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
        { ...this.#hooks.registration(), ...this.#heldState() },
        REGISTER_TIMEOUT_MS
      )
      const code = response.status?.code ?? 0
      if (code !== 0) {
        this.#registrationRefused(code, response.status?.message ?? '')
        return false
      }
      this.#brokerEpoch = response.brokerEpoch
      this.#deps.logger.info('registered', { brokerEpoch: response.brokerEpoch })
      if (this.#state === 'starting') this.#setState('fenced')
      return true
    } catch (error) {
      if (error instanceof WeirError) this.#registrationRefused(error.code, error.message)
      else if (!(error instanceof NetworkError)) throw error
      return false
    }
  }

  /** Lets the controller check that its metadata continue those that this broker has acted on. */
  #heldState(): Pick<RegisterBrokerRequest, 'hasState' | 'topicIds'> {
    const { metadata } = this.#deps
    const { stored } = this.#hooks
    if (metadata.receivedOffset < 0) return { hasState: stored.hasReplicas, topicIds: stored.topicIds }
    return { hasState: true, topicIds: [...metadata.image.topics.keys()].slice(0, REGISTRATION_TOPIC_IDS_MAX) }
  }

  #registrationRefused(code: number, message: string): void {
    this.#deps.logger.warn('registration not taken', { code: errorName(code), message })
    if (code === ErrorCode.INCONSISTENT_CLUSTER_ID || code === ErrorCode.DUPLICATE_BROKER_REGISTRATION) {
      this.#hooks.onRefused(message)
    }
  }

  /**
   * One feed, from opening to its end. Resolves to 'now' when the active controller is known already, or when a working
   * feed was cut: a broker that connects again within broker.connection.loss.grace.ms is not fenced.
   */
  #watch(): Promise<'now' | 'later'> {
    const { link, metadata } = this.#deps
    const peer = link.current()
    const stream = peer.open(methods.brokerLink.watch)
    this.#stream = stream
    this.#unansweredHeartbeats = 0
    let hint: string | undefined
    let responded = false
    let worked = false
    return new Promise((resolve) => {
      stream.handle({
        message: (message) => {
          responded = true
          this.#unansweredHeartbeats = 0
          const code = message.status?.code ?? 0
          if (code === ErrorCode.STALE_BROKER_EPOCH) this.#brokerEpoch = -1
          if (code === ErrorCode.INCONSISTENT_CLUSTER_ID) this.#hooks.onRefused(message.status?.message ?? '')
          if (code === ErrorCode.NOT_CONTROLLER) hint = message.status?.leader?.address || undefined
          worked = code === 0 && metadata.accept(message)
          if (worked) {
            this.#handleResponse(message)
            void this.#reportPublished()
          } else stream.destroy(code === 0 ? 'the feed does not fit' : errorName(code))
        },
        end: () => {
          stream.end()
        },
        close: (error) => {
          this.#stopHeartbeats()
          this.#stream = undefined
          for (const id of this.#reported) this.#unreachable.add(id)
          this.#reported.clear()
          const cut = worked && this.#unansweredHeartbeats <= UNANSWERED_HEARTBEATS_MAX
          if (error !== undefined && !responded && this.#state !== 'stopped') link.logUnreachable(peer, error)
          if (this.#brokerEpoch >= 0 && !cut) link.moveOn(peer, hint)
          resolve(cut || hint !== undefined ? 'now' : 'later')
        }
      })
      this.#heartbeat('received')
      this.#scheduleHeartbeat()
    })
  }

  /** Reports published metadata at once: admin calls wait until all brokers have it. */
  async #reportPublished(): Promise<void> {
    const { metadata } = this.#deps
    if (metadata.receivedOffset <= this.#sentOffset) return
    await metadata.idle()
    if (metadata.publishedOffset > this.#sentOffset) this.#heartbeat()
  }

  #handleResponse(message: WatchResponse): void {
    this.#lastResponseMs = this.#deps.clock.monotonicMs()
    this.#reported.clear()
    if (this.#state === 'fenced' && !message.fenced) this.#setState('active')
    else if (this.#state === 'active' && message.fenced) this.#setState('fenced')
    if (message.shouldShutdown) this.#mayStop.resolve()
  }

  #scheduleHeartbeat(): void {
    this.#heartbeatTimer = this.#deps.timers.after(this.#deps.heartbeatMs, () => {
      this.#unansweredHeartbeats++
      if (this.#unansweredHeartbeats > UNANSWERED_HEARTBEATS_MAX) {
        this.#deps.logger.warn('the controller is silent: tries another', { heartbeats: this.#unansweredHeartbeats })
        this.#stream?.destroy('silent')
        return
      }
      this.#heartbeat()
      this.#scheduleHeartbeat()
    })
  }

  #stopHeartbeats(): void {
    if (this.#heartbeatTimer !== undefined) this.#deps.timers.cancel(this.#heartbeatTimer)
    this.#heartbeatTimer = undefined
  }

  /** The first heartbeat on a stream has the offset after which the feed continues, the others what is published. */
  #heartbeat(position: 'received' | 'published' = 'published'): void {
    if (this.#stream === undefined) return
    const unreachable = [...this.#unreachable]
    const { receivedOffset, publishedOffset } = this.#deps.metadata
    const metadataOffset = position === 'received' ? receivedOffset : publishedOffset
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
      missesResponses: nowMs - this.#lastResponseMs > 2 * this.#deps.heartbeatMs,
      unreachable,
      disconnected: [...this.#hooks.disconnectedPeers()],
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
    this.#deps.logger.info('broker state', { state })
    this.#hooks.onState(state)
  }
}
