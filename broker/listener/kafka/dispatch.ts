// Decodes a request, runs the handler of its API and encodes the response. Knows no sockets.

import type { Quotas } from '../../../src/access/quotas.ts'
import { nextTurn } from '../../../src/base/async.ts'
import { ByteReader } from '../../../src/base/bytes.ts'
import { ErrorCode, WeirError, type Fault } from '../../../src/base/error-code.ts'
import type { Principal } from '../../../src/base/principal.ts'
import {
  readLargeRequest,
  readRequest,
  readRequestHeader,
  readSmallRequest,
  serves,
  writeLargeResponse,
  writeResponse,
  type Api,
  type RequestHeader
} from '../../../src/kafka/api.ts'
import { apiVersions } from '../../../src/kafka/messages/cluster-messages.ts'
import { fetch, produce } from '../../../src/kafka/messages/record-messages.ts'
import type { Received, Sent, Shape } from '../../../src/kafka/schema.ts'
import type { Sliced } from '../../../src/kafka/sliced-codec.ts'
import type { AuthenticatedSession } from '../../../src/authentication/authenticator.ts'
import type { SaslExchange } from '../../../src/authentication/sasl.ts'
import type { Clock, Ports, Timers } from '../../../src/ports.ts'
import { messageOf } from './admin-requests.ts'
import { translateErrors } from './error-codes.ts'
import { errorResponse } from './error-responses.ts'
import { MS_PER_PERCENT, RequestMeter } from './request-meter.ts'

/** The client that sent a request. */
export interface Client {
  readonly principal: Principal
  readonly peer: string
  /** The local address to which the client connected, without port. */
  readonly dialled: string
  /** Name of the listener at which it came; empty = it has none. */
  readonly listener: string
  /** Whether it has to log in unless it has a certificate. */
  readonly requiresSasl: boolean
  /** Aborted when the connection is closed. */
  readonly signal: AbortSignal
  /** As the last request named it; empty = it has none. */
  clientId: string
  /** Whether it has shown a certificate of a trusted authority. */
  readonly hasClientCertificate: boolean
  /** The login under way, and the last one that succeeded. */
  exchange: SaslExchange | undefined
  saslSession: AuthenticatedSession | undefined
  /** Set after SaslHandshake v0 until authentication ends. Meanwhile frames are SASL tokens, not requests. */
  onSaslToken: ((token: Uint8Array) => Promise<DispatchResult>) | undefined
  /** Since when its fetches have had no records while it was above its quota, monotonic ms. */
  throttledSinceMs?: number | undefined
  /** Closes the connection once the requests in progress are answered. */
  finish(): void
  /** Starts no further request until those in progress are answered, so that no Produce overtakes them. */
  preventOverlap(): void
  /** Aborts `signal` with AUTHENTICATION_ENDED. The connection is about to be closed for that reason. */
  endAuthentication(): void
  /** Starts no request for so long, because the client is above a quota. */
  throttle(delayMs: number): void
  /** Whether the client has connected again after this connection was closed. */
  hasReturned(): boolean
}

export interface Call {
  readonly version: number
  readonly client: Client
  /** The bytes in the request are views of it. */
  readonly frame: Uint8Array
  /** The request took several turns to decode. Its handler should not process it in one turn either. */
  readonly isLarge: boolean
  /** For the further turns that the request takes, so that they count for the client's quota. */
  readonly timers: Timers
  /** Set by a handler to be called once the response was sent. Never called if the connection breaks before. */
  whenSent?: () => void
}

/** A handler returns this when the client expects no response. */
export const NO_RESPONSE = Symbol('no response')

/** A handler returns this to close the connection instead of sending a response. */
export class CloseConnection {
  readonly reason: string
  constructor(reason: string) {
    this.reason = reason
  }
}

export type DispatchResult = Frame | typeof NO_RESPONSE | CloseConnection

