// Checks the objects that a walk reaches, and distinguishes damage from a bucket that does not respond.

import { groupByKey } from '../base/maps.ts'
import { ObjectStoreError, type ObjectRange } from '../ports.ts'
import type { Bucket } from './bucket.ts'
import { originalKey, otherKey } from './duplicates.ts'
import { archiveIdOf, partKey } from './keys.ts'
import type { ManifestEntry } from './manifest-node.ts'
import { verifyBytes, type ObjectSource } from './object-ref.ts'

/** An object, and the records that need it. Unknown numbers are -1, and an unknown topic id is empty. */
export interface ObjectSpan {
  readonly key: string
  readonly topicId: string
  readonly partition: number
  readonly fromOffset: number
  /** Exclusive. */
  readonly toOffset: number
}

export interface Damage extends ObjectSpan {
  readonly code: 'missing' | 'corrupt'
}

/** A byte range of an object. */
export interface Needed extends ObjectSpan {
  readonly position: number
  readonly bytes: number
  readonly damage?: Damage
  /** True if the damage keeps the walk from reaching other objects. */
  readonly hidesObjects?: boolean
}

export interface Batches extends Needed {
  readonly crc: number
}

/** An original or a duplicate whose counterpart is intact, so that no record is affected. */
export interface RepairableDamage extends Pick<Damage, 'key' | 'code'> {
  /** The bytes that were checked, unless it was the whole object. */
  readonly range: ObjectRange | undefined
  /** Throws ObjectStoreError unless those bytes are intact. */
  readonly verify: (bytes: Uint8Array) => unknown
}

export interface DuplicateCheck {
  readonly archiveId: string
  onDamage(damaged: RepairableDamage): Promise<void> | void
}

export interface Walk {
  bucketOf(archiveId: string): Pick<Bucket, 'get' | 'listSizes'>
  /**
   * How batches are checked: not at all, by the sizes of their objects, or by checksums. `downloads` means existence for
   * tiers, `packs` means existence for all segments, and both mean content otherwise. Whatever refers to other objects is always read.
   */
  readonly depth: 'structure' | 'existence' | 'packs' | 'downloads' | 'content'
  /** Called once for each request. A rejection ends the walk. */
  pace(): Promise<void>
  /** Called between slices of decoding. */
  readonly pause?: () => Promise<void>
  /** Delays a download of batches until there is memory for it. */
  readonly downloads?: { run<T>(bytes: number, download: () => Promise<T>): Promise<T> }
  /**
   * Checks both originals and duplicates in one archive. Otherwise a duplicate is read only in place of a damaged
   * original.
   */
  readonly duplicates?: DuplicateCheck | undefined
  readonly topicIds?: ReadonlySet<string>
  /** Selects packs and tier objects to leave out, together with what they refer to. */
  skips?(key: string): boolean
  /** Leaves out the segments of backup-only heads. */
  readonly skipsBackupOnly?: boolean
  /** The keys whose content is checked at any depth. */
  readonly suspects?: ReadonlySet<string>
  /** Lets the walks of one check share the sizes of objects, keyed by directory. */
  readonly listings?: Map<string, ReadonlyMap<string, number>>
  /** Lets the walks of one check skip the batches whose content an earlier one has verified. */
  readonly verified?: Set<string>
}

/** Bounds `Walk.verified` to about 10 MB. Further ranges are downloaded again. */
const VERIFIED_MAX = 50_000

/** Returns undefined unless `error` says that an object is damaged. */
export function damageCodeOf(error: unknown): Damage['code'] | undefined {
  if (!(error instanceof ObjectStoreError) || error.subcode === 'newer-format') return undefined
  return error.code === 'missing' || error.code === 'corrupt' ? error.code : undefined
}

function damaged(needed: Needed, code: Damage['code']): Needed {
  const { fromOffset, key, partition, toOffset, topicId } = needed
  return { ...needed, damage: { code, key, topicId, partition, fromOffset, toOffset } }
}

function rangeId({ bytes, crc, key, position }: Batches): string {
  return `${key} ${position} ${bytes} ${crc}`
}

function codeOrThrow(error: unknown): Damage['code'] {
  const code = damageCodeOf(error)
  if (code === undefined) throw error
  return code
}

/** Lists each directory at most once, so an instance must not outlive its walk. */
export class ObjectChecks implements ObjectSource {
  readonly walk: Walk
  readonly #listings: Map<string, ReadonlyMap<string, number>>

  constructor(walk: Walk) {
    this.walk = walk
    this.#listings = walk.listings ?? new Map<string, ReadonlyMap<string, number>>()
  }

