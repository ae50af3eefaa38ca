// Maps the offsets of jobs to the positions of their dead letters, in the order in which they were added. It is stored as
// pages of the delivery state.

import { noop } from '../../../../src/lib/base/async.ts'
import { ByteReader, ByteWriter } from '../../../../src/lib/base/bytes.ts'
import { fault, throwIf, type Fault } from '../../../../src/lib/base/error-code.ts'
import type { IndexEntry, LetterPosition, PartitionId } from '../share-types.ts'
import type { PageSource } from '../state-pages.ts'

/** Entries whose letters are in the same partition. */
interface Page extends PartitionId {
  readonly number: number
  readonly hasCopy: boolean
  readonly offsets: number[]
  readonly letters: number[]
  /** Bounds for `offsets`, and the lowest of `letters`. */
  low: number
  high: number
  lowestLetter: number
}

const PAGE_ENTRIES = 256
/** Estimates of the memory use. */
const ENTRY_BYTES = 16
const PAGE_BYTES = 400

export class LetterIndex implements Omit<PageSource, 'totals'> {
  readonly #onChanged: (page: number) => void
  /** In ascending order of their numbers. */
  readonly #pages = new Map<number, Page>()
  #lastNumber = -1
  /** The page of the latest lookup, which probably also has the next offset. */
  #recent: Page | undefined
  #high = -1
  /** Undefined after a change. */
  #lowestCopies: readonly LetterPosition[] | undefined
  size = 0

  constructor(onChanged: (page: number) => void) {
    this.#onChanged = onChanged
  }

  get bytes(): number {
    return this.size * ENTRY_BYTES + this.#pages.size * PAGE_BYTES
  }

