// The services that nodes have for each other. Where certificates are required only a node may call them, and only in
// its own name.

import { noop } from '../base/async.ts'
import { weirError } from '../base/error-code.ts'
import type { Caller, Handler, MessageStream } from '../ports.ts'

type Kind = 'broker' | 'controller'
/** The id of the node from which a request says that it comes; undefined when it does not say it. */
type SenderOf<Req> = (request: Req) => number | undefined

/** Lets nobody but nodes of this `kind` call `handlers`. */
export function forNodesOnly<Req>(
  kind: Kind,
  senderOf: SenderOf<Req>,
  handlers: readonly Handler[]
): readonly Handler[] {
  /** Without a request, checks only the kind of node. */
  const fault = (request: Req | undefined, { node }: Caller): string | undefined => {
    if (node === undefined) return undefined
    const sender = request === undefined ? undefined : senderOf(request)
    const isAllowed = sender === undefined ? node.startsWith(`${kind}-`) : node === `${kind}-${sender}`
    if (isAllowed) return undefined
    const wanted = sender === undefined ? `a ${kind}` : `${kind} ${sender}`
    return `the certificate of the caller is that of ${node === '' ? 'no node' : node}, not of ${wanted}`
  }
  const authenticate = (caller: Caller): Promise<void> => {
    const wrong = fault(undefined, caller)
    return wrong === undefined ? Promise.resolve() : Promise.reject(weirError('CLUSTER_AUTHORIZATION_FAILED', wrong))
  }
  return handlers.map((handler): Handler => {
    if (handler.kind === 'stream') {
      return {
        ...handler,
        run: (stream: MessageStream<never, never>, caller: Caller) => {
          const wrong = fault(undefined, caller)
          if (wrong !== undefined) return rejectUnread(stream, wrong)
          handler.run(caller.node === undefined ? stream : checked(stream, (message) => fault(message, caller)), caller)
        }
      }
    }
    return {
      ...handler,
      authenticate,
      run: async (request: never, caller: Caller) => {
        const wrong = fault(request, caller)
        if (wrong !== undefined) throw weirError('CLUSTER_AUTHORIZATION_FAILED', wrong)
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

/** The same stream, which ends at the first message with a fault. */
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
          const wrong = fault(message)
          if (wrong === undefined) handlers.message(message)
          else stream.destroy(wrong)
        }
      })
    }
  }
}
