// The client side of SASL authentication: PLAIN (RFC 4616), SCRAM (RFC 5802) and OAUTHBEARER (RFC 7628).

import { clientProof, isSameKey, keysOf, saltedPassword, serverSignature, type ScramName } from '../os/scram.ts'
import { requestToken } from '../os/token-request.ts'
import type { SourceConfig, SourcePorts } from './kafka-source.ts'

/** Kafka's range. Fewer iterations would make the proof easier to crack, and more would occupy a thread. */
const ITERATIONS_MIN = 4_096
const ITERATIONS_MAX = 16_384
const SERVER_FIRST = /^r=([^,]+),s=([^,]+),i=(\d{1,10})(?:,|$)/
/** A token is reused for this share of its lifetime, so it is replaced before a connection re-authenticates. */
const TOKEN_REUSE_SHARE = 0.7

/** Sends one SASL message and resolves with the server's response. */
export type SaslRound = (message: string) => Promise<string>

/** Authenticates all connections to one source. */
export class SaslClient {
  readonly #ports: SourcePorts
  readonly #config: SourceConfig
  #cached: { readonly token: string; readonly untilMs: number } | undefined

  constructor(ports: SourcePorts, config: SourceConfig) {
    this.#ports = ports
    this.#config = config
  }

  /** Runs one exchange. Resolves with the reason if it fails on this side, and rejects if `round` does. */
  async authenticate(round: SaslRound): Promise<string | undefined> {
    const { mechanism, username } = this.#config.source
    if (mechanism === 'OAUTHBEARER') return this.#sendToken(round)
    if (mechanism === 'SCRAM-SHA-256' || mechanism === 'SCRAM-SHA-512') return this.#runScram(mechanism, round)
    if (mechanism !== 'PLAIN') return 'the mechanism is not supported'
    await round(`\0${username}\0${this.#config.secrets.password}`)
    return undefined
  }

  async #runScram(mechanism: ScramName, round: SaslRound): Promise<string | undefined> {
    const { source, secrets } = this.#config
    const ownNonce = this.#ports.random.id()
    const first = `n=${source.username.replaceAll('=', '=3D').replaceAll(',', '=2C')},r=${ownNonce}`
    const challenge = await round(`n,,${first}`)
    const [, nonce = '', salt = '', count] = SERVER_FIRST.exec(challenge) ?? []
    if (!nonce.startsWith(ownNonce)) return 'the broker sent an invalid challenge'
    const iterations = Number(count)
    if (iterations < ITERATIONS_MIN || iterations > ITERATIONS_MAX) {
      return `the broker asks for ${iterations} iterations, outside ${ITERATIONS_MIN} to ${ITERATIONS_MAX}`
    }
    const salted = await saltedPassword(mechanism, secrets.password, Buffer.from(salt, 'base64'), iterations)
    const final = `c=biws,r=${nonce}`
    const exchanged = `${first},${challenge},${final}`
    const outcome = await round(`${final},p=${clientProof(mechanism, salted, exchanged).toString('base64')}`)
    const signature = Buffer.from(/^v=([^,]*)/.exec(outcome)?.[1] ?? '', 'base64')
    return isSameKey(signature, serverSignature(mechanism, keysOf(mechanism, salted).serverKey, exchanged))
      ? undefined
      : 'the broker did not prove that it knows the password'
  }

  async #sendToken(round: SaslRound): Promise<string | undefined> {
    let token: string
    try {
      token = await this.#token()
    } catch (error) {
      return `cannot get a token from the token endpoint: ${(error as Error).message}`
    }
    const { extensions } = this.#config.secrets
    const pairs = [`auth=Bearer ${token}`, ...(extensions ? extensions.split('\n') : [])]
    let isAccepted = false
    try {
      isAccepted = (await round(`n,,\u0001${pairs.join('\u0001')}\u0001\u0001`)) === ''
      return isAccepted ? undefined : `the token ${extensions ? 'or an extension ' : ''}was rejected`
    } finally {
      if (!isAccepted) this.#cached = undefined
    }
  }

  async #token(): Promise<string> {
    const { source, secrets } = this.#config
    if (source.tokenEndpoint === '') return secrets.token
    const nowMs = this.#ports.clock.monotonicMs()
    if (this.#cached !== undefined && nowMs < this.#cached.untilMs) return this.#cached.token
    const { tokenEndpoint: url, username: clientId, scope } = source
    const { token, lifetimeMs } = await requestToken({ url, clientId, clientSecret: secrets.password, scope })
    this.#cached = { token, untilMs: nowMs + TOKEN_REUSE_SHARE * lifetimeMs }
    return token
  }
}
