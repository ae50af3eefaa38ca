// Authenticates users by password, against the SCRAM credentials in the cluster metadata, or by a token from an
// identity provider. Also closes sessions when they expire or their credentials are revoked.

import { NO_METADATA } from '../access/authorizer.ts'
import { SerialQueue } from '../base/async.ts'
import { err, weirError, WeirError, type Result } from '../base/error-code.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { ScramCredential, ScramMechanism } from '../metadata/records.ts'
import { decoyCredential, fingerprint, isSameKey, keysOf, saltedPassword } from '../os/scram.ts'
import type { CheckedToken } from '../os/token-keys.ts'
import type { Clock, Random, Timers } from '../ports.ts'

/** The size of the cache of verified passwords. The cache avoids key derivation, which takes milliseconds. */
const VERIFIED_PASSWORDS_MAX = 1_000
/** The maximum number of queued key derivations. Further authentication attempts fail with a retriable error. */
const DERIVATIONS_MAX = 1_000
/** The longest timer delay that Node.js supports. */
const TIMER_MS_MAX = 2 ** 31 - 1

/** The stored credential against which a user's password is verified. */
export interface UserCredential {
  readonly user: string
  readonly mechanism: ScramMechanism
  readonly credential: ScramCredential
}

export interface AuthenticatedSession {
  readonly user: string
  /** The expiry time on the wall clock. If Infinity, the session lasts until its credential is revoked. */
  readonly expiresMs: number
  /** The credential that the password was verified against. Undefined if the session cannot be revoked. */
  readonly password?: UserCredential
}

export interface AuthenticatorDependencies {
  image(): MetadataImage
  readonly random: Random
  readonly clock: Clock
  readonly timers: Timers
  /** The maximum session lifetime. If 0, a session can last as long as its connection. */
  readonly lifetimeMs: number
  /** Whether PLAIN or a SCRAM mechanism is enabled. */
  readonly acceptsPasswords: boolean
  /** Whether a Kafka connection outlives the credential with which it authenticated. Default: false. */
  readonly keepsConnections?: boolean
  /** Verifies a bearer token. Undefined if OAUTHBEARER is not enabled. */
  readonly checkToken: ((token: string) => Promise<CheckedToken>) | undefined
  /** Called when authentication fails. `user` is the claimed user name, if known, and `peer` is the client address. */
  onFailure(user: string, peer: string, reason: string): void
}

export class Authenticator {
  readonly #deps: AuthenticatorDependencies
  /** The seed of the decoy credentials that make unknown users indistinguishable from existing users. */
  readonly #secret: string
  /** The verified passwords, keyed by a fingerprint of the user name and password. */
  readonly #verifiedPasswords = new Map<string, UserCredential>()
  /** Runs key derivations one at a time, because they share the small Node.js thread pool with disk I/O. */
  readonly #derivations = new SerialQueue()
  #pendingDerivations = 0
  /** The open sessions, keyed by the callback that closes each session. */
  readonly #sessions = new Map<() => void, AuthenticatedSession>()

  constructor(deps: AuthenticatorDependencies) {
    this.#deps = deps
    this.#secret = deps.random.id()
  }

  // ---- passwords --------------------------------------------------------------------------------------------

