// Replaces extents anywhere in a chain, and rewrites the pages above them.

import { readExtent, readPage, type Extent } from '../../../../src/lib/archive/backup/extent.ts'
import { sequenceOfBackupKey } from '../../../../src/lib/archive/backup/keys.ts'
import type { Chain } from '../../../../src/lib/archive/backup/partition-index.ts'
import type { Bucket } from '../../../../src/lib/archive/bucket.ts'
import { crc32c } from '../../../../src/lib/records/crc32c.ts'
import { trimBatches } from '../../../../src/lib/records/filter-batch.ts'
import type { CutReader } from './cut-reader.ts'
import { PACK_BYTES, type PackWriter } from './pack-writer.ts'

type LocalLog = Pick<CutReader, 'isCompacted' | 'onUntrimmed' | 'readAll'>

export interface UploadPass {
  readonly packs: PackWriter
  readonly bucket: Pick<Bucket, 'get' | 'put'>
  /** Called before each read. Resolves with false once the time is up. */
  mayRead(): Promise<boolean>
  /** Resolves with undefined if the object is missing or corrupt. */
  unlessLost<T>(read: () => Promise<T>): Promise<T | undefined>
}

/**
 * Selects among the extents that end after `fromOffset`:
 * - sparse, damaged: those in `packs`.
 * - trim: the first one, if it has a record before `beforeOffset`.
 * - refresh: those that differ from what would be uploaded now.
 */
export type Move = { readonly fromOffset: number } & (
  | { readonly kind: 'sparse' | 'damaged'; readonly packs: ReadonlySet<string>; readonly firstSequence: number }
  | { readonly kind: 'trim'; readonly beforeOffset: number }
  | { readonly kind: 'refresh' }
)

export function sequenceOf({ pack }: Extent): number {
  return sequenceOfBackupKey(pack.key) ?? 0
}

export function moveOutOf(kind: 'sparse' | 'damaged', keys: readonly string[]): Move {
  const firstSequence = keys.reduce((first, key) => Math.min(first, sequenceOfBackupKey(key) ?? 0), Infinity)
  return { kind, packs: new Set(keys), firstSequence, fromOffset: 0 }
}

export class ExtentMover {
  /** The offset at which a later round must continue, because the time is up. */
  resumeOffset = Infinity
  /** The start of the first extent that cannot be replaced on its own. The chain needs a rewrite from there. */
  rewriteOffset = Infinity
  /** The start of the first extent that stays because the log cannot be read. */
  unreadOffset = Infinity
  readonly #chain: Chain
  readonly #move: Move
  readonly #log: LocalLog
  readonly #pass: UploadPass
  #hasAdvanced = false

  constructor(chain: Chain, move: Move, log: LocalLog, pass: UploadPass) {
    this.#chain = chain
    this.#move = move
    this.#log = log
    this.#pass = pass
  }

  /** Rejects with WeirError or ObjectStoreError. */
  async run(): Promise<Chain> {
    const extents = await this.#moveAll(this.#chain.extents, this.#chain.baseOffset)
    await this.#pass.packs.closeOwn()
    return { ...this.#chain, extents }
  }

  /** Returns `extents` itself if nothing was moved. */
  async #moveAll(extents: readonly Extent[], startOffset: number): Promise<readonly Extent[]> {
    const live = extents.filter(({ endOffset }) => endOffset > startOffset)
    let result: Extent[] = []
    for (const [index, extent] of live.entries()) {
      const from = live[index - 1]?.endOffset ?? startOffset
      if (!this.#mayAffect(extent, from) || !(await this.#hasTime(from))) {
        result.push(extent)
        continue
      }
      if (extent.level > 0) result.push(await this.#movePage(extent, from))
      else {
        const batches = await this.#replacementOf(extent, from)
        result = batches ? await this.#pass.packs.append(result, batches, 'own') : [...result, extent]
      }
      this.#hasAdvanced = true
    }
    return live.every((extent, index) => extent === result[index]) ? extents : result
  }

  #mayAffect(extent: Extent, from: number): boolean {
    const move = this.#move
    if (extent.endOffset <= move.fromOffset || from >= this.resumeOffset) return false
    if (!('packs' in move)) return move.kind === 'refresh' || from === this.#chain.baseOffset
    // A page refers only to packs of its own round or earlier ones, so older pages can be skipped.
    return extent.level > 0 ? sequenceOf(extent) >= move.firstSequence : move.packs.has(extent.pack.key)
  }

  /** The first extent ignores the deadline. Otherwise the pages above it could use up the time of every round. */
  async #hasTime(from: number): Promise<boolean> {
    if ((await this.#pass.mayRead()) || !this.#hasAdvanced) return true
    this.resumeOffset = from
    return false
  }

  async #movePage(page: Extent, from: number): Promise<Extent> {
    const pass = this.#pass
    const listed = await this.#download(page, () => readPage(pass.bucket, page))
    if (listed === undefined) {
      this.#rewriteFrom(from)
      return page
    }
    const moved = await this.#moveAll(listed, from)
    const isSelected = 'packs' in this.#move && this.#move.packs.has(page.pack.key)
    return moved !== listed || isSelected ? await pass.packs.addPage(moved) : page
  }

  /** Resolves with undefined if the extent stays. */
  async #replacementOf(extent: Extent, from: number): Promise<Uint8Array | undefined> {
    const move = this.#move
    const pass = this.#pass
    // The log is tried first, because that needs no request.
    const local = await this.#log.readAll(from, extent.endOffset, Math.max(extent.bytes, PACK_BYTES))
    if (typeof local !== 'string' && local.length === extent.bytes && crc32c(local) === extent.crc) {
      // This repairs the earlier points too. A page may have less than the final size of a pack.
      if (move.kind === 'damaged' && extent.bytes === extent.pack.bytes && this.#chain.extents.includes(extent))
        await pass.bucket.put(extent.pack.key, local)
      return 'packs' in move ? local : undefined
    }
    const stored =
      move.kind === 'refresh' ? undefined : await this.#download(extent, () => readExtent(pass.bucket, extent, 0))
    if (stored !== undefined)
      return move.kind === 'trim' && trimBatches(stored, move.beforeOffset, this.#log.onUntrimmed) === stored
        ? undefined
        : trimBatches(stored, from, this.#log.onUntrimmed)
    if (local === 'unreadable') {
      this.unreadOffset = Math.min(this.unreadOffset, from)
      return undefined
    }
    // A compacted range may lack a tombstone that the extents before it need.
    if (local !== 'different' && !this.#log.isCompacted) return local
    this.#rewriteFrom(from)
    return undefined
  }

  async #download<T>({ pack }: Extent, read: () => Promise<T>): Promise<T | undefined> {
    await this.#pass.packs.ensureStored(pack.key)
    return await this.#pass.unlessLost(read)
  }

  #rewriteFrom(offset: number): void {
    this.rewriteOffset = Math.min(this.rewriteOffset, offset)
  }
}
