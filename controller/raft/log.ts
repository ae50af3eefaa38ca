// The tail of the Raft log in memory, and its indexes. Invariants: compacted ≤ applied ≤ committed ≤ last, and
// applied ≤ stable ≤ last. An entry counts as applied once `advance` has confirmed it or a snapshot covers it.

import { assert } from '../../src/base/assert.ts'
import type { Entry, Snapshot, SnapshotMeta } from './types.ts'

/** Most bytes that index, term and framing of one entry take in a message. */
const ENTRY_OVERHEAD_BYTES = 24

export function entryBytes(entry: Entry): number {
  return entry.data.length + ENTRY_OVERHEAD_BYTES
}

export class RaftLog {
  /** Contiguous entries from `compacted` + 1 on. */
  #entries: Entry[]
  /** The last entry that was compacted away; 0/0 when none was. */
  #compacted: SnapshotMeta
  #committed: number
  #applied: number
  #stable: number
  /** The newest snapshot, for followers that are too far behind. */
  #snapshot: Snapshot | undefined
  /** Received from the leader and not yet durable and restored. */
  #pendingSnapshot: Snapshot | undefined

  /** Takes what is on disk; entries that the snapshot covers are left out. */
  constructor(snapshot: Snapshot | undefined, entries: readonly Entry[], commit: number, applied: number) {
    this.#snapshot = snapshot
    this.#pendingSnapshot = undefined
    this.#compacted = snapshot === undefined ? { index: 0, term: 0 } : { index: snapshot.index, term: snapshot.term }
    this.#entries = entries.filter(({ index }) => index > this.#compacted.index)
    this.#entries.forEach((entry, at) => {
      assert(entry.index === this.#compacted.index + 1 + at, `entry ${entry.index} leaves a gap in the log`)
    })
    this.#stable = this.last
    this.#applied = Math.max(applied, this.#compacted.index)
    this.#committed = Math.max(commit, this.#applied)
    assert(this.#committed <= this.last, `commit ${this.#committed} is in the log, which ends at ${this.last}`)
    this.#check()
  }

  get compacted(): number {
    return this.#compacted.index
  }
  get committed(): number {
    return this.#committed
  }
  get applied(): number {
    return this.#applied
  }
  get stable(): number {
    return this.#stable
  }
  get last(): number {
    return this.#compacted.index + this.#entries.length
  }
  get lastTerm(): number {
    return this.#entries.at(-1)?.term ?? this.#compacted.term
  }
  get snapshot(): Snapshot | undefined {
    return this.#snapshot
  }
  get pendingSnapshot(): Snapshot | undefined {
    return this.#pendingSnapshot
  }

