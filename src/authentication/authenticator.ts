// Who may log in: the users that the metadata have, with a password, and those that an identity provider names, with a
// token.

import { NO_METADATA } from '../access/authorizer.ts'
import { SerialQueue } from '../base/async.ts'
import { refuse, weirError, WeirError, type Result } from '../base/error-code.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { ScramCredential, ScramMechanism } from '../metadata/records.ts'
import { decoyCredential, fingerprint, isSameKey, keysOf, saltedPassword } from '../os/scram.ts'
import type { CheckedToken } from '../os/token-keys.ts'
import type { Clock, Random, Timers } from '../ports.ts'

/** Passwords that were right, and need not be derived again: each derivation takes milliseconds. */
const KNOWN_MAX = 1_000
/** Logins with passwords that wait for their turn; more must be retried. */
const DERIVATIONS_MAX = 1_000
/** The longest time for which Node.js has timers. */
const TIMER_MS_MAX = 2 ** 31 - 1

/** What a password is checked by. */
export interface PasswordCheck {
  readonly user: string
  readonly mechanism: ScramMechanism
  readonly credential: ScramCredential
}

export interface Login {
  readonly user: string
  /** Wall clock, ms. Infinity: until the user is removed, or has another password. */
  readonly expiresMs: number
  /** Undefined after a login with a token. */
  readonly password?: PasswordCheck
}

export interface LoginsDependencies {
  image(): MetadataImage
  readonly random: Random
  readonly clock: Clock
  readonly timers: Timers
  /** How long a login may last, ms; 0 = as long as the connection. */
  readonly lifetimeMs: number
  /** Whether PLAIN or a SCRAM mechanism is enabled. */
  readonly acceptsPasswords: boolean
  /** Undefined when nobody logs in with a token. */
  readonly checkToken: ((token: string) => Promise<CheckedToken>) | undefined
  /** `user`: who it claimed to be, as far as that is known; `peer`: its address. */
  onRefused(user: string, peer: string, why: string): void
}

export class Logins {
  readonly #deps: LoginsDependencies
  /** Makes up credentials for unknown users, so that nobody can tell them from others. */
  readonly #secret: string
  /** By the fingerprint of name and password. */
  readonly #known = new Map<string, PasswordCheck>()
  /** One at a time: Node.js has few threads, and disks need them, too. */
  readonly #derivations = new SerialQueue()
  #deriving = 0
  /** What users have open, and how it is ended. */
  readonly #open = new Map<() => void, Login>()

  constructor(deps: LoginsDependencies) {
    this.#deps = deps
    this.#secret = deps.random.id()
  }

  // ---- passwords --------------------------------------------------------------------------------------------

