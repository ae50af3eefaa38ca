// Loads and caches the keys that verify an identity provider's tokens (JWKS, RFC 7517). If a refresh fails, the
// previous keys remain in use.

import { createReadStream } from 'node:fs'

import type { JSONWebKeySet, JWTVerifyGetKey } from 'jose'

import { isError } from '../base/realms.ts'
import { backoffMs } from '../base/retry.ts'
import type { Clock, Logger } from '../ports.ts'
import { fetchIfResolvable } from './host-lookup.ts'

const TIMEOUT_MS = 5_000
const BYTES_MAX = 1024 * 1024
/** The longest time for which keys from a file are cached. */
const FILE_AGE_MAX_MS = 10_000
/** A token with an unknown key id triggers a reload at most this often, because any client can send such a token. */
const UNKNOWN_KEY_RELOAD_MS = 30_000

export interface KeySource {
  /** The `https:`, `http:` or `file:` URL of the key set. */
  readonly keys: string
  /** How long the keys are cached. */
  readonly refreshMs: number
  /** The delay after a failed load. It doubles with each further failure, up to `backoffMaxMs`. */
  readonly backoffMs: number
  readonly backoffMaxMs: number
}

export interface SigningKeyPorts {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly logger: Pick<Logger, 'warn'>
}

export class SigningKeys {
  readonly #source: KeySource
  readonly #ports: SigningKeyPorts
  #keys: JWTVerifyGetKey | undefined
  #attemptedMs = -Infinity
  /** The number of consecutive failed loads. */
  #failures = 0
  #loading: Promise<void> | undefined

  constructor(source: KeySource, ports: SigningKeyPorts) {
    this.#source = source
    this.#ports = ports
  }

  /** True if the last load failed, in which case the provider may have keys that are missing from the cache. */
  get isStale(): boolean {
    return this.#failures > 0
  }

  /** Returns the keys, refreshing them if necessary. Returns undefined if they have never been loaded. */
  async current(): Promise<JWTVerifyGetKey | undefined> {
    const { keys, refreshMs } = this.#source
    const loading = this.#loadAfter(/^file:/i.test(keys) ? Math.min(refreshMs, FILE_AGE_MAX_MS) : refreshMs)
    // If the previous load failed, the current load is likely to time out. In that case, use the old keys without
    // waiting.
    if (this.#failures === 0 || this.#keys === undefined) await loading
    return this.#keys
  }

  /** Reloads the keys, subject to a rate limit, and returns them. Used when a token has an unknown key id. */
  async reloaded(): Promise<JWTVerifyGetKey | undefined> {
    await this.#loadAfter(UNKNOWN_KEY_RELOAD_MS)
    return this.#keys
  }

  /** Starts a load if one is due, and otherwise returns undefined. The promise never rejects. */
  #loadAfter(ageMs: number): Promise<void> | undefined {
    const backoff = { firstMs: this.#source.backoffMs, maxMs: this.#source.backoffMaxMs }
    const waitMs = this.#failures > 0 ? backoffMs(backoff, this.#failures - 1) : ageMs
    if (this.#ports.clock.monotonicMs() - this.#attemptedMs < waitMs) return undefined
    return (this.#loading ??= this.#load())
  }

  async #load(): Promise<void> {
    const { clock, logger } = this.#ports
    try {
      const { createLocalJWKSet } = await import('jose')
      this.#keys = createLocalJWKSet(JSON.parse(await readText(new URL(this.#source.keys))) as JSONWebKeySet)
      this.#failures = 0
    } catch (error) {
      const { cause, message } = error as Error
      logger.warn('failed to load token signing keys', {
        url: this.#source.keys,
        reason: isError(cause) ? cause.message : message,
        usesLastKeys: this.#keys !== undefined
      })
      this.#failures++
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
  const { body, status } = await fetchIfResolvable(url, {
    signal,
    redirect: 'manual',
    headers: { accept: 'application/json, application/jwk-set+json' }
  })
  if (status === 200 && body !== null) return body
  await body?.cancel()
  throw new Error(`HTTP status ${status}`)
}
