// Sends and receives Raft messages over one stream per peer, reconnecting when a stream is lost. Lost messages are
// harmless because Raft retransmits them. Snapshots are sent in chunks on the same stream.

import { LogThrottle } from '../src/base/log-throttle.ts'
import type { NodeRelease } from '../src/base/release.ts'
import type { Clock, Logger, MessageStream, Network, Peer } from '../src/ports.ts'
import type { RaftEnvelope, RaftHello, RaftMessage, RaftReceipt } from '../src/rpc/messages.ts'
import { methods } from '../src/rpc/protos.ts'
import { OWN_RELEASE, reportedRelease } from './node-releases.ts'
import { decodeMessage, encodeMessage, SnapshotAssembly } from './raft-codec.ts'
import type { Message } from './raft/types.ts'
import type { RecoveryGate } from './recovery-gate.ts'

const RECONNECT_MS = 30
/** The target size of the entries in one envelope, which is well below the maximum message size. */
const ENVELOPE_BYTES = 512 * 1024
const UNREACHABLE_LOG_MS = 30_000
/**
 * The minimum interval between log lines about connections that were rejected for the same reason. Without it, the log
 * would be flooded, because a rejected controller reconnects immediately.
 */
const REJECTION_LOG_MS = 10_000
const JOINED_RECOVERY = 'this controller has joined a recovered quorum'
const CHECK_CONTROLLERS = 'check the `controllers` setting'

export interface RaftTransportDependencies {
  readonly nodeId: number
  readonly clusterId: string
  readonly voters: readonly number[]
  readonly clock: Clock
  readonly network: Network
  readonly logger: Logger
  /** If omitted, the recovery epoch is always 0. */
  readonly recovery?: RecoveryGate
  /** True if the disk of `data.dir` is nearly full. The value is sent to the other controllers. */
  isNearlyFull(): boolean
  /** Returns the host:port of a controller, or an empty string if it is not known yet. */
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
}

/** The replies from which a leader learns a follower's store id and whether the follower may vote. */
const REPLICATION_REPLIES: ReadonlySet<Message['kind']> = new Set(['append-reply', 'heartbeat-reply', 'snapshot-reply'])

export class RaftTransport {
  readonly #deps: RaftTransportDependencies
  readonly #links = new Map<number, PeerLink>()
  readonly #unreachableLog = new LogThrottle<number>(UNREACHABLE_LOG_MS)
  readonly #lastContactMs = new Map<number, number>()
  readonly #nearlyFull = new Set<number>()
  readonly #releases = new Map<number, NodeRelease>()
  /** The open incoming streams. */
  readonly #accepted = new Set<MessageStream<RaftReceipt, RaftEnvelope>>()
  /**
   * The newest incoming stream from each controller. A stream is added once it has delivered a replication reply (see
   * `REPLICATION_REPLIES`).
   */
  readonly #following = new Map<number, MessageStream<RaftReceipt, RaftEnvelope>>()
  #lastRejection = { last: '', atMs: 0 }
  #closed = false

