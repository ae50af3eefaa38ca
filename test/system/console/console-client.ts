// An HTTP client for a broker's console that keeps its session cookie, as a browser does.

import { readFileSync } from 'node:fs'
import { request as plainRequest, type IncomingHttpHeaders, type IncomingMessage } from 'node:http'
import { request as secureRequest } from 'node:https'
import { buffer } from 'node:stream/consumers'

import type { ErrorBody } from '../../../src/web/console/api/responses.ts'
import type { Credentials, Session } from '../../../src/web/console/api/session.ts'

export interface ClientOptions {
  /** The paths of the CA's certificate, and of a client certificate with its key. */
  readonly ca?: string
  readonly cert?: string
  /** The loopback address to connect from. */
  readonly localAddress?: string
}

export interface RequestOptions {
  /** A string or buffer is sent unchanged, and any other value as JSON. */
  readonly body?: unknown
  readonly headers?: Readonly<Record<string, string>>
}

export interface Reply<T> {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly bytes: Buffer
  /** The parsed body if it is JSON. */
  readonly body: T
  readonly error: ErrorBody['error'] | undefined
}

/** Paths are relative to /console/api/, unless they start with a slash. */
export class ConsoleClient {
  cookie = ''
  readonly #url: URL
  readonly #options: ClientOptions

  /** `url` is a broker's `consoleUrl`. */
  constructor(url: string, options: ClientOptions = {}) {
    this.#url = new URL(url)
    this.#options = options
  }

  /** Like `post`, `put` and `delete`, resolves with the body, or rejects unless the status is 2xx. */
  get<T>(path: string): Promise<T> {
    return this.#succeed('GET', path)
  }
  post<T>(path: string, body: unknown): Promise<T> {
    return this.#succeed('POST', path, body)
  }
  put<T>(path: string, body: unknown): Promise<T> {
    return this.#succeed('PUT', path, body)
  }
  delete<T>(path: string, body?: unknown): Promise<T> {
    return this.#succeed('DELETE', path, body)
  }

  logIn(credentials: Credentials): Promise<Session> {
    return this.post('session', credentials)
  }

  /** Resolves with the response, whatever its status. */
  async request<T = unknown>(method: string, path: string, options: RequestOptions = {}): Promise<Reply<T>> {
    const response = await this.open(method, path, options)
    const bytes = await buffer(response)
    const isJson = response.headers['content-type']?.startsWith('application/json') === true && bytes.length > 0
    const body: unknown = isJson ? JSON.parse(bytes.toString()) : undefined
    const { error } = (body ?? {}) as Partial<ErrorBody>
    return { status: response.statusCode ?? 0, headers: response.headers, bytes, body: body as T, error }
  }

  /** Resolves when the response's headers have arrived. */
  open(method: string, path: string, { body, headers }: RequestOptions = {}): Promise<IncomingMessage> {
    const { ca, cert, localAddress } = this.#options
    const payload =
      body === undefined || typeof body === 'string' || Buffer.isBuffer(body) ? body : JSON.stringify(body)
    const options = {
      method,
      path: path.startsWith('/') ? path : `/console/api/${path}`,
      agent: false,
      servername: '',
      ...(localAddress !== undefined && { localAddress }),
      ...(ca !== undefined && { ca: readFileSync(ca) }),
      ...(cert !== undefined && { cert: readFileSync(cert), key: readFileSync(cert) }),
      headers: {
        ...(this.cookie !== '' && { cookie: this.cookie }),
        ...(payload !== undefined && {
          'content-type': 'application/json',
          'content-length': Buffer.byteLength(payload)
        }),
        ...headers
      }
    }
    return new Promise((resolve, reject) => {
      const send = this.#url.protocol === 'https:' ? secureRequest : plainRequest
      send(this.#url, options, (response) => {
        this.cookie = response.headers['set-cookie']?.[0]?.split(';')[0] ?? this.cookie
        resolve(response)
      })
        .on('error', reject)
        .end(payload)
    })
  }

  async #succeed<T>(method: string, path: string, body?: unknown): Promise<T> {
    const reply = await this.request<T>(method, path, { body })
    if (reply.status >= 300) throw new Error(`${method} ${path}: ${reply.status} ${reply.bytes.toString()}`)
    return reply.body
  }
}