export interface Frame {
  readonly parts: readonly Uint8Array[]
  readonly whenSent: (() => void) | undefined
}

type HandlerResult<Res extends Shape> = Sent<Res> | typeof NO_RESPONSE | CloseConnection

export interface Handler {
  readonly api: Api
  readonly run: (request: never, call: Call) => HandlerResult<Shape> | Promise<HandlerResult<Shape>>
}

/**
 * `run` is called in the order of the connection: for Produce in the turn in which it arrived, unless it is large. When
 * it throws, the response has that error for the whole request: the code of a WeirError, or UNKNOWN_SERVER_ERROR.
 */
export function handler<Req extends Shape, Res extends Shape>(
  api: Api<Req, Res>,
  run: (request: Received<Req>, call: Call) => HandlerResult<Res> | Promise<HandlerResult<Res>>
): Handler {
  return { api, run }
}

export interface DispatchDependencies {
  readonly onInternalError: Ports['onInternalError']
  readonly clock: Clock
  readonly timers: Timers
  readonly quotas: Quotas
  /** Why a client may not send a request to `api`; undefined when it may. */
  readonly faultOf?: (api: Api, client: Client) => string | undefined
  /** Why a large request is rejected without running its handler. */
  readonly checkLimits?: (api: Api, request: unknown) => Fault | undefined
}

/** Longest wait of a client whose requests take too much time, ms: it must not miss its heartbeats. */
const REQUEST_DELAY_MS_MAX = 1_000
/**
 * Longest time for which a connection is muted, ms: clients give up on requests that take longer. After it a consumer
 * that is still above its quota gets empty responses, and a producer's requests are held back.
 */
const MUTE_MS_MAX = 10_000
const INT32_MAX = 2 ** 31 - 1

export class Dispatch {
  readonly #handlers: ReadonlyMap<number, Handler>
  readonly #deps: DispatchDependencies

  constructor(handlers: readonly Handler[], deps: DispatchDependencies) {
    this.#deps = deps
    this.#handlers = new Map([...handlers, versionsHandler(handlers)].map((one) => [one.api.key, one]))
  }

  /** True for Produce, which may start while other Produce requests are in progress. `frame` has a whole header. */
  mayOverlap(frame: Uint8Array): boolean {
    return frame[0] === 0 && frame[1] === produce.key
  }

  /**
   * How long to hold a request back before asking again, ms. A Produce waits while its client is above the quota,
   * whichever connection has used it up. `frame` has a whole header, and was first held back at `sinceMs`.
   */
  pauseMs(frame: Uint8Array, { onSaslToken, principal }: Client, sinceMs: number | undefined): number {
    const { quotas } = this.#deps
    if (quotas.isEmpty || onSaslToken !== undefined || !this.mayOverlap(frame)) return 0
    const clientId = readRequestHeader(new ByteReader(frame)).clientId ?? ''
    return quotas.pauseMs({ principal, clientId }, 'producer_byte_rate', sinceMs)
  }

  /** True for a Produce request with acks=0. `frame` has a whole header. */
  expectsNoResponse(frame: Uint8Array, { onSaslToken }: Client): boolean {
    if (onSaslToken !== undefined || !this.mayOverlap(frame)) return false
    const reader = new ByteReader(frame)
    const { version } = readRequestHeader(reader)
    return serves(produce, version) && readRequest(produce, version, reader).acks === 0 && reader.fault === undefined
  }

