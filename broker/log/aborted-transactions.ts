// The aborted transactions of one partition log, for readers of committed records, and their files beside the segments.
//
// A file is written when its segment is sealed or the log is closed, before the snapshot of the producers at that
// offset. What was aborted later is found again in the batches after the snapshot.

import type { Disk, Logger } from '../../src/ports.ts'
import { decodeAborted, encodeAborted, type AbortedTransaction } from '../../src/storage/aborted-index.ts'
import { offsetFileName, parseOffsetFileName, TXN_INDEX_SUFFIX } from '../../src/storage/file-names.ts'
import { readSmallBytes, writeSmallFile } from '../../src/storage/small-file.ts'

interface AbortedPlace { readonly disk: Disk; readonly dir: string }

export interface AbortedNeeds extends AbortedPlace {
  readonly logger: Logger
  readonly topic: string
  readonly partition: number
}

export class AbortedTransactions {
  /** By the offset of their markers. */
  #all: AbortedTransaction[] = []

  /** What is there already is left out: batches are replayed from an offset before it. */
  add(aborted: AbortedTransaction): void {
    if (aborted.lastOffset > (this.#all.at(-1)?.lastOffset ?? -1)) this.#all.push(aborted)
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

  /** Replaces everything by what the files have of [start, end); they keep nothing else. Rejects with DiskError. */
  async load(needs: AbortedNeeds, start: number, end: number, names?: readonly string[]): Promise<void> {
    this.#all = []
    const { disk } = needs
    for (const base of await basesOf(needs, names)) {
      const path = pathOf(needs, base)
      const { entries, problem } = decodeAborted(await readSmallBytes(disk, path) ?? new Uint8Array(0))
      if (problem !== undefined) {
        needs.logger.error('an index of aborted transactions is damaged: some of their records may be read', {
          topic: needs.topic, partition: needs.partition, path, reason: problem })
      }
      const kept = entries.filter(({ lastOffset }) => lastOffset >= start && lastOffset < end)
      if (kept.length === 0) await disk.remove(path)
      else if (kept.length < entries.length) await writeSmallFile(disk, path, encodeAborted(kept))
      for (const one of kept) this.add(one)
    }
  }

  /** Saves those whose markers are in the segment with the offsets [base, end). Durable when it resolves. */
  async save(place: AbortedPlace, base: number, end: number): Promise<void> {
    const entries = this.#all.slice(this.#firstAt(base), this.#firstAt(end))
    if (entries.length > 0) await writeSmallFile(place.disk, pathOf(place, base), encodeAborted(entries))
  }

  /** The log ends at `end` now. Call it before anything else is appended. */
  async truncateTo(needs: AbortedNeeds, end: number): Promise<void> {
    if (this.#all.length === 0) return
    await this.load(needs, 0, end)
  }

  /** Forgets those whose markers are before `start`, where the first segment of the log begins. */
  async deleteBefore(place: AbortedPlace, start: number): Promise<void> {
    if (this.#all.length === 0) return
    this.#all = this.#all.slice(this.#firstAt(start))
    for (const base of await basesOf(place)) {
      if (base < start) await place.disk.remove(pathOf(place, base))
    }
  }
}

function pathOf({ dir }: AbortedPlace, base: number): string {
  return `${dir}/${offsetFileName(base, TXN_INDEX_SUFFIX)}`
}

async function basesOf({ dir, disk }: AbortedPlace, names?: readonly string[]): Promise<readonly number[]> {
  return (names ?? await disk.list(dir)).map(parseOffsetFileName).filter((file) => file?.suffix === TXN_INDEX_SUFFIX)
    .map((file) => file!.offset).sort((a, b) => a - b)
}
