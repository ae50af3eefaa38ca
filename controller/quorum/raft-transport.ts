// Sends and receives Raft messages over one stream per peer, reconnecting when a stream is lost. Lost messages are
// harmless because Raft retransmits them. Snapshots are sent in chunks on the same stream.

import { noop } from '../../src/lib/base/async.ts'
import { LogThrottle } from '../../src/lib/base/log-throttle.ts'
import type { NodeRelease } from '../../src/lib/base/release.ts'
import { OWN_RELEASE } from '../../src/lib/metadata/feature-level.ts'
import type { Clock, Logger, MessageStream, Network, Peer } from '../../src/lib/ports.ts'
import type { RaftEnvelope, RaftHello, RaftMessage, RaftReceipt } from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { dialNode, nodeName } from '../../src/lib/rpc/recipient.ts'
import { reportedRelease } from '../node-releases.ts'
import { decodeMessage, encodeMessage, SnapshotAssembly } from './raft-codec.ts'
import { checkHello, createHello, type HandshakeDependencies } from './raft-handshake.ts'
import type { Message } from '../raft/types.ts'
import type { Timekeeper } from '../time/timekeeper.ts'

const RECONNECT_MS = 30
/** The target size of the entries in one envelope, which is well below the maximum message size. */
const ENVELOPE_BYTES = 512 * 1024
const UNREACHABLE_LOG_MS = 30_000
/**
 * The minimum interval between log lines about connections that were rejected for the same reason. Without it, the log
 * would be flooded, because a rejected controller reconnects immediately.
 */
const REJECTION_LOG_MS = 10_000
/** A peer that has been silent for longer than this may be running another release. It exceeds any heartbeat interval. */
const RELEASE_VALID_MS = 15_000
const JOINED_RECOVERY = 'this controller has joined a recovered quorum'
/** The minimum interval between two announcements of a recovery, and so the time that each has to arrive. */
const ANNOUNCEMENT_MS = 1_000
/** The limit on controllers that this node keeps state for. Members are accepted regardless. */
const PEERS_MAX = 64
/** How long the connection to a controller that is not a member is kept after its last use. */
const FORGET_AFTER_MS = 10_000

export interface RaftTransportDependencies extends HandshakeDependencies {
  readonly clock: Clock
  readonly network: Network
  readonly logger: Logger
  /** True if the disk of `data.dir` is nearly full. The value is sent to the other controllers. */
  isNearlyFull(): boolean
  readonly timekeeper?: Pick<Timekeeper, 'receiveFromController' | 'stamp'>
  /** Returns the host:port of a member, or an empty string for any other controller. */
  addressOf(nodeId: number): string
  receive(messages: readonly Message[]): void
  unreachable(nodeId: number): void
  /** Called when the stream from controller `nodeId` is lost, which suggests that the controller has failed. */
  connectionLost(nodeId: number): void
  snapshotSent(nodeId: number, ok: boolean): void
}

interface PeerLink {
  readonly to: number
  peer: Peer | undefined
  stream: MessageStream<RaftEnvelope, RaftReceipt> | undefined
  /** True while the stream's buffer is full. New messages are dropped until it drains. */
  blocked: boolean
  /** The snapshot chunks that remain to be sent. Heartbeats are interleaved with them. */
  chunks: RaftMessage[]
  /** True if a snapshot was sent on this stream. If the stream is lost, the snapshot may not have arrived. */
  carriedSnapshot: boolean
  /** The earliest time for the next connection attempt, in monotonic milliseconds. */
  retryAtMs: number
  /** The `nearlyFull` flag that was sent in the last envelope. */
  nearlyFull: boolean
  /** The recovery epoch that was sent in this stream's hello message. */
  recoveryEpoch: number
  /** The time of the last attempt to send, in monotonic milliseconds. */
  usedMs: number
}

/** The replies from which a leader learns a follower's store id and whether the follower may vote. */
const REPLICATION_REPLIES: ReadonlySet<Message['kind']> = new Set(['append-reply', 'heartbeat-reply', 'snapshot-reply'])

