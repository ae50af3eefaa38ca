// Fuzzes SASL on the Kafka listener. The tokens of each mechanism are sent in SaslAuthenticate requests, or without a
// request header after SaslHandshake v0.

import { createHash, createHmac, pbkdf2Sync } from 'node:crypto'

import { readResponse } from '../../../../src/lib/kafka/api.ts'
import { metadata, saslAuthenticate, saslHandshake } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { validStep } from '../conversation.ts'
import type { FuzzStep } from '../step.ts'
import { corrupt } from '../corruption.ts'
import { bytesOf, join, text, type FuzzField, type FuzzStruct } from '../message.ts'
import type { FuzzEndpoint, Protocol, FuzzReply, Session } from '../protocol.ts'
import { PASSWORD, token, TOKEN_FIELDS, USER } from './credentials.ts'
import { KafkaSession, validRequest } from './kafka.ts'

/** The SaslHandshake version. -1 sends the token without a handshake. */
const HANDSHAKE: FuzzField = { name: 'handshake', kind: 'integer', bits: 8, samples: [1, 1, 0, 0, -1] }
const CLIENT_FIRST = [
  text('binding', 'n', 'y', 'p=tls-unique'),
  text('actsFor', '', `a=${USER}`, 'a=bob'),
  text('user', USER, 'b=2Cob'),
  text('nonce', 'nonce'),
  text('extensions', '', ',tokenauth=true')
]
const SCRAM_FIELDS = [
  HANDSHAKE,
  ...CLIENT_FIRST,
  text('password', PASSWORD, 'wrong'),
  text('bindingSuffix', ''),
  text('noncePrefix', '', 'nonce'),
  text('finalExtensions', '', ',x=y'),
  text('proofSuffix', '')
]

export const SASL: Protocol = {
  messages: Object.entries({
    PLAIN: [HANDSHAKE, text('actsFor', '', USER, 'bob'), text('user', USER, 'bob'), text('password', PASSWORD)],
    'SCRAM-SHA-256': SCRAM_FIELDS,
    'SCRAM-SHA-512': SCRAM_FIELDS,
    OAUTHBEARER: [
      HANDSHAKE,
      text('header', 'n,,', `n,a=${USER},`),
      text('scheme', 'auth=Bearer '),
      text('suffix', '\u0001\u0001', '\u0001key=value\u0001\u0001'),
      ...TOKEN_FIELDS
    ],
    Metadata: []
  }).map(([name, fields]) => ({ name, versions: [fields] })),
  openings: [['PLAIN'], ['SCRAM-SHA-256'], ['SCRAM-SHA-512'], ['OAUTHBEARER']],
  elementsMax: 0,
  connect: (endpoint) => new SaslSession(endpoint)
}

/**
 * A SASL session. Each step is a complete authentication exchange, so the next step on the same connection
 * re-authenticates.
 */
class SaslSession implements Session {
  readonly #endpoint: FuzzEndpoint
  readonly #kafka: KafkaSession

  constructor(endpoint: FuzzEndpoint) {
    this.#endpoint = endpoint
    this.#kafka = new KafkaSession(endpoint)
  }

  async send(step: FuzzStep, fields: FuzzStruct): Promise<FuzzReply> {
    const outcome = await this.#authenticate(step, fields)
    if (outcome !== 'accepted') this.disconnect()
    return { outcome }
  }

  async #authenticate(step: FuzzStep, fields: FuzzStruct): Promise<FuzzReply['outcome']> {
    const { message: mechanism } = step
    const valid = validStep(mechanism)
    if (mechanism === 'Metadata') {
      return (await this.#kafka.exchange(step, validRequest(metadata, 4, { topics: [] }))) ? 'accepted' : 'closed'
    }
    const isBare = fields.handshake === 0n
    if (fields.handshake !== -1n) {
      await this.#kafka.exchange(valid, validRequest(saslHandshake, isBare ? 0 : 1, { mechanism }))
    }
    let response: Buffer | FuzzReply['outcome']
    if (mechanism === 'PLAIN') {
      response = await this.#sendToken(step, join(fields.actsFor, '\0', fields.user, '\0', fields.password), isBare)
    } else if (mechanism === 'OAUTHBEARER') {
      const bytes = join(fields.header, '\u0001', fields.scheme, token(fields, this.#endpoint.tokenKey), fields.suffix)
      response = await this.#sendToken(step, bytes, isBare)
    } else {
      const [firstStep, finalStep] = step.variant % 2 === 0 ? [valid, step] : [step, valid]
      const header = join(fields.binding, ',', fields.actsFor, ',')
      const first = join('n=', fields.user, ',r=', fields.nonce, fields.extensions)
      response = await this.#sendToken(firstStep, join(header, first), isBare)
      if (typeof response === 'string') return response
      response = await this.#sendToken(finalStep, scramFinal(mechanism, fields, header, first, response), isBare)
    }
    return typeof response === 'string' ? response : 'accepted'
  }

  /**
   * Sends a SASL token, and returns the token in the broker's response. If the broker rejects the token or closes the
   * connection, returns that outcome instead.
   */
  async #sendToken(step: FuzzStep, bytes: Buffer, isBare: boolean): Promise<Buffer | FuzzReply['outcome']> {
    const authBytes = step.isFrameCorrupted ? bytes : corrupt(bytes, step.corruptions)
    const rest = step.isFrameCorrupted ? step : { ...step, corruptions: [] }
    const frame = await this.#kafka.exchange(
      rest,
      isBare ? authBytes : validRequest(saslAuthenticate, 2, { authBytes })
    )
    if (frame === undefined) return 'closed'
    if (frame.payload === undefined || rest.corruptions.length > 0) return 'rejected'
    if (isBare) return frame.payload
    const { response } = readResponse(saslAuthenticate, 2, frame.payload)
    return response.errorCode === 0 ? Buffer.from(response.authBytes) : 'rejected'
  }

  disconnect(): void {
    this.#kafka.disconnect()
  }
}

/** Builds the SCRAM client-final message (RFC 5802), with a proof that is correct for the edited fields. */
function scramFinal(mechanism: string, fields: FuzzStruct, header: Buffer, first: Buffer, challenge: Buffer): Buffer {
  const [, nonce = '', salt = '', iterations = '1'] = /^r=(.*),s=([^,]*),i=(\d+)$/s.exec(challenge.toString()) ?? []
  const [hash, bytes] = mechanism === 'SCRAM-SHA-256' ? ['sha256', 32] : ['sha512', 64]
  const final = join(
    `c=${header.toString('base64')}`,
    fields.bindingSuffix,
    ',r=',
    fields.noncePrefix,
    nonce,
    fields.finalExtensions
  )
  const salted = pbkdf2Sync(bytesOf(fields.password), Buffer.from(salt, 'base64'), Number(iterations), bytes, hash)
  const clientKey = createHmac(hash, salted).update('Client Key').digest()
  const signature = createHmac(hash, createHash(hash).update(clientKey).digest())
    .update(join(first, ',', challenge, ',', final))
    .digest()
  const proof = Buffer.from(clientKey.map((byte, index) => byte ^ signature[index]!))
  return join(final, `,p=${proof.toString('base64')}`, fields.proofSuffix)
}
