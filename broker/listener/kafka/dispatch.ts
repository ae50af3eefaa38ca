// Decodes a Kafka request, runs the handler for its API and encodes the response. This module performs no socket I/O.

import { assert } from '../../../src/lib/base/assert.ts'
import { runSliced } from '../../../src/lib/base/async.ts'
import type { ResponsePart } from '../../../src/lib/base/file-range.ts'
import { ByteReader } from '../../../src/lib/base/bytes.ts'
import { ErrorCode, WeirError, type Fault } from '../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import type { ClientMemory } from '../../../src/lib/base/memory/client-memory.ts'
import {
  readLargeRequest,
  readRequest,
  readRequestHeader,
  readSmallRequest,
  supportsVersion,
  writeLargeResponse,
  writeResponse,
  type Api,
  type RequestHeader
} from '../../../src/lib/kafka/api.ts'
import { apiVersions } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { fetch, produce } from '../../../src/lib/kafka/messages/record-messages.ts'
import { shareFetch } from '../../../src/lib/kafka/messages/share-fetch-messages.ts'
import type { Received, Sent, Shape } from '../../../src/lib/kafka/schema.ts'
import type { AuthenticatedSession } from '../../../src/lib/authentication/authenticator.ts'
import type { SaslExchange } from '../../../src/lib/authentication/sasl.ts'
import type { RequestMetrics } from '../../../src/lib/observe/request-metrics.ts'
import type { Ports, Timers } from '../../../src/lib/ports.ts'
import { messageOf } from './admin-requests.ts'
import { firstErrorCode, translateErrors } from './error-codes.ts'
import { errorResponse } from './error-responses.ts'
import { MS_PER_PERCENT, RequestMeter, type MeterDependencies } from './request-meter.ts'

/** The state of the client connection on which a request arrived. */
export interface ConnectionContext {
  readonly principal: Principal
  readonly peer: string
  /** The local address that the client connected to, without the port. */
  readonly dialled: string
  /** The name of the listener that accepted the connection, or empty for an unnamed listener. */
  readonly listener: string
  /** True if the listener requires SASL. A client that has presented a certificate is exempt. */
  readonly requiresSasl: boolean
  /** Aborted when the connection is closed. */
  readonly signal: AbortSignal
  readonly memory?: ClientMemory
  /** See `Connection.fileRangeBytesMin`. */
  readonly fileRangeBytesMin?: number | undefined
  /** The client id from the most recent request header, or empty if the header had none. */
  clientId: string
  /** True if ApiVersions had the software name of franz-go, which rejects a topic that was rolled back. */
  isFranzGo?: boolean
  /** True if the client has presented a certificate signed by a trusted CA. */
  readonly hasClientCertificate: boolean
  /** The SASL exchange in progress, if any. */
  exchange: SaslExchange | undefined
  /** The session from the most recent successful SASL authentication. */
  saslSession: AuthenticatedSession | undefined
  /**
   * The handler for raw SASL tokens. After a SaslHandshake v0 request, every frame is passed to this handler until
   * authentication completes. At all other times, the field is undefined.
   */
  onSaslToken: ((token: Uint8Array) => Promise<DispatchResult>) | undefined
  /** The monotonic time at which the quota started withholding records from this client's fetches. */
  throttledSinceMs?: number | undefined
  /** Closes the connection after responding to the requests in progress. */
  finish(): void
  /** Suspends pipelining until the requests in progress complete, so that no later Produce request overtakes them. */
  suspendPipelining(): void
  /** Adds `count` to the number of produced batches in progress. It is negative when they have completed. */
  countBatches(count: number): void
  /**
   * Aborts `signal` with AUTHENTICATION_ENDED. Called before closing a connection with an expired or revoked session.
   */
  endAuthentication(): void
  /** Mutes the connection for `delayMs`, because the client has exceeded a quota. */
  throttle(delayMs: number): void
  /** Returns true if the same client has reconnected since this connection was closed. */
  hasReconnected(): boolean
}