export class RaftTransport {
  readonly #deps: RaftTransportDependencies
  readonly #links = new Map<number, PeerLink>()
  readonly #unreachableLog = new LogThrottle<number>(UNREACHABLE_LOG_MS)
  readonly #lastContactMs = new Map<number, number>()
  readonly #nearlyFull = new Set<number>()
  /** The latest accepted hello of each controller. */
  readonly #hellos = new Map<number, RaftHello>()
  /** The open incoming streams. */
  readonly #accepted = new Set<MessageStream<RaftReceipt, RaftEnvelope>>()
  /**
   * The newest incoming stream from each controller. A stream is added once it has delivered a replication reply (see
   * `REPLICATION_REPLIES`).
   */
  readonly #following = new Map<number, MessageStream<RaftReceipt, RaftEnvelope>>()
  #lastRejection = { last: '', atMs: 0 }
  #announcement: { readonly peer?: Peer; readonly atMs: number } = { atMs: -Infinity }
  #checkedPeersMs = -Infinity
  /** This node's last address as a member. A leader that removes itself still needs replies. */
  #ownAddress = ''
  #closed = false

  constructor(deps: RaftTransportDependencies) {
    this.#deps = deps
  }

  /**
   * Returns the host:port of a controller, or an empty string if it is unknown. The address from a controller's hello
   * is used if that controller is unknown here, or if it has a newer membership.
   */
  addressOf(nodeId: number): string {
    const known = this.#deps.addressOf(nodeId)
    const { address = '', membershipIndex = 0 } = this.#hellos.get(nodeId) ?? {}
    const isNewer = membershipIndex > this.#deps.raft().membership.index
    if (address !== '' && (known === '' || isNewer)) return address
    return known === '' ? (this.#links.get(nodeId)?.peer?.address ?? '') : known
  }

  /** Returns the time of the last message from a controller, in monotonic milliseconds. */
  lastContactMs(nodeId: number): number | undefined {
    return this.#lastContactMs.get(nodeId)
  }

  /**
   * True if controller `nodeId` has replied to a replication message on a stream that is still open. While this is
   * false, the leader cannot trust the replication progress that it has recorded for that controller. The controller
   * may have restarted with an empty data directory.
   */
  isFollowing(nodeId: number): boolean {
    return this.#following.has(nodeId)
  }

  /** True if the last message from a controller reported a nearly full disk. */
  isNearlyFull(nodeId: number): boolean {
    return nodeId === this.#deps.nodeId ? this.#deps.isNearlyFull() : this.#nearlyFull.has(nodeId)
  }

  /** Returns the release that a controller reported when it last connected, or undefined if it has not connected. */
  releaseOf(nodeId: number): NodeRelease | undefined {
    const hello = this.#hellos.get(nodeId)
    return nodeId === this.#deps.nodeId ? OWN_RELEASE : hello && reportedRelease(hello)
  }

  /** Like `releaseOf`, but returns undefined for a peer that is down or is not replicating from this controller. */
  runningRelease(nodeId: number): NodeRelease | undefined {
    const silentMs = this.#deps.clock.monotonicMs() - (this.lastContactMs(nodeId) ?? -Infinity)
    const isUp = nodeId === this.#deps.nodeId || (this.isFollowing(nodeId) && silentMs <= RELEASE_VALID_MS)
    return isUp ? this.releaseOf(nodeId) : undefined
  }

  send(messages: readonly Message[]): void {
    this.#ownAddress = this.#deps.addressOf(this.#deps.nodeId) || this.#ownAddress
    for (const id of [...new Set(messages.map(({ to }) => to))].sort((a, b) => a - b)) {
      this.#sendOver(
        this.#linkTo(id),
        messages.filter(({ to }) => to === id)
      )
    }
    this.#forgetFormerPeers()
  }