  /** `frame` comes without its length prefix, and belongs to the handler from then on. */
  async serve(frame: Uint8Array, client: Client): Promise<DispatchResult> {
    if (client.onSaslToken !== undefined) return client.onSaslToken(frame)
    const reader = new ByteReader(frame)
    const header = readRequestHeader(reader)
    const headerFault = reader.fault
    if (headerFault !== undefined) return new CloseConnection(`a request without a whole header: ${headerFault}`)
    const found = this.#handlers.get(header.apiKey)
    if (found === undefined) return closeAfter(header, 'no such API here')
    const { api } = found
    if (!serves(api, header.version)) {
      if (api.key === apiVersions.key) return unsupportedApiVersions(header)
      return closeAfter(header, `${api.name} is served in versions ${api.first} to ${api.last}`)
    }
    const wrong = this.#deps.faultOf?.(api, client)
    if (wrong !== undefined) return closeAfter(header, wrong)
    const { version } = header
    const bodyAt = reader.position
    const request = readSmallRequest(api, version, reader)
    client.clientId = header.clientId ?? ''
    const isLarge = request === undefined
    const timers = isLarge || !carriesRecords(api) ? this.#timersFor(client) : this.#deps.timers
    const call = { version, client, frame, isLarge, timers }
    if (!isLarge) {
      if (timers instanceof RequestMeter) await nextTurn(timers)
      return this.#run(found, header, request, reader.fault, call)
    }
    client.preventOverlap()
    const body = new ByteReader(frame, bodyAt)
    const large = await inTurns(timers, readLargeRequest(api, version, body))
    return this.#run(found, header, large, body.fault, call)
  }

  #timersFor(client: Client): Timers {
    const { quotas, timers } = this.#deps
    return quotas.perSecond(client, 'request_percentage') === Infinity ? timers : new RequestMeter(this.#deps, client)
  }

  async #run(
    { api, run }: Handler,
    header: RequestHeader,
    request: Received<Shape>,
    malformed: string | undefined,
    call: Call
  ): Promise<DispatchResult> {
    if (malformed !== undefined) return closeAfter(header, `malformed ${api.name}: ${malformed}`)
    const { client, timers } = call
    const exceeded = call.isLarge ? this.#deps.checkLimits?.(api, request) : undefined
    if (exceeded !== undefined) {
      const response = errorResponse(api, request, exceeded.code, messageOf(exceeded))!
      return encode(api, header, this.#throttled(api, client, response), call)
    }
    const meter = timers instanceof RequestMeter ? timers : undefined
    const startedMs = this.#deps.clock.monotonicMs()
    try {
      const running = run(request as never, call)
      const tookMs = this.#deps.clock.monotonicMs() - startedMs
      if (meter === undefined) this.#deps.quotas.record(client, 'request_percentage', tookMs / MS_PER_PERCENT)
      const result = await running
      meter?.charge()
      const encoded = encode(api, header, this.#throttled(api, client, result), call, call.whenSent)
      return encoded instanceof Promise ? await encoded : encoded
    } catch (error) {
      const errorCode = this.#codeOf(error, api, header, client)
      return encode(api, header, errorResponse(api, request, errorCode) ?? closeAfter(header, String(error)), call)
    }
  }

  /** Tells a client that is above a quota how long it has to wait, and sees to it. */
  #throttled(api: Api, client: Client, result: HandlerResult<Shape>): HandlerResult<Shape> {
    const { quotas } = this.#deps
    if (quotas.isEmpty) return result
    // A producer that knows the whole delay sends nothing that would time out meanwhile.
    const bytes =
      api.key === produce.key
        ? Math.min(quotas.delayMs(client, 'producer_byte_rate'), INT32_MAX)
        : api.key !== fetch.key
          ? 0
          : Math.min(quotas.delayMs(client, 'consumer_byte_rate', client.throttledSinceMs), MUTE_MS_MAX)
    const delayMs = Math.max(bytes, Math.min(quotas.delayMs(client, 'request_percentage'), REQUEST_DELAY_MS_MAX))
    if (delayMs === 0) return result
    client.throttle(Math.min(delayMs, MUTE_MS_MAX))
    const isTold = result !== NO_RESPONSE && !(result instanceof CloseConnection) && 'throttleTimeMs' in api.response
    return isTold ? { ...result, throttleTimeMs: delayMs } : result
  }

  #codeOf(error: unknown, api: Api, { version }: RequestHeader, { peer }: Client): number {
    if (error instanceof WeirError) return error.code
    this.#deps.onInternalError(error, { request: api.name, version, peer })
    return ErrorCode.UNKNOWN_SERVER_ERROR
  }
}

