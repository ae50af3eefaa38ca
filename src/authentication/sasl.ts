// The server side of SASL authentication: PLAIN (RFC 4616), SCRAM (RFC 5802) and OAUTHBEARER (RFC 7628).

import type { ScramMechanism } from '../metadata/records.ts'
import { isProof, serverSignature } from '../os/scram.ts'
import type { Random } from '../ports.ts'
import type { Login, Logins } from './authenticator.ts'

const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER'] as const
export type Mechanism = (typeof MECHANISMS)[number]

/** Parses the value of `sasl.enabled.mechanisms`. */
export function mechanismsOf(names: string): readonly Mechanism[] {
  return MECHANISMS.filter((mechanism) => names.split(',').includes(mechanism))
}

/**
 * The result of processing one client message: either a response, with the session if authentication is complete, or a
 * failure with the user name that the client claimed.
 */
export type SaslStep =
  | { readonly answer: string; readonly login?: Login }
  | { readonly refused: string; readonly user: string }

/** Returns a generic failure, so that a client cannot find out which users exist. */
const refusal = (user = 'invalid user name or password'): SaslStep => ({ refused: 'there is no such user with this password', user })

/** One SASL exchange. `next` rejects with a retriable WeirError if the credentials cannot be checked right now. */
export interface SaslExchange {
  next(message: string): Promise<SaslStep>
}

export function saslExchange(mechanism: Mechanism, logins: Logins, random: Random): SaslExchange {
  if (mechanism === 'PLAIN') return plain(logins)
  return mechanism === 'OAUTHBEARER' ? bearer(logins) : new ScramExchange(mechanism, logins, random.id())
}

function plain(logins: Logins): SaslExchange {
  return {
    next: async (message) => {
      const [actsFor, user, password, ...more] = message.split('\0')
      if (user === undefined || password === undefined || more.length > 0) return refusal(user)
      if (actsFor !== '' && actsFor !== user) return refusal(user)
      const login = await logins.withPassword(user, password)
      return login === undefined ? refusal(user) : { answer: '', login }
    }
  }
}

/** The field separator in an OAUTHBEARER message. */
const FIELD_END = '\u0001'
/** Matches the GS2 header: no channel binding, followed by an optional authorization id. */
const BEARER_HEADER = /^n,(?:a=([^,]*))?,$/

function bearer(logins: Logins): SaslExchange {
  return {
    next: async (message) => {
      const [header = '', ...fields] = message.split(FIELD_END)
      const [isHeader, actsFor = ''] = BEARER_HEADER.exec(header) ?? []
      if (isHeader === undefined) return { refused: 'the OAUTHBEARER message has an invalid GS2 header', user: '' }
      const token = fields.map((field) => /^auth=Bearer +(\S+)$/i.exec(field)?.[1]).find((one) => one !== undefined)
      if (token === undefined) return { refused: 'the OAUTHBEARER message contains no bearer token', user: '' }
      const login = await logins.withToken(token)
      if (!login.ok) return { refused: login.fault.message, user: '' }
      const { user } = login.value
      return actsFor === '' || unescaped(actsFor) === user
        ? { answer: '', login: login.value }
        : { refused: 'the authorization id does not match the user in the token', user }
    }
  }
}

/** Matches the SCRAM client-first message: a GS2 header without channel binding, the user name and the nonce. */
const CLIENT_FIRST = /^([ny],(?:a=([^,]*))?,)(n=([^,]*),r=([^,]+)(?:,.*)?)$/s
const CLIENT_FINAL = /^(c=([^,]*),r=([^,]+)(?:,.*)?),p=([^,]+)$/s

class ScramExchange implements SaslExchange {
  readonly #mechanism: ScramMechanism
  readonly #logins: Logins
  readonly #nonce: string
  #begun:
    | {
        readonly login: ReturnType<Logins['find']>
        readonly header: string
        readonly nonce: string
        readonly messages: string
      }
    | undefined

  constructor(mechanism: ScramMechanism, logins: Logins, nonce: string) {
    this.#mechanism = mechanism
    this.#logins = logins
    this.#nonce = nonce
  }

  next(message: string): Promise<SaslStep> {
    return Promise.resolve(this.#begun === undefined ? this.#first(message) : this.#final(message))
  }

  #first(message: string): SaslStep {
    const [, header, actsFor, bare, name, clientNonce] = CLIENT_FIRST.exec(message) ?? []
    if (header === undefined || bare === undefined || name === undefined || clientNonce === undefined) return refusal()
    const user = unescaped(name)
    if (actsFor !== undefined && actsFor !== '' && unescaped(actsFor) !== user) return refusal(user)
    const login = this.#logins.find(user, this.#mechanism)
    const nonce = clientNonce + this.#nonce
    const answer = `r=${nonce},s=${login.credential.salt},i=${login.credential.iterations}`
    this.#begun = { login, header, nonce, messages: `${bare},${answer}` }
    return { answer }
  }

  #final(message: string): SaslStep {
    const { header, login: found, messages, nonce } = this.#begun!
    const [, withoutProof, binding, givenNonce, proof] = CLIENT_FINAL.exec(message) ?? []
    if (withoutProof === undefined || proof === undefined) return refusal(found.user)
    // Some clients (librdkafka before 2.6.1) prepend their own nonce to the combined nonce, so compare only the suffix.
    if (givenNonce?.endsWith(nonce) !== true || binding !== Buffer.from(header).toString('base64')) {
      return refusal(found.user)
    }
    const exchanged = `${messages},${withoutProof}`
    const key = (text: string) => Buffer.from(text, 'base64')
    const { credential, isKnown } = found
    const isRight = isProof(this.#mechanism, key(credential.storedKey), exchanged, key(proof))
    const login = this.#logins.begin(found)
    if (!isKnown || !isRight || !this.#logins.isValid(login)) return refusal(found.user)
    const signature = serverSignature(this.#mechanism, key(credential.serverKey), exchanged)
    return { answer: `v=${signature.toString('base64')}`, login }
  }
}

function unescaped(name: string): string {
  return name.replaceAll('=2C', ',').replaceAll('=3D', '=')
}