  constructor(deps: RaftTransportDependencies) {
    this.#deps = deps
    for (const to of deps.voters) {
      if (to === deps.nodeId) continue
      this.#links.set(to, {
        to,
        peer: undefined,
        stream: undefined,
        blocked: false,
        chunks: [],
        carriedSnapshot: false,
        retryAtMs: -1,
        nearlyFull: false,
        recoveryEpoch: 0
      })
    }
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
    return nodeId === this.#deps.nodeId ? OWN_RELEASE : this.#releases.get(nodeId)
  }

  send(messages: readonly Message[]): void {
    for (const link of this.#links.values()) {
      const own = messages.filter(({ to }) => to === link.to)
      if (own.length > 0) this.#sendOver(link, own)
    }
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
      if (!stream.send({ hello: null, messages: encoded, nearlyFull: link.nearlyFull })) link.blocked = true
    }
    if (snapshot === undefined) return
    link.chunks = encodeMessage(snapshot)
    link.carriedSnapshot = true
    sendChunks(link)
  }

  #openStream(link: PeerLink): PeerLink['stream'] {
    if (link.recoveryEpoch !== this.#recoveryEpoch) {
      link.stream?.destroy(JOINED_RECOVERY)
      link.stream = undefined
      link.recoveryEpoch = this.#recoveryEpoch
    }
    if (link.stream !== undefined || this.#closed) return link.stream
    const address = this.#deps.addressOf(link.to)
    if (address === '' || this.#deps.clock.monotonicMs() < link.retryAtMs) return undefined
    if (link.peer?.address !== address) {
      link.peer?.close()
      link.peer = this.#deps.network.dial(address)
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
    stream.send({ hello: this.#hello(link.to), messages: [], nearlyFull: this.#deps.isNearlyFull() })
    return stream
  }

  get #recoveryEpoch(): number {
    return this.#deps.recovery?.epoch ?? 0
  }

  #hello(to: number): RaftHello {
    const { nodeId, clusterId, recovery, voters } = this.#deps
    const recoveryEpoch = this.#recoveryEpoch
    return {
      from: nodeId,
      to,
      clusterId,
      votersHash: quorumName(voters, recoveryEpoch),
      ...OWN_RELEASE,
      ...(recoveryEpoch === 0 ? {} : { recoveryEpoch, canVote: recovery?.canVote === true })
    }
  }

  /** Accepts a stream that another controller has opened. */
  accept(stream: MessageStream<RaftReceipt, RaftEnvelope>): void {
    let from: number | undefined
    let recoveryEpoch = 0
    const assembly = new SnapshotAssembly()
    this.#accepted.add(stream)
    stream.handle({
      message: ({ hello, messages, nearlyFull }) => {
        if (from === undefined) {
          const problem = hello === null ? 'no hello' : this.#check(hello)
          if (hello === null || problem !== undefined) {
            this.#logRejection(hello?.from, problem ?? 'no hello')
            stream.destroy(problem ?? 'no hello')
            return
          }
          from = hello.from
          this.#releases.set(from, reportedRelease(hello))
          // After a power loss, the stream of the previous process can stay half-open.
          this.#following.delete(from)
          recoveryEpoch = hello.recoveryEpoch ?? 0
        }
        if (recoveryEpoch !== this.#recoveryEpoch) {
          stream.destroy(JOINED_RECOVERY)
          return
        }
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
        if (received.some(({ kind }) => REPLICATION_REPLIES.has(kind))) this.#following.set(from, stream)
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
    const { nodeId, clusterId, voters } = this.#deps
    if (hello.clusterId !== clusterId) {
      return `the connecting controller has cluster.id ${hello.clusterId}, expected ${clusterId}`
    }
    if (hello.to !== nodeId)
      return `the connecting controller expected node ${hello.to} but reached node ${nodeId}: ${CHECK_CONTROLLERS}`
    if (hello.votersHash !== quorumName(voters, hello.recoveryEpoch ?? 0)) {
      return `the connecting controller has a different list of controllers: ${CHECK_CONTROLLERS}`
    }
    return voters.includes(hello.from) ? this.#deps.recovery?.admit(hello) : `controller ${hello.from} is not a voter`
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
    for (const stream of this.#accepted) stream.end()
  }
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

/**
 * Returns a string that identifies the quorum. It includes the recovery epoch, so that older releases, which do not
 * support quorum recovery, reject a recovered peer.
 */
function quorumName(voters: readonly number[], recoveryEpoch: number): string {
  return recoveryEpoch === 0 ? votersHash(voters) : `${votersHash(voters)}@${recoveryEpoch}`
}

/** Returns the sorted voter ids as a string. Controllers that have the same voters get the same string. */
export function votersHash(voters: readonly number[]): string {
  return [...voters].sort((a, b) => a - b).join(',')
}
