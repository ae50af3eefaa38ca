// Detects when this broker loses contact with another broker. Replication streams cannot detect this, because they are
// idle when there are no writes, and a network that drops packets does not reset connections.
//
// Brokers ping each other in rounds, over dedicated connections. A peer is disconnected if it has not responded, or
// has not sent a ping of its own, for several rounds. When the link between two brokers fails, both brokers therefore
// notice, even if the failure affects only one direction or only the connections that one broker opened. The monitor
// counts rounds rather than elapsed time, so that a blocked event loop is not mistaken for a failed peer.
//
// In a small cluster, every round includes every peer. In a large one, the peers take turns (see `PingRotation`), and a
// peer is pinged out of turn whenever there is a sign of trouble. A peer that misses a round is suspected. The
// controller tells it so, and it then tests the link from its side. Both brokers also ping all their other peers once,
// because the controller needs to know which of the two is better connected.

import { noop } from '../../src/lib/base/async.ts'
import { every } from '../../src/lib/base/background-task.ts'
import { ErrorCode, WeirError } from '../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../src/lib/base/maps.ts'
import type { BrokerImage, MetadataImage } from '../../src/lib/metadata/image.ts'
import {
  stream,
  unary,
  type Handler,
  type Logger,
  type MessageStream,
  type Metrics,
  type Network,
  type Peer,
  type Timers
} from '../../src/lib/ports.ts'
import type { PingRequest, PingResponse } from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { dialBroker } from '../../src/lib/rpc/recipient.ts'
import type { ControllerLink } from './controller-link.ts'
import { PingRotation } from './ping-rotation.ts'

const ROUND_MS = 250
/** A peer counts as disconnected if it stops responding, or stops sending pings, for more than this many rounds. */
const SILENT_ROUNDS_MAX = 4
/** A fenced broker is probably down, so it is dialed only once in this many rounds. */
const FENCED_DIAL_ROUNDS = 4
/** A peer that expects pings gets them for this many rounds, because the rounds of two brokers are not aligned. */
const OWED_ROUNDS = 2

export interface PeerMonitorDependencies {
  readonly clusterId: string
  readonly brokerId: number
  readonly timers: Timers
  readonly network: Network
  readonly logger: Logger
  readonly metrics: Metrics
  /** The value of broker.ping.peers.per.round. */
  readonly peersPerRound: number
  image(): MetadataImage
  /** See `BrokerLifecycle.suspectedBy`. */
  suspectedBy(): readonly number[]
  /** See `BrokerReadiness.isWithoutController`. */
  isWithoutController(): boolean
  /** Exchanges the voters with peers that cannot find the quorum. */
  readonly quorum?: Pick<ControllerLink, 'learnedVoters' | 'suggestVoters'>
}

export interface PeerMonitorHooks {
  /** Called whenever `disconnected` or `suspected` changes. */
  onChange(): void
  /** See `ReplicaManager.findLaggingFollowers`. */
  findLaggingFollowers(lagMs: number): Iterable<number>
  /** See `FreeSpace.heldBytesMax`. */
  heldBytesMax?(): number | undefined
}

/** The ping state of another broker. It is valid for one broker epoch. */
interface MonitoredPeer {
  readonly brokerEpoch: number
  readonly connection: Peer
  pings: MessageStream<PingRequest, PingResponse> | undefined
  roundsWithoutResponse: number
  /** Counts only the rounds in which this broker asked the peer for a ping. */
  roundsWithoutPing: number
  /** True if the peer had already been unresponsive for a round when the first unanswered ping was sent. */
  wasOverdue: boolean
  /** The number of further rounds in which the peer expects a ping. */
  owedRounds: number
  /** False if the peer runs a release that does not support pings. Such a peer never counts as disconnected. */
  supportsPing: boolean
  /** True if the peer's last response said that it cannot reach a controller. */
  isWithoutController: boolean
  heldBytesMax?: number | undefined
}

function silentRounds(peer: MonitoredPeer): number {
  return Math.max(peer.roundsWithoutResponse, peer.roundsWithoutPing)
}

