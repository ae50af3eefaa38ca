// Decodes a listener's requests without blocking the event loop. A request that needs several steps is queued and
// advances by one step per slice. Queued requests are decoded one at a time, which bounds memory use.
// Later requests on the same connection are queued as well, so that handlers receive them in arrival order. Raft,
// replication and heartbeats use a separate queue, so that client requests cannot delay them.

import { noop } from '../base/async.ts'
import { Priority } from '../base/scheduler.ts'
import { TaskQueue } from '../base/task-queue.ts'
import type { Method, Steps } from '../ports.ts'
import { STEP_BYTES } from './codec.ts'
import { TIMERS } from './time.ts'

/** Receives the result of decoding a request. The callbacks must not throw. */
export interface DecodeEvents {
  decoded(request: unknown): void
  failed(error: unknown): void
}

const NODE_SERVICES = ['/weir.v1.Raft/', '/weir.v1.Replica/', '/weir.v1.BrokerLink/']

/** True for the methods that nodes call on each other, which must never wait for clients. */
export function isNodeMethod(path: string): boolean {
  return NODE_SERVICES.some((service) => path.startsWith(service))
}

/** Each open call has at most one queued request, so the listener's connection and stream limits bound the queue. */
export class DecodeQueue {
  readonly #nodes = new TaskQueue(TIMERS, Priority.node)
  readonly #clients = new TaskQueue(TIMERS)

  /**
   * Decodes a request and reports the result to `events`. Returns a function that cancels the decoding if the request
   * had to be queued. Usually, the request is decoded synchronously and the returned function does nothing.
   */
  decode(peer: string, method: Method<unknown, unknown>, bytes: Uint8Array, events: DecodeEvents): () => void {
    const lane = isNodeMethod(method.path) ? this.#nodes : this.#clients
    const steps = method.inSteps?.decodeRequest(bytes) ?? inOneStep(method, bytes)
    let first
    try {
      if (!lane.has(peer)) first = steps.next()
    } catch (error) {
      events.failed(error)
      return noop
    }
    if (first?.done === true) {
      events.decoded(first.value)
      return noop
    }
    return lane.add({
      key: peer,
      steps,
      weight: () => (bytes.length + 1) / STEP_BYTES,
      done: (request) => events.decoded(request),
      failed: (error) => events.failed(error)
    })
  }
}

function inOneStep(method: Method<unknown, unknown>, bytes: Uint8Array): Steps<unknown> {
  return { next: () => ({ done: true, value: method.decodeRequest(bytes) }) }
}