export interface RequestContext {
  readonly version: number
  readonly client: ConnectionContext
  /** The raw request. Byte fields of the decoded request are views of this buffer. */
  readonly frame: Uint8Array
  /** True if decoding took several event loop iterations. The handler should then also yield while it works. */
  readonly isLarge: boolean
  /** Use these timers to yield, so that the resumed work is charged to the client's request quota. */
  readonly timers: Timers
  /**
   * A callback that the handler may set. It runs after the response is sent. It does not run if the connection breaks
   * first.
   */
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

export type DispatchResult = ResponseFrame | typeof NO_RESPONSE | CloseConnection

export interface ResponseFrame {
  readonly parts: readonly ResponsePart[]
  readonly whenSent: (() => void) | undefined
}

type HandlerResult<Res extends Shape> = Sent<Res> | typeof NO_RESPONSE | CloseConnection

export interface ApiHandler {
  readonly api: Api
  readonly run: (request: never, call: RequestContext) => HandlerResult<Shape> | Promise<HandlerResult<Shape>>
}

/**
 * Defines the handler for an API. `run` is called in request order. For a small Produce request, `run` is called as
 * soon as the request is dispatched, without yielding to the event loop. If `run` throws, the whole request fails with
 * the code of the WeirError, or with UNKNOWN_SERVER_ERROR for any other error.
 */
export function handler<Req extends Shape, Res extends Shape>(
  api: Api<Req, Res>,
  run: (request: Received<Req>, call: RequestContext) => HandlerResult<Res> | Promise<HandlerResult<Res>>
): ApiHandler {
  return { api, run }
}

export type ClusterFeatures = Pick<
  Sent<typeof apiVersions.response>,
  'supportedFeatures' | 'finalizedFeatures' | 'finalizedFeaturesEpoch'
>

export interface DispatchDependencies extends MeterDependencies {
  readonly onInternalError: Ports['onInternalError']
  readonly requests?: RequestMetrics
  /** Returns the reason for closing the connection if the client's authentication state does not allow `api`. */
  readonly checkAuthentication?: (api: Api, client: ConnectionContext) => string | undefined
  /** Returns the features that ApiVersions advertises. */
  readonly features?: () => ClusterFeatures
  /** Returns an error if a large request exceeds a size limit. In that case, the request's handler is not run. */
  readonly checkLimits?: (api: Api, request: unknown) => Fault | undefined
}

/** The maximum throttle delay for the request_percentage quota. It is short so that clients do not miss heartbeats. */
const REQUEST_DELAY_MS_MAX = 1_000
/**
 * The maximum time for which a connection is muted, chosen to stay below client request timeouts. If the client still
 * exceeds its quota afterwards, its fetches return no records and its produce requests are delayed.
 */
const MUTE_MS_MAX = 10_000
const INT32_MAX = 2 ** 31 - 1

export class Dispatch {
  readonly #handlers: ReadonlyMap<number, ApiHandler>
  readonly #deps: DispatchDependencies

