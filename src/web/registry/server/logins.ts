// Caches the broker's verdicts on Authorization headers, until the broker reports that the credentials have expired or
// were revoked. Failures are not cached, so that they reach the audit log.

import { deferred, type Deferred } from '../../../lib/base/async.ts'
import { WeirError } from '../../../lib/base/error-code.ts'
import { asRegistryError, registryError } from '../../../client/schema/registry-error.ts'
import type { HostMessage, LoginResult } from '../../http/messages.ts'
import { fingerprint } from '../../../lib/os/scram.ts'
import type { Clock } from '../../../lib/ports.ts'

export const LOGINS_MAX = 1_000
/** The broker checks one password at a time for all of its listeners, so no address may fill that queue. */
export const PENDING_PER_ADDRESS_MAX = 64
const PENDING_MAX = 256
/** Credentials are verified again at this age, because the key that signed a token may have been withdrawn. */
export const AGE_MAX_MS = 60_000

interface LoginsDependencies {
  readonly clock: Clock
  send(message: HostMessage): void
}

interface PendingLogin {
  readonly key: string
  readonly peer: string
  readonly user: Deferred<string>
}

export class Logins {
  readonly #deps: LoginsDependencies
  /** Keyed by the fingerprint of the header, oldest first. `expiresMs` is on the monotonic clock. */
  readonly #verified = new Map<
    string,
    { readonly loginId: number; readonly user: string; readonly expiresMs: number }
  >()
  readonly #pending = new Map<number, PendingLogin>()
  #lastLoginId = 0

  constructor(deps: LoginsDependencies) {
    this.#deps = deps
  }

  /** Resolves with the name of the user. */
  async authenticate(authorization: string, peer: string): Promise<string> {
    const key = fingerprint(authorization)
    const verified = this.#verified.get(key)
    if (verified !== undefined && verified.expiresMs > this.#deps.clock.monotonicMs()) return verified.user
    const own = [...this.#pending.values()].filter((login) => login.peer === peer)
    const same = own.find((login) => login.key === key)
    if (same !== undefined) return await same.user.promise
    if (own.length >= PENDING_PER_ADDRESS_MAX || this.#pending.size >= PENDING_MAX) {
      const limits = `limit ${PENDING_MAX}, and ${PENDING_PER_ADDRESS_MAX} per address`
      throw registryError(429, `too many concurrent authentication attempts (${limits})`, 'retry')
    }
    const loginId = ++this.#lastLoginId
    const user = deferred<string>()
    this.#pending.set(loginId, { key, peer, user })
    this.#deps.send({ kind: 'login', loginId, credentials: { authorization }, peer })
    return await user.promise
  }

  /** Stores the login synchronously, because the broker's next message may already revoke it. */
  complete(loginId: number, result: LoginResult): void {
    const { clock } = this.#deps
    const { key, user } = this.#pending.get(loginId)!
    this.#pending.delete(loginId)
    if ('fault' in result) return user.reject(asRegistryError(new WeirError(result.fault)))
    this.#remove(key)
    const [oldest] = this.#verified.keys()
    if (this.#verified.size >= LOGINS_MAX) this.#remove(oldest!)
    const expiresMs = clock.monotonicMs() + Math.min(result.expiresMs - clock.wallMs(), AGE_MAX_MS)
    this.#verified.set(key, { loginId, user: result.user, expiresMs })
    user.resolve(result.user)
  }

  revoke(loginId: number): void {
    for (const [key, login] of this.#verified) if (login.loginId === loginId) this.#remove(key)
  }

  #remove(key: string): void {
    const login = this.#verified.get(key)
    this.#verified.delete(key)
    if (login !== undefined) this.#deps.send({ kind: 'logout', loginId: login.loginId })
  }
}