  /** The distinct partitions that hold the letters. */
  get partitions(): readonly PartitionId[] {
    return [...new Map([...this.#pages.values()].map((page) => [`${page.topicId} ${page.partition}`, page])).values()]
  }

  /** The lowest letter with a copy in each partition. */
  get lowestCopies(): readonly LetterPosition[] {
    if (this.#lowestCopies !== undefined) return this.#lowestCopies
    const lowest = new Map<string, LetterPosition>()
    for (const { hasCopy, lowestLetter: offset, partition, topicId } of this.#pages.values()) {
      const key = `${topicId} ${partition}`
      if (hasCopy && offset < (lowest.get(key)?.offset ?? Infinity)) lowest.set(key, { topicId, partition, offset })
    }
    return (this.#lowestCopies = [...lowest.values()])
  }

  has(offset: number): boolean {
    return this.#pageOf(offset) !== undefined
  }

  get(offset: number): IndexEntry | undefined {
    const page = this.#pageOf(offset)
    return page && entryAt(page, page.offsets.indexOf(offset))
  }

  oldest(limit: number): readonly IndexEntry[] {
    const entries: IndexEntry[] = []
    for (const page of this.#pages.values()) {
      if (entries.length >= limit) break
      entries.push(...page.offsets.map((_offset, index) => entryAt(page, index)))
    }
    return entries.slice(0, limit)
  }

  /** Returns the lowest offsets from `from` on, in ascending order. */
  offsetsFrom(from: number, limit: number): readonly number[] {
    let found: readonly number[] = []
    for (const { high, low, offsets } of this.#pages.values()) {
      const end = found[limit - 1] ?? Infinity
      const lower = high < from || low >= end ? [] : offsets.filter((offset) => offset >= from && offset < end)
      if (lower.length > 0) found = [...found, ...lower].sort((a, b) => a - b).slice(0, limit)
    }
    return found
  }

  /** Replaces any entry with the same offset. */
  add({ hasCopy, letter, offset }: IndexEntry): void {
    this.delete(offset)
    const last = this.#pages.get(this.#lastNumber)
    const fits = last?.hasCopy === hasCopy && isIn(last, letter) && last.offsets.length < PAGE_ENTRIES
    const page = fits ? last : this.#addPage(this.#lastNumber + 1, letter, hasCopy)
    this.#append(page, offset, letter.offset)
    this.#onChanged(page.number)
  }

  delete(offset: number): void {
    const page = this.#pageOf(offset)
    if (page !== undefined) this.#deleteIn(page, (other) => other === offset)
  }

  /** Deletes the selected offsets from `from` on, and returns their number. */
  deleteFrom(from: number, isSelected: (offset: number) => boolean = () => true): number {
    const { size } = this
    for (const page of this.#pages.values()) {
      if (page.high >= from) this.#deleteIn(page, (offset) => offset >= from && isSelected(offset))
    }
    return size - this.size
  }

  /** Deletes the offsets before `end` whose letters are before `start` in its partition, and returns their number. */
  deleteLettersBefore(start: LetterPosition, end = Infinity, isKept = (_offset: number) => false): number {
    const { size } = this
    for (const page of this.#pages.values()) {
      if (page.lowestLetter < start.offset && page.low < end && isIn(page, start))
        this.#deleteIn(page, (offset, letter) => letter < start.offset && offset < end && !isKept(offset))
    }
    return size - this.size
  }

  loadPage(number: number, bytes: Uint8Array): Fault | undefined {
    const from = new ByteReader(bytes)
    const page = this.#addPage(number, { topicId: from.string(), partition: from.uvarint() }, from.int8() === 1)
    for (let offset = 0, letter = 0; from.remaining > 0 && from.fault === undefined;) {
      this.#append(page, (offset += from.varlong()), (letter += from.varlong()))
    }
    return from.fault === undefined ? undefined : fault('INVALID_RECORD', `invalid index of dead jobs: ${from.fault}`)
  }

  encodePage(number: number): Uint8Array | undefined {
    const page = this.#pages.get(number)
    if (page === undefined) return undefined
    const to = new ByteWriter()
    to.string(page.topicId)
    to.uvarint(page.partition)
    to.int8(page.hasCopy ? 1 : 0)
    for (const index of page.offsets.keys()) {
      for (const values of [page.offsets, page.letters]) to.varlong(values[index]! - (values[index - 1] ?? 0))
    }
    return to.finish()
  }

  #pageOf(offset: number): Page | undefined {
    if (offset > this.#high) return undefined
    if (this.#recent !== undefined && contains(this.#recent, offset)) return this.#recent
    for (const page of this.#pages.values()) if (contains(page, offset)) return (this.#recent = page)
    return undefined
  }

  #addPage(number: number, { partition, topicId }: PartitionId, hasCopy: boolean): Page {
    const bounds = { low: Infinity, high: -1, lowestLetter: Infinity }
    const page = { number, topicId, partition, hasCopy, offsets: [], letters: [], ...bounds }
    this.#pages.set(number, page)
    this.#lastNumber = number
    return page
  }

  #append(page: Page, offset: number, letter: number): void {
    page.offsets.push(offset)
    page.letters.push(letter)
    page.low = Math.min(page.low, offset)
    page.high = Math.max(page.high, offset)
    page.lowestLetter = Math.min(page.lowestLetter, letter)
    this.#high = Math.max(this.#high, offset)
    this.#lowestCopies = undefined
    this.size++
  }

  #deleteIn(page: Page, isSelected: (offset: number, letter: number) => boolean): void {
    const { letters, number, offsets } = page
    let kept = 0
    for (let index = 0; index < offsets.length; index++) {
      if (isSelected(offsets[index]!, letters[index]!)) continue
      offsets[kept] = offsets[index]!
      letters[kept++] = letters[index]!
    }
    if (kept === offsets.length) return
    this.size -= offsets.length - kept
    offsets.length = letters.length = kept
    page.lowestLetter = Math.min(...letters)
    this.#lowestCopies = undefined
    if (kept === 0) this.#pages.delete(number)
    this.#onChanged(number)
  }
}

/** Throws a WeirError if the page is invalid. */
export function decodeLetterPage(bytes: Uint8Array): readonly IndexEntry[] {
  const index = new LetterIndex(noop)
  throwIf(index.loadPage(0, bytes))
  return index.oldest(Infinity)
}

/** The entries must fit in one page, and have the same partition of letters and the same `hasCopy`. */
export function encodeLetterPage(entries: readonly IndexEntry[]): Uint8Array {
  const index = new LetterIndex(noop)
  for (const entry of entries) index.add(entry)
  return index.encodePage(0)!
}

function contains({ high, low, offsets }: Page, offset: number): boolean {
  return offset >= low && offset <= high && offsets.includes(offset)
}

export function isIn(page: PartitionId, { partition, topicId }: PartitionId): boolean {
  return page.partition === partition && page.topicId === topicId
}

function entryAt({ hasCopy, letters, offsets, partition, topicId }: Page, index: number): IndexEntry {
  return { offset: offsets[index]!, letter: { topicId, partition, offset: letters[index]! }, hasCopy }
}