  constructor(handlers: readonly ApiHandler[], deps: DispatchDependencies) {
    this.#deps = deps
    this.#handlers = new Map([...handlers, versionsHandler(handlers, deps)].map((one) => [one.api.key, one]))
    assert(this.#handlers.size === handlers.length + 1, 'an API has more than one handler')
  }

  /** Returns true for Produce requests, which may be pipelined. `frame` must contain a complete header. */
  canPipeline(frame: Uint8Array): boolean {
    return frame[0] === 0 && frame[1] === produce.key
  }

  /**
   * Returns how long to delay a request before checking again, or 0 if it may start. A Produce request is delayed while
   * its client exceeds the byte rate quota, even if another connection used up the quota. `frame` must contain a
   * complete header. `sinceMs` is the time at which the request was first delayed.
   */
  pauseMs(frame: Uint8Array, { onSaslToken, principal }: ConnectionContext, sinceMs: number | undefined): number {
    const { quotas } = this.#deps
    if (quotas.isEmpty || onSaslToken !== undefined || !this.canPipeline(frame)) return 0
    const clientId = readRequestHeader(new ByteReader(frame)).clientId ?? ''
    return quotas.pauseMs({ principal, clientId }, 'producer_byte_rate', sinceMs)
  }

  /** Returns true for a Produce request with acks=0. `frame` must contain a complete header. */
  expectsNoResponse(frame: Uint8Array, { onSaslToken }: ConnectionContext): boolean {
    if (onSaslToken !== undefined || !this.canPipeline(frame)) return false
    const reader = new ByteReader(frame)
    const { version } = readRequestHeader(reader)
    return (
      supportsVersion(produce, version) &&
      readRequest(produce, version, reader).acks === 0 &&
      reader.fault === undefined
    )
  }

  /** Processes one request. `frame` excludes the length prefix, and its ownership passes to the handler. */
  async serve(frame: Uint8Array, client: ConnectionContext): Promise<DispatchResult> {
    if (client.onSaslToken !== undefined) return client.onSaslToken(frame)
    const reader = new ByteReader(frame)
    const header = readRequestHeader(reader, client.clientId)
    const headerFault = reader.fault
    if (headerFault !== undefined) return new CloseConnection(`malformed request header: ${headerFault}`)
    const apiHandler = this.#handlers.get(header.apiKey)
    if (apiHandler === undefined) return closeConnection(header, 'unsupported API key')
    const { api } = apiHandler
    if (!supportsVersion(api, header.version)) {
      if (api.key === apiVersions.key) return unsupportedApiVersions(header)
      return closeConnection(header, `unsupported version, ${api.name} supports versions ${api.first} to ${api.last}`)
    }
    const authenticationError = this.#deps.checkAuthentication?.(api, client)
    if (authenticationError !== undefined) return closeConnection(header, authenticationError)
    const { version } = header
    const bodyAt = reader.position
    const request = readSmallRequest(api, version, reader)
    client.clientId = header.clientId ?? ''
    const isLarge = request === undefined
    const timers = isLarge || !carriesRecords(api) ? this.#timersFor(client) : this.#deps.timers
    const call = { version, client, frame, isLarge, timers }
    if (!isLarge) {
      if (timers instanceof RequestMeter) await new Promise<void>((resolve) => timers.soon(resolve))
      return await this.#run(apiHandler, header, request, reader.fault, call)
    }
    client.suspendPipelining()
    const body = new ByteReader(frame, bodyAt)
    const large = await runSliced(timers, readLargeRequest(api, version, body))
    return this.#run(apiHandler, header, large, body.fault, call)
  }

  #timersFor(client: ConnectionContext): Timers {
    const { quotas, timers } = this.#deps
    return quotas.perSecond(client, 'request_percentage') === Infinity ? timers : new RequestMeter(this.#deps, client)
  }

  async #run(
    { api, run }: ApiHandler,
    header: RequestHeader,
    request: Received<Shape>,
    malformed: string | undefined,
    call: RequestContext
  ): Promise<DispatchResult> {
    if (malformed !== undefined) return closeConnection(header, `malformed ${api.name}: ${malformed}`)
    const { client, timers } = call
    const startedMs = this.#deps.clock.monotonicMs()
    const exceeded = call.isLarge ? this.#deps.checkLimits?.(api, request) : undefined
    if (exceeded !== undefined) {
      const response = errorResponse(api, request, exceeded.code, messageOf(exceeded))!
      return this.#respond(api, header, this.#applyThrottle(api, client, response), call, startedMs)
    }
    const meter = timers instanceof RequestMeter ? timers : undefined
    try {
      const running = run(request as never, call)
      const tookMs = this.#deps.clock.monotonicMs() - startedMs
      if (meter === undefined) this.#deps.quotas.record(client, 'request_percentage', tookMs / MS_PER_PERCENT)
      const result = await running
      meter?.charge()
      const throttled = this.#applyThrottle(api, client, result)
      const encoded = this.#respond(api, header, throttled, call, startedMs, call.whenSent)
      return encoded instanceof Promise ? await encoded : encoded
    } catch (error) {
      const errorCode = this.#codeOf(error, api, header, client)
      const response = errorResponse(api, request, errorCode) ?? closeConnection(header, String(error))
      return this.#respond(api, header, response, call, startedMs)
    }
  }

  /** Encodes the response, and records the request with the error that the client sees. */
  #respond(
    api: Api,
    header: RequestHeader,
    result: HandlerResult<Shape>,
    call: RequestContext,
    startedMs: number,
    whenSent?: () => void
  ): DispatchResult | Promise<DispatchResult> {
    const { clock, requests } = this.#deps
    // Encoding translates the error codes in `result`, so it must come first.
    const encoded = encode(api, header, result, call, whenSent)
    requests?.of(api.name).record(errorCodeOf(api, result), clock.monotonicMs() - startedMs)
    return encoded
  }

