// Judges a restored cluster against what was written to the destroyed one. It performs no I/O.

export interface WrittenTransaction {
  /** Unique, and the value of each of its records. */
  readonly id: string
  readonly producer: string
  /** `unknown` if a commit was attempted but not acknowledged. `aborted` includes a transaction that is still open. */
  outcome: 'committed' | 'aborted' | 'unknown'
  /** The acknowledged offset in each partition, by `topic:partition`. */
  readonly offsets: Map<string, number>
  /** A time by which its markers had been written, or Infinity. */
  completedMs: number
}

export interface RestoredState {
  /** In order for each producer. Each wrote one record to every log, and its id to its producer's key in `latest`. */
  readonly written: readonly WrittenTransaction[]
  /** The time of the newest restore point that the old cluster reported. */
  readonly pointMs: number
  /** The committed records, by `topic:partition`. */
  readonly logs: ReadonlyMap<string, readonly { readonly offset: number; readonly value: string }[]>
  /** The last committed value of each key in the compacted topic. */
  readonly latest: ReadonlyMap<string, string>
}

export function checkTransactions({ latest, logs, pointMs, written }: RestoredState) {
  const found = { restored: 0, afterPoint: 0, lost: 0, split: 0, aborted: 0, misplaced: 0, wrongKeys: 0 }
  const byId = new Map(written.map((transaction) => [transaction.id, { ...transaction, seenIn: new Set<string>() }]))
  for (const [partition, records] of logs) {
    for (const { offset, value } of records) {
      const { offsets, seenIn } = byId.get(value) ?? {}
      if (seenIn === undefined || seenIn.has(partition) || (offsets?.get(partition) ?? offset) !== offset)
        found.misplaced++
      seenIn?.add(partition)
    }
  }
  const newest = new Map<string, string>()
  for (const { completedMs, id, outcome, producer, seenIn } of [...byId.values()].toReversed()) {
    if (seenIn.size === 0) {
      if (outcome === 'committed') found[completedMs < pointMs || newest.has(producer) ? 'lost' : 'afterPoint']++
      continue
    }
    found[outcome === 'aborted' ? 'aborted' : seenIn.size < logs.size ? 'split' : 'restored']++
    if (!newest.has(producer)) newest.set(producer, id)
  }
  found.wrongKeys = countChangedKeys(newest, latest)
  return found
}

/** Counts the positions at which the lists differ, including those that only one has. */
export function countDifferences(a: readonly string[], b: readonly string[]): number {
  return a.filter((value, at) => value !== b[at]).length + Math.max(b.length - a.length, 0)
}

/** Counts the keys that were added, removed or given another value. */
export function countChangedKeys(before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>): number {
  return [...new Set([...before.keys(), ...after.keys()])].filter((key) => before.get(key) !== after.get(key)).length
}
