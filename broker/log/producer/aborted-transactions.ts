// The aborted transactions of one partition log, for readers of committed records, and their files beside the segments.
//
// A file is written when its segment is sealed or the log is closed, before the snapshot of the producers at that
// offset. What was aborted later is found again in the batches after the snapshot.

import { DiskError, type Disk } from '../../../src/ports.ts'
import { decodeAborted, encodeAborted, type AbortedTransaction } from '../../../src/storage/aborted-index.ts'
import { offsetFileName, parseOffsetFileName, TXN_INDEX_SUFFIX } from '../../../src/storage/file-names.ts'
import { readSmallBytes, writeSmallFile } from '../../../src/storage/small-file.ts'
import { STALE } from '../segment/file-pool.ts'

interface AbortedPlace {
  readonly disk: Disk
  readonly dir: string
}
export interface DamagedIndex {
  readonly path: string
  readonly reason: string
}

export class AbortedTransactions {
  /** By the offset of their markers. */
  #all: AbortedTransaction[] = []
  #generation = 0

  /** Changes whenever entries are removed: batches that were read before may have needed them. */
  get generation(): number {
    return this.#generation
  }

  /** What is there already is left out: batches are replayed from an offset before it. */
  add(aborted: AbortedTransaction): void {
    if (aborted.lastOffset > (this.#all.at(-1)?.lastOffset ?? -1)) this.#all.push(aborted)
  }

  /** Forgets those whose markers are at `offset` or later: a replay from there finds them again. */
  forgetFrom(offset: number): void {
    this.#all.length = this.#firstAt(offset)
  }

  /** Those that a reader needs for the records in [from, end), and perhaps a few others. */
  within(from: number, end: number): readonly AbortedTransaction[] {
    const found: AbortedTransaction[] = []
    for (let index = this.#firstAt(from); index < this.#all.length; index++) {
      const one = this.#all[index]!
      if (one.firstOffset < end) found.push(one)
      if (one.lastStableOffset >= end) break
    }
    return found
  }

  /** Whether the record of this producer was in a transaction that was aborted. */
  has(producerId: number, offset: number): boolean {
    return this.within(offset, offset + 1).some((one) => one.producerId === producerId && one.firstOffset <= offset)
  }

  /** Index of the first one whose marker is at `offset` or after it. */
  #firstAt(offset: number): number {
    let low = 0
    let high = this.#all.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#all[middle]!.lastOffset < offset) low = middle + 1
      else high = middle
    }
    return low
  }

  // ---- files ------------------------------------------------------------------------------------------------

  /**
   * Replaces everything by what the files have of [start, end); they keep nothing else. Resolves with the damaged
   * files, which it leaves as they are. Rejects with DiskError.
   */
  async load(
    place: AbortedPlace,
    start: number,
    end: number,
    names?: readonly string[]
  ): Promise<readonly DamagedIndex[]> {
    this.#all = []
    this.#generation++
    const { disk } = place
    const damaged: DamagedIndex[] = []
    for (const base of await basesOf(place, names)) {
      const path = pathOf(place, base)
      const { entries, problem } = decodeAborted((await readSmallBytes(disk, path)) ?? new Uint8Array(0))
      const reason = problem ?? contradiction(entries, base)
      if (reason !== undefined) {
        damaged.push({ path, reason })
        continue
      }
      const kept = entries.filter(({ lastOffset }) => lastOffset >= start && lastOffset < end)
      if (kept.length === 0) await disk.remove(path)
      else if (kept.length < entries.length) await writeSmallFile(disk, path, encodeAborted(kept))
      for (const one of kept) this.add(one)
    }
    return damaged
  }

  /** Saves those whose markers are in the segment with the offsets [base, end). Durable when it resolves. */
  async save(place: AbortedPlace, base: number, end: number): Promise<void> {
    const entries = this.#all.slice(this.#firstAt(base), this.#firstAt(end))
    if (entries.length > 0) await writeSmallFile(place.disk, pathOf(place, base), encodeAborted(entries))
  }

  /** The log ends at `end` now. Call it before anything else is appended. */
  async truncateTo(place: AbortedPlace, end: number): Promise<void> {
    if (this.#all.length === 0) return
    const [damaged] = await this.load(place, 0, end)
    if (damaged !== undefined) throw new DiskError(STALE, damaged.path, `${damaged.path}: ${damaged.reason}`)
  }

  /** Forgets those whose markers are before `start`, where the first segment of the log begins. */
  async deleteBefore(place: AbortedPlace, start: number): Promise<void> {
    if (this.#all.length === 0) return
    this.#all = this.#all.slice(this.#firstAt(start))
    this.#generation++
    await removeFiles(place, 0, start)
  }

  /**
   * The segments with the offsets [base, end) have durably become one, which has only these abort `markers`. A crash
   * leaves entries without a marker, or the same entry twice. Neither does harm.
   */
  async compacted(place: AbortedPlace, base: number, end: number, markers: ReadonlySet<number>): Promise<void> {
    const [from, to] = [this.#firstAt(base), this.#firstAt(end)]
    if (from === to) return
    const kept = this.#all.slice(from, to).filter(({ lastOffset }) => markers.has(lastOffset))
    this.#all = this.#all.slice(0, from).concat(kept, this.#all.slice(to))
    this.#generation++
    await this.save(place, base, end)
    await removeFiles(place, kept.length === 0 ? base : base + 1, end)
  }
}

/** Kafka's format has no checksum: this finds only what cannot be true. */
function contradiction(entries: readonly AbortedTransaction[], base: number): string | undefined {
  if (entries.length === 0) return 'it is empty'
  const wrong = entries.findIndex(
    ({ firstOffset, lastOffset, lastStableOffset }, index) =>
      firstOffset >= lastOffset ||
      lastStableOffset > lastOffset + 1 ||
      lastOffset <= (entries[index - 1]?.lastOffset ?? base - 1)
  )
  return wrong < 0 ? undefined : `the offsets of entry ${wrong} are out of order`
}

/** Removes the files of the segments with a base offset in [from, end). */
async function removeFiles(place: AbortedPlace, from: number, end: number): Promise<void> {
  for (const base of await basesOf(place)) {
    if (base >= from && base < end) await place.disk.remove(pathOf(place, base))
  }
}

function pathOf({ dir }: AbortedPlace, base: number): string {
  return `${dir}/${offsetFileName(base, TXN_INDEX_SUFFIX)}`
}

async function basesOf({ dir, disk }: AbortedPlace, names?: readonly string[]): Promise<readonly number[]> {
  return (names ?? (await disk.list(dir)))
    .map(parseOffsetFileName)
    .filter((file) => file?.suffix === TXN_INDEX_SUFFIX)
    .map((file) => file!.offset)
    .sort((a, b) => a - b)
}
