// Fuzzes the Kafka protocol: every version of every API in src/lib/kafka/messages.

import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { readResponse, writeRequest, type Api } from '../../../../src/lib/kafka/api.ts'
import { ELEMENTS_MAX } from '../../../../src/lib/kafka/message-codec.ts'
import { saslAuthenticate, saslHandshake } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { tunnel } from '../../../../src/lib/kafka/messages/tunnel-messages.ts'
import type { Sent, Shape } from '../../../../src/lib/kafka/schema.ts'
import { APIS } from '../../../unit/src/lib/kafka/apis.ts'
import type { FuzzStep } from '../step.ts'
import { framed, withLength } from '../corruption.ts'
import { text, type FuzzField, type FuzzStruct } from '../message.ts'
import type { FuzzEndpoint, Protocol, FuzzReply, Session } from '../protocol.ts'
import { FramedConnection, hasError } from './connection.ts'
import { PASSWORD, USER } from './credentials.ts'
import { KafkaEncoder, kafkaFields } from './kafka-encoding.ts'
import { TUNNEL_CALLS } from './tunnel.ts'

const CLIENT_ID: FuzzField = { ...text('clientId', 'fuzz'), optional: true, isShared: true }
const UNKNOWN_TAG: FuzzField = { name: 'unknownTag', kind: 'integer', bits: 64, id: 99, optional: true, isShared: true }

export const KAFKA: Protocol = {
  messages: [
    ...APIS.map((api) => ({
      name: api.name,
      versions: Array.from({ length: api.last - api.first + 1 }, (_, index) => [
        CLIENT_ID,
        ...body(api, api.first + index)
      ])
    })),
    ...TUNNEL_CALLS.map(({ fields, name }) => ({ name, versions: [[CLIENT_ID, ...fields, UNKNOWN_TAG]] }))
  ],
  openings: [
    ['JoinGroup', 'JoinGroup'],
    ['JoinGroup', 'JoinGroup', 'SyncGroup'],
    ['ConsumerGroupHeartbeat'],
    ['ShareGroupHeartbeat'],
    ['AlterShareGroupOffsets'],
    // The group starts at offset 0, and the first ShareFetch opens a session and acquires records.
    ['AlterShareGroupOffsets', 'ShareFetch'],
    ['AlterShareGroupOffsets', 'ShareFetch', 'ShareAcknowledge'],
    ['OffsetCommit'],
    ['InitProducerId'],
    ['InitProducerId', 'AddOffsetsToTxn', 'AddPartitionsToTxn'],
    ['Produce', 'Fetch'],
    ['CreateTopics']
  ],
  elementsMax: ELEMENTS_MAX,
  connect: (endpoint) => new KafkaSession(endpoint)
}

function body(api: Api, version: number): FuzzField[] {
  return [...kafkaFields(api.request, version), UNKNOWN_TAG]
}

/** The next epoch of a fetch or share session is not part of the response, so this adds it for later requests. */
function withNextEpoch({ sessionEpoch, shareSessionEpoch }: FuzzStruct, response: object): object {
  if (typeof sessionEpoch === 'bigint' && 'sessionId' in response) {
    return { ...response, sessionEpoch: response.sessionId === 0 ? 0 : Number(sessionEpoch) + 1 }
  }
  if (typeof shareSessionEpoch !== 'bigint' || !('errorCode' in response)) return response
  if (response.errorCode === ErrorCode.SHARE_SESSION_NOT_FOUND) return { ...response, shareSessionEpoch: 0 }
  return response.errorCode === 0 ? { ...response, shareSessionEpoch: Number(shareSessionEpoch) + 1 } : response
}

/** Encodes a valid request without its length prefix. */
export function validRequest<Req extends Shape>(api: Api<Req>, version: number, request: Sent<Req>): Buffer {
  return Buffer.concat(writeRequest(api, { version, correlationId: 1, clientId: 'fuzz' }, request)).subarray(4)
}

export class KafkaSession implements Session {
  readonly #endpoint: FuzzEndpoint
  #connection: FramedConnection | undefined
  /** False when the next response may belong to an earlier request. */
  #isSynchronized = false

  constructor(endpoint: FuzzEndpoint) {
    this.#endpoint = endpoint
  }

  async send(step: FuzzStep, request: FuzzStruct): Promise<FuzzReply> {
    const tunneled = TUNNEL_CALLS.find(({ name }) => name === step.message)
    const api: Api = tunneled ? tunnel : APIS.find(({ name }) => name === step.message)!
    const version = api.last - step.age
    const header = new KafkaEncoder(false)
    header.out.int16(api.key)
    header.out.int16(version)
    header.out.int32(1)
    header.struct([CLIENT_ID], request)
    if (version >= api.flexibleFrom) header.out.uvarint(0)
    const encoder = new KafkaEncoder(version >= api.flexibleFrom)
    encoder.out.bytes(header.out.finish())
    encoder.struct(body(api, version), tunneled?.wrap(request) ?? request)
    const frame = await this.exchange(step, encoder.out.finish())
    // Corruption may have changed the API key or version, and therefore the layout of the response.
    if (frame === undefined || step.corruptions.length > 0)
      return { outcome: frame === undefined ? 'closed' : 'rejected' }
    if (frame.payload === undefined) return { outcome: 'accepted' }
    const { response } = readResponse(api, version, frame.payload)
    if (tunneled && !hasError(response)) return tunneled.reply(response)
    // After a handshake the connection expects SASL messages, which protocols/sasl.ts sends.
    if (api.key === saslHandshake.key) this.#isSynchronized = false
    return { outcome: hasError(response) ? 'rejected' : 'accepted', response: withNextEpoch(request, response) }
  }

  /** Sends a framed message. Returns the broker's next frame, or undefined if the broker closes the connection. */
  async exchange(step: FuzzStep, message: Uint8Array): Promise<{ readonly payload: Buffer | undefined } | undefined> {
    const isUsable = this.#isSynchronized && this.#connection?.frames.isClosed === false
    this.#isSynchronized = false
    const connection = isUsable ? this.#connection! : await this.#connect()
    await connection.send(framed(step, message, withLength), step.delivery)
    const frame = await connection.frames.next()
    if (connection === this.#connection) {
      this.#isSynchronized = (step.delivery === 'whole' || step.delivery === 'split') && step.corruptions.length === 0
    }
    return frame
  }

  async #connect(): Promise<FramedConnection> {
    this.disconnect()
    const connection = new FramedConnection(this.#endpoint, 4)
    this.#connection = connection
    if (this.#endpoint.identity !== 'user') return connection
    for (const request of [
      validRequest(saslHandshake, 1, { mechanism: 'PLAIN' }),
      validRequest(saslAuthenticate, 2, { authBytes: Buffer.from(`\0${USER}\0${PASSWORD}`) })
    ]) {
      await connection.send(withLength(request), 'whole')
      await connection.frames.next()
    }
    return connection
  }

  disconnect(): void {
    this.#connection?.socket.destroy()
  }
}
