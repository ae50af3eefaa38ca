// Remembers a decoder's failed lookups, so that neither an outage nor binary data causes a lookup for every record.
//
// Binary data that starts with a zero byte appears to have a schema id. A failure for one id therefore never prevents
// the lookup of another, unless it shows that the whole registry is unusable.

import { backoffMs } from '../../lib/base/retry.ts'
import type { Clock } from '../../lib/ports.ts'
import type { UndecodablePart } from './decoder-types.ts'
import type { SchemaKey } from './framing.ts'
import type { SchemaRegistryError } from './registry-error.ts'

export const RETRY_AFTER_MS = 30_000
/** An unknown id may be the next to be assigned, so its delay starts here and doubles. */
export const FIRST_RETRY_AFTER_MS = 250
export const FAILURES_MAX = 1_000
/** A bad request, an internal error and a store error, all of which one odd id can cause. */
const CODES_OF_ONE_LOOKUP = new Set([400, 500, 50001])

export type Failure = Pick<UndecodablePart, 'problem' | 'reason'>

interface Entry {
  readonly failure: Failure
  readonly atMs: number
  readonly delayMs: number
}

export class FailedLookups {
  readonly #clock: Clock
  /** Oldest first. */
  readonly #entries = new Map<SchemaKey, Entry>()
  #outage: Entry | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns the reason not to look up this schema now, if there is one. */
  find(key: SchemaKey): Failure | undefined {
    const nowMs = this.#clock.monotonicMs()
    return [this.#entries.get(key), this.#outage].find((entry) => entry && nowMs < entry.atMs + entry.delayMs)?.failure
  }

  add(key: SchemaKey, error: SchemaRegistryError): Failure {
    const atMs = this.#clock.monotonicMs()
    const problem = problemOf(key, error)
    if (problem === 'registry' && error.status !== 403 && !CODES_OF_ONE_LOOKUP.has(error.errorCode)) {
      this.#outage = { failure: { problem, reason: error.message }, atMs, delayMs: RETRY_AFTER_MS }
      return this.#outage.failure
    }
    const previous = this.#entries.get(key)
    // Several records can share one lookup.
    if (previous && atMs < previous.atMs + previous.delayMs) return previous.failure
    const failure = { problem, reason: `cannot load schema ${key}: ${error.message}` }
    const nextMs = previous ? backoffMs({ firstMs: previous.delayMs, maxMs: RETRY_AFTER_MS }, 1) : FIRST_RETRY_AFTER_MS
    this.#entries.delete(key)
    this.#entries.set(key, { failure, atMs, delayMs: problem === 'unknown-schema' ? nextMs : RETRY_AFTER_MS })
    if (this.#entries.size > FAILURES_MAX) this.#entries.delete(this.#entries.keys().next().value!)
    return failure
  }
}

function problemOf(key: SchemaKey, { errorCode, status }: SchemaRegistryError): Failure['problem'] {
  // A bare 404 means that the route is missing: the URL is wrong, or the registry has no GUIDs.
  if (status === 404 && (errorCode !== 404 || typeof key === 'string')) return 'unknown-schema'
  return status === 422 ? 'invalid-schema' : 'registry'
}