/** Call this at the start of a round. A peer responds at once, but sends its own ping only in its next round. */
function hasMissedRound(peer: MonitoredPeer): boolean {
  return peer.supportsPing && (peer.roundsWithoutResponse > 0 || peer.roundsWithoutPing > 1)
}

export class PeerMonitor {
  readonly #deps: PeerMonitorDependencies
  /** The monitored peers, keyed by broker ID. */
  readonly #peers = new Map<number, MonitoredPeer>()
  readonly #disconnected = new Set<number>()
  readonly #incoming = new Set<MessageStream<PingResponse, PingRequest>>()
  readonly #rotation: PingRotation
  #suspected: ReadonlySet<number> = new Set()
  /** The brokers that suspected this one in the last round. */
  #suspectedBy: ReadonlySet<number> = new Set()
  /** True if `onChange` is due. A round calls it once, however many peers have changed. */
  #hasChanged = false
  #stopRounds = noop
  #hooks: PeerMonitorHooks | undefined

  constructor(deps: PeerMonitorDependencies) {
    this.#deps = deps
    this.#rotation = new PingRotation(deps.brokerId, deps.peersPerRound)
  }

  /** The IDs of the disconnected brokers. */
  get disconnected(): ReadonlySet<number> {
    return this.#disconnected
  }

