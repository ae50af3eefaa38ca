// Sends HTTP requests to one server, with limits on time and size. It never follows a redirect. Unlike `fetch`, it can
// use a private CA and a client certificate.

import { readFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import { createSecureContext, type SecureContext } from 'node:tls'

import { weirError } from '../base/error-code.ts'
import { hostLookup } from './host-lookup.ts'

const SOCKETS_MAX = 16
/** Less than the keep-alive timeout of common servers. */
const IDLE_MS = 4_000

/** Each value is PEM text or the path of a PEM file. */
export type HttpTls = Readonly<Partial<Record<'ca' | 'cert' | 'key', string | undefined>>>

export interface HttpRequest {
  readonly method: string
  /** Includes the query, and is sent unchanged. */
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string | undefined
  readonly timeoutMs: number
  readonly maxResponseBytes: number
}

export type HttpOutcome =
  | { readonly kind: 'response'; readonly status: number; readonly body: string }
  /** With `'unsent'`, no connection was established. `reason` contains nothing from the request or the response. */
  | { readonly kind: 'unsent' | 'interrupted'; readonly reason: string }
  | { readonly kind: 'timeout' | 'oversize' }

export class HttpClient {
  readonly #origin: string
  readonly #agent: http.Agent
  readonly #pending = new Set<(outcome: HttpOutcome) => void>()

  /** Throws INVALID_CONFIG if the certificates cannot be loaded. */
  constructor(origin: string, tls: HttpTls) {
    const options = { keepAlive: true, maxSockets: SOCKETS_MAX, timeout: IDLE_MS, lookup: hostLookup }
    this.#origin = origin
    this.#agent = origin.startsWith('https:')
      ? new https.Agent({ ...options, secureContext: loadSecureContext(tls) })
      : new http.Agent(options)
  }

  send({ body, maxResponseBytes, timeoutMs, ...options }: HttpRequest): Promise<HttpOutcome> {
    return new Promise((resolve) => {
      const request = (this.#agent instanceof https.Agent ? https : http).request(this.#origin, {
        ...options,
        agent: this.#agent
      })
      const timer = setTimeout(() => finish({ kind: 'timeout' }), timeoutMs)
      const finish = (outcome: HttpOutcome) => {
        clearTimeout(timer)
        this.#pending.delete(finish)
        if (outcome.kind !== 'response') request.destroy()
        resolve(outcome)
      }
      const fail = ({ code, name, syscall }: NodeJS.ErrnoException) => {
        const isUnsent = syscall === 'connect' || syscall === 'getaddrinfo' || code === 'ECONNREFUSED'
        finish({ kind: isUnsent ? 'unsent' : 'interrupted', reason: code ?? name })
      }
      this.#pending.add(finish)
      request.on('error', fail).on('response', (response) => {
        const chunks: Buffer[] = []
        let bytes = 0
        response.on('error', fail).on('data', (chunk: Buffer) => {
          bytes += chunk.length
          if (bytes > maxResponseBytes) finish({ kind: 'oversize' })
          else chunks.push(chunk)
        })
        response.on('end', () =>
          finish({ kind: 'response', status: response.statusCode!, body: Buffer.concat(chunks).toString() })
        )
      })
      request.end(body)
    })
  }

  close(): void {
    for (const finish of this.#pending) finish({ kind: 'interrupted', reason: 'closed' })
    this.#agent.destroy()
  }
}

function loadSecureContext({ ca, cert, key = cert }: HttpTls): SecureContext {
  const pems = { ca: readPem('ca', ca), cert: readPem('cert', cert), key: readPem('key', key) }
  try {
    return createSecureContext(pems)
  } catch (error) {
    throw weirError('INVALID_CONFIG', `tls.cert or tls.key is invalid (${(error as NodeJS.ErrnoException).code})`)
  }
}

/** The error omits the value, which may be a malformed private key instead of a path. */
function readPem(name: string, value: string | undefined): string | undefined {
  if (!value) return undefined
  try {
    return value.includes('-----BEGIN ') ? value : readFileSync(value, 'utf8')
  } catch (error) {
    throw weirError('INVALID_CONFIG', `cannot read the file of tls.${name} (${(error as NodeJS.ErrnoException).code})`)
  }
}
