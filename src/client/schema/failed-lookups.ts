// Remembers a decoder's failed lookups, so that neither an outage nor binary data causes a lookup for every record.
//
// Binary data that starts with a zero byte may appear to have another schema id in every record. Lookups therefore
// pause after a number of failures. Keys, values and each magnitude of id are counted separately, so that such data
// does not prevent the lookup of real ids, which are small and close together.

import { getOrCreate } from '../../base/maps.ts'
import type { Clock } from '../../ports.ts'
import type { RecordPart, UndecodablePart } from './decoder-types.ts'
import type { SchemaKey } from './framing.ts'
import type { SchemaRegistryError } from './registry-error.ts'

export const RETRY_AFTER_MS = 30_000
export const FAILURES_PER_GROUP = 32

export type Failure = Pick<UndecodablePart, 'problem' | 'reason'>

interface Group {
  readonly failures: Map<SchemaKey, Failure>
  expiresMs: number
}

export class FailedLookups {
  readonly #clock: Clock
  readonly #groups = new Map<string, Group>()
  #outage: { readonly failure: Failure; readonly expiresMs: number } | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns the reason not to look up this schema now, if there is one. */
  find(key: SchemaKey, part: RecordPart): Failure | undefined {
    const { failures } = this.#groupOf(key, part)
    if (failures.has(key)) return failures.get(key)
    if (this.#outage !== undefined && this.#clock.monotonicMs() < this.#outage.expiresMs) return this.#outage.failure
    if (failures.size < FAILURES_PER_GROUP) return undefined
    const [first] = failures.values()
    return {
      ...first!,
      reason: `schema ${key} was not looked up, because ${FAILURES_PER_GROUP} similar lookups have just failed (${first!.reason})`
    }
  }

  add(key: SchemaKey, part: RecordPart, error: SchemaRegistryError): Failure {
    const expiresMs = this.#clock.monotonicMs() + RETRY_AFTER_MS
    const problem = problemOf(key, error)
    // A denial concerns one schema, whereas any other problem of the registry concerns all.
    if (problem === 'registry' && error.status !== 403) {
      this.#outage = { failure: { problem, reason: error.message }, expiresMs }
      return this.#outage.failure
    }
    const failure = { problem, reason: `cannot load schema ${key}: ${error.message}` }
    const group = this.#groupOf(key, part)
    if (group.failures.size < FAILURES_PER_GROUP) {
      group.failures.set(key, failure)
      group.expiresMs = expiresMs
    }
    return failure
  }

  #groupOf(key: SchemaKey, part: RecordPart): Group {
    const magnitude = typeof key === 'number' ? key.toString(16).length : 'guid'
    const group = getOrCreate(this.#groups, `${part} ${magnitude}`, () => ({ failures: new Map(), expiresMs: 0 }))
    if (this.#clock.monotonicMs() >= group.expiresMs) group.failures.clear()
    return group
  }
}

function problemOf(key: SchemaKey, { errorCode, status }: SchemaRegistryError): Failure['problem'] {
  // A bare 404 means that the route is missing: the URL is wrong, or the registry has no GUIDs.
  if (status === 404 && (errorCode !== 404 || typeof key === 'string')) return 'unknown-schema'
  return status === 422 ? 'invalid-schema' : 'registry'
}
