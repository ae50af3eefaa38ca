// Checks the responses of the schema registry against each other (Y1 to Y7). A request without a response may take effect
// at any later time, so a deletion excuses a missing version from the moment at which it is sent.

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import type { SchemaVersion } from '../../../../src/client/schema/registry-types.ts'

type VersionKey = Pick<SchemaVersion, 'subject' | 'version'>
type State = typeof LIVE | typeof SOFT_DELETED | typeof REMOVED

/** The states of a version, in the only order in which it may pass through them. */
const LIVE = 0
const SOFT_DELETED = 1
const REMOVED = 2

interface KnownVersion extends SchemaVersion {
  /** For each state, the time of the first response that showed the version in this state or a later one. */
  readonly reachedMs: number[]
}

export interface SchemaHistoryOptions {
  readonly nowMs: () => number
  readonly areCompatible: (older: string, newer: string) => boolean
  readonly fail: (what: string) => void
}

/** A schema that is ever deleted permanently must be in only one subject, so that it cannot get its id again. */
export class SchemaHistory {
  readonly #options: SchemaHistoryOptions
  readonly #schemas = new Map<number, string>()
  readonly #ids = new Map<string, number>()
  readonly #versions = new Map<string, KnownVersion>()
  /** The last state that the deletions sent so far can cause, keyed by `nameOf`. */
  readonly #requested = new Map<string, State>()
  readonly #removableSchemas = new Set<string>()

  constructor(options: SchemaHistoryOptions) {
    this.#options = options
  }

  /** Every version that a response has shown, in order of first appearance. */
  get versions(): readonly SchemaVersion[] {
    return [...this.#versions.values()]
  }

  sawSchema(id: number, schema: string): void {
    const { fail } = this.#options
    const firstSchema = getOrCreate(this.#schemas, id, () => schema)
    const firstId = getOrCreate(this.#ids, schema, () => id)
    if (firstSchema !== schema) fail(`Y1: id ${id} names two schemas: ${firstSchema} and ${schema}`)
    if (firstId !== id && !this.#removableSchemas.has(schema)) fail(`Y2: ids ${firstId} and ${id} both name ${schema}`)
  }

  /** `beganMs` is the time at which the request was sent. */
  sawVersion(seen: SchemaVersion, beganMs: number): void {
    const { fail } = this.#options
    this.sawSchema(seen.id, seen.schema)
    if (!this.#versions.has(keyOf(seen))) this.#checkNew(seen)
    const state = seen.deleted === true ? SOFT_DELETED : LIVE
    const { reachedMs } = this.#reach(seen, state)
    if ((reachedMs[state + 1] ?? Infinity) < beganMs) fail(`Y5: ${keyOf(seen)} is back after its deletion`)
    if (state > this.#requestedOf(seen)) fail(`Y3: ${keyOf(seen)} is deleted without a request`)
  }

  /** `listing` must have all versions of the registry, including the soft-deleted ones. */
  sawListing(listing: readonly SchemaVersion[], beganMs: number): void {
    const { fail } = this.#options
    const keys = new Set(listing.map(keyOf))
    const live = new Set(listing.filter(({ deleted }) => deleted !== true).map(nameOf))
    for (const one of listing) {
      this.sawVersion(one, beganMs)
      const missing = one.references.find((target) => live.has(nameOf(one)) && !live.has(nameOf(target)))
      if (missing !== undefined) fail(`Y7: ${keyOf(one)} references ${nameOf(missing)}, which is deleted`)
    }
    for (const [key, known] of this.#versions) {
      if (keys.has(key) || !this.#mustExist(known, beganMs)) continue
      const isReplaced =
        this.#requestedOf(known) === SOFT_DELETED &&
        listing.some(
          ({ id, subject, version }) => id === known.id && subject === known.subject && version > known.version
        )
      if (!isReplaced) fail(`Y3: ${key} is lost`)
    }
  }

  /** Reports "not found" from a lookup by id, which also finds soft-deleted versions, or from one by subject. */
  sawNotFound(wanted: SchemaVersion, by: 'id' | 'subject', beganMs: number): void {
    if (by === 'subject' && this.#requestedOf(wanted) !== LIVE) return
    if (this.#mustExist(this.#versions.get(keyOf(wanted))!, beganMs))
      this.#options.fail(`Y4: ${keyOf(wanted)} is not found by ${by}`)
  }

  /** Must be called before a deletion is sent. Returns the function that records its success. */
  deleting(target: SchemaVersion, isPermanent: boolean): () => void {
    const state = isPermanent ? REMOVED : SOFT_DELETED
    if (state > this.#requestedOf(target)) this.#requested.set(nameOf(target), state)
    if (isPermanent) this.#removableSchemas.add(target.schema)
    return () => void this.#reach(target, state)
  }

  #checkNew(seen: SchemaVersion): void {
    const { areCompatible, fail } = this.#options
    for (const known of this.#versions.values()) {
      if (known.subject !== seen.subject) continue
      const [older, newer] = known.version < seen.version ? [known, seen] : [seen, known]
      const requested = this.#requestedOf(older)
      if (older.version === newer.version ? requested !== REMOVED : older.id === newer.id && requested === LIVE)
        fail(`Y3: ${keyOf(seen)} contradicts ${keyOf(known)}`)
      if (older.version + 1 === newer.version && requested === LIVE && !areCompatible(older.schema, newer.schema))
        fail(`Y6: ${keyOf(newer)} is incompatible with the version before it`)
    }
  }

  #reach(version: SchemaVersion, state: State): KnownVersion {
    const known = getOrCreate(this.#versions, keyOf(version), (): KnownVersion => ({ ...version, reachedMs: [] }))
    while (known.reachedMs.length <= state) known.reachedMs.push(this.#options.nowMs())
    return known
  }

  #mustExist(known: KnownVersion, atMs: number): boolean {
    return known.reachedMs[LIVE]! < atMs && this.#requestedOf(known) !== REMOVED
  }

  #requestedOf(version: VersionKey): State {
    return this.#requested.get(nameOf(version)) ?? LIVE
  }
}

function nameOf({ subject, version }: VersionKey): string {
  return `version ${version} of ${subject}`
}

function keyOf(version: SchemaVersion): string {
  return `${nameOf(version)} (id ${version.id})`
}
