// The server side of SASL authentication: PLAIN (RFC 4616), SCRAM (RFC 5802) and OAUTHBEARER (RFC 7628).

import type { ScramMechanism } from '../metadata/records.ts'
import { verifyProof, serverSignature } from '../os/scram.ts'
import type { Random } from '../ports.ts'
import type { AuthenticatedSession, Authenticator } from './authenticator.ts'

const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER'] as const
export type SaslMechanism = (typeof MECHANISMS)[number]

/** Parses the value of `sasl.enabled.mechanisms`. */
export function mechanismsOf(names: string): readonly SaslMechanism[] {
  return MECHANISMS.filter((mechanism) => names.split(/ *, */).includes(mechanism))
}

/**
 * The result of processing one client message: either a response, with the session if authentication is complete, or a
 * failure with the user name that the client claimed.
 */
export type SaslStep =
  | { readonly response: string; readonly session?: AuthenticatedSession }
  | { readonly failure: string; readonly user: string }

/** Returns a generic failure, so that a client cannot find out which users exist. */
const invalidCredentials = (user = ''): SaslStep => ({ failure: 'invalid user name or password', user })

/** One SASL exchange. `next` rejects with a retriable WeirError if the credentials cannot be checked right now. */
export interface SaslExchange {
  next(message: string): Promise<SaslStep>
}

export function createSaslExchange(
  mechanism: SaslMechanism,
  authenticator: Authenticator,
  random: Random
): SaslExchange {
  if (mechanism === 'PLAIN') return plain(authenticator)
  return mechanism === 'OAUTHBEARER' ? bearer(authenticator) : new ScramExchange(mechanism, authenticator, random.id())
}

function plain(authenticator: Authenticator): SaslExchange {
  return {
    next: async (message) => {
      const [authorizationId, user, password, ...more] = message.split('\0')
      if (user === undefined || password === undefined || more.length > 0) return invalidCredentials(user)
      if (authorizationId !== '' && authorizationId !== user) return invalidCredentials(user)
      const session = await authenticator.authenticatePassword(user, password)
      return session === undefined ? invalidCredentials(user) : { response: '', session }
    }
  }
}

/** The field separator in an OAUTHBEARER message. */
const FIELD_SEPARATOR = '\u0001'
/** Matches the GS2 header: no channel binding, followed by an optional authorization id. */
const BEARER_HEADER = /^n,(?:a=([^,]*))?,$/

function bearer(authenticator: Authenticator): SaslExchange {
  return {
    next: async (message) => {
      const [header = '', ...fields] = message.split(FIELD_SEPARATOR)
      const [isHeader, authorizationId = ''] = BEARER_HEADER.exec(header) ?? []
      if (isHeader === undefined) return { failure: 'the OAUTHBEARER message has an invalid GS2 header', user: '' }
      const token = fields.map((field) => /^auth=Bearer +(\S+)$/i.exec(field)?.[1]).find((one) => one !== undefined)
      if (token === undefined) return { failure: 'the OAUTHBEARER message contains no bearer token', user: '' }
      const session = await authenticator.authenticateToken(token)
      if (!session.ok) return { failure: session.fault.message, user: '' }
      const { user } = session.value
      return authorizationId === '' || unescapeName(authorizationId) === user
        ? { response: '', session: session.value }
        : { failure: 'the authorization id does not match the user in the token', user }
    }
  }
}

/** Matches the SCRAM client-first message: a GS2 header without channel binding, the user name and the nonce. */
const CLIENT_FIRST = /^([ny],(?:a=([^,]*))?,)(n=([^,]*),r=([^,]+)(?:,.*)?)$/s
const CLIENT_FINAL = /^(c=([^,]*),r=([^,]+)(?:,.*)?),p=([^,]+)$/s

class ScramExchange implements SaslExchange {
  readonly #mechanism: ScramMechanism
  readonly #authenticator: Authenticator
  readonly #nonce: string
  #firstRound:
    | {
        readonly stored: ReturnType<Authenticator['findCredential']>
        readonly header: string
        readonly nonce: string
        readonly messages: string
      }
    | undefined

  constructor(mechanism: ScramMechanism, authenticator: Authenticator, nonce: string) {
    this.#mechanism = mechanism
    this.#authenticator = authenticator
    this.#nonce = nonce
  }

  next(message: string): Promise<SaslStep> {
    return Promise.resolve(
      this.#firstRound === undefined ? this.#handleClientFirst(message) : this.#handleClientFinal(message)
    )
  }

  #handleClientFirst(message: string): SaslStep {
    const [, header, authorizationId, bare, name, clientNonce] = CLIENT_FIRST.exec(message) ?? []
    if (header === undefined || bare === undefined || name === undefined || clientNonce === undefined)
      return invalidCredentials()
    const user = unescapeName(name)
    if (authorizationId !== undefined && authorizationId !== '' && unescapeName(authorizationId) !== user)
      return invalidCredentials(user)
    const stored = this.#authenticator.findCredential(user, this.#mechanism)
    const nonce = clientNonce + this.#nonce
    const response = `r=${nonce},s=${stored.credential.salt},i=${stored.credential.iterations}`
    this.#firstRound = { stored, header, nonce, messages: `${bare},${response}` }
    return { response }
  }

  #handleClientFinal(message: string): SaslStep {
    const { header, stored, messages, nonce } = this.#firstRound!
    const [, withoutProof, binding, givenNonce, proof] = CLIENT_FINAL.exec(message) ?? []
    if (withoutProof === undefined || proof === undefined) return invalidCredentials(stored.user)
    // Some clients (librdkafka before 2.6.1) prepend their own nonce to the combined nonce, so compare only the suffix.
    if (givenNonce?.endsWith(nonce) !== true || binding !== Buffer.from(header).toString('base64')) {
      return invalidCredentials(stored.user)
    }
    const exchanged = `${messages},${withoutProof}`
    const key = (text: string) => Buffer.from(text, 'base64')
    const { credential, isKnown } = stored
    const isValidProof = verifyProof(this.#mechanism, key(credential.storedKey), exchanged, key(proof))
    const session = this.#authenticator.createSession(stored)
    if (!isKnown || !isValidProof || !this.#authenticator.isValid(session)) return invalidCredentials(stored.user)
    const signature = serverSignature(this.#mechanism, key(credential.serverKey), exchanged)
    return { response: `v=${signature.toString('base64')}`, session }
  }
}

function unescapeName(name: string): string {
  return name.replaceAll('=2C', ',').replaceAll('=3D', '=')
}