  /** If the client exceeds a quota, mutes its connection and sets `throttleTimeMs` in the response. */
  #applyThrottle(api: Api, client: ConnectionContext, result: HandlerResult<Shape>): HandlerResult<Shape> {
    const { quotas } = this.#deps
    if (quotas.isEmpty) return result
    // Report the full delay to producers, so that they do not send requests that would time out while throttled.
    const bytes =
      api.key === produce.key
        ? Math.min(quotas.delayMs(client, 'producer_byte_rate'), INT32_MAX)
        : api.key !== fetch.key && api.key !== shareFetch.key
          ? 0
          : Math.min(quotas.delayMs(client, 'consumer_byte_rate', client.throttledSinceMs), MUTE_MS_MAX)
    const delayMs = Math.max(bytes, Math.min(quotas.delayMs(client, 'request_percentage'), REQUEST_DELAY_MS_MAX))
    if (delayMs === 0) return result
    client.throttle(Math.min(delayMs, MUTE_MS_MAX))
    const hasThrottleTime =
      result !== NO_RESPONSE && !(result instanceof CloseConnection) && 'throttleTimeMs' in api.response
    return hasThrottleTime ? { ...result, throttleTimeMs: delayMs } : result
  }

  #codeOf(error: unknown, api: Api, { version }: RequestHeader, { peer }: ConnectionContext): number {
    if (error instanceof WeirError) return error.code
    this.#deps.onInternalError(error, { request: api.name, version, peer })
    return ErrorCode.UNKNOWN_SERVER_ERROR
  }
}

/**
 * Returns true for Produce and Fetch. Small requests of these APIs are the hot path, so they never yield to the event
 * loop before the handler runs or while the response is encoded.
 */
function carriesRecords({ key }: Api): boolean {
  return key === produce.key || key === fetch.key
}

function errorCodeOf(api: Api, result: HandlerResult<Shape>): number {
  if (result === NO_RESPONSE) return 0
  return result instanceof CloseConnection ? ErrorCode.NETWORK_EXCEPTION : firstErrorCode(api, result)
}

function encode(
  api: Api,
  { version, correlationId }: RequestHeader,
  result: HandlerResult<Shape>,
  { isLarge, timers }: RequestContext,
  whenSent?: () => void
): DispatchResult | Promise<DispatchResult> {
  if (result === NO_RESPONSE || result instanceof CloseConnection) return result
  if (api.isPrivate !== true) translateErrors(api, version, result)
  if (!isLarge && carriesRecords(api)) return { parts: writeResponse(api, version, correlationId, result), whenSent }
  // Even a small request can have a large response.
  const slices = writeLargeResponse(api, version, correlationId, result)
  const first = isLarge ? undefined : slices.next()
  return first?.done === true
    ? { parts: first.value, whenSent }
    : runSliced(timers, slices).then((parts) => ({ parts, whenSent }))
}

/** Closes the connection because of an invalid request. Kafka also does this if it cannot decode a request. */
function closeConnection({ apiKey, version, clientId }: RequestHeader, reason: string): CloseConnection {
  return new CloseConnection(
    `request for API key ${apiKey} v${version} from client ${JSON.stringify(clientId)}: ${reason}`
  )
}

// ---- ApiVersions ------------------------------------------------------------------------------------------

/** Java clients 3.3 to 3.7 cannot connect if a supported feature has minimum version 0 (KAFKA-17011). */
const ZERO_MINIMUM_FROM = 4

const FRANZ_GO_SOFTWARE_NAME = 'kgo'

/** Creates the ApiVersions handler, which advertises exactly the public APIs that have a handler. */
function versionsHandler(handlers: readonly ApiHandler[], deps: DispatchDependencies): ApiHandler {
  const apiKeys = [...handlers.map(({ api }) => api), apiVersions as unknown as Api]
    .filter(({ isPrivate }) => isPrivate !== true)
    .sort((a, b) => a.key - b.key)
    .map(({ key, listedFrom, last }) => ({ apiKey: key, minVersion: listedFrom, maxVersion: last }))
  return handler(apiVersions, ({ clientSoftwareName }, { client, version }) => {
    client.isFranzGo = clientSoftwareName === FRANZ_GO_SOFTWARE_NAME
    const features = deps.features?.()
    const supportedFeatures = (features?.supportedFeatures ?? []).filter(
      ({ minVersion }) => minVersion > 0 || version >= ZERO_MINIMUM_FROM
    )
    return { errorCode: 0, apiKeys, ...features, supportedFeatures }
  })
}

/**
 * Responds to an unsupported ApiVersions version with the supported range. The response is encoded as version 0, which
 * every client can read (KIP-511).
 */
function unsupportedApiVersions({ correlationId }: RequestHeader): ResponseFrame {
  const { key, first, last } = apiVersions
  const parts = writeResponse(apiVersions as unknown as Api, 0, correlationId, {
    errorCode: ErrorCode.UNSUPPORTED_VERSION,
    apiKeys: [{ apiKey: key, minVersion: first, maxVersion: last }]
  })
  return { parts, whenSent: undefined }
}
