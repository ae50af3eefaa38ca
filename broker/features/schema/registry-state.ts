// The registry's contents in memory, with their indexes. They depend only on the last record of each key,
// so a compacted log yields the same state.

import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { CONTRACT_CONFIG_FIELDS } from '../../../src/lib/schema/contract.ts'
import type { RegistryMode, SchemaReference } from '../../../src/lib/schema/types.ts'
import { hashCodeOf } from './schema-body.ts'
import type {
  GapsRecord,
  ReceiptRecord,
  RegistryConfig,
  RegistryRecord,
  SchemaRecord,
  VersionRecord
} from './schema-records.ts'

const RECEIPT_SLOTS = 1_024
/** The approximate memory of a reference besides its names. */
const REFERENCE_BYTES = 128
/** The approximate memory of an id, which is kept forever. */
export const ID_BYTES = 300
const GUID_BYTES = 100
/** Slabs are repacked whenever this much text has been deleted. */
export const REPACK_BYTES = 4 * 1024 * 1024

type VersionKey = Pick<VersionRecord, 'subject' | 'version'>

export class RegistryState {
  readonly schemas = new Map<number, SchemaRecord>()
  readonly configs = new Map<string, RegistryConfig>()
  readonly modes = new Map<string, RegistryMode>()
  gaps: GapsRecord = { kind: 'gaps', skips: 0, lossEpoch: -1 }
  highestId = 0
  versionCount = 0
  /** The number of records that have been applied. */
  revision = 0
  /** The approximate memory of all ids, schemas, versions, configurations and modes. */
  bytes = 0
  nextReceiptSlot = 0
  /** The index of `indexGuids`, and the ids that it lacks. */
  readonly idsByGuidCode = new MultiMap<number, number>()
  unindexedIds: Set<number> | undefined
  #releasedBytes = 0
  /** The versions of each subject in ascending order. */
  readonly #subjects = new Map<string, VersionRecord[]>()
  /** Built by the first listing, so that a failover does not wait for the sort. */
  #sortedSubjects: string[] | undefined
  readonly #uses = new MultiMap<number, VersionRecord>()
  readonly #idsByHashCode = new MultiMap<number, number>()
  readonly #referrers = new MultiMap<string, number>()
  readonly #receipts = new Map<number, ReceiptRecord>()

  get subjectCount(): number {
    return this.#subjects.size
  }

  /** Includes soft-deleted versions, as the other methods do. The result is valid until the next change. */
  versionsOf(subject: string): readonly VersionRecord[] {
    return this.#subjects.get(subject) ?? []
  }

  version({ subject, version }: VersionKey): VersionRecord | undefined {
    const versions = this.versionsOf(subject)
    const found = versions[partitionPoint(versions, (one) => one.version < version)]
    return found?.version === version ? found : undefined
  }

  /** Returns the versions that have the id. */
  usesOf(id: number): ReadonlySet<VersionRecord> {
    return this.#uses.get(id)
  }

  /** Returns the ids of a schema that has not been permanently deleted, lowest first. An import can give it several. */
  idsOf(fingerprint: string): readonly number[] {
    const ids = [...this.#idsByHashCode.get(hashCodeOf(fingerprint))].filter(
      (id) => this.schemas.get(id)!.body.fingerprint === fingerprint
    )
    return ids.sort((a, b) => a - b)
  }

