// Determines the user of a request from its client certificate or session cookie, and runs handlers as that user.

import { deferred } from '../../../lib/base/async.ts'
import { canonicalHost } from '../../../lib/base/principal.ts'
import { ApiError } from '../../http/server/api-error.ts'
import { type MiddlewareHandler, deleteCookie, getCookie, setCookie } from '../../http/server/hono-package.ts'
import type { LoginMethod } from '../api/session.ts'
import type { ConsoleContext, ConsoleEnv } from './context.ts'

/** The time within which a handler must start its response. */
const RESPONSE_MS = 45_000
/** Sessions exist only with TLS. The `__Host-` prefix prevents other hosts of the domain from setting the cookie. */
const COOKIE = { prefix: 'host', path: '/', secure: true, httpOnly: true, sameSite: 'Strict' } as const

export interface Identity {
  readonly user: string
  readonly method: LoginMethod | 'certificate'
  /** Aborted when the session ends. */
  readonly ended?: AbortSignal
}

/** As on the other listeners, a client certificate takes precedence. */
export function identityOf(c: ConsoleContext): Identity | undefined {
  const { certificate, finished, sessions, settings } = c.env
  if (!settings.isSecure) return undefined
  if (certificate !== undefined) return { user: certificate, method: 'certificate' }
  return sessions.use(sessionCookie(c), finished)
}

/** Returns an empty string if there is no cookie. */
export function sessionCookie(c: ConsoleContext): string {
  return getCookie(c, cookieName(c), COOKIE.prefix) ?? ''
}

export function setSessionCookie(c: ConsoleContext, secret: string): void {
  setCookie(c, cookieName(c), secret, COOKIE)
}

export function deleteSessionCookie(c: ConsoleContext): void {
  deleteCookie(c, cookieName(c), COOKIE)
}

/** The cookie reaches all ports and paths of a host, so its name identifies the cluster, the broker and the port. */
function cookieName(c: ConsoleContext): string {
  const port = /:(\d+)$/.exec(c.req.header('host') ?? '')?.[1] ?? '443'
  return `weir-${c.env.settings.clusterId}-${c.env.settings.brokerId}-${port}`
}

/** Rejects a request that needs a login. For any other request, sets the variables of `ConsoleEnv`. */
export const runAsUser: MiddlewareHandler<ConsoleEnv> = async (c, next) => {
  const { connections, finished, peer, settings, timers } = c.env
  const identity = identityOf(c)
  if (settings.isSecure && identity === undefined) throw loginRequired('authentication required')
  const controller = new AbortController()
  const { signal } = controller
  const abort = (reason: Error) => {
    controller.abort(reason)
  }
  const abortOn = (cause: AbortSignal | undefined, reason: () => Error) => {
    if (cause?.aborted === true) abort(reason())
    else cause?.addEventListener('abort', () => abort(reason()), { signal })
  }
  abortOn(finished, () => new ApiError(400, 'CANCELED', 'the request was canceled'))
  abortOn(identity?.ended, () => loginRequired('the session has ended'))
  c.set('signal', signal)
  c.set('abort', abort)
  c.set('user', identity?.user ?? null)
  c.set('weir', await connections.use(identity && { name: identity.user, host: canonicalHost(peer) }, signal))
  signal.throwIfAborted()
  const handled = deferred<void>()
  const deadline = timers.after(RESPONSE_MS, () => {
    const message = `the request did not complete within ${RESPONSE_MS} ms`
    abort(new ApiError(504, 'REQUEST_TIMED_OUT', message, 'a change may still take effect'))
    handled.reject(signal.reason)
  })
  // Most SDK calls cannot be interrupted. A canceled request therefore ends only with its handler, so that its work
  // still counts toward the limit of concurrent requests.
  signal.addEventListener('abort', () => {
    if (!finished.aborted) handled.reject(signal.reason)
  })
  try {
    next().then(handled.resolve, handled.reject)
    await handled.promise
  } finally {
    timers.cancel(deadline)
  }
}

function loginRequired(message: string): ApiError {
  return new ApiError(401, 'LOGIN_REQUIRED', message, 'log in, or present a client certificate')
}
