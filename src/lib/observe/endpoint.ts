// The HTTP server for monitoring: /metrics for Prometheus, /live and /health for probes, and /status and /can-stop for
// operators. On a broker, it passes the requests for /console/ on to the web console.

import { createServer, type IncomingMessage, type Server, type ServerOptions, type ServerResponse } from 'node:http'
import { createServer as createSecureServer } from 'node:https'

import { yieldToEventLoop } from '../base/async.ts'
import { WeirError } from '../base/error-code.ts'
import { Priority, type EventLoop } from '../base/scheduler.ts'
import { stopReason, stopVerdict, type OwnStopCheck, type StopCheck, type StopReason } from '../base/stop-check.ts'
import { INTERNAL_ERROR } from '../error-boundary.ts'
import { contextOptions } from '../os/certificates.ts'
import { bind } from '../os/sockets.ts'
import { verifiedName, type TlsAcceptance } from '../os/tls-server.ts'
import type { Ports, HttpClient } from '../ports.ts'
import { ConsoleConnections, MAX_CONSOLE_CONNECTIONS } from './console-connections.ts'
import type { RenderedMetrics } from './metrics.ts'

/** A sign-on proxy adds several cookies of 4 KiB each, and may repeat its tokens in other headers. */
const MAX_HEADER_BYTES = 64 * 1024
const HEADERS_TIMEOUT_MS = 5_000
const REQUEST_TIMEOUT_MS = 10_000
/** The interval at which Node.js checks the header and request timeouts. */
const CHECK_INTERVAL_MS = 10_000
const KEEP_ALIVE_MS = 5_000
const CAN_STOP_TIMEOUT_MS = 3_000
const MAX_CONNECTIONS = 64
const CONSOLE_PATH = /^\/console($|[/?])/
/** Limits pipelining. Node.js handles all pipelined requests at once. */
const MAX_REQUESTS_PER_CONNECTION = 32

export interface Health {
  readonly ok: boolean
  /** A JSON-serializable description of the node's health. */
  readonly detail: unknown
}

export interface ConsoleHandler {
  /** A path that may precede /console/. It is removed from the request's URL. */
  readonly pathPrefix?: string
  serve(request: IncomingMessage, response: ServerResponse, client: HttpClient): void
}

export interface EndpointOptions {
  /** The address to bind: `host:port`, or `[host]:port` for IPv6. Port 0 selects a free port. */
  readonly address: string
  readonly metrics: Pick<RenderedMetrics, 'render' | 'contentType'>
  readonly timers: EventLoop
  readonly health: () => Health
  /** Returns undefined while the node is starting. */
  readonly canStop?: () => OwnStopCheck | undefined
  readonly onInternalError: Ports['onInternalError']
  /** The node's TLS configuration. The endpoint uses HTTPS if this configuration requires TLS, and HTTP otherwise. */
  readonly tls?: TlsAcceptance | undefined
  /**
   * Returns undefined if the client is authorized, and otherwise the reason why it is not. Called only with HTTPS, and
   * not for the probes /live and /health.
   */
  readonly authorize?: (client: HttpClient) => Promise<string | undefined>
  /** Returns the web console, or undefined while the broker is starting. Omitted for a controller. */
  readonly console?: () => ConsoleHandler | undefined
}

interface RouteOptions extends EndpointOptions {
  readonly renderMetrics: () => Promise<Buffer>
}

export interface Endpoint {
  /** The bound host:port. */
  readonly address: string
  /** Destroys open connections and resolves when the port has been released. */
  close(): Promise<void>
}

/** Starts the HTTP server. Rejects with a NetworkError whose code is INVALID_ADDRESS, EADDRINUSE or EACCES. */
export async function startEndpoint(given: EndpointOptions): Promise<Endpoint> {
  const options = { ...given, renderMetrics: sharedRenderer(given) }
  const limits = {
    maxHeaderSize: MAX_HEADER_BYTES,
    headersTimeout: HEADERS_TIMEOUT_MS,
    requestTimeout: REQUEST_TIMEOUT_MS,
    connectionsCheckingInterval: CHECK_INTERVAL_MS,
    keepAliveTimeout: KEEP_ALIVE_MS
  }
  const consoleConnections = new ConsoleConnections((count) => (server.maxConnections = MAX_CONNECTIONS + count))
  const serve = (request: IncomingMessage, response: ServerResponse) => {
    const target = consoleTarget(options, request.url ?? '')
    const isAdmitted = target !== undefined && consoleConnections.admit(request.socket)
    consoleConnections.track(request.socket, response)
    request.url = target ?? request.url
    if (target === undefined) handleRequest(options, request, response)
    else if (isAdmitted) handleConsoleRequest(options, request, response)
    else refuseConsole(response, 'CONSOLE_BUSY', `too many console connections (limit ${MAX_CONSOLE_CONNECTIONS})`)
  }
  const { tls } = options
  const server = tls === undefined || tls.allowsPlain ? createServer(limits, serve) : secureServer(tls, limits, serve)
  server.maxConnections = MAX_CONNECTIONS
  server.maxRequestsPerSocket = MAX_REQUESTS_PER_CONNECTION
  server.timeout = REQUEST_TIMEOUT_MS
  return {
    address: await bind(server, options.address),
    close: () =>
      new Promise((resolve) => {
        server.close(() => {
          resolve()
        })
        server.closeAllConnections()
      })
  }
}

/**
 * The scrapes that arrive in one event loop iteration share a response, so that a burst cannot block the event loop. It
 * is rendered after all of them have arrived, so it is never older than a request.
 */
