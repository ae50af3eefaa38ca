// Tracks the pages of one share partition on its leader. Pages hold the parts of the delivery state that are too large to
// write with every change. Each kind of page belongs to one module, which keeps the entries in memory and encodes them.

import { assert } from '../../../src/lib/base/assert.ts'
import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import { crc32c } from '../../../src/lib/records/crc32c.ts'
import { PAGE_BYTES_MAX, type PageKind, type PageTotals } from '../../group/share/delivery-state.ts'
import type { SharePage } from '../../group/share/share-requests.ts'

export interface PageSource {
  /**
   * Restores a page while the state is being opened, in ascending order. `bytes` is a view into a larger buffer. It must
   * not mark pages as changed.
   */
  loadPage(page: number, bytes: Uint8Array): Fault | undefined
  /** Returns at most `PAGE_BYTES_MAX` bytes, which must not be modified afterward, or undefined to delete the page. */
  encodePage(page: number): Uint8Array | undefined
  /** Called for every write while the source has pages. */
  totals(): Omit<PageTotals, 'kind'>
}

interface Kind {
  readonly source: PageSource
  /** The checksum of each stored page. */
  readonly stored: Map<number, number>
  /** The exclusive or of those checksums. */
  checksum: number
  readonly changed: Set<number>
}

const DELETED = new Uint8Array(0)

export class StatePages {
  readonly #kinds = new Map<number, Kind>()
  readonly #isEnabled: () => boolean
  readonly #onChanged: () => void

  constructor(isEnabled: () => boolean, onChanged: () => void) {
    this.#isEnabled = isEnabled
    this.#onChanged = onChanged
  }

  /** False until the cluster reaches the feature level that has pages. */
  get isEnabled(): boolean {
    return this.#isEnabled()
  }

  get hasChanges(): boolean {
    return [...this.#kinds.values()].some(({ changed }) => changed.size > 0)
  }

  /** Call this before the state is opened. */
  register(kind: PageKind, source: PageSource): void {
    this.#kinds.set(kind, { source, stored: new Map(), checksum: 0, changed: new Set() })
  }

  /** The page is stored atomically with all other changes that are made before the next `await`. */
  markChanged(kind: PageKind, page: number): void {
    const { changed } = this.#kinds.get(kind)!
    if (changed.has(page)) return
    assert(this.isEnabled, 'a page was changed below the feature level that has pages')
    changed.add(page)
    this.#onChanged()
  }

  load(pages: readonly SharePage[]): Fault | undefined {
    for (const { content, kind, number } of pages) {
      const known = this.#kinds.get(kind)
      if (known === undefined) return fault('INVALID_RECORD', `invalid delivery state: unknown page kind ${kind}`)
      const error = known.source.loadPage(number, content)
      if (error !== undefined) return error
      store(known, number, content)
    }
    return undefined
  }

  /** True if the loaded pages are not those that were written with `totals`. */
  differFrom({ checksum, kind }: PageTotals): boolean {
    return checksum !== undefined && checksum !== this.#kinds.get(kind)?.checksum
  }

  /** Encodes the pages that have changed since the last call. */
  takeChanges(): { readonly pages: readonly SharePage[]; readonly totals: readonly PageTotals[] } {
    const pages: SharePage[] = []
    const totals: PageTotals[] = []
    for (const [kind, known] of this.#kinds) {
      const { changed, source, stored } = known
      for (const number of changed) {
        const content = source.encodePage(number) ?? DELETED
        assert(content.length <= PAGE_BYTES_MAX, 'a page is larger than PAGE_BYTES_MAX')
        if (content.length > 0 || stored.has(number)) pages.push({ kind, number, content })
        store(known, number, content)
      }
      if (changed.size > 0) changed.clear()
      if (stored.size > 0) totals.push({ ...source.totals(), kind, checksum: known.checksum })
    }
    return { pages, totals }
  }
}

function store(kind: Kind, number: number, content: Uint8Array): void {
  kind.checksum ^= kind.stored.get(number) ?? 0
  kind.stored.delete(number)
  if (content.length === 0) return
  const checksum = pageChecksum(number, content)
  kind.stored.set(number, checksum)
  kind.checksum ^= checksum
}

/** `PageTotals.checksum` is the exclusive or of these. */
export function pageChecksum(number: number, content: Uint8Array): number {
  // CRCs are linear, so without the multiplication, the same change in two pages would cancel out.
  return Math.imul(crc32c(content), 2 * number + 1)
}
