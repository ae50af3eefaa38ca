// Restricts inter-node services to cluster nodes. When certificates are required, only a node may call them, and the
// sender id in a request must match the caller's certificate.

import { noop } from '../base/async.ts'
import { weirError } from '../base/error-code.ts'
import type { Caller, Handler, MessageStream } from '../ports.ts'

type NodeKind = 'broker' | 'controller'
/** Returns the id of the node that claims to have sent the request, or undefined if the request has no node id. */
type SenderOf<Req> = (request: Req) => number | undefined

/** Wraps `handlers` so that only nodes of the given `kind` can call them. */
export function forNodesOnly<Req>(
  kind: NodeKind,
  senderOf: SenderOf<Req>,
  handlers: readonly Handler[]
): readonly Handler[] {
  /** Returns the reason for rejecting a caller, if any. Without a request, only the kind of node is checked. */
  const fault = (request: Req | undefined, { node }: Caller): string | undefined => {
    if (node === undefined) return undefined
    const sender = request === undefined ? undefined : senderOf(request)
    const isAllowed = sender === undefined ? node.startsWith(`${kind}-`) : node === `${kind}-${sender}`
    if (isAllowed) return undefined
    const expected = sender === undefined ? `a ${kind}` : `${kind} ${sender}`
    const actual = node === '' ? 'not a node of this cluster' : node
    return `expected the certificate of ${expected}, but the caller is ${actual}`
  }
  const authenticate = (caller: Caller): Promise<void> => {
    const reason = fault(undefined, caller)
    return reason === undefined ? Promise.resolve() : Promise.reject(weirError('CLUSTER_AUTHORIZATION_FAILED', reason))
  }
  return handlers.map((handler): Handler => {
    if (handler.kind === 'stream') {
      return {
        ...handler,
        run: (stream: MessageStream<never, never>, caller: Caller) => {
          const reason = fault(undefined, caller)
          if (reason !== undefined) return rejectUnread(stream, reason)
          handler.run(caller.node === undefined ? stream : checked(stream, (message) => fault(message, caller)), caller)
        }
      }
    }
    return {
      ...handler,
      authenticate,
      run: async (request: never, caller: Caller) => {
        const reason = fault(request, caller)
        if (reason !== undefined) throw weirError('CLUSTER_AUTHORIZATION_FAILED', reason)
        return handler.run(request, caller)
      }
    }
  })
}

function rejectUnread(stream: MessageStream<never, never>, reason: string): void {
  stream.pause()
  stream.handle({ message: noop, close: noop })
  stream.destroy(reason)
}

/** Wraps `stream` so that it is destroyed at the first message for which `fault` returns an error. */
function checked<Out, In>(
  stream: MessageStream<Out, In>,
  fault: (message: In) => string | undefined
): MessageStream<Out, In> {
  return {
    send: (message, whenSent) => stream.send(message, whenSent),
    end: () => {
      stream.end()
    },
    destroy: (reason) => {
      stream.destroy(reason)
    },
    pause: () => {
      stream.pause()
    },
    resume: () => {
      stream.resume()
    },
    handle: (handlers) => {
      stream.handle({
        ...handlers,
        message: (message) => {
          const reason = fault(message)
          if (reason === undefined) handlers.message(message)
          else stream.destroy(reason)
        }
      })
    }
  }
}
