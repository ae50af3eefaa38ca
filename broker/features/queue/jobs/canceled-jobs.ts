// The offsets of the canceled jobs that have ids. The rest of the delivery state does not tell them from finished jobs.
//
// Page 0 holds the offset before which entries have been dropped for lack of room. Each later page covers a fixed span of
// offsets, and lists the boundaries of its ranges as differences.

import { ByteReader, ByteWriter } from '../../../../src/lib/base/bytes.ts'
import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import type { PageSource } from '../state-pages.ts'

/** It is part of the stored format. */
const PAGE_OFFSETS = 16_384
const HEADER_PAGE = 0
/** These limit a partition to about 1 MiB of memory. */
export const CANCELED_RANGES_MAX = 50_000
const PAGES_MAX = 1_000

export class CanceledJobs implements PageSource {
  readonly #onPageChanged: (page: number) => void
  /** The ascending boundaries in each page. A range starts at an even index, and ends before the next boundary. */
  readonly #pages = new Map<number, number[]>()
  #ranges = 0
  #forgottenBefore = 0

  constructor(onPageChanged: (page: number) => void) {
    this.#onPageChanged = onPageChanged
  }

  /** Returns undefined if that has been forgotten. */
  has(offset: number): boolean | undefined {
    if (offset < this.#forgottenBefore) return undefined
    return countUpTo(this.#pages.get(pageOf(offset)) ?? [], offset) % 2 === 1
  }

  add(offset: number): void {
    if (this.has(offset) !== false) return
    const bounds = this.#pages.get(pageOf(offset)) ?? []
    const at = countUpTo(bounds, offset)
    const extendsPrevious = bounds[at - 1] === offset
    const extendsNext = bounds[at] === offset + 1
    this.#edit(pageOf(offset), bounds, () => {
      if (extendsPrevious && extendsNext) bounds.splice(at - 1, 2)
      else if (extendsPrevious) bounds[at - 1] = offset + 1
      else if (extendsNext) bounds[at] = offset
      else bounds.splice(at, 0, offset, offset + 1)
    })
    while (this.#ranges > CANCELED_RANGES_MAX || this.#pages.size > PAGES_MAX) {
      const end = Math.min(...this.#pages.keys()) * PAGE_OFFSETS
      this.#setForgottenBefore(end)
      this.deletePagesBefore(end)
    }
  }

  deleteFrom(offset: number): void {
    this.#setForgottenBefore(Math.min(this.#forgottenBefore, offset))
    for (const [page, bounds] of this.#pages) {
      if (bounds.at(-1)! <= offset) continue
      this.#edit(page, bounds, () => {
        bounds.length = countUpTo(bounds, offset - 1)
        if (bounds.length % 2 === 1) bounds.push(offset)
      })
    }
  }

  /** Deletes the pages that have no entry from `offset` on. */
  deletePagesBefore(offset: number): void {
    for (const [page, bounds] of this.#pages)
      if (bounds.at(-1)! <= offset) this.#edit(page, bounds, () => (bounds.length = 0))
  }

  totals(): ReturnType<PageSource['totals']> {
    return { unfinished: 0, firstOffset: -1, counts: [] }
  }

  loadPage(page: number, bytes: Uint8Array): Fault | undefined {
    const from = new ByteReader(bytes)
    if (page === HEADER_PAGE) {
      this.#forgottenBefore = from.varlong()
    } else {
      const bounds: number[] = []
      for (let offset = (page - 1) * PAGE_OFFSETS; from.remaining > 0 && from.fault === undefined;)
        bounds.push((offset += from.uvarint()), (offset += from.uvarint()))
      if (!(bounds.at(-1)! <= page * PAGE_OFFSETS)) from.fail(`page ${page} is empty or exceeds its offsets`)
      this.#pages.set(page, bounds)
      this.#ranges += bounds.length / 2
    }
    return from.fault === undefined
      ? undefined
      : fault('INVALID_RECORD', `invalid page of canceled jobs: ${from.fault}`)
  }

  encodePage(page: number): Uint8Array | undefined {
    const to = new ByteWriter()
    const bounds = this.#pages.get(page) ?? []
    if (page === HEADER_PAGE && this.#forgottenBefore > 0) to.varlong(this.#forgottenBefore)
    for (const [index, offset] of bounds.entries())
      to.uvarint(offset - (bounds[index - 1] ?? (page - 1) * PAGE_OFFSETS))
    const bytes = to.finish()
    return bytes.length > 0 ? bytes : undefined
  }

  #edit(page: number, bounds: number[], change: () => void): void {
    const { length } = bounds
    change()
    this.#ranges += (bounds.length - length) / 2
    if (bounds.length > 0) this.#pages.set(page, bounds)
    else this.#pages.delete(page)
    this.#onPageChanged(page)
  }

  #setForgottenBefore(offset: number): void {
    if (offset === this.#forgottenBefore) return
    this.#forgottenBefore = offset
    this.#onPageChanged(HEADER_PAGE)
  }
}

function pageOf(offset: number): number {
  return Math.floor(offset / PAGE_OFFSETS) + 1
}

/** Counts the boundaries that are at most `offset`. It searches from the end, where most jobs are canceled. */
function countUpTo(bounds: readonly number[], offset: number): number {
  return bounds.findLastIndex((bound) => bound <= offset) + 1
}
