// Sends and receives Raft messages: one stream to each other voter, opened again after a loss. Lost messages do no
// harm, since Raft sends them again. A snapshot is sent in chunks on the same stream.

import { LogThrottle } from '../src/base/log-throttle.ts'
import type { Clock, Logger, MessageStream, Network, Peer } from '../src/ports.ts'
import type { RaftEnvelope, RaftHello, RaftMessage, RaftReceipt } from '../src/rpc/messages.ts'
import { methods } from '../src/rpc/protos.ts'
import { decodeMessage, encodeMessage, SnapshotAssembly } from './raft-codec.ts'
import type { Message } from './raft/types.ts'
import type { RecoveryGate } from './recovery-gate.ts'

const RECONNECT_MS = 30
/** Bytes of entries after which an envelope is closed, far below the largest message allowed. */
const ENVELOPE_BYTES = 512 * 1024
const UNREACHABLE_LOG_MS = 30_000
/** Minimum time between two log lines about the same reason, as a refused controller reconnects at once. */
const REFUSAL_LOG_MS = 10_000
const JOINED_RECOVERY = 'this controller has joined a recovered quorum'

export interface RaftTransportDependencies {
  readonly nodeId: number
  readonly clusterId: string
  readonly voters: readonly number[]
  readonly clock: Clock
  readonly network: Network
  readonly logger: Logger
  /** Default: a quorum that is never recovered. */
  readonly recovery?: RecoveryGate
  /** Told to the other controllers: the volume of data.dir is nearly full. */
  isNearlyFull(): boolean
  /** host:port of a controller; empty = not known yet. */
  addressOf(nodeId: number): string
  receive(messages: readonly Message[]): void
  unreachable(nodeId: number): void
  /** The stream from controller `nodeId` to this one broke, so that controller may have died. */
  connectionLost(nodeId: number): void
  snapshotSent(nodeId: number, ok: boolean): void
}

interface Link {
  readonly to: number
  peer: Peer | undefined
  stream: MessageStream<RaftEnvelope, RaftReceipt> | undefined
  /** The stream's buffer is full. New messages are dropped until it has drained. */
  blocked: boolean
  /** Chunks of a snapshot that are still to be sent. Heartbeats are sent between them. */
  chunks: RaftMessage[]
  /** A snapshot was sent on this stream. If the stream breaks, it may not have arrived. */
  carriedSnapshot: boolean
  /** Time of the next attempt to connect, monotonic ms. */
  retryAtMs: number
  /** What the last envelope says of this controller's volume. */
  nearlyFull: boolean
  /** What the hello of this stream says. */
  recoveryEpoch: number
}

export class RaftTransport {
  readonly #deps: RaftTransportDependencies
  readonly #links = new Map<number, Link>()
  readonly #unreachableLog = new LogThrottle<number>(UNREACHABLE_LOG_MS)
  readonly #lastHeardMs = new Map<number, number>()
  readonly #nearlyFull = new Set<number>()
  /** Streams that other controllers opened to this one, with the sender's id once its hello was accepted. */
  readonly #accepted = new Map<MessageStream<RaftReceipt, RaftEnvelope>, number | undefined>()
  #refusal = { last: '', atMs: 0 }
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

  /** When a controller was last heard, monotonic ms. */
  lastHeardMs(nodeId: number): number | undefined {
    return this.#lastHeardMs.get(nodeId)
  }

