// The sessions of users who have logged in with a password or token. The broker verifies the credentials and reports
// when they are revoked. The console keeps neither passwords nor tokens.

import { deferred, type Deferred } from '../../../lib/base/async.ts'
import { WeirError } from '../../../lib/base/error-code.ts'
import type { LoginResult } from '../../http/messages.ts'
import type { Ports, Timer } from '../../../lib/ports.ts'
import type { Credentials, LoginMethod } from '../api/session.ts'
import type { ServerMessage } from '../messages.ts'

export const SESSIONS_MAX = 1_000
export const SESSIONS_PER_USER_MAX = 20
export const LIFETIME_MS = 12 * 3_600_000

export interface UserSession {
  /** The value of the cookie: 128 random bits. */
  readonly secret: string
  readonly user: string
  readonly method: LoginMethod
  /** Aborted when the session ends. */
  readonly ended: AbortSignal
}

interface StoredSession extends UserSession {
  readonly loginId: number
  readonly controller: AbortController
  /** On the wall clock. */
  readonly expiresMs: number
  usedMs: number
  timer: Timer | undefined
  /** The number of requests in progress. A session with a running download is not idle. */
  requests: number
}

export interface SessionsDependencies extends Pick<Ports, 'clock' | 'timers' | 'random'> {
  readonly idleMs: number
  send(message: ServerMessage): void
}

export class Sessions {
  readonly #deps: SessionsDependencies
  /** Keyed by secret, least recently used first. */
  readonly #sessions = new Map<string, StoredSession>()
  readonly #logins = new Map<number, { readonly method: LoginMethod; readonly done: Deferred<UserSession> }>()
  #lastLoginId = 0

  constructor(deps: SessionsDependencies) {
    this.#deps = deps
  }

  /** Rejects with a WeirError, which is SASL_AUTHENTICATION_FAILED if the credentials are wrong. */
  logIn(credentials: Credentials, peer: string): Promise<UserSession> {
    const loginId = ++this.#lastLoginId
    const done = deferred<UserSession>()
    this.#logins.set(loginId, { method: 'token' in credentials ? 'token' : 'password', done })
    this.#deps.send({ kind: 'login', loginId, credentials, peer })
    return done.promise
  }

  /** Stores the session synchronously, because the broker's next message may already revoke it. */
  completeLogin(loginId: number, result: LoginResult): void {
    const { clock, random } = this.#deps
    const login = this.#logins.get(loginId)
    this.#logins.delete(loginId)
    if (login === undefined) return
    if ('fault' in result) return login.done.reject(new WeirError(result.fault))
    this.#makeRoom(result.user)
    const controller = new AbortController()
    const session: StoredSession = {
      secret: random.id(),
      user: result.user,
      method: login.method,
      ended: controller.signal,
      loginId,
      controller,
      expiresMs: Math.min(result.expiresMs, clock.wallMs() + LIFETIME_MS),
      usedMs: clock.wallMs(),
      timer: undefined,
      requests: 0
    }
    this.#sessions.set(session.secret, session)
    this.#endWhenDue(session)
    login.done.resolve(session)
  }

  /** Returns a live session, which counts as being in use until `finished` is aborted. */
  use(secret: string, finished: AbortSignal): UserSession | undefined {
    const { clock } = this.#deps
    const session = this.#sessions.get(secret)
    if (session === undefined || finished.aborted) return undefined
    if (this.#remainingMs(session) <= 0) {
      this.end(secret)
      return undefined
    }
    this.#sessions.delete(secret)
    this.#sessions.set(secret, session)
    session.requests++
    const release = () => {
      session.requests--
      session.usedMs = clock.wallMs()
    }
    finished.addEventListener('abort', release, { once: true })
    return session
  }

  revoke(loginId: number): void {
    for (const session of this.#sessions.values()) if (session.loginId === loginId) this.end(session.secret)
  }

  end(secret: string): void {
    const session = this.#sessions.get(secret)
    if (session === undefined) return
    this.#sessions.delete(secret)
    if (session.timer !== undefined) this.#deps.timers.cancel(session.timer)
    this.#deps.send({ kind: 'logout', loginId: session.loginId })
    session.controller.abort()
  }

  /** Ends the user's own least recently used session first, so that one user cannot log out all the others. */
  #makeRoom(user: string): void {
    const all = [...this.#sessions.values()]
    const own = all.filter((session) => session.user === user)
    if (own.length >= SESSIONS_PER_USER_MAX) this.end(own[0]!.secret)
    else if (all.length >= SESSIONS_MAX) this.end((own[0] ?? all[0]!).secret)
  }

  #remainingMs({ expiresMs, requests, usedMs }: StoredSession): number {
    const nowMs = this.#deps.clock.wallMs()
    return Math.min(expiresMs, (requests > 0 ? nowMs : usedMs) + this.#deps.idleMs) - nowMs
  }

  #endWhenDue(session: StoredSession): void {
    const remainingMs = this.#remainingMs(session)
    if (remainingMs <= 0) return this.end(session.secret)
    session.timer = this.#deps.timers.after(remainingMs, () => {
      this.#endWhenDue(session)
    })
  }
}
