// Authenticates gRPC calls by client certificate, password or token, and sets the caller's principal.

import { noop } from '../base/async.ts'
import { WeirError } from '../base/error-code.ts'
import { AUTHENTICATION_ENDED, NODE, userPrincipal, type Principal } from '../base/principal.ts'
import { streamBoundary, type BoundaryDependencies, type ErrorBoundary } from '../error-boundary.ts'
import type { Caller, ForwardedCaller, Handler, MessageStream, StreamHandlers } from '../ports.ts'
import { noLogin, type Login, type Logins } from './authenticator.ts'

/**
 * Wraps handlers so that they run only for authenticated callers. If `authenticator` is undefined, only client
 * certificates are accepted. On listeners that do not require authentication (`caller.node` is undefined), callers
 * remain anonymous.
 */
export function forKnownCallers(
  deps: BoundaryDependencies,
  logins: Logins | undefined,
  handlers: readonly Handler[]
): readonly Handler[] {
  const attempts = new WeakMap<Caller, Promise<Login>>()
  /** Verifies a call's credentials only once, even though both the listener and the handler need the result. */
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
        // The session may have expired or been revoked while the request body was being received.
        if (logins?.isValid(login) === false) login = await admit(logins, caller)
        return handler.run(request, new KnownCaller(caller, userPrincipal(login.user, caller.peer)))
      }
    }
  })
}

class KnownCaller implements Caller {
  /** For a stream, the principal is set after the credentials are verified and before the first message is read. */
  principal: Principal
  readonly #caller: Caller
  readonly #signal: AbortSignal | undefined

  constructor(caller: Caller, principal: Principal, signal?: AbortSignal) {
    this.#caller = caller
    this.#signal = signal
    this.principal = principal
  }

  /** Identifies the caller by its connection. Returns undefined if a password or token is required. */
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

/**
 * Returns true if `node` may forward this call: either it is the broker named in `forwarded`, or it is a controller,
 * which relays calls forwarded by brokers.
 */
function isFrom(node: string, forwarded: ForwardedCaller | undefined): forwarded is ForwardedCaller {
  return forwarded !== undefined && (node.startsWith('controller-') || node === `broker-${forwarded.brokerId}`)
}

/** Verifies the caller's `authorization` header. Rejects with SASL_AUTHENTICATION_FAILED if the header is invalid. */
function admit(logins: Logins | undefined, { authorization = '', peer }: Caller): Promise<Login> {
  return logins === undefined ? Promise.reject(noLogin()) : logins.withHeader(authorization, peer)
}

/**
 * Wraps a stream so that no message is read until `authenticated` resolves. When the session expires or is revoked,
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
          `authentication of user ${login.user} expired or was revoked`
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
