// Decodes the requests of a listener. One that takes several steps waits here, and gets one step in each turn of the
// event loop. Such requests are decoded one after the other, which bounds their memory. Later requests of the same
// connection wait behind them, so handlers get the requests of a connection in the order of their arrival.
// Raft, replication and heartbeats have a lane of their own, so that no client's request delays them.

import { noop } from '../base/async.ts'
import type { Method, Steps } from '../ports.ts'
import { STEP_BYTES } from './codec.ts'
import { soon } from './time.ts'

/** Neither callback may throw. */
export interface DecodeEvents {
  decoded(request: unknown): void
  failed(error: unknown): void
}

interface Waiting {
  readonly peer: string
  readonly size: number
  readonly steps: Steps<unknown>
  readonly events: DecodeEvents
}

const NODE_SERVICES = ['/weir.v1.Raft/', '/weir.v1.Replica/', '/weir.v1.BrokerLink/']

/** Each open call has at most one request here, so the listener's limits on connections and streams bound the queue. */
export class DecodeQueue {
  readonly #nodes = new Lane()
  readonly #clients = new Lane()

  /** Calls one of `events`, usually before it returns. Returns `noop` then, or else a function that withdraws. */
  decode(peer: string, method: Method<unknown, unknown>, bytes: Uint8Array, events: DecodeEvents): () => void {
    const lane = NODE_SERVICES.some((service) => method.path.startsWith(service)) ? this.#nodes : this.#clients
    return lane.decode(peer, method, bytes, events)
  }
}

class Lane {
  readonly #waiting = new Set<Waiting>()
  readonly #countByPeer = new Map<string, number>()
  #isScheduled = false

  decode(peer: string, method: Method<unknown, unknown>, bytes: Uint8Array, events: DecodeEvents): () => void {
    const steps = method.inSteps?.decodeRequest(bytes) ?? inOneStep(method, bytes)
    const report = this.#waiting.size === 0 || !this.#countByPeer.has(peer) ? advance(steps, events) : undefined
    if (report !== undefined) {
      report()
      return noop
    }
    const waiting = { peer, steps, events, size: bytes.length }
    this.#waiting.add(waiting)
    this.#countByPeer.set(peer, (this.#countByPeer.get(peer) ?? 0) + 1)
    this.#schedule()
    return () => {
      this.#remove(waiting)
    }
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.size === 0) return
    this.#isScheduled = true
    soon(() => {
      this.#isScheduled = false
      this.#takeTurn()
      this.#schedule()
    })
  }

  #takeTurn(): void {
    let bytes = 0
    for (const waiting of this.#waiting) {
      const report = advance(waiting.steps, waiting.events)
      if (report === undefined) return
      this.#remove(waiting)
      report()
      bytes += waiting.size + 1
      if (bytes > STEP_BYTES) return
    }
  }

  #remove(waiting: Waiting): void {
    if (!this.#waiting.delete(waiting)) return
    const count = this.#countByPeer.get(waiting.peer)! - 1
    if (count === 0) this.#countByPeer.delete(waiting.peer)
    else this.#countByPeer.set(waiting.peer, count)
  }
}

function inOneStep(method: Method<unknown, unknown>, bytes: Uint8Array): Steps<unknown> {
  return { next: () => ({ done: true, value: method.decodeRequest(bytes) }) }
}

/** Runs one step. After the last one, returns a function that reports the outcome to `events`. */
function advance(steps: Steps<unknown>, events: DecodeEvents): (() => void) | undefined {
  try {
    const step = steps.next()
    return step.done === true
      ? () => {
          events.decoded(step.value)
        }
      : undefined
  } catch (error) {
    return () => {
      events.failed(error)
    }
  }
}