  /** Returns the versions whose schemas directly reference `target`. */
  referrersOf(target: VersionKey): readonly VersionRecord[] {
    return [...this.#referrers.get(keyOf(target))].flatMap((id) => [...this.usesOf(id)])
  }

  /** Returns up to `count` subjects in order, starting at `first`. */
  subjectsFrom(first: string, count: number): readonly string[] {
    this.#sortedSubjects ??= [...this.#subjects.keys()].sort()
    const start = this.#positionOf(first)
    return this.#sortedSubjects.slice(start, start + count)
  }

  hasText(id: number): boolean {
    return (this.schemas.get(id)?.body.textBytes ?? 0) > 0
  }

  hasLiveVersions(): boolean {
    for (const versions of this.#subjects.values()) if (versions.some(isLive)) return true
    return false
  }

  receiptOf(request: string): ReceiptRecord | undefined {
    return [...this.#receipts.values()].find((receipt) => receipt.request === request)
  }

  apply(record: Exclude<RegistryRecord, { kind: 'unreadable' }>): void {
    this.revision++
    switch (record.kind) {
      case 'schema':
        this.#putSchema(record)
        break
      case 'version':
        this.#putVersion(record, record)
        break
      case 'removeVersion':
        this.#putVersion(record, undefined)
        break
      case 'config':
        this.bytes += configBytes(record.config) - configBytes(this.configs.get(record.subject))
        this.#putSetting(this.configs, record.subject, record.config)
        break
      case 'mode':
        this.#putSetting(this.modes, record.subject, record.mode)
        break
      case 'gaps':
        this.gaps = record
        break
      case 'receipt':
        this.#receipts.set(record.slot, record)
        this.nextReceiptSlot = (record.slot + 1) % RECEIPT_SLOTS
    }
  }

  /** Removes the versions whose schema was lost with a corrupt part of the log, and returns their ids. */
  dropOrphans(): readonly number[] {
    const lost = [...this.#uses.keys()].filter((id) => !this.hasText(id))
    for (const id of lost) {
      this.highestId = Math.max(this.highestId, id)
      for (const version of this.usesOf(id)) this.#putVersion(version, undefined)
    }
    return lost
  }

  #putSetting<T>(settings: Map<string, T>, subject: string, value: T | undefined): void {
    if (settings.delete(subject)) this.bytes -= entryBytes(subject)
    if (value === undefined) return
    settings.set(subject, value)
    this.bytes += entryBytes(subject)
  }

  #release({ body, contract }: SchemaRecord): void {
    this.#releasedBytes += body.release() + (contract?.release() ?? 0)
    if (this.#releasedBytes < REPACK_BYTES) return
    this.#releasedBytes = 0
    for (const schema of this.schemas.values()) {
      schema.body.repack()
      schema.contract?.repack()
    }
  }

  #putSchema(schema: SchemaRecord): void {
    const { id } = schema
    const previous = this.schemas.get(id)
    if (previous !== undefined) {
      this.bytes -= storedBytes(previous)
      this.#idsByHashCode.delete(previous.body.hashCode, id)
      for (const reference of previous.references) this.#referrers.delete(keyOf(reference), id)
    }
    this.schemas.set(id, schema)
    if (previous === undefined) this.bytes += ID_BYTES
    else this.#release(previous)
    this.bytes += storedBytes(schema)
    this.highestId = Math.max(this.highestId, id)
    if (schema.body.textBytes === 0) return
    this.unindexedIds?.add(id)
    this.#idsByHashCode.add(schema.body.hashCode, id)
    for (const reference of schema.references) this.#referrers.add(keyOf(reference), id)
  }

  #putVersion({ subject, version }: VersionKey, record: VersionRecord | undefined): void {
    const versions = getOrCreate(this.#subjects, subject, () => [])
    if (versions.length === 0) this.#sortedSubjects?.splice(this.#positionOf(subject), 0, subject)
    const isNewest = version > (versions.at(-1)?.version ?? 0)
    const at = isNewest ? versions.length : partitionPoint(versions, (one) => one.version < version)
    const previous = versions[at]
    if (previous?.version === version) {
      versions.splice(at, 1)
      this.#uses.delete(previous.id, previous)
      this.versionCount--
      this.bytes -= entryBytes(subject)
    }
    if (record !== undefined) {
      if (isNewest) versions.push(record)
      else versions.splice(at, 0, record)
      this.#uses.add(record.id, record)
      this.versionCount++
      this.bytes += entryBytes(subject)
    }
    if (versions.length > 0) return
    this.#subjects.delete(subject)
    this.#sortedSubjects?.splice(this.#positionOf(subject), 1)
  }

  #positionOf(subject: string): number {
    return partitionPoint(this.#sortedSubjects!, (other) => other < subject)
  }
}

export function isLive({ deleted }: VersionRecord): boolean {
  return !deleted
}

/** Returns the approximate memory of a version, a configuration or a mode. */
export function entryBytes(subject: string): number {
  return 250 + 2 * subject.length
}

/** Returns the size of a schema as the limits count it. */
export function schemaBytes(textBytes: number, references: readonly SchemaReference[]): number {
  return references.reduce(
    (sum, { name, subject }) => sum + Buffer.byteLength(name + subject) + REFERENCE_BYTES,
    textBytes
  )
}

interface Sized {
  readonly textBytes: number
}

/** Returns the approximate memory of a schema, besides `ID_BYTES`. */
export function storedBytes(
  schema: Pick<SchemaRecord, 'guids' | 'references'> & { readonly body: Sized; readonly contract?: Sized | undefined }
): number {
  const { body, contract, guids, references } = schema
  const contractBytes = contract === undefined ? 0 : ID_BYTES + contract.textBytes
  return schemaBytes(body.textBytes, references) + contractBytes + GUID_BYTES * (guids?.length ?? 0)
}

/** Returns the approximate memory of a configuration, besides `entryBytes`. */
export function configBytes(config: RegistryConfig | undefined): number {
  return CONTRACT_CONFIG_FIELDS.reduce((sum, field) => sum + 2 * String(config?.[field] ?? '').length, 0)
}

function keyOf({ subject, version }: VersionKey): string {
  return `${version} ${subject}`
}

/** Returns the index of the first item of a sorted list for which `isBefore` is false. */
function partitionPoint<T>(items: readonly T[], isBefore: (item: T) => boolean): number {
  let low = 0
  for (let high = items.length; low < high;) {
    const middle = (low + high) >>> 1
    if (isBefore(items[middle]!)) low = middle + 1
    else high = middle
  }
  return low
}

/** Maps keys to sets. Most keys have one value, which is stored without a Set to save memory and loading time. */
class MultiMap<K, V> {
  readonly #entries = new Map<K, V | Set<V>>()

  keys(): Iterable<K> {
    return this.#entries.keys()
  }

  get(key: K): ReadonlySet<V> {
    const entry = this.#entries.get(key)
    return entry instanceof Set ? entry : new Set(entry === undefined ? [] : [entry])
  }

  add(key: K, value: V): void {
    const entry = this.#entries.get(key)
    if (entry instanceof Set) entry.add(value)
    else this.#entries.set(key, entry === undefined ? value : new Set([entry, value]))
  }

  delete(key: K, value: V): void {
    const entry = this.#entries.get(key)
    if (entry instanceof Set ? entry.delete(value) && entry.size === 0 : entry === value) this.#entries.delete(key)
  }
}