  /** Undefined when the entry is compacted away or does not exist yet. */
  termAt(index: number): number | undefined {
    if (index === this.#compacted.index) return this.#compacted.term
    return this.#entries[index - this.#compacted.index - 1]?.term
  }

  matches(index: number, term: number): boolean {
    return this.termAt(index) === term
  }

  /**
   * Whether a log whose last entry is (index, term) is at least as up to date as this one, as Raft's vote rule has it.
   */
  isUpToDate(index: number, term: number): boolean {
    return term > this.lastTerm || (term === this.lastTerm && index >= this.last)
  }

  /** Entries [from, to]; none of them may be compacted. */
  slice(from: number, to: number): readonly Entry[] {
    assert(from > this.compacted, `entry ${from} is behind the compacted ${this.compacted}`)
    return this.#entries.slice(from - this.compacted - 1, Math.max(to - this.compacted, 0))
  }

  /** Entries from `from` on, up to `maxBytes` in all, but at least one if there is any. */
  sliceBytes(from: number, maxBytes: number): readonly Entry[] {
    let bytes = 0
    let to = from - 1
    for (let at = from - this.compacted - 1; at < this.#entries.length; at++) {
      bytes += entryBytes(this.#entries[at]!)
      if (bytes > maxBytes && to >= from) break
      to++
    }
    return this.slice(from, to)
  }

  /** The highest index ≤ `index` whose term is ≤ `term`; hint term 0 when the terms there are compacted away. */
  conflictHint(index: number, term: number): { readonly index: number; readonly term: number } {
    for (let at = Math.min(index, this.last); at >= this.compacted; at--) {
      const own = this.termAt(at)!
      if (own <= term) return { index: at, term: own }
    }
    return { index: Math.max(Math.min(index, this.compacted - 1), 0), term: 0 }
  }

  /** Appends entries behind the last one. */
  append(entries: readonly Entry[]): void {
    for (const entry of entries) {
      assert(entry.index === this.last + 1, () => `entry ${entry.index} follows ${this.last}`)
      assert(entry.term >= this.lastTerm, () => `term ${entry.term} of ${entry.index} not below ${this.lastTerm}`)
      this.#entries.push(entry)
    }
    this.#check()
  }

  /**
   * Takes the leader's entries that follow `prev`, which matches. Truncates only where terms conflict, never because a
   * stale message ends earlier than this log. Returns the last index that is now known to match.
   */
  merge(prev: number, entries: readonly Entry[]): number {
    entries.forEach((entry, at) => {
      assert(entry.index === prev + 1 + at, () => `entry ${entry.index} follows ${prev + at}`)
    })
    const fresh = entries.findIndex(({ index, term }) => index > this.compacted && !this.matches(index, term))
    if (fresh >= 0) {
      const from = prev + 1 + fresh
      if (from <= this.last) this.#truncate(from)
      this.append(entries.slice(fresh))
    }
    return prev + entries.length
  }

  /** False when `index` was committed already. */
  commitTo(index: number): boolean {
    if (index <= this.#committed) return false
    assert(index <= this.last, () => `commit ${index} is in the log, which ends at ${this.last}: it lost entries`)
    this.#committed = index
    this.#check()
    return true
  }

  /** Entries not yet durable. */
  unstable(): readonly Entry[] {
    return this.slice(this.#stable + 1, this.last)
  }

  get hasUnstable(): boolean {
    return this.#stable < this.last
  }

  /** The last entry that is committed and durable on this node, and so may be applied. */
  get applicable(): number {
    return Math.min(this.#committed, this.#stable)
  }

  toApply(): readonly Entry[] {
    return this.slice(this.#applied + 1, this.applicable)
  }

  /**
   * `entries` are durable. Some may have been replaced meanwhile, which shows in their terms; those do not count. While
   * a received snapshot is pending none counts, since persisting it drops the log on disk.
   */
  stabilize(entries: readonly Entry[]): void {
    if (this.#pendingSnapshot !== undefined) return
    const durable = entries.findLast(({ index, term }) => index > this.compacted && this.matches(index, term))
    if (durable !== undefined) this.#stable = Math.max(this.#stable, durable.index)
    this.#check()
  }

  applyTo(index: number): void {
    this.#applied = Math.max(this.#applied, index)
    this.#check()
  }

  /** Replaces the whole log by a snapshot of the leader, which is ahead of the commit index. */
  install(snapshot: Snapshot): void {
    assert(snapshot.index > this.#committed, () => `snapshot ${snapshot.index} is ahead of commit ${this.#committed}`)
    this.#entries = []
    this.#compacted = { index: snapshot.index, term: snapshot.term }
    this.#snapshot = snapshot
    this.#pendingSnapshot = snapshot
    this.#committed = snapshot.index
    this.#applied = snapshot.index
    this.#stable = snapshot.index
    this.#check()
  }

  /** `snapshot` is durable and restored. A newer one that came meanwhile stays pending. */
  snapshotDone(snapshot: Snapshot): void {
    if (this.#pendingSnapshot?.index === snapshot.index) this.#pendingSnapshot = undefined
  }

  /** This node's own snapshot, up to an applied entry, is durable. Keeps `tail` entries before its end. */
  compact(snapshot: Snapshot, tail: number): void {
    assert(snapshot.index <= this.#applied, () => `snapshot ${snapshot.index} is of applied ${this.#applied}`)
    if (snapshot.index < (this.#snapshot?.index ?? 0)) return
    const own = this.termAt(snapshot.index)
    assert(own === snapshot.term, () => `snapshot ${snapshot.index}/${snapshot.term} is of this log, which has ${own}`)
    this.#snapshot = snapshot
    const upTo = snapshot.index - tail
    if (upTo > this.compacted) {
      const compacted = { index: upTo, term: this.termAt(upTo)! }
      this.#entries.splice(0, upTo - this.compacted)
      this.#compacted = compacted
    }
    this.#check()
  }

  #truncate(from: number): void {
    assert(from > this.#committed, () => `entry ${from} is committed (${this.#committed}) and must not be replaced`)
    this.#entries.length = from - this.compacted - 1
    this.#stable = Math.min(this.#stable, from - 1)
    this.#check()
  }

  #check(): void {
    const ordered =
      this.compacted <= this.#applied &&
      this.#applied <= this.#committed &&
      this.#stable <= this.last &&
      this.#applied <= this.#stable &&
      this.#committed <= this.last
    assert(
      ordered,
      () =>
        `compacted ${this.compacted} ≤ applied ${this.#applied} ≤ committed ${this.#committed}, ` +
        `applied ≤ stable ${this.#stable} ≤ last ${this.last}`
    )
  }
}
