// The part of the console that runs inside a broker. It accepts the HTTP requests under /console/, and relays them to
// the console process, which it starts at the first request and stops when it has been idle.
//
// The console has its own process because a worker thread would share the broker's thread pool, on which fsync runs, as
// well as its file descriptors and its fate when native code crashes or memory runs out.

import type { IncomingMessage, ServerResponse } from 'node:http'

import type { Authenticator } from '../../authentication/authenticator.ts'
import type { BrokerConfig } from '../../config/keys.ts'
import { ErrorBoundary } from '../../error-boundary.ts'
import type { HttpClient, Ports, Timer } from '../../ports.ts'
import type { HttpRequest } from '../messages.ts'
import { ConsoleProcess } from './console-process.ts'
import { refuse } from './refusal.ts'
import { consoleAccess, consoleSettings, isLocal } from './settings.ts'

/** Enough for a record of the default maximum size in hexadecimal. */
export const BODY_BYTES_MAX = 3 * 1024 * 1024
/** The limit for all request bodies that the broker holds at one time. */
const BUFFERED_BYTES_MAX = 8 * BODY_BYTES_MAX
export const REQUESTS_MAX = 128
/** A connection is closed after this long without traffic. The console process responds or sends a heartbeat sooner. */
const SILENCE_MS = 60_000
const RESTART_DELAY_MS = 2_000
/** The only request headers that the console process receives. */
const HEADERS = ['host', 'origin', 'sec-fetch-site', 'cookie', 'content-type', 'accept-encoding']
const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'DELETE']

export interface GatewayDependencies extends Pick<Ports, 'clock' | 'logger' | 'timers' | 'onInternalError'> {
  readonly config: BrokerConfig
  /** The broker's advertised gRPC address. */
  readonly advertised: string
  readonly authenticator: Authenticator | undefined
}

export class ConsoleGateway {
  readonly #deps: GatewayDependencies
  readonly #boundary: ErrorBoundary
  /** The requests in progress by connection, as functions that release their resources. */
  readonly #requests = new WeakMap<object, Set<() => void>>()
  #requestCount = 0
  #bufferedBytes = 0
  #process: ConsoleProcess | undefined
  #idleTimer: Timer | undefined
  #crashedMs = -Infinity
  #isClosed = false

  constructor(deps: GatewayDependencies) {
    this.#deps = deps
    this.#boundary = new ErrorBoundary(deps, { task: 'console' })
    const { config, logger } = deps
    const isOpen = config.http !== '' && config['tls.mode'] !== 'required' && !isLocal(config)
    if (isOpen && config['console.mode'] === 'auto' && consoleAccess(config).mode !== 'off') {
      logger.warn(
        'console shows records to anyone who can reach the http address; set console.mode=off to disable it',
        {
          http: config.http
        }
      )
    }
  }

  serve(request: IncomingMessage, response: ServerResponse, { certificate, peer }: HttpClient): void {
    const { method = '', url: target = '' } = request
    const access = consoleAccess(this.#deps.config)
    if (access.mode === 'off') return refuse(response, 404, 'CONSOLE_OFF', `the console is off: ${access.reason}`)
    if (!METHODS.includes(method)) {
      response.setHeader('allow', METHODS.join(', '))
      return refuse(response, 405, 'METHOD_NOT_ALLOWED', `method ${method} is not allowed`)
    }
    if (this.#requestCount >= REQUESTS_MAX) {
      return refuse(response, 503, 'CONSOLE_BUSY', `too many concurrent console requests (limit ${REQUESTS_MAX})`)
    }
    const chunks: Buffer[] = []
    let bytes = 0
    let isRefused = false
    this.#track(request, response, () => {
      this.#bufferedBytes -= bytes
      isRefused = true
    })
    request.on('data', (chunk: Buffer) => {
      if (isRefused) return
      chunks.push(chunk)
      bytes += chunk.length
      this.#bufferedBytes += chunk.length
      isRefused = bytes > BODY_BYTES_MAX || this.#bufferedBytes > BUFFERED_BYTES_MAX
      if (bytes > BODY_BYTES_MAX) {
        refuse(response, 413, 'BODY_TOO_LARGE', `the request body exceeds the limit of ${BODY_BYTES_MAX} bytes`)
      } else if (isRefused) {
        refuse(
          response,
          503,
          'CONSOLE_BUSY',
          `concurrent request bodies exceed the limit of ${BUFFERED_BYTES_MAX} bytes`
        )
      }
    })
    request.on(
      'end',
      this.#boundary.guard(() => {
        if (isRefused) return
        const headers = HEADERS.flatMap((name) => {
          const value = request.headers[name]
          return typeof value === 'string' ? [[name, value] as const] : []
        })
        request.socket.setTimeout(SILENCE_MS)
        this.#relay({ method, target, headers, body: Buffer.concat(chunks.splice(0)), peer, certificate }, response)
      })
    )
  }

  close(): void {
    this.#isClosed = true
    this.#stopProcess()
  }

  #relay(request: HttpRequest, response: ServerResponse): void {
    const { advertised, clock, config } = this.#deps
    if (this.#isClosed) return refuse(response, 503, 'CONSOLE_UNAVAILABLE', 'the broker is shutting down')
    if (clock.monotonicMs() < this.#crashedMs + RESTART_DELAY_MS) {
      return refuse(response, 503, 'CONSOLE_UNAVAILABLE', 'the console process has exited; retry in a few seconds')
    }
    this.#process ??= new ConsoleProcess({
      ...this.#deps,
      settings: consoleSettings(config, advertised),
      onCrash: () => {
        this.#crashedMs = clock.monotonicMs()
        this.#process = undefined
      }
    })
    this.#process.relay(request, response)
  }

  /** Counts a request until it is finished, and then calls `onFinished`. */
  #track({ socket }: IncomingMessage, response: ServerResponse, onFinished: () => void): void {
    const known = this.#requests.get(socket)
    const requests = known ?? new Set()
    if (known === undefined) {
      this.#requests.set(socket, requests)
      // A pipelined response that is still waiting for its turn has no 'close' event when the connection is lost.
      socket.once('close', () => {
        for (const finishRequest of requests) finishRequest()
      })
    }
    const finish = () => {
      if (!requests.delete(finish)) return
      onFinished()
      this.#process?.cancel(response)
      if (--this.#requestCount === 0 && this.#process !== undefined) this.#startIdleTimer()
    }
    requests.add(finish)
    response.once('close', finish)
    this.#requestCount++
    this.#cancelIdleTimer()
  }

  /** No session is lost when the timer fires, because every session has expired by then. */
  #startIdleTimer(): void {
    this.#idleTimer = this.#boundary.after(this.#deps.config['console.session.idle.ms'], () => {
      this.#deps.logger.info('stopping the idle console process')
      this.#stopProcess()
    })
  }

  #cancelIdleTimer(): void {
    if (this.#idleTimer !== undefined) this.#boundary.cancel(this.#idleTimer)
    this.#idleTimer = undefined
  }

  #stopProcess(): void {
    this.#cancelIdleTimer()
    this.#process?.stop()
    this.#process = undefined
  }
}
