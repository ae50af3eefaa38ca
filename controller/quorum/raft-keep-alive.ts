// Sends Raft heartbeats from inside long synchronous work, when timers cannot fire. Fencing a broker with many
// partitions can take longer than the election timeout. Without these heartbeats, each new leader would start that
// work, be deposed before finishing it, and lose its proposal.

import type { Clock } from '../../src/lib/ports.ts'
import type { RaftNode } from '../raft/node.ts'
import { plainMessage, type Message } from '../raft/types.ts'

/** The number of `step` calls between two reads of the clock. */
const STEPS = 128

export interface RaftKeepAliveDependencies {
  readonly nodeId: number
  readonly clock: Clock
  readonly heartbeatIntervalMs: number
  raft(): Pick<RaftNode, 'role' | 'term' | 'membership'>
  /** Returns the term that is on disk. */
  durableTerm(): number
  send(messages: readonly Message[]): void
}

export class RaftKeepAlive {
  readonly #deps: RaftKeepAliveDependencies
  #steps = 0
  #sentMs = -Infinity
  #lastReply: Message | undefined

  constructor(deps: RaftKeepAliveDependencies) {
    this.#deps = deps
  }

  /** Must be called with every message that the Raft core sends. */
  sent(messages: readonly Message[]): void {
    this.#lastReply = messages.findLast(({ kind }) => kind === 'heartbeat-reply') ?? this.#lastReply
  }

  /** Sends keep-alive messages if they are due. Call it once per iteration of a long loop. */
  step(): void {
    if (++this.#steps % STEPS !== 0) return
    const nowMs = this.#deps.clock.monotonicMs()
    if (nowMs - this.#sentMs < this.#deps.heartbeatIntervalMs) return
    this.#sentMs = nowMs
    this.#deps.send(this.#messages())
  }

  /**
   * Returns the keep-alive messages, which change no Raft state. A leader sends heartbeats without a commit index or
   * ReadIndex round, and a follower repeats its last reply.
   */
  #messages(): readonly Message[] {
    const { nodeId } = this.#deps
    const { membership, role, term } = this.#deps.raft()
    if (role !== 'leader') return this.#lastReply?.term === term ? [this.#lastReply] : []
    // A sole voter is elected before its term is durable, and must not reveal that term yet. See `RaftNode.ready`.
    if (term > this.#deps.durableTerm()) return []
    return membership.members
      .filter(({ id }) => id !== nodeId)
      .map(({ id }) => plainMessage('heartbeat', nodeId, id, term, {}))
  }
}