  #linkTo(to: number): PeerLink {
    const link = this.#links.get(to) ?? {
      to,
      peer: undefined,
      stream: undefined,
      blocked: false,
      chunks: [],
      carriedSnapshot: false,
      retryAtMs: -1,
      nearlyFull: false,
      recoveryEpoch: 0,
      usedMs: 0
    }
    link.usedMs = this.#deps.clock.monotonicMs()
    this.#links.set(to, link)
    return link
  }

  #sendOver(link: PeerLink, messages: readonly Message[]): void {
    const stream = this.#openStream(link)
    const snapshot = messages.findLast(({ kind }) => kind === 'snapshot')
    if (stream === undefined || (link.blocked && link.chunks.length === 0)) {
      this.#deps.unreachable(link.to)
      if (snapshot !== undefined) this.#deps.snapshotSent(link.to, false)
      return
    }
    link.nearlyFull = this.#deps.isNearlyFull()
    for (const encoded of envelopes(messages.filter(({ kind }) => kind !== 'snapshot'))) {
      const envelope = { hello: null, messages: encoded, nearlyFull: link.nearlyFull, ...this.#deps.timekeeper?.stamp }
      if (!stream.send(envelope)) link.blocked = true
    }
    if (snapshot === undefined) return
    link.chunks = encodeMessage(snapshot)
    link.carriedSnapshot = true
    sendChunks(link)
  }

  #openStream(link: PeerLink): PeerLink['stream'] {
    if (link.recoveryEpoch !== this.#recoveryEpoch) {
      closeStream(link, JOINED_RECOVERY)
      link.recoveryEpoch = this.#recoveryEpoch
    }
    const address = this.addressOf(link.to)
    if (link.peer?.address !== address) closeStream(link, 'the address of the controller has changed')
    if (link.stream !== undefined || this.#closed) return link.stream
    if (address === '' || this.#deps.clock.monotonicMs() < link.retryAtMs) return undefined
    if (link.peer?.address !== address) {
      link.peer?.close()
      link.peer = this.#dial(link.to, address)
    }
    const stream = link.peer.open(methods.raft.exchange)
    link.stream = stream
    link.blocked = false
    link.chunks = []
    link.carriedSnapshot = false
    stream.handle({
      message: () => {
        /* Receipts carry no information. */
      },
      drain: () => {
        if (link.stream !== stream) return
        link.blocked = false
        sendChunks(link)
      },
      end: () => {
        stream.end()
      },
      close: (error) => {
        if (link.stream !== stream) return
        link.stream = undefined
        link.retryAtMs = this.#deps.clock.monotonicMs() + RECONNECT_MS
        link.chunks = []
        if (this.#closed) return
        if (error !== undefined && this.#unreachableLog.allows(link.to, this.#deps.clock.monotonicMs())) {
          this.#deps.logger.warn('cannot reach controller, retrying', { peer: link.to, address, error: error.message })
        }
        this.#deps.unreachable(link.to)
        if (link.carriedSnapshot) this.#deps.snapshotSent(link.to, false)
      }
    })
    const hello = createHello(this.#deps, link.to, this.#ownAddress)
    stream.send({ hello, messages: [], nearlyFull: this.#deps.isNearlyFull() })
    return stream
  }

  #dial(id: number, address: string): Peer {
    const { clusterId, network } = this.#deps
    return dialNode(network, address, { clusterId, node: nodeName('controller', id) })
  }

  get #recoveryEpoch(): number {
    return this.#deps.recovery?.epoch ?? 0
  }

  /** Accepts a stream that another controller has opened. */
  accept(stream: MessageStream<RaftReceipt, RaftEnvelope>): void {
    let from: number | undefined
    let accepted: RaftHello
    const assembly = new SnapshotAssembly()
    this.#accepted.add(stream)
    stream.handle({
      message: ({ clock, hello, messages, nearlyFull, time }) => {
        if (from === undefined) {
          const problem = hello === null ? 'no hello' : this.#check(hello)
          if (hello === null || problem !== undefined) {
            this.#logRejection(hello?.from, problem ?? 'no hello')
            stream.destroy(problem ?? 'no hello')
            if (hello !== null) this.#announceRecovery(hello)
            return
          }
          from = hello.from
          accepted = hello
          this.#hellos.set(from, hello)
          // After a power loss, the stream of the previous process can stay half-open.
          this.#following.delete(from)
        }
        if ((accepted.recoveryEpoch ?? 0) !== this.#recoveryEpoch) {
          stream.destroy(JOINED_RECOVERY)
          return
        }
        if (!this.#hellos.has(from)) this.#hellos.set(from, accepted)
        this.#lastContactMs.set(from, this.#deps.clock.monotonicMs())
        if (nearlyFull) this.#nearlyFull.add(from)
        else this.#nearlyFull.delete(from)
        const sender = from
        const received = messages
          .filter((one) => one.from === sender)
          .map((one) => decodeMessage(one, assembly))
          .filter((message) => message !== undefined)
          .filter((message) => this.#deps.recovery?.passes(message) ?? true)
        if (received.length > 0) this.#deps.receive(received)
        const isReply = received.some(({ kind }) => REPLICATION_REPLIES.has(kind))
        if (isReply) this.#following.set(from, stream)
        // A reply without a clock comes from release 0.5. Handshakes and snapshot chunks never have one.
        if (clock || isReply) this.#deps.timekeeper?.receiveFromController(from, clock ?? undefined, time ?? undefined)
      },
      end: () => {
        stream.end()
      },
      close: (error) => {
        this.#accepted.delete(stream)
        if (from !== undefined && this.#following.get(from) === stream) this.#following.delete(from)
        if (error !== undefined && from !== undefined && !this.#closed) this.#deps.connectionLost(from)
      }
    })
  }

  #check(hello: RaftHello): string | undefined {
    this.#forgetFormerPeers()
    const isExtra = !this.#isMember(hello.from) && !this.#lastContactMs.has(hello.from)
    if (isExtra && this.#lastContactMs.size >= PEERS_MAX) return `more than ${PEERS_MAX} controllers are connected`
    return checkHello(this.#deps, hello)
  }

  /**
   * Sends a hello to a controller that predates a quorum recovery, which makes it exit (see recovery-gate.ts). Nothing
   * else contacts it unless it is a member. A sole member stays silent, as it may have been recovered by mistake.
   */
  #announceRecovery({ address = '', clusterId, from, recoveryEpoch = 0 }: RaftHello): void {
    const { members } = this.#deps.raft().membership
    if (clusterId !== this.#deps.clusterId || recoveryEpoch >= this.#recoveryEpoch || members.length < 2) return
    if (this.#closed || address === '' || members.some((member) => member.address === address)) return
    const nowMs = this.#deps.clock.monotonicMs()
    if (nowMs < this.#announcement.atMs + ANNOUNCEMENT_MS) return
    this.#announcement.peer?.close()
    const peer = this.#dial(from, address)
    this.#announcement = { peer, atMs: nowMs }
    const stream = peer.open(methods.raft.exchange)
    stream.handle({ message: noop, close: noop })
    stream.send({ hello: createHello(this.#deps, from, this.#ownAddress), messages: [], nearlyFull: false })
    stream.end()
  }

  #isMember(nodeId: number): boolean {
    return this.#deps.raft().membership.members.some(({ id }) => id === nodeId)
  }

  /** Drops the connection and state of each controller that is not a member and has been idle for a while. */
  #forgetFormerPeers(): void {
    const nowMs = this.#deps.clock.monotonicMs()
    if (nowMs - this.#checkedPeersMs < FORGET_AFTER_MS) return
    this.#checkedPeersMs = nowMs
    for (const id of new Set([...this.#links.keys(), ...this.#lastContactMs.keys()])) {
      const link = this.#links.get(id)
      const activeMs = Math.max(link?.usedMs ?? -Infinity, this.#lastContactMs.get(id) ?? -Infinity)
      if (this.#isMember(id) || nowMs - activeMs < FORGET_AFTER_MS) continue
      if (link !== undefined) closeStream(link, 'the controller is not a member')
      link?.peer?.close()
      for (const byId of [this.#links, this.#lastContactMs, this.#hellos, this.#nearlyFull]) byId.delete(id)
    }
  }

  #logRejection(from: number | undefined, reason: string): void {
    const nowMs = this.#deps.clock.monotonicMs()
    const { last } = this.#lastRejection
    if (last === reason && nowMs - this.#lastRejection.atMs < REJECTION_LOG_MS) return
    this.#lastRejection = { last: reason, atMs: nowMs }
    this.#deps.logger.error('rejected connection from controller', { from, reason })
  }

  close(): void {
    this.#closed = true
    for (const link of this.#links.values()) {
      link.stream?.destroy('controller is shutting down')
      link.peer?.close()
    }
    this.#announcement.peer?.close()
    for (const stream of this.#accepted) stream.end()
  }
}

function closeStream(link: PeerLink, reason: string): void {
  const { stream } = link
  link.stream = undefined
  stream?.destroy(reason)
}

/** Sends snapshot chunks, one per envelope, until the stream's buffer is full. */
function sendChunks(link: PeerLink): void {
  while (!link.blocked && link.chunks.length > 0) {
    const chunk = link.chunks.shift()!
    if (link.stream?.send({ hello: null, messages: [chunk], nearlyFull: link.nearlyFull }) !== true) link.blocked = true
  }
}

/** Encodes messages and groups them into envelopes of about ENVELOPE_BYTES. */
function envelopes(messages: readonly Message[]): readonly RaftMessage[][] {
  const all: RaftMessage[][] = []
  let remainingBytes = 0
  for (const message of messages) {
    let bytes = 0
    for (const { data } of message.entries) bytes += data.length
    if (all.length === 0 || remainingBytes < bytes) {
      all.push([])
      remainingBytes = ENVELOPE_BYTES
    }
    all.at(-1)!.push(...encodeMessage(message))
    remainingBytes -= bytes
  }
  return all
}