  /**
   * Returns the user's stored credential. For an unknown user, returns a decoy credential that matches no password,
   * with `isKnown` set to false.
   */
  findCredential(user: string, mechanism: ScramMechanism): UserCredential & { readonly isKnown: boolean } {
    const credential = this.#deps.image().users.get(user)?.get(mechanism)
    const isKnown = credential !== undefined
    return { user, mechanism, credential: credential ?? this.#decoy(user, mechanism), isKnown }
  }

  #decoy(user: string, mechanism: ScramMechanism): ScramCredential {
    const { iterations, salt, serverKey, storedKey } = decoyCredential(mechanism, JSON.stringify([this.#secret, user]))
    return {
      iterations,
      salt: salt.toString('base64'),
      storedKey: storedKey.toString('base64'),
      serverKey: serverKey.toString('base64')
    }
  }

  /** Creates a session for a user whose password has been verified against the given credential. */
  createSession({ credential, mechanism, user }: UserCredential): AuthenticatedSession {
    return { user, expiresMs: this.#expiryMs(Infinity), password: { user, mechanism, credential } }
  }

  /**
   * Authenticates by password. Resolves to undefined if the user is unknown or the password is wrong. Rejects with a
   * retriable WeirError if too many password checks are queued.
   */
  async authenticatePassword(user: string, password: string): Promise<AuthenticatedSession | undefined> {
    const key = fingerprint(JSON.stringify([user, password]))
    const cached = this.#verifiedPasswords.get(key)
    if (cached !== undefined && this.#isCurrent(cached)) return this.createSession(cached)
    const [mechanism = 'SCRAM-SHA-256'] = this.#deps.image().users.get(user)?.keys() ?? []
    const { isKnown, ...check } = this.findCredential(user, mechanism)
    const { iterations, salt, storedKey } = check.credential
    if (this.#pendingDerivations >= DERIVATIONS_MAX)
      throw unavailable(`too many pending password checks (limit ${DERIVATIONS_MAX})`)
    this.#pendingDerivations++
    const salted = await this.#derivations
      .run(() => saltedPassword(mechanism, password, Buffer.from(salt, 'base64'), iterations))
      .finally(() => {
        this.#pendingDerivations--
      })
    const isMatch = isSameKey(keysOf(mechanism, salted).storedKey, Buffer.from(storedKey, 'base64'))
    if (!isKnown || !isMatch) return undefined
    this.#verifiedPasswords.set(key, check)
    const [oldest] = this.#verifiedPasswords.keys()
    if (this.#verifiedPasswords.size > VERIFIED_PASSWORDS_MAX && oldest !== undefined)
      this.#verifiedPasswords.delete(oldest)
    return this.createSession(check)
  }

  #isCurrent({ credential, mechanism, user }: UserCredential): boolean {
    return this.#deps.image().users.get(user)?.get(mechanism)?.storedKey === credential.storedKey
  }

  // ---- tokens -----------------------------------------------------------------------------------------------

  /** Authenticates by bearer token. Rejects with a retriable WeirError if the signing keys are unavailable. */
  async authenticateToken(token: string): Promise<Result<AuthenticatedSession>> {
    const checked = (await this.#deps.checkToken?.(token)) ?? {
      rejected: 'OAUTHBEARER is not in sasl.enabled.mechanisms'
    }
    if ('unavailable' in checked) throw unavailable(checked.unavailable)
    if ('rejected' in checked) return err('SASL_AUTHENTICATION_FAILED', `token rejected: ${checked.rejected}`)
    return { ok: true, value: { user: checked.user, expiresMs: this.#expiryMs(checked.expiresMs) } }
  }

  // ---- sessions ---------------------------------------------------------------------------------------------

  /** Returns the session that a Kafka connection holds once it has authenticated. */
  connectionSession(session: AuthenticatedSession): AuthenticatedSession {
    return this.#deps.keepsConnections === true ? { user: session.user, expiresMs: session.expiresMs } : session
  }

  /** Reports a failed authentication attempt to the audit log. */
  reportFailure(user: string, peer: string, reason: string): void {
    this.#deps.onFailure(user, peer, reason)
  }

  /**
   * Authenticates by the value of an HTTP `authorization` header (Basic or Bearer). Rejects with
   * SASL_AUTHENTICATION_FAILED or with a retriable error.
   */
  async authenticateHeader(authorization: string, peer: string): Promise<AuthenticatedSession> {
    const [, scheme, value = ''] = /^(Basic|Bearer) +([A-Za-z0-9+/=._~-]+)$/i.exec(authorization) ?? []
    if (scheme === undefined) throw authenticationRequired()
    if (scheme.toLowerCase() === 'bearer') return await this.authenticateCredentials({ token: value }, peer)
    const text = Buffer.from(value, 'base64').toString()
    const colon = text.indexOf(':')
    return await this.authenticateCredentials({ user: text.slice(0, colon), password: text.slice(colon + 1) }, peer)
  }

  /** Like `authenticateHeader`, but also works for a user name that contains a colon. */
  async authenticateCredentials(
    credentials: { readonly user: string; readonly password: string } | { readonly token: string },
    peer: string
  ): Promise<AuthenticatedSession> {
    if ('token' in credentials) {
      const session = await this.authenticateToken(credentials.token)
      if (session.ok) return session.value
      this.reportFailure('', peer, session.fault.message)
      throw weirError('SASL_AUTHENTICATION_FAILED', session.fault.message)
    }
    const { password, user } = credentials
    const { acceptsPasswords } = this.#deps
    if (acceptsPasswords && this.#deps.image().offset < 0) throw new WeirError(NO_METADATA)
    const session = acceptsPasswords ? await this.authenticatePassword(user, password) : undefined
    if (session !== undefined) return session
    const reason = acceptsPasswords
      ? 'invalid user name or password'
      : 'password authentication is disabled: sasl.enabled.mechanisms includes neither PLAIN nor SCRAM'
    this.reportFailure(user, peer, reason)
    throw weirError('SASL_AUTHENTICATION_FAILED', reason)
  }

  #expiryMs(atMost: number): number {
    const { clock, lifetimeMs } = this.#deps
    return lifetimeMs === 0 ? atMost : Math.min(atMost, clock.wallMs() + lifetimeMs)
  }

  /** Returns the time until the client must re-authenticate, or 0 if the session does not expire. */
  remainingMs({ expiresMs }: AuthenticatedSession): number {
    return expiresMs === Infinity ? 0 : Math.max(expiresMs - this.#deps.clock.wallMs(), 1)
  }

  /** Returns false if the session has expired or its credential has been revoked. */
  isValid(session: AuthenticatedSession): boolean {
    return session.expiresMs > this.#deps.clock.wallMs() && !this.isRevoked(session)
  }

  /**
   * Returns true if the user was deleted or the stored key has changed. The same password with a new salt cannot be
   * told from a new password, so it also revokes the session.
   */
  isRevoked({ password }: AuthenticatedSession): boolean {
    return password !== undefined && !this.#isCurrent(password)
  }

  /** Calls `close` when the session expires or is revoked. Returns a function that stops watching the session. */
  watchSession(session: AuthenticatedSession, close: () => void): () => void {
    const { timers } = this.#deps
    this.#sessions.set(close, session)
    const remainingMs = this.remainingMs(session)
    const timer =
      remainingMs === 0 || remainingMs > TIMER_MS_MAX
        ? undefined
        : timers.after(remainingMs, () => {
            this.closeInvalidSessions()
          })
    return () => {
      this.#sessions.delete(close)
      if (timer !== undefined) timers.cancel(timer)
    }
  }

  /** Closes all expired and revoked sessions. Call this after every metadata update. */
  closeInvalidSessions(): void {
    for (const [close, session] of this.#sessions) {
      if (this.isValid(session)) continue
      this.#sessions.delete(close)
      close()
    }
  }
}

/**
 * Returns a retriable authentication error. Like NO_METADATA, it uses the code LEADER_NOT_AVAILABLE, because clients of
 * every release retry a request that fails with this code.
 */
function unavailable(reason: string): WeirError {
  return weirError('LEADER_NOT_AVAILABLE', `authentication is temporarily unavailable: ${reason}`, 'retry')
}

export function authenticationRequired(): Error {
  return weirError(
    'SASL_AUTHENTICATION_FAILED',
    'authentication required: provide a client certificate or credentials',
    'set the `user` and `password` options, or send an `authorization: Basic …` header'
  )
}
