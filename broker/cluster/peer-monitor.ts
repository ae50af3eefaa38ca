// Detects when this broker loses contact with another broker. Replication streams cannot detect this, because they are
// idle when there are no writes, and a network that drops packets does not reset connections.
//
// Every broker pings every other broker over a dedicated connection. A peer is disconnected if it has not responded, or
// has not sent a ping of its own, for several rounds. When the link between two brokers fails, both brokers therefore
// notice, even if the failure affects only one direction or only the connections that one broker opened. The monitor
// counts rounds rather than elapsed time, so that a blocked event loop is not mistaken for a failed peer.

import { ErrorCode, WeirError } from '../../src/base/error-code.ts'
import type { BrokerImage, MetadataImage } from '../../src/metadata/image.ts'
import {
  stream,
  unary,
  type Handler,
  type Logger,
  type MessageStream,
  type Metrics,
  type Network,
  type Peer,
  type Timer,
  type Timers
} from '../../src/ports.ts'
import type { PingRequest, PingResponse } from '../../src/rpc/messages.ts'
import { methods } from '../../src/rpc/protos.ts'
import type { ControllerLink } from './controller-link.ts'

const ROUND_MS = 250
/** A peer counts as disconnected if it stops responding, or stops sending pings, for more than this many rounds. */
const SILENT_ROUNDS_MAX = 4
/** A fenced broker is probably down, so it is dialed only once in this many rounds. */
const FENCED_DIAL_ROUNDS = 4

export interface PeerMonitorDependencies {
  readonly clusterId: string
  readonly brokerId: number
  readonly timers: Timers
  readonly network: Network
  readonly logger: Logger
  readonly metrics: Metrics
  image(): MetadataImage
  /** See `BrokerReadiness.isWithoutController`. */
  isWithoutController(): boolean
  /** Exchanges the voters with peers that cannot find the quorum. */
  readonly quorum?: Pick<ControllerLink, 'learnedVoters' | 'suggestVoters'>
}

/** The ping state of another broker. It is valid for one broker epoch. */
interface MonitoredPeer {
  readonly brokerEpoch: number
  readonly connection: Peer
  pings: MessageStream<PingRequest, PingResponse> | undefined
  roundsWithoutResponse: number
  roundsWithoutPing: number
  /** False if the peer runs a release that does not support pings. Such a peer never counts as disconnected. */
  supportsPing: boolean
  /** True if the peer's last response said that it cannot reach a controller. */
  isWithoutController: boolean
}

export class PeerMonitor {
  readonly #deps: PeerMonitorDependencies
  /** The monitored peers, keyed by broker ID. */
  readonly #peers = new Map<number, MonitoredPeer>()
  readonly #disconnected = new Set<number>()
  readonly #incoming = new Set<MessageStream<PingResponse, PingRequest>>()
  #timer: Timer | undefined
  #onChange: (() => void) | undefined

  constructor(deps: PeerMonitorDependencies) {
    this.#deps = deps
  }

  /** The IDs of the disconnected brokers. */
  get disconnected(): ReadonlySet<number> {
    return this.#disconnected
  }

