// One connection to a broker of the source: version negotiation, authentication, throttling and decoding.

import { MIRROR_CLIENT_ID_PREFIX } from '../metadata/mirror.ts'
import { assert } from '../base/assert.ts'
import { SerialQueue, yieldToEventLoop } from '../base/async.ts'
import { errorName, weirError, WeirError } from '../base/error-code.ts'
import { printable } from '../base/printable.ts'
import { STORED_BATCH_BYTES_MAX } from '../base/size-limits.ts'
import { readUntrustedResponse, writeRequest, type Api } from '../kafka/api.ts'
import { apiVersions, metadata, saslAuthenticate, saslHandshake } from '../kafka/messages/cluster-messages.ts'
import { fetch } from '../kafka/messages/record-messages.ts'
import { tunnel } from '../kafka/messages/tunnel-messages.ts'
import type { Received, Sent, Shape } from '../kafka/schema.ts'
import { FrameSocket } from './frame-socket.ts'
import type { FetchResult, SendOptions, SourceConfig, SourceConnection, SourcePorts } from './kafka-source.ts'
import type { SaslClient } from './sasl-client.ts'

const TIMEOUT_MS = 30_000
const HANDSHAKE = { timeoutMs: 10_000 }
/** Before version 4, a Metadata request creates the topics that it names. */
export const METADATA_OPTIONS: SendOptions = { ...HANDSHAKE, minVersion: 4 }
const HANDSHAKE_BYTES_MAX = 64 * 1024
const RESPONSE_BYTES_MAX = 64 * 1024 * 1024
const QUEUED_MAX = 10_000
const THROTTLE_MS_MAX = 60_000
/** A connection re-authenticates after this share of its session's lifetime (KIP-368). */
const SESSION_SHARE = 0.8
/** Kafka closes a connection that re-authenticates twice within a second. */
const SESSION_MS_MIN = 1_000
const QUOTED_LENGTH_MAX = 200
const NO_TOPICS = { topics: [], allowAutoTopicCreation: false }
const READ_ONLY_API =
  /^(Fetch|Metadata|OffsetFetch|OffsetForLeaderEpoch|FindCoordinator|WeirTunnel|List\w+|\w*Describe\w*)$/

interface Decoded<Res extends Shape> {
  readonly response: Received<Res>
  readonly frame: Uint8Array
}

export interface ConnectionContext {
  readonly ports: SourcePorts
  readonly config: SourceConfig
  readonly sasl: SaslClient
}

export class BrokerConnection implements SourceConnection {
  readonly address: string
  readonly #context: ConnectionContext
  readonly #socket: FrameSocket
  readonly #queue = new SerialQueue()
  /** Every broker accepts version 0 of ApiVersions. */
  #versions = new Map([[apiVersions.key, { minVersion: 0, maxVersion: 0 }]])
  #queued = 0
  #correlationId = 0
  #throttledUntilMs = -Infinity
  #reauthenticateMs = Infinity

  /** Starts to connect. `handshake` must be called next. */
  constructor(context: ConnectionContext, address: string, onClose: () => void) {
    const { source, secrets } = context.config
    const tls = source.tls ? { ...source, key: secrets.key } : undefined
    this.address = address
    this.#context = context
    this.#socket = new FrameSocket(context.ports, address, tls, onClose)
  }

  /** Negotiates versions, authenticates, and checks that the broker belongs to the expected cluster. */
  async handshake(): Promise<void> {
    const { source, sourceClusterId = '' } = this.#context.config
    let hint = `check that every broker can reach this address${source.tls ? ', and the TLS settings' : ''}`
    try {
      await this.#socket.opened
      hint = `check that this is a Kafka listener, and whether it requires ${source.tls ? 'a client certificate' : 'TLS'}`
      const { apiKeys } = (await this.#exchange(apiVersions, {}, HANDSHAKE)).response
      this.#versions = new Map(apiKeys.map((range) => [range.apiKey, range]))
      // Another product may use the same key for something else.
      this.#versions.delete(tunnel.key)
      hint = source.mechanism === '' ? 'check whether the listener requires SASL' : 'check the SASL settings'
      if (source.mechanism !== '') await this.#authenticate()
      const { clusterId } = await this.send(metadata, NO_TOPICS, METADATA_OPTIONS)
      if (sourceClusterId === '' || clusterId === sourceClusterId) return
      throw this.#socket.fail(
        'INCONSISTENT_CLUSTER_ID',
        `it belongs to cluster ${quoted(clusterId ?? '')}, but the mirror copies cluster ${sourceClusterId}`,
        'check the address; a re-created cluster needs a new mirror'
      )
    } catch (error) {
      this.close()
      throw error instanceof WeirError ? new WeirError({ hint, ...error.fault() }) : error
    }
  }

