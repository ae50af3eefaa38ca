// Counts the records that each key has in the record states. It compares offsets to find what has changed, because
// looking up every key after each acknowledgement would dominate the cost of ordering.

import type { Run } from '../record-runs.ts'
import { HashTable } from './hash-table.ts'
import { NO_KEY } from './parked-page.ts'

export class ActiveKeys {
  readonly #counts = new HashTable<number>()
  /** The records that are counted, in offset order. */
  #records: { readonly offset: number; readonly keyHash: number }[] = []

  countOf(keyHash: number): number {
    return this.#counts.get(keyHash) ?? 0
  }

  add(offset: number, keyHash: number): void {
    const index = this.#records.findLastIndex((record) => record.offset < offset) + 1
    if (index === this.#records.length) this.#records.push({ offset, keyHash })
    else this.#records.splice(index, 0, { offset, keyHash })
    this.#count(keyHash, 1)
  }

  /** Counts exactly the records in `runs`, and returns the keys whose count may have changed. */
  update(runs: readonly Run<unknown>[]): readonly number[] {
    const previous = this.#records
    const changed: number[] = []
    let next = 0
    const dropBefore = (offset: number) => {
      while (next < previous.length && previous[next]!.offset < offset) {
        changed.push(this.#count(previous[next++]!.keyHash, -1))
      }
    }
    this.#records = []
    for (const { first, keyHash, last } of runs) {
      if (!isKey(keyHash)) continue
      for (let offset = first; offset <= last; offset++) {
        dropBefore(offset)
        const isCounted = previous[next]?.offset === offset && previous[next]!.keyHash === keyHash
        this.#records.push(isCounted ? previous[next++]! : { offset, keyHash })
        if (!isCounted) changed.push(this.#count(keyHash, 1))
      }
    }
    dropBefore(Infinity)
    return changed
  }

  /** Returns `keyHash`. */
  #count(keyHash: number, change: -1 | 1): number {
    const count = this.countOf(keyHash) + change
    if (count === 0) this.#counts.delete(keyHash)
    else this.#counts.set(keyHash, count)
    return keyHash
  }
}

export function isKey(keyHash: number | undefined): keyHash is number {
  return keyHash !== undefined && keyHash !== NO_KEY
}