  /** The IDs of the unfenced brokers that missed the last round. It is empty unless the peers take turns. */
  get suspected(): ReadonlySet<number> {
    return this.#suspected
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

  /** Returns `FreeSpace.heldBytesMax` of this broker and its connected peers, if they are low on space. */
  lowBrokers(): ReadonlyMap<number, number> {
    const own = this.#hooks?.heldBytesMax?.()
    const low = new Map(own === undefined ? [] : [[this.#deps.brokerId, own]])
    for (const [id, { heldBytesMax }] of this.#peers) {
      if (heldBytesMax !== undefined && !this.#disconnected.has(id)) low.set(id, heldBytesMax)
    }
    return low
  }

  /** The gRPC handler that responds to pings from other brokers. */
  get handler(): Handler {
    return stream(methods.replica.ping, (incoming) => {
      this.#incoming.add(incoming)
      incoming.handle({
        message: ({ brokerId, isOneWay = false, quorum }) => {
          this.#receiveHint(quorum)
          const heldBytesMax = this.#hooks?.heldBytesMax?.()
          const response = {
            ...(this.#deps.isWithoutController() && { withoutController: true }),
            ...(heldBytesMax !== undefined && { heldBytesMax })
          }
          if (!incoming.send(response)) incoming.destroy('the peer is not reading ping responses')
          const peer = this.#peers.get(brokerId)
          if (peer === undefined) return
          peer.roundsWithoutPing = 0
          if (!isOneWay) peer.owedRounds = OWED_ROUNDS
          this.#update(brokerId)
          this.#notify()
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

  /** Starts pinging the other brokers. */
  start(hooks: PeerMonitorHooks): void {
    this.#hooks = hooks
    this.#deps.metrics.gauge('weir_disconnected_brokers', 0)
    this.#stopRounds = every(this.#deps.timers, ROUND_MS, () => this.#runRound())
  }

  close(): void {
    this.#stopRounds()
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
    this.#notify()
  }

  #runRound(): void {
    const image = this.#deps.image()
    const others = [...image.brokers.values()].filter(({ id }) => id !== this.#deps.brokerId)
    const inTurn = this.#rotation.next(image)
    if (inTurn === undefined) {
      this.#updateSuspicions([], [])
      for (const broker of others) this.#ping(broker)
    } else this.#pingSelected(others, inTurn)
    this.#notify()
  }

  #pingSelected(others: readonly BrokerImage[], inTurn: ReadonlySet<number>): void {
    const suspected = others.filter((broker) => !broker.fenced && hasMissedRound(this.#peerOf(broker)))
    const hasNewSuspicion = this.#updateSuspicions(
      suspected.map(({ id }) => id),
      this.#deps.suspectedBy()
    )
    const overdue = new Set([...this.#suspectedBy, ...this.#hooks!.findLaggingFollowers(ROUND_MS)])
    const isWithoutController = this.#deps.isWithoutController()
    for (const broker of others) {
      const peer = this.#peerOf(broker)
      // `areAllWithoutController` needs a response from each peer that is no older than the current outage.
      peer.isWithoutController &&= isWithoutController
      const mustAskAboutController = isWithoutController && !peer.isWithoutController
      const isOverdue = overdue.has(broker.id)
      if (hasNewSuspicion || isOverdue || broker.fenced || silentRounds(peer) > 0) this.#ping(broker, { isOverdue })
      else if (inTurn.has(broker.id) || peer.owedRounds > 0 || peer.pings === undefined || mustAskAboutController) {
        this.#ping(broker, { isOneWay: true })
      }
    }
  }

  /** Returns true if either list has a broker that it did not have in the last round. */
  #updateSuspicions(suspected: readonly number[], suspectedBy: readonly number[]): boolean {
    const hasNewSuspect = suspected.some((id) => !this.#suspected.has(id))
    const isNewlySuspected = suspectedBy.some((id) => !this.#suspectedBy.has(id))
    this.#hasChanged ||= hasNewSuspect || suspected.length !== this.#suspected.size
    this.#suspected = new Set(suspected)
    this.#suspectedBy = new Set(suspectedBy)
    return hasNewSuspect || isNewlySuspected
  }

  #peerOf({ epoch, id }: BrokerImage): MonitoredPeer {
    return getOrCreate(this.#peers, id, () => ({
      brokerEpoch: epoch,
      connection: dialBroker(this.#deps.network, this.#deps.image(), id),
      pings: undefined,
      roundsWithoutResponse: 0,
      roundsWithoutPing: 0,
      wasOverdue: false,
      owedRounds: 0,
      supportsPing: true,
      isWithoutController: false
    }))
  }

  #ping(broker: BrokerImage, { isOneWay = false, isOverdue = false } = {}): void {
    const { fenced, id } = broker
    const peer = this.#peerOf(broker)
    if (silentRounds(peer) === 0) peer.wasOverdue = isOverdue
    const hint = fenced ? this.#quorumHint() : {}
    // Every broker of a cluster whose voters have changed supports pings. A refusal then came from something else, such
    // as a proxy in front of the stopped broker, and the broker still needs the hint when it restarts.
    if (!peer.supportsPing && hint.quorum === undefined) return
    if (!fenced || peer.roundsWithoutResponse % FENCED_DIAL_ROUNDS === 0) peer.pings ??= this.#open(id, peer)
    // Ignore backpressure. The connection's keepalive closes a stalled stream long before the send buffer fills up.
    peer.pings?.send({ brokerId: this.#deps.brokerId, ...(isOneWay && { isOneWay }), ...hint })
    peer.roundsWithoutResponse++
    if (!isOneWay) peer.roundsWithoutPing++
    if (peer.owedRounds > 0) peer.owedRounds--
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
      message: ({ heldBytesMax, withoutController = false }) => {
        peer.heldBytesMax = heldBytesMax
        peer.roundsWithoutResponse = 0
        peer.isWithoutController = withoutController
        this.#update(id)
        this.#notify()
      },
      end: () => {
        pings.end()
      },
      close: (error) => {
        peer.pings = undefined
        if (!(error?.cause instanceof WeirError) || error.cause.code !== ErrorCode.UNSUPPORTED_VERSION) return
        peer.supportsPing = false
        this.#update(id)
        this.#notify()
      }
    })
    return pings
  }

  #update(id: number): void {
    const peer = this.#peers.get(id)
    const isDisconnected =
      peer?.supportsPing === true && silentRounds(peer) + Number(peer.wasOverdue) > SILENT_ROUNDS_MAX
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
    this.#hasChanged = true
  }

  #notify(): void {
    if (!this.#hasChanged) return
    this.#hasChanged = false
    this.#hooks?.onChange()
  }
}