function sharedRenderer({ metrics, timers }: EndpointOptions): () => Promise<Buffer> {
  let next: Promise<Buffer> | undefined
  const render = async () => {
    await yieldToEventLoop(timers, Priority.node)
    next = undefined
    return Buffer.from(await metrics.render())
  }
  return () => (next ??= render())
}

/** Creates the HTTPS server. It accepts clients without a certificate, because health probes do not have one. */
function secureServer(
  { certificates }: TlsAcceptance,
  limits: ServerOptions,
  serve: (request: IncomingMessage, response: ServerResponse) => void
): Server {
  let used = certificates.current
  const server = createSecureServer(
    {
      ...limits,
      ...contextOptions(used.pem),
      requestCert: true,
      rejectUnauthorized: false,
      handshakeTimeout: HEADERS_TIMEOUT_MS
    },
    serve
  )
  server.prependListener('connection', () => {
    const { current } = certificates
    if (current !== used) server.setSecureContext(contextOptions(current.pem))
    used = current
  })
  return server
}

/** Returns `url` without the console's path prefix, or undefined if it does not belong to the console. */
function consoleTarget(options: EndpointOptions, url: string): string | undefined {
  if (options.console === undefined) return undefined
  if (CONSOLE_PATH.test(url)) return url
  const prefix = options.console()?.pathPrefix ?? ''
  const rest = url.slice(prefix.length)
  return url.startsWith(prefix) && CONSOLE_PATH.test(rest) ? rest : undefined
}

function handleConsoleRequest(options: EndpointOptions, request: IncomingMessage, response: ServerResponse): void {
  const handler = options.console?.()
  if (handler === undefined) return refuseConsole(response, 'CONSOLE_UNAVAILABLE', 'the broker is still starting')
  try {
    handler.serve(request, response, clientOf(options, request))
  } catch (error) {
    options.onInternalError(error, { task: 'console' })
    response.destroy()
  }
}

function refuseConsole(response: ServerResponse, code: string, message: string): void {
  response.setHeader('connection', 'close')
  sendJson(response, 503, { error: { code, message } })
}

function clientOf({ tls }: EndpointOptions, { headers, socket }: IncomingMessage): HttpClient {
  return {
    certificate: verifiedName(socket, tls),
    authorization: headers.authorization,
    peer: socket.remoteAddress ?? ''
  }
}

function handleRequest(options: RouteOptions, request: IncomingMessage, response: ServerResponse): void {
  // Request bodies are never read, so the connection cannot be reused after a request that has one.
  if (request.headers['content-length'] !== undefined || request.headers['transfer-encoding'] !== undefined) {
    response.setHeader('connection', 'close')
  }
  route(options, request, response).catch((error: unknown) => {
    const isTemporary = error instanceof WeirError && error.retriable
    if (!isTemporary) options.onInternalError(error, { url: request.url })
    if (response.headersSent) response.destroy()
    else sendJson(response, isTemporary ? 503 : 500, { error: (isTemporary ? error : INTERNAL_ERROR).message })
  })
}

async function route(options: RouteOptions, request: IncomingMessage, response: ServerResponse): Promise<void> {
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    response.setHeader('allow', 'GET, HEAD')
    sendJson(response, 405, { error: `method ${request.method} is not allowed: use GET` })
    return
  }
  const path = request.url?.split('?', 1)[0]
  if (path !== '/health' && path !== '/live' && options.tls?.allowsPlain === false) {
    const fault = await options.authorize?.(clientOf(options, request))
    if (fault !== undefined) {
      response.setHeader('www-authenticate', 'Basic realm="weir"')
      sendJson(response, 401, { error: `access to ${path} denied: ${fault}` })
      return
    }
  }
  if (path === '/metrics') {
    send(response, 200, options.metrics.contentType, await options.renderMetrics())
  } else if (path === '/live') {
    sendJson(response, 200, { ok: true })
  } else if (path === '/health') {
    const health = options.health()
    sendJson(response, health.ok ? 200 : 503, { ok: health.ok, detail: health.detail })
  } else if (path === '/status') {
    const health = options.health()
    sendJson(response, 200, { ok: health.ok, detail: health.detail })
  } else if (path === '/can-stop') {
    const allowDowntime = /[?&]allow-downtime(=true)?(&|$)/.test(request.url!)
    const { reasons, safe, warnings } = await checkStop(options.canStop?.(), allowDowntime)
    // The check runs with the node's permissions, so its topic names must not reach the client.
    const unnamed = ({ code, message, permanent }: StopReason) => ({ code, message, permanent })
    sendJson(response, safe ? 200 : 503, { safe, reasons: reasons.map(unnamed), warnings: warnings.map(unnamed) })
  } else {
    const paths = `${options.console === undefined ? '' : '/console/, '}/metrics, /live, /health, /status and /can-stop`
    sendJson(response, 404, { error: `not found: the available paths are ${paths}` })
  }
}

async function checkStop(check: OwnStopCheck | undefined, allowDowntime: boolean): Promise<StopCheck> {
  const unknown = (message: string) => stopVerdict([stopReason('unknown', message)], false)
  try {
    return (await check?.(allowDowntime, CAN_STOP_TIMEOUT_MS)) ?? unknown('the node is still starting')
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    return unknown(error.hint === undefined ? error.message : `${error.message}; ${error.hint}`)
  }
}

function sendJson(response: ServerResponse, status: number, body: unknown): void {
  send(response, status, 'application/json; charset=utf-8', `${JSON.stringify(body)}\n`)
}

function send(response: ServerResponse, status: number, contentType: string, body: string | Buffer): void {
  response.writeHead(status, {
    'content-type': contentType,
    'content-length': Buffer.byteLength(body),
    'cache-control': 'no-store'
  })
  // Node.js omits the body in a response to HEAD.
  response.end(body)
}