  /** Returns true if the broker serves the tunnel. Until it has said so, this connection cannot send that API. */
  async negotiateTunnel(): Promise<boolean> {
    if (this.#versions.has(tunnel.key)) return true
    const { brokers, hasTunnel } = await this.send(metadata, { ...NO_TOPICS, withTunnel: true }, METADATA_OPTIONS)
    // A broker that has just started does not know the cluster's feature level.
    if (brokers.length === 0) throw weirError('BROKER_NOT_AVAILABLE', 'the source lists no live brokers')
    if (hasTunnel === true) this.#versions.set(tunnel.key, { minVersion: tunnel.first, maxVersion: tunnel.last })
    return hasTunnel === true
  }

  get isClosed(): boolean {
    return this.#socket.failure !== undefined
  }

  get throttledMs(): number {
    return Math.max(0, this.#throttledUntilMs - this.#nowMs())
  }

  versionOf(api: Api, { minVersion = 0, maxVersion = Infinity }: SendOptions = {}): number {
    const range = this.#versions.get(api.key)
    if (range === undefined) return -1
    const version = Math.min(api.last, range.maxVersion, maxVersion)
    return version >= Math.max(api.first, range.minVersion, minVersion) ? version : -1
  }

  async send<Req extends Shape, Res extends Shape>(
    api: Api<Req, Res>,
    request: Sent<Req>,
    options?: SendOptions
  ): Promise<Received<Res>> {
    return (await this.#enqueue(api, request, options)).response
  }

  fetch(request: Sent<typeof fetch.request>, options?: SendOptions): Promise<FetchResult> {
    return this.#enqueue(fetch, request, options)
  }

  close(): void {
    this.#socket.fail('NETWORK_EXCEPTION', 'the connection was closed by this broker')
  }

  #enqueue<Req extends Shape, Res extends Shape>(
    api: Api<Req, Res>,
    request: Sent<Req>,
    options: SendOptions = {}
  ): Promise<Decoded<Res>> {
    assert(isReadOnly(api), 'a mirror must not change its source')
    if (++this.#queued > QUEUED_MAX) this.#socket.fail('REQUEST_TIMED_OUT', `more than ${QUEUED_MAX} requests wait`)
    return this.#queue.run(async () => {
      this.#queued--
      if (this.throttledMs > 0) await this.#socket.pause(this.throttledMs)
      if (this.#nowMs() >= this.#reauthenticateMs) await this.#authenticate()
      return this.#exchange(api, request, options)
    })
  }

  async #exchange<Req extends Shape, Res extends Shape>(
    api: Api<Req, Res>,
    request: Sent<Req>,
    options: SendOptions
  ): Promise<Decoded<Res>> {
    const { config, ports } = this.#context
    const { name } = api
    const version = this.versionOf(api, options)
    if (version < 0) {
      const message = `source broker ${this.address}: it supports no usable version of ${name}`
      throw weirError(
        'UNSUPPORTED_VERSION',
        message,
        'the source must be a broker, not a controller, and compatible with Kafka 2.1 or later'
      )
    }
    const correlationId = (this.#correlationId = (this.#correlationId + 1) % 2 ** 30)
    const frame = await this.#socket.exchange(
      writeRequest(api, { version, correlationId, clientId: MIRROR_CLIENT_ID_PREFIX + config.name }, request),
      { name, bytesMax: responseBytesMax(api), timeoutMs: options.timeoutMs ?? TIMEOUT_MS }
    )
    const decoding = readUntrustedResponse(api, { version, correlationId }, frame)
    let step = decoding.next()
    while (step.done !== true) {
      await yieldToEventLoop(ports.timers)
      step = decoding.next()
    }
    const response = step.value
    if (typeof response === 'string') {
      throw this.#socket.fail('NETWORK_EXCEPTION', `malformed ${name} v${version} response: ${response}`)
    }
    const { throttleTimeMs = 0 } = response as { readonly throttleTimeMs?: number }
    if (throttleTimeMs > 0) this.#throttledUntilMs = this.#nowMs() + Math.min(throttleTimeMs, THROTTLE_MS_MAX)
    return { response, frame }
  }

  async #authenticate(): Promise<void> {
    const { config, sasl } = this.#context
    const { mechanism } = config.source
    const failure = (reason: string) =>
      this.#socket.fail('SASL_AUTHENTICATION_FAILED', `${mechanism} authentication failed: ${reason}`)
    const offer = (await this.#exchange(saslHandshake, { mechanism }, { ...HANDSHAKE, minVersion: 1 })).response
    if (offer.errorCode !== 0) {
      const enabled = quoted(offer.mechanisms.join(', '))
      throw failure(enabled === '' ? 'the listener does not use SASL' : `the listener accepts only ${enabled}`)
    }
    const reason = await sasl.authenticate(async (message) => {
      const { response } = await this.#exchange(saslAuthenticate, { authBytes: Buffer.from(message) }, HANDSHAKE)
      const { authBytes, errorCode, sessionLifetimeMs } = response
      // The broker's own message is not quoted, because it may repeat the credentials.
      if (errorCode !== 0) throw failure(`the credentials were rejected (${errorName(errorCode)})`)
      const sessionMs = sessionLifetimeMs > 0 ? Math.max(SESSION_MS_MIN, SESSION_SHARE * sessionLifetimeMs) : Infinity
      this.#reauthenticateMs = this.#nowMs() + sessionMs
      return Buffer.from(authBytes).toString()
    })
    if (reason !== undefined) throw failure(reason)
  }

  #nowMs(): number {
    return this.#context.ports.clock.monotonicMs()
  }
}

export function isReadOnly({ name }: Api): boolean {
  return READ_ONLY_API.test(name)
}

function responseBytesMax(api: Api): number {
  if (api.key === fetch.key) return STORED_BATCH_BYTES_MAX + RESPONSE_BYTES_MAX
  return isReadOnly(api) ? RESPONSE_BYTES_MAX : HANDSHAKE_BYTES_MAX
}

/** Makes text from the source safe to include in a message. */
function quoted(text: string): string {
  return printable(text.slice(0, QUOTED_LENGTH_MAX))
}
