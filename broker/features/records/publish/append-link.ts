// The stream on which an entry broker forwards published batches to one leader. All calls and users share it.

import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../../src/lib/base/principal.ts'
import type { MessageStream, NetworkError } from '../../../../src/lib/ports.ts'
import type { AppendPublishedRequest, AppendPublishedResponse } from '../../../../src/lib/rpc/messages.ts'
import { sizeOf, type LeaderAppend } from './leader-append.ts'

interface Forwarded {
  readonly request: AppendPublishedRequest
  /** Receives the leader's response, or the reason why there will be none. */
  readonly done: (response: AppendPublishedResponse | Fault) => void
}

export class AppendLink {
  readonly #leader: number
  readonly #stream: MessageStream<AppendPublishedRequest, AppendPublishedResponse>
  /** The memory budget of the calls bounds these collections. */
  readonly #pending = new Map<number, Forwarded>()
  readonly #unsent = new Set<AppendPublishedRequest>()
  #nextId = 1
  #isBlocked = false

  constructor(
    leader: number,
    stream: MessageStream<AppendPublishedRequest, AppendPublishedResponse>,
    onClose: () => void
  ) {
    this.#leader = leader
    this.#stream = stream
    stream.handle({
      message: (response) => this.#pending.get(response.id)?.done(response),
      drain: () => {
        this.#isBlocked = false
        this.#flush()
      },
      end: () => stream.end(),
      close: (error) => {
        onClose()
        this.#failAll(error)
      }
    })
  }

  /** Returns a function that forgets the append. It must be called after `done`, or to abandon the append. */
  forward({ host, name, type }: Principal, append: LeaderAppend, done: Forwarded['done']): () => void {
    const { fencingId, partitions, timeoutMs, tokenIssuedMs, topic, topicId } = append
    const id = this.#nextId++
    const request = {
      id,
      principalType: type,
      principalName: name,
      host,
      topic,
      topicId,
      timeoutMs,
      tokenIssuedMs,
      fencingId,
      partitions
    }
    this.#pending.set(id, { request, done })
    this.#unsent.add(request)
    this.#flush()
    return () => {
      this.#pending.delete(id)
      this.#unsent.delete(request)
    }
  }

  #flush(): void {
    for (const request of this.#unsent) {
      if (this.#isBlocked) return
      this.#unsent.delete(request)
      this.#isBlocked = !this.#stream.send(request)
    }
  }

  #failAll(error: NetworkError | undefined): void {
    const message = `forwarding to broker ${this.#leader} failed: ${error?.message ?? 'it closed the stream'}`
    const pending = [...this.#pending.values()]
    if (error?.code === 'OVERSIZE') {
      // Retrying the largest request would close the stream for all other calls again.
      pending.sort((a, b) => sizeOf(a.request.partitions) - sizeOf(b.request.partitions))
      pending.pop()?.done(fault('MESSAGE_TOO_LARGE', message))
    }
    for (const { done } of pending) done(fault('NETWORK_EXCEPTION', message))
  }
}
