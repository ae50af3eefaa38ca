// Authenticates gRPC calls by client certificate, password or token, and sets the caller's principal.

import { noop } from '../base/async.ts'
import { fault, WeirError, type Fault } from '../base/error-code.ts'
import { getOrCreate } from '../base/maps.ts'
import { AUTHENTICATION_ENDED, NODE, userPrincipal, type Principal } from '../base/principal.ts'
import { isRecordsMethod } from '../base/records-service.ts'
import { streamBoundary, type BoundaryDependencies, type ErrorBoundary } from '../error-boundary.ts'
import type { Caller, ForwardedCaller, Handler, MessageStream, StreamHandlers } from '../ports.ts'
import { authenticationRequired, type AuthenticatedSession, type Authenticator } from './authenticator.ts'

/**
 * Wraps handlers so that they run only for authenticated callers. If `authenticator` is undefined, only client
 * certificates are accepted. On listeners that do not require authentication (`caller.node` is undefined), callers
 * remain anonymous.
 */
export function requireAuthentication(
  deps: BoundaryDependencies,
  authenticator: Authenticator | undefined,
  handlers: readonly Handler[]
): readonly Handler[] {
  const attempts = new WeakMap<Caller, Promise<AuthenticatedSession>>()
  /** Verifies a call's credentials only once, even though both the listener and the handler need the result. */
  const sessionOf = (caller: Caller): Promise<AuthenticatedSession> =>
    getOrCreate(attempts, caller, () => verifyCredentials(authenticator, caller))
  const authenticate = async (caller: Caller) => AuthenticatedCaller.of(caller) ?? sessionOf(caller)
  return handlers.map((handler): Handler => {
    if (handler.kind === 'stream') {
      return {
        ...handler,
        authenticate,
        run: (stream: MessageStream<never, never>, caller: Caller) => {
          const identified = AuthenticatedCaller.of(caller)
          if (identified !== undefined) return handler.run(stream, identified)
          const closed = new AbortController()
          caller.signal.addEventListener(
            'abort',
            () => {
              closed.abort(caller.signal.reason)
            },
            { once: true }
          )
          const user = new AuthenticatedCaller(caller, caller.principal, closed.signal)
          handler.run(
            authenticatedStream(
              authenticator,
              sessionOf(caller).then((session) => {
                user.principal = userPrincipal(session.user, caller.peer)
                return session
              }),
              stream,
              closed,
              streamBoundary(deps, handler.method.path, stream),
              (error) => stream.destroy(isRecordsMethod(handler.method.path) ? error : error.message)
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
        const identified = AuthenticatedCaller.of(caller)
        if (identified !== undefined) return handler.run(request, identified)
        let session = await sessionOf(caller)
        // The session may have expired or been revoked while the request body was being received.
        if (authenticator?.isValid(session) === false) session = await verifyCredentials(authenticator, caller)
        return handler.run(request, new AuthenticatedCaller(caller, userPrincipal(session.user, caller.peer)))
      }
    }
  })
}

class AuthenticatedCaller implements Caller {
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
    if (node !== '') return new AuthenticatedCaller(caller, canForward(node, forwarded) ? forwarded.principal : NODE)
    if (certificate === undefined) return undefined
    return new AuthenticatedCaller(caller, userPrincipal(certificate, peer))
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
  get memory(): Caller['memory'] {
    return this.#caller.memory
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
function canForward(node: string, forwarded: ForwardedCaller | undefined): forwarded is ForwardedCaller {
  return forwarded !== undefined && (node.startsWith('controller-') || node === `broker-${forwarded.brokerId}`)
}

/** Verifies the caller's `authorization` header. Rejects with SASL_AUTHENTICATION_FAILED if the header is invalid. */
function verifyCredentials(
  authenticator: Authenticator | undefined,
  { authorization = '', peer }: Caller
): Promise<AuthenticatedSession> {
  return authenticator === undefined
    ? Promise.reject(authenticationRequired())
    : authenticator.authenticateHeader(authorization, peer)
}

/**
 * Wraps a stream so that no message is read until `authenticated` resolves. When the session expires or is revoked,
 * `closed` is aborted with that reason and `reject` is called to destroy the stream.
 */
function authenticatedStream<Out, In>(
  authenticator: Authenticator | undefined,
  authenticated: Promise<AuthenticatedSession>,
  stream: MessageStream<Out, In>,
  closed: AbortController,
  boundary: ErrorBoundary,
  reject: (error: Fault) => void
): MessageStream<Out, In> {
  let isHeld = true
  let isPaused = false
  let isClosed = false
  let unwatch = noop
  const release = (session: AuthenticatedSession) => {
    if (isClosed) return
    unwatch =
      authenticator?.watchSession(session, () => {
        closed.abort(AUTHENTICATION_ENDED)
        reject(fault('NETWORK_EXCEPTION', `authentication of user ${session.user} expired or was revoked`))
      }) ?? noop
    isHeld = false
    if (!isPaused) stream.resume()
  }
  return {
    send: (message, whenSent) => stream.send(message, whenSent),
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
          unwatch()
          handlers.close(error)
        }
      })
      boundary.spawn(
        authenticated.then(release, (error: unknown) => {
          if (!(error instanceof WeirError)) throw error
          reject(error.fault())
        })
      )
    }
  }
}
