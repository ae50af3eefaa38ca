// Heartbeats from within long work, while timers cannot fire. To fence a broker of many partitions may take longer than
// the election timeout: without them each new leader would try it, be deposed meanwhile, and lose its proposal.

import type { Clock } from '../src/ports.ts'
import type { RaftNode } from './raft/node.ts'
import { plainMessage, type Message } from './raft/types.ts'

/** Calls between two looks at the clock. */
const STEPS = 128

export interface RaftKeepAliveDependencies {
  readonly nodeId: number
  readonly voters: readonly number[]
  readonly clock: Clock
  readonly heartbeatIntervalMs: number
  raft(): Pick<RaftNode, 'role' | 'term'>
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

  /** Must be told all that the Raft core sends. */
  sent(messages: readonly Message[]): void {
    this.#lastReply = messages.findLast(({ kind }) => kind === 'heartbeat-reply') ?? this.#lastReply
  }

  /** Call it for each item of a long loop. */
  step(): void {
    if (++this.#steps % STEPS !== 0) return
    const nowMs = this.#deps.clock.monotonicMs()
    if (nowMs - this.#sentMs < this.#deps.heartbeatIntervalMs) return
    this.#sentMs = nowMs
    this.#deps.send(this.#messages())
  }

  /** They tell nothing new: the heartbeat commits nothing and confirms no read, and the reply is a duplicate. */
  #messages(): readonly Message[] {
    const { nodeId, voters } = this.#deps
    const { role, term } = this.#deps.raft()
    if (role !== 'leader') return this.#lastReply?.term === term ? [this.#lastReply] : []
    return voters.filter((id) => id !== nodeId).map((id) => plainMessage('heartbeat', nodeId, id, term, {}))
  }
}