  /** `isKnown` is false for a made-up credential, which no password fits. */
  find(user: string, mechanism: ScramMechanism): PasswordCheck & { readonly isKnown: boolean } {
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

  /** To be called once the password behind `check` was shown. */
  begin({ credential, mechanism, user }: PasswordCheck): Login {
    return { user, expiresMs: this.#endMs(Infinity), password: { user, mechanism, credential } }
  }

  /** Undefined when there is no such user, or the password is wrong. Rejects with a retriable WeirError when busy. */
  async withPassword(user: string, password: string): Promise<Login | undefined> {
    const key = fingerprint(JSON.stringify([user, password]))
    const known = this.#known.get(key)
    if (known !== undefined && this.#isCurrent(known)) return this.begin(known)
    const [mechanism = 'SCRAM-SHA-256'] = this.#deps.image().users.get(user)?.keys() ?? []
    const { isKnown, ...check } = this.find(user, mechanism)
    const { iterations, salt, storedKey } = check.credential
    if (this.#deriving >= DERIVATIONS_MAX) throw unavailable(`${DERIVATIONS_MAX} other passwords wait to be checked`)
    this.#deriving++
    const salted = await this.#derivations
      .run(() => saltedPassword(mechanism, password, Buffer.from(salt, 'base64'), iterations))
      .finally(() => {
        this.#deriving--
      })
    const isRight = isSameKey(keysOf(mechanism, salted).storedKey, Buffer.from(storedKey, 'base64'))
    if (!isKnown || !isRight) return undefined
    this.#known.set(key, check)
    const [oldest] = this.#known.keys()
    if (this.#known.size > KNOWN_MAX && oldest !== undefined) this.#known.delete(oldest)
    return this.begin(check)
  }

  #isCurrent({ credential, mechanism, user }: PasswordCheck): boolean {
    return this.#deps.image().users.get(user)?.get(mechanism)?.storedKey === credential.storedKey
  }

  // ---- tokens -----------------------------------------------------------------------------------------------

  /** Rejects with a retriable WeirError when the signing keys are unavailable. */
  async withToken(token: string): Promise<Result<Login>> {
    const checked = (await this.#deps.checkToken?.(token)) ?? { refused: 'OAUTHBEARER is not enabled here' }
    if ('unavailable' in checked) throw unavailable(checked.unavailable)
    if ('refused' in checked) return refuse('SASL_AUTHENTICATION_FAILED', `the token is refused: ${checked.refused}`)
    return { ok: true, value: { user: checked.user, expiresMs: this.#endMs(checked.expiresMs) } }
  }

  // ---- both -------------------------------------------------------------------------------------------------

  /** To be told about refused logins by SASL. */
  refuse(user: string, peer: string, why: string): void {
    this.#deps.onRefused(user, peer, why)
  }

  /** `authorization`: as in the header of that name. Rejects with SASL_AUTHENTICATION_FAILED, or a retriable error. */
  async withHeader(authorization: string, peer: string): Promise<Login> {
    const [, scheme, value = ''] = /^(Basic|Bearer) +([A-Za-z0-9+/=._~-]+)$/i.exec(authorization) ?? []
    if (scheme === undefined) throw noLogin()
    if (scheme.toLowerCase() === 'bearer') {
      const login = await this.withToken(value)
      if (login.ok) return login.value
      this.refuse('', peer, login.fault.message)
      throw weirError('SASL_AUTHENTICATION_FAILED', login.fault.message)
    }
    const text = Buffer.from(value, 'base64').toString()
    const colon = text.indexOf(':')
    const user = text.slice(0, colon)
    const { acceptsPasswords } = this.#deps
    if (acceptsPasswords && this.#deps.image().offset < 0) throw new WeirError(NO_METADATA)
    const login = acceptsPasswords ? await this.withPassword(user, text.slice(colon + 1)) : undefined
    if (login !== undefined) return login
    const why = acceptsPasswords
      ? 'there is no such user with this password'
      : 'passwords are not accepted: sasl.enabled.mechanisms has neither PLAIN nor SCRAM'
    this.refuse(user, peer, why)
    throw weirError('SASL_AUTHENTICATION_FAILED', why)
  }

  #endMs(atMost: number): number {
    const { clock, lifetimeMs } = this.#deps
    return lifetimeMs === 0 ? atMost : Math.min(atMost, clock.wallMs() + lifetimeMs)
  }

  /** Time until the client has to log in again, ms; 0 = it need not. */
  leftMs({ expiresMs }: Login): number {
    return expiresMs === Infinity ? 0 : Math.max(expiresMs - this.#deps.clock.wallMs(), 1)
  }

  /** False once the time is over, the user is removed, or has another password. */
  isValid(login: Login): boolean {
    return login.expiresMs > this.#deps.clock.wallMs() && !this.isRevoked(login)
  }

  /** Whether the user was removed, or the password was set again. A new salt hides whether it is the same password. */
  isRevoked({ password }: Login): boolean {
    return password !== undefined && !this.#isCurrent(password)
  }

  /** Calls `end` once `login` is no longer valid, unless the function returned was called before. */
  whileValid(login: Login, end: () => void): () => void {
    const { timers } = this.#deps
    this.#open.set(end, login)
    const leftMs = this.leftMs(login)
    const timer =
      leftMs === 0 || leftMs > TIMER_MS_MAX
        ? undefined
        : timers.after(leftMs, () => {
            this.endInvalid()
          })
    return () => {
      this.#open.delete(end)
      if (timer !== undefined) timers.cancel(timer)
    }
  }

  /** To be called when the metadata have changed. */
  endInvalid(): void {
    for (const [end, login] of this.#open) {
      if (this.isValid(login)) continue
      this.#open.delete(end)
      end()
    }
  }
}

/** It has the code of NO_METADATA, which clients of every release retry as a request that was not carried out. */
function unavailable(why: string): WeirError {
  return weirError('LEADER_NOT_AVAILABLE', `authentication is temporarily unavailable: ${why}`, 'retry')
}

export function noLogin(): Error {
  return weirError(
    'SASL_AUTHENTICATION_FAILED',
    'this cluster wants a certificate, or a user and a password',
    'give `user` and `password`, or the header `authorization: Basic …`'
  )
}