  /** True if there are other unfenced brokers, and all of them report that they cannot reach a controller. */
  get areAllWithoutController(): boolean {
    const others = [...this.#deps.image().brokers.values()].filter(
      ({ fenced, id }) => !fenced && id !== this.#deps.brokerId
    )
    return (
      others.length > 0 &&
      others.every(({ id }) => this.#peers.get(id)?.isWithoutController === true && !this.#disconnected.has(id))
    )
  }

  /** The gRPC handler that responds to pings from other brokers. */
  get handler(): Handler {
    return stream(methods.replica.ping, (incoming) => {
      this.#incoming.add(incoming)
      incoming.handle({
        message: ({ brokerId, quorum }) => {
          this.#receiveHint(quorum)
          const response = this.#deps.isWithoutController() ? { withoutController: true } : {}
          if (!incoming.send(response)) incoming.destroy('the peer is not reading ping responses')
          const peer = this.#peers.get(brokerId)
          if (peer === undefined) return
          peer.roundsWithoutPing = 0
          this.#update(brokerId)
        },
        end: () => {
          incoming.end()
        },
        close: () => {
          this.#incoming.delete(incoming)
        }
      })
    })
  }

  /** The gRPC handler that receives the voters from the active controller. */
  get votersHandler(): Handler {
    return unary(methods.replica.suggestVoters, (hint) => {
      this.#receiveHint(hint)
      return Promise.resolve({})
    })
  }

  /** Starts pinging the other brokers. Calls `onChange` whenever `disconnected` changes. */
  start(onChange: () => void): void {
    this.#onChange = onChange
    this.#deps.metrics.gauge('weir_disconnected_brokers', 0)
    this.#scheduleRound()
  }

  close(): void {
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
    for (const { connection } of this.#peers.values()) connection.close()
    this.#peers.clear()
    // Close the incoming ping streams, because other brokers never do. Open streams would delay the listener's
    // shutdown.
    for (const incoming of [...this.#incoming]) incoming.destroy('the broker is shutting down')
  }

  /** Drops the state of brokers that have re-registered or been removed. Call this for each new metadata image. */
  forgetStaleRegistrations(): void {
    const { brokers } = this.#deps.image()
    for (const [id, { brokerEpoch, connection }] of this.#peers) {
      if (brokers.get(id)?.epoch === brokerEpoch) continue
      this.#peers.delete(id)
      connection.close()
      this.#update(id)
    }
  }

  #scheduleRound(): void {
    this.#timer = this.#deps.timers.after(ROUND_MS, () => {
      this.#scheduleRound()
      for (const broker of this.#deps.image().brokers.values()) {
        if (broker.id !== this.#deps.brokerId) this.#ping(broker)
      }
    })
  }

  #ping({ address, epoch, fenced, id }: BrokerImage): void {
    const peer = this.#peers.get(id) ?? {
      brokerEpoch: epoch,
      connection: this.#deps.network.dial(address),
      pings: undefined,
      roundsWithoutResponse: 0,
      roundsWithoutPing: 0,
      supportsPing: true,
      isWithoutController: false
    }
    this.#peers.set(id, peer)
    const hint = fenced ? this.#quorumHint() : {}
    // Every broker of a cluster whose voters have changed supports pings. A refusal then came from something else, such
    // as a proxy in front of the stopped broker, and the broker still needs the hint when it restarts.
    if (!peer.supportsPing && hint.quorum === undefined) return
    if (!fenced || peer.roundsWithoutResponse % FENCED_DIAL_ROUNDS === 0) peer.pings ??= this.#open(id, peer)
    // Ignore backpressure. The connection's keepalive closes a stalled stream long before the send buffer fills up.
    peer.pings?.send({ brokerId: this.#deps.brokerId, ...hint })
    peer.roundsWithoutResponse++
    peer.roundsWithoutPing++
    this.#update(id)
  }

  #receiveHint(hint: PingRequest['quorum']): void {
    if (hint?.clusterId !== this.#deps.clusterId || !this.#deps.isWithoutController()) return
    this.#deps.quorum?.suggestVoters(hint.voters)
  }

  #quorumHint(): Pick<PingRequest, 'quorum'> {
    const voters = this.#deps.quorum?.learnedVoters ?? []
    const isCurrent = voters.length > 0 && !this.#deps.isWithoutController()
    return isCurrent ? { quorum: { clusterId: this.#deps.clusterId, voters } } : {}
  }

  #open(id: number, peer: MonitoredPeer): MessageStream<PingRequest, PingResponse> {
    const pings = peer.connection.open(methods.replica.ping)
    pings.handle({
      message: ({ withoutController = false }) => {
        peer.roundsWithoutResponse = 0
        peer.isWithoutController = withoutController
        this.#update(id)
      },
      end: () => {
        pings.end()
      },
      close: (error) => {
        peer.pings = undefined
        if (!(error?.cause instanceof WeirError) || error.cause.code !== ErrorCode.UNSUPPORTED_VERSION) return
        peer.supportsPing = false
        this.#update(id)
      }
    })
    return pings
  }

  #update(id: number): void {
    const peer = this.#peers.get(id)
    const isDisconnected =
      peer?.supportsPing === true && Math.max(peer.roundsWithoutResponse, peer.roundsWithoutPing) > SILENT_ROUNDS_MAX
    if (isDisconnected === this.#disconnected.has(id)) return
    const { logger, metrics } = this.#deps
    if (isDisconnected) {
      this.#disconnected.add(id)
      logger.warn('disconnected from another broker', { peer: id, address: peer.connection.address })
    } else {
      this.#disconnected.delete(id)
      logger.info('another broker is no longer marked as disconnected', { peer: id })
    }
    metrics.gauge('weir_disconnected_brokers', this.#disconnected.size)
    this.#onChange?.()
  }
}
