// The keys with which an identity provider signs tokens (JWKS, RFC 7517). The last good keys stay in use while they
// cannot be refreshed.

import { createReadStream } from 'node:fs'

import type { JSONWebKeySet, JWTVerifyGetKey } from 'jose'

import type { Clock, Logger } from '../ports.ts'

const TIMEOUT_MS = 5_000
const BYTES_MAX = 1024 * 1024
/** How long keys are used before they are loaded again. */
const FILE_AGE_MAX_MS = 10_000
const URL_AGE_MAX_MS = 600_000
/** A token with an unknown key id causes a reload at most this often, since anybody can send one. */
const UNKNOWN_KEY_RELOAD_MS = 30_000
/** The pause after a failed attempt. */
const RETRY_MS = 1_000

export interface SigningKeyPorts {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly logger: Pick<Logger, 'warn'>
}

export class SigningKeys {
  readonly #url: string
  readonly #ports: SigningKeyPorts
  #keys: JWTVerifyGetKey | undefined
  #attemptedMs = -Infinity
  #hasFailed = false
  #loading: Promise<void> | undefined

  /** `url`: `https://…`, `http://…` or `file:///…`. */
  constructor(url: string, ports: SigningKeyPorts) {
    this.#url = url
    this.#ports = ports
  }

  /** Whether the last attempt to load the keys failed, so that the provider may have keys that are unknown here. */
  get isStale(): boolean {
    return this.#hasFailed
  }

  /** Undefined until the keys have been loaded once. */
  async current(): Promise<JWTVerifyGetKey | undefined> {
    const loading = this.#loadAfter(this.#url.startsWith('file:') ? FILE_AGE_MAX_MS : URL_AGE_MAX_MS)
    // During an outage, logins do not wait for attempts that are likely to time out.
    if (!this.#hasFailed || this.#keys === undefined) await loading
    return this.#keys
  }

  /** The keys after a reload, for a token whose key is not among the current ones. */
  async reloaded(): Promise<JWTVerifyGetKey | undefined> {
    await this.#loadAfter(UNKNOWN_KEY_RELOAD_MS)
    return this.#keys
  }

  /** Undefined when no attempt is due. The promise never rejects. */
  #loadAfter(ageMs: number): Promise<void> | undefined {
    if (this.#ports.clock.monotonicMs() - this.#attemptedMs < (this.#hasFailed ? RETRY_MS : ageMs)) return undefined
    return (this.#loading ??= this.#load())
  }

  async #load(): Promise<void> {
    const { clock, logger } = this.#ports
    try {
      const { createLocalJWKSet } = await import('jose')
      this.#keys = createLocalJWKSet(JSON.parse(await readText(new URL(this.#url))) as JSONWebKeySet)
      this.#hasFailed = false
    } catch (error) {
      const { cause, message } = error as Error
      logger.warn('failed to load token signing keys', {
        url: this.#url,
        reason: cause instanceof Error ? cause.message : message,
        usesLastKeys: this.#keys !== undefined
      })
      this.#hasFailed = true
    }
    this.#attemptedMs = clock.monotonicMs()
    this.#loading = undefined
  }
}

async function readText(url: URL): Promise<string> {
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const source = url.protocol === 'file:' ? createReadStream(url, { signal }) : await download(url, signal)
  const chunks: Uint8Array[] = []
  let bytes = 0
  for await (const chunk of source as AsyncIterable<Uint8Array>) {
    bytes += chunk.length
    if (bytes > BYTES_MAX) throw new Error(`the key set is larger than ${BYTES_MAX} bytes`)
    chunks.push(chunk)
  }
  return new TextDecoder().decode(Buffer.concat(chunks))
}

async function download(url: URL, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
  const { body, status } = await fetch(url, {
    signal,
    redirect: 'manual',
    headers: { accept: 'application/json, application/jwk-set+json' }
  })
  if (status === 200 && body !== null) return body
  await body?.cancel()
  throw new Error(`HTTP status ${status}`)
}