  readonly get: Bucket['get'] = async (key, decode, range) => {
    const { duplicates } = this.walk
    const other = otherKey(key)
    if (other === undefined || duplicates?.archiveId !== archiveIdOf(key))
      return await this.#download(key, decode, range)
    const { length, value } = await this.#download(
      key,
      (bytes) => ({ length: bytes.length, value: decode(bytes) }),
      range
    )
    // No content scan reaches a marker, so its duplicate is always read.
    const trustsListing = key === originalKey(key) && this.#depthOf(key) === 'existence' && !key.endsWith('.point')
    if (trustsListing && (await this.#listedBytes(other)) >= (range?.position ?? 0) + length) return value
    const code = await this.#download(other, decode, range).then(() => undefined, codeOrThrow)
    if (code !== undefined) await duplicates.onDamage({ key: other, code, range, verify: decode })
    return value
  }

  #depthOf(key: string): Walk['depth'] {
    return this.walk.suspects?.has(key) ? 'content' : this.walk.depth
  }

  async #download<T>(key: string, decode: (bytes: Uint8Array) => T, range: ObjectRange | undefined): Promise<T> {
    await this.walk.pace()
    const { downloads } = this.walk
    const download = () => this.walk.bucketOf(archiveIdOf(key)).get(key, decode, range)
    // A store holds both the received chunks and their concatenation.
    return await (downloads && range ? downloads.run(2 * range.length, download) : download())
  }

  /** Yields `needed`, and returns the result of `load`, or undefined after damage. */
  async *read<T>(needed: Needed, load: () => Promise<T>): AsyncGenerator<Needed, T | undefined> {
    let value: T
    try {
      value = await load()
    } catch (error) {
      yield { ...damaged(needed, codeOrThrow(error)), hidesObjects: true }
      return undefined
    }
    yield needed
    return value
  }

  /**
   * Returns the sizes of a segment's index and parts, keyed by their keys, if a check of existence finds them complete
   * in the listing. Otherwise the index must be read.
   */
  async findListed({ bytes, ref }: ManifestEntry): Promise<ReadonlyMap<string, number> | undefined> {
    if (this.walk.depth !== 'existence') return undefined
    const sizes = new Map([[ref.key, ref.bytes]])
    for (let left = bytes; left !== 0;) {
      const key = partKey(ref.key, sizes.size - 1)
      const listed = await this.#listedBytes(key)
      if (listed <= 0 || listed > left) return undefined
      sizes.set(key, listed)
      left -= listed
    }
    const indexes = [ref.key, otherKey(ref.key)!]
    for (const key of indexes) if ((await this.#listedBytes(key)) !== ref.bytes) return undefined
    return [...indexes, ...sizes.keys()].some((key) => this.walk.suspects?.has(key)) ? undefined : sizes
  }

  /** Yields the ranges with their damage. Those of one object cost one request, unless it is corrupt. */
  async *check(ranges: readonly Batches[]): AsyncGenerator<Needed> {
    for (const ofObject of groupByKey(ranges, ({ key }) => key).values()) yield* this.#bisect(ofObject)
  }

  async *#bisect(ranges: readonly Batches[]): AsyncGenerator<Needed> {
    const code = await this.#findDamage(ranges)
    if (code === undefined) yield* ranges
    else if (code === 'missing' || ranges.length === 1) yield* ranges.map((range) => damaged(range, code))
    else {
      yield* this.#bisect(ranges.slice(0, ranges.length >> 1))
      yield* this.#bisect(ranges.slice(ranges.length >> 1))
    }
  }

  async #findDamage(ranges: readonly Batches[]): Promise<Damage['code'] | undefined> {
    const { key } = ranges[0]!
    const depth = this.#depthOf(key)
    if (depth === 'structure') return undefined
    const end = ranges.reduce((max, { bytes, position }) => Math.max(max, position + bytes), 0)
    if (depth === 'existence') {
      if ((await this.#listedBytes(key)) >= end) return undefined
      // A listing can lag behind an upload.
      return await this.#download(key, () => undefined, { position: end - 1, length: 1 }).catch(codeOrThrow)
    }
    const { verified } = this.walk
    if (ranges.every((range) => verified?.has(rangeId(range)))) return undefined
    const start = ranges.reduce((min, { position }) => Math.min(min, position), end)
    const verify = (bytes: Uint8Array): undefined => {
      for (const range of ranges) verifyBytes(bytes.subarray(range.position - start).subarray(0, range.bytes), range)
      for (const range of ranges) if (verified && verified.size < VERIFIED_MAX) verified.add(rangeId(range))
    }
    return await this.#download(key, verify, { position: start, length: end - start }).catch(codeOrThrow)
  }

  async #listedBytes(key: string): Promise<number> {
    const prefix = key.slice(0, key.lastIndexOf('/') + 1)
    if (!this.#listings.has(prefix)) {
      const sizes = new Map<string, number>()
      for await (const page of this.walk.bucketOf(archiveIdOf(key)).listSizes(prefix)) {
        for (const [listed, bytes] of page) sizes.set(listed, bytes)
        await this.walk.pace()
      }
      this.#listings.set(prefix, sizes)
    }
    return this.#listings.get(prefix)!.get(key) ?? -1
  }
}