  /** Whether a controller has an open stream to this one. */
  isConnected(nodeId: number): boolean {
    return [...this.#accepted.values()].includes(nodeId)
  }

  /** Whether the volume of a controller was nearly full when that one was last heard. */
  isNearlyFull(nodeId: number): boolean {
    return nodeId === this.#deps.nodeId ? this.#deps.isNearlyFull() : this.#nearlyFull.has(nodeId)
  }

  send(messages: readonly Message[]): void {
    for (const link of this.#links.values()) {
      const own = messages.filter(({ to }) => to === link.to)
      if (own.length > 0) this.#sendOver(link, own)
    }
  }

  #sendOver(link: Link, messages: readonly Message[]): void {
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

  #openStream(link: Link): Link['stream'] {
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
        /* receipts say nothing */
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
      ...(recoveryEpoch === 0 ? {} : { recoveryEpoch, canVote: recovery?.canVote === true })
    }
  }

  /** Takes the stream that another controller opened. */
  accept(stream: MessageStream<RaftReceipt, RaftEnvelope>): void {
    let from: number | undefined
    let recoveryEpoch = 0
    const assembly = new SnapshotAssembly()
    this.#accepted.set(stream, undefined)
    stream.handle({
      message: ({ hello, messages, nearlyFull }) => {
        if (from === undefined) {
          const wrong = hello === null ? 'no hello' : this.#check(hello)
          if (hello === null || wrong !== undefined) {
            this.#logRefusal(hello?.from, wrong ?? 'no hello')
            stream.destroy(wrong ?? 'no hello')
            return
          }
          from = hello.from
          this.#accepted.set(stream, from)
          recoveryEpoch = hello.recoveryEpoch ?? 0
        }
        if (recoveryEpoch !== this.#recoveryEpoch) {
          stream.destroy(JOINED_RECOVERY)
          return
        }
        this.#lastHeardMs.set(from, this.#deps.clock.monotonicMs())
        if (nearlyFull) this.#nearlyFull.add(from)
        else this.#nearlyFull.delete(from)
        const sender = from
        const received = messages
          .filter((one) => one.from === sender)
          .map((one) => decodeMessage(one, assembly))
          .filter((message) => message !== undefined)
          .filter((message) => this.#deps.recovery?.passes(message) ?? true)
        if (received.length > 0) this.#deps.receive(received)
      },
      end: () => {
        stream.end()
      },
      close: (error) => {
        this.#accepted.delete(stream)
        if (error !== undefined && from !== undefined && !this.#closed) this.#deps.connectionLost(from)
      }
    })
  }

  #check(hello: RaftHello): string | undefined {
    const { nodeId, clusterId, voters } = this.#deps
    if (hello.clusterId !== clusterId) return `cluster.id ${hello.clusterId} is not ${clusterId}`
    if (hello.to !== nodeId) return `looks for controller ${hello.to}, this is ${nodeId}: check controllers=`
    if (hello.votersHash !== quorumName(voters, hello.recoveryEpoch ?? 0)) {
      return 'its list of controllers differs from ours: check controllers='
    }
    return voters.includes(hello.from) ? this.#deps.recovery?.admit(hello) : `controller ${hello.from} is no voter`
  }

  #logRefusal(from: number | undefined, reason: string): void {
    const nowMs = this.#deps.clock.monotonicMs()
    const { last } = this.#refusal
    if (last === reason && nowMs - this.#refusal.atMs < REFUSAL_LOG_MS) return
    this.#refusal = { last: reason, atMs: nowMs }
    this.#deps.logger.error('controller refused', { from, reason })
  }

  close(): void {
    this.#closed = true
    for (const link of this.#links.values()) {
      link.stream?.destroy('controller stops')
      link.peer?.close()
    }
    for (const stream of this.#accepted.keys()) stream.end()
  }
}

/** Sends chunks of the snapshot until the stream's buffer is full, one in each envelope. */
function sendChunks(link: Link): void {
  while (!link.blocked && link.chunks.length > 0) {
    const chunk = link.chunks.shift()!
    if (link.stream?.send({ hello: null, messages: [chunk], nearlyFull: link.nearlyFull }) !== true) link.blocked = true
  }
}

/** The messages of each envelope. */
function envelopes(messages: readonly Message[]): readonly RaftMessage[][] {
  const all: RaftMessage[][] = []
  let room = 0
  for (const message of messages) {
    let bytes = 0
    for (const { data } of message.entries) bytes += data.length
    if (all.length === 0 || room < bytes) {
      all.push([])
      room = ENVELOPE_BYTES
    }
    all.at(-1)!.push(...encodeMessage(message))
    room -= bytes
  }
  return all
}

/** Has the recovery epoch in it, so that releases that know nothing of recoveries refuse a recovered controller. */
function quorumName(voters: readonly number[], recoveryEpoch: number): string {
  return recoveryEpoch === 0 ? votersHash(voters) : `${votersHash(voters)}@${recoveryEpoch}`
}

/** Equal on two controllers if their sets of voters are equal: the sorted ids. */
export function votersHash(voters: readonly number[]): string {
  return [...voters].sort((a, b) => a - b).join(',')
}
