// The part of the console that runs inside a broker. It accepts the HTTP requests under /console/, and relays them to
// the console process, which it starts at the first request and stops when it has been idle.

import type { IncomingMessage, ServerResponse } from 'node:http'

import type { Access } from '../../../lib/access/authorizer.ts'
import { consoleAccess, isConsoleExposed } from '../../../lib/base/console-access.ts'
import type { Authenticator } from '../../../lib/authentication/authenticator.ts'
import type { BrokerConfig } from '../../../lib/config/keys.ts'
import { ErrorBoundary } from '../../../lib/error-boundary.ts'
import { OnDemandProcess } from '../../http/gateway/on-demand-process.ts'
import type { HttpClient, Ports } from '../../../lib/ports.ts'
import type { HttpRequest } from '../messages.ts'
import { ConsoleProcess } from './console-process.ts'
import { refuse } from './refusal.ts'
import { consoleSettings } from './settings.ts'

/** Enough for a record of the default maximum size in hexadecimal. */
export const BODY_BYTES_MAX = 3 * 1024 * 1024
/** The limit for all request bodies that the broker holds at one time. */
const BUFFERED_BYTES_MAX = 8 * BODY_BYTES_MAX
export const REQUESTS_MAX = 128
/** A connection is closed after this long without traffic. The console process starts its response sooner. */
const SILENCE_MS = 60_000
/** The only request headers that the console process receives. */
const HEADERS = ['host', 'origin', 'sec-fetch-site', 'cookie', 'content-type', 'accept-encoding']
const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'DELETE']

export interface GatewayDependencies extends Pick<Ports, 'clock' | 'logger' | 'timers' | 'onInternalError'> {
  readonly config: BrokerConfig
  /** The broker's advertised gRPC address. */
  readonly advertised: string
  readonly access: Access
  readonly authenticator: Authenticator | undefined
}

export class ConsoleGateway {
  readonly #deps: GatewayDependencies
  readonly #boundary: ErrorBoundary
  /** Keyed by socket. */
  readonly #closeListeners = new WeakMap<object, Set<() => void>>()
  #bufferedBytes = 0
  readonly #process: OnDemandProcess<ConsoleProcess>

  constructor(deps: GatewayDependencies) {
    this.#deps = deps
    this.#boundary = new ErrorBoundary(deps, { task: 'console' })
    const { advertised, config, logger } = deps
    this.#process = new OnDemandProcess(deps, {
      name: 'console',
      // No session is lost when an idle process stops, because every session has expired by then.
      idleMs: config['console.session.idle.ms'],
      start: (onCrash) => new ConsoleProcess({ ...deps, settings: consoleSettings(config, advertised), onCrash })
    })
    if (isConsoleExposed(config)) {
      logger.warn(
        'console shows records to anyone who can reach the http address; set console.mode=off to disable it',
        {
          http: config.http
        }
      )
    }
  }

  get pathPrefix(): string {
    return this.#deps.config['console.path.prefix']
  }

  serve(request: IncomingMessage, response: ServerResponse, { certificate, peer }: HttpClient): void {
    const { method = '', url: target = '' } = request
    const access = consoleAccess(this.#deps.config)
    if (access.mode === 'off') return refuse(response, 404, 'CONSOLE_OFF', `the console is off: ${access.reason}`)
    if (!METHODS.includes(method)) {
      response.setHeader('allow', METHODS.join(', '))
      return refuse(response, 405, 'METHOD_NOT_ALLOWED', `method ${method} is not allowed`)
    }
    if (this.#process.holds >= REQUESTS_MAX) {
      return refuse(response, 503, 'CONSOLE_BUSY', `too many concurrent console requests (limit ${REQUESTS_MAX})`)
    }
    const headers = HEADERS.flatMap((name) => {
      const value = request.headers[name]
      return typeof value === 'string' ? [[name, value] as const] : []
    })
    this.#receive(request, response, { method, target, headers, peer, certificate })
  }

  close(): void {
    this.#process.close()
  }

  /** Reads the body and relays the request, which counts toward the limits until it has ended. */
  #receive(request: IncomingMessage, response: ServerResponse, head: Omit<HttpRequest, 'body'>): void {
    const chunks: Buffer[] = []
    let bytes = 0
    let isReading = true
    this.#process.hold()
    const release = () => {
      isReading = false
      this.#bufferedBytes -= bytes
      this.#process.release()
    }
    let cancel = release
    this.#whenClosed(request, response, () => {
      cancel()
    })
    request.on('data', (chunk: Buffer) => {
      if (!isReading) return
      chunks.push(chunk)
      bytes += chunk.length
      this.#bufferedBytes += chunk.length
      isReading = bytes <= BODY_BYTES_MAX && this.#bufferedBytes <= BUFFERED_BYTES_MAX
      if (bytes > BODY_BYTES_MAX) {
        refuse(response, 413, 'BODY_TOO_LARGE', `the request body exceeds the limit of ${BODY_BYTES_MAX} bytes`)
      } else if (!isReading) {
        refuse(
          response,
          503,
          'CONSOLE_BUSY',
          `concurrent request bodies exceed the limit of ${BUFFERED_BYTES_MAX} bytes`
        )
      }
    })
    const relay = () => {
      if (!isReading) return
      const running = this.#process.running()
      if (typeof running === 'string') return refuse(response, 503, 'CONSOLE_UNAVAILABLE', running)
      request.socket.setTimeout(SILENCE_MS)
      cancel = running.relay({ ...head, body: Buffer.concat(chunks.splice(0)) }, response, release)
    }
    request.on('end', this.#boundary.guard(relay))
  }

  /** Calls `closed` once, when the response is complete or its connection is lost. */
  #whenClosed({ socket }: IncomingMessage, response: ServerResponse, closed: () => void): void {
    const known = this.#closeListeners.get(socket)
    const listeners = known ?? new Set()
    if (known === undefined) {
      this.#closeListeners.set(socket, listeners)
      // A pipelined response that is still waiting for its turn has no 'close' event when the connection is lost.
      socket.once('close', () => {
        for (const notify of listeners) notify()
      })
    }
    const listener = this.#boundary.guard(() => {
      if (listeners.delete(listener)) closed()
    })
    listeners.add(listener)
    response.once('close', listener)
  }
}