/** Small requests of these APIs are the hot path: they take no extra turn, and their responses are not sliced. */
function carriesRecords({ key }: Api): boolean {
  return key === produce.key || key === fetch.key
}

function encode(
  api: Api,
  { version, correlationId }: RequestHeader,
  result: HandlerResult<Shape>,
  { isLarge, timers }: Call,
  whenSent?: () => void
): DispatchResult | Promise<DispatchResult> {
  if (result === NO_RESPONSE || result instanceof CloseConnection) return result
  translateErrors(api, version, result)
  if (!isLarge && carriesRecords(api)) return { parts: writeResponse(api, version, correlationId, result), whenSent }
  // A small request may have a large response, too.
  const slices = writeLargeResponse(api, version, correlationId, result)
  const first = isLarge ? undefined : slices.next()
  return first?.done === true
    ? { parts: first.value, whenSent }
    : inTurns(timers, slices).then((parts) => ({ parts, whenSent }))
}

/** Runs each slice in a turn of its own, and resolves in yet another one. */
async function inTurns<T>(timers: Timers, work: Sliced<T>): Promise<T> {
  await nextTurn(timers)
  for (;;) {
    const step = work.next()
    await nextTurn(timers)
    if (step.done === true) return step.value
  }
}

/** Kafka, too, closes the connection after a request that it cannot decode. */
function closeAfter({ apiKey, version, clientId }: RequestHeader, reason: string): CloseConnection {
  return new CloseConnection(`request of API ${apiKey} v${version} from client ${JSON.stringify(clientId)}: ${reason}`)
}

// ---- ApiVersions ------------------------------------------------------------------------------------------

/** KIP-890: a producer gets a new epoch for each transaction. Java clients from 4.0 on look for it. */
const FEATURES = {
  finalizedFeaturesEpoch: 0,
  supportedFeatures: [{ name: 'transaction.version', minVersion: 0, maxVersion: 2 }],
  finalizedFeatures: [{ name: 'transaction.version', minVersionLevel: 2, maxVersionLevel: 2 }]
}
/** Java clients 3.3 to 3.7 cannot connect if a supported feature has minimum version 0 (KAFKA-17011). */
const ZERO_MINIMUM_FROM = 4
const FEATURES_WITHOUT_ZERO_MINIMUM = {
  ...FEATURES,
  supportedFeatures: FEATURES.supportedFeatures.filter(({ minVersion }) => minVersion > 0)
}

/** ApiVersions lists exactly the APIs that have a handler. */
function versionsHandler(handlers: readonly Handler[]): Handler {
  const apiKeys = [...handlers.map(({ api }) => api), apiVersions as unknown as Api]
    .sort((a, b) => a.key - b.key)
    .map(({ key, listedFrom, last }) => ({ apiKey: key, minVersion: listedFrom, maxVersion: last }))
  return handler(apiVersions, (_request, { version }) => ({
    errorCode: 0,
    apiKeys,
    ...(version >= ZERO_MINIMUM_FROM ? FEATURES : FEATURES_WITHOUT_ZERO_MINIMUM)
  }))
}

/** KIP-511: answers an unknown version in the oldest layout, which every client reads, with the versions served. */
function unsupportedApiVersions({ correlationId }: RequestHeader): Frame {
  const { key, first, last } = apiVersions
  const parts = writeResponse(apiVersions as unknown as Api, 0, correlationId, {
    errorCode: ErrorCode.UNSUPPORTED_VERSION,
    apiKeys: [{ apiKey: key, minVersion: first, maxVersion: last }]
  })
  return { parts, whenSent: undefined }
}
