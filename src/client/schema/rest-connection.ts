// Sends the requests of an external registry's client: it authenticates, fails over between servers and converts errors.

import { type WeirError, weirError } from '../../lib/base/error-code.ts'
import { printable } from '../../lib/base/printable.ts'
import { redactText } from '../../lib/base/secrets.ts'
import { HttpClient, type HttpOutcome } from '../../lib/os/http-client.ts'
import { systemClock, systemTimers } from '../../lib/os/system.ts'
import { Lifetime } from '../lifetime.ts'
import { registryError, statusOf } from './registry-error.ts'
import type { ExternalRegistryOptions } from './registry-types.ts'
import { restSettings, type RestSettings } from './rest-options.ts'
import { parseResponse } from './rest-responses.ts'

const CONTENT_TYPE = 'application/vnd.schemaregistry.v1+json'
/** The pauses between the rounds in which every server is tried once. */
const PAUSES_MS = [50, 250, 1_000]
const RETRIED_STATUSES = new Set([408, 429, 500, 502, 503, 504])
const MESSAGE_CHARACTERS_MAX = 4_000

export type RestMethod = 'GET' | 'POST' | 'PUT' | 'DELETE'
export type Query = Readonly<Record<string, string | number | boolean | undefined>>

export class RestConnection {
  readonly url: string
  readonly #settings: RestSettings
  readonly #clients: readonly HttpClient[]
  readonly #lifetime = new Lifetime(systemClock(), systemTimers())
  /** The index of the server to try first. */
  #preferred = 0

  constructor(options: ExternalRegistryOptions) {
    this.#settings = restSettings(options)
    this.#clients = this.#settings.servers.map(({ origin }) => new HttpClient(origin, options.tls ?? {}))
    this.url = this.#urlOf(0)
    const { signal } = options
    const abort = () => this.close(signal?.reason)
    signal?.addEventListener('abort', abort)
    this.#lifetime.onEnd(() => signal?.removeEventListener('abort', abort))
    if (signal?.aborted === true) abort()
  }

  /** Resolves with the parsed JSON of the response. */
  async request(method: RestMethod, path: string, query: Query = {}, content?: object): Promise<unknown> {
    const { maxResponseBytes, servers, timeoutMs } = this.#settings
    const lifetime = this.#lifetime
    const deadlineMs = lifetime.clock.monotonicMs() + timeoutMs
    const remainingMs = () => deadlineMs - lifetime.clock.monotonicMs()
    const body = content && JSON.stringify(content)
    for (let attempt = 1, index = this.#preferred; ; attempt++) {
      const server = servers[index]!
      const credentials = await lifetime.within(server.credentials(), {
        atMs: deadlineMs,
        error: () => weirError('REQUEST_TIMED_OUT', `the token function did not return within ${timeoutMs} ms`)
      })
      lifetime.throwIfEnded()
      const outcome = await this.#clients[index]!.send({
        method,
        path: server.pathPrefix + path + queryText(query),
        headers: {
          accept: `${CONTENT_TYPE}, application/json`,
          ...(content && { 'content-type': CONTENT_TYPE }),
          ...(credentials && { authorization: credentials.authorization })
        },
        body,
        timeoutMs: Math.max(Math.min(remainingMs(), timeoutMs / servers.length), 1),
        maxResponseBytes
      })
      lifetime.throwIfEnded()
      if (outcome.kind === 'response' && outcome.status < 300) return parseResponse(outcome.body)
      const error = this.#errorOf(outcome, index, credentials?.secrets ?? [])
      if (outcome.kind === 'oversize' || (outcome.kind === 'response' && !RETRIED_STATUSES.has(outcome.status)))
        throw error
      index = this.#preferred = (index + 1) % servers.length
      const pauseMs = attempt % servers.length === 0 ? (PAUSES_MS[attempt / servers.length - 1] ?? Infinity) : 0
      // A deletion may have taken effect, and repeating it for `latest` would delete another version.
      if ((method === 'DELETE' && outcome.kind !== 'unsent') || pauseMs >= remainingMs()) throw error
      await lifetime.sleep(pauseMs)
    }
  }

  close(cause?: unknown): void {
    this.#lifetime.end('schema registry client', cause)
    for (const client of this.#clients) client.close()
  }

  #urlOf(index: number): string {
    const { origin, pathPrefix } = this.#settings.servers[index]!
    return origin + pathPrefix
  }

  #errorOf(outcome: HttpOutcome, index: number, secrets: readonly string[]): WeirError {
    const registry = `the schema registry at ${this.#urlOf(index)}`
    const { maxResponseBytes, timeoutMs } = this.#settings
    switch (outcome.kind) {
      case 'response':
        return rejectionOf(outcome, registry, secrets)
      case 'timeout':
        return weirError('REQUEST_TIMED_OUT', `${registry} did not respond within the timeout of ${timeoutMs} ms`)
      case 'oversize':
        return weirError(
          'MESSAGE_TOO_LARGE',
          `the response of ${registry} exceeds the limit of ${maxResponseBytes} bytes (maxResponseBytes)`
        )
      case 'unsent':
      case 'interrupted': {
        const isTls = /CERT|SSL|TLS|SIGNATURE|EPROTO/.test(outcome.reason)
        const hint = isTls
          ? "check the URL's scheme, the CA and the client certificate"
          : 'check that the registry is running and its URL is correct'
        return weirError('NETWORK_EXCEPTION', `the connection to ${registry} failed (${outcome.reason})`, hint)
      }
    }
  }
}

function queryText(query: Query): string {
  const pairs = Object.entries(query).filter(([, value]) => (value ?? false) !== false)
  return pairs.length === 0
    ? ''
    : `?${new URLSearchParams(pairs.map(([name, value]): [string, string] => [name, String(value)])).toString()}`
}

function rejectionOf(
  { body, status }: { readonly body: string; readonly status: number },
  registry: string,
  secrets: readonly string[]
): WeirError {
  const summary = `${registry} responded with HTTP status ${status}`
  if (status < 400) return registryError(status, summary, 'redirects are not followed; use the final URL')
  const { error_code: code, message } = Object(parseResponse(body)) as Readonly<Record<string, unknown>>
  const hint = status === 401 ? 'check the user and password, or the token, of the schema registry' : undefined
  if (typeof code !== 'number' || statusOf(code) !== status || typeof message !== 'string') {
    return registryError(status, summary, hint)
  }
  const text = printable(redactText(message, secrets).slice(0, MESSAGE_CHARACTERS_MAX))
  return registryError(code, code === status || status === 401 ? `${summary}: ${text}` : text, hint)
}
