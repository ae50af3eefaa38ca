// Tracks the records that each key has in the record states. It compares offsets to find what has changed, because
// looking up every key after each acknowledgement would dominate the cost of ordering.

import type { Run } from '../record-runs.ts'
import { HashTable } from './hash-table.ts'
import { KeyIndex } from './key-index.ts'
import { NO_KEY } from './parked-page.ts'

interface ActiveRecord {
  readonly offset: number
  readonly keyHash: number
  readonly isDead: boolean
}

export class ActiveKeys {
  readonly #counts = new HashTable<number>()
  readonly #dead = new KeyIndex()
  /** The tracked records, in offset order. */
  #records: ActiveRecord[] = []

  /** Returns the number of the key's records that are not dead. */
  countOf(keyHash: number): number {
    return this.#counts.get(keyHash) ?? 0
  }

  /** Returns the offset of the key's first record that is waiting for its dead letter, or Infinity. */
  firstDeadOf(keyHash: number): number {
    // A lookup would allocate a shard of the empty index.
    return this.#dead.memoryBytes === 0 ? Infinity : this.#dead.firstOf(keyHash)
  }

  add(offset: number, keyHash: number): void {
    const added = { offset, keyHash, isDead: false }
    const index = this.#records.findLastIndex((record) => record.offset < offset) + 1
    if (index === this.#records.length) this.#records.push(added)
    else this.#records.splice(index, 0, added)
    this.#track(added, 1)
  }

  /** Tracks exactly the records in `runs`, and returns the keys whose records may have changed. */
  update(runs: readonly Run<unknown>[]): readonly number[] {
    const previous = this.#records
    const changed: number[] = []
    let next = 0
    const dropBefore = (offset: number) => {
      while (next < previous.length && previous[next]!.offset < offset) changed.push(this.#track(previous[next++]!, -1))
    }
    this.#records = []
    for (const { first, isDead, keyHash, last } of runs) {
      if (!isKey(keyHash)) continue
      for (let offset = first; offset <= last; offset++) {
        dropBefore(offset)
        const known = previous[next]
        const isTracked = known?.offset === offset && known.keyHash === keyHash && known.isDead === isDead
        const record = isTracked ? previous[next++]! : { offset, keyHash, isDead }
        this.#records.push(record)
        if (!isTracked) changed.push(this.#track(record, 1))
      }
    }
    dropBefore(Infinity)
    return changed
  }

  /** Returns the record's key hash. */
  #track({ isDead, keyHash, offset }: ActiveRecord, change: -1 | 1): number {
    if (isDead) {
      if (change === 1) this.#dead.add(keyHash, offset)
      else this.#dead.remove(keyHash, offset)
      return keyHash
    }
    const count = this.countOf(keyHash) + change
    if (count === 0) this.#counts.delete(keyHash)
    else this.#counts.set(keyHash, count)
    return keyHash
  }
}

export function isKey(keyHash: number | undefined): keyHash is number {
  return keyHash !== undefined && keyHash !== NO_KEY
}
