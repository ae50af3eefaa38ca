// Says of each call over gRPC who makes it, and lets nobody call without a certificate or a password.

import { noop } from '../base/async.ts'
import { WeirError } from '../base/error-code.ts'
import { AUTHENTICATION_ENDED, NODE, userPrincipal, type Principal } from '../base/principal.ts'
import { streamBoundary, type BoundaryDependencies, type ErrorBoundary } from '../error-boundary.ts'
import type { Caller, ForwardedCaller, Handler, MessageStream, StreamHandlers } from '../ports.ts'
import { noLogin, type Login, type Logins } from './authenticator.ts'

/**
 * The same handlers, with callers who have a name. Without `logins` everybody has shown a certificate. Where callers
 * need not prove who they are (their `node` is undefined) they stay anonymous.
 */
export function forKnownCallers(
  deps: BoundaryDependencies,
  logins: Logins | undefined,
  handlers: readonly Handler[]
): readonly Handler[] {
  const attempts = new WeakMap<Caller, Promise<Login>>()
  /** Checks the credentials of a call once, although both the listener and the handler ask. */
  const loginOf = (caller: Caller): Promise<Login> => {
    const attempt = attempts.get(caller) ?? admit(logins, caller)
    attempts.set(caller, attempt)
    return attempt
  }
  const authenticate = async (caller: Caller) => KnownCaller.of(caller) ?? loginOf(caller)
  return handlers.map((handler): Handler => {
    if (handler.kind === 'stream') {
      return {
        ...handler,
        authenticate,
        run: (stream: MessageStream<never, never>, caller: Caller) => {
          const known = KnownCaller.of(caller)
          if (known !== undefined) return handler.run(stream, known)
          const closed = new AbortController()
          caller.signal.addEventListener(
            'abort',
            () => {
              closed.abort(caller.signal.reason)
            },
            { once: true }
          )
          const user = new KnownCaller(caller, caller.principal, closed.signal)
          handler.run(
            ofUser(
              logins,
              loginOf(caller).then((login) => {
                user.principal = userPrincipal(login.user, caller.peer)
                return login
              }),
              stream,
              closed,
              streamBoundary(deps, handler.method.path, stream)
            ),
            user
          )
        }
      }
    }
    return {
      ...handler,
      authenticate,
      run: async (request: never, caller: Caller) => {
        const known = KnownCaller.of(caller)
        if (known !== undefined) return handler.run(request, known)
        let login = await loginOf(caller)
        // It may have expired or been revoked while the request arrived.
        if (logins?.isValid(login) === false) login = await admit(logins, caller)
        return handler.run(request, new KnownCaller(caller, userPrincipal(login.user, caller.peer)))
      }
    }
  })
}

class KnownCaller implements Caller {
  /** Of a stream it is set once the password is checked, before the first message. */
  principal: Principal
  readonly #caller: Caller
  readonly #signal: AbortSignal | undefined

  constructor(caller: Caller, principal: Principal, signal?: AbortSignal) {
    this.#caller = caller
    this.#signal = signal
    this.principal = principal
  }

  /** Undefined when a password has to tell who it is. */
  static of(caller: Caller): Caller | undefined {
    const { certificate, forwarded, node, peer } = caller
    if (node === undefined) return caller
    if (node !== '') return new KnownCaller(caller, isFrom(node, forwarded) ? forwarded.principal : NODE)
    if (certificate === undefined) return undefined
    return new KnownCaller(caller, userPrincipal(certificate, peer))
  }

  get forwarded(): ForwardedCaller | undefined {
    return this.#caller.forwarded
  }
  get node(): string | undefined {
    return this.#caller.node
  }
  get certificate(): string | undefined {
    return this.#caller.certificate
  }
  get peer(): string {
    return this.#caller.peer
  }
  get dialled(): string {
    return this.#caller.dialled
  }
  get timeoutMs(): number {
    return this.#caller.timeoutMs
  }
  get signal(): AbortSignal {
    return this.#signal ?? this.#caller.signal
  }
}

/** Controllers pass on what brokers have forwarded to them. */
function isFrom(node: string, forwarded: ForwardedCaller | undefined): forwarded is ForwardedCaller {
  return forwarded !== undefined && (node.startsWith('controller-') || node === `broker-${forwarded.brokerId}`)
}

/** Rejects with SASL_AUTHENTICATION_FAILED. */
function admit(logins: Logins | undefined, { authorization = '', peer }: Caller): Promise<Login> {
  return logins === undefined ? Promise.reject(noLogin()) : logins.withHeader(authorization, peer)
}

/**
 * The same stream. Nothing is read from it before the user is `admitted`. When the login expires or is revoked,
 * `closed` is aborted with that reason and the stream is destroyed.
 */
function ofUser<Out, In>(
  logins: Logins | undefined,
  admitted: Promise<Login>,
  stream: MessageStream<Out, In>,
  closed: AbortController,
  boundary: ErrorBoundary
): MessageStream<Out, In> {
  let isHeld = true
  let isPaused = false
  let isClosed = false
  let forget = noop
  const release = (login: Login) => {
    if (isClosed) return
    forget =
      logins?.whileValid(login, () => {
        closed.abort(AUTHENTICATION_ENDED)
        stream.destroy(
          `the login of user ${login.user} is over: the user was changed or removed, or its time has passed`
        )
      }) ?? noop
    isHeld = false
    if (!isPaused) stream.resume()
  }
  return {
    send: (message) => stream.send(message),
    end: () => {
      stream.end()
    },
    destroy: (reason) => {
      stream.destroy(reason)
    },
    pause: () => {
      isPaused = true
      stream.pause()
    },
    resume: () => {
      isPaused = false
      if (!isHeld) stream.resume()
    },
    handle: (handlers: StreamHandlers<In>) => {
      stream.pause()
      stream.handle({
        ...handlers,
        close: (error) => {
          isClosed = true
          forget()
          handlers.close(error)
        }
      })
      boundary.spawn(
        admitted.then(release, (error: unknown) => {
          if (!(error instanceof WeirError)) throw error
          stream.destroy(error.message)
        })
      )
    }
  }
}
