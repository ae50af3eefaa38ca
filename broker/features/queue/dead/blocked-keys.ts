// The dead jobs that block their keys under share.ordering.block.on.dead. They are stored as pages of the delivery
// state, where they count as unfinished, so that the queue's hold keeps their records.

import { ByteReader, ByteWriter } from '../../../../src/lib/base/bytes.ts'
import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { KeyIndex } from '../schedule/key-index.ts'
import type { PageSource } from '../state-pages.ts'

export interface BlockedKeysOwner {
  logStartOffset(): number
  onPageChanged(page: number): void
  onKeyChanged(keyHash: number): void
}

/** A page covers this many offsets. It is part of the stored format. */
const PAGE_OFFSETS = 1_024
/** Estimates of the memory use. */
const ENTRY_BYTES = 50
const PAGE_BYTES = 250

export class BlockedKeys implements PageSource {
  readonly #owner: BlockedKeysOwner
  /** Each page maps offsets to key hashes. */
  readonly #pages = new Map<number, Map<number, number>>()
  readonly #byKey = new KeyIndex()
  /** It is outdated while it is before the log start offset. */
  #firstOffset = Infinity
  size = 0

  constructor(owner: BlockedKeysOwner) {
    this.#owner = owner
  }

  get bytes(): number {
    return this.size * ENTRY_BYTES + this.#pages.size * PAGE_BYTES + this.#byKey.memoryBytes
  }

  /** Returns the offset of the key's first dead job, or Infinity. */
  firstOf(keyHash: number): number {
    return this.size === 0 ? Infinity : this.#byKey.firstOf(keyHash)
  }

  keyOf(offset: number): number | undefined {
    return this.#pages.get(pageOf(offset))?.get(offset)
  }

  has(offset: number): boolean {
    return this.keyOf(offset) !== undefined
  }

  add(offset: number, keyHash: number): void {
    if (this.has(offset)) return
    this.#insert(offset, keyHash)
    this.#owner.onPageChanged(pageOf(offset))
    this.#owner.onKeyChanged(keyHash)
  }

  delete(offset: number): void {
    const keyHash = this.keyOf(offset)
    if (keyHash === undefined) return
    const page = this.#pages.get(pageOf(offset))!
    page.delete(offset)
    if (page.size === 0) this.#pages.delete(pageOf(offset))
    this.#byKey.remove(keyHash, offset)
    this.size--
    if (offset === this.#firstOffset) this.#firstOffset = -1
    this.#owner.onPageChanged(pageOf(offset))
    this.#owner.onKeyChanged(keyHash)
  }

  deleteFrom(from: number): void {
    for (const page of this.#pages.values()) for (const offset of page.keys()) if (offset >= from) this.delete(offset)
  }

  /** The lowest offset that is in the log, or Infinity. */
  get firstOffset(): number {
    const start = this.#owner.logStartOffset()
    if (this.#firstOffset < start) this.#firstOffset = this.#firstFrom(start)
    return this.#firstOffset
  }

  totals(): ReturnType<PageSource['totals']> {
    const { firstOffset } = this
    return { unfinished: firstOffset === Infinity ? 0 : this.size, firstOffset, counts: [this.size] }
  }

  loadPage(number: number, bytes: Uint8Array): Fault | undefined {
    const from = new ByteReader(bytes)
    while (from.remaining > 0 && from.fault === undefined)
      this.#insert(number * PAGE_OFFSETS + from.uvarint(), from.int64())
    return from.fault === undefined ? undefined : fault('INVALID_RECORD', `invalid page of blocked keys: ${from.fault}`)
  }

  encodePage(number: number): Uint8Array | undefined {
    const page = this.#pages.get(number)
    if (page === undefined) return undefined
    const to = new ByteWriter()
    for (const [offset, keyHash] of page) {
      to.uvarint(offset % PAGE_OFFSETS)
      to.int64(keyHash)
    }
    return to.finish()
  }

  #insert(offset: number, keyHash: number): void {
    getOrCreate(this.#pages, pageOf(offset), () => new Map<number, number>()).set(offset, keyHash)
    this.#byKey.add(keyHash, offset)
    this.#firstOffset = Math.min(this.#firstOffset, offset)
    this.size++
  }

  #firstFrom(start: number): number {
    let first = Infinity
    for (const [number, page] of this.#pages) {
      if (number > pageOf(first)) continue
      for (const offset of page.keys()) if (offset >= start) first = Math.min(first, offset)
    }
    return first
  }
}

function pageOf(offset: number): number {
  return Math.floor(offset / PAGE_OFFSETS)
}
